import PostgresClient
import Runtime
import Standby
import Subscriptions
import Synchronization
import Values

/// Asks the source of a standby through its SQL port, so libpq's TLS and logins apply. It stays with the node that has answered last.
final class SQLSourceLink: SourceLink {
  private let targets: [PostgresConnection.Target]
  private let runtime: Runtime
  /// By the places of the targets.
  private let state = Mutex<(links: [Int: ServerLink], preferred: Int)>(([:], 0))

  private static let timeout = Duration.seconds(30)
  /// A machine that falls silent is given up within seconds.
  private static let defaults = [
    "application_name": "apus standby", "connect_timeout": "3", "keepalives_idle": "2", "keepalives_interval": "1",
    "keepalives_count": "3", "tcp_user_timeout": "5000",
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
    self.runtime = runtime
  }

  /// Asks one node after the other. The error of one that has answered says more than that of one that is down.
  func ask(_ request: [UInt8]) async throws(SQLError) -> [UInt8] {
    var failure = SQLError(.cannotConnectNow, "the source does not answer")
    let preferred = state.withLock(\.preferred)
    for place in targets.indices.map({ ($0 + preferred) % targets.count }) {
      do {
        let answer = try await link(to: place).run { try $0.call("apus_standby", request, timeout: Self.timeout) }
        state.withLock { $0.preferred = place }
        return answer
      } catch let error as PostgresError {
        if let code = error.sqlState {
          failure = .ofSource(SQLState(code: code), error.message, detail: error.detail, hint: error.hint)
        } else if failure.state == .cannotConnectNow {
          failure.message = "the source does not answer: \(error.message.prefix { $0 != "\n" })"
        }
      } catch {
        throw SQLError(.queryCanceled, "canceling statement due to user request")
      }
    }
    throw failure
  }

  private func link(to place: Int) async throws -> ServerLink {
    if let known = state.withLock({ $0.links[place] }), known.isUsable { return known }
    let made = try await ServerLink(to: targets[place], named: "standby", runtime)
    _ = try await made.run {
      try $0.execute("SET statement_timeout = 0; SET default_transaction_read_only = off", timeout: Self.timeout)
    }
    state.withLock { $0.links[place] = made }
    return made
  }
}
