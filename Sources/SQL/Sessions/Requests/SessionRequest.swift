import Operations
import SessionState
import Values

/// What a client asks of its session.
package enum SessionRequest: Hashable, Sendable {
  /// A simple query. The statements before one that fails take effect as PostgreSQL's manual says (55.2.2.1).
  case query(String)
  /// The session infers the type of a parameter whose OID is 0.
  case parse(name: String, sql: String, parameterTypes: [UInt32])
  case bind(BindRequest)
  case describeStatement(String)
  case describePortal(String)
  /// - Parameters:
  ///   - maxRows: 0 means all.
  ///   - syncFollows: whether the next message is known to be Sync. The statement may then commit its implicit transaction.
  case execute(portal: String, maxRows: Int, syncFollows: Bool)
  case closeStatement(String)
  case closePortal(String)
  /// Ends the implicit transaction of the requests since the last one.
  case sync
  indirect case functionCall(FunctionCallRequest)
}

package struct FunctionCallRequest: Hashable, Sendable {
  /// Its OID.
  package var function: UInt32
  /// None, one for all arguments, or one for each.
  package var argumentFormats: [DataFormat]
  /// Nil is NULL.
  package var arguments: [ArraySlice<UInt8>?]
  package var resultFormat: DataFormat

  package init(
    function: UInt32, argumentFormats: [DataFormat], arguments: [ArraySlice<UInt8>?], resultFormat: DataFormat
  ) {
    self.function = function
    self.argumentFormats = argumentFormats
    self.arguments = arguments
    self.resultFormat = resultFormat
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
  /// Nil is NULL.
  case functionCall([UInt8]?)
}

package enum ExecuteOutcome: Equatable, Sendable {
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
  /// Counts the round trips of its statements. The session takes no samples of them then.
  let roundTrips: RoundTripMeter?
  /// Gets the end of a request that has waited or failed, on the session's loop.
  package let resume: @Sendable (Result<SessionReply, SQLError>) -> Void

  package init(
    sink: any ResultSink, needsAdmission: Bool, roundTrips: RoundTripMeter? = nil,
    resume: @escaping @Sendable (Result<SessionReply, SQLError>) -> Void
  ) {
    self.sink = sink
    self.needsAdmission = needsAdmission
    self.roundTrips = roundTrips
    self.resume = resume
  }
}
