import Keys
import Synchronization
import Values

/// The whole catalog at one version, immutable and shared by everything on a node. Look-ups never wait.
package final class CatalogSnapshot: Sendable {
  /// Counts catalog changes; equal numbers mean equal contents on every node.
  package let version: UInt64
  package let tables: ObjectTable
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
  private let hasStandbyPosition: Bool
  /// In the snapshots of a replica: `ReplicationSlot.database` of the slots that consumers can read.
  let streamedDatabases: [TableID?]
  /// Set for the snapshots of a replica.
  let views: TransactionViews?
  /// Set in a copy that logs its look-ups: the catalog whose derived partitions it shares.
  private let original: CatalogSnapshot?
  package let derived = DerivedValues()
  private let knownFewestVoters = Mutex<Int?>(nil)
  private let knownPartitions = Mutex<[TableID: Partitions]>([:])
  private let knownPartitionParts = Mutex<PartitionPartIndex?>(nil)
  private let knownHeldParts = Mutex<[TableID: [TableID: [HeldPart]]]>([:])
  private let knownLeftStorages = Mutex<Set<StorageID>?>(nil)
  private let knownDeadNumbers = Mutex<[TableID: (version: UInt32, numbers: [ClosedRange<Int16>])]>([:])

  /// Those of one table, by id, and their triggers.
  private typealias Partitions = (objects: [TableDescriptor], triggers: [TriggerDescriptor])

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
    version: UInt64, tables: ObjectTable, tablets: [TabletID: TabletDescriptor],
    nodes: [NodeID: NodeDescriptor], tablespaces: [TableID: TablespaceDescriptor] = [:],
    pending: [TableID: PendingTable] = [:], retired: [StorageID: RetiredRelation] = [:],
    drawn: DrawnIDs = DrawnIDs(), statistics: [TableID: TableStatistics] = [:], isBalancing: Bool = true,
    clusterVersion: UInt32 = ClusterVersion.initial, revisions: Revisions = Revisions(), incomplete: Set<TableID> = [],
    views: TransactionViews? = nil, slots: [ReplicationSlot] = []
  ) {
    streamedDatabases = Array(Set(slots.filter(\.wantsSteps).map(\.database)))
    original = nil
    self.views = views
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
    hasStandbyPosition = tables[.standbyPosition] != nil
    self.tablets = tablets
    self.nodes = nodes
    map = TabletMap(tablets.values) { [tables] group in
      let relations = tables.objects(.stored(in: group)) + pending.values.flatMap(\.states).compactMap(\.table)
      return Set(relations.map(\.storage) + retired.keys).filter { $0.group == group }.sorted()
    }
  }

  /// An equal catalog that logs each look-up of an object.
  init(_ original: CatalogSnapshot, log: LookupLog) {
    var tables = original.tables
    tables.log = log
    self.tables = tables
    self.original = original
    views = nil
    streamedDatabases = original.streamedDatabases
    version = original.version
    tablets = original.tablets
    nodes = original.nodes
    tablespaces = original.tablespaces
    pending = original.pending
    retired = original.retired
    statistics = original.statistics
    lastRetired = original.lastRetired
    incomplete = original.incomplete
    drawn = original.drawn
    revisions = original.revisions
    map = original.map
    isBalancing = original.isBalancing
    clusterVersion = original.clusterVersion
    hasStandbyPosition = original.hasStandbyPosition
  }

  /// The same catalog with other objects.
  package func with(
    _ objects: ObjectTable, statistics: [TableID: TableStatistics]? = nil, revisions: Revisions? = nil,
    incomplete: Set<TableID>? = nil
  ) -> CatalogSnapshot {
    CatalogSnapshot(
      version: version, tables: objects, tablets: tablets, nodes: nodes, tablespaces: tablespaces, pending: pending,
      retired: retired, drawn: drawn, statistics: statistics ?? self.statistics, isBalancing: isBalancing,
      clusterVersion: clusterVersion, revisions: revisions ?? self.revisions, incomplete: incomplete ?? self.incomplete)
  }

  /// Whether all nodes can read what lies behind a gate.
  package func isOpen(_ gate: ClusterVersion.Gate) -> Bool { clusterVersion >= gate.version }

  /// Refuses to use what nodes of the last release could not read.
  /// - Parameter what: its name in the plural, such as "triggers".
  package func require(_ gate: ClusterVersion.Gate, for what: String) throws(SQLError) {
    if isOpen(gate) { return }
    throw SQLError(
      .objectNotInPrerequisiteState, "\(what) need cluster version \(gate.version)",
      hint: "Upgrade all nodes, then run apus upgrade finalize.")
  }

  package var isStandby: Bool {
    tables.log?.note(.standbyPosition)
    return hasStandbyPosition
  }

  /// The catalog that derives the partitions of a table for this one. A dependency on the table covers them.
  private func original(for table: TableID) -> CatalogSnapshot? {
    tables.log?.note(table)
    return original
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

  private func known(partitionsOf table: TableID) -> Partitions {
    if let original = original(for: table) { return original.known(partitionsOf: table) }
    if let known = knownPartitions.withLock({ $0[table] }) { return known }
    let objects = tables.objects(.partition(of: table))
    let made = (objects, TriggerDescriptor.ofPartitions(objects))
    knownPartitions.withLock { $0[table] = made }
    return made
  }

  /// By id.
  func partitions(ofTable table: TableID) -> [TableDescriptor] { known(partitionsOf: table).objects }

  func partitionTriggers(of table: TableID) -> [TriggerDescriptor] { known(partitionsOf: table).triggers }

  /// The text search objects, operators and casts of this database, by id.
  package var auxiliaries: [(id: TableID, schema: String, own: Auxiliary)] {
    // Those of other databases have a mark in the names of their schemas.
    tables.objects(.auxiliary).compactMap { object in
      object.schema.utf8.contains(0x1f) ? nil : object.auxiliary.map { (object.id, object.schema, $0) }
    }
  }

  /// The indexes and constraints of all partitions of this database, derived once.
  package var partitionPartIndex: PartitionPartIndex {
    tables.log?.noteAll()
    if let original { return original.partitionPartIndex }
    if let known = knownPartitionParts.withLock({ $0 }) { return known }
    let made = PartitionPartIndex(self)
    knownPartitionParts.withLock { $0 = made }
    return made
  }

  /// What the partitions of a table have, derived once.
  func heldParts(of table: TableID, derive: () -> [TableID: [HeldPart]]) -> [TableID: [HeldPart]] {
    if let original = original(for: table) { return original.heldParts(of: table, derive: derive) }
    if let known = knownHeldParts.withLock({ $0[table] }) { return known }
    let derived = derive()
    knownHeldParts.withLock { $0[table] = derived }
    return derived
  }

  /// The numbers that a version of a table has lost, derived once.
  func deadNumbers(of table: TableID, version: UInt32, derive: () -> [ClosedRange<Int16>]) -> [ClosedRange<Int16>] {
    if let original = original(for: table) { return original.deadNumbers(of: table, version: version, derive: derive) }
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
    tables.ids(.name(QualifiedName(schema: schema, name: name))).last.flatMap { tables[$0] }
  }

  package func tablespace(named name: String) -> TablespaceDescriptor? {
    tablespaces.values.first { $0.name.utf8.elementsEqual(name.utf8) }
  }

  /// Whatever is in a schema, by id.
  package func objects(in schema: String) -> [TableDescriptor] { tables.objects(.member(of: schema)) }

  /// The sequences that belong to columns of a table.
  package func sequences(of table: TableID) -> [TableDescriptor] { tables.objects(.sequence(of: table)) }

  /// The tables whose foreign keys refer to a table, itself perhaps among them.
  package func referencing(_ table: TableID) -> [TableDescriptor] { tables.objects(.references(table)) }

  /// Whether a change of the table's rows has to be followed elsewhere: in indexes, or by foreign keys.
  package func hasDependents(_ table: TableDescriptor) -> Bool {
    table.hasOwnDependents || !tables.ids(.references(table.id)).isEmpty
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
    if let group = tablet.group { return tablespace(of: group) != nil }
    return !tablet.isMerged && (tablet.home.map(needsSharedTablets) ?? (owner(of: tablet) != nil))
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

extension TableID {
  /// The table in which a standby records how far it has followed. Only a standby has it.
  package static let standbyPosition = TableID(15_100)
}
