import Expressions
import Schema
import Values

/// A view whose rows this node computes: read by the same executor as a table, at the gateway.
struct VirtualTable: Sendable {
  var schema: String
  var name: String
  /// Below 16,384: PostgreSQL's own OID where it has one.
  var oid: UInt32
  var columns: [(name: String, type: SQLType)]
  /// How many of the last columns are no part of `*`.
  var hiddenCount = 0
  var rows: @Sendable (VirtualTables.Input) async -> [Row]
}

/// All views there are.
struct VirtualTables: Sendable {
  /// What views are made from, as one execution sees it.
  struct Input: Sendable {
    var catalog: CatalogSnapshot
    var dataPlane: any DataPlane
    var settings: Settings
    var facts: SessionFacts
    var registry: SessionRegistry
    var views: VirtualTables
    /// Rows for which it does not hold are not needed.
    var filter: Expression?
    /// Set where only the rows about these tables are needed.
    var chosen: [TableDescriptor]?

    var tables: [TableDescriptor] { chosen ?? catalog.sortedTables }
  }

  let tables: [VirtualTable]
  private let byName: [String: Int]
  private let byOID: [UInt32: Int]
  private let schemas: Set<String>

  init(_ tables: [VirtualTable]) {
    self.tables = tables
    var byName: [String: Int] = [:]
    for (index, table) in tables.enumerated() { byName["\(table.schema).\(table.name)"] = index }
    self.byName = byName
    byOID = Dictionary(tables.enumerated().map { ($1.oid, $0) }, uniquingKeysWith: { first, _ in first })
    schemas = Set(tables.map(\.schema))
  }

  func table(schema: String, name: String) -> VirtualTable? { byName["\(schema).\(name)"].map { tables[$0] } }
  func table(oid: UInt32) -> VirtualTable? { byOID[oid].map { tables[$0] } }
  func hasSchema(_ name: String) -> Bool { schemas.contains(name) }

  static let standard: VirtualTables = {
    let relations =
      RelationCatalog.all + ConstraintCatalog.all + ProgramCatalog.all + ServerCatalog.all
      + PartitionCatalog.all + OwnCatalog.all
    let activity = [
      ActivityView.activity, TransactionViews.locks, TransactionViews.transactions, StatisticsView.columns,
    ]
    return VirtualTables(
      relations + EmptyCatalog.all + ActivityStatistics.all + activity + InformationSchema.all + ClusterViews.all
        + TablespaceViews.all)
  }()
}
