import Keys
import Operations
import Schema
import Testing
import Transactions
import Values

@Suite("What the tablets of a table have of a statement")
struct SharesTests {
  /// A table of int8 keys with tablets from 0, 10 and 20 on.
  private static func world() throws -> (TableDescriptor, TabletShares) {
    let table = TableDescriptor(
      id: TableID(16_384), schema: "public", name: "t", version: 1,
      columns: [ColumnDescriptor(id: 1, name: "k", type: .int8, isNotNull: true, defaultValue: nil)],
      primaryKey: PrimaryKey(
        constraintName: "t_pkey", hashColumnCount: 0, columns: [KeyColumn(column: 0, descending: false)]),
      checks: [], storage: StorageID(table: 1_000), sequences: [])
    let bounds =
      [table.wholeRange.lower] + (try [10, 20].map { try table.documentKey(keyValues: [.int8($0)]) })
      + [table.wholeRange.upper]
    var tablets: [TabletID: TabletDescriptor] = [:]
    for number in 0..<3 {
      let id = TabletID(UInt64(number) + 2)
      tablets[id] = TabletDescriptor(
        id: id, table: table.id, lower: bounds[number], upper: bounds[number + 1], replicas: [])
    }
    let catalog = CatalogSnapshot(version: 1, tables: [table.id: table], tablets: tablets, nodes: [:])
    return (table, TabletShares(of: table, in: catalog))
  }

  private static func result(_ rows: [Int64]) -> MutationResult {
    MutationResult(affectedCount: rows.count, returned: rows.map { [.int8($0)] }, changes: [])
  }

  private static func key(_ row: Row) -> Int64? {
    if case .int8(let key) = row.first { key } else { nil }
  }

  @Test("an insert's rows go to their tablets in key order, and come back in the order of the input")
  func inserts() throws {
    let (table, tablets) = try Self.world()
    let keys: [Int64] = [25, 3, 12, 3, 19, 1]
    let cut = try InsertShares(keys.map { [.int8($0)] }, of: table, shares: tablets)
    #expect(cut.shares.map(\.tablet.id) == [TabletID(2), TabletID(3), TabletID(4)])
    #expect(cut.shares.map(\.positions) == [[5, 1, 3], [2, 4], [0]])
    let merged = cut.merged([Self.result([1, 3, 3]), Self.result([12, 19]), Self.result([25])])
    #expect(merged.affectedCount == 6)
    #expect(merged.returned.map(Self.key) == keys)
  }

  @Test("a selection is cut where tablets begin")
  func selections() throws {
    let (table, tablets) = try Self.world()
    let points = try [9, 10, 30].map { (key: Int64) in try table.documentKey(keyValues: [.int8(key)]) }
    let shares = tablets.shares(of: .points(points))
    #expect(shares.map(\.tablet.id) == [TabletID(2), TabletID(3), TabletID(4)])
    #expect(shares.map(\.selection) == points.map { .points([$0]) })
    let range = KeyRange(lower: points[0], upper: points[1])
    #expect(tablets.shares(of: .ranges([range])).map(\.selection) == [.ranges([range])])
    let all = tablets.shares(of: .ranges([table.wholeRange]))
    #expect(all.map(\.selection) == tablets.parts(around: nil).map { .ranges([$0.range]) })
    #expect(tablets.shares(of: .ranges([])).isEmpty)
  }

  @Test("a key is looked for in its own tablet alone")
  func nearParts() throws {
    let (table, tablets) = try Self.world()
    let key = try table.documentKey(keyValues: [.int8(12)])
    #expect(tablets.parts(around: KeyRange(lower: key, upper: key + [0])).map(\.tablet.id) == [TabletID(3)])
    #expect(
      try tablets.soleTablet(of: .insert(rows: [[.int8(12)], [.int8(10)]], onConflict: .fail))?.id == TabletID(3))
    #expect(try tablets.soleTablet(of: .insert(rows: [[.int8(12)], [.int8(9)]], onConflict: .fail)) == nil)
  }

  @Test("many reads of a relation become one of all that the tablet has of it, and leave other relations alone")
  func readSelections() throws {
    let (_, tablets) = try Self.world()
    let whole = tablets.parts(around: nil)[1].range
    let other = KeyRange(lower: [9], upper: [10])
    var read = ReadSelections()
    read.add(.points([[9, 1]]), within: other)
    read.add(.points([[1]]), within: whole)
    read.add(.points([[1]]), within: whole)
    #expect(read.selections == [.points([[1]]), .points([[9, 1]])])
    for number in 0..<1_000 {
      read.add(.points([[2, UInt8(number / 256), UInt8(number % 256)]]), within: whole)
    }
    #expect(read.selections == [.ranges([whole]), .points([[9, 1]])])
    read.add(.points([[3]]), within: whole)
    #expect(read.selections.count == 2)
  }
}
