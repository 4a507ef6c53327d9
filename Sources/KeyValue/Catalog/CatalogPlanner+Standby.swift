import CatalogChanges
import Keys
import PlacementRules
import Schema
import Values

/// The catalog of a standby has the objects of its source, and refuses all other changes of them.
extension CatalogPlanner {
  func plan(_ change: StandbyChange) throws(SQLError) -> Plan {
    var counters = counters
    var plan: Plan
    switch change {
    case .begin:
      if catalog.isStandby { return Plan() }
      plan = try addPositionTable(counters: &counters)
    case _ where !catalog.isStandby: throw SQLError(.objectNotInPrerequisiteState, "this cluster is not a standby")
    case .mirror(let mirror): plan = try take(mirror, counters: &counters)
    case .tablespaces(let tablespaces, let dropped):
      plan = try set(tablespaces, dropping: dropped)
      counters.table = tablespaces.map(\.id.rawValue).reduce(counters.table, max)
    case .advance(let positions): return try advance(positions)
    case .end(let lastID, let skipped):
      plan = promote(skipping: skipped)
      counters.table = max(counters.table, lastID)
    }
    if plan.isEmpty { return plan }
    // Not `completed`: the source has numbered the parts of the objects.
    renewCounters(in: &plan, counters: &counters)
    plan.puts += [.counters(counters), .version(catalog.version + 1)]
    return plan
  }

  /// - Throws: 25006 where a standby would come to differ from its source.
  func requirePrimary(for change: CatalogChange, planned plan: Plan) throws(SQLError) {
    guard catalog.isStandby else { return }
    switch change.unwrapped {
    case .standby, .freeze(_, _, isFrozen: false): return
    case .slot(nil, let slot?) where slot.plugin != ReplicationSlot.standbyPlugin:
      throw SQLError(.featureNotSupported, "logical decoding cannot be used while in recovery")
    default: break
    }
    for key in plan.puts.map(\.key) + plan.removals {
      switch key {
      case .table, .tablespace, .sequence: throw .writeOnStandby
      default: continue
      }
    }
  }

  /// An id may come again here, and tablets remember the versions that it had. No change raises a version by more than three.
  var unusedVersion: UInt32 { UInt32(clamping: 4 * catalog.version) }

  private func addPositionTable(counters: inout CatalogCounters) throws(SQLError) -> Plan {
    let table = TableDescriptor(
      id: .standbyPosition, schema: "sys", name: "standby_position", version: unusedVersion,
      columns: [
        ColumnDescriptor(id: 1, name: "id", type: .int2, isNotNull: true, defaultValue: nil),
        ColumnDescriptor(id: 2, name: "position", type: .bytea, isNotNull: true, defaultValue: nil),
      ],
      primaryKey: PrimaryKey(
        constraintName: "standby_position_pkey", hashColumnCount: 0, columns: [KeyColumn(column: 0, descending: false)]),
      checks: [], storage: counters.drawStorage(sharing: TablespaceDescriptor.clusterID), sequences: [])
    var plan = Plan(puts: [.table(table)])
    try addTablets(for: table, of: table, .range(splits: []), to: &plan, counters: &counters)
    return plan
  }

  private func take(_ mirror: StandbyChange.Mirror, counters: inout CatalogCounters) throws(SQLError) -> Plan {
    guard isForTransaction else { throw SQLError(.internalError, "a standby takes objects in a transaction") }
    counters.table = max(counters.table, mirror.lastID)
    var plan = Plan()
    remove(mirror.dropped.compactMap { catalog.tables[$0] }, from: &plan)
    let objects = mirror.objects.map { localized($0, keeping: mirror.storages) }
    var planner = self
    planner.catalog = catalog.applying(Plan(puts: objects.map { .table($0) }, removals: plan.removals))
    var order = StorageOrder(originals: Dictionary(zip(objects.map(\.id), mirror.objects)) { first, _ in first })
    (order.splits, order.kept) = (mirror.splits, mirror.storages)
    try planner.put(objects, withStorages: order, in: &plan, counters: &counters)
    plan.puts += mirror.positions.sorted { $0.key < $1.key }.map { .sequence($0.key, $0.value) }
    return plan
  }

  /// An object of the source, with the times from which its parts can be read here. The commit sets those of new ones.
  private func localized(_ source: TableDescriptor, keeping storages: [StorageID: StorageID]) -> TableDescriptor {
    var object = source
    let own = catalog.tables[object.id]
    object.storage =
      object.sequence != nil && own?.sequence != nil ? own?.storage ?? object.storage : StorageID(table: 0)
    guard object.isStored, let own, own.storage == storages[source.storage] else { return object }
    object.readableFrom = own.readableFrom
    for (place, column) in object.columns.enumerated() {
      object.columns[place].readableFrom = own.column(id: column.id)?.readableFrom ?? .zero
    }
    for (place, index) in object.indexes.enumerated() {
      object.indexes[place].readableFrom = own.index(relation: index.relation)?.readableFrom ?? .max
    }
    return object
  }

  private func set(_ tablespaces: [TablespaceDescriptor], dropping dropped: [TableID]) throws(SQLError) -> Plan {
    var plan = Plan()
    for tablespace in tablespaces {
      if let obstacle = VoterChoice(rule: tablespace.rule, nodes: catalog.placementNodes).impossibility {
        throw .impossible(tablespace.name, obstacle)
      }
      plan.puts.append(.tablespace(tablespace))
    }
    for id in dropped where catalog.tablespaces[id] != nil { drop(tablespace: id, in: &plan) }
    return plan
  }

  private func advance(_ positions: [TableID: SequencePosition]) throws(SQLError) -> Plan {
    var plan = Plan()
    for (id, position) in positions.sorted(by: { $0.key < $1.key }) {
      guard let sequence = catalog.tables[id]?.sequence else { continue }
      // That transaction's rollback would restore an earlier position.
      guard catalog.pending[id] == nil else { throw .staleChange }
      let own = sequencePosition(id) ?? .before(sequence.start)
      let isLater =
        own.value == position.value
        ? position.isCalled && !own.isCalled
        : sequence.isCyclic || (position.value > own.value) == (sequence.increment > 0)
      if isLater { plan.puts.append(.sequence(id, position)) }
    }
    return plan
  }

  private func promote(skipping countMax: Int64) -> Plan {
    var plan = Plan(removals: [.table(.standbyPosition)])
    for object in catalog.tables.values.sorted(by: { $0.id < $1.id }) where countMax > 0 {
      guard let sequence = object.sequence else { continue }
      // The follower's open transaction may have replaced the counter. Its rollback restores the position before.
      guard catalog.pending[object.id] == nil else { continue }
      let own = sequencePosition(object.id) ?? .before(sequence.start)
      guard let left = sequence.values(from: own, count: 100 * countMax)?.count, left >= 100,
        let next = sequence.values(from: own, count: left / 100)
      else { continue }
      plan.puts.append(.sequence(object.id, next.position))
    }
    return plan
  }
}
