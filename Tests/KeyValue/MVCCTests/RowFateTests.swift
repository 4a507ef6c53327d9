import Keys
import MVCC
import Schema
import Storage
import TestSupport
import Testing

@Suite("The fates of rows")
struct RowFateTests {
  @Test("are those of the first versions that end them, for few keys and for many", arguments: Seed.sample(3))
  func firstEnd(seed: Seed) throws {
    var random = seed
    let directory = try ScratchDirectory()
    defer { extendLifetime(directory) }
    let store = try RocksDBEngine().openStore(at: directory.path + "/store", options: StoreOptions())
    defer { store.close() }
    let table = Make.table()
    let rows = try table.writes(of: (0..<300).map { Make.row($0, nil, nil) })
    let found = HybridTime(microseconds: 3)
    var expected: [[UInt8]: RowFate] = [:]
    for microseconds in UInt64(1)...7 {
      let time = HybridTime(microseconds: microseconds)
      let writes = rows.shuffled(using: &random).prefix(80).map { row in
        let fate = [RowFate.kept, .deleted, .moved].randomElement(using: &random) ?? .kept
        return DocumentWrite(documentKey: row.documentKey, packedRow: fate == .kept ? row.packedRow : nil, fate: fate)
      }
      try store.commit(writes, at: time)
      if microseconds % 2 == 0 { try store.flush() }
      for write in writes where time > found && write.fate != .kept && expected[write.documentKey] == nil {
        expected[write.documentKey] = write.fate
      }
    }
    let reader = RowReader(store: store, codec: RowCodec(table: table), historyCutoff: .zero)
    for count in [1, 10, 20, 300] {
      let keys = rows.shuffled(using: &random).prefix(count).map(\.documentKey)
      #expect(try reader.fates(of: keys, after: found) == expected.filter { keys.contains($0.key) })
    }
  }
}
