import Keys
import Synchronization

/// The objects of all databases as they were defined at an earlier time.
package final class PastCatalog: Sendable {
  /// Only its objects are of that time. Where the replica's history does not reach back so far, it lacks the objects that have changed
  /// since. It has such roles without their attributes and memberships, and such databases and the schema `public` without their grants.
  package let catalog: CatalogSnapshot
  /// The objects that have changed since, by id.
  private let changed: [TableID]
  /// Those among them that were surely created since.
  private let created: Set<TableID>
  private let newest: ObjectTable
  private let knownChangedCode = Mutex<Set<TableID>?>(nil)

  package init(_ present: CatalogSnapshot, at time: HybridTime) {
    let unknown = present.unknownStates(at: time)
    let known = present.revisions.history.formerStates(at: time, version: 0).filter { !unknown.keys.contains($0.key) }
    let states = known.merging(unknown) { $1 }
    changed = states.keys.sorted()
    created = Set(known.filter { $0.value == nil }.keys)
    catalog = present.with(states: states)
    newest = present.tables
  }

  /// Whether it is certain that an object did not exist. An open transaction has created one that only it sees.
  func isNewer(_ id: TableID) -> Bool { created.contains(id) || newest[id] == nil && catalog.pending[id] != nil }

  /// The views and functions that may yield other rows than they did then: these have changed, or use one that has.
  package var changedCode: Set<TableID> {
    if let known = knownChangedCode.withLock({ $0 }) { return known }
    var found = changed.compactMap { id -> TableDescriptor? in
      guard let former = catalog.tables[id] else { return isNewer(id) ? nil : newest[id] }
      return newest[id].map(former.hasCode) == true ? nil : former
    }.filter(\.isCode)
    var ids = Set(found.map(\.id))
    while let object = found.popLast() {
      // A body in quotes names its objects only in its text.
      let name = (object.function?.name ?? object.name).lowercased()
      let naming = newest.objects(.routine).filter { $0.function?.quotedBodyHas(name) == true }
      let users = newest.objects(.mentions(object.id)).filter(\.isCode) + naming
      found += users.filter { ids.insert($0.id).inserted }
    }
    knownChangedCode.withLock { [ids] in $0 = ids }
    return ids
  }
}

extension CatalogSnapshot {
  /// Set in the view of a transaction that reads as of a time of its own choice, unless that time makes no difference for rights.
  package var past: PastCatalog? { tables.past }

  /// Whether a role may have had other rights on rows at a time. A policy can depend on rows, and so change without any definition.
  package func mayHaveOtherRights(at time: HybridTime) -> Bool { revisions.history.latest > time || hasReadingPolicies }

  /// Whether a policy of any table uses another relation or a function.
  package var hasReadingPolicies: Bool {
    let known = derived.value(for: TableID(0)) {
      ReadingPolicies(exist: tables.objects(.hasPolicies).contains(where: \.hasReadingPolicies))
    }
    return known?.exist == true
  }

  /// The view of a transaction that reads as of a time of its own choice. `Rights` in it ask both that time and the present.
  /// - Parameter view: has the relations that the transaction reads.
  package func reading(_ view: CatalogSnapshot, asOf time: HybridTime) -> CatalogSnapshot {
    guard mayHaveOtherRights(at: time) else { return view }
    guard view === self, revisions.history.latest <= time else { return view.knowing(PastCatalog(self, at: time)) }
    // Stale reads come often, and each has another time.
    return derived.value(for: TableID(0)) { UnchangedPast(view: knowing(PastCatalog(self, at: time))) }?.view ?? view
  }

  private func knowing(_ past: PastCatalog) -> CatalogSnapshot {
    var objects = tables
    objects.past = past
    past.restoreFamilies(in: &objects)
    return with(objects)
  }

  /// The definitions at a snapshot, for the system catalogs. Those of scopes in which the history does not reach it are today's.
  /// - Parameter version: changes up to this version of the catalog count as earlier in any case.
  package func definitions(at time: HybridTime, version: UInt64) -> CatalogSnapshot {
    let states = revisions.history.latest > time ? revisions.history.formerStates(at: time, version: version) : [:]
    return states.isEmpty ? asDefined : with(states: states)
  }

  fileprivate func with(states: [TableID: TableDescriptor?]) -> CatalogSnapshot {
    var objects = definedObjects
    for (id, state) in states.sorted(by: { $0.key < $1.key }) { objects[id] = state }
    return with(objects)
  }

  /// The view of a reader of the past, in which no name leads to another relation than it did then. Other relations keep today's names.
  package var withFormerNames: CatalogSnapshot {
    guard let names = past?.displacedRelations(in: self), !names.isEmpty else { return self }
    var objects = tables
    for (id, name) in names.sorted(by: { $0.key < $1.key }) { objects[id]?.name = name }
    return with(objects)
  }

  /// The same catalog, in which no plan reads these indexes.
  package func avoiding(_ indexes: [TableID]) -> CatalogSnapshot {
    with(tables, incomplete: incomplete.union(indexes))
  }

  /// What is known of the objects that have changed after a time which the history does not reach.
  fileprivate func unknownStates(at time: HybridTime) -> [TableID: TableDescriptor?] {
    var states: [TableID: TableDescriptor?] = [:]
    if revisions.history.reaches(time) { return states }
    for (id, revision) in revisions.objects where revision.time > time {
      guard var object = tables[id], !object.isOfSession, !revisions.history.reaches(time, in: object.historyScope)
      else { continue }
      if object.role != nil { object.role = RoleDescriptor() }
      // A catalog that lacks one of these takes it to have the standard grants.
      let hasDefault = object.database != nil || id == TableDescriptor.publicSchema.id
      if hasDefault { object.access = ObjectAccess(owner: .superuser, grants: []) }
      states.updateValue(object.role != nil || hasDefault ? object : nil, forKey: id)
    }
    return states
  }
}

extension PastCatalog {
  /// The tables that have gained or lost a parent since, as they were.
  package var tablesWithOtherParents: [TableDescriptor] {
    changed.compactMap { catalog.tables[$0] }.filter { former in
      newest[former.id].map { $0.traits.parents != former.traits.parents } == true
    }
  }

  /// The relations whose names have passed to others, and those others, with the names that they get in a view.
  fileprivate func displacedRelations(in view: CatalogSnapshot) -> [TableID: String] {
    var names: [TableID: String] = [:]
    var holders: [TableDescriptor] = []
    for id in changed {
      guard let former = catalog.tables[id], former.isTable || former.partition != nil || former.view != nil,
        let holder = view.relation(schema: former.schema, name: former.name), holder.id != id
      else { continue }
      holders.append(holder)
      // A relation stays in today's schema, whose grants guard it.
      if view.tables[id]?.schema.utf8.elementsEqual(former.schema.utf8) == true { names[id] = former.name }
    }
    for holder in holders where names[holder.id] == nil {
      let former = catalog.tables[holder.id].flatMap { $0.schema.utf8.elementsEqual(holder.schema.utf8) ? $0 : nil }
      names[holder.id] = former?.name ?? "later relation \(holder.id.rawValue)"
    }
    return names
  }

  /// Gives tables the parents that they had then. A parent's grants must not open the rows that a child had before it joined.
  fileprivate func restoreFamilies(in objects: inout ObjectTable) {
    for former in tablesWithOtherParents {
      guard var child = objects[former.id] else { continue }
      child.traits.parents = former.traits.parents.filter { objects[$0].map(child.hasColumns) == true }
      objects[former.id] = child
    }
  }
}

private final class ReadingPolicies: Sendable {
  let exist: Bool

  init(exist: Bool) { self.exist = exist }
}

private final class UnchangedPast: Sendable {
  let view: CatalogSnapshot

  init(view: CatalogSnapshot) { self.view = view }
}

extension TableDescriptor {
  /// Whether one of its policies uses another relation or a function.
  package var hasReadingPolicies: Bool {
    traits.policies.contains { $0.using?.dependencies.contains { $0.relation != id } == true }
  }

  fileprivate var isCode: Bool { function != nil || view != nil && !isStored }

  /// Whether a later state of a view or a function computes the same, with the rights of the same role.
  fileprivate func hasCode(of later: TableDescriptor) -> Bool {
    guard let function, let other = later.function else {
      return view?.sql == later.view?.sql && traits.isSecurityInvoker == later.traits.isSecurityInvoker
        && access.owner == later.access.owner
    }
    return function.body == other.body && function.searchPath == other.searchPath
      && function.traits.settings == other.traits.settings && function.isSecurityDefiner == other.isSecurityDefiner
      && (!function.isSecurityDefiner || access.owner == later.access.owner)
  }

  fileprivate func hasColumns(of parent: TableDescriptor) -> Bool {
    parent.visibleColumns.allSatisfy { column(named: $0.name)?.type == $0.type }
  }
}

extension FunctionDescriptor {
  /// - Parameter name: in lower case.
  fileprivate func quotedBodyHas(_ name: String) -> Bool {
    guard dependencies == nil else { return false }
    func words(of text: String) -> [Substring] { text.split { !$0.isLetter && !$0.isNumber && $0 != "_" } }
    return Set(words(of: body.lowercased())).isSuperset(of: words(of: name))
  }
}
