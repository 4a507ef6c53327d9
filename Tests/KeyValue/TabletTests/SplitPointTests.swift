import Keys
import Schema
import Storage
import Tablet
import Testing
import Values

@Suite("Where a tablet is cut")
struct SplitPointTests {
  /// Rows of 100 bytes: of each table so many.
  private static func store(_ tables: [(table: UInt8, rows: Int)]) throws -> any Store {
    let store = try MemoryStorageEngine().openStore(at: "/s", options: StoreOptions())
    var batch = WriteBatch()
    for (table, rows) in tables {
      for row in 0..<rows {
        let key = VersionedKey.encode(
          document: [0, 0, 0, table, 0, 0, 0, 0, UInt8(row / 256), UInt8(row % 256)], time: HybridTime(rawValue: 5),
          writeID: 0)
        batch.put(.regular, key: key, value: [UInt8](repeating: 1, count: 100))
      }
    }
    try store.write(batch, frontier: Frontier(index: 1, term: 1, hybridTime: HybridTime(rawValue: 5)))
    try store.flush()
    return store
  }

  @Test("between two tables, if that is fair to both")
  func tables() throws {
    let point = SplitPoint(store: try Self.store([(1, 300), (2, 200), (3, 100)]), bounds: .everything)
    #expect(try point.key(ifAtLeast: 1_000) == [0, 0, 0, 2])
    #expect(try point.key(ifAtLeast: 1_000_000) == nil)
  }

  @Test("beside a hash tag, unless that fills the tablet", arguments: [(600, false), (9_000, true)])
  func tags(taggedCount: Int, isParted: Bool) throws {
    var table = TableDescriptor(
      id: TableID(20_000), schema: "kv0", name: "data", version: 1,
      columns: [ColumnDescriptor(id: 1, name: "key", type: .bytea, isNotNull: true, defaultValue: nil)],
      primaryKey: PrimaryKey(
        constraintName: "key", hashColumnCount: 1, columns: [KeyColumn(column: 0, descending: false)]),
      checks: [], storage: StorageID(table: 20_000), sequences: [])
    table.primaryKey.hashesTags = true
    let store = try MemoryStorageEngine().openStore(at: "/s", options: StoreOptions())
    let names = (0..<taggedCount).map { "{queue}\($0)" } + (0..<400).map { "key\($0)" }
    let keys = try names.map { try table.documentKey(keyValues: [.bytes(Array($0.utf8))]) }
    var batch = WriteBatch()
    for key in keys {
      let versioned = VersionedKey.encode(document: key, time: HybridTime(rawValue: 5), writeID: 0)
      batch.put(.regular, key: versioned, value: [UInt8](repeating: 1, count: 100))
    }
    try store.write(batch, frontier: Frontier(index: 1, term: 1, hybridTime: HybridTime(rawValue: 5)))
    try store.flush()
    let catalog = CatalogSnapshot(version: 1, tables: [table.id: table], tablets: [:], nodes: [:])
    let cut = try #require(try SplitPoint(store: store, bounds: table.wholeRange, catalog: catalog).key(ifAtLeast: 0))
    #expect(Set(keys.prefix(taggedCount).map { KeyRange.isLess($0, cut) }).count == (isParted ? 2 : 1))
  }

  @Test("in a colocation group between two hashes, then between two members, then within one")
  func group() throws {
    let group = GroupID(drawn: 1)
    func cut(_ shares: [(member: UInt32, hash: Int, rows: UInt8)]) throws -> [UInt8] {
      let store = try Self.store([])
      var batch = WriteBatch()
      for (member, hash, rows) in shares {
        for row in 1...rows {
          let document = HashBound.key(hash, in: group.storage(member)) + [row]
          let key = VersionedKey.encode(document: document, time: HybridTime(rawValue: 6), writeID: 0)
          batch.put(.regular, key: key, value: [1])
        }
      }
      try store.write(batch, frontier: Frontier(index: 2, term: 1, hybridTime: HybridTime(rawValue: 6)))
      try store.flush()
      let point = try GroupSplitPoint(
        store: store, bounds: TabletSpan(lower: group.keys.lower, upper: group.keys.upper))
      return Array(TabletSpan.bound(at: try point.key(ifAtLeast: 0) ?? []).dropFirst(GroupID.byteCount))
    }
    #expect(try cut([(2, 5, 20), (3, 5, 20), (2, 9, 30), (3, 9, 30)]) == [0, 9])
    #expect(try cut([(2, 5, 1), (2, 9, 50), (3, 9, 50)]) == [0, 9, 0, 0, 0, 3, 0])
    #expect(try cut([(2, 9, 1), (3, 9, 100)]) == [0, 9, 0, 0, 0, 3, 51])
  }

  @Test("or else in the middle of a large one")
  func middle() throws {
    let point = SplitPoint(store: try Self.store([(1, 10), (2, 600), (3, 20)]), bounds: .everything)
    let key = try #require(try point.key(ifAtLeast: 1_000))
    #expect(key.prefix(8) == [0, 0, 0, 2, 0, 0, 0, 0])
    let row = Int(key[8]) * 256 + Int(key[9])
    #expect((250...350).contains(row), "row \(row) of 600")
  }

  @Test("within its own keys, and not where all is one row")
  func bounds() throws {
    let store = try Self.store([(1, 600), (2, 1)])
    let upper = KeyRange(lower: [0, 0, 0, 1, 0, 0, 0, 0, 1, 0], upper: [0, 0, 0, 2])
    let key = try #require(try SplitPoint(store: store, bounds: upper).key(ifAtLeast: 0))
    #expect(upper.contains(key) && key != upper.lower)
    let one = KeyRange(lower: [0, 0, 0, 2], upper: [0xff])
    #expect(try SplitPoint(store: store, bounds: one).key(ifAtLeast: 0) == nil)
  }
}
