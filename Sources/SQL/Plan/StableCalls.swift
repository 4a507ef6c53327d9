import Expressions
import Keys
import Schema

/// When the session runs `STABLE` functions in the middle of a statement. They read the statement's snapshot, and any table.
package enum StableCalls: Sendable {
  case never
  /// In the defaults of one new row. The statement cannot have waited by then, so their first read may take the snapshot.
  case beforeWaits
  /// The statement has to take its snapshot as it begins.
  case atAnyTime

  package init(of plan: StatementPlan, in catalog: CatalogSnapshot) {
    let calls = plan.runsRoutines ? plan.parts.map { Self(of: $0, in: catalog) } : []
    self = calls.allSatisfy { $0 == .never } ? .never : calls == [.beforeWaits] ? .beforeWaits : .atAnyTime
  }

  private init(of part: StatementPlan.Body, in catalog: CatalogSnapshot) {
    func has(_ volatility: Volatility, among functions: [TableID]) -> Bool {
      functions.contains { catalog.tables[$0]?.function?.volatility == volatility }
    }
    let triggers = part.changedTable.map { catalog.withPartitionTriggers($0).triggers } ?? []
    let checks = part.changedTable?.routineChecks ?? []
    let defaults = part.newValues.flatMap(\.routines)
    if part.subqueries.containsCall(where: \.isStableRoutine)
      || part.source?.containsCall(where: \.isStableRoutine) == true
      || has(.stable, among: triggers.flatMap(\.functions) + checks.flatMap(\.routines))
    {
      self = .atAnyTime
    } else if !has(.stable, among: defaults) {
      self = .never
    } else if part.insertsOneGivenRow, !has(.volatile, among: defaults), triggers.allSatisfy(\.isForEachRow) {
      self = .beforeWaits
    } else {
      self = .atAnyTime
    }
  }
}

extension StatementPlan {
  /// Whether a `STABLE` function reads its snapshot before the first row. A statement sees what its volatile calls have waited for.
  package var beginsWithStableCalls: Bool {
    switch body {
    case .utility, .routine: false
    default: slots.contains(where: \.isStableRoutine) && !slots.contains(where: \.isVolatile)
    }
  }
}

extension StatementPlan.Body {
  /// What it computes for the columns of the rows that it writes, defaults included.
  fileprivate var newValues: [Expression] {
    switch self {
    case .insert(let plan):
      let sources =
        switch plan.source {
        case .values(let rows): Array(rows.joined())
        case .query(_, let sources): sources
        }
      return sources.compactMap(\.computed) + plan.onConflict.expressions
    case .change(let plan):
      return plan.clauses.flatMap { clause -> [Expression] in
        switch clause.action {
        case .insert(let sources): sources.compactMap(\.computed)
        case .update(let assignments): assignments.map(\.value)
        case .nothing, .delete: []
        }
      }
    case .select, .explain, .utility, .routine: return []
    }
  }

  fileprivate var insertsOneGivenRow: Bool {
    guard case .insert(let plan) = self, case .values(let rows) = plan.source else { return false }
    return rows.count == 1 && plan.subqueries.isEmpty && plan.onConflict.expressions.flatMap(\.routines).isEmpty
  }
}

extension ColumnSource {
  fileprivate var computed: Expression? {
    switch self {
    case .value(let value), .numbered(let value, _), .generated(let value): value
    case .sequence, .rowID: nil
    }
  }
}

extension SlotSource {
  fileprivate var isStableRoutine: Bool {
    switch self {
    case .routine(let call, _), .fold(let call, _, _, _): call.function.volatility == .stable
    case .within(_, let call): call.isStableRoutine
    default: false
    }
  }
}
