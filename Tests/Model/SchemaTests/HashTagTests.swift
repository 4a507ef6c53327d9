import Coding
import Keys
import Schema
import Testing
import Values

@Suite("A key that hashes tags")
struct HashTagTests {
  private let plain = Make.table([.bytea, .int8], hashed: 1)
  private var table: TableDescriptor

  init() throws {
    table = plain
    table.primaryKey = try plain.primaryKey.hashingTags(of: plain.columns)
  }

  private func key(_ name: String, in table: TableDescriptor) throws -> [UInt8] {
    try table.documentKey(keyValues: [.bytes(Array(name.utf8)), .int8(7)])
  }

  @Test(
    "begins with the hash of what Redis Cluster hashes",
    arguments: [
      ("{user}:a", "user"), ("x{user}", "user"), ("a{b}{c}", "b"), ("a{{b}}c", "{b"), ("a{}{b}", "a{}{b}"),
      ("a}b{", "a}b{"), ("", ""), ("{\0}", "\0"),
    ])
  func tags(name: String, tag: String) throws {
    #expect(try HashBound.hash(of: key(name, in: table)) == HashBound.hash(of: key(tag, in: plain)))
    let values = try table.keyValues(of: try key(name, in: table))
    #expect(try table.documentKey(keyValues: values) == key(name, in: table))
  }

  @Test("keeps its stored bytes")
  func bytes() throws {
    #expect(
      try Array(key("{a}b", in: table).dropFirst(8).prefix(11)) == [
        0xdd, 0xf3, 0xca, 0x8f, 0x1b, 123, 97, 125, 98, 0, 0,
      ])
    var writer = ByteWriter()
    writer.write(table)
    var reader = ByteReader(writer.bytes)
    #expect(try key("{a}b", in: reader.read(TableDescriptor.self)) == key("{a}b", in: table))
  }

  @Test("is not split within a tag for its load")
  func bounds() throws {
    let row = try key("{a}b", in: table)
    let choice = BoundChoice(for: table, in: .empty)
    #expect(choice.bound(before: row) { _ in true } == Array(row.prefix(10)))
    #expect(choice.bound(before: row) { $0.count > 10 } == nil)
  }
}
