import Node
import Operations
import Runtime
import Schema
import SessionState
import Sessions
import Synchronization
import Traces
import Values

extension NodeCore {
  /// Runs a statement as a client does, in a session of its own.
  /// - Parameter timeout: the session's `statement_timeout`.
  /// - Returns: its rows.
  package func run(_ sql: String, timeout: String, connection: Int32? = nil) async throws(SQLError) -> [Row] {
    let session = try await openSession(timeout: timeout, connection: connection)
    do throws(SQLError) {
      return try await session.run(sql)
    } catch {
      // The client disconnects. A block that failed behind a savepoint would keep its transaction open.
      await session.terminate()
      throw error
    }
  }

  /// - Parameter connection: a number that no other session has. With it the session knows its node, and so its region.
  package func openSession(timeout: String, database: String = "apus", tracer: Tracer? = nil, connection: Int32? = nil)
    async throws(SQLError)
    -> any Session
  {
    // One of its own: to the search for deadlocks, all transactions of a session are one.
    let processID =
      connection.map { Int32(identity.node.rawValue) << ProcessID.connectionBits | $0 }
      ?? Int32(truncatingIfNeeded: clock.now().rawValue & 0x7fff_ffff)
    var limits = Self.sessionLimits
    limits.tracer = tracer
    limits.logReplay = { [runtime] report in
      if report.outcome == .replayed { runtime.faults.probe("a transaction is replayed") }
      if report.outcome == .changedAnswer { runtime.faults.probe("a replay gets another answer") }
    }
    return try await SQLSessionFactory(dataPlane: gateway, runtime: runtime, scheduler: scheduler, limits: limits)
      .makeSession(
        for: .client("apus"), database: database, settings: [(name: "statement_timeout", value: timeout)],
        processID: processID,
        loop: runtime.loops[0])
  }

  func serveIndexShares() { Self.sessionLimits.serveIndexShares(on: gateway, runtime: runtime, scheduler: scheduler) }

  /// The few rows of a simulation take the ways of many.
  static var sessionLimits: SessionLimits {
    var limits = SessionLimits()
    limits.execution.queriedBatchRows = 8
    limits.execution.runBytesMax = 256
    return limits
  }
}

extension Session {
  /// - Returns: the rows of all statements.
  package func run(_ sql: String) async throws(SQLError) -> [Row] {
    let sink = RowSink()
    // As a connection does.
    _ = try await send(.query(sql), sink: sink, needsAdmission: true)
    return sink.rows
  }
}
