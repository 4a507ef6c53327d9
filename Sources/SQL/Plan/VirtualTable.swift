import Expressions
import Operations
import Schema
import SessionRegistry
import SessionState
import Values

/// A view whose rows this node computes: read by the same executor as a table, at the gateway.
package struct VirtualTable: Sendable {
  package var schema: String
  package var name: String
  /// Below 16,384: PostgreSQL's own OID where it has one.
  package var oid: UInt32
  package var columns: [(name: String, type: SQLType)]
  /// How many of the last columns are no part of `*`.
  package var hiddenCount = 0
  /// The columns by whose values it finds rows without making all.
  package var keys: [Int: Reach] = [:]
  package var rows: @Sendable (VirtualTables.Input) async -> [Row]

  /// Which objects one value of a key leads to.
  package enum Reach: Sendable {
    case object
    /// Up to one in each schema.
    case namesakes
    /// All of a schema.
    case schema
  }

  package init(
    schema: String, name: String, oid: UInt32, columns: [(name: String, type: SQLType)], hiddenCount: Int = 0,
    rows: @escaping @Sendable (VirtualTables.Input) async -> [Row]
  ) {
    self.schema = schema
    self.name = name
    self.oid = oid
    self.columns = columns
    self.hiddenCount = hiddenCount
    self.rows = rows
  }

  /// Whether its rows describe definitions, and so follow the transaction's snapshot. The others show the cluster's present state.
  package var showsDefinitions: Bool {
    if schema == "sys" || name.hasPrefix("pg_stat_") || name.hasPrefix("pg_statio_") { return false }
    return !["pg_stats", "pg_locks", "pg_settings", "pg_replication_slots"].contains(name)
  }
}

/// All views there are.
package struct VirtualTables: Sendable {
  /// What views are made from, as one execution sees it.
  package struct Input: Sendable {
    package var catalog: CatalogSnapshot
    /// The one that says what the role may do, also where the rows are those of an earlier time.
    private let catalogOfRights: CatalogSnapshot
    package var dataPlane: any DataPlane
    package var settings: Settings
    package var facts: SessionFacts
    package var registry: SessionRegistry
    package var views: VirtualTables
    /// Rows for which it does not hold are not needed.
    package var filter: Expression?
    /// Set where the filter leaves only the rows about some objects.
    package var choice: Choice?
    /// Keeps an object alive until the statement ends.
    package var keepForStatement: @Sendable (any AnyObject & Sendable) -> Void = { _ in }

    package init(
      catalog: CatalogSnapshot, dataPlane: any DataPlane, settings: Settings, facts: SessionFacts,
      registry: SessionRegistry, views: VirtualTables, filter: Expression? = nil
    ) {
      self.catalog = catalog
      catalogOfRights = catalog
      self.dataPlane = dataPlane
      self.settings = settings
      self.facts = facts
      self.registry = registry
      self.views = views
      self.filter = filter
    }

    package var rights: Rights { facts.rights(of: settings.role, in: catalogOfRights) }

    /// An object with its present owner and grants. These decide on the values that a view shows as they are now.
    package func present(_ object: TableDescriptor) -> TableDescriptor? { catalogOfRights.tables[object.id] }
  }

  /// The objects that rows are needed about.
  package struct Choice: Sendable {
    /// Of the catalog, by id.
    package var objects: [TableDescriptor] = []
    /// Of objects that are built in: the ids, names and schemas that they may have. Nil allows any.
    package var ids: Set<UInt32>?
    package var names: Set<String>?
    package var schemas: Set<String>?

    package init() {}
  }

  package let tables: [VirtualTable]
  private let byName: [String: Int]
  private let byOID: [UInt32: Int]
  private let schemas: Set<String>

  package init(_ tables: [VirtualTable]) {
    self.tables = tables
    var byName: [String: Int] = [:]
    for (index, table) in tables.enumerated() { byName["\(table.schema).\(table.name)"] = index }
    self.byName = byName
    byOID = Dictionary(tables.enumerated().map { ($1.oid, $0) }, uniquingKeysWith: { first, _ in first })
    schemas = Set(tables.map(\.schema))
  }

  package func table(schema: String, name: String) -> VirtualTable? { byName["\(schema).\(name)"].map { tables[$0] } }
  package func table(oid: UInt32) -> VirtualTable? { byOID[oid].map { tables[$0] } }
  package func hasSchema(_ name: String) -> Bool { schemas.contains(name) }
}
