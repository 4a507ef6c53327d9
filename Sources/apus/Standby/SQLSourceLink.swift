import PostgresClient
import Runtime
import Standby
import Synchronization
import Values

/// Asks the source of a standby through its SQL port, so libpq's TLS and logins apply. It stays with the node that has answered last.
final class SQLSourceLink: SourceLink {
  /// Only the link's thread uses them.
  private final class Connections: @unchecked Sendable {
    var byHost: [Int: PostgresConnection] = [:]
    var preferred = 0
  }

  private typealias Waiter = CheckedContinuation<Result<[UInt8], SQLError>, Never>

  /// Resumes a caller once: with the answer, or when its task is cancelled.
  private final class Call: Sendable {
    private let state = Mutex<(waiter: Waiter?, isOver: Bool)>((nil, false))

    var isOver: Bool { state.withLock(\.isOver) }

    func begin(_ waiter: Waiter) {
      let wasOver = state.withLock { state in
        state.waiter = waiter
        return state.isOver
      }
      if wasOver { cancel() }
    }

    func cancel() { end(.failure(SQLError(.queryCanceled, "canceling statement due to user request"))) }

    func end(_ result: Result<[UInt8], SQLError>) {
      state.withLock { state in
        state.isOver = true
        return state.waiter.take()
      }?.resume(returning: result)
    }
  }

  private let targets: [PostgresConnection.Target]
  private let connections = Connections()
  private let worker: any BlockingWorker
  private let loop: any Loop

  private static let timeout = Duration.seconds(30)
  /// A machine that falls silent is given up within seconds. The node's environment may name a client certificate of its own cluster,
  /// which the source would refuse; libpq sends none where the file does not exist.
  private static let defaults = [
    "application_name": "apus standby", "connect_timeout": "3", "keepalives_idle": "2", "keepalives_interval": "1",
    "keepalives_count": "3", "tcp_user_timeout": "5000", "sslcert": "/dev/null/none",
  ]

  init(_ parameters: [String: String], runtime: Runtime) {
    let lists = ["host", "hostaddr", "port"].compactMap { name in
      parameters[name].map { (name, $0.split(separator: ",", omittingEmptySubsequences: false)) }
    }
    targets = (0..<lists.reduce(1) { max($0, $1.1.count) }).map { place in
      var target = PostgresConnection.Target()
      target.parameters = parameters.merging(Self.defaults) { given, _ in given }
      for (name, values) in lists { target.parameters[name] = String(values[min(place, values.count - 1)]) }
      return target
    }
    (worker, loop) = (runtime.blocking.makeWorker(named: "standby"), runtime.loops[0])
  }

  deinit { worker.shutdown() }

  func ask(_ request: [UInt8]) async throws(SQLError) -> [UInt8] {
    let call = Call()
    return try await withTaskCancellationHandler {
      await withCheckedContinuation { waiter in
        call.begin(waiter)
        worker.submit(on: loop, { call.end(self.answer(to: request, for: call)) }, completion: { _ in })
      }
    } onCancel: {
      call.cancel()
    }.get()
  }

  /// Asks one node after the other. The error of one that has answered says more than that of one that is down.
  private func answer(to request: [UInt8], for call: Call) -> Result<[UInt8], SQLError> {
    var failure = SQLError(.cannotConnectNow, "the source does not answer")
    for place in targets.indices.map({ ($0 + connections.preferred) % targets.count }) where !call.isOver {
      do throws(PostgresError) {
        let answer = try connection(to: place).call("apus_standby", request, timeout: Self.timeout)
        connections.preferred = place
        return .success(answer)
      } catch {
        if connections.byHost[place]?.isUsable == false { connections.byHost[place] = nil }
        if let code = error.sqlState {
          failure = SQLError(SQLState(code: code), error.message, detail: error.detail, hint: error.hint)
        } else if failure.state == .cannotConnectNow {
          failure.message = "the source does not answer: \(error.message.prefix { $0 != "\n" })"
        }
      }
    }
    return .failure(failure)
  }

  private func connection(to place: Int) throws(PostgresError) -> PostgresConnection {
    if let known = connections.byHost[place] { return known }
    let made = try PostgresConnection(targets[place])
    try made.execute("SET statement_timeout = 0; SET default_transaction_read_only = off", timeout: Self.timeout)
    connections.byHost[place] = made
    return made
  }
}
