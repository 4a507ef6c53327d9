import CatalogChanges
import Keys
import Schema
import Values

/// The objects that one statement may change: those that its role owns, those that a check of rights has returned, and those that have to
/// follow a change of either, such as a view that reads a renamed table.
package struct ChangeScope: Sendable {
  /// As the statement has found it. A statement may drop a dependency before it changes the dependent, to add it again.
  private let first: CatalogSnapshot
  private var checked: Set<TableID> = []
  /// The objects that were checked or changed so far.
  private var reached: Set<TableID> = []

  package init(from catalog: CatalogSnapshot) { first = catalog }

  package mutating func add(checked id: TableID) {
    checked.insert(id)
    reached.insert(id)
  }

  /// - Throws: 42501 where the change reaches beyond the scope.
  package mutating func admit(_ change: CatalogChange, by rights: Rights, in catalog: CatalogSnapshot) throws(SQLError)
  {
    let (ids, mayFollow) = try change.objects(in: catalog)
    // Roles, databases and tablespaces have rules of their own, in which ownership has no part or only a small one.
    for object in ids.compactMap({ catalog.tables[$0] }) where !object.isShared {
      let isOwn = checked.contains(object.id) || isNew(object.id) || rights.owns(object)
      guard isOwn || mayFollow && [catalog, first].contains(where: { follows(object.id, in: $0) }) else {
        throw .permissionDenied(for: object)
      }
      reached.insert(object.id)
    }
  }

  private func isNew(_ id: TableID) -> Bool { first.tables[id] == nil }

  /// Whether a dependency ties the object to one that the statement has reached or made, in either direction.
  private func follows(_ id: TableID, in catalog: CatalogSnapshot) -> Bool {
    if reached.contains(id) { return true }
    let tables = reached.map { catalog.tables[$0]?.partition?.table ?? $0 }
    if Dependents(of: tables.sorted(), in: catalog).affected.contains(id) { return true }
    return Dependents(of: [id], in: catalog).affected.contains { reached.contains($0) || isNew($0) }
  }
}

extension CatalogChange {
  /// The existing objects that it changes, and whether it can be the consequence of another change. Emptying a table never is.
  /// - Throws: 42501 for a change of the cluster.
  fileprivate func objects(in catalog: CatalogSnapshot) throws(SQLError) -> (ids: [TableID], mayFollow: Bool) {
    switch self {
    case .createTable, .createObject: return ([], true)
    case .truncate(let ids, _): return (ids, false)
    case .restartSequence(let id, _): return ([id], false)
    case .dropTables(let names, _, _):
      return (names.compactMap { catalog.relation(schema: $0.schema, name: $0.name)?.id }, false)
    case .setAccess(let access): return (access.keys.sorted(), false)
    case .dropObjects(let ids, _): return (ids, true)
    case .redefine(let object): return ([object.id], true)
    case .freeze(let id, _, _), .createIndex(_, let id, _), .alterTable(let id, _), .raiseMark(let id, _),
      .describe(let id, _):
      return ([id], true)
    case .replaceStorage(let id, _, let other), .moveStorage(let id, _, let other): return ([id, other], true)
    case .inheritIDs(let ids): return (ids.keys.sorted(), true)
    case .transferStorage(let transfers): return (transfers.flatMap { [$0.source, $0.target] }, true)
    case .made(let change, _): return try change.objects(in: catalog)
    case .tablespace, .node, .endReadLeases, .joinNode, .spendToken, .removeNode, .preferLeader, .splitTablet,
      .mergeTablets, .balance, .upgrade, .adopt, .standby, .openLinked, .note, .slot:
      throw .denied("must be superuser to change the cluster")
    }
  }
}
