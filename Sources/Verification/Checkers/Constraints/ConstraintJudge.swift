import Synchronization

/// W-CONSTRAINTS: makes a schema from a seed, gives clients random scripts, and judges the answers. Each snapshot has to keep every
/// constraint (`LinkedTables`) and some sums (`Wallets`), whichever transactions have committed. So it needs no history.
package final class ConstraintJudge: Sendable {
  package struct Tally: Sendable {
    /// Scripts that ran to their end.
    package var finished = 0
    /// Scripts that a constraint stopped.
    package var refused = 0
    /// The first broken promises.
    package var problems: [String] = []
  }

  private let tables: LinkedTables
  private let wallets: Wallets
  private let state = Mutex(Tally())

  package static let clientCount = 10
  private static let problemsMax = 5
  /// No conflict and no fault explains these SQLSTATEs. The judge would check nothing if its statements were wrong.
  private static let unexplained = ["0A", "22", "26", "27", "34", "42", "P0", "XX"]

  /// - Parameter walletCount: a query reads in several batches from about 5,000 on.
  package init(seed: UInt64, walletCount: Int) {
    var random = SeededGenerator(seed: seed)
    // Without splits the schema is plain SQL, so PostgreSQL can show that the judge raises no false alarm.
    let maySplit = seed % 2 == 1
    tables = LinkedTables(maySplit: maySplit, &random)
    wallets = Wallets(count: walletCount, maySplit: maySplit, &random)
  }

  /// Removes the tables of an earlier run.
  package var removal: String {
    "DROP TABLE IF EXISTS \((tables.all.map(\.name) + [Wallets.name]).joined(separator: ", "))"
  }

  package var setup: [String] { tables.all.flatMap(\.definition) + wallets.definition }

  /// Statements for Apus that spread the tables of `setup` over two tablespaces.
  package func placements(in first: String, and second: String) -> [String] {
    tables.placements(in: first, and: second)
  }

  package var tally: Tally { state.withLock { $0 } }

  /// - Parameter client: below `clientCount`. Each has its own job.
  package func script(for client: Int, _ random: inout SeededGenerator) -> SessionScript {
    switch client {
    case 0: wallets.reader(&random)
    case 1: wallets.exchange(&random)
    case 2, 3: wallets.transfer(&random)
    default: tables.script(&random)
    }
  }

  /// Reads everything once more, and has the database check itself.
  package var lastScript: SessionScript {
    var script = SessionScript()
    script.add([tables.query], judgedBy: tables.violation)
    wallets.addAudit(to: &script)
    for table in tables.all { script.add("SELECT cardinality(apus_check('\(table.name)'))", expecting: [[0]]) }
    return script
  }

  /// - Parameters:
  ///   - answers: of the statements that have succeeded.
  ///   - failure: the server's error for the next one.
  package func judge(_ script: SessionScript, answers: [SessionScript.Rows], failure: (state: String, message: String)?)
  {
    var problem = script.problem(in: answers)
    let isRefused = failure?.state.hasPrefix("23") == true
    if let failure, isRefused && !script.mayViolate || Self.unexplained.contains(where: failure.state.hasPrefix) {
      let sent = script.statements.prefix(answers.count + 1).joined(separator: "; ")
      problem = problem ?? "error \(failure.state), \(failure.message), after: \(sent)"
    }
    state.withLock { tally in
      if answers.count == script.statements.count { tally.finished += 1 }
      if isRefused { tally.refused += 1 }
      if let problem, tally.problems.count < Self.problemsMax { tally.problems.append(problem) }
    }
  }
}
