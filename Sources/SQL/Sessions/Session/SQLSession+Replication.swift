import Executor
import Keys
import Plan
import Runtime
import Schema
import SessionState
import SystemCatalog
import Values

/// The session's way to the `ReplicationPlane`.
extension SQLSession {
  /// Whether a text is a command of the replication protocol, and no SQL.
  func isReplicationCommand(_ text: String) -> Bool {
    facts.isForReplication && limits.replication?.isCommand(text) == true
  }

  func runReplicationCommand(_ text: String, sink: any ResultSink) throws(SQLError) -> Wait? {
    guard let plane = limits.replication else { return nil }
    if transaction?.phase == .failed { throw Self.abortedTransaction }
    let caller = replicationCaller()
    usesSlots = true
    return Wait { () throws(SQLError) in
      sink.complete(tag: try await plane.run(command: text, for: caller, sink: sink))
      return nil
    }
  }

  /// - Parameter make: turns one of the function's values into a row.
  func rows(
    of function: ReplicationFunction, _ routine: RoutineCall, _ arguments: Row, _ make: @escaping (Datum) -> Row
  ) async throws(SQLError) -> KeptRows {
    if let remoteSession { throw remoteSession.decline() }
    recording.stop(.sideEffect)
    let caller = replicationCaller()
    let results = Results(of: routine, caller.limits, make)
    if routine.function.isStrict, arguments.contains(where: \.isNull) {
      return .memory(routine.function.returnsSet ? [] : [make(.null)])
    }
    switch function {
    case .publishedTables where facts.dialect >= .postgres18:
      guard case .array(let list) = arguments[0] else { break }
      let names = list.elements.map { if case .text(let name) = $0 { name } else { "" } }
      try await results.append(try ReplicationCatalog.tables(ofPublications: names, in: catalog))
    case .publishedTables:
      guard case .text(let name) = arguments[0] else { break }
      try await results.append(try ReplicationCatalog.tables(ofPublication: name, in: catalog))
    case .emit:
      let database = facts.databaseObject(in: catalog)
      guard let message = LogicalMessage([.oid(database.id.rawValue)] + arguments), let plane = limits.replication
      else {
        throw .unsupported("a logical message without a cluster")
      }
      if message.isTransactional || settings.isOnStandby { try requireWritable("pg_logical_emit_message()") }
      let table = try await LogicalMessage.table(of: database.tablespace, in: dataPlane)
      if message.isTransactional {
        let data = try beginData()
        try await message.write(to: table, in: data, deadline: statementDeadline())
        // The message gets its position at the commit, which lies behind this one.
        return .memory([make(StreamPosition(data.id.start.rawValue & ~0xfff).datum)])
      }
      try await message.commit(to: table, in: dataPlane, deadline: statementDeadline())
      try await plane.call(.position, [], for: caller, yield: results.append)
    case .position, .insertPosition, .flushPosition:
      guard let plane = limits.replication else {
        return .memory([make(StreamPosition(after: HybridTime(microseconds: clock.wallMicroseconds())).datum)])
      }
      try await plane.call(function, arguments, for: caller, yield: results.append)
    case .create, .drop, .advance, .get, .peek, .getBinary, .peekBinary:
      guard rights(in: routine.caller).replicates else {
        throw .denied("must be superuser or replication role to use replication slots")
      }
      guard let plane = limits.replication else { throw .unsupported("a replication slot without a cluster") }
      usesSlots = true
      try await plane.call(function, arguments, for: caller, yield: results.append)
    }
    return try await results.finish()
  }

  private func replicationCaller() -> ReplicationCaller {
    ReplicationCaller(
      facts: facts, status: activity.status, settings: settings, limits: executor(parameters: []).limits,
      registry: registry,
      loop: loop, queryLoop: queryLoop, isInBlock: transaction?.phase == .block,
      importSnapshot: { text throws(SQLError) in try await self.importSnapshot(text) })
  }
}

/// Keeps the rows of a `ReplicationFunction`.
private final class Results: @unchecked Sendable {
  // `@unchecked`: the session waits for the one task that appends.
  private var keeper: RowKeeper
  private let fields: [RecordValue.Field]
  private let make: (Datum) -> Row

  init(of routine: RoutineCall, _ limits: ExecutionLimits, _ make: @escaping (Datum) -> Row) {
    keeper = RowKeeper("The result of function \(routine.function.name)", limits)
    fields = routine.function.columns.map { RecordValue.Field(name: $0.name, type: $0.type) }
    self.make = make
  }

  @Sendable func append(_ rows: [Row]) async throws(SQLError) {
    try await keeper.append(rows.map { make(fields.count > 1 ? .record(RecordValue($0, fields: fields)) : $0[0]) })
  }

  func finish() async throws(SQLError) -> KeptRows { try await keeper.finish() }
}
