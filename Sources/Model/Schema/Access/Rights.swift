import Keys
import Values

/// What one role may do in one database, by one version of the catalog. A role that was dropped may do nothing.
package struct Rights: Sendable {
  package let role: RoleID
  package let isSuperuser: Bool
  /// The role and those whose privileges it inherits, the nearest first. Empty for a superuser, which needs none.
  package let inherited: [RoleID]
  /// Set for a reader of an earlier time. Its memberships, and its privileges to read, then have to hold at that time too.
  package let past: PastRights?
  /// Set for code that another role has written, and that this role has not called. Such code has only the privileges of both.
  package var codeAuthor: RoleID?
  private let catalog: CatalogSnapshot
  private let database: String

  /// - Parameter database: the name of its record.
  package init(_ role: RoleID, in catalog: CatalogSnapshot, database: String) {
    guard role != .superuser, let past = catalog.past else {
      self.init(role, byDefinitionsOf: catalog, database)
      return
    }
    let now = Rights(role, byDefinitionsOf: catalog, database)
    let then = Rights(role, byDefinitionsOf: past.catalog, database)
    self.init(PastRights(now: now, then: then, in: catalog, past))
  }

  private init(_ both: PastRights) {
    role = both.now.role
    catalog = both.now.catalog
    database = both.now.database
    past = both
    isSuperuser = both.now.isSuperuser && both.then.isSuperuser
    inherited = both.now.isSuperuser ? both.then.inherited : both.now.inherited.filter(both.then.hasPrivileges)
  }

  private init(_ role: RoleID, byDefinitionsOf catalog: CatalogSnapshot, _ database: String) {
    self.role = role
    self.catalog = catalog
    self.database = database
    past = nil
    if role == .superuser {
      isSuperuser = true
      inherited = []
      return
    }
    let known = catalog.derived.value(for: role) { Standing(of: role, in: catalog, database) }
    let standing =
      known.flatMap { $0.database.utf8.elementsEqual(database.utf8) ? $0 : nil }
      ?? Standing(of: role, in: catalog, database)
    isSuperuser = standing.isSuperuser
    inherited = standing.inherited
  }

  /// What a catalog says of a role. The catalog keeps it for the first database that asks.
  private final class Standing: Sendable {
    let database: String
    let isSuperuser: Bool
    let inherited: [RoleID]

    init(of role: RoleID, in catalog: CatalogSnapshot, _ database: String) {
      self.database = database
      isSuperuser = catalog.tables[role]?.role?.isSuperuser == true
      inherited = isSuperuser ? [] : Rights.roles(of: role, in: catalog, database, by: .privileges)
    }
  }

  /// The database's owner is the one member of `pg_database_owner`.
  private static func roles(
    of role: RoleID, in catalog: CatalogSnapshot, _ database: String, by use: RoleDescriptor.Use
  )
    -> [RoleID]
  {
    let found = catalog.roles(of: role, by: use)
    let owner = catalog.owner(ofDatabase: database)
    let isOwner = found.contains(owner) && (use != .privileges || catalog.roleObject(owner)?.role?.inherits == true)
    return isOwner ? found + [.databaseOwner] : found
  }

  /// The same for another role.
  package func of(_ other: RoleID) -> Rights {
    other == role ? self : Rights(other, in: catalog, database: database)
  }

  private var authorRights: Rights? { codeAuthor.map { Rights($0, in: catalog, database: database) } }

  package var attributes: RoleDescriptor { catalog.roleObject(role)?.role ?? RoleDescriptor() }
  /// Whether it may use replication slots, and so read the changes of all tables.
  package var replicates: Bool {
    (isSuperuser || attributes.replicates) && authorRights?.replicates != false
  }
  package var managesRoles: Bool { isSuperuser || attributes.createsRoles }

  /// Whether it may change or drop a role that is no superuser.
  package func manages(_ other: RoleID) -> Bool {
    managesRoles && (!attributes.managesOnlyOwnRoles || isAdmin(of: other))
  }

  // MARK: Roles

  package func hasPrivileges(of other: RoleID) -> Bool {
    inherits(from: other) && authorRights?.inherits(from: other) != false
  }

  /// Whatever code runs. It tells which policies apply to the role, and allows nothing.
  package func inherits(from other: RoleID) -> Bool { isSuperuser || inherited.contains(other) }

  package func isMember(of other: RoleID) -> Bool {
    if let past { return past.now.isMember(of: other) && past.then.isMember(of: other) }
    return isSuperuser || Self.roles(of: role, in: catalog, database, by: .membership).contains(other)
  }

  /// Whether it may `SET ROLE` to another role, or give it an object.
  package func maySet(role other: RoleID) -> Bool {
    if other != role, authorRights?.maySet(role: other) == false { return false }
    if let past { return past.now.maySet(role: other) }
    return isSuperuser || Self.roles(of: role, in: catalog, database, by: .setRole).contains(other)
  }

  package func isAdmin(of other: RoleID) -> Bool {
    isSuperuser || catalog.roles(of: role, by: .membership).contains { catalog.isDirectAdmin($0, of: other) }
  }

  // MARK: Objects

  package func owns(_ object: TableDescriptor) -> Bool {
    isSuperuser || inherited.contains(catalog.owningRole(of: object))
  }

  /// On the whole object, or on one of its columns.
  package func privileges(on object: TableDescriptor, column: UInt16? = nil) -> Privileges {
    let own = ownPrivileges(on: object, column: column)
    guard let author = authorRights, !author.owns(object) else { return own }
    // This role's policies may show rows that those of the author hide.
    return author.isLimited(byPoliciesOf: object) ? [] : own.intersection(author.privileges(on: object, column: column))
  }

  private func ownPrivileges(on object: TableDescriptor, column: UInt16?) -> Privileges {
    let all = object.accessClass.nameable
    if isSuperuser { return all }
    if let past { return past.privileges(on: object, column: column) }
    var held = applying(object.grants + (column.flatMap { object.access.columns[$0] } ?? []), \.privileges)
    let (reads, writes) = (inherited.contains(.readAllData), inherited.contains(.writeAllData))
    if object.isSchema {
      if reads || writes { held.insert(.usage) }
    } else if reads || writes, object.schema != "sys", !object.isOfLargeObjects {
      if reads { held.insert(.select) }
      if writes { held.formUnion([.insert, .update, .delete]) }
    }
    if owns(object) || inherited.contains(.maintain) { held.insert(.maintain) }
    return held.intersection(all)
  }

  /// The privileges that it may grant. An owner may grant all, even those that it has revoked from itself.
  package func options(on object: TableDescriptor, column: UInt16? = nil) -> Privileges {
    if owns(object) { return object.accessClass.nameable }
    return options(in: object.grants + (column.flatMap { object.access.columns[$0] } ?? []))
  }

  package func options(in grants: [Grant]) -> Privileges { applying(grants, \.options) }

  package func privileges(in grants: [Grant]) -> Privileges { applying(grants, \.privileges) }

  private func applying(_ grants: [Grant], _ part: KeyPath<Grant, Privileges>) -> Privileges {
    // `everyone` itself is no role in the catalog.
    if inherited.isEmpty, role != .everyone { return [] }
    return grants.reduce(into: []) { held, grant in
      if grant.grantee == .everyone || inherited.contains(grant.grantee) { held.formUnion(grant[keyPath: part]) }
    }
  }

  /// Whether it has at least one of the privileges.
  package func has(_ wanted: Privileges, on object: TableDescriptor, column: UInt16? = nil) -> Bool {
    isSuperuser || !privileges(on: object, column: column).isDisjoint(with: wanted)
  }

  package func has(_ wanted: Privileges, onAnyColumnOf object: TableDescriptor) -> Bool {
    has(wanted, on: object)
      || catalog.shape(of: object).visibleColumns.contains { has(wanted, on: object, column: $0.id) }
  }

  /// - Throws: 42501 unless it has at least one of the privileges.
  package func require(_ wanted: Privileges, on object: TableDescriptor) throws(SQLError) {
    guard has(wanted, on: object) else { throw .permissionDenied(for: object) }
  }

  /// Whether it may analyze, vacuum, reindex or refresh a relation.
  package func maintains(_ object: TableDescriptor) -> Bool {
    owns(object) || has(.maintain, on: object.indexedTable.flatMap { catalog.tables[$0] } ?? object)
  }

  package func requireOwnership(of object: TableDescriptor) throws(SQLError) {
    guard !owns(object) else { return }
    throw SQLError(
      .insufficientPrivilege, "must be owner of \(object.kindName) \(object.function?.name ?? object.name)")
  }

  /// - Parameter action: completes "must be superuser to".
  package func requireSuperuser(to action: String) throws(SQLError) {
    guard isSuperuser else { throw SQLError(.insufficientPrivilege, "must be superuser to \(action)") }
  }

  /// The access of an object that the role creates, by its default privileges.
  package func access(ofNew objects: AccessClass, in schema: TableID?) -> ObjectAccess {
    let defaults = (catalog.databaseObject(named: database).database?.defaults ?? []).filter {
      $0.creator == role && $0.objects == objects
    }
    let standard = objects.standardGrants(owner: role)
    var grants = defaults.first { $0.schema == nil }?.grants ?? standard
    for grant in defaults.first(where: { $0.schema != nil && $0.schema == schema })?.grants ?? [] { grants.add(grant) }
    grants.sort { $0.grantee < $1.grantee }
    return ObjectAccess(owner: role, grants: grants == standard ? nil : grants)
  }
}

extension SQLError {
  package static func permissionDenied(for object: TableDescriptor) -> SQLError {
    SQLError(.insufficientPrivilege, "permission denied for \(object.kindName) \(object.function?.name ?? object.name)")
  }
}
