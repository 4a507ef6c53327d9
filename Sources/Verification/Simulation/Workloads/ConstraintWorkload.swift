import CatalogChanges
import Checkers
import Node
import Schema
import Sessions
import Synchronization
import Values

/// W-CONSTRAINTS: clients run the scripts of a `ConstraintJudge`, each in a session of its own.
package final class ConstraintWorkload: Workload {
  package let tables: [NewTable] = []
  /// One transaction makes all tables.
  package var setup: [String] {
    let placements = isRegional ? judge.placements(in: Places.names[0], and: Places.names[1]) : []
    return (isRegional ? Places.definitions : []) + [(judge.setup + placements).joined(separator: "; ")]
  }
  private let isRegional: Bool
  package let clientCount = ConstraintJudge.clientCount
  private let scriptsPerClient: Int
  private let judge: ConstraintJudge

  private struct State {
    var operations = 0
    var unknown = 0
  }
  private let state = Mutex(State())

  package init(scale: Int, seed: UInt64) {
    scriptsPerClient = 8 * scale
    isRegional = seed % 3 == 2
    judge = ConstraintJudge(seed: seed, walletCount: 40)
  }

  package func run(_ client: SimulatedClient) async {
    var random = SeededGenerator(seed: client.random(below: .max))
    for _ in 0..<scriptsPerClient {
      await client.think(maxNanoseconds: client.oneIn(8) ? 1_500_000_000 : 20_000_000)
      let script = judge.script(for: client.number, &random)
      let reply = await client.ask(timeoutNanoseconds: 20_000_000_000) { [judge] core throws(SQLError) in
        try await Self.run(script, at: core, before: judge)
      }
      state.withLock { state in
        state.operations += 1
        if case .unknown = reply { state.unknown += 1 }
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
    try cluster.run(on: cluster.members[0]) { [judge] in try await Self.run(judge.lastScript, at: $0, before: judge) }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    judge.tally.problems.first.map { "\($0)\nin the schema: \(setup.joined(separator: "; "))" }
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
