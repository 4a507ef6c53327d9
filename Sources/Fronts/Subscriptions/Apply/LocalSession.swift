import SessionRegistry
import SessionState
import Sessions
import Values

/// The worker's own session of this node. Cancelling the worker's task cancels its statement.
final class LocalSession {
  struct Statement: Hashable {
    var text: String
    var parameterTypes: [UInt32]
    var isRepeated = true
  }

  private let session: any Session
  private var prepared: [Statement: String] = [:]
  private var preparedBytes = 0

  private static let preparedMax = (count: 2_000, bytes: 1 << 20)

  /// They override those of the database and the role.
  static let settings = [
    "search_path": "pg_catalog", "session_replication_role": "replica", "statement_timeout": "0", "lock_timeout": "0",
    "transaction_timeout": "0", "default_transaction_isolation": "read committed",
    "default_transaction_read_only": "off", "client_encoding": "UTF8", "standard_conforming_strings": "on",
    "datestyle": "ISO", "intervalstyle": "postgres", "extra_float_digits": "3",
    "idle_session_timeout": "0", "idle_in_transaction_session_timeout": "0",
  ]

  init(_ session: any Session) { self.session = session }

  /// - Parameter input: yields the data of `COPY FROM STDIN`, and nil at its end.
  @discardableResult
  func run(_ sql: String, input: @escaping RowSink.Input = { nil }) async throws(SQLError) -> [Row] {
    try await call(RowSink(input: input)) { session, sink throws(SQLError) in
      try await session.simpleQuery(sql, sink: sink)
    }
  }

  /// Within a transaction block.
  @discardableResult
  func run(_ statement: Statement, _ fields: [Field]) async throws(SQLError) -> [Row] {
    var (values, formats): ([ArraySlice<UInt8>?], [DataFormat]) = ([], [])
    for field in fields {
      switch field {
      case .text(let bytes), .binary(let bytes): values.append(bytes)
      case .null, .unchanged: values.append(nil)
      }
      if case .binary = field { formats.append(.binary) } else { formats.append(.text) }
    }
    let name = try await name(of: statement)
    return try await call(RowSink()) { session, sink throws(SQLError) in
      try await session.bind(
        portal: "", statement: name, parameters: values, parameterFormats: formats, resultFormats: [])
      _ = try await session.execute(portal: "", maxRows: 0, syncFollows: false, sink: sink)
    }
  }

  private func name(of statement: Statement) async throws(SQLError) -> String {
    guard statement.isRepeated else {
      try await session.parse(name: "", sql: statement.text, parameterTypes: statement.parameterTypes)
      return ""
    }
    if let name = prepared[statement] { return name }
    if prepared.count >= Self.preparedMax.count || preparedBytes >= Self.preparedMax.bytes {
      for name in prepared.values { await session.close(statement: name) }
      (prepared, preparedBytes) = ([:], 0)
    }
    let name = "s\(prepared.count)"
    try await session.parse(name: name, sql: statement.text, parameterTypes: statement.parameterTypes)
    prepared[statement] = name
    preparedBytes += statement.text.utf8.count
    return name
  }

  private func call(_ sink: RowSink, _ body: (any Session, RowSink) async throws(SQLError) -> Void)
    async throws(SQLError)
    -> [Row]
  {
    if Task.isCancelled { throw RunningStatement.Reason.userRequest.error }
    let session = session
    let failure = await withTaskCancellationHandler { () async -> SQLError? in
      do throws(SQLError) { try await body(session, sink) } catch { return error }
      return nil
    } onCancel: {
      session.cancel()
    }
    _ = await session.ready()
    if let failure { throw failure }
    return sink.rows
  }
}
