import Coding
import Testing
import Values

@Suite("The binary form of jsonb")
struct JSONBTests {
  @Test("The example of the module's page")
  func layout() throws {
    let stored = stored(try JSONB(parsing: #"{"bb": [true, "x"], "a": 1.5}"#), isBinary: true)
    #expect(Array(stored.dropLast(4)) == [12, 2, 1, 3, 6, 13, 97, 98, 98, 4, 1, 15, 8, 2, 1, 3, 2, 3, 120])
  }

  @Test("A document has the parts and the text of its tree, and one form", arguments: 1...4 as ClosedRange<UInt64>)
  func agreesWithTree(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    for _ in 0..<100 {
      let tree = JSONValue.wide(depth: 3, using: &random)
      let (document, expected) = (try JSONB(parsing: tree.description), tree.canonical)
      #expect(document.description == expected.description, "seed \(seed)")
      #expect(hasParts(document.root, of: expected), "seed \(seed): \(tree)")
      for same in [
        try JSONB(tree), try read(stored(document, isBinary: false)), try read(stored(document, isBinary: true)),
      ] {
        #expect(Datum.jsonb(same).isIdentical(to: .jsonb(document)), "seed \(seed): \(tree)")
      }
    }
  }

  @Test("Containment is that of the manual, and equal documents hash alike", arguments: 1...4 as ClosedRange<UInt64>)
  func containment(seed: UInt64) throws {
    var random = SeededGenerator(seed: seed)
    let trees = (0..<60).map { _ in JSONValue.array([.random(depth: 2, using: &random)]).canonical }
    let documents = try trees.map { try JSONB($0) }
    for (a, x) in zip(trees, documents) {
      for (b, y) in zip(trees, documents) {
        #expect(x.contains(y) == a.contains(b), "\(a) @> \(b)")
        if JSONB.compare(x, y) == 0 { #expect(GroupKey([.jsonb(x)]).hashValue == GroupKey([.jsonb(y)]).hashValue) }
      }
    }
  }

  @Test("Each damaged bit and each lost byte is an error")
  func damage() throws {
    let bytes = stored(try JSONB(parsing: #"{"a": [1, 2.5, "three", null], "long name": {"b": 1e30}}"#), isBinary: true)
    for place in bytes.indices {
      #expect(throws: CodingError.self) { try read(Array(bytes[..<place])) }
      for bit in 0..<8 {
        var damaged = bytes
        damaged[place] ^= 1 << bit
        #expect(throws: CodingError.self) { try read(damaged) }
      }
    }
    #expect(throws: CodingError.self) { try read([0x22, 0xff, 0x22]) }
  }

  @Test("No new document nests deeper than a text may, and deeper ones of earlier releases are read")
  func depth() throws {
    func nested(_ depth: Int) -> String { String(repeating: "[", count: depth) + String(repeating: "]", count: depth) }
    func wrapped(_ depth: Int) -> String {
      outcome { () throws(SQLError) in
        var builder = JSONB.Builder()
        builder.beginArray()
        builder.add(try JSONB(parsing: nested(depth)).root)
        builder.end()
        return try builder.finish().description
      }
    }
    #expect(wrapped(999) == nested(1000))
    #expect(wrapped(1000).hasPrefix("ERR 54001"))
    #expect(try read(Array(nested(2000).utf8)).description == nested(2000))
    #expect(throws: CodingError.self) { try read(Array(nested(100_000).utf8)) }
  }

  @Test("A datum has the text of its jsonb unless the writer says otherwise")
  func textByDefault() throws {
    var writer = ByteWriter()
    writer.write(Datum.jsonb(try JSONB(parsing: "[1,2]")))
    #expect(writer.bytes == [18, 6] + "[1, 2]".utf8)
  }

  private func stored(_ document: JSONB, isBinary: Bool) -> [UInt8] {
    var writer = ByteWriter(writesBinaryJSON: isBinary)
    writer.writeRaw(document)
    return writer.bytes
  }

  private func read(_ bytes: [UInt8]) throws(CodingError) -> JSONB { try JSONB(stored: bytes.span) }

  private func hasParts(_ part: JSONB.Part, of tree: JSONValue) -> Bool {
    switch tree {
    case .array(let elements):
      part.count == elements.count && part[elements.count] == nil
        && elements.enumerated().allSatisfy { place, element in part[place].map { hasParts($0, of: element) } == true }
    case .object(let members):
      part.count == members.count && part["missing"] == nil
        && members.allSatisfy { member in part[member.name].map { hasParts($0, of: member.value) } == true }
    default: JSONB(part).description == tree.description
    }
  }
}

extension JSONValue {
  /// With containers whose ends take one, two and four bytes, and numbers of all forms.
  fileprivate static func wide(depth: Int, using random: inout SeededGenerator) -> JSONValue {
    let count = Int.random(in: 0..<(depth == 1 ? 40 : 4), using: &random)
    switch Int.random(in: 0..<(depth > 0 ? 8 : 4), using: &random) {
    case 0: return .random(depth: 1, using: &random)
    case 1: return .number("\(Int64(truncatingIfNeeded: random.next()) >> (random.next() % 64))")
    case 2:
      return .number("-\(random.next() % 1000).\(random.next() % 100)e\(Int.random(in: -25...25, using: &random))")
    case 3: return .string(String(repeating: "x", count: random.next() % 200 == 0 ? 66_000 : count * count))
    case 4, 5: return .array((0..<count).map { _ in wide(depth: depth - 1, using: &random) })
    default:
      return .object(
        (0..<count).map { _ in Member(name: "\(random.next() % 120)", value: wide(depth: depth - 1, using: &random)) })
    }
  }

  fileprivate var canonical: JSONValue {
    switch self {
    case .null, .bool, .string: return self
    case .number(let text): return .number(Numeric(text)?.description ?? text)
    case .array(let elements): return .array(elements.map(\.canonical))
    case .object(let members):
      let values = Dictionary(members.map { (Array($0.name.utf8), $0.value) }) { _, last in last }
      let sorted = values.sorted {
        $0.key.count == $1.key.count ? $0.key.lexicographicallyPrecedes($1.key) : $0.key.count < $1.key.count
      }
      return .object(sorted.map { Member(name: String(decoding: $0.key, as: UTF8.self), value: $0.value.canonical) })
    }
  }

  fileprivate func contains(_ other: JSONValue) -> Bool {
    switch (self, other) {
    case (.array(let own), .array(let wanted)): wanted.allSatisfy { one in own.contains { $0.contains(one) } }
    case (.object, .object(let wanted)): wanted.allSatisfy { self[$0.name]?.contains($0.value) == true }
    case (.number(let a), .number(let b)): Numeric(a) == Numeric(b)
    default: description == other.description
    }
  }
}
