import CatalogChanges
import Checkers
import Node
import SQL
import Schema
import Synchronization
import Values

/// W-CONSTRAINTS: clients run the scripts of a `ConstraintJudge`, each in a session of its own.
package final class ConstraintWorkload: Workload {
  package let tables: [NewTable] = []
  package let clientCount = ConstraintJudge.clientCount
  private let scriptsPerClient: Int

  private struct State {
    /// Nil until its tables are there.
    var judge: ConstraintJudge?
    var setupFailure: String?
    var operations = 0
    var unknown = 0
  }
  private let state = Mutex(State())

  package init(scale: Int) { scriptsPerClient = 8 * scale }

  package func run(_ client: SimulatedClient) async {
    let seed = client.random(below: .max)
    // Faults last as long as clients run, and some seeds' faults end every long transaction. So the setup's attempts are few.
    let attempts = client.number == 0 ? 20 : 1_000
    for _ in 0..<attempts where state.withLock({ $0.judge == nil && $0.setupFailure == nil }) {
      if client.number == 0 { await setUp(ConstraintJudge(seed: seed, walletCount: 40), client) }
      await client.think(maxNanoseconds: 200_000_000)
    }
    guard let judge = state.withLock({ $0.judge }) else { return }
    var random = SeededGenerator(seed: seed)
    for _ in 0..<scriptsPerClient {
      await client.think(maxNanoseconds: client.oneIn(8) ? 1_500_000_000 : 20_000_000)
      let script = judge.script(for: client.number, &random)
      let reply = await client.ask(patienceNanoseconds: 20_000_000_000) { core throws(SQLError) in
        try await Self.run(script, at: core, before: judge)
      }
      state.withLock { state in
        state.operations += 1
        if case .unknown = reply { state.unknown += 1 }
      }
    }
  }

  /// One transaction makes all tables.
  private func setUp(_ judge: ConstraintJudge, _ client: SimulatedClient) async {
    let reply = await client.ask(patienceNanoseconds: 30_000_000_000) { core throws(SQLError) in
      try await core.run(judge.setup.joined(separator: "; "), timeout: "15s")
    }
    state.withLock { state in
      switch reply {
      case .answer: state.judge = judge
      case .refused(let error) where error.state == .duplicateTable: state.judge = judge
      case .refused(let error) where ["0A", "42", "XX"].contains(error.state.code.prefix(2)):
        state.setupFailure = "the schema is refused with \(error.state.code): \(error.message)"
      case .refused, .unknown, .notSent: break
      }
    }
  }

  private static func run(_ script: SessionScript, at core: NodeCore, before judge: ConstraintJudge)
    async throws(SQLError)
  {
    let session = try await core.openSession(timeout: "15s")
    var answers: [SessionScript.Rows] = []
    var failure: SQLError?
    do throws(SQLError) {
      for sql in script.statements {
        answers.append(try await session.run(sql).map { row in row.map { $0.integer.map { Int($0) } } })
      }
    } catch {
      failure = error
    }
    judge.judge(script, answers: answers, failure: failure.map { ($0.state.code, $0.message) })
    await session.terminate()
    if let failure { throw failure }
  }

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    guard let judge = state.withLock({ $0.judge }) else { return }
    try cluster.run(on: cluster.members[0]) { try await Self.run(judge.lastScript, at: $0, before: judge) }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    state.withLock { state in
      guard let judge = state.judge else { return state.setupFailure }
      return judge.tally.problems.first.map { "\($0)\nin the schema: \(judge.setup.joined(separator: ";\n"))" }
    }
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
