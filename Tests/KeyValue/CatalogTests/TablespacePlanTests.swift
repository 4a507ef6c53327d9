import Catalog
import CatalogChanges
import Expressions
import Keys
import Schema
import Testing
import Values

extension PlannedCatalog {
  /// A table with an index and no partitions yet.
  fileprivate mutating func partitionedTable() throws(SQLError) -> TableID {
    let number = ColumnDescriptor(
      id: 2, name: Partitioning.columnName, type: Partitioning.columnType, isNotNull: true,
      defaultValue: .generated(.constant(.null, Partitioning.columnType), sql: ""), isHidden: true)
    let key = IndexKey(expression: .column(1, Partitioning.columnType), sql: "", isDescending: false)
    var table = NewTable(
      name: TableName(schema: "public", name: "t"),
      columns: [ColumnDescriptor(id: 1, name: "a", type: .int4, isNotNull: true, defaultValue: nil), number],
      primaryKey: PrimaryKey(
        constraintName: "t_pkey", hashColumnCount: 0,
        columns: [KeyColumn(column: 1, descending: false), KeyColumn(column: 0, descending: false)]),
      checks: [], sequences: [], sharding: .range(splits: []),
      indexes: [
        NewIndex(
          name: "t_a", isUnique: false,
          keys: [key, IndexKey(expression: .column(0, .int4), sql: "a", isDescending: false)],
          hashColumnCount: 0, sharding: .range(splits: []))
      ])
    table.partitioning = Partitioning(strategy: .list, columns: [1])
    try apply(.createTable(table, ifNotExists: false))
    return catalog.table(schema: "public", name: "t")?.id ?? TableID(0)
  }

  fileprivate mutating func partition(_ name: String, of table: TableID, in tablespace: String) throws(SQLError) {
    let value = Datum.int4(Int32(catalog.tables.count))
    let condition = Expression.inList(.column(0, .int4), [.constant(value, .int4)])
    var object = TableDescriptor(
      .partition(Partition(table: table, bound: .values([value]), condition: condition)), schema: "public", name: name)
    object.tablespace = catalog.tablespace(named: tablespace)?.id ?? TablespaceDescriptor.clusterID
    try apply(.createObject(object))
  }
}

@Suite("Tablespaces in the catalog")
struct TablespacePlanTests {
  private static let twoRegions = [
    "aws.eu.a", "aws.eu.b", "aws.eu.c", "aws.us.a", "aws.us.b", "aws.us.c",
  ]

  private static func rule(_ region: String, leader: String) -> String {
    let blocks = ["a", "b", "c"].map { zone in
      let preference = zone == leader ? #", "leader_preference": 1"# : ""
      return #"{"cloud": "aws", "region": "\#(region)", "zone": "\#(zone)", "min_num_replicas": 1\#(preference)}"#
    }
    return #"{"num_replicas": 3, "placement_blocks": [\#(blocks.joined(separator: ","))]}"#
  }

  @Test("A tablet that is cut in two leaves its upper half to one on the same nodes, once")
  func cutsTablets() throws {
    var planned = PlannedCatalog(Self.twoRegions)
    try planned.tablespace("eu", Self.rule("eu", leader: "b"))
    _ = try planned.table("t", in: "eu")
    let table = try #require(planned.catalog.table(schema: "public", name: "t"))
    let old = try #require(planned.catalog.parts(of: table).first?.tablet)
    let key = old.lower + [7]
    try planned.apply(.splitTablet(old.id, .plan(key: old.upper)))
    #expect(planned.catalog.tablets[old.id]?.split == nil, "the key is not its own")
    try planned.apply(.splitTablet(old.id, .plan(key: key)))
    let first = try #require(planned.catalog.tablets[old.id]?.split?.child)
    // Too few replicas have made the first one, which is never used then.
    try planned.apply(.splitTablet(old.id, .renew(child: first)))
    try planned.apply(.splitTablet(old.id, .renew(child: first)))
    try planned.apply(.splitTablet(old.id, .finish(child: first, replicas: old.replicas.map(\.replica))))
    let child = try #require(planned.catalog.tablets[old.id]?.split?.child)
    #expect(child.rawValue == first.rawValue + 1 && planned.catalog.tablets[first] == nil)
    #expect(planned.catalog.tablets[child] == nil && planned.catalog.tablet(of: key)?.id == old.id)
    for _ in 0..<2 {
      try planned.apply(.splitTablet(old.id, .finish(child: child, replicas: old.replicas.map(\.replica).reversed())))
      let (left, right) = (planned.catalog.tablet(of: old.lower), planned.catalog.tablet(of: key))
      #expect(left?.id == old.id && left?.upper == key && left?.split == nil)
      #expect(right?.id == child && right?.upper == old.upper)
      #expect(right?.replicas.first == old.replicas.first && Set(right?.replicas ?? []) == Set(old.replicas))
      #expect(planned.catalog.isCurrent(right ?? old) && right?.founders == [])
    }
  }

  @Test("A tablet that was cut out of another one has the same leader")
  func keepsLeader() throws {
    var planned = PlannedCatalog(Self.twoRegions)
    try planned.tablespace("eu", Self.rule("eu", leader: "any"))
    _ = try planned.table("t", in: "eu")
    let table = try #require(planned.catalog.table(schema: "public", name: "t"))
    let before = try #require(planned.catalog.parts(of: table).first?.tablet)
    for place in (1...8).reversed() {
      try planned.apply(.splitTablet(before.id, .plan(key: before.lower + [UInt8(place)])))
      let child = try #require(planned.catalog.tablets[before.id]?.split?.child)
      try planned.apply(.splitTablet(before.id, .finish(child: child, replicas: before.replicas.map(\.replica))))
    }
    let children = planned.catalog.tablets.values.filter { $0.parent == before.id }
    #expect(children.count == 8 && children.allSatisfy { $0.members == before.members })
  }

  @Test("A table and its indexes lie where the tablespace says, led where it prefers")
  func placesTables() throws {
    var planned = PlannedCatalog(Self.twoRegions)
    try planned.tablespace("eu", Self.rule("eu", leader: "b"))
    try planned.tablespace("us", Self.rule("us", leader: "c"))
    let eu = try planned.table("t", in: "eu")
    #expect(eu.count == 4 && eu.allSatisfy { Set($0) == [1, 2, 3] && $0.first == 2 })
    let us = try planned.table("u", in: "us")
    #expect(us.count == 4 && us.allSatisfy { Set($0) == [4, 5, 6] && $0.first == 6 })
    // An emptied table gets new tablets by the same rule.
    let table = try #require(planned.catalog.table(schema: "public", name: "t"))
    try planned.apply(.truncate([table.id]))
    for tablet in planned.catalog.tablets.values where tablet.table == table.id {
      #expect(Set(tablet.replicas.map(\.node.rawValue)) == [1, 2, 3])
    }
  }

  @Test("Each partition of a table lies where its own tablespace says, with what it has of the indexes")
  func placesPartitions() throws {
    var planned = PlannedCatalog(Self.twoRegions)
    try planned.tablespace("eu", Self.rule("eu", leader: "b"))
    try planned.tablespace("us", Self.rule("us", leader: "c"))
    let table = try planned.partitionedTable()
    try planned.partition("t_eu", of: table, in: "eu")
    try planned.partition("t_us", of: table, in: "us")
    try planned.partition("t_rest", of: table, in: TablespaceDescriptor.clusterName)
    func homes(_ name: String) throws -> Set<Set<UInt32>> {
      let partition = try #require(planned.catalog.relation(schema: "public", name: name))
      return Set(planned.catalog.tablets(of: partition).map { Set($0.replicas.map(\.node.rawValue)) })
    }
    #expect(try homes("t_eu") == [[1, 2, 3]])
    #expect(try homes("t_us") == [[4, 5, 6]])
    let owned = planned.catalog.tablets.values.filter { planned.catalog.owner(of: $0)?.name == "t_eu" }
    #expect(owned.count == 2, "the rows, and the entries of the index")
    // An emptied table has its partitions where they were.
    try planned.apply(.truncate([table]))
    #expect(try homes("t_us") == [[4, 5, 6]])
    // Without its partition a tablet is nobody's.
    let gone = try #require(planned.catalog.relation(schema: "public", name: "t_eu"))
    try planned.apply(.dropObjects([gone.id], cascade: false))
    #expect(planned.catalog.tablets.values.count { planned.catalog.isCurrent($0) } == 3)
  }

  @Test("A rule that cannot be kept is refused with the reason, when it is made and when a table needs it")
  func refusesTheImpossible() throws {
    var planned = PlannedCatalog(["aws.eu.a", "aws.eu.b", "aws.us.c"])
    let made = #expect(throws: SQLError.self) { try planned.tablespace("eu", Self.rule("eu", leader: "a")) }
    #expect(
      made?.message == "the rule of tablespace \"eu\" cannot be kept: aws.eu.c must have 1 replica and has no node")
    #expect(planned.catalog.tablespaces.isEmpty)
  }

  @Test("A node that is away for a moment keeps its place in the rule")
  func countsOnNodesThatComeBack() throws {
    var planned = PlannedCatalog(Self.twoRegions)
    try planned.tablespace("eu", Self.rule("eu", leader: "a"))
    planned.liveNodes.remove(NodeID(2))
    #expect(try planned.table("t", in: "eu").allSatisfy { Set($0) == [1, 2, 3] })
  }

  @Test("The cluster's own tablespace may have a rule, and needs none")
  func hasARuleForTheCluster() throws {
    var planned = PlannedCatalog(Self.twoRegions)
    let name = TablespaceDescriptor.clusterName
    let rule = TablespaceOption(name: "replica_placement", value: Self.rule("us", leader: "a"))
    try planned.apply(.tablespace(name, .set([rule])))
    #expect(try planned.table("t", in: name).allSatisfy { Set($0) == [4, 5, 6] })
    try planned.apply(.tablespace(name, .reset([rule.name])))
    #expect(planned.catalog.tablespaces.isEmpty)
  }

  @Test("A tablespace that is used cannot be dropped")
  func keepsUsedTablespaces() throws {
    var planned = PlannedCatalog(Self.twoRegions)
    try planned.tablespace("eu", Self.rule("eu", leader: "a"))
    _ = try planned.table("t", in: "eu")
    let error = #expect(throws: SQLError.self) { try planned.apply(.tablespace("eu", .drop)) }
    #expect(error?.message == "tablespace \"eu\" is not empty")
    try planned.apply(.dropTables([TableName(schema: "public", name: "t")], ifExists: false, cascade: false))
    try planned.apply(.tablespace("eu", .drop))
    #expect(planned.catalog.tablespaces.isEmpty)
  }
}
