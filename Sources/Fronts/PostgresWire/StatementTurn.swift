import SQL

/// Tells which of a client's messages wait for admission: the first one of each statement.
struct StatementTurn {
  /// The message that waits. The machine has not seen it yet.
  var queued: FrontendMessage?
  /// Whether the statement whose messages are coming is admitted.
  var isAdmitted = false

  /// Nil for a message that goes on without admission.
  func subject(of message: FrontendMessage, in phase: ConnectionMachine.Phase) -> QueuedStatement? {
    guard !isAdmitted, phase.isBetweenStatements else { return nil }
    switch message {
    case .query(let sql), .request(.parse(_, let sql, _)): return .text(sql)
    case .request(.bind(let bind)): return .prepared(name: bind.statement)
    case .request(.execute(let portal, _)): return .portal(name: portal)
    default: return nil
    }
  }

  /// The machine has got this message.
  mutating func passed(_ message: FrontendMessage) {
    switch message {
    case .query, .sync, .request(.execute): isAdmitted = false
    default: break
    }
  }
}
