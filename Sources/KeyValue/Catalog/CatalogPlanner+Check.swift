import Keys
import Schema
import Values

/// The leader checks what a plan touches before it proposes the plan. Replicas apply entries without a check.
extension CatalogPlanner {
  /// - Throws: the first problem that the catalog would have with the plan and has not without it. A problem that an earlier
  ///   release has left stands in the way of no change.
  package func check(_ plan: Plan) throws(SQLError) {
    if plan.isEmpty { return }
    try checkNewReplicas(of: plan)
    let after = catalog.applying(plan)
    let scope = scope(of: plan, after: after)
    let found = after.problems(in: scope)
    if found.isEmpty { return }
    let known = Set(catalog.problems(in: scope))
    if let problem = found.first(where: { !known.contains($0) }) { throw problem.error(in: after, before: catalog) }
  }

  /// I-PLACE: the rule of its tablet admits each replica whose number the plan allocates. An older replica has its data already,
  /// so a plan may name it on any node, as a split does for its child.
  /// - Throws: 55000 with the tablet, the node and the rule.
  func checkNewReplicas(of plan: Plan) throws(SQLError) {
    if plan.defersPlacement { return }
    let firstNew = ReplicaDescriptor(number: counters.replica + 1, on: NodeID(0)).replica
    var added: [(tablet: TabletDescriptor, replica: ReplicaDescriptor)] = []
    for case .tablet(let tablet) in plan.puts {
      added += tablet.replicas.filter { $0.replica >= firstNew }.map { (tablet, $0) }
    }
    if added.isEmpty { return }
    let after = catalog.applying(plan)
    for (tablet, replica) in added {
      guard let rule = after.rule(for: tablet) else { continue }
      if let node = after.nodes[replica.node], rule.admits(node.place, asReader: replica.isReader) { continue }
      throw SQLError(
        .objectNotInPrerequisiteState,
        "tablet \(tablet.id.rawValue) may have no replica on node \(replica.node.rawValue)",
        detail: "Its rule is: \(rule.words).")
    }
  }

  private func scope(of plan: Plan, after: CatalogSnapshot) -> CatalogScope {
    var (newTablets, movesKeys) = (Set<TabletID>(), false)
    for case .tablet(let tablet) in plan.puts {
      if let old = catalog.tablets[tablet.id] {
        movesKeys = movesKeys || old.bounds != tablet.bounds || old.table != tablet.table
      } else if tablet.parent == nil {
        // A split is recorded also where the table was dropped meanwhile.
        newTablets.insert(tablet.id)
      }
    }
    for key in plan.removals {
      if case .tablet = key { movesKeys = true }
      if case .tablespace = key { movesKeys = true }
    }
    let changes = plan.changedObjects
    if movesKeys {
      var scope = CatalogScope.whole(after)
      scope.tablets = newTablets
      return scope
    }
    let schemas = changes.compactMap { catalog.tables[$0.id] }.filter(\.isSchema)
    let members = schemas.flatMap { after.tables.ids(.member(of: $0.name)) }
    let narrowed = catalog.narrowed(by: changes)
    let users = narrowed.compactMap { catalog.tables[$0] }.flatMap(after.possibleUsers).map(\.id)
    return CatalogScope(
      objects: Set(changes.map(\.id) + members + users), tablets: newTablets, comparesNames: !schemas.isEmpty)
  }
}

extension CatalogPlanner.Plan {
  package init(putting records: [CatalogRecord]) { self.init(puts: records) }
  package init(removing keys: [CatalogRecord.Key]) { self.init(removals: keys) }

  /// An object as a plan leaves it; nil where it is dropped.
  typealias ChangedObject = (id: TableID, object: TableDescriptor?)

  var changedObjects: [ChangedObject] {
    var changed: [ChangedObject] = []
    for case .table(let object) in puts { changed.append((object.id, object)) }
    for case .table(let id) in removals { changed.append((id, nil)) }
    return changed
  }
}

extension CatalogSnapshot {
  /// The objects that lose something which others may refer to.
  func narrowed(by changes: [CatalogPlanner.Plan.ChangedObject]) -> Set<TableID> {
    Set(changes.filter { tables[$0.id]?.keepsReferences(in: $0.object) == false }.map(\.id))
  }

  func refers(_ object: TableDescriptor, toAnyOf targets: Set<TableID>) -> Bool {
    references(of: object).contains { targets.contains($0.target) }
  }

  /// The objects, tablets and tablespaces as they are after a plan.
  package func applying(_ plan: CatalogPlanner.Plan) -> CatalogSnapshot {
    var (tables, tablets, tablespaces) = (tables, tablets, tablespaces)
    var (pending, retired, revisions) = (pending, retired, revisions)
    for (id, object) in plan.changedObjects {
      tables[id] = object
      revisions.note(Revisions.Revision(version: version + 1, time: revisions.latest), of: id, isRemoval: object == nil)
    }
    for record in plan.puts {
      switch record {
      case .tablet(let tablet): tablets[tablet.id] = tablet
      case .tablespace(let tablespace): tablespaces[tablespace.id] = tablespace
      case .pending(let id, let states): pending[id] = states
      case .retired(let relation): retired[relation.key] = relation
      default: break
      }
    }
    for key in plan.removals {
      switch key {
      case .tablet(let id): tablets[id] = nil
      case .tablespace(let id): tablespaces[id] = nil
      case .pending(let id): pending[id] = nil
      case .retired(let storage): retired[storage] = nil
      default: break
      }
    }
    return CatalogSnapshot(
      version: version + 1, tables: tables, tablets: tablets, nodes: nodes, tablespaces: tablespaces, pending: pending,
      retired: retired, drawn: drawn, clusterVersion: clusterVersion, revisions: revisions)
  }
}
