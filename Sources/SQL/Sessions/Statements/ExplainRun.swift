import Executor
import Explain
import Plan
import Routing
import Schema
import Synchronization
import Values

/// `EXPLAIN`. With `ANALYZE` the statement runs, and what it yields is only counted.
struct ExplainRun {
  private let plan: ExplainPlan<PhysicalQuery>
  private let execution: Execution
  private let sink: any ResultSink

  init(_ plan: ExplainPlan<PhysicalQuery>, _ execution: Execution, sink: any ResultSink) {
    self.plan = plan
    self.execution = execution
    self.sink = sink
  }

  func lines(in session: isolated SQLSession) async throws(SQLError) -> [Row] {
    let executor = execution.executor
    let place = execution.planned?.place
    let home = HomeCall(execution, in: session)
    let homePlace = home?.place(in: session) ?? .nowhere
    let query = leaderQuery(session)
    var attempt = plan.isGeneric ? nil : query?.attempt(executor.evaluation, in: executor.catalog)
    var shape = execution.planned?.shape ?? StatementShape()
    shape.fitsLeaderQuery = plan.isGeneric ? query != nil : attempt != nil
    var situation = session.situation
    // It has begun a transaction that its statement may not need.
    if situation.runsAlone { situation.hasTransaction = false }
    var history = RouteHistory()
    func route() -> Route { Routing.route(of: shape, home: homePlace, in: situation, after: history) }
    if plan.isAnalyze, route() == .home {
      if let report = try await home?.run(in: session, sink: sink) {
        try session.requireWritable(plan.statement.body.command)
        session.transaction?.noteWrite(of: 0)
        return report.rows
      }
      history.noteDeclined(.home)
    }
    func describe(_ executor: Executor, _ attempt: LeaderQuery.Attempt?) async throws(SQLError) -> ExplainNode {
      let runsAt: PlanDescriber.Place =
        plan.isGeneric && query != nil ? .anyLeader : attempt.map { .leader($0.tablet) } ?? .gateway
      return try await session.queryLoop.compute { [plan] in
        PlanDescriber(executor: executor, isVerbose: plan.isVerbose, isGeneric: plan.isGeneric).describe(
          plan.statement, at: runsAt, among: place)
      }
    }
    let planning = execution.statement.bindingNanoseconds + (execution.planned?.planningNanoseconds ?? 0)
    var root: ExplainNode
    var summary: [ExplainNode.Detail] = [
      .init(name: "Planning Time", value: .milliseconds(Double(planning) / 1e6))
    ]
    if plan.isAnalyze {
      var counted = executor
      let counters = ExecutionCounters()
      counted.counters = counters
      if session.remoteSession != nil || homePlace == .here { counters.roundTrips.noteHome() }
      counted.limits.spillSpace?.meter = counters.spills
      let start = session.clock.monotonicNanoseconds()
      let rows = try await counters.roundTrips.counting { () throws(SQLError) -> Int in
        if let attempt, let query {
          var outcome = query.run(attempt, for: executor, meter: counters.reads)
          if case .waits(let answer) = outcome { outcome = try await answer() }
          if let figures = query.rows(of: outcome) {
            counters.add(figures, for: query.program.tree.root)
            return counters[query.program.tree.root]?.rows ?? 0
          }
        }
        attempt = nil
        return try await count(by: counted, session)
      }
      let elapsed = Double(session.clock.monotonicNanoseconds() &- start) / 1e6
      let isLeaders = shape.fitsLeaderWrite ? counters.hasWholeWrite.load(ordering: .relaxed) : attempt != nil
      if !isLeaders, route() == .leaderWrite || route() == .leaderQuery { history.noteDeclined(route()) }
      root = try await describe(counted, attempt)
      root.fill(from: counters)
      root.actual = ExecutionCounters.Count(
        rows: rows, runs: 1, first: root.actual?.first ?? 0, total: UInt64(max(0, elapsed * 1_000)))
      if plan.showsBuffers { root.details += counters.spills.buffers(isText: plan.format == .text) }
      let commit = plan.statement.changesRows ? try await commitIfAlone(counters, session) : []
      summary += counters.totals + commit + [.init(name: "Execution Time", value: .milliseconds(elapsed))]
    } else {
      root = try await describe(executor, attempt)
    }
    if !plan.showsSummary { summary = [] }
    if plan.isVerbose {
      summary.insert(
        .init(name: "Route", value: .text((session.remoteSession == nil ? route() : .home).description)), at: 0)
    }
    root.mapTexts(session.names.naming(message:))
    return lines(of: root, summary)
  }

  private func lines(of root: ExplainNode, _ summary: [ExplainNode.Detail]) -> [Row] {
    let writer = ExplainWriter(showsCosts: plan.showsCosts, isAnalyze: plan.isAnalyze, showsTiming: plan.showsTiming)
    let document = writer.document(root, summary: summary)
    switch plan.format {
    case .json: return [[.json(document.json)]]
    case .yaml: return [[.text(document.yaml)]]
    case .xml: return [[.text(document.xml)]]
    case .text: return (writer.text(root) + summary.map(\.line)).map { [.text($0)] }
    }
  }

  /// The query in the form in which a leader counts its rows.
  private func leaderQuery(_ session: isolated SQLSession) -> LeaderQuery? {
    guard session.settings.optimizes, session.readTime == nil, session.settings.stalenessMilliseconds == 0,
      session.transaction?.data?.hasOwnCatalog(by: .changesOrSnapshot) != true, let place = execution.planned?.place,
      let tree = plan.statement.body.queries.first?.tree
    else { return nil }
    return LeaderQuery(tree, place, isCounted: true)
  }

  /// Commits a statement that is all of its transaction.
  /// - Returns: what that has cost, with deferred constraints. A leader that runs a whole statement has committed it already.
  private func commitIfAlone(_ counters: ExecutionCounters, _ session: isolated SQLSession) async throws(SQLError)
    -> [ExplainNode.Detail]
  {
    // The gateway commits a statement that has notifications.
    if session.remoteSession?.isAlone == true, session.transaction?.channels.isEmpty == false {
      counters.roundTrips.add(remote: 1)
    }
    guard session.routines.frames.isEmpty, session.runsAlone, session.transaction?.data != nil else { return [] }
    let start = session.clock.monotonicNanoseconds()
    let before = counters.roundTrips.count
    try await counters.roundTrips.counting { () throws(SQLError) in try await session.commitStep() }
    return [
      .init(name: "Commit Round Trips", value: .number(counters.roundTrips.count - before)),
      .init(name: "Commit Time", value: .milliseconds(Double(session.clock.monotonicNanoseconds() &- start) / 1e6)),
    ]
  }

  private func count(by executor: Executor, _ session: isolated SQLSession) async throws(SQLError) -> Int {
    let plan = plan.statement
    let cursor: any Operator
    if plan.changesRows {
      try session.requireWritable(plan.body.command)
      var writing = executor
      session.prepareWrites(of: &writing, within: execution.planned, sink: sink)
      let outcome = try await writing.execute(plan, on: session.queryLoop)
      session.transaction?.noteWrite(of: outcome.affectedCount, inWith: outcome.countInWith, by: plan)
      cursor = outcome.reader
    } else if case .select(let select) = plan.body {
      cursor = QueryDriver(select, executor, on: session.queryLoop).rows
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
