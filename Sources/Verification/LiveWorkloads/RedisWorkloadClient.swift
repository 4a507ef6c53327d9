import Foundation
import PostgresClient
import RedisClient

/// One client of a workload on keys: a connection to one of the nodes, and another node's when that one fails.
final class RedisWorkloadClient {
  enum Outcome {
    /// The reply to the last command.
    case done(RedisValue)
    /// It did not happen.
    case refused
    /// It may have happened, may still, or never will.
    case unknown
  }

  private let number: Int
  private let run: WorkloadRun
  private var connection: RedisConnection?
  private var next: Int
  private var answers = 0

  init(number: Int, run: WorkloadRun) { (self.number, self.run, next) = (number, run, number) }

  /// The port is where the cluster's scripts put it.
  static func connect(to target: PostgresConnection.Target, timeoutSeconds: Int) throws -> RedisConnection {
    let host = target.host.isEmpty ? target.resolved.host : target.host
    return try RedisConnection(
      host: host, port: target.port + RedisConnection.portOffset, timeoutSeconds: timeoutSeconds)
  }

  /// Only the last command may change something.
  func send(_ commands: [[String]]) -> Outcome {
    let (targets, began) = (run.options.targets, run.now)
    let seconds = Int(run.options.statementTimeout.components.seconds)
    connection = connection ?? (try? Self.connect(to: targets[next % targets.count], timeoutSeconds: seconds))
    guard let connection else { return giveUp("no answer", .refused) }
    guard let reply = try? connection.pipeline(commands).last else { return giveUp("no answer", .unknown) }
    if let code = reply.errorCode { return giveUp(code, code == "UNKNOWN" ? .unknown : .refused) }
    run.succeeded(client: number, since: began)
    answers += 1
    // Nodes that come back are used again.
    if answers % 100 == 0 { (self.connection, next) = (nil, next + 1) }
    return .done(reply)
  }

  private func giveUp(_ code: String, _ outcome: Outcome) -> Outcome {
    run.failed(with: code)
    (connection, next) = (nil, next + 1)
    usleep(20_000)
    return outcome
  }
}
