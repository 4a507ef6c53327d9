import CatalogChanges
import Keys
import Schema
import Values

/// Turns a catalog change into the documents to write. Pure: a function of the catalog and of which nodes are alive.
package struct CatalogPlanner: Sendable {
  package var catalog: CatalogSnapshot
  package var counters: CatalogCounters
  package var liveNodes: Set<NodeID>
  package var replicationFactor: Int
  /// What is planned now is written later.
  package var time: HybridTime
  /// How far a sequence has counted.
  package var sequencePosition: @Sendable (TableID) -> SequencePosition? = { _ in nil }
  /// By their keys.
  package var slots: [UInt64: ReplicationSlot] = [:]
  var timeline = Timeline()
  /// The history window.
  var historyMicroseconds = UInt64.max
  /// Whether what is planned counts for one transaction until it commits.
  var isForTransaction = false
  /// Numbers that nodes have which may not be registered yet.
  var configuredNodes: [NodeID] = []
  var catalogVoters: [NodeID] = []

  package init(
    catalog: CatalogSnapshot, counters: CatalogCounters, liveNodes: Set<NodeID>, replicationFactor: Int,
    time: HybridTime
  ) {
    self.time = time
    self.catalog = catalog
    self.counters = counters
    self.liveNodes = liveNodes
    self.replicationFactor = replicationFactor
  }

  package struct Plan: Sendable {
    /// Nothing to do if empty.
    package var puts: [CatalogRecord] = []
    package var removals: [CatalogRecord.Key] = []
    package var skipped: [TableName] = []
    /// Whether the user has allowed its new tablets to begin on nodes that their rules forbid (`apus restore --defer-placement`).
    var defersPlacement = false
    package var isEmpty: Bool { puts.isEmpty && removals.isEmpty }

    /// Writes a table, once: the last word counts.
    mutating func put(_ table: TableDescriptor) {
      puts.removeAll { $0.key == .table(table.id) }
      puts.append(.table(table))
    }

    /// Gives ids to the parts of its objects that have none.
    fileprivate mutating func numberParts(_ counters: inout CatalogCounters, in catalog: CatalogSnapshot) {
      for index in puts.indices {
        guard case .table(var table) = puts[index] else { continue }
        table.numberParts(after: &counters.table)
        if let earlier = catalog.tables[table.id] { table.keepPartPlaces(of: earlier) }
        puts[index] = .table(table)
      }
    }
  }

  package func plan(_ change: CatalogChange) throws(SQLError) -> Plan {
    let plan: Plan
    var counters = self.counters
    switch change {
    case .createTable(let table, let ifNotExists):
      plan = try create(table, ifNotExists: ifNotExists, counters: &counters)
    case .dropTables(let names, let ifExists, let cascade):
      plan = try dropTables(names, ifExists: ifExists, cascade: cascade)
    case .truncate(let ids, let isLoad): plan = try truncate(ids, isLoad: isLoad, counters: &counters)
    case .freeze(let id, let version, let isFrozen):
      plan = try freeze(id, expectedVersion: version, isFrozen: isFrozen)
    case .replaceStorage(let id, let version, let replacement):
      plan = try replaceStorage(of: id, expectedVersion: version, by: replacement)
    case .moveStorage(let id, let version, let copy):
      plan = try moveStorage(of: id, expectedVersion: version, to: copy)
    case .inheritIDs(let ids): plan = try inherit(ids)
    case .transferStorage(let transfers): plan = try transfer(transfers)
    case .createIndex(let index, let table, let ifNotExists):
      plan = try createIndex(index, on: table, ifNotExists: ifNotExists, counters: &counters)
    case .alterTable(let id, .setTablespace(let tablespace)): plan = try move(id, to: tablespace)
    case .alterTable(let id, let alteration): plan = try alter(id, alteration)
    case .tablespace(let name, let change): plan = try self.change(tablespace: name, change, counters: &counters)
    case .node(let node, let isLeaving): plan = try self.change(node, isLeaving: isLeaving)
    case .endReadLeases(let node, let epoch): plan = endReadLeases(of: node, epoch: epoch)
    case .joinNode(let node, let address): plan = try join(node, at: address)
    case .spendToken(let id, let request): plan = try spend(token: id, by: request)
    case .removeNode(let node): plan = try remove(node)
    case .preferLeader(let tablet, let node): plan = prefer(node, asLeaderOf: tablet)
    case .splitTablet(let tablet, let step): plan = split(tablet, step, counters: &counters)
    case .mergeTablets(let step): plan = try merge(step, counters: &counters)
    case .createObject(let object): plan = try create(object, counters: &counters)
    case .redefine(let object): plan = try redefine(object)
    case .dropObjects(let ids, let cascade): plan = try drop(ids, cascade: cascade)
    case .restartSequence(let id, let position): plan = try restart(id, at: position)
    case .raiseMark(let id, let value): return raiseMark(of: id, to: value)
    case .describe(let id, let statistics): plan = describe(id, statistics)
    case .setAccess(let objects): plan = try setAccess(objects)
    case .adopt(let adoption): plan = try adopt(adoption, counters: &counters)
    case .standby(let change): return try self.plan(change)
    case .openLinked(let tablets): plan = try open(linked: tablets)
    case .note(.timeline, let bytes?): return try extendTimeline(by: bytes)
    case .note(let note, let bytes): return bytes.map { Plan(puts: [.note(note, $0)]) } ?? Plan(removals: [.note(note)])
    case .slot(let old, let new): return try replace(old, by: new)
    case .made(let change, _): return try self.plan(change)
    case .balance(let isOn): plan = Plan(puts: [.balance(isOn: isOn)])
    case .upgrade(let version): plan = upgrade(to: version)
    }
    return completed(plan, counters: counters)
  }

  /// A plan with the ids that it has drawn, and the catalog's next version.
  func completed(_ plan: Plan, counters: CatalogCounters) -> Plan {
    if plan.isEmpty { return plan }
    var (plan, counters) = (plan, counters)
    renewCounters(in: &plan, counters: &counters)
    forgetAlignments(in: &plan)
    plan.numberParts(&counters, in: catalog)
    if counters != self.counters { plan.puts.append(.counters(counters)) }
    plan.puts.append(.version(catalog.version + 1))
    return plan
  }

  package static let tabletsPerTableMax = 1024

  private func create(
    _ new: NewTable, ifNotExists: Bool, counters: inout CatalogCounters
  ) throws(SQLError) -> Plan {
    var plan = Plan()
    if catalog.relation(schema: new.name.schema, name: new.name.name) != nil {
      guard ifNotExists else { throw Self.duplicate(new.name.name) }
      plan.skipped = [new.name]
      return plan
    }
    try requireSchema(new.name.schema)
    counters.table += 1
    let id = TableID(counters.table)
    let storage =
      try group(for: new, in: &plan, counters: &counters).map { counters.drawStorage(in: $0) }
      ?? counters.drawStorage(sharing: new.partitioning == nil && new.sharding.isShared ? new.tablespace : nil)
    var table = TableDescriptor(
      id: id, schema: new.name.schema, name: new.name.name, version: 1, columns: new.columns,
      primaryKey: new.primaryKey, checks: new.checks, storage: storage, sequences: [])
    table.tablespace = new.tablespace
    table.comments = new.comments
    table.access = new.access
    table.partitioning = new.partitioning
    try addTablets(for: table, of: table, new.sharding, to: &plan, counters: &counters)
    for sequence in new.sequences {
      try add(sequence, to: &table, access: new.sequenceAccess, plan: &plan, counters: &counters)
    }
    for index in new.indexes {
      try addIndex(index, to: &table, state: .ready, plan: &plan, counters: &counters)
    }
    for key in new.foreignKeys {
      var referenced = table
      if let other = key.referencedTable {
        // Its writers have to look after the new table's rows from now on.
        referenced = try self.table(other, after: plan)
        referenced.version += 1
        plan.put(referenced)
      }
      var added = try key.descriptor(to: referenced, isValidated: true)
      added.enabledIn = catalog.enabledObjects(ofKeyFrom: table, to: referenced)
      table.foreignKeys.append(added)
    }
    plan.put(table)
    return plan
  }

  static func duplicate(_ name: String) -> SQLError {
    SQLError(.duplicateTable, "relation \"\(name)\" already exists")
  }

  /// A table as it will be after the plan so far.
  func table(_ id: TableID, after plan: Plan) throws(SQLError) -> TableDescriptor {
    for case .table(let table) in plan.puts where table.id == id { return table }
    guard let table = catalog.tables[id] else {
      throw SQLError(.undefinedTable, "a table was dropped by another statement")
    }
    return table
  }

  // MARK: Indexes and alterations

  private func createIndex(
    _ new: NewIndex, on id: TableID, ifNotExists: Bool, counters: inout CatalogCounters
  ) throws(SQLError) -> Plan {
    var plan = Plan()
    guard var table = catalog.tables[id] else { throw SQLError(.undefinedTable, "the table was dropped") }
    guard !table.isFrozen else { throw .beingRewritten(table.name) }
    if catalog.relation(schema: table.schema, name: new.name) != nil {
      guard ifNotExists else { throw Self.duplicate(new.name) }
      plan.skipped = [TableName(schema: table.schema, name: new.name)]
      return plan
    }
    // A transaction keeps other writers out, and completes the index before it commits. An empty table's is complete as it is.
    let readableFrom: HybridTime? =
      isForTransaction ? .max : new.emptyTable.flatMap { $0.catalogVersion == catalog.version ? $0.time : nil }
    try addIndex(new, to: &table, state: readableFrom == nil ? .deleteOnly : .ready, plan: &plan, counters: &counters)
    if let readableFrom { table.indexes[table.indexes.count - 1].readableFrom = readableFrom }
    table.version += 1
    plan.put(table)
    return plan
  }

  private func addIndex(
    _ new: NewIndex, to table: inout TableDescriptor, state: IndexState, plan: inout Plan,
    counters: inout CatalogCounters
  ) throws(SQLError) {
    guard new.name != table.name, table.index(named: new.name) == nil,
      catalog.relation(schema: table.schema, name: new.name) == nil
    else { throw Self.duplicate(new.name) }
    counters.table += 1
    let id = TableID(counters.table)
    let shared = table.partitioning == nil && new.sharding.isShared ? new.tablespace ?? table.tablespace : nil
    let storage =
      group(for: new, of: table).map { counters.drawStorage(in: $0) }
      ?? counters.drawStorage(sharing: shared, behind: table.storage)
    var relation = new.relation(id, of: table, storage: storage)
    table.indexes.append(new.descriptor(relation: id, state: state))
    counters.drawStorages(for: &relation, of: table, partitions: table.partitionStorages.all.map(\.number))
    try addTablets(for: relation, of: table, new.sharding, to: &plan, counters: &counters)
    plan.put(relation)
  }

  private func alter(_ id: TableID, _ alteration: TableAlteration) throws(SQLError) -> Plan {
    guard let table = catalog.tables[id] else { throw SQLError(.undefinedTable, "the table was dropped") }
    guard !table.isFrozen else { throw .beingRewritten(table.name) }
    var plan = Plan()
    if case .dropIndex(let relation) = alteration, let relation = catalog.tables[relation] {
      remove(relation, from: &plan)
      retire(relation, in: &plan)
    }
    plan.put(try alteration.applied(to: table, in: catalog))
    if let other = alteration.otherTable(of: table), var other = catalog.tables[other] {
      other.version += 1
      plan.put(other)
    }
    return plan
  }

  // MARK: Tablets

  /// Tablets of its own for a relation that is spread.
  /// - Parameter table: the relation's, which is itself unless it is that of an index.
  func addTablets(
    for relation: TableDescriptor, of table: TableDescriptor, _ sharding: NewTable.Sharding,
    to plan: inout Plan, counters: inout CatalogCounters
  ) throws(SQLError) {
    if relation.storage.group != nil { return }
    try addSharedTablet(of: relation.storage.home, to: &plan, counters: &counters)
    if table.partitioning != nil {
      return try addTablets(of: catalog.partitions(of: table), for: relation, to: &plan, counters: &counters)
    }
    let ranges: [KeyRange]
    var models: [TabletDescriptor] = []
    switch sharding {
    case .like(let id):
      let parts = catalog.parts(of: try self.table(id, after: plan)).enumerated().filter { place, part in
        place == 0 || !relation.isHashSharded || HashBound.hash(at: part.range.lower) != nil
      }.map(\.element)
      let splits = parts.dropFirst().map { Array($0.range.lower.dropFirst(PrimaryKey.storageIDSize)) }
      (ranges, models) = (try TabletBounds.range(relation.storage, splits: splits), parts.map(\.tablet))
    case .hash(let count), .group(let count):
      ranges = TabletBounds.hash(relation.storage, tabletCount: try tabletCount(count))
    case .range(let splits) where splits.isEmpty: return
    case .range(let splits):
      guard splits.count < Self.tabletsPerTableMax else {
        throw SQLError(.invalidParameterValue, "a table cannot have \(splits.count + 1) tablets")
      }
      ranges = try TabletBounds.range(relation.storage, splits: splits)
      // The index of a table that has grown by itself is used together with that.
      let grown = relation.isIndex ? catalog.parts(of: table).map(\.tablet) : []
      if grown.count > 1, grown.allSatisfy({ $0.home != nil }) { models = grown }
    }
    plan.puts += try makeTablets(for: relation.id, ranges, in: relation.tablespace, beside: models, counters: &counters)
      .map { .tablet($0) }
  }

  /// - Parameter wanted: nil for as many as suit the cluster.
  func tabletCount(_ wanted: Int?) throws(SQLError) -> Int {
    let count = wanted ?? max(1, min(replicationFactor, catalog.nodes.count))
    guard (1...Self.tabletsPerTableMax).contains(count) else {
      throw SQLError(
        .invalidParameterValue, "a table cannot have \(count) tablets",
        hint: "Choose between 1 and \(Self.tabletsPerTableMax) tablets.")
    }
    return count
  }

  /// With the first relation in a tablespace's keys comes the tablet that all share: it has what no other one has (`TabletMap`).
  private func addSharedTablet(of tablespace: TableID, to plan: inout Plan, counters: inout CatalogCounters)
    throws(SQLError)
  {
    let isShared = { (tablet: TabletDescriptor) in tablet.home == tablespace && !tablet.isMerged }
    if catalog.hasTablespace(tablespace), catalog.tablets.values.contains(where: isShared) { return }
    for case .tablet(let tablet) in plan.puts where isShared(tablet) { return }
    plan.puts += try makeTablets(for: nil, [StorageID.keys(of: tablespace)], in: tablespace, counters: &counters).map {
      .tablet($0)
    }
  }

  /// - Parameter models: for each range, a tablet whose nodes and leader it gets if it can.
  func makeTablets(
    for table: TableID?, _ ranges: [KeyRange], in tablespace: TableID, beside models: [TabletDescriptor] = [],
    counters: inout CatalogCounters
  ) throws(SQLError) -> [TabletDescriptor] {
    var choices = models.prefix(ranges.count).compactMap { placement.nodes(beside: $0, in: tablespace) }
    if choices.count < ranges.count { choices = try placement.nodes(forTablets: ranges.count, in: tablespace) }
    var tablets: [TabletDescriptor] = []
    for (range, nodes) in zip(ranges, choices) {
      counters.tablet += 1
      var replicas: [ReplicaDescriptor] = []
      for node in nodes {
        counters.replica += 1
        replicas.append(ReplicaDescriptor(number: counters.replica, on: node))
      }
      tablets.append(
        TabletDescriptor(
          id: TabletID(counters.tablet), table: table, lower: range.lower, upper: range.upper, replicas: replicas))
    }
    return tablets
  }

  private func dropTables(_ names: [TableName], ifExists: Bool, cascade: Bool) throws(SQLError) -> Plan {
    var (found, skipped): ([TableID], [TableName]) = ([], [])
    for name in names {
      if let table = catalog.table(schema: name.schema, name: name.name) {
        found.append(table.id)
      } else {
        guard ifExists else { throw SQLError(.undefinedTable, "table \"\(name.name)\" does not exist") }
        skipped.append(name)
      }
    }
    var plan = try drop(found, cascade: cascade)
    plan.skipped = skipped
    return plan
  }

  /// Keeps what earlier snapshots need of a relation whose rows are none any more.
  func retire(_ relation: TableDescriptor, in plan: inout Plan) {
    guard relation.isStored else { return }
    let partitions = relation.isIndex ? [] : catalog.partitions(of: relation)
    plan.puts.append(.retired(RetiredRelation(relation, until: time, partitions: partitions)))
  }

  private func truncate(_ ids: [TableID], isLoad: Bool, counters: inout CatalogCounters) throws(SQLError) -> Plan {
    var plan = Plan()
    for id in ids {
      guard let table = catalog.tables[id] else {
        throw SQLError(.undefinedTable, "a table was dropped while it was to be truncated")
      }
      guard !table.isFrozen else { throw .beingRewritten(table.name) }
      if !isLoad, let user = catalog.holdersOfKeys(toRowsOf: table, besides: Set(ids), countsAll: false).first {
        throw .cannotTruncate(table.name, referencedBy: user.name)
      }
    }
    for id in ids {
      guard let table = catalog.tables[id], table.partition == nil else { continue }
      let emptied = try empty(table, behind: nil, &plan, counters: &counters)
      for relation in table.indexes.compactMap({ catalog.tables[$0.relation] }) {
        _ = try empty(relation, behind: emptied, &plan, counters: &counters)
      }
    }
    try empty(partitions: ids.compactMap { catalog.tables[$0] }, &plan, counters: &counters)
    return plan
  }

  /// The relation goes on in a storage without rows, cut into tablets as the old one was.
  /// - Parameter table: of an index, its table as that goes on.
  private func empty(
    _ relation: TableDescriptor, behind table: TableDescriptor?, _ plan: inout Plan, counters: inout CatalogCounters
  ) throws(SQLError) -> TableDescriptor {
    let parts = catalog.parts(of: relation)
    let shares = !catalog.isPartitioned(relation) && parts.allSatisfy { $0.tablet.table == nil }
    let storage =
      relation.storage.group.map { counters.drawStorage(in: $0) }
      ?? counters.drawStorage(sharing: shares ? relation.tablespace : nil, behind: table?.storage)
    if storage.group == nil { try addSharedTablet(of: storage.home, to: &plan, counters: &counters) }
    var emptied = relation
    (emptied.storage, emptied.partitionStorages) = (storage, PartitionStorages())
    if catalog.isPartitioned(relation) {
      counters.drawStorages(
        for: &emptied, of: table, partitions: catalog.numbersWithStorage(catalog.partitions(of: relation)))
      try addTablets(of: catalog.partitions(of: relation), for: emptied, to: &plan, counters: &counters)
    } else if !shares {
      let splits = parts.dropFirst().map { Array($0.range.lower.dropFirst(PrimaryKey.storageIDSize)) }
      plan.puts += try makeTablets(
        for: relation.id, try TabletBounds.range(storage, splits: splits), in: relation.tablespace,
        beside: parts.map(\.tablet), counters: &counters
      ).map { .tablet($0) }
    }
    retire(relation, in: &plan)
    // Of a transaction's own table, from its commit on (`publish`).
    if !isForTransaction { emptied.readableFrom = time }
    emptied.version += 1
    plan.put(emptied)
    return emptied
  }

  private func freeze(_ id: TableID, expectedVersion: UInt32, isFrozen: Bool) throws(SQLError) -> Plan {
    guard var table = catalog.tables[id] else { throw SQLError(.undefinedTable, "the table was dropped") }
    guard table.version == expectedVersion else {
      throw SQLError(
        .objectNotInPrerequisiteState, "table \"\(table.name)\" was changed by another statement",
        hint: "Run the statement again.")
    }
    table.isFrozen = isFrozen
    table.version += 1
    var plan = Plan()
    plan.puts = [.table(table)]
    return plan
  }

  private func replaceStorage(
    of id: TableID, expectedVersion: UInt32, by replacementID: TableID
  ) throws(SQLError) -> Plan {
    guard let table = catalog.tables[id], let replacement = catalog.tables[replacementID] else {
      throw SQLError(.undefinedTable, "a table was dropped while it was being rewritten")
    }
    guard table.version == expectedVersion else {
      throw SQLError(
        .objectNotInPrerequisiteState, "table \"\(table.name)\" was changed while it was being rewritten",
        hint: "Run the statement again.")
    }
    guard table.indexes.isEmpty, table.foreignKeys.isEmpty, catalog.referencing(id).isEmpty else {
      throw SQLError(
        .objectNotInPrerequisiteState, "table \"\(table.name)\" got an index or a foreign key while it was rewritten",
        hint: "Drop it, and run the statement again.")
    }
    // The rewritten table stays what it is, and takes over the replacement's columns, key and rows.
    var plan = Plan()
    remove(replacement, from: &plan)
    retire(table, in: &plan)
    var rewritten = replacement
    rewritten.id = id
    rewritten.schema = table.schema
    rewritten.name = table.name
    rewritten.version = max(table.version, replacement.version) + 1
    rewritten.partIDs = table.partIDs
    rewritten.traits = table.traits
    rewritten.comments = table.comments
    rewritten.triggers = table.triggers
    rewritten.access = table.access
    rewritten.skipsForeignKeys = table.skipsForeignKeys
    // Its rows are all newer than earlier snapshots.
    if !isForTransaction { rewritten.readableFrom = time }
    plan.puts.append(.table(rewritten))
    remove(catalog.partitions(of: table), from: &plan)
    for var region in catalog.partitions(of: replacement) {
      region.partition?.table = id
      region.version += 1
      plan.puts.append(.table(region))
    }
    for part in catalog.parts(of: replacement) where part.tablet.table != nil {
      var tablet = part.tablet
      tablet.table = id
      plan.puts.append(.tablet(tablet))
    }
    return plan
  }
}

extension CatalogCounters {
  /// - Parameters:
  ///   - tablespace: whose shared tablets are to have the relation; nil where it gets tablets of its own, or has partitions.
  ///   - table: of an index, where its table's rows lie.
  mutating func drawStorage(sharing tablespace: TableID?, behind table: StorageID? = nil) -> StorageID {
    storage += 1
    if let tablespace, tablespace != TablespaceDescriptor.clusterID { return StorageID(storage, in: tablespace) }
    guard let table, table.home == TablespaceDescriptor.clusterID else { return StorageID(table: storage) }
    return StorageID(table: table.table, index: storage)
  }
}

extension NewTable.Sharding {
  fileprivate var isShared: Bool { if case .range(let splits) = self { splits.isEmpty } else { false } }
}
