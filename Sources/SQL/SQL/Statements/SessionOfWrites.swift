import Executor
import Expressions
import Keys
import Operations
import Schema
import SessionState
import Values

/// Gives one attempt of a statement that changes rows its transaction, and runs its triggers.
final class SessionOfWrites: WritingSession, @unchecked Sendable {
  // `@unchecked`: it belongs to one statement, whose parts run one at a time.

  /// What the statement reads. A transaction that it begins takes its snapshot for these keys.
  enum Scope: Sendable {
    case nothing
    case keys(PlannedStatement, EvaluationContext)
    case everything
  }

  private let session: SQLSession
  private let caller: CallingStatement
  private let scope: Scope
  private let sink: any ResultSink
  private lazy var triggers = TriggerCalls(from: caller, in: session, sink: sink)

  init(_ session: SQLSession, for caller: CallingStatement, reading scope: Scope, sink: any ResultSink) {
    self.session = session
    self.caller = caller
    self.scope = scope
    self.sink = sink
  }

  func transaction() async throws(SQLError) -> any Transaction {
    try await session.beginWrites { [scope, catalog = caller.catalog] in
      if case .nothing = scope { return [] }
      guard case .keys(let planned, let evaluation) = scope, let catalog else { return [.everything] }
      return planned.keys(in: catalog, evaluation)
    }
  }

  func holds(_ event: TriggerEvent, beforeStatements: RowStoring?) async throws(SQLError) -> Bool {
    if event.trigger.condition == nil { return true }
    return try await triggers.holds(event, beforeStatements)
  }

  func fire(_ event: TriggerEvent, beforeStatements: RowStoring?) async throws(SQLError) -> Row? {
    try await triggers.fire(event, beforeStatements)
  }
}
