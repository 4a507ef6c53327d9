import Keys
import Operations
import Schema
import SessionState
import Values

/// A worker's writes of its `SubscriptionProgress`. Each fails once another worker or a statement has taken the subscription.
final class ProgressRow {
  private let session: LocalSession
  private let id: UInt32
  private let revision: Int64
  private let worker: SessionStatus
  private(set) var isLost = false

  private static let table = SubscriptionProgress.table
  private static let noError = "error = NULL, error_detail = NULL, error_time = NULL"

  init(of subscription: TableID, revision: Int64, for worker: SessionStatus, _ session: LocalSession) {
    (id, self.revision, self.worker, self.session) = (subscription.rawValue, revision, worker, session)
  }

  /// Takes the subscription from any earlier worker.
  func claim() async throws(SQLError) {
    try await update("worker = \(worker.processID), worker_start = \(worker.start)", where: "revision = \(revision)")
  }

  /// Also waits for a commit of this worker whose outcome was unknown.
  /// - Returns: the stored position.
  @discardableResult
  func requireOwn() async throws(SQLError) -> StreamPosition { try await update("revision = \(revision)") }

  func read() async throws(SQLError) -> (position: StreamPosition, copies: [Int64: StreamPosition]) {
    let position = try await requireOwn()
    var copies: [Int64: StreamPosition] = [:]
    for row in try await session.run("SELECT number, lsn FROM \(Self.table) WHERE subscription = \(id) AND number > 0")
    {
      if case .int8(let number) = row[0] { copies[number] = StreamPosition(row[1]) }
    }
    return (position, copies)
  }

  /// - Parameter times: when the publisher has sent its last message, and when that has arrived.
  func store(
    _ position: StreamPosition, changeCount: Int, times: (sent: Int64, received: Int64)?, endsError: Bool
  ) async throws(SQLError) {
    func time(_ microseconds: Int64) -> String {
      "timestamptz '2000-01-01 00:00Z' + \(SQLText.literal("\(microseconds) microseconds"))::interval"
    }
    var assignments = ["lsn = '\(position)'", "changes = changes + \(changeCount)"]
    if let times { assignments += ["send_time = \(time(times.sent))", "receipt_time = \(time(times.received))"] }
    try await update((assignments + (endsError ? [Self.noError] : [])).commas)
  }

  /// In the transaction that has the tables' rows.
  func store(copies numbers: [Int64], at position: StreamPosition) async throws(SQLError) {
    try await requireOwn()
    let rows = numbers.map { "(\(id), \($0), '\(position)')" }
    try await session.run("INSERT INTO \(Self.table) (subscription, number, lsn) VALUES \(rows.commas)")
  }

  func store(warning: String?) async throws(SQLError) {
    try await session.run("BEGIN")
    try await requireOwn()
    try await session.run(
      """
      INSERT INTO \(Self.table) (subscription, number, error)
      VALUES (\(id), \(SubscriptionProgress.warningNumber), \(warning.map(SQLText.literal) ?? "NULL"))
      ON CONFLICT (subscription, number) DO UPDATE SET error = excluded.error; COMMIT
      """)
  }

  /// Within a transaction block. The texts are parameters, which neither a log nor `pg_stat_activity` shows.
  func store(_ error: StorableError, countedAs counter: SubscriptionProgress.Column?) async throws(SQLError) {
    try await update((["error_time = now()"] + (counter.map { ["\($0.rawValue) = \($0.rawValue) + 1"] } ?? [])).commas)
    let texts = [
      "\(error.message) (\(error.state.code))", [error.detail, error.hint].compactMap(\.self).joined(separator: " "),
    ]
    let statement = LocalSession.Statement(
      text:
        "UPDATE \(Self.table) SET error = $1, error_detail = nullif($2, '') WHERE subscription = \(id) AND number = 0",
      parameterTypes: [SQLType.text.oid, SQLType.text.oid])
    try await session.run(statement, texts.map { .text(ArraySlice($0.utf8)) })
  }

  func endError() async throws(SQLError) { try await update(Self.noError) }

  /// - Returns: the stored position.
  @discardableResult
  private func update(_ assignments: String, where condition: String? = nil) async throws(SQLError) -> StreamPosition {
    let own = condition ?? "worker = \(worker.processID) AND worker_start = \(worker.start)"
    let rows = try await session.run(
      "UPDATE \(Self.table) SET \(assignments) WHERE subscription = \(id) AND number = 0 AND \(own) RETURNING lsn")
    if let position = rows.first.flatMap({ StreamPosition($0[0]) }) { return position }
    isLost = true
    throw SQLError(.objectNotInPrerequisiteState, "the subscription has another worker or definition")
  }
}
