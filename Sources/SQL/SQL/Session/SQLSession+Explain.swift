import Executor
import Explain
import Plan
import Schema
import Synchronization
import Values

extension SQLSession {
  /// The rows of EXPLAIN. With ANALYZE the statement runs, and what it yields is only counted.
  func explain(_ plan: ExplainPlan, _ execution: Execution, sink: any ResultSink) async throws(SQLError) -> [Row] {
    if let report = try await HomeCall.run(execution, of: self, sink: sink) {
      try requireWritable(plan.statement.body.command)
      transaction?.noteWrite(of: 0)
      return report.rows
    }
    let executor = execution.executor
    let mayUseLeader =
      settings.optimizes && readTime == nil && settings.stalenessMilliseconds == 0
      && transaction?.data?.seesOwnCatalog != true
    let place = execution.planned?.place
    var query: LeaderQuery?
    if mayUseLeader, let place, let tree = plan.statement.body.queries.first?.tree {
      query = LeaderQuery(tree, place, in: executor.catalog, isCounted: true)
    }
    func describe(_ executor: Executor, _ attempt: LeaderQuery.Attempt?) async throws(SQLError) -> ExplainNode {
      let runsAt: PlanDescriber.Place =
        plan.isGeneric && query != nil ? .anyLeader : attempt.map { .leader($0.tablet) } ?? .gateway
      return try await queryLoop.compute {
        PlanDescriber(executor: executor, isVerbose: plan.isVerbose, isGeneric: plan.isGeneric).describe(
          plan.statement, at: runsAt, among: place)
      }
    }
    var attempt = plan.isGeneric ? nil : query?.attempt(executor.evaluation, in: executor.catalog)
    let planning = execution.statement.bindingNanoseconds + (execution.planned?.planningNanoseconds ?? 0)
    var root: ExplainNode
    var summary: [ExplainNode.Detail] = [
      .init(name: "Planning Time", value: .milliseconds(Double(planning) / 1e6))
    ]
    if plan.isAnalyze {
      var counted = executor
      let counters = ExecutionCounters()
      counted.counters = counters
      if HomeCall.isAtHome(execution, self) { counters.roundTrips.noteHome() }
      counted.limits.spillSpace?.meter = counters.spills
      let start = clock.monotonicNanoseconds()
      let rows = try await counters.roundTrips.counting { () throws(SQLError) -> Int in
        if let attempt, let query,
          let figures = try await query.run(
            attempt, by: dataPlane, in: executor.transaction, deadline: executor.deadline, meter: counters.reads)
        {
          counters.add(figures, for: query.program.tree.root)
          return counters[query.program.tree.root]?.rows ?? 0
        }
        attempt = nil
        return try await count(plan.statement, within: execution.planned, counted, sink: sink)
      }
      let elapsed = Double(clock.monotonicNanoseconds() &- start) / 1e6
      root = try await describe(counted, attempt)
      root.fill(from: counters)
      root.actual = ExecutionCounters.Count(
        rows: rows, runs: 1, first: root.actual?.first ?? 0, total: UInt64(max(0, elapsed * 1_000)))
      if plan.showsBuffers { root.details += counters.spills.buffers(isText: plan.format == .text) }
      let commit = plan.statement.changesRows ? try await commitIfAlone(counters) : []
      summary += counters.totals + commit + [.init(name: "Execution Time", value: .milliseconds(elapsed))]
    } else {
      root = try await describe(executor, attempt)
    }
    root.mapTexts(names.naming(message:))
    let writer = ExplainWriter(
      showsCosts: plan.showsCosts, isAnalyze: plan.isAnalyze, showsTiming: plan.showsTiming)
    if !plan.showsSummary { summary = [] }
    let document = writer.document(root, summary: summary)
    switch plan.format {
    case .json: return [[.json(document.json)]]
    case .yaml: return [[.text(document.yaml)]]
    case .xml: return [[.text(document.xml)]]
    case .text: return (writer.text(root) + summary.map(\.line)).map { [.text($0)] }
    }
  }

  /// Commits a statement that is all of its transaction.
  /// - Returns: what that has cost, with deferred constraints. A leader that runs a whole statement has committed it already.
  private func commitIfAlone(_ counters: ExecutionCounters) async throws(SQLError) -> [ExplainNode.Detail] {
    // The gateway commits a statement that has notifications.
    if standIn?.isAlone == true, transaction?.channels.isEmpty == false { counters.roundTrips.add(remote: 1) }
    guard routines.frames.isEmpty, runsAlone, transaction?.data != nil else { return [] }
    let (start, before) = (clock.monotonicNanoseconds(), counters.roundTrips.count)
    try await counters.roundTrips.counting { () throws(SQLError) in try await commitStep() }
    return [
      .init(name: "Commit Round Trips", value: .number(counters.roundTrips.count - before)),
      .init(name: "Commit Time", value: .milliseconds(Double(clock.monotonicNanoseconds() &- start) / 1e6)),
    ]
  }

  private func count(
    _ plan: StatementPlan, within planned: PlannedStatement?, _ executor: Executor, sink: any ResultSink
  )
    async throws(SQLError) -> Int
  {
    let cursor: any Operator
    if plan.changesRows {
      try requireWritable(plan.body.command)
      let outcome = try await execute(plan, executor, isCheap: false, within: planned, sink: sink)
      transaction?.noteWrite(of: outcome.affectedCount, inWith: outcome.countInWith, by: plan)
      cursor = outcome.reader
    } else if case .select(let select) = plan.body {
      cursor = QueryDriver(select, executor, on: queryLoop).rows
    } else {
      return 0
    }
    var count = 0
    while let rows = try await cursor.nextRows() { count += rows.count }
    return count
  }
}

extension ExecutionCounters {
  /// The figures of the whole statement.
  fileprivate var totals: [ExplainNode.Detail] {
    let others = [("Storage Write Requests", writeCount), ("Spilled Bytes", spills.written.load(ordering: .relaxed))]
    var figures = reads.figures
    figures.roundTrips = roundTrips.count
    return figures.details + others.filter { $0.1 > 0 }.map { .init(name: $0.0, value: .number($0.1)) }
  }
}

extension SpillMeter {
  /// What BUFFERS shows: temporary files, in PostgreSQL's blocks of 8 KiB. Tables have no shared buffers here.
  fileprivate func buffers(isText: Bool) -> [ExplainNode.Detail] {
    func blocks(_ bytes: Int) -> Int { (bytes + 8_191) / 8_192 }
    let (read, written) = (blocks(read.load(ordering: .relaxed)), blocks(written.load(ordering: .relaxed)))
    if isText {
      return written == 0 ? [] : [.init(name: "Buffers", value: .text("temp read=\(read) written=\(written)"))]
    }
    return [
      .init(name: "Temp Read Blocks", value: .number(read)),
      .init(name: "Temp Written Blocks", value: .number(written)),
    ]
  }
}
