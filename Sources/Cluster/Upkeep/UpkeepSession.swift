import Keys
import Node
import Runtime
import Schema
import SessionRegistry
import SessionState
import Sessions
import Values

/// A session that the node has opened itself. Cancelling the task cancels its statement.
package struct UpkeepSession: Sendable {
  package let session: SQLSession
  package let processID: Int32

  /// For the node's own statements. They override those of the database and the role.
  package static let settings = [
    "statement_timeout": "0", "lock_timeout": "5s", "transaction_timeout": "0", "client_encoding": "UTF8",
    "default_transaction_isolation": "read committed", "default_transaction_read_only": "off",
    "standard_conforming_strings": "on",
    "apus.read_time": "", "apus.read_staleness": "0", "apus.home_region_only": "off",
    "session_replication_role": "origin",
  ]

  @discardableResult
  package func run(_ sql: String, sink: RowSink = RowSink()) async throws(SQLError) -> [Row] {
    if Task.isCancelled { throw RunningStatement.Reason.userRequest.error }
    let failure = await withTaskCancellationHandler { () async -> SQLError? in
      do throws(SQLError) { try await session.simpleQuery(sql, sink: sink) } catch { return error }
      return nil
    } onCancel: {
      session.abandon()
    }
    _ = await session.ready()
    if let failure { throw failure }
    return sink.rows
  }
}

extension Upkeep {
  /// - Parameter number: sessions with the same one share an event loop.
  package func withSession<Value: Sendable>(
    of user: String, in database: String, named name: String, settings: [String: String], number: Int,
    author: StatementAuthor, expiring table: TableID? = nil,
    _ body: (UpkeepSession) async throws(SQLError) -> Value
  ) async throws(SQLError) -> Value {
    guard let (processID, release) = reserve() else {
      throw SQLError(.insufficientResources, "the node has too many sessions")
    }
    defer { release() }
    let loops = node.runtime.loops
    var factory = sessions
    factory.expiringTable = table
    let made = try await factory.makeSession(
      for: Principal(user: user, author: author, token: .none), database: database,
      settings: settings.sorted(by: <).map { ($0, $1) } + [("application_name", name)],
      processID: processID, loop: loops[abs(number % loops.count)])
    guard let session = made as? SQLSession else { preconditionFailure("the factory makes no other sessions") }
    var client = SessionClient(address: nil) { _ in session.abandon() }
    client.isUpkeep = author == .apus
    await session.attach(client)
    let result: Result<Value, SQLError>
    do throws(SQLError) {
      result = .success(try await body(UpkeepSession(session: session, processID: processID)))
    } catch { result = .failure(error) }
    // This task may be cancelled, and the rollback has to reach the tablets.
    await loops[0].spawn { await session.terminate() }.value
    return try result.get()
  }
}

extension Datum {
  package var flag: Bool? { if case .bool(let value) = self { value } else { nil } }
  package var count: Int? { if case .int8(let value) = self { Int(value) } else { nil } }
  /// Empty for NULL.
  package var string: String { if case .text(let value) = self { value } else { "" } }
}

extension SQLError {
  /// As `ScheduleReport.error` has it.
  package var reported: String {
    "\(state.code) \(message.prefix(1_000))" + (hint.map { ". \($0.prefix(1_000))" } ?? "")
  }

  /// Whether a conflict or the state of the cluster has caused it, and not the statement.
  package var isPassing: Bool {
    if isRaised { return false }
    return ["40", "08", "57P03", "58", "53000", "53100", "72"].contains { state.code.hasPrefix($0) }
      || cause == .clockSkew
  }

  /// Whether another transaction has won against this one.
  package var isConflict: Bool { !isRaised && ["40001", "40P01"].contains(state.code) }
}
