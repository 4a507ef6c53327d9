import Executor
import Keys
import Operations
import Schema
import SessionState
import Syntax
import Values

/// The owners, privileges and comments of large objects. These are rows, so each change is a write of the statement's transaction.
struct LargeObjectDefiner {
  let definer: Definer

  /// How many objects the error of `DROP ROLE` names, as in PostgreSQL.
  private static let namedMax = 100

  private var rights: Rights { definer.rights }

  private func store() async throws(SQLError) -> LargeObjectStore {
    guard let data = try definer.session.transaction(isOneStep: false) else {
      preconditionFailure("a statement of several steps has no transaction")
    }
    try await data.takeSnapshot(for: .transaction)
    return LargeObjectStore(data, deadline: definer.executor.deadline)
  }

  func comment(on id: UInt32, _ text: String?) async throws(SQLError) {
    let store = try await store()
    let object = try await store.lock(id)
    try object.requireOwnership(of: rights)
    if text != nil, let objects = definer.catalog.table(.objects) {
      try await LargeObjectTable.comments.create(in: objects.tablespace, definer.dataPlane)
    }
    try await store.comment(on: object, text)
  }

  func changeOwner(of id: UInt32, to role: RoleSyntax) async throws(SQLError) {
    let owner = try definer.role(role)
    let store = try await store()
    var object = try await store.lock(id)
    if object.access.owner == owner.id { return }
    try object.requireOwnership(of: rights)
    try definer.requireMembership(of: owner)
    object.access.changeOwner(to: owner.id)
    try await store.store(object)
  }

  /// `GRANT` and `REVOKE`.
  func apply(_ change: PrivilegesSyntax, to id: UInt32) async throws(SQLError) {
    let store = try await store()
    var object = try await store.lock(id)
    let grantees = try definer.grantees(of: change)
    let wanted = try change.privileges(in: definer.facts.dialect).0 ?? []
    let owner = object.access.owner
    let (grantor, options) = definer.grantor(of: wanted, by: object.grants, owner: owner)
    if options.isEmpty, rights.privileges(in: object.grants).isEmpty {
      throw .denied("permission denied for \(object.shown)")
    }
    if options.isEmpty || options != wanted && change.items.contains(where: { $0.name != nil }) {
      let verb = change.isGrant ? "were granted" : "could be revoked"
      let text = "\(options.isEmpty ? "no" : "not all") privileges \(verb) for \"\(object.shown)\""
      try await definer.notice(SQLError(change.isGrant ? "01007" : "01006", text), .warning)
    }
    let edit = GrantEdit(change: change, grantees: grantees, grantor: grantor, owner: owner, rights: rights)
    object.access.grants = try edit.applied(options, to: object.grants)
    try await store.store(object)
  }

  // MARK: All objects of a role

  func reassign(from roles: [RoleSyntax], to new: RoleSyntax) async throws(SQLError) {
    let former = try roles.map { role throws(SQLError) in try definer.role(role).id }
    let owner = try definer.role(new).id
    for id in try await ids(where: { former.contains($0.access.owner) }) {
      let store = try await store()
      guard var object = try await store.lockIfPresent(id), former.contains(object.access.owner) else { continue }
      object.access.changeOwner(to: owner)
      try await store.store(object)
    }
  }

  func dropOwned(by roles: Set<RoleID>) async throws(SQLError) {
    for id in try await ids(where: { object in roles.contains(where: object.names) }) {
      let store = try await store()
      guard var object = try await store.lockIfPresent(id) else { continue }
      if roles.contains(object.access.owner) {
        try await store.remove(object)
      } else {
        object.access.grants = try definer.revoking(object.grants, from: roles, owner: object.access.owner)
        try await store.store(object)
      }
    }
  }

  /// The objects of all databases that name a role, as the lines of PostgreSQL's message.
  func dependents(ofRole role: RoleID) async throws(SQLError) -> [String] {
    var lines: [String] = []
    let own = definer.catalog.table(.objects)
    if let own {
      try await scan(own, in: definer.session.openTransaction) { object in
        guard object.names(role), lines.count < Self.namedMax else { return }
        lines.append("\(object.access.owner == role ? "owner of" : "privileges for") \(object.shown)")
      }
    }
    for table in definer.dataPlane.cluster.catalog.tables.objects(.named(LargeObjectTable.objects.rawValue))
    where table.isOfLargeObjects && table.id != own?.id {
      var count = 0
      try await scan(table, in: nil) { if $0.names(role) { count += 1 } }
      if count > 0 { lines.append("\(count) object\(count == 1 ? "" : "s") in database \(table.databaseRecord)") }
    }
    return lines
  }

  private func ids(where isMeant: (LargeObject) -> Bool) async throws(SQLError) -> [UInt32] {
    guard let table = definer.catalog.table(.objects) else { return [] }
    var ids: [UInt32] = []
    try await scan(table, in: definer.session.openTransaction) { if isMeant($0) { ids.append($0.id) } }
    return ids.sorted()
  }

  private func scan(_ table: TableDescriptor, in transaction: (any Transaction)?, _ body: (LargeObject) -> Void)
    async throws(SQLError)
  {
    let read = table.read(of: nil)
    let deadline = definer.executor.deadline
    let rows =
      if let transaction {
        try await transaction.read(read, seeing: .current, locking: nil, deadline: deadline)
      } else {
        try await definer.dataPlane.cluster.read(read, deadline: deadline)
      }
    while let batch = try await rows.next() {
      for row in batch { body(try LargeObject(row)) }
    }
  }
}

extension LargeObject {
  fileprivate func names(_ role: RoleID) -> Bool { access.owner == role || grants.mention(role) }
}
