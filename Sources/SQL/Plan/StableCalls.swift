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

  package init(of plan: BoundStatement, in catalog: CatalogSnapshot) {
    let calls = plan.runsRoutines ? plan.parts.map { Self(of: $0, in: catalog) } : []
    self = calls.allSatisfy { $0 == .never } ? .never : calls == [.beforeWaits] ? .beforeWaits : .atAnyTime
  }

  private init(of part: BoundStatement.Body, in catalog: CatalogSnapshot) {
    let triggers = part.changedTable.map { catalog.withPartitionTriggers($0).triggers } ?? []
    let defaults = part.newValues.flatMap(\.routines)
    if part.subqueries.containsCall(where: \.readsSnapshot)
      || part.source?.containsCall(where: \.readsSnapshot) == true
      || part.changedTable.map(catalog.hasStableTriggerOrCheck) == true
    {
      self = .atAnyTime
    } else if !catalog.hasFunction(.stable, among: defaults) {
      self = .never
    } else if part.insertsOneGivenRow, !catalog.hasFunction(.volatile, among: defaults),
      triggers.allSatisfy(\.isForEachRow)
    {
      self = .beforeWaits
    } else {
      self = .atAnyTime
    }
  }
}

extension CatalogSnapshot {
  package func hasFunction(_ volatility: Volatility, among functions: [TableID]) -> Bool {
    functions.contains { tables[$0]?.function?.volatility == volatility }
  }

  /// Whether `COPY` into a table may call a `STABLE` function.
  package func hasStableCalls(forNewRowsOf table: TableDescriptor) -> Bool {
    let defaults = table.columns.compactMap { ColumnSource(defaultOf: $0).computed }
    return hasStableTriggerOrCheck(table) || hasFunction(.stable, among: defaults.flatMap(\.routines))
  }

  fileprivate func hasStableTriggerOrCheck(_ table: TableDescriptor) -> Bool {
    let ofTriggers = withPartitionTriggers(table).triggers.flatMap(\.functions)
    return hasFunction(.stable, among: ofTriggers + table.routineChecks.flatMap(\.routines))
  }
}

extension BoundStatement {
  /// Whether a `STABLE` function reads its snapshot before the first row. A statement sees what its volatile calls have waited for.
  package var beginsWithStableCalls: Bool {
    switch body {
    case .utility, .routine: false
    default: slots.contains(where: \.isStableRoutine) && !slots.contains(where: \.isVolatile)
    }
  }
}

extension BoundStatement.Body {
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
  /// Two volatile functions of large objects do that, too.
  fileprivate var readsSnapshot: Bool {
    switch self {
    case .routine(let call, _):
      if case .largeObject(let function)? = SessionRoutine(call.id) { function.readsSnapshot } else { isStableRoutine }
    case .within(_, let call): call.readsSnapshot
    default: isStableRoutine
    }
  }

  fileprivate var isStableRoutine: Bool {
    switch self {
    case .routine(let call, _), .fold(let call, _, _, _): call.function.volatility == .stable
    case .within(_, let call): call.isStableRoutine
    default: false
    }
  }
}
