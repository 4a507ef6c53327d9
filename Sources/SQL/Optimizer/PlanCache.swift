import Expressions
import Plan
import SessionState

/// The few plans of one statement, by how selective the values of an execution are.
///
/// A plan notes which of its estimates depend on values (`ValueProbe`). It serves each execution for which these are about the same.
package struct PlanCache<Entry> {
  private struct Variant {
    var probes: [ValueProbe]
    var outcomes: [Int]
    var mode: PlanningContext.Mode
    var entry: Entry
  }

  /// The latest one first.
  private var variants: [Variant] = []
  private static var variantsMax: Int { 8 }

  package init() {}

  package func entry(for statement: StatementPlan, _ evaluation: EvaluationContext, in context: PlanningContext)
    -> Entry?
  {
    var values: KnownValues?
    return variants.first { variant in
      guard variant.mode == context.mode else { return false }
      if variant.probes.isEmpty { return true }
      let known = values ?? KnownValues(evaluation, of: statement, isGeneric: false)
      values = known
      return zip(variant.probes, variant.outcomes).allSatisfy { $0.outcome(known) == $1 }
    }?.entry
  }

  package mutating func keep(_ entry: Entry, for made: NewPlan) {
    guard made.isReusable else { return }
    variants.insert(Variant(probes: made.probes, outcomes: made.outcomes, mode: made.mode, entry: entry), at: 0)
    if variants.count > Self.variantsMax { variants.removeLast() }
  }
}

/// A statement's plan for the values of one execution, with what tells which other executions it serves.
package struct NewPlan: Sendable {
  package let statement: OptimizedStatement
  fileprivate let probes: [ValueProbe]
  fileprivate let outcomes: [Int]
  fileprivate let mode: PlanningContext.Mode
  fileprivate let isReusable: Bool

  /// - Parameter isGeneric: whether to plan without the values of the parameters.
  package init(
    of bound: StatementPlan, _ evaluation: EvaluationContext, in context: PlanningContext, isGeneric: Bool = false
  ) {
    let mode = context.settings.cacheMode
    let values = KnownValues(evaluation, of: bound, isGeneric: isGeneric || mode == .generic)
    let planning = Planning(
      context, values, parameterCount: max(bound.parameterTypes.count, bound.userParameterCount + bound.slots.count))
    statement = Optimizer(planning).optimized(bound)
    probes = mode == .generic ? [] : planning.probes
    outcomes = probes.map { $0.outcome(values) }
    self.mode = context.mode
    // A cancelled search may have stopped early.
    isReusable = (mode != .custom || bound.userParameterCount == 0) && !Task.isCancelled
  }
}

extension StatementPlan {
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
    return parts.flatMap(\.queries).allSatisfy(fits)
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
