import PostgresClient
import Runtime
import SessionState
import Synchronization
import Values

/// A replication connection on a thread of its own, since libpq blocks. It ends with its last reference.
final class PublisherLink: Sendable {
  private final class State: @unchecked Sendable {
    // `@unchecked`: only the thread uses the connection.
    var connection: PostgresConnection?
    let isAbandoned = Atomic(false)
  }

  private let state = State()
  private let thread: any BlockingWorker
  private let loop: any Loop

  /// libpq's own message would quote the string.
  static func target(of connection: String) throws(SQLError) -> PostgresConnection.Target {
    guard let target = try? PostgresConnection.Target(connectionString: connection) else {
      throw SQLError(
        .syntaxError, "invalid connection string syntax",
        hint: "Write keyword=value pairs or a postgresql:// address, as libpq takes them.")
    }
    return target
  }

  init(to connection: String, as name: String, _ runtime: Runtime) async throws(SQLError) {
    var target = try Self.target(of: connection)
    let defaults = [
      "fallback_application_name": name, "keepalives_idle": "30", "keepalives_interval": "10", "keepalives_count": "3",
    ]
    target.parameters.merge(defaults) { given, _ in given }
    target.parameters["replication"] = "database"
    (thread, loop) = (runtime.blocking.makeWorker(named: "subscription"), runtime.loops[0])
    try await onThread(or: "could not connect to the publisher") { [state, target] in
      state.connection = try PostgresConnection(target, timeoutSeconds: 15)
      state.connection?.isInterrupted = { [unowned state] in state.isAbandoned.load(ordering: .relaxed) }
    }
  }

  deinit { thread.submit(on: loop, { [state] in state.connection = nil }) { _ in } }

  /// A cancelled task does not wait for the thread, and cannot use the link again.
  /// - Parameter failure: what an error says first.
  func run<T: Sendable>(or failure: String, _ work: @escaping @Sendable (PostgresConnection) throws -> T)
    async throws(SQLError) -> T
  {
    try await onThread(or: failure) { [state] in
      guard let connection = state.connection else { throw PostgresError(message: "there is no connection") }
      defer { _ = connection.takeNotices() }
      return try work(connection)
    }
  }

  private func onThread<T: Sendable>(or failure: String, _ work: @escaping @Sendable () throws -> T)
    async throws(SQLError) -> T
  {
    let (results, continuation) = AsyncStream<Result<T, any Error>>.makeStream()
    thread.submit(on: loop, work) { continuation.yield($0) }
    for await result in results {
      switch result {
      case .success(let value): return value
      case .failure(let error as PostgresError):
        // What libpq says by itself has parts of the connection string. Only superusers see a detail.
        guard let code = error.sqlState else { throw SQLError("08006", failure, detail: error.message) }
        throw SQLError(SQLState(code: code), "\(failure): \(error.message)", detail: error.detail, hint: error.hint)
      case .failure(let error): throw error as? SQLError ?? SQLError(.internalError, "\(failure): \(error)")
      }
    }
    state.isAbandoned.store(true, ordering: .relaxed)
    throw RunningStatement.Reason.userRequest.error
  }
}
