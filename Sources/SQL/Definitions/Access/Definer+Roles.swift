import Binder
import Crypto
import Keys
import Runtime
import Schema
import SessionState
import Syntax
import Values

/// `CREATE ROLE`, `ALTER ROLE`, `DROP ROLE`, and the settings of roles.
extension Definer {
  func createRole(_ name: String, _ options: [OptionSyntax], memberships: [MembershipSyntax]) async throws(SQLError) {
    var role = RoleDescriptor()
    try await apply(options, to: &role)
    if role.isSuperuser { try rights.requireSuperuser(to: "create superusers") }
    if hasLaterRules {
      try requireOwnAttributes(among: options.filter { $0.value == .text("true") }, to: "create")
    } else {
      if role.replicates { try rights.requireSuperuser(to: "create replication users") }
      if role.bypassesRowSecurity { try rights.requireSuperuser(to: "create bypassrls users") }
    }
    guard rights.managesRoles else { throw .denied("permission denied to create role") }
    try Self.requireUnreserved(name)
    try requireFree(role: name)
    let changes = try schemaChanges("CREATE ROLE", isOneStep: memberships.isEmpty && !hasLaterRules)
    try await changes.change(.createObject(TableDescriptor(.role(role), name: name)))
    if hasLaterRules {
      var admin = RoleDescriptor.Membership(role: try self.role(.named(name)).id, grantor: .superuser, isAdmin: true)
      admin.inherits = false
      admin.maySet = false
      var creator = try self.role(.current)
      creator.role?.memberships.removeAll { catalog.roleObject($0.role) == nil }
      creator.role?.memberships.append(admin)
      try await store([creator], by: "CREATE ROLE", in: changes)
    }
    for change in memberships {
      try await store(try await MembershipChange(change, by: self).members(), by: "CREATE ROLE", in: changes)
    }
  }

  /// Whether the current role has the `CREATEROLE` of PostgreSQL 16.
  private var hasLaterRules: Bool { !rights.isSuperuser && rights.attributes.managesOnlyOwnRoles }

  /// Such a role passes on only the attributes that it has.
  private func requireOwnAttributes(among options: [OptionSyntax], to verb: String) throws(SQLError) {
    let own = rights.attributes
    let held = [
      "createdb": own.createsDatabases, "isreplication": own.replicates, "bypassrls": own.bypassesRowSecurity,
    ]
    guard options.allSatisfy({ held[$0.name] ?? true }) else { throw .denied("permission denied to \(verb) role") }
  }

  func altered(_ syntax: RoleSyntax, _ options: [OptionSyntax]) async throws(SQLError) -> TableDescriptor {
    var object = try role(syntax)
    try Self.requireUnreserved(object.name, detail: "Cannot alter reserved roles.")
    try requireNoBearer(of: object)
    var role = object.role ?? RoleDescriptor()
    let names = options.map(\.name)
    if role.isSuperuser || names.contains("superuser") {
      try rights.requireSuperuser(to: "alter superuser roles or change superuser attribute")
    } else if hasLaterRules {
      guard rights.manages(object.id) || names == ["password"] && object.id == settings.role else {
        throw .denied("permission denied to alter role")
      }
      try requireOwnAttributes(among: options, to: "alter")
    } else if role.replicates || names.contains("isreplication") {
      try rights.requireSuperuser(to: "alter replication roles or change replication attribute")
    } else if names.contains("bypassrls") {
      try rights.requireSuperuser(to: "change bypassrls attribute")
    } else if !rights.managesRoles, names != ["password"] || object.id != settings.role {
      throw .denied("permission denied")
    }
    try await apply(options, to: &role)
    guard role.isSuperuser || object.id != .superuser else {
      throw .unsupported("NOSUPERUSER for the role \"\(object.name)\"", hint: "Use NOLOGIN to keep clients out.")
    }
    object.role = role
    return object
  }

  func renamed(role name: String, to new: String) throws(SQLError) -> TableDescriptor {
    var object = try role(.named(name))
    if object.id == settings.sessionRole { throw SQLError(.featureNotSupported, "session user cannot be renamed") }
    if object.id == settings.role { throw SQLError(.featureNotSupported, "current user cannot be renamed") }
    for name in [name, new] { try Self.requireUnreserved(name) }
    try requireFree(role: new)
    if object.role?.isSuperuser == true { try rights.requireSuperuser(to: "rename superusers") }
    guard rights.manages(object.id) else { throw .denied("permission denied to rename role") }
    guard object.id != .superuser else {
      throw .unsupported("another name for the role \"\(name)\"", hint: "Create another superuser.")
    }
    object.name = new
    return object
  }

  func dropRoles(_ roles: [RoleSyntax], ifExists: Bool) async throws(SQLError) {
    guard rights.managesRoles else { throw .denied("permission denied to drop role") }
    var ids: [RoleID] = []
    for syntax in roles {
      guard case .named(let name) = syntax else {
        throw SQLError(.invalidParameterValue, "cannot use special role specifier in DROP ROLE")
      }
      let object: TableDescriptor
      do throws(SQLError) { object = try role(syntax) } catch {
        guard ifExists else { throw error }
        try await skip(error.message)
        continue
      }
      if object.id == settings.role { throw SQLError("55006", "current user cannot be dropped") }
      if object.id == settings.sessionRole { throw SQLError("55006", "session user cannot be dropped") }
      if object.role?.isSuperuser == true { try rights.requireSuperuser(to: "drop superusers") }
      guard rights.manages(object.id) else { throw .denied("permission denied to drop role") }
      guard !object.isBuiltInRole else {
        throw SQLError("2BP01", "cannot drop role \(name) because it is required by the database system")
      }
      let ofLargeObjects = try await LargeObjectDefiner(definer: self).dependents(ofRole: object.id)
      let dependents = dependents(ofRole: object.id) + ofLargeObjects
      guard dependents.isEmpty else {
        throw SQLError(
          "2BP01", "role \"\(name)\" cannot be dropped because some objects depend on it",
          detail: dependents.joined(separator: "\n"))
      }
      if !ids.contains(object.id) { ids.append(object.id) }
    }
    // Memberships and settings that name the role stay behind. They mean nothing: no role gets its id again.
    if ids.isEmpty { return }
    let marked = markingFormerRolesOfBearers([], dropping: ids)
    let changes = try schemaChanges("DROP ROLE", isOneStep: marked.isEmpty)
    try await store(marked, by: "DROP ROLE", in: changes)
    try await changes.change(.dropObjects(ids, cascade: false))
  }

  private func requireFree(role name: String) throws(SQLError) {
    if catalog.roleObject(named: name) != nil { throw SQLError(.duplicateObject, "role \"\(name)\" already exists") }
  }

  private static func requireUnreserved(
    _ name: String, detail: String = "Role names starting with \"pg_\" are reserved."
  ) throws(SQLError) {
    if name.utf8.starts(with: "pg_".utf8) {
      throw SQLError("42939", "role name \"\(name)\" is reserved", detail: detail)
    }
  }

  // MARK: Options

  private func apply(_ options: [OptionSyntax], to role: inout RoleDescriptor) async throws(SQLError) {
    for (place, option) in options.enumerated() {
      if options[..<place].contains(where: { $0.name == option.name }) {
        throw SQLError(.syntaxError, "conflicting or redundant options", at: option.location)
      }
      let isOn = option.value == .text("true")
      if option.name == "password" || option.name == "canlogin" && isOn {
        try requireNoBearer(to: "give a role a login")
      }
      switch (option.name, option.value) {
      case ("superuser", _): role.isSuperuser = isOn
      case ("inherit", _): role.set(inherits: isOn, in: facts.dialect)
      case ("createrole", _):
        role.createsRoles = isOn
        role.managesOnlyOwnRoles = isOn && (hasLaterRules || facts.dialect >= .postgres18)
      case ("createdb", _): role.createsDatabases = isOn
      case ("canlogin", _): role.canLogin = isOn
      case ("isreplication", _): role.replicates = isOn
      case ("bypassrls", _): role.bypassesRowSecurity = isOn
      case ("connectionlimit", _): role.connectionLimit = try option.connectionLimit
      case ("password", .text(let password)): role.passwordVerifier = try await verifier(of: password)
      case ("password", _): role.passwordVerifier = nil
      case ("validUntil", .text(let text)):
        let time = try TextFormat.parse(text, as: .timestampTZ, settings: settings.format, now: bindingContext().now)
        guard case .timestampTZ(let value) = time else { continue }
        let (sum, overflows) = value.addingReportingOverflow(SystemTime.epochMicroseconds)
        role.validUntilMicroseconds = value == .min || overflows ? (value < 0 ? .min : .max) : sum
      case ("sysid", _): try await notice(SQLError("00000", "SYSID can no longer be specified"), .notice)
      default: throw .unsupported("the option \"\(option.name)\" of a role", at: option.location)
      }
    }
  }

  private func verifier(of password: String) async throws(SQLError) -> String? {
    if password.isEmpty {
      try await notice(SQLError("00000", "empty string is not a valid password, clearing password"), .notice)
      return nil
    }
    if ScramVerifier(password) != nil { return password }
    if password.utf8.count == 35, password.hasPrefix("md5"), password.dropFirst(3).allSatisfy(\.isHexDigit) {
      throw .unsupported("a password as an MD5 hash", hint: "Give the password itself, or a SCRAM-SHA-256 verifier.")
    }
    let salt = session.random.bytes(count: ScramVerifier.saltByteCount)
    return try await session.queryLoop.compute { () throws(SQLError) in
      ScramVerifier(password: password, salt: salt).text
    }
  }

  // MARK: Settings

  /// The role or the database that keeps a setting, with the change.
  func holder(of setting: SetSyntax, role syntax: RoleSyntax?, database name: String?) throws(SQLError)
    -> TableDescriptor
  {
    let role = try syntax.map { syntax throws(SQLError) in try self.role(syntax) }
    if let role {
      try Self.requireUnreserved(role.name, detail: "Cannot alter reserved roles.")
      try requireNoBearer(of: role)
      if role.role?.isSuperuser == true { try rights.requireSuperuser(to: "alter superusers") }
      guard rights.manages(role.id) || role.id == settings.role else { throw .denied("permission denied") }
    }
    var holder = if let name { try database(named: name) } else { try self.role(syntax ?? .everyone) }
    if role == nil { try rights.requireOwnership(of: shown(holder)) }
    var stored = holder.role?.settings ?? holder.database?.settings ?? []
    let (id, key) = (role?.id ?? .everyone, setting.name.lowercased())
    if role != nil || key != DatabaseDescriptor.jobsSetting && key != Dialect.setting {
      try facts.requireMaySet(key, settings, catalog)
    }
    let place = stored.firstIndex { $0.role == id && $0.name.lowercased() == key }
    switch setting.change {
    case .value(let values):
      let value = try setting.text(of: values)
      // The session's own settings tell whether it is a valid one.
      var trial = settings
      if key == "role" {
        try requireMembership(of: try self.role(.named(value)))
      } else if key == Dialect.setting {
        try DialectChange.requireKnown(value)
      } else {
        try trial.set(key, to: value)
      }
      let new = StoredSetting(role: id, name: Settings.columns(ofShow: key).first?.name ?? key, value: value)
      if let place { stored[place] = new } else { stored.append(new) }
    case .toDefault: if let place { stored.remove(at: place) }
    case .resetAll: stored.removeAll { $0.role == id }
    case .transaction: throw .unsupported("SET TRANSACTION for a role or database", hint: "Set default_transaction_….")
    }
    holder.role?.settings = stored
    holder.database?.settings = stored
    return holder
  }
}

extension TableDescriptor {
  var isBuiltInRole: Bool { Self.builtInRoles.contains { $0.id == id } }
}

extension RoleDescriptor {
  /// In dialect 18 the attribute holds only for later memberships. In 15, `NOINHERIT` holds for all.
  fileprivate mutating func set(inherits new: Bool, in dialect: Dialect) {
    for (place, membership) in memberships.enumerated() {
      if dialect >= .postgres18, new != inherits { memberships[place].inherits = membership.inherits ?? inherits }
      if dialect < .postgres18, !new, membership.inherits == true { memberships[place].inherits = nil }
    }
    inherits = new
  }
}

extension OptionSyntax {
  var connectionLimit: Int32 {
    get throws(SQLError) {
      if value == .none { return -1 }
      guard case .number(let number) = value, let limit = Int32(exactly: number) else {
        throw SQLError(.syntaxError, "\(name) requires an integer value", at: location)
      }
      guard limit >= -1 else { throw SQLError(.invalidParameterValue, "invalid connection limit: \(limit)") }
      return limit
    }
  }
}

extension SetSyntax {
  /// The setting's value, as one text.
  package func text(of values: [String]) throws(SQLError) -> String {
    let key = name.lowercased()
    if values.count > 1, key != "search_path", key != "datestyle" {
      throw SQLError(.invalidParameterValue, "SET \(name) takes only one argument")
    }
    return (key == "search_path" ? values.map(SQLText.identifier) : values).joined(separator: ", ")
  }
}
