import Keys
import Schema
import Testing
import Values

@Suite("Where a tablet begins among rows")
struct BoundChoiceTests {
  /// For a table that one of two nodes may not hold, or that has no rule.
  private static func choice(_ table: TableDescriptor, isConfined: Bool) throws -> BoundChoice {
    let rule =
      #"{"num_replicas": 1, "placement_blocks": [{"cloud": "c", "region": "r", "zone": "z1", "min_num_replicas": 1}]}"#
    let space = try TablespaceDescriptor(
      id: table.tablespace, name: "s", options: [TablespaceOption(name: "replica_placement", value: rule)])
    let nodes = (UInt32(1)...2).map {
      NodeDescriptor(
        id: NodeID($0), cloud: "c", region: "r", zone: "z\($0)", rpcAddress: "", sqlAddress: "", httpAddress: "",
        incarnation: 1)
    }
    let catalog = CatalogSnapshot(
      version: 1, tables: [table.id: table], tablets: [:],
      nodes: Dictionary(uniqueKeysWithValues: nodes.map { ($0.id, $0) }),
      tablespaces: isConfined ? [space.id: space] : [:])
    return BoundChoice(for: table, in: catalog)
  }

  private static func keys(_ table: TableDescriptor, _ row: (Int) -> Row) throws -> [[UInt8]] {
    try (100..<400).map { try table.documentKey(keyValues: row($0)) }.sorted(by: KeyRange.isLess)
  }

  @Test("It divides the rows nearly where it should, and has no whole text", arguments: [false, true], [false, true])
  func texts(isConfined: Bool, isDescending: Bool) throws {
    let table = Make.table([.text], descending: [isDescending])
    let choice = try Self.choice(table, isConfined: isConfined)
    let rows = try Self.keys(table) { [.text("user\($0)@example.org")] }
    for position in 100...200 {
      let bound = try #require(choice.bound(at: position, of: rows, share: 100))
      #expect((position - 10...position).contains(rows.count { KeyRange.isLess($0, bound) }))
      #expect(bound.count <= PrimaryKey.storageIDSize + 1 + "user12".utf8.count && !choice.hasWholeValue(bound))
    }
    #expect(choice.hasWholeValue(rows[0]))
  }

  @Test("Rows of a confined table with the same first value stay together")
  func sameFirstValue() throws {
    for (type, value) in [(SQLType.text, Datum.text("tenant")), (.int8, .int8(4711))] {
      let table = Make.table([type, .int4])
      let rows = try Self.keys(table) { [value, .int4(Int32($0))] }
      #expect(try Self.choice(table, isConfined: true).bound(at: 150, of: rows, share: 150) == nil)
      #expect(try Self.choice(table, isConfined: false).bound(at: 150, of: rows, share: 150) == rows[150])
    }
  }

  @Test("A boolean keeps no rows together, and a large number loses its last bytes")
  func numbers() throws {
    let table = Make.table([.boolean, .int8])
    let rows = try Self.keys(table) { [.bool(true), .int8(4_111_111_111_111_111 + Int64($0) * 1_000_003)] }
    let bound = try #require(try Self.choice(table, isConfined: true).bound(at: 150, of: rows, share: 150))
    #expect(bound.count <= rows[150].count - 2 && KeyRange.isLess(rows[134], bound))
  }
}
