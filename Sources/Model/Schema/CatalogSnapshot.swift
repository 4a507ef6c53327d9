import Keys
import Synchronization
import Values

/// The whole catalog at one version, immutable and shared by everything on a node. Look-ups never wait.
package final class CatalogSnapshot: Sendable {
  /// Counts catalog changes; equal numbers mean equal contents on every node.
  package let version: UInt64
  package let tables: [TableID: TableDescriptor]
  package let tablets: [TabletID: TabletDescriptor]
  package let nodes: [NodeID: NodeDescriptor]
  /// Those that were made, and the cluster's own if it has a rule.
  package let tablespaces: [TableID: TablespaceDescriptor]
  /// What transactions that are not over have made of tables.
  package let pending: [TableID: PendingTable]
  /// Relations of which only earlier snapshots know, by their `key`.
  package let retired: [StorageID: RetiredRelation]
  /// Of tables that were analyzed (see `statistics(of:)`).
  package let statistics: [TableID: TableStatistics]
  /// No later snapshot knows more than this catalog.
  package let lastRetired: HybridTime
  /// In the view of a transaction: the tables and partitions that lack rows, as these were attached after its snapshot.
  package let incomplete: Set<TableID>
  package let drawn: DrawnIDs
  /// Of this node's replica: they need not be equal on all nodes.
  package let revisions: Revisions
  package let map: TabletMap
  /// Whether replicas and leaders move for balance. Rules are kept, and replicas repaired, in any case.
  package let isBalancing: Bool
  /// Which formats the nodes may write and send.
  package let clusterVersion: UInt32
  package let derived = DerivedValues()
  private let knownFewestVoters = Mutex<Int?>(nil)
  /// Made when it is first asked for: most nodes ask for nothing of most versions.
  private let references = Mutex<References?>(nil)
  private let knownHeldParts = Mutex<[TableID: [TableID: [HeldPart]]]>([:])
  private let knownLeftStorages = Mutex<Set<StorageID>?>(nil)
  private let knownDeadNumbers = Mutex<[TableID: (version: UInt32, numbers: [ClosedRange<Int16>])]>([:])

  /// Where tables are found by something else than their ids.
  fileprivate struct References: Sendable {
    var byName: [QualifiedName: TableID] = [:]
    var partitions: [TableID: [TableDescriptor]] = [:]
    var partitionTriggers: [TableID: [TriggerDescriptor]] = [:]
    /// By table: those with a foreign key that refers to it, by id.
    var referencing: [TableID: [TableID]] = [:]
    /// By table: the sequences that belong to its columns, by id.
    var sequences: [TableID: [TableID]] = [:]
    var auxiliaries: [(id: TableID, schema: String, own: Auxiliary)] = []
  }

  package struct QualifiedName: Hashable, Sendable {
    private let schema: String
    private let name: String
    package init(schema: String, name: String) {
      self.schema = schema
      self.name = name
    }

    /// Identifiers are compared as bytes: Swift's String equality is canonical equivalence.
    package static func == (a: Self, b: Self) -> Bool {
      a.name.utf8.elementsEqual(b.name.utf8) && a.schema.utf8.elementsEqual(b.schema.utf8)
    }
  }

  package init(
    version: UInt64, tables: [TableID: TableDescriptor], tablets: [TabletID: TabletDescriptor],
    nodes: [NodeID: NodeDescriptor], tablespaces: [TableID: TablespaceDescriptor] = [:],
    pending: [TableID: PendingTable] = [:], retired: [StorageID: RetiredRelation] = [:],
    drawn: DrawnIDs = DrawnIDs(), statistics: [TableID: TableStatistics] = [:], isBalancing: Bool = true,
    clusterVersion: UInt32 = ClusterVersion.initial, revisions: Revisions = Revisions(), incomplete: Set<TableID> = []
  ) {
    self.incomplete = incomplete
    self.revisions = revisions
    self.isBalancing = isBalancing
    self.clusterVersion = clusterVersion
    self.statistics = statistics
    self.tablespaces = tablespaces
    var tables = tables
    if tables[TableDescriptor.publicSchema.id] == nil {
      tables[TableDescriptor.publicSchema.id] = .publicSchema
    }
    self.pending = pending
    self.retired = retired
    self.drawn = drawn
    lastRetired = retired.values.lazy.map(\.until).max() ?? .zero
    self.version = version
    self.tables = tables
    self.tablets = tablets
    self.nodes = nodes
    map = TabletMap(tablets.values)
  }

  /// Voters of the tablet that has the fewest, among those that a new snapshot can read.
  package var fewestVoters: Int {
    knownFewestVoters.withLock { known in
      let count = known ?? countFewestVoters()
      known = count
      return count
    }
  }

  /// The storages of retired relations that no relation of today has.
  var leftStorages: Set<StorageID> {
    knownLeftStorages.withLock { known in
      let left = known ?? Set(retired.values.flatMap(\.storages)).subtracting(tables.values.flatMap(\.storages))
      known = left
      return left
    }
  }

  private func withReferences<T>(_ body: (References) -> T) -> T where T: Sendable {
    references.withLock { known in
      if let known { return body(known) }
      let made = References(tables.values)
      known = made
      return body(made)
    }
  }

  var partitionsByTable: [TableID: [TableDescriptor]] { withReferences(\.partitions) }

  /// The text search objects, operators and casts of this database, by id.
  package var auxiliaries: [(id: TableID, schema: String, own: Auxiliary)] { withReferences { $0.auxiliaries } }

  func partitionTriggers(of table: TableID) -> [TriggerDescriptor] {
    withReferences { $0.partitionTriggers[table] ?? [] }
  }

  /// What the partitions of a table have, derived once.
  func heldParts(of table: TableID, derive: () -> [TableID: [HeldPart]]) -> [TableID: [HeldPart]] {
    if let known = knownHeldParts.withLock({ $0[table] }) { return known }
    let derived = derive()
    knownHeldParts.withLock { $0[table] = derived }
    return derived
  }

  /// The numbers that a version of a table has lost, derived once.
  func deadNumbers(of table: TableID, version: UInt32, derive: () -> [ClosedRange<Int16>]) -> [ClosedRange<Int16>] {
    if let known = knownDeadNumbers.withLock({ $0[table] }), known.version == version { return known.numbers }
    let derived = derive()
    knownDeadNumbers.withLock { $0[table] = (version, derived) }
    return derived
  }

  package static let empty = CatalogSnapshot(version: 0, tables: [:], tablets: [:], nodes: [:])

  /// A table; not the relation of an index, and no view.
  package func table(schema: String, name: String) -> TableDescriptor? {
    relation(schema: schema, name: name).flatMap { $0.isTable ? $0 : nil }
  }

  package func schema(named name: String) -> TableDescriptor? { relation(schema: "", name: name) }

  /// A table, view or sequence, or the relation of an index: they share their names.
  package func relation(schema: String, name: String) -> TableDescriptor? {
    let name = QualifiedName(schema: schema, name: name)
    return withReferences { $0.byName[name] }.flatMap { tables[$0] }
  }

  package func tablespace(named name: String) -> TablespaceDescriptor? {
    tablespaces.values.first { $0.name.utf8.elementsEqual(name.utf8) }
  }

  /// Whatever is in a schema, by id.
  package func objects(in schema: String) -> [TableDescriptor] {
    tables.values.filter { $0.schema == schema && !$0.isSchema }.sorted { $0.id < $1.id }
  }

  /// The sequences that belong to columns of a table.
  package func sequences(of table: TableID) -> [TableDescriptor] {
    withReferences { $0.sequences[table] }?.compactMap { tables[$0] } ?? []
  }

  /// The tables whose foreign keys refer to a table, itself perhaps among them.
  package func referencing(_ table: TableID) -> [TableDescriptor] {
    withReferences { $0.referencing[table] }?.compactMap { tables[$0] } ?? []
  }

  /// Whether a change of the table's rows has to be followed elsewhere: in indexes, or by foreign keys.
  package func hasDependents(_ table: TableDescriptor) -> Bool {
    table.hasOwnDependents || withReferences { $0.referencing[table.id] != nil }
  }

  /// Whether rows are to be written there: the storage is the relation's, or that of what a transaction has made of it.
  package func isCurrent(_ storage: StorageID, of relation: TableID) -> Bool {
    if tables[relation]?.storage == storage { return true }
    return pending[relation]?.states.contains { $0.table?.storage == storage } ?? false
  }

  /// Whether a tablet is shared, or has the rows of its relation, also of what a transaction has made of that. One that has
  /// not belonged to a relation that was dropped, emptied or rewritten; it stays until all transactions that wrote to it
  /// are over. So does one that was merged.
  package func isCurrent(_ tablet: TabletDescriptor) -> Bool {
    !tablet.isMerged && (tablet.home.map(needsSharedTablets) ?? (owner(of: tablet) != nil))
  }

  /// The tablets that another one is to take over, in key order; none once it has.
  package func predecessors(of tablet: TabletID) -> [TabletDescriptor] {
    tablets.values.filter { $0.successor == tablet }.sorted { KeyRange.isLess($0.lower, $1.lower) }
  }

  /// The relation that a tablet was made for, or of one with partitions the partition; as a transaction sees it, where that
  /// one has moved its rows. Nil for a tablet that relations share, and where its rows are none any more.
  package func owner(of tablet: TabletDescriptor) -> TableDescriptor? {
    guard let relation = tablet.table else { return nil }
    let states = [tables[relation]] + (pending[relation]?.states.map(\.table) ?? [])
    guard let holder = states.lazy.compactMap({ $0 }).first(where: { $0.holds(tablet.lower) }) else {
      return nil
    }
    return isPartitioned(holder) ? partition(of: holder, beginningAt: tablet.lower) : holder
  }

  /// Where a relation's rows are, in key order; nowhere for an object without rows. As with `wholeRange`, keys of other relations may
  /// lie within a part.
  package func parts(of relation: TableDescriptor) -> [RelationPart] {
    guard relation.isStored else { return [] }
    if relation.hasPartitionStorages { return parts(ofStorages: relation.storages, within: relation.wholeRange) }
    return map.parts(of: relation.wholeRange).compactMap { part in
      tablets[part.tablet].map { RelationPart(tablet: $0, range: part.range) }
    }
  }

  /// Whether a document key is one of the relation's, and that is of this version.
  package func has(_ key: [UInt8], of relation: TableID, version: UInt32) -> Bool {
    guard let table = tables[relation] else { return false }
    return table.version == version && table.holds(StorageID(startOf: key))
  }

  /// The tablet that has a document key.
  package func tablet(of key: [UInt8]) -> TabletDescriptor? { map.tablet(of: key).flatMap { tablets[$0] } }

  /// The relation that a document key belongs to; looks at all of them.
  package func relation(of key: [UInt8]) -> TableDescriptor? {
    tables.values.first { $0.holds(key) }
      ?? pending.values.lazy.flatMap(\.states).compactMap(\.table).first { $0.holds(key) }
  }
}

extension CatalogSnapshot.References {
  init(_ tables: some Sequence<TableDescriptor>) {
    var referencing: [TableID: Set<TableID>] = [:]
    byName.reserveCapacity(tables.underestimatedCount)
    for table in tables {
      if let partition = table.partition { partitions[partition.table, default: []].append(table) }
      byName[CatalogSnapshot.QualifiedName(schema: table.schema, name: table.name)] = table.id
      // Those of other databases have a mark in the names of their schemas.
      if let own = table.auxiliary, !table.schema.utf8.contains(0x1f) {
        auxiliaries.append((table.id, table.schema, own))
      }
      if let owner = table.sequenceOwner { sequences[owner.table, default: []].append(table.id) }
      for key in table.foreignKeys { referencing[key.referencedTable, default: []].insert(table.id) }
    }
    partitions = partitions.mapValues { $0.sorted { $0.id < $1.id } }
    partitionTriggers = partitions.mapValues(TriggerDescriptor.ofPartitions)
    auxiliaries.sort { $0.id < $1.id }
    sequences = sequences.mapValues { $0.sorted() }
    self.referencing = referencing.mapValues { $0.sorted() }
  }
}
