import Keys
import Values

/// A role's object id. Grants name roles by it, so a role can be renamed, and a new role of an old name has no old rights.
package typealias RoleID = TableID

extension RoleID {
  /// `PUBLIC`.
  package static var everyone: RoleID { RoleID(0) }
  /// `apus`.
  package static var superuser: RoleID { RoleID(10) }
  package static var monitor: RoleID { RoleID(3373) }
  package static var readAllSettings: RoleID { RoleID(3374) }
  package static var readAllStats: RoleID { RoleID(3375) }
  package static var statScanTables: RoleID { RoleID(3377) }
  package static var signalBackend: RoleID { RoleID(4200) }
  package static var databaseOwner: RoleID { RoleID(6171) }
  package static var readAllData: RoleID { RoleID(6181) }
  package static var writeAllData: RoleID { RoleID(6182) }
  package static var maintain: RoleID { RoleID(6337) }
}

/// An object that all databases see. It is a descriptor like any other, so transactions can change it.
///
/// Built-in roles, databases and tablespaces have no record until a statement changes their access.
package enum SharedObject: Sendable {
  case role(RoleDescriptor)
  case database(DatabaseDescriptor)
  /// Holds the grants on the tablespace of this id.
  case tablespace(TableID)

  /// The name space of its kind. No schema has such a name.
  fileprivate var space: String {
    switch self {
    case .role: Self.roleSpace
    case .database: Self.databaseSpace
    case .tablespace: Self.tablespaceSpace
    }
  }

  static let roleSpace = "\u{1f}roles"
  static let databaseSpace = "\u{1f}databases"
  static let tablespaceSpace = "\u{1f}tablespaces"
}

package struct RoleDescriptor: Sendable {
  package struct Membership: Hashable, Sendable {
    package var role: RoleID
    package var grantor: RoleID
    package var isAdmin: Bool
    /// Nil where the member's own `INHERIT` decides.
    package var inherits: Bool?
    /// Whether it allows `SET ROLE`.
    package var maySet = true

    package init(role: RoleID, grantor: RoleID, isAdmin: Bool) {
      self.role = role
      self.grantor = grantor
      self.isAdmin = isAdmin
    }
  }

  package var isSuperuser = false
  package var inherits = true
  package var createsRoles = false
  /// Whether its `CREATEROLE` is that of PostgreSQL 16, which reaches only the roles that it is an admin of. It holds in all databases.
  package var managesOnlyOwnRoles = false
  package var createsDatabases = false
  package var canLogin = false
  package var replicates = false
  package var bypassesRowSecurity = false
  /// -1 for none.
  package var connectionLimit: Int32 = -1
  /// In PostgreSQL's form, `SCRAM-SHA-256$…`.
  package var passwordVerifier: String?
  /// Of the password, since the Unix epoch. `.max` and `.min` are the infinities.
  package var validUntilMicroseconds: Int64?
  /// The roles that it is a direct member of. It may have a role once from each grantor.
  package var memberships: [Membership] = []
  package var settings: [StoredSetting] = []

  package init() {}

  /// What a membership has to allow.
  package enum Use { case membership, privileges, setRole }

  /// Those that it is a direct member of.
  package func roles(by use: Use) -> [RoleID] {
    memberships.filter { use == .membership || (use == .setRole ? $0.maySet : $0.inherits ?? inherits) }.map(\.role)
  }

  package static let superuserName = "apus"
}

/// A setting with which sessions begin.
package struct StoredSetting: Hashable, Sendable {
  /// `everyone` for all sessions of a database.
  package var role: RoleID
  package var name: String
  package var value: String

  package init(role: RoleID, name: String, value: String) {
    self.role = role
    self.name = name
    self.value = value
  }
}

package struct DatabaseDescriptor: Sendable {
  /// `ALTER DEFAULT PRIVILEGES`: the grants on objects that a role creates.
  package struct DefaultGrants: Sendable {
    package var creator: RoleID
    /// With a schema the grants are added to those without; without one they replace the standard grants.
    package var schema: TableID?
    package var objects: AccessClass
    package var grants: [Grant]

    package init(creator: RoleID, schema: TableID?, objects: AccessClass, grants: [Grant]) {
      self.creator = creator
      self.schema = schema
      self.objects = objects
      self.grants = grants
    }
  }

  /// -1 for none.
  package var connectionLimit: Int32 = -1
  package var settings: [StoredSetting] = []
  package var defaults: [DefaultGrants] = []
  package var locale = DatabaseLocale()
  /// Whether every role that creates databases may copy it. None may drop it then.
  package var isTemplate = false
  package var allowsConnections = true
  /// Of a branch: the database that it is a copy of, and as of when.
  package var origin: (database: String, time: HybridTime)?

  package init() {}

  /// Whether its record needs the longer form.
  package var hasLocaleOrFlags: Bool { locale != DatabaseLocale() || isTemplate || !allowsConnections }

  /// The name of the empty database that `pg_dumpall` and other tools connect to.
  package static let templateName = "template1"

  /// The record of the cluster's own database, under whichever name clients connect to it.
  package static let ownName = "apus"
}

extension TableDescriptor {
  /// - Parameter id: 0 lets the catalog choose.
  package init(_ shared: SharedObject, id: TableID = TableID(0), name: String) {
    self.init(.shared(shared), id: id, schema: shared.space, name: name)
  }

  package var isShared: Bool { if case .shared = kind { true } else { false } }

  package var role: RoleDescriptor? {
    get { if case .shared(.role(let role)) = kind { role } else { nil } }
    set { if let newValue { kind = .shared(.role(newValue)) } }
  }

  package var database: DatabaseDescriptor? {
    get { if case .shared(.database(let database)) = kind { database } else { nil } }
    set { if let newValue { kind = .shared(.database(newValue)) } }
  }

  package static let builtInRoles: [TableDescriptor] = {
    var superuser = RoleDescriptor()
    (superuser.isSuperuser, superuser.createsRoles, superuser.createsDatabases) = (true, true, true)
    (superuser.canLogin, superuser.replicates, superuser.bypassesRowSecurity) = (true, true, true)
    var monitor = RoleDescriptor()
    monitor.memberships = [RoleID.readAllSettings, .readAllStats, .statScanTables].map {
      RoleDescriptor.Membership(role: $0, grantor: .superuser, isAdmin: false)
    }
    let plain: [(RoleID, String)] = [
      (.readAllSettings, "pg_read_all_settings"), (.readAllStats, "pg_read_all_stats"),
      (.statScanTables, "pg_stat_scan_tables"), (.signalBackend, "pg_signal_backend"),
      (.databaseOwner, "pg_database_owner"), (.readAllData, "pg_read_all_data"), (.writeAllData, "pg_write_all_data"),
      (.maintain, "pg_maintain"),
    ]
    return [
      TableDescriptor(.role(superuser), id: .superuser, name: RoleDescriptor.superuserName),
      TableDescriptor(.role(monitor), id: .monitor, name: "pg_monitor"),
    ] + plain.map { TableDescriptor(.role(RoleDescriptor()), id: $0, name: $1) }
  }()
}

extension CatalogSnapshot {
  package func roleObject(_ id: RoleID) -> TableDescriptor? {
    tables[id].flatMap { $0.role == nil ? nil : $0 } ?? TableDescriptor.builtInRoles.first { $0.id == id }
  }

  package func roleObject(named name: String) -> TableDescriptor? {
    relation(schema: SharedObject.roleSpace, name: name)
      ?? TableDescriptor.builtInRoles.first { $0.name.utf8.elementsEqual(name.utf8) }
  }

  package func role(named name: String) -> RoleDescriptor? { roleObject(named: name)?.role }

  /// By id.
  package var roleObjects: [TableDescriptor] {
    (objects(in: SharedObject.roleSpace) + TableDescriptor.builtInRoles.filter { tables[$0.id] == nil })
      .sorted { $0.id < $1.id }
  }

  func owner(ofDatabase name: String) -> RoleID {
    relation(schema: SharedObject.databaseSpace, name: name)?.access.owner ?? Self.firstDatabaseOwner
  }

  private static let firstDatabaseOwner = TableDescriptor(.database(DatabaseDescriptor()), name: "").access.owner

  /// The record of a database, or the one that it would begin with.
  package func databaseObject(named name: String) -> TableDescriptor {
    relation(schema: SharedObject.databaseSpace, name: name)
      ?? TableDescriptor(.database(DatabaseDescriptor()), name: name)
  }

  /// The record with the grants on a tablespace, or the one that it would begin with.
  package func tablespaceObject(_ id: TableID) -> TableDescriptor {
    let name = String(id.rawValue)
    return relation(schema: SharedObject.tablespaceSpace, name: name) ?? TableDescriptor(.tablespace(id), name: name)
  }

  /// A role and all that it is a member of, directly or through others.
  package func roles(of member: RoleID, by use: RoleDescriptor.Use) -> [RoleID] {
    guard roleObject(member) != nil else { return [] }
    var (found, next) = ([member], 0)
    while next < found.count {
      defer { next += 1 }
      for id in roleObject(found[next])?.role?.roles(by: use) ?? [] where !found.contains(id) && roleObject(id) != nil {
        found.append(id)
      }
    }
    return found
  }

  /// Whether a role has the `ADMIN OPTION` for another one by a membership of its own.
  package func isDirectAdmin(_ member: RoleID, of role: RoleID) -> Bool {
    roleObject(member)?.role?.memberships.contains { $0.role == role && $0.isAdmin } == true
  }

  /// The grantor by the rules of PostgreSQL 16, where it has to be an admin of the role, or else the first superuser.
  package func laterGrantor(of membership: RoleDescriptor.Membership) -> RoleID {
    isDirectAdmin(membership.grantor, of: membership.role) ? membership.grantor : .superuser
  }

  /// Plain membership: being a superuser does not count.
  package func isMember(_ user: String, of role: String) -> Bool {
    guard let user = roleObject(named: user), let role = roleObject(named: role) else { return false }
    return roles(of: user.id, by: .membership).contains(role.id)
  }

  /// Whether a user is a superuser, or inherits the privileges of a role.
  package func hasPrivileges(_ user: String, of role: String) -> Bool {
    guard let user = roleObject(named: user), let role = roleObject(named: role) else { return false }
    return user.role?.isSuperuser == true || roles(of: user.id, by: .privileges).contains(role.id)
  }

  /// The default privileges in a database, without those for schemas that were dropped.
  package func defaultGrants(of database: TableDescriptor) -> [DatabaseDescriptor.DefaultGrants] {
    (database.database?.defaults ?? []).filter { $0.schema.map { tables[$0]?.name.isEmpty == false } ?? true }
  }

  /// An index belongs to the owner of its table.
  package func owningRole(of object: TableDescriptor) -> RoleID {
    (object.indexedTable.flatMap { tables[$0] } ?? object).access.owner
  }
}
