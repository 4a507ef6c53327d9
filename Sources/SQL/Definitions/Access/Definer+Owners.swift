import Binder
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// `OWNER TO`, `REASSIGN OWNED` and `DROP OWNED`, and what keeps a role from being dropped.
extension Definer {
  /// The object and the sequences of its columns with another owner; nothing where the owner stays.
  func owned(_ object: TableDescriptor, by syntax: RoleSyntax) async throws(SQLError) -> [TableDescriptor] {
    let owner = try role(syntax)
    if catalog.owningRole(of: object) == owner.id { return [] }
    if object.isIndex {
      let hint = "Change the ownership of the index's table, instead."
      try await notice(
        SQLError(.wrongObjectType, "cannot change owner of index \"\(object.name)\"", hint: hint), .warning)
      return []
    }
    if let table = object.sequenceOwner.flatMap({ catalog.tables[$0.table] }) {
      throw SQLError(
        .featureNotSupported, "cannot change owner of sequence \"\(object.name)\"",
        detail: "Sequence \"\(object.name)\" is linked to table \"\(table.name)\".")
    }
    try rights.requireOwnership(of: shown(object))
    try requireMembership(of: owner)
    if object.database != nil {
      guard rights.isSuperuser || rights.attributes.createsDatabases else {
        throw .denied("permission denied to change owner of database")
      }
    } else if object.isSchema {
      try rights.require(.create, on: shown(facts.databaseObject(in: catalog)))
    } else if !rights.isSuperuser, !object.isTemporary, let schema = catalog.schema(named: object.schema) {
      try rights.of(owner.id).require(.create, on: schema)
    }
    return ([object] + catalog.sequences(of: object.id)).map { $0.owned(by: owner.id) }
  }

  func reassigned(from roles: [RoleSyntax], to new: RoleSyntax) throws(SQLError) -> [TableDescriptor] {
    let former = try formerOwners(roles, action: "reassign", "reassign ownership of")
    let owner = try role(new).id
    guard rights.hasPrivileges(of: owner) else { throw .denied("permission denied to reassign objects") }
    let objects = (catalog.sortedObjects + sharedObjects).filter { former.contains($0.access.owner) }
    for object in objects { try requireOwner(owner, ofSubscription: object) }
    for object in objects { try requireOwner(owner, ofEventTrigger: object) }
    for object in objects where !rights.isSuperuser && !object.isShared && !object.isSchema && !object.isTemporary {
      // The schema may be among them.
      guard let schema = catalog.schema(named: object.schema), !former.contains(schema.access.owner) else { continue }
      try rights.of(owner).require(.create, on: schema)
    }
    return objects.map { $0.owned(by: owner) }
  }

  func dropOwned(by roles: [RoleSyntax], cascade: Bool) async throws(SQLError) {
    let former = try formerOwners(roles, action: "drop", "drop")
    let changes = try schemaChanges("DROP OWNED", isOneStep: false)
    // As in PostgreSQL, a subscription stays: it has a slot elsewhere.
    let owned = catalog.sortedObjects.filter { former.contains($0.access.owner) && $0.subscription == nil }
    let dropped = try owned.map { object throws(SQLError) in try authorize(dropping: object) }
    var changed: [TableDescriptor] = []
    for var object in catalog.sortedObjects + sharedObjects
    where object.isShared || !former.contains(object.access.owner) {
      let before = object.access
      var access = before
      if let grants = before.grants { access.grants = try revoking(grants, from: former, owner: before.owner) }
      for (id, grants) in before.columns {
        access.columns[id] = try revoking(grants, from: former, owner: before.owner)
      }
      access.columns = access.columns.filter { !$0.value.isEmpty }
      object.access = access
      let defaults = object.name == facts.record(ofDatabase: facts.database) ? object.database?.defaults ?? [] : []
      let hasDefaults = defaults.contains { own in former.contains { own.creator == $0 || own.grants.mention($0) } }
      if hasDefaults {
        object.database?.defaults = defaults.compactMap { own in
          var own = own
          own.grants.removeAll { former.contains($0.grantee) }
          let standard = own.schema == nil ? own.objects.standardGrants(owner: own.creator) : []
          return former.contains(own.creator) || own.grants == standard ? nil : own
        }
      }
      if access != before || hasDefaults { changed.append(object) }
    }
    try await store(changed, by: "DROP OWNED", in: changes)
    try await removeFromPolicies(former, changes)
    try await LargeObjectDefiner(definer: self).dropOwned(by: former)
    try await drop(dropped, cascade: cascade, by: "DROP OWNED")
  }

  /// A list without the grants to some roles. As with REVOKE, the current role takes back only what it may.
  func revoking(_ old: [Grant], from roles: Set<RoleID>, owner: RoleID) throws(SQLError) -> [Grant] {
    var grants = old
    for grant in old
    where roles.contains(grant.grantee) && grant.grantee != owner && rights.hasPrivileges(of: grant.grantor) {
      try grants.remove(grant, cascade: true) { rights.options(of: $0, in: $1, owner: owner) }
    }
    return grants
  }

  private func formerOwners(_ roles: [RoleSyntax], action: String, _ longer: String) throws(SQLError) -> Set<RoleID> {
    var ids: Set<RoleID> = []
    for syntax in roles {
      let role = try role(syntax)
      guard rights.hasPrivileges(of: role.id) else { throw .denied("permission denied to \(action) objects") }
      guard !role.isBuiltInRole else {
        throw SQLError(
          "2BP01",
          "cannot \(longer) objects owned by role \(role.name) because they are required by the database system")
      }
      ids.insert(role.id)
    }
    return ids
  }

  /// The records of databases, and of the tablespaces that there still are.
  private var sharedObjects: [TableDescriptor] {
    catalog.tables.values.filter { object in
      if case .shared(.tablespace(let id)) = object.kind { catalog.hasTablespace(id) } else { object.database != nil }
    }.sorted { $0.id < $1.id }
  }

  /// What names a role, in all databases, as the lines of PostgreSQL's message.
  func dependents(ofRole role: RoleID) -> [String] {
    func lines(_ object: TableDescriptor) -> [String] {
      let (access, name) = (object.access, shown(object).shownKind)
      if access.owner == role { return ["owner of \(name)"] }
      let columns = catalog.shape(of: object).visibleColumns.filter { access.columns[$0.id]?.mention(role) ?? false }
      let policies = object.traits.policies.filter { $0.roles.contains(role) }.map {
        "target of \($0.shown(on: object))"
      }
      return policies + (object.grants.mention(role) ? ["privileges for \(name)"] : [])
        + columns.map { "privileges for column \($0.name) of \(name)" }
    }
    let own = facts.record(ofDatabase: facts.database)
    var found = (sharedObjects + catalog.sortedObjects).flatMap(lines)
    var elsewhere: [String: Int] = [:]
    let cluster = dataPlane.cluster.catalog
    for database in sharedObjects {
      for defaults in (database.name == own ? catalog : cluster).defaultGrants(of: database)
      where defaults.creator == role || defaults.grants.mention(role) {
        guard database.name == own else {
          elsewhere[database.name, default: 0] += 1
          continue
        }
        let objects = defaults.objects == .table ? "relations" : "\(defaults.objects)s"
        let schema = defaults.schema.flatMap { catalog.tables[$0] }.map { " in schema \($0.name)" } ?? ""
        found.append(
          "\(defaults.creator == role ? "owner of" : "privileges for") default privileges on new \(objects) belonging to role "
            + facts.shownName(of: defaults.creator, in: catalog) + schema)
      }
    }
    // What other transactions are making counts, too.
    let pending = cluster.pending.values.filter { $0.owner != session.openTransaction?.id }.compactMap(\.newest)
    found += pending.filter { cluster.tables[$0.id] == nil && $0.databaseRecord == own && !$0.isShared }.flatMap(lines)
    for object in cluster.tables.values + pending where !object.isShared && object.databaseRecord != own {
      if !lines(object).isEmpty { elsewhere[object.databaseRecord, default: 0] += 1 }
    }
    return found + elsewhere.sorted { $0.key < $1.key }.map { "\($1) object\($1 == 1 ? "" : "s") in database \($0)" }
  }
}

extension TableDescriptor {
  fileprivate func owned(by owner: RoleID) -> TableDescriptor {
    var object = self
    object.access.changeOwner(to: owner)
    return object
  }

  /// Of an object in the cluster's catalog: the record of its database.
  var databaseRecord: String {
    let path = (isSchema ? name : schema).utf8
    return path.firstIndex(of: 0x1f).map { String(decoding: path[..<$0], as: UTF8.self) } ?? DatabaseDescriptor.ownName
  }
}
