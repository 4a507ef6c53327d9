import Foundation
import RedisFiles
import TestSupport
import Testing

/// Each sample is what a server has saved after `redis-cli < Samples/commands.txt`.
struct RedisFilesTests {
  static let servers = ["redis-7.0", "redis-8.8", "valkey-9.1"]

  /// A ziplist, a zipmap, and a score in text, in a file of version 3.
  static let ancient: [UInt8] = [
    Array("REDIS0003".utf8),
    [10, 1, 108, 20, 20, 0, 0, 0, 15, 0, 0, 0, 3, 0, 0, 1, 97, 3, 0xf3, 2, 0xc0, 0, 0xff, 0xff],
    [9, 1, 104, 8, 1, 1, 97, 1, 1, 98, 0, 0xff], [3, 1, 122, 1, 1, 97, 2, 45, 50], [0xff],
  ].flatMap { $0 }

  func sample(_ name: String) throws -> [UInt8] {
    Array(
      try Data(contentsOf: URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Samples/\(name).rdb")))
  }

  func words(_ text: String) -> [[UInt8]] { text.components(separatedBy: " ").map { Array($0.utf8) } }

  func records(_ file: [UInt8], chunk: Int = 4096) throws -> [RDBRecord] {
    var rest = file[...]
    var reader = try RDBReader {
      defer { rest = rest.dropFirst(chunk) }
      return Array(rest.prefix(chunk))
    }
    var all: [RDBRecord] = []
    while let record = try reader.next() { all.append(record) }
    return all
  }

  func values(_ records: [RDBRecord]) -> [String: RDBValue] {
    var all: [String: RDBValue] = [:]
    for case .key(let key, _, _, let value) in records { all[String(decoding: key, as: UTF8.self)] = value.canonical }
    return all
  }

  @Test("the encodings of all servers yield the same values", arguments: servers)
  func encodings(server: String) throws {
    var stream = RDBStream()
    stream.lastID = .init(time: 3, sequence: 1)
    stream.greatestDeletedID = .init(time: 2, sequence: 0)
    stream.addedCount = 3
    stream.entries = [
      .init(id: .init(time: 1, sequence: 5), items: words("a 1")), .init(id: stream.lastID, items: words("b 3 c 4")),
    ]
    let consumer = RDBStream.Consumer(
      name: [99], seenTime: 0, pending: [.init(id: stream.greatestDeletedID, time: 77, count: 4)])
    stream.groups = [.init(name: [103], lastID: stream.greatestDeletedID, readCount: 2, consumers: [consumer])]
    let text = RDBValue.string(Array(String(repeating: "ab", count: 22).utf8))
    let expected: [String: RDBValue] = [
      "text": text, "number": .string(words("-70000")[0]), "numbers": .set(words("-5 70000")),
      "set": .set(words("a b")),
      "list": .list(words("a 1 -1 5000 -70000 2000000000 \(Int.min)")), "stream": .stream(stream),
      "hash": .hash(fields: words("a b"), values: words("1 ")),
      "sorted": .sortedSet(members: words("a b"), scores: [1.5, -.infinity]),
      "later": .hash(fields: [[97]], values: [[49]], expiries: server == "redis-7.0" ? [:] : [[97]: 4_102_444_800_000]),
    ]
    let all = try records(try sample(server), chunk: 7)
    #expect(values(all) == expected)
    #expect(all.contains(.key(words("text")[0], database: 3, expiry: 4_102_444_800_000, text)))
    #expect(all.first == .library(Array("#!lua name=l\nredis.register_function('f', function() end)".utf8)))
  }

  @Test("the encodings of Redis 2 are read")
  func ancientEncodings() throws {
    let expected: [String: RDBValue] = [
      "l": .list(words("a 2 -256")), "h": .hash(fields: [[97]], values: [[98]]),
      "z": .sortedSet(members: [[97]], scores: [-2]),
    ]
    #expect(values(try records(Self.ancient)) == expected)
  }

  @Test(
    "a file of a later version is read if its records are known", arguments: ["REDIS0015", "REDIS0019", "VALKEY081"])
  func laterVersions(header: String) throws {
    let file = try sample("redis-7.0")
    #expect(try records(Array(header.utf8) + file[9...].dropLast(8) + repeatElement(0, count: 8)) == records(file))
  }

  @Test("the encodings of Redis 8.10 and 8.12 are read, or passed over")
  func laterEncodings() throws {
    /// As a string, of one-letter texts and small numbers.
    func listpack(_ items: UInt8...) -> [UInt8] {
      let body = items.flatMap { $0 < 97 ? [$0, 1] : [0x81, $0, 2] }
      return [UInt8(body.count + 7), UInt8(body.count + 7), 0, 0, 0, UInt8(items.count), 0] + body + [0xff]
    }
    let eight = [UInt8](repeating: 0, count: 8)
    let pieces: [[UInt8]] = [
      Array("REDIS0017".utf8), [242, 7, 2, 1, 97, 1, 98],
      [29, 1, 65, 0], listpack(97, 98), listpack(3, 1, 2), [241, 30, 1, 66], listpack(7, 1, 2),
      [31, 1, 67, 1, 2, 1, 97, 1, 98, 1, 49, 1, 50], [32, 1, 68, 7, 1, 49, 1, 50],
      [28, 1, 69, 2, 1, 5, 0, 3, 1, 97, 5, 1], eight, [33, 1, 70, 9, 2, 0, 0],
      [34, 1, 71], eight, listpack(97, 0), [35, 1, 72], eight, [2, 5, 1, 97, 0, 1, 98], [0xff], eight,
    ]
    let hash = RDBValue.hash(fields: words("a b"), values: words("1 2"))
    let expected: [String: RDBValue] = [
      "A": hash, "B": hash, "C": hash, "D": hash, "E": .foreign("an array"), "F": .foreign("a compressed bitmap"),
      "G": .set(words("a")), "H": .foreign("a set whose members expire"),
    ]
    #expect(values(try records(pieces.flatMap { $0 })) == expected)
  }

  @Test("a foreign, newer, cut or changed file says so")
  func errors() throws {
    var file = try sample("redis-7.0")
    #expect(throws: RDBError.otherFormat) { try records([0x1f, 0x8b] + file) }
    #expect(throws: RDBError.unknown("a record of type 40")) { try records(Array("REDIS0019".utf8) + [40]) }
    #expect(throws: RDBError.self) { try records(file + [10]) }
    for count in stride(from: file.count - 1, to: 9, by: -5) {
      #expect(throws: RDBError.truncated) { try records(Array(file[..<count])) }
    }
    file[12] ^= 1
    #expect(throws: RDBError.wrongChecksum) { try records(file) }
  }

  @Test("a mutated file yields an error, or values that survive being written and read", arguments: Seed.sample(4))
  func mutations(seed: Seed) throws {
    var random = seed
    // A checksum of zero is not checked, so mutations reach the parser.
    let files = try Self.servers.map { Array(try sample($0).dropLast(8)) + repeatElement(0, count: 8) } + [Self.ancient]
    let extremes: [[UInt8]] = [
      [0], [0xff], [0xc3], [0x81] + repeatElement(0xff, count: 8), [0x80, 0x7f, 0xff, 0xff, 0xff],
    ]
    var acceptedCount = 0
    for round in 0..<200 {
      var file = files[round % files.count]
      for _ in 0...round % 3 {
        let place = Int.random(in: 9..<file.count, using: &random)
        let new =
          Bool.random(using: &random) ? [UInt8.random(in: 0...255, using: &random)] : extremes[Int(random.next() % 5)]
        let count = random.next() % 4 == 0 ? Int(random.next() % 3) : new.count
        file.replaceSubrange(place..<min(place + count, file.count), with: new)
      }
      let all: [RDBRecord]
      do { all = try records(file) } catch is RDBError { continue }
      acceptedCount += 1
      for case .key(_, _, _, let value) in all {
        if case .foreign = value { continue }
        let writer = RDBWriter()
        writer.add(value)
        #expect(try RDBPayload(writer.endPayload()) { _ in }.value() == value, "round \(round) of \(seed)")
      }
    }
    #expect(acceptedCount > 0)
  }
}
