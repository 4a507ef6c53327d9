import Keys
import Synchronization
import Values

/// What a computation has asked of a catalog, with the answers. Its result holds for each catalog that answers the same.
///
/// The catalog logs the look-ups itself, so the computation can leave none out. A name that led nowhere counts, as a new object may
/// take it. A table stands for its indexes, partitions, tablets and statistics, too.
package final class CatalogDependencies: Sendable {
  private let objects: [(id: TableID, found: TableDescriptor?)]
  private let tags: [(tag: ObjectTag, found: [TableID])]
  private let tables: [TableState]
  private let cluster: ClusterState
  /// The version of the last catalog that gave the same answers. Sessions that share a plan compare only once.
  private let confirmedVersion: Atomic<UInt64>

  /// - Parameter compute: has to use the catalog that it gets.
  /// - Returns: no dependencies where the value holds for this catalog alone.
  package static func record<Value>(in catalog: CatalogSnapshot, _ compute: (CatalogSnapshot) throws(SQLError) -> Value)
    throws(SQLError) -> (value: Value, dependencies: CatalogDependencies?)
  {
    var log = LookupLog()
    let value = try compute(CatalogSnapshot(catalog, log: log))
    // A value that keeps the catalog may ask it anything later.
    guard isKnownUniquelyReferenced(&log), let lookups = log.lookups else { return (value, nil) }
    return (value, CatalogDependencies(lookups, in: catalog))
  }

  private init(_ lookups: LookupLog.Lookups, in catalog: CatalogSnapshot) {
    objects = lookups.ids.map { ($0, catalog.tables[$0]) }
    tags = lookups.tags.map { ($0, catalog.tables.ids($0)) }
    tables = lookups.ids.compactMap { TableState.of($0, in: catalog) }
    cluster = ClusterState(catalog)
    confirmedVersion = Atomic(catalog.version)
  }

  /// - Parameter catalog: of the same database, and without the changes of an open transaction.
  package func hold(in catalog: CatalogSnapshot) -> Bool {
    if confirmedVersion.load(ordering: .relaxed) == catalog.version { return true }
    func isUnchanged(_ id: TableID, _ found: TableDescriptor?) -> Bool {
      guard let current = catalog.tables[id] else { return found == nil }
      return found?.isUnchangedCopy(of: current) == true
    }
    guard objects.allSatisfy({ isUnchanged($0.id, $0.found) }),
      tags.allSatisfy({ catalog.tables.ids($0.tag) == $0.found }),
      tables.allSatisfy({ $0.holds(in: catalog) }), cluster == ClusterState(catalog)
    else { return false }
    confirmedVersion.store(catalog.version, ordering: .relaxed)
    return true
  }
}

/// What any computation may have read without a look-up.
private struct ClusterState: Equatable {
  let version: UInt32
  let nodes: [NodeID: NodeDescriptor]
  let tablespaces: [TableID: TablespaceDescriptor]
  let incomplete: Set<TableID>

  init(_ catalog: CatalogSnapshot) {
    version = catalog.clusterVersion
    nodes = catalog.nodes
    tablespaces = catalog.tablespaces
    incomplete = catalog.incomplete
  }
}

/// What belongs to a table and can change while its descriptor stays.
private final class TableState: Sendable {
  private let id: TableID
  /// Its indexes and partitions, and the tables whose foreign keys refer to it.
  private let members: [TableDescriptor]
  private let parts: [RelationPart]
  /// Each analysis brings another one.
  private let statistics: LocalStatistics?
  private let hasLocalStatistics: Bool

  /// Nil for any other object.
  static func of(_ id: TableID, in catalog: CatalogSnapshot) -> TableState? {
    guard let table = catalog.tables[id], table.isTable else { return nil }
    return catalog.derived.value(for: id) { TableState(table, in: catalog) }
  }

  private init(_ table: TableDescriptor, in catalog: CatalogSnapshot) {
    let indexes = table.indexes.compactMap { catalog.tables[$0.relation] }
    id = table.id
    members = indexes + catalog.partitions(ofTable: table.id) + catalog.referencing(table.id)
    parts = ([table] + indexes).flatMap { catalog.parts(of: $0) }
    statistics = catalog.statistics[table.id]?.local
    hasLocalStatistics = statistics?.sampled != nil
  }

  func holds(in catalog: CatalogSnapshot) -> Bool {
    guard let other = Self.of(id, in: catalog) else { return false }
    return members.elementsEqual(other.members) { $0.isUnchangedCopy(of: $1) }
      && parts.elementsEqual(other.parts) { $0.tablet == $1.tablet && $0.range == $1.range }
      && statistics === other.statistics && hasLocalStatistics == other.hasLocalStatistics
  }
}
