import Keys
import PlacementRules
import Schema
import Values

extension CatalogPlanner {
  var placement: ReplicaPlacement {
    ReplicaPlacement(
      catalog: catalog, liveNodes: liveNodes, replicationFactor: replicationFactor,
      catalogVoters: catalogVoters.compactMap { catalog.nodes[$0]?.place })
  }

  /// Makes, changes or drops a tablespace. A rule that the cluster's nodes cannot keep is refused.
  func change(
    tablespace name: String, _ change: TablespaceChange, counters: inout CatalogCounters
  ) throws(SQLError) -> Plan {
    var plan = Plan()
    let known = catalog.tablespace(named: name)
    guard let new = try change.applied(to: name, newID: TableID(counters.table + 1), in: catalog) else {
      guard let known else { return plan }
      drop(tablespace: known.id, in: &plan)
      return plan
    }
    if new == known { return plan }
    if new.options.contains(where: { $0.name == TablespaceDescriptor.sharesOption }) {
      try catalog.require(.exportedShares, for: "tablespaces with \(TablespaceDescriptor.sharesOption)")
    }
    if known == nil, new.id != TablespaceDescriptor.clusterID { counters.table += 1 }
    if let obstacle = VoterChoice(rule: new.rule, nodes: catalog.placementNodes).impossibility {
      throw .impossible(name, obstacle)
    }
    plan.puts = [.tablespace(new)]
    return plan
  }

  /// Its shared tablets go, with the rows that they have kept for readers of earlier times, once no slot needs these.
  func drop(tablespace id: TableID, in plan: inout Plan) {
    plan.removals.append(.tablespace(id))
    if id == TablespaceDescriptor.clusterID { return }
    var own = Plan()
    if let locks = catalog.advisoryLocks(in: id) { remove(locks, from: &own) }
    if let messages = catalog.messages(in: id) {
      remove(messages, from: &own)
      if slots.values.contains(where: { $0.loss == nil }) { retire(messages, in: &plan) }
    }
    let held = heldBySlots
    plan.removals += own.removals + catalog.retiredKeys(in: id).filter { !held.contains($0) }.map { .retired($0) }
  }

  /// Puts a table into another tablespace, and the indexes that lay where it did. `separate` and `ReplicaMover` do the rest.
  func move(_ id: TableID, to tablespace: TableID) throws(SQLError) -> Plan {
    guard let table = catalog.tables[id] else { throw SQLError(.undefinedTable, "the table was dropped") }
    // Refused where the rule cannot be kept.
    _ = try placement.nodes(forTablets: 1, in: tablespace)
    if table.isIndex, catalog.isPartitioned(table) {
      throw SQLError(
        .featureNotSupported, "an index of a partitioned table lies where the rows do", hint: "Move the partitions.")
    }
    // The tables that follow a regional one have the same partitions.
    guard !table.isRegion else {
      throw SQLError(.featureNotSupported, "a part of a regional table keeps its tablespace")
    }
    if table.partition != nil { return move(partition: table, to: tablespace) }
    var plan = Plan()
    if table.partitioning != nil {
      // That of partitions to come, as in PostgreSQL. An index that stayed behind would keep the former tablespace in use.
      for var moved in [table] + table.indexes.compactMap({ catalog.tables[$0.relation] }) {
        moved.tablespace = tablespace
        plan.put(moved)
      }
      return plan
    }
    for var relation in ([id] + table.indexes.map(\.relation)).compactMap({ catalog.tables[$0] })
    where relation.tablespace == table.tablespace && relation.tablespace != tablespace {
      guard relation.storage.group == nil else {
        throw SQLError(
          .objectNotInPrerequisiteState, "\"\(relation.name)\" lies in the tablets of a colocation group by now",
          hint: "Run the statement again.")
      }
      relation.tablespace = tablespace
      plan.put(relation)
    }
    return plan
  }

  /// Puts a table where its copy lies, and so each index that has a copy (`CatalogChange.moveStorage`).
  func moveStorage(of id: TableID, expectedVersion: UInt32, to copyID: TableID) throws(SQLError) -> Plan {
    guard let table = catalog.tables[id], let copy = catalog.tables[copyID] else {
      throw SQLError(.undefinedTable, "a table was dropped while it was moved")
    }
    let indexes = table.indexes.compactMap { catalog.tables[$0.relation] }.filter { relation in
      CopyName.allCases.contains { copy.index(named: $0.of(relation.id)) != nil }
    }
    let copies = copy.indexes.compactMap { catalog.tables[$0.relation] }
    guard table.version == expectedVersion, indexes.count == copies.count else {
      throw SQLError(
        .objectNotInPrerequisiteState, "table \"\(table.name)\" was changed while it was moved",
        hint: "Run the statement again.")
    }
    var plan = Plan()
    for (relation, copy) in zip([table] + indexes, [copy] + copies) {
      remove(copy, from: &plan)
      retire(relation, in: &plan)
      var moved = relation
      (moved.storage, moved.partitionStorages) = (copy.storage, copy.partitionStorages)
      moved.tablespace = copy.tablespace
      if copy.primaryKey.hashesTags {
        moved.primaryKey.hashColumnCount = copy.primaryKey.hashColumnCount
        moved.primaryKey.hashesTags = true
        moved.keyLayout.distributionColumn = nil
        moved.keyLayout.colocation = nil
      }
      if !isForTransaction { moved.readableFrom = time }
      moved.isFrozen = false
      moved.version = max(relation.version, copy.version) + 1
      plan.put(moved)
      for part in catalog.parts(of: copy) where part.tablet.table != nil {
        var tablet = part.tablet
        tablet.table = relation.id
        plan.puts.append(.tablet(tablet))
      }
    }
    return plan
  }
}
