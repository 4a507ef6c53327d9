import Keys
import Plan
import Schema
import SessionState
import Values

/// The relations about roles, their members, their settings and their default privileges.
enum RoleCatalog {
  private typealias Input = VirtualTables.Input

  static let all = [authorizations, roles, shadow, users, groups, members, settings, defaults, enabled] + applicable

  private static let hidden = Datum.text("********")

  private static func row(_ object: TableDescriptor, _ input: Input) -> (role: RoleDescriptor, front: Row) {
    let role = object.role ?? RoleDescriptor()
    let end = role.validUntilMicroseconds.map {
      Datum.timestampTZ($0 == .min || $0 == .max ? $0 : $0 - SystemTime.epochMicroseconds)
    }
    let flags = [role.isSuperuser, role.createsDatabases, role.replicates, role.bypassesRowSecurity]
    return (role, [.oid(object.id.rawValue), input.name(ofRole: object.id), end ?? .null] + flags.map { .bool($0) })
  }

  /// Dialect 15 lacks `pg_maintain`, unless a membership names it.
  private static func listed(_ input: Input) -> [TableDescriptor] {
    let all = input.catalog.roleObjects
    let isNamed = all.contains { $0.role?.roles(by: .membership).contains(.maintain) == true }
    return all.filter { $0.id != .maintain || isNamed || input.facts.dialect >= .postgres18 }
  }

  private static func roleView(_ name: String, showsPassword: Bool) -> VirtualTable {
    let columns = "name validuntil super createdb replication bypassrls inherit createrole canlogin connlimit password"
    let filled = ["oid"] + columns.split(separator: " ").map { "rol\($0)" } + (showsPassword ? [] : ["rolconfig"])
    return VirtualTable(name, filled) { input in
      listed(input).map { object in
        let (role, front) = row(object, input)
        let own: Row = [
          .bool(role.inherits), .bool(role.createsRoles), .bool(role.canLogin), .int4(role.connectionLimit),
        ]
        return front + own + [
          showsPassword ? InformationSchema.text(role.passwordVerifier) : hidden, list(role.settings),
        ]
      }
    }
  }

  private static func userView(_ name: String, showsPassword: Bool) -> VirtualTable {
    let filled = [
      "usesysid", "usename", "valuntil", "usesuper", "usecreatedb", "userepl", "usebypassrls", "passwd", "useconfig",
    ]
    return VirtualTable(name, filled) { input in
      input.catalog.roleObjects.filter { $0.role?.canLogin == true }.map { object in
        let (role, front) = row(object, input)
        return front + [showsPassword ? InformationSchema.text(role.passwordVerifier) : hidden, list(role.settings)]
      }
    }
  }

  private static let authorizations = roleView("pg_authid", showsPassword: true)
  private static let roles = roleView("pg_roles", showsPassword: false)
  private static let shadow = userView("pg_shadow", showsPassword: true)
  private static let users = userView("pg_user", showsPassword: false)

  private static func list(_ settings: [StoredSetting]) -> Datum {
    settings.isEmpty ? .null : .array(ArrayValue(settings.map { .text("\($0.name)=\($0.value)") }, of: .text))
  }

  private static func memberships(_ catalog: CatalogSnapshot) -> [(member: RoleID, RoleDescriptor.Membership)] {
    catalog.roleObjects.flatMap { member in
      (member.role?.memberships ?? []).filter { catalog.roleObject($0.role) != nil }.map { (member.id, $0) }
    }
  }

  private static let groups = VirtualTable("pg_group", ["groname", "grosysid", "grolist"]) { input in
    let all = memberships(input.catalog)
    return listed(input).filter { $0.role?.canLogin == false }.map { group in
      let members = all.filter { $1.role == group.id }.map { Datum.oid($0.member.rawValue) }
      return [.text(group.name), .oid(group.id.rawValue), .array(ArrayValue(members, of: .oid))]
    }
  }

  private static let members = VirtualTable("pg_auth_members", ["roleid", "member", "grantor", "admin_option"]) {
    input in
    memberships(input.catalog).map { member, given in
      let grantor = input.facts.dialect >= .postgres18 ? input.catalog.laterGrantor(of: given) : given.grantor
      return [.oid(given.role.rawValue), .oid(member.rawValue), .oid(grantor.rawValue), .bool(given.isAdmin)]
    }
  }

  private static let settings = VirtualTable("pg_db_role_setting", ["setdatabase", "setrole", "setconfig"]) { input in
    let roles = input.catalog.roleObjects
    var holders = [(oid: UInt32(0), settings: roles.flatMap { $0.role?.settings ?? [] })]
    for (oid, name) in ServerCatalog.databases(input.dataPlane, input.facts) {
      holders.append((oid, input.facts.databaseObject(name, in: input.catalog).database?.settings ?? []))
    }
    return holders.flatMap { oid, settings in
      ([.everyone] + roles.map(\.id)).compactMap { role -> Row? in
        let own = settings.filter { $0.role == role }
        return own.isEmpty ? nil : [.oid(oid), .oid(role.rawValue), list(own)]
      }
    }
  }

  private static let defaults = VirtualTable(
    "pg_default_acl", ["oid", "defaclrole", "defaclnamespace", "defaclobjtype", "defaclacl"]
  ) { input in
    input.catalog.defaultGrants(of: input.facts.databaseObject(in: input.catalog)).enumerated().map { place, own in
      // They have no ids of their own, and count down from the greatest.
      [
        .oid(.max - UInt32(place)), .oid(own.creator.rawValue), .oid(own.schema?.rawValue ?? 0),
        .text(own.objects.rawValue), input.acl(own.grants),
      ]
    }
  }

  private static let enabled = VirtualTable("enabled_roles", in: "information_schema", ["role_name"]) { input in
    listed(input).map(\.id).filter(input.rights.hasPrivileges).map { [input.name(ofRole: $0)] }
  }

  private static let applicable = ["applicable_roles", "administrable_role_authorizations"].map { name in
    VirtualTable(name, in: "information_schema", ["grantee", "role_name", "is_grantable"]) { input in
      let owner = input.facts.databaseObject(in: input.catalog).access.owner
      let implied = (member: owner, RoleDescriptor.Membership(role: .databaseOwner, grantor: owner, isAdmin: false))
      return (memberships(input.catalog) + [implied])
        .filter { input.rights.hasPrivileges(of: $0) && ($1.isAdmin || name == "applicable_roles") }
        .map { [input.name(ofRole: $0), input.name(ofRole: $1.role), InformationSchema.yes($1.isAdmin)] }
    }
  }
}

extension SessionFacts {
  /// An `aclitem[]`; NULL for nil.
  func acl(_ grants: [Grant]?, in catalog: CatalogSnapshot) -> Datum {
    func shown(_ role: RoleID) -> String {
      if role == .everyone { return "" }
      let name = name(of: role, in: catalog) ?? String(role.rawValue)
      let isPlain = name.unicodeScalars.allSatisfy {
        $0.isASCII && ($0.properties.isAlphabetic || $0 == "_" || ("0"..."9").contains($0))
      }
      return isPlain ? name : "\"\(name.replacingBytes("\"", with: "\"\""))\""
    }
    guard let grants else { return .null }
    let items = grants.map { grant -> Datum in
      // An owner may maintain its table. The stored grants say so only where a statement has named that.
      let isOwners = grant.grantee == grant.grantor && grant.privileges == AccessClass.table.privileges
      let held = isOwners && dialect >= .postgres18 ? AccessClass.table.nameable : grant.privileges
      let letters = Privileges.listed.filter { held.contains($0.privilege) }
        .map { "\($0.letter)\(grant.options.contains($0.privilege) ? "*" : "")" }
      return .text("\(shown(grant.grantee))=\(letters.joined())/\(shown(grant.grantor))")
    }
    return .array(ArrayValue(items, of: .aclItem))
  }
}

extension VirtualTables.Input {
  func name(ofRole role: RoleID) -> Datum {
    .text(role == .everyone ? "PUBLIC" : facts.shownName(of: role, in: catalog))
  }
  func ownerName(of object: TableDescriptor) -> Datum { name(ofRole: object.access.owner) }
  func acl(_ grants: [Grant]?) -> Datum { facts.acl(grants, in: catalog) }

  /// The objects that `information_schema` lists: those that the role owns, or has a privilege on.
  var visibleObjects: [TableDescriptor] {
    let rights = rights
    return objects.filter {
      rights.owns($0) || rights.has($0.accessClass.privileges, onAnyColumnOf: $0)
    }
  }

  var visibleTables: [TableDescriptor] { visibleObjects.map(catalog.presented).filter(\.isTable) }

  var visibleConstraints: [ListedConstraint] { visibleTables.flatMap { catalog.listedConstraints(of: $0) } }
}

extension Rights {
  /// Whether `information_schema` lists the column.
  func sees(_ column: ColumnDescriptor, of object: TableDescriptor) -> Bool {
    owns(object) || has(.ofColumns, on: object, column: column.id)
  }
}

extension TableDescriptor {
  var ownerOID: Datum { .oid(access.owner.rawValue) }
}
