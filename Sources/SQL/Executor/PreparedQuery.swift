import Expressions
import Keys
import Operations
import Plan
import Planner
import Schema
import Synchronization
import Values

/// The tree of one statement's query of few rows, and where its executions run: at the node that leads their tablets, or else at the gateway.
///
/// The first execution makes the tree. After each execution in a row that a node has not finished, twice as many begin at the gateway,
/// and the next one plans anew.
package final class PreparedQuery: Sendable {
  private struct State {
    var program: LeaderProgram?
    var failureCount = 0
    var skipsLeft = 0
    /// Whether the next attempt plans anew.
    var isDoubted = false
  }

  private let statement: StatementPlan
  private let isCounted: Bool
  private let state = Mutex(State())
  /// Whether an execution needs no value from its session.
  package let isComplete: Bool

  /// Nil for a statement that is no query.
  /// - Parameter isCounted: for EXPLAIN ANALYZE (`QueryTree.isCounted`).
  package init?(_ statement: StatementPlan, isCounted: Bool = false) {
    guard case .select = statement.body, !statement.writes else { return nil }
    (self.statement, self.isCounted) = (statement, isCounted)
    isComplete = !statement.hasSessionSlots
  }

  /// One execution of the tree.
  package struct Attempt: Sendable {
    package let program: LeaderProgram
    package let context: EvaluationContext
    /// Nil where it reads no table, and at the gateway.
    package let tablet: TabletID?

    fileprivate func read(in tablet: TabletID) -> LeaderRead {
      var read = LeaderRead(program, context, in: tablet)
      read.readsOtherTablets = program.tree.readsSeveralTablets
      return read
    }
  }

  /// What a node has made of an attempt.
  package enum Outcome: Sendable {
    case rows([Row])
    case stopped(Stopped)
  }

  /// An execution that the gateway has to finish.
  package struct Stopped: Sendable {
    fileprivate let query: PreparedQuery
    fileprivate let attempt: Attempt
    fileprivate let run: StoppedRun

    package func belongs(to other: PreparedQuery?, with parameters: [Datum]) -> Bool {
      query === other && zip(parameters, attempt.context.parameters).allSatisfy { $0.isIdentical(to: $1) }
    }
  }

  /// - Parameter catalog: the one that the statement was bound for.
  package func attempt(_ given: EvaluationContext, in catalog: CatalogSnapshot) -> Attempt? {
    let (known, isSkipped) = state.withLock { state in
      guard state.skipsLeft > 0 else { return (state.isDoubted ? nil : state.program, false) }
      state.skipsLeft -= 1
      return (nil, true)
    }
    guard !isSkipped, let program = known ?? plan(given, in: catalog) else { return nil }
    if !program.tree.dependsOnValues || program.tree.suits(given, of: statement, in: catalog),
      let context = program.context(for: given)
    {
      let tablet = program.tablet(in: catalog, context)
      if tablet != nil || program.relations.isEmpty {
        return Attempt(program: program, context: context, tablet: tablet)
      }
    }
    fail()
    return nil
  }

  /// The tree for an execution that no node has run.
  /// - Returns: nil where that execution has to be planned with its values.
  package func atGateway(_ executor: Executor) -> Attempt? {
    guard let program = state.withLock({ $0.program }), program.tree.servesGateway,
      executor.transaction?.options.readTime == nil,
      executor.transaction.map(program.isTooNew) != true,
      program.tree.suits(executor.evaluation, of: statement, in: executor.catalog),
      let context = program.context(for: executor.evaluation)
    else { return nil }
    return Attempt(program: program, context: context, tablet: nil)
  }

  private func plan(_ context: EvaluationContext, in catalog: CatalogSnapshot) -> LeaderProgram? {
    guard let planned = TreePlanner.tree(for: statement, in: catalog, context) else {
      state.withLock { $0.skipsLeft = .max }
      return nil
    }
    var tree = planned
    tree?.isCounted = isCounted
    let program = tree.flatMap { try? LeaderProgram($0) }
    state.withLock { ($0.program, $0.isDoubted) = (program, false) }
    if program == nil { fail() }
    return program
  }

  private func fail() {
    state.withLock { state in
      state.failureCount += 1
      state.skipsLeft = (1 << min(state.failureCount, 9)) - 1
      state.isDoubted = state.failureCount > 2
    }
  }

  /// - Returns: nil where the leader is elsewhere or has to wait, and where the gateway has to run all of the query.
  package func runAtOnce(_ attempt: Attempt, by plane: any DataPlane, in transaction: (any Transaction)?) -> Outcome? {
    guard let tablet = attempt.tablet else {
      guard case .rows(let rows)? = try? attempt.program.run(over: NoRows(), attempt.context) else {
        return outcome(of: attempt, .failed)
      }
      return outcome(of: attempt, .rows(rows))
    }
    let read = attempt.read(in: tablet)
    guard let transaction else { return outcome(of: attempt, plane.runAtOnce(read)) }
    return attempt.program.isTooNew(for: transaction) ? nil : outcome(of: attempt, transaction.runAtOnce(read))
  }

  /// - Returns: nil where the gateway has to run all of the query.
  package func run(
    _ attempt: Attempt, by plane: any DataPlane, in transaction: (any Transaction)?, deadline: Deadline?,
    meter: ReadMeter? = nil
  ) async throws(SQLError) -> Outcome? {
    guard let tablet = attempt.tablet else { return runAtOnce(attempt, by: plane, in: transaction) }
    var read = attempt.read(in: tablet)
    read.meter = meter
    guard let transaction else { return outcome(of: attempt, try await plane.run(read, deadline: deadline)) }
    return attempt.program.isTooNew(for: transaction)
      ? nil : outcome(of: attempt, try await transaction.run(read, deadline: deadline))
  }

  private func outcome(of attempt: Attempt, _ answer: LeaderOutcome) -> Outcome? {
    switch answer {
    case .rows(let rows):
      state.withLock { $0.failureCount = 0 }
      return .rows(rows)
    case .stopped(let run):
      fail()
      return .stopped(Stopped(query: self, attempt: attempt, run: run))
    case .failed: fail()
    case .waits, .declined: break
    }
    return nil
  }
}

/// Where the gateway begins with a statement's query.
package struct QueryStart: Sendable {
  fileprivate let plan: SelectPlan
  fileprivate let query: PreparedQuery?
  fileprivate let stopped: PreparedQuery.Stopped?

  package init(_ plan: SelectPlan, preparedAs query: PreparedQuery? = nil, after stopped: PreparedQuery.Stopped? = nil)
  {
    (self.plan, self.query, self.stopped) = (plan, query, stopped)
  }
}

extension Executor {
  /// The rows of a statement's query at the gateway: from where a node has stopped, or else by its tree if that suits this execution.
  func open(_ start: QueryStart) async throws(SQLError) -> any RowCursor {
    if let stopped = start.stopped, let rows = try await resume(stopped, of: start.plan) { return rows }
    guard let tree = start.query?.atGateway(self), tree.program.fitsSnapshot(of: start.plan) else {
      return try await open(start.plan)
    }
    if start.plan.readsInSteps { try await transaction?.takeSnapshot() }
    return try with(parameters: tree.context.parameters).run(tree.program.tree.root)
  }

  /// Nil where another transaction has changed what the node has read, or the statement's snapshot does not cover the tree.
  private func resume(_ stopped: PreparedQuery.Stopped, of plan: SelectPlan) async throws(SQLError) -> (any RowCursor)?
  {
    let program = stopped.attempt.program
    guard program.fitsSnapshot(of: plan),
      try await transaction?.adopt(stopped.run, over: program.relations, deadline: deadline) == true
    else {
      return nil
    }
    var executor = self
    executor.evaluation = stopped.attempt.context
    let progress = try Progress(decoding: stopped.run.progress)
    let cursor = try executor.run(program.tree.root, from: progress)
    if plan.readsInSteps { return cursor }
    // Later statements may take other snapshots while a cursor of one read is open. So that read has to begin now.
    var first: [Row] = []
    while first.count <= progress.rowCount, let rows = try await cursor.next() { first += rows }
    return Driver(ContinuedRows(first, then: AwaitedRows(cursor)))
  }
}
