import Checkers
import PostgresClient
import RedisClient
import Synchronization

/// Transfers between Redis counters by `MULTI`, each with an entry in a list: every one is whole, and happens once.
final class MultiWorkload: Sendable {
  private let accounts: [String]
  private let list: String
  private let seed: UInt64
  private let ledger = Mutex(TransferLedger())
  private let problems = Mutex<[String]>([])

  /// - Parameter prefix: of its keys.
  init(seed: UInt64, prefix: String) {
    self.seed = seed
    (accounts, list) = ((0..<TransferLedger.accountCount).map { "\(prefix)account:\($0)" }, "\(prefix)transfers")
  }

  private static func numbers(_ value: RedisValue?) -> [Int] {
    (value?.items ?? []).map { $0.text.flatMap { Int($0) } ?? 0 }
  }

  @Sendable func run(_ own: WorkloadClient, in run: WorkloadRun) {
    var generator = SeededGenerator(seed: seed &+ UInt64(own.number) &* 1_000_003)
    let client = RedisWorkloadClient(number: own.number, run: run)
    while !run.isStopping {
      let (from, to) = (Int.random(in: 0..<3, using: &generator), Int.random(in: 3..<6, using: &generator))
      let number = ledger.withLock { $0.begin(from: from, to: to) }
      switch client.send([
        ["MULTI"], ["DECR", accounts[from]], ["RPUSH", list, "\(number)"], ["INCR", accounts[to]], ["EXEC"],
      ]) {
      case .done: ledger.withLock { $0.end(number, as: .acknowledged) }
      case .refused: ledger.withLock { $0.end(number, as: .refused) }
      case .unknown: break
      }
      if case .done(let all) = client.send([["MGET"] + accounts]) {
        ledger.withLock { $0.saw(balances: Self.numbers(all)) }
      }
      run.think()
    }
  }

  func check(at target: PostgresConnection.Target) throws {
    let connection = try RedisWorkloadClient.connect(to: target, timeoutSeconds: 60)
    let reply = try connection.pipeline([["MULTI"], ["LRANGE", list, "0", "-1"], ["MGET"] + accounts, ["EXEC"]])[3]
    let (listed, balances) = (Self.numbers(reply.items?.first), Self.numbers(reply.items?.last))
    let found = reply.items == nil ? ["\(reply)"] : ledger.withLock { $0.problems(listed: listed, balances: balances) }
    problems.withLock { $0 += found.map { "multi, on port \(target.port): \($0)" } }
  }

  func report(into report: inout WorkloadReport) {
    let (count, unknown) = ledger.withLock { $0.tally }
    report.summaries.append("multi: \(count) transfers, \(unknown) unknown")
    report.problems += problems.withLock { $0 }
  }
}
