import SessionState
import Values

/// What a client asks of its session.
package enum SessionRequest: Sendable {
  /// A simple query. The statements before one that fails take effect as PostgreSQL's manual says (55.2.2.1).
  case query(String)
  /// - Parameter syncFollows: whether the next message is known to be Sync. An Execute may then commit its implicit transaction.
  case extended(ExtendedRequest, syncFollows: Bool)
  /// Ends the implicit transaction of the requests since the last one.
  case sync
}

/// The requests of the extended query protocol that end with an answer of their own.
package enum ExtendedRequest: Hashable, Sendable {
  /// The session infers the type of a parameter whose OID is 0.
  case parse(name: String, sql: String, parameterTypes: [UInt32])
  case bind(BindRequest)
  case describe(Target)
  /// At most `maxRows` rows; 0 means all.
  case execute(portal: String, maxRows: Int)
  case close(Target)

  package enum Target: Hashable, Sendable {
    case statement(String)
    case portal(String)
  }
}

package struct BindRequest: Hashable, Sendable {
  package var portal: String
  package var statement: String
  /// None, one for all parameters, or one for each.
  package var parameterFormats: [DataFormat]
  /// Nil is NULL.
  package var parameters: [ArraySlice<UInt8>?]
  package var resultFormats: [DataFormat]

  package init(
    portal: String, statement: String, parameterFormats: [DataFormat], parameters: [ArraySlice<UInt8>?],
    resultFormats: [DataFormat]
  ) {
    self.portal = portal
    self.statement = statement
    self.parameterFormats = parameterFormats
    self.parameters = parameters
    self.resultFormats = resultFormats
  }
}

/// The end of a request that has succeeded.
package enum SessionReply: Sendable {
  case query
  case parse
  case bind
  case close
  case describeStatement(StatementDescription)
  /// Nil where the portal yields no rows.
  case describePortal([ResultColumn]?)
  case execute(ExecuteOutcome)
  case sync
}

package enum ExecuteOutcome: Sendable {
  /// The command tag, as `INSERT 0 1`.
  case complete(tag: String)
  case suspended
  case empty
}

package struct StatementDescription: Sendable {
  package var parameterTypes: [SQLType]
  /// Nil where the statement yields no rows.
  package var columns: [ResultColumn]?

  package init(parameterTypes: [SQLType], columns: [ResultColumn]?) {
    self.parameterTypes = parameterTypes
    self.columns = columns
  }
}

/// The sender of a session's requests.
package final class Requester: Sendable {
  package let sink: any ResultSink
  /// Whether its statements wait in their database's queue when the node is busy.
  let needsAdmission: Bool
  /// Gets the end of a request that has waited or failed, on the session's loop.
  package let resume: @Sendable (Result<SessionReply, SQLError>) -> Void

  package init(
    sink: any ResultSink, needsAdmission: Bool, resume: @escaping @Sendable (Result<SessionReply, SQLError>) -> Void
  ) {
    self.sink = sink
    self.needsAdmission = needsAdmission
    self.resume = resume
  }
}
