import Binder
import Definitions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The session's roles, and the privileges that no plan and no definition checks.
extension SQLSession {
  var rights: Rights { facts.rights(of: settings.role, in: catalog) }

  /// The role of users' expressions. A step of a definition runs as a superuser, but the defaults that it computes do not.
  var roleOfExpressions: RoleID { place.callerOfPart.map(settings.role(in:)) ?? settings.role }

  /// `SET ROLE` and `SET SESSION AUTHORIZATION`.
  /// - Parameter name: nil for what the session began with.
  func changeRole(_ setting: String, to name: String?, isLocal: Bool, in function: FunctionContext) throws(SQLError) {
    guard function.role == nil, settings.function.role == nil else {
      throw .denied("cannot set parameter \"\(setting)\" within security-definer function")
    }
    let catalog = catalog
    func named(_ name: String) throws(SQLError) -> RoleID {
      do throws(SQLError) {
        return try facts.role(named: name, in: catalog)
      } catch { throw SQLError(.invalidParameterValue, error.message) }
    }
    if setting == "session_authorization" {
      let role = if let name { try named(name) } else { facts.loginRole }
      guard role == facts.loginRole || facts.rights(of: facts.loginRole, in: catalog).isSuperuser else {
        throw .denied("permission denied to set session authorization \"\(name ?? "")\"")
      }
      settings.authorize(facts.chosen(role, in: catalog), isLocal: isLocal)
      // RESET also brings back the role that the session began with.
      if name != nil { return }
    }
    let member = facts.rights(of: settings.sessionRole, in: catalog)
    let role: RoleID?
    if let name {
      role = name == "none" ? nil : try named(name)
    } else {
      // RESET cannot fail: a role that the session began with may be gone.
      role = (try? named(settings.initialRoleName)).flatMap { member.maySet(role: $0) ? $0 : nil }
    }
    if let role, !member.maySet(role: role) { throw .denied("permission denied to set role \"\(name ?? "")\"") }
    settings.choose(facts.chosen(role ?? settings.sessionRole, in: catalog), isNone: role == nil, isLocal: isLocal)
  }

  // MARK: Functions

  /// - Parameter wanted: any one of them suffices.
  func sequence(named name: String, needing wanted: Privileges, in function: FunctionContext) throws(SQLError)
    -> TableDescriptor
  {
    var context = bindingContext()
    if place.isPart { context.enter(FunctionContext(role: roleOfExpressions)) }
    context.enter(function)
    let sequence = try context.sequence(named: name)
    try context.rights.require(wanted, on: sequence)
    return sequence
  }

  func rights(in function: FunctionContext) -> Rights { facts.rights(of: function.role ?? settings.role, in: catalog) }

  /// A role may signal its own sessions and those of roles that it inherits from; `pg_signal_backend` all but a superuser's.
  /// - Returns: false where there is no such session.
  func maySend(_ signal: SessionSignal, to processID: Int32, by rights: Rights) async throws(SQLError) -> Bool {
    if rights.isSuperuser { return true }
    var target = registry.statuses.first { $0.processID == processID }
    if target == nil { target = await dataPlane.otherSessions().first { $0.processID == processID } }
    guard let target else { return false }
    let other = catalog.role(of: target)
    let (verb, object, state) =
      signal == .cancel ? ("cancel", "query", "canceled") : ("terminate", "process", "terminated")
    if rights.of(other).isSuperuser { throw .denied("must be a superuser to \(verb) superuser \(object)") }
    guard rights.hasPrivileges(of: other) || rights.hasPrivileges(of: .signalBackend) else {
      throw .denied("must be a member of the role whose \(object) is being \(state) or member of pg_signal_backend")
    }
    return true
  }

  // MARK: Statements

  /// The tables that ANALYZE or VACUUM may work on. It skips the others with a warning.
  func maintained(_ tables: [TableDescriptor], by command: String, _ sink: any ResultSink) async throws(SQLError)
    -> [TableDescriptor]
  {
    let rights = rights
    if rights.owns(facts.databaseObject(in: catalog)) { return tables }
    for table in tables where !rights.maintains(table) {
      let text = "skipping \"\(table.name)\" --- only table or database owner can \(command.lowercased()) it"
      try await warn("01000", text, sink)
    }
    return tables.filter(rights.maintains)
  }

  func authorize(copying copy: CopySyntax, into relation: RelationSyntax) throws(SQLError) {
    let context = bindingContext()
    guard !context.rights.isSuperuser, let object = context.object(relation) else { return }
    try context.requireUsage(ofSchema: relation.schema)
    if context.isLimited(byPoliciesOf: object) {
      try context.requirePrivileges()
      throw SQLError(
        .featureNotSupported, "COPY FROM not supported with row-level security", hint: "Use INSERT statements instead.")
    }
    let table = catalog.shape(of: object)
    let given = try table.positions(copying: copy.columns)
    context.authorize(.insert, on: given.map { table.columns[$0].name }, of: object)
    let hasMarker = copy.options.contains { $0.name == "default" }
    context.authorize(
      defaultsOf: table.columns.indices.filter { hasMarker || !given.contains($0) }.map { table.columns[$0] })
    try context.requirePrivileges()
  }
}

extension SessionFacts {
  func chosen(_ role: RoleID, in catalog: CatalogSnapshot) -> ChosenRole {
    ChosenRole(
      role, name: shownName(of: role, in: catalog), isSuperuser: rights(of: role, in: catalog).isSuperuser)
  }
}
