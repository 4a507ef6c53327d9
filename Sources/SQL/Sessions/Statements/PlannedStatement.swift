import Executor
import Expressions
import Keys
import Optimizer
import Plan
import Routing
import Schema
import Synchronization
import Values

/// One plan of a statement, with all that its executions share.
final class PlannedStatement: Sendable {
  let plan: PhysicalStatement
  /// Set for a query that may begin on the session's loop.
  let place: TreePlace?
  /// Whether the session's loop may carry the plan out.
  let isCheap: Bool
  let stableCalls: StableCalls
  /// Set for a query that locks rows, or whose inner queries do.
  let lockStrength: RowLockStrength?
  /// For `EXPLAIN`, that of the statement which it explains.
  let shape: StatementShape
  /// Whether it changes rows, and needs a transaction for that.
  let writesInSteps: Bool
  let homeKey: HomeKey?
  let leaderQuery: LeaderQuery?
  /// The plan for executions that find their rows in this node's region, and what that one relies on.
  let near: PlannedStatement?
  let nearPremises: NearPremises
  let planningNanoseconds: UInt64
  private let knownKeys = Mutex<(catalogVersion: UInt64, keys: [KeyRange])?>(nil)
  private let hasPartitions = Mutex<Bool?>(nil)
  /// Executions that go to a query thread at once, as an earlier one was long.
  private let longRunsLeft = Atomic(0)

  init(
    _ statement: OptimizedStatement, of bound: BoundStatement, near: OptimizedStatement?, in context: PlanningContext,
    nanoseconds: UInt64
  ) {
    self.near = near.map { PlannedStatement($0, of: bound, near: nil, in: context, nanoseconds: nanoseconds) }
    nearPremises = statement.nearPremises
    plan = statement.plan
    place = statement.place
    planningNanoseconds = nanoseconds
    isCheap = plan.isCheap(in: context.catalog)
    stableCalls = StableCalls(of: bound, in: context.catalog)
    lockStrength = if case .select(let query) = plan.body { query.bound.innermostLocking?.strength } else { nil }
    let explained: PhysicalStatement? = if case .explain(let inner) = plan.body { inner.statement } else { nil }
    let isOneWrite = context.optimizes && plan.slots.isEmpty && (explained ?? plan).isOneWrite(in: context.catalog)
    writesInSteps = plan.changesRows && CompiledWrites.of(plan).takesSteps(in: context.catalog)
    let mayDraw = if case .insert = (explained ?? plan).body { true } else { (explained ?? plan).body.needsRecording }
    // A home makes its own plan, which a snapshot of one region would not cover.
    let mayGoHome = context.optimizes && (!isOneWrite || mayDraw) && near == nil && nearPremises.isEmpty
    let home =
      mayGoHome && !(explained ?? plan).changesRegionalRows(in: context.catalog) ? HomeKey(explained ?? plan) : nil
    homeKey = isOneWrite && home?.drawsValues == false ? nil : home
    if case .select(let query) = plan.body, let place {
      leaderQuery = LeaderQuery(query.tree, place)
    } else {
      leaderQuery = nil
    }
    shape = StatementShape(
      fitsLeaderQuery: leaderQuery != nil, fitsLeaderWrite: isOneWrite, looksInRegion: near != nil,
      drawsValues: homeKey?.drawsValues == true)
  }

  /// The keys that an execution can read (`ReadScope`).
  func keys(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> [KeyRange] {
    if let last = knownKeys.withLock({ $0 }), last.catalogVersion == catalog.version { return last.keys }
    let scope = ReadScope(of: plan, in: catalog, context)
    let keys = scope.keys
    if !nearPremises.isEmpty {
      let entries = nearPremises.lookups.flatMap { $0.entries(context)?.keys ?? [] }
      return (keys + entries.compactMap(KeyRange.init(prefix:))).merged
    }
    if scope.isFixed { knownKeys.withLock { $0 = (catalog.version, keys) } }
    return keys
  }

  /// Whether it reads a partitioned table. That is the same for all executions.
  func readsPartitions(_ executor: Executor) -> Bool {
    hasPartitions.withLock { known in
      let reads =
        known
        ?? ReadScope(of: plan, in: executor.catalog, executor.evaluation).tables.contains { $0.partitioning != nil }
      known = reads
      return reads
    }
  }

  /// Whether an execution of the query begins on the session's loop.
  func beginsShort(_ context: EvaluationContext) -> Bool {
    guard longRunsLeft.load(ordering: .relaxed) <= 0 else {
      longRunsLeft.subtract(1, ordering: .relaxed)
      return false
    }
    return place?.boundedValues.allSatisfy { $0.holds(context) } == true && context.hasSmallParameters
  }

  func wasLong() { longRunsLeft.store(20, ordering: .relaxed) }

  /// Whether it is a query that reads or locks few rows and computes next to nothing here: a switch of threads would cost more.
  var isLookup: Bool {
    guard case .select(let query) = plan.body else { return false }
    let tree = query.tree
    if shape.fitsLeaderWrite { return true }
    guard isCheap else { return false }
    let locked = tree.lockedScan
    guard let scan = locked?.scan.scan ?? tree.root.scan, locked?.scan.sort.isEmpty ?? true, case .rows = scan.output
    else { return false }
    if case .table(_, let keys) = scan.access, keys.isPoints, !keys.hasSpan { return true }
    return locked?.limit != nil && tree.root.estimate.rows <= 100
  }
}

extension PhysicalStatement {
  /// Such a statement needs its session's node, and what its transaction knows of scattered rows.
  fileprivate func changesRegionalRows(in catalog: CatalogSnapshot) -> Bool {
    parts.compactMap(\.changedTable).contains { table in
      [true, false].contains { catalog.tablesChanged(with: table, isDelete: $0).contains(where: \.isRegional) }
    }
  }
}
