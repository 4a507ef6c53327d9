import BackupFiles
import Foundation
import Keys
import MVCC
import Runtime
import Schema
import Synchronization
import TestSupport
import Testing
import Values

private final class Files: Destination, Sendable {
  let all = Mutex<[String: [UInt8]]>([:])
  func put(_ name: String, _ bytes: [UInt8]) { all.withLock { $0[name] = bytes } }
  func get(_ name: String) -> [UInt8]? { all.withLock { $0[name] } }
  func delete(_ name: String) { all.withLock { $0[name] = nil } }
  func list(_ directory: String) -> [String] {
    all.withLock { $0.keys.filter { $0.hasPrefix(directory + "/") }.map { String($0.dropFirst(directory.count + 1)) } }
  }
}

private func time(_ seconds: Int) -> HybridTime {
  HybridTime(microseconds: UInt64(1_800_000_000 + seconds) * 1_000_000)
}
private func key(_ number: Int) -> [UInt8] { [1, UInt8(number)] }
private func range(_ numbers: Range<Int>) -> KeyRange {
  KeyRange(lower: key(numbers.lowerBound), upper: key(numbers.upperBound))
}

@Suite("The files of backups")
struct BackupFilesTests {
  private let files = Files()
  private static let secret = String(repeating: "3c", count: 32)

  private func repository(key: String? = secret) -> Repository {
    Repository(BackupAccess(location: "/b", key: key.flatMap(BackupKey.init))) { [files] _, _ in files }
  }

  /// - Parameter history: the value of each key at each second; 0 is none.
  private func backUp(_ history: [[UInt8]], since: Int?, at end: Int, whole: Set<Int> = [], lineage: UInt64 = 1) throws
  {
    let name = BackupName(time: time(end), since: since.map(time), node: NodeID(1))
    var manifest = Manifest(name: name, lineage: lineage, clusterVersion: 11, database: nil)
    manifest.isCatalogWhole = since == nil
    for part in 0..<4 {
      let (keys, isWhole) = (part * 10..<part * 10 + 10, since == nil || whole.contains(part))
      var run = VersionRun()
      for number in keys {
        for second in (isWhole ? end...end : (since ?? 0) + 1...end).reversed() {
          let value = history[second][number]
          guard isWhole ? value != 0 : value != history[second - 1][number] else { continue }
          run.append(key(number), time: time(second), row: value == 0 ? [] : [value])
        }
      }
      manifest.files.append(
        try repository().put(run.bytes, of: name, part: "\(part)", at: nil, ranges: [range(keys)], isWhole: isWhole))
    }
    try repository().put(manifest)
  }

  private func history(seed: UInt64) -> [[UInt8]] {
    var random = Seed(seed)
    var states = [(0..<40).map { _ in UInt8(random.next() % 3) }]
    for _ in 0..<20 {
      states.append(states[states.count - 1].map { random.next() % 4 == 0 ? UInt8(random.next() % 3) : $0 })
    }
    return states
  }

  private func failure(_ work: () throws -> some Any) -> String {
    do { return "none: \(try work())" } catch { return (error as? SQLError)?.message ?? "\(error)" }
  }

  @Test("yield the rows of every covered time, however little memory there is", arguments: 1...5 as ClosedRange<UInt64>)
  func everyTime(seed: UInt64) throws {
    let history = history(seed: seed)
    try backUp(history, since: nil, at: 2)
    try backUp(history, since: 2, at: 7)
    try backUp(history, since: 7, at: 12, whole: [1])
    try backUp(history, since: 12, at: 20)
    for second in 0...20 {
      guard second >= 2, !(8...11).contains(second) else {
        #expect(failure { try RestorePoint(at: time(second), in: repository()) }.hasPrefix("no backup covers"))
        continue
      }
      let (point, wanted) = (try RestorePoint(at: time(second), in: repository()), [range(0..<15), range(17..<38)])
      for (memory, spools) in [(1, true), (1, false), (400, true), (700, false), (1 << 20, true)] {
        let spool = ChangeSpool(
          in: NSTemporaryDirectory(), name: "apus-\(UUID())", files: PosixFileSystem(), pieceBytes: 30)
        var reads: [String: Int] = [:]
        let reader = ChainReader(
          point.files(for: wanted), ranges: wanted, changeBytesMax: memory, spool: spools ? spool : nil
        ) { file in
          if !file.isWhole { reads[file.name, default: 0] += 1 }
          return try repository().content(of: file)
        }
        defer { #expect(memory != 1 || !spools || reads.values.allSatisfy { $0 == 1 }, "second \(second)") }
        var found: [[UInt8]] = []
        while let bytes = try reader.next() {
          var entries = VersionRun.Entries(of: bytes)
          while try entries.next() { found.append(entries.key + entries.row) }
        }
        let expected = (0..<40).filter { wanted.contains(key($0)) && history[second][$0] != 0 }
        #expect(found == expected.map { key($0) + [history[second][$0]] }, "second \(second), \(memory) bytes")
      }
    }
  }

  @Test("name every changed byte, a missing or foreign file, and a wrong key")
  func damage() throws {
    let history = history(seed: 1)
    try backUp(history, since: nil, at: 1)
    try backUp(history, since: 1, at: 5)
    #expect(try repository().verify().problems == [])
    let good = files.all.withLock { $0 }
    let (first, second) = (good.keys.sorted()[0], good.keys.sorted()[1])
    func problems(with bytes: [UInt8]?) throws -> [String] {
      files.all.withLock { $0[first] = bytes }
      defer { files.all.withLock { $0 = good } }
      return try repository().verify().problems
    }
    let bytes = try #require(good[first])
    for place in bytes.indices {
      var changed = bytes
      changed[place] ^= 4
      #expect(try problems(with: changed).count { $0.hasPrefix("/b/\(first) is damaged") } == 1)
    }
    #expect(try problems(with: nil) == ["/b/\(first) is missing"])
    #expect(try problems(with: good[second]).first?.contains("is foreign") == true)
    #expect(try problems(with: Envelope.seal([], as: first, key: nil)).first?.contains("is not encrypted") == true)
    #expect(failure { try repository(key: String(repeating: "00", count: 32)).verify() }.hasPrefix("wrong key"))
    #expect(failure { try repository(key: nil).verify() }.hasSuffix("is encrypted"))
    try backUp(history, since: nil, at: 9, lineage: 2)
    #expect(failure { try RestorePoint(at: nil, in: repository()) }.contains("another cluster"))
  }

  @Test("are pruned down to what a span of time needs")
  func pruning() throws {
    let history = history(seed: 2)
    for (since, end) in [(nil, 1), (1, 3), (nil, 4), (3, 6), (4, 8), (8, 10)] {
      try backUp(history, since: since, at: end)
    }
    #expect(try repository().prune(before: time(5)) == [])
    #expect(try repository().prune(before: time(7)).map(\.time) == [6, 3, 1].map(time))
    #expect(try repository().prune(before: time(99)) == [])
    let verdict = try repository().verify()
    #expect(verdict.backupCount == 3 && verdict.problems == [] && verdict.notes == [])
  }

  @Test("stay while the newest backup lacks a file, and go although their manifest is damaged")
  func pruningAfterDamage() throws {
    let history = history(seed: 3)
    try backUp(history, since: nil, at: 1)
    let old = try #require(files.list("manifests").first)
    try backUp(history, since: nil, at: 4)
    files.delete("data/" + (try #require(files.list("data").first { !$0.hasPrefix(old) })))
    #expect(failure { try repository().prune(before: time(9)) }.hasPrefix("the newest backup lacks"))
    #expect(files.list("manifests").count == 2)

    try backUp(history, since: nil, at: 6)
    files.put("manifests/\(old)", Array(try #require(files.get("manifests/\(old)")).dropLast()))
    #expect(try repository().prune(before: time(9)).map(\.time) == [4, 1].map(time))
    let verdict = try repository().verify()
    #expect(verdict.backupCount == 1 && verdict.problems == [] && verdict.notes == [])
  }

  @Test("of a tablespace are found where they were copied to")
  func copies() throws {
    let (old, new) = (Files(), Files())
    let repository = Repository(BackupAccess(location: "/b")) { [files] location, _ in
      ["/old": old, "/new": new][location] ?? files
    }
    let name = BackupName(time: time(1), since: nil, node: NodeID(1))
    var manifest = Manifest(name: name, lineage: 1, clusterVersion: 11, database: nil)
    manifest.files = [try repository.put([7], of: name, part: "0", at: "/old", ranges: [range(0..<9)], isWhole: true)]
    try repository.put(manifest)
    func content() throws -> [UInt8] {
      var point = try RestorePoint(at: nil, in: repository)
      point.preferCopies(at: ["/new"], in: repository)
      return try repository.content(of: point.manifests[0].files[0])
    }
    #expect(try content() == [7])
    let moved = old.all.withLock { exchange(&$0, with: [:]) }
    new.all.withLock { $0 = moved }
    #expect(try content() == [7])
  }

  @Test("take a key as editors save it")
  func keys() {
    #expect(BackupKey(text: "\(Self.secret.uppercased())\r\n") == BackupKey(text: Self.secret))
    #expect(BackupKey(text: "PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw=\n") == BackupKey(text: Self.secret))
    #expect(BackupKey(text: Self.secret) != nil && BackupKey(text: "hunter2") == nil)
  }
}
