import PostgresClient
import Runtime
import Synchronization

/// A node's connection to a server outside of its cluster. It has a thread of its own, since libpq blocks, and ends with its last reference.
package final class ServerLink: Sendable {
  private final class State: @unchecked Sendable {
    // `@unchecked`: only the thread uses the connection.
    var connection: PostgresConnection?
    let isUsable = Atomic(true)
  }

  private final class Call: Sendable {
    let isCancelled = Atomic(false)
  }

  private let state = State()
  private let thread: any BlockingWorker
  private let loop: any Loop

  /// The node's environment may name a client certificate of its own cluster. The server has no business with that, and would refuse it.
  /// libpq sends none where the file does not exist.
  private static let withoutCertificate = ["sslcert": "/dev/null/none"]

  /// Connects.
  /// - Parameter name: of its thread.
  /// - Throws: as `run`.
  package init(to given: PostgresConnection.Target, named name: String, _ runtime: Runtime) async throws {
    var target = given
    target.parameters.merge(Self.withoutCertificate) { own, _ in own }
    (thread, loop) = (runtime.blocking.makeWorker(named: name), runtime.loops[0])
    try await onThread { [state, target] _ in state.connection = try PostgresConnection(target) }
  }

  deinit {
    thread.submit(on: loop, { [state] in state.connection = nil }) { _ in }
    thread.shutdown()
  }

  /// False once the connection is lost, or a call was cancelled: the request to cancel may still reach a later statement.
  package var isUsable: Bool { state.isUsable.load(ordering: .relaxed) }

  /// Runs work on the thread, after that of earlier calls. A cancelled task does not wait for it.
  /// - Throws: what the work throws, or `CancellationError`.
  package func run<T: Sendable>(_ work: @escaping @Sendable (PostgresConnection) throws -> T) async throws -> T {
    try await onThread { [state] call in
      guard let connection = state.connection else { throw PostgresError(message: "there is no connection") }
      connection.isInterrupted = { call.isCancelled.load(ordering: .relaxed) }
      defer {
        _ = connection.takeNotices()
        if !connection.isUsable { state.isUsable.store(false, ordering: .relaxed) }
      }
      return try work(connection)
    }
  }

  private func onThread<T: Sendable>(_ work: @escaping @Sendable (Call) throws -> T) async throws -> T {
    let (call, (results, continuation)) = (Call(), AsyncStream<Result<T, any Error>>.makeStream())
    thread.submit(on: loop) {
      if call.isCancelled.load(ordering: .relaxed) { throw CancellationError() }
      return try work(call)
    } completion: {
      continuation.yield($0)
    }
    for await result in results { return try result.get() }
    call.isCancelled.store(true, ordering: .relaxed)
    state.isUsable.store(false, ordering: .relaxed)
    throw CancellationError()
  }
}
