import Executor
import Keys
import Plan
import Schema
import SessionState
import Values

/// The roles of the functions that a session without a client runs.
extension SQLSession {
  /// Whether Apus has written the running statement. A statement in a function is that function's.
  var runsOwnStatement: Bool { routines.author == .apus && routines.frames.isEmpty }

  /// Whether no function gets more rights than its owner has. Casts, operators and the search path lead to functions that the
  /// statement's author has not named, and the owner of a database chooses the path of these sessions.
  var lowersCalls: Bool { facts.author == .apus || runsOwnStatement }

  /// Nil in a client's session.
  var codeRoles: CodeRoles? {
    routines.author == .client ? nil : CodeRoles(roleOfExpressions, isCalled: !runsOwnStatement, facts, in: catalog)
  }

  func context(of event: TriggerEvent, isOfCondition: Bool) -> FunctionContext {
    if routines.author == .client { return FunctionContext(role: event.actionOwner) }
    // A function's SET CONSTRAINTS also fires the deferred triggers of statements that it has not written.
    let isDeferrable = event.trigger.deferral?.isDeferrable == true
    let isCalled = routines.author == .job || !runsOwnStatement && !isDeferrable
    let roles = CodeRoles(settings.role, isCalled: isCalled, facts, in: catalog)
    let authors = event.trigger.authors(on: event.table, isOfCondition: isOfCondition, in: catalog)
    return roles.context(as: roles.role(forCodeOf: authors, caller: event.actionOwner))
  }

  func context(of call: RoutineCall) -> FunctionContext {
    guard lowersCalls, let roles = codeRoles, let owner = catalog.tables[call.id]?.access.owner else {
      return call.caller
    }
    let role = roles.weaker(of: call.caller.role, and: owner)
    return role == call.caller.role ?? roleOfExpressions ? call.caller : roles.context(as: role)
  }
}
