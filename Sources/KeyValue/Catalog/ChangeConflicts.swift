import CatalogChanges
import Keys
import Mutants
import Schema
import Values

/// Finds the other changes that a change conflicts with: those that were committed after its statement read the catalog, and
/// those of open transactions.
struct ChangeConflicts {
  enum Conflict {
    /// The statement has to run again on a newer catalog.
    case stale
    case blocked(CatalogChangeOutcome.Blocker)

    func decision() throws(SQLError) -> CatalogPlanner.Decision {
      guard case .blocked(let blocker) = self else { throw .staleChange }
      return .blocked(blocker)
    }
  }

  /// As the change's own transaction sees it.
  private let view: CatalogSnapshot
  /// As all sessions see it.
  private let catalog: CatalogSnapshot
  private let change: CatalogChange
  private let owner: TransactionID?
  /// The version of the catalog that the statement read. Nil where the change does not depend on what a statement read.
  private let madeFrom: UInt64?

  init(of change: CatalogChange, by owner: TransactionID?, in catalog: CatalogSnapshot, view: CatalogSnapshot) {
    self.change = change.unwrapped
    self.owner = owner
    self.catalog = catalog
    self.view = view
    madeFrom = if case .made(_, let version) = change { version } else { nil }
  }

  /// A conflict over the objects that the change names. It comes before any error of the plan, which may be a result of it.
  var beforePlanning: Conflict? {
    guard madeFrom != nil else { return nil }
    let named = change.objects(in: view)
    for id in named {
      if let holder = catalog.holder(of: id, besides: owner) { return .blocked(.init(transaction: holder, table: id)) }
    }
    return named.contains(where: isNewer) ? .stale : nil
  }

  /// A conflict over the objects that a plan changes, the ones that they come to need, or the ones that need them.
  func of(_ plan: CatalogPlanner.Plan) -> Conflict? {
    let changes = plan.changedObjects
    if changes.contains(where: { view.tables[$0.id] != nil && isNewer($0.id) }) { return .stale }
    return overTargets(of: changes) ?? overUsers(of: changes) ?? overMembers(of: changes)
  }

  /// Objects name their schema, so one that an open transaction has put there cannot follow a new name.
  private func overMembers(of changes: [CatalogPlanner.Plan.ChangedObject]) -> Conflict? {
    for (id, object) in changes {
      guard let schema = view.tables[id], schema.isSchema, schema.name != object?.name else { continue }
      for (member, pending) in catalog.pending(besides: owner)
      where pending.states.contains(where: { $0.table?.schema == schema.name }) {
        return .blocked(.init(transaction: pending.owner, table: member))
      }
    }
    return nil
  }

  private func overTargets(of changes: [CatalogPlanner.Plan.ChangedObject]) -> Conflict? {
    let changed = Set(changes.map(\.id))
    for case (let id, let object?) in changes {
      let known = Set(view.tables[id].map(view.references) ?? [])
      for reference in view.references(of: object)
      where !known.contains(reference) && !changed.contains(reference.target) {
        if isNewer(reference.target) { return .stale }
        guard let pending = catalog.pending[reference.target], pending.owner != owner,
          pending.states.contains(where: { reference.isDisturbed(by: $0.table) })
        else { continue }
        return .blocked(.init(transaction: pending.owner, table: reference.target))
      }
    }
    return nil
  }

  private func overUsers(of changes: [CatalogPlanner.Plan.ChangedObject]) -> Conflict? {
    let narrowed = view.narrowed(by: changes)
    if narrowed.isEmpty { return nil }
    let after = Dictionary(changes.map { ($0.id, $0.object) }) { _, last in last }
    func isDisturbed(_ user: TableDescriptor) -> Bool {
      view.references(of: user).contains { reference in
        narrowed.contains(reference.target) && reference.resolves(to: view.tables[reference.target])
          && reference.isDisturbed(by: after[reference.target] ?? nil)
      }
    }
    for (id, pending) in catalog.pending(besides: owner)
    where pending.states.contains(where: { $0.table.map(isDisturbed) ?? false }) {
      return .blocked(.init(transaction: pending.owner, table: id))
    }
    let users = narrowed.compactMap { view.tables[$0] }.flatMap(view.possibleUsers)
    return users.contains { isNewer($0.id) && isDisturbed($0) } ? .stale : nil
  }

  /// Whether the statement has not seen the object's last change. No other statement changes what its transaction holds.
  private func isNewer(_ id: TableID) -> Bool {
    guard let madeFrom, Rule.refusesStaleChanges.holds else { return false }
    if let owner, catalog.pending[id]?.owner == owner { return false }
    return catalog.hasChanged(id, since: madeFrom)
  }
}

extension Reference {
  /// Any change of a domain or an enumeration outdates the copies that tables have of it.
  fileprivate func isDisturbed(by target: TableDescriptor?) -> Bool { need == .rules || !resolves(to: target) }
}

extension CatalogChange {
  /// The objects that it is to change, and the one that has the name of an object that it is to make.
  fileprivate func objects(in catalog: CatalogSnapshot) -> [TableID] {
    switch self {
    case .truncate(let ids, _), .dropObjects(let ids, _): ids
    case .setAccess(let objects): objects.keys.sorted()
    case .createTable(let table, _): table.foreignKeys.compactMap(\.referencedTable)
    case .alterTable(let id, .addForeignKey(let key)): [id, key.referencedTable].compactMap { $0 }
    case .createObject(let object):
      [object.partition?.table, catalog.relation(schema: object.schema, name: object.name)?.id].compactMap { $0 }
    default: changedTable.map { [$0] } ?? []
    }
  }
}

extension CatalogSnapshot {
  /// What the other transactions have made of tables, by id.
  func pending(besides owner: TransactionID?) -> [(key: TableID, value: PendingTable)] {
    pending.lazy.filter { $0.value.owner != owner }.sorted { $0.key < $1.key }
  }
}
