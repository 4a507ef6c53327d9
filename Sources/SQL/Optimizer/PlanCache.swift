import Expressions
import Plan
import SessionState

/// The few plans of one statement, by how selective the values of an execution are.
///
/// A plan notes which of its estimates depend on values (`ValueProbe`). It serves each execution for which these are about the same.
package struct PlanCache<Entry: AnyObject> {
  /// The latest one first.
  private var premises: [PlanPremise] = []
  /// One for each premise.
  private var entries: [Entry] = []
  private static var entriesMax: Int { 8 }

  package init() {}

  package func entry(for statement: BoundStatement, _ evaluation: EvaluationContext, in context: PlanningContext)
    -> Entry?
  {
    let values = KnownValues(evaluation, of: statement, isGeneric: false)
    guard let place = premises.firstIndex(where: { $0.holds(for: values, context.mode) }) else { return nil }
    return entries[place]
  }

  package mutating func keep(_ entry: Entry, for made: NewPlan) {
    guard made.isReusable else { return }
    premises = [made.premise] + premises.prefix(Self.entriesMax - 1)
    entries = [entry] + entries.prefix(Self.entriesMax - 1)
  }
}

/// What tells which executions a plan serves.
private struct PlanPremise {
  let probes: [ValueProbe]
  let outcomes: [Int]
  let mode: PlanningContext.Mode

  func holds(for values: KnownValues, _ mode: PlanningContext.Mode) -> Bool {
    self.mode == mode && probes.indices.allSatisfy { probes[$0].outcome(values) == outcomes[$0] }
  }
}

/// A statement's plan for the values of one execution, with what tells which other executions it serves.
package struct NewPlan: Sendable {
  package let statement: OptimizedStatement
  /// For the executions that find their rows in the gateway's region.
  package let near: OptimizedStatement?
  fileprivate let premise: PlanPremise
  fileprivate let isReusable: Bool

  /// - Parameter isGeneric: whether to plan without the values of the parameters.
  package init(
    of bound: BoundStatement, _ evaluation: EvaluationContext, in context: PlanningContext, isGeneric: Bool = false
  ) {
    let mode = context.settings.cacheMode
    let values = KnownValues(evaluation, of: bound, isGeneric: isGeneric || mode == .generic)
    let parameterCount = bound.parameterCount
    let planning = Planning(context, values, parameterCount: parameterCount)
    statement = Optimizer(planning).optimized(bound)
    let second =
      planning.nearPremises.isEmpty || isGeneric
      ? nil : Planning(context, values, parameterCount: parameterCount, assumesNearRows: true)
    near = second.map { Optimizer($0).optimized(bound) }
    let probes = mode == .generic ? [] : planning.probes + (second?.probes ?? [])
    premise = PlanPremise(probes: probes, outcomes: probes.map { $0.outcome(values) }, mode: context.mode)
    // A cancelled search may have stopped early.
    isReusable = (mode != .custom || bound.userParameterCount == 0) && !Task.isCancelled
  }
}

extension BoundStatement {
  /// Those of the user, and the slots.
  var parameterCount: Int { max(parameterTypes.count, userParameterCount + slots.count) }

  /// Whether an event loop may plan it: it has few relations and short expressions.
  package var isQuickToPlan: Bool {
    var left = 16
    func fits(_ query: SelectPlan) -> Bool {
      left -= 1
      if case .values(let rows) = query.source, rows.count > 200 { return false }
      if case .joined(let tree) = query.source, tree.leaves.count > 6 { return false }
      return left >= 0 && !query.ownExpressions.contains { $0.isLarger(than: 1_000) }
        && query.source.queries.allSatisfy(fits) && query.subqueries.allSatisfy { $0.isCall || fits($0.query) }
    }
    if case .explain = body { return false }
    return parts.flatMap { $0.queries }.allSatisfy(fits)
  }
}

extension PlanningContext {
  /// All but the catalog.
  fileprivate struct Mode: Equatable, Sendable {
    var settings: PlanSettings
    var optimizes: Bool
    var readsPast: Bool
    var isOfCursor: Bool
  }

  fileprivate var mode: Mode {
    Mode(settings: settings, optimizes: optimizes, readsPast: readsPast, isOfCursor: isOfCursor)
  }
}
