import Executor
import Operations
import Plan
import Runtime
import Schema
import SessionRegistry
import SessionState
import Values

/// What sessions ask of the node's service for logical replication.
package protocol ReplicationPlane: Sendable {
  /// Runs a function about slots or positions.
  /// - Parameter yield: takes the values of its rows.
  func call(
    _ function: ReplicationFunction, _ arguments: Row, for caller: ReplicationCaller,
    yield: @escaping @Sendable ([Row]) async throws(SQLError) -> Void
  ) async throws(SQLError)

  /// Whether a text is a command of the replication protocol, and not SQL.
  func isCommand(_ text: String) -> Bool

  /// Runs such a command, and yields all but its last tag to the sink.
  /// - Returns: that tag.
  func run(command: String, for caller: ReplicationCaller, sink: any ResultSink) async throws(SQLError) -> String

  /// Drops the temporary slots of a session that ends.
  func end(_ session: SessionStatus) async
}

/// The session as that service sees it during one call.
package struct ReplicationCaller: Sendable {
  package var facts: SessionFacts
  package var status: SessionStatus
  package var settings: Settings
  package var limits: ExecutionLimits
  package var registry: SessionRegistry
  package var loop: any Loop
  package var queryLoop: any Loop
  package var isInBlock: Bool
  /// Has the session's transaction read at an exported snapshot.
  package var importSnapshot: @Sendable (String) async throws(SQLError) -> Void
}

/// A sink whose client can send while it receives (`CopyBoth`). Two tasks may use it, of which only one calls `send`.
package protocol DuplexSink: ResultSink {
  func duplexBegin() async throws(SQLError)
  /// Waits while the client does not keep up.
  func send(_ messages: [[UInt8]]) async throws(SQLError)
  /// Never waits.
  func post(_ message: [UInt8]) async
  /// What the client has sent since the last call, without the bounds of its messages. Never waits.
  /// - Returns: also whether the client has ended its half. `copyOutEnd` ends the other one.
  func received() async throws(SQLError) -> (bytes: [UInt8], isDone: Bool)
}
