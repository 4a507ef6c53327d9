import Executor
import SessionState
import Syntax
import Values

/// The query of a materialized view runs as the view's owner, in the session of another role. So does the code for which `CodeRoles` has
/// chosen a role. It must leave nothing behind that the session's role would later run, or find in the place of its own objects.
/// PostgreSQL calls that a security-restricted operation.
struct RestrictedOperation {
  private let settings: Settings
  private let deferredCount: Int
  private let wasRestricted: Bool

  init(in session: isolated SQLSession) {
    settings = session.settings
    deferredCount = session.transaction?.deferred?.events.addedCount ?? 0
    wasRestricted = exchange(&session.routines.isRestricted, with: true)
  }

  /// A deferred trigger would run at the commit, as the session's role.
  func requireNothingDeferred(in session: isolated SQLSession) throws(SQLError) {
    if session.transaction?.deferred?.events.addedCount ?? 0 > deferredCount {
      throw Self.refusal("fire deferred trigger")
    }
  }

  func end(in session: isolated SQLSession) {
    session.routines.isRestricted = wasRestricted
    session.settings.restore(settings)
    session.publishedSettings.current = session.settings
  }

  /// - Throws: 42501 for a statement that changes the session.
  static func admit(_ statement: StatementSyntax) throws(SQLError) {
    switch statement {
    case .prepare: throw refusal("execute PREPARE")
    case .deallocate: throw refusal("execute DEALLOCATE")
    case .discard: throw refusal("execute DISCARD")
    case .listen: throw refusal("execute LISTEN")
    case .unlisten: throw refusal("execute UNLISTEN")
    case .closeCursor: throw refusal("execute CLOSE")
    case .declareCursor(let cursor) where cursor.isHeld: throw refusal("create a cursor WITH HOLD")
    default: break
    }
  }

  static func refusal(_ action: String) -> SQLError {
    SQLError(.insufficientPrivilege, "cannot \(action) within security-restricted operation")
  }
}
