import Checkers
import PostgresClient

/// W-CONSTRAINTS: clients run the scripts of a `ConstraintJudge` on real nodes.
final class LiveConstraintWorkload: Sendable {
  private let seed: UInt64
  private let judge: ConstraintJudge

  init(seed: UInt64) {
    self.seed = seed
    judge = ConstraintJudge(seed: seed, walletCount: 6_000)
  }

  var schema: [String] { [judge.removal] + judge.setup }

  @Sendable func run(_ client: WorkloadClient, in run: WorkloadRun) {
    var random = SeededGenerator(seed: seed &* 1_000 &+ UInt64(client.number))
    while !run.isStopping {
      let script = judge.script(for: client.number % ConstraintJudge.clientCount, &random)
      let (results, error) = client.execute(inOrder: script.statements)
      let failure = error.flatMap { error in error.sqlState.map { (state: $0, message: error.message) } }
      judge.judge(script, answers: results.map(Self.rows), failure: failure)
      run.think()
    }
  }

  func check(_ connection: PostgresConnection) throws {
    let script = judge.lastScript
    let results = try script.statements.map { try connection.execute($0, timeout: .seconds(60)) }
    judge.judge(script, answers: results.map(Self.rows), failure: nil)
  }

  private static func rows(of result: PostgresResult) -> SessionScript.Rows {
    result.rows.map { row in row.map { $0.flatMap { Int($0) } } }
  }

  func report(into report: inout WorkloadReport) {
    let tally = judge.tally
    report.summaries.append("constraints: \(tally.finished) scripts finished, \(tally.refused) refused by a constraint")
    report.problems += tally.problems
  }
}
