import Expressions
import Synchronization
import Values

package enum SubqueryKind: Sendable {
  case exists
  /// `ARRAY (SELECT …)`: the values of all rows.
  case array
  /// The value of its only row; NULL without one.
  case scalar
  /// Whether the comparison holds for any of its rows, or for all. It reads the outer query's row, and the subquery's
  /// by `Placeholder.subqueryColumn`.
  case quantified(Expression, isAll: Bool)
  /// No query, but a function of the session; its arguments are the parameters.
  case call(SlotSource)
}

/// A query inside of an expression. `Placeholder.subquery` names its value, by its place in the list of the query around it.
package struct SubqueryPlan<Query: QueryForm>: Sendable {
  package var kind: SubqueryKind
  package var query: Query
  /// What it reads of the row around it, as parameters; where that is nothing, it runs once.
  package var outer: [OuterValue]
  package var type: SQLType
  /// Whether the row around it is that of a group.
  package var isOverGroups: Bool
  /// The same for two that are written alike; empty where that is not known.
  package var writing: [UInt8] = []
  /// Whether it stands where there is no row: in VALUES, LIMIT or a function of FROM. It runs before the query around it.
  package var runsFirst = false
  /// Conditions over the row around it, under which CASE or COALESCE asks for its value. It does not run for other rows.
  package var guards: [Expression] = []
  /// Whether no expression reads its value any more. It does not run then.
  package var isPruned = false
  /// Set for a call that reads what its statement changes in the session, or that changes what the statement reads. Each row makes
  /// the call in its turn.
  package var isInPlace = false
  package var isOfPolicy = false

  package init(
    kind: SubqueryKind, query: Query, outer: [OuterValue], type: SQLType, isOverGroups: Bool,
    writing: [UInt8] = [], runsFirst: Bool = false, guards: [Expression] = [], isPruned: Bool = false
  ) {
    self.kind = kind
    self.query = query
    self.outer = outer
    self.type = type
    self.isOverGroups = isOverGroups
    self.writing = writing
    self.runsFirst = runsFirst
    self.guards = guards
    self.isPruned = isPruned
  }

  /// The same with another form of its query.
  package func with<Other>(_ other: Other) -> SubqueryPlan<Other> {
    var copy = SubqueryPlan<Other>(
      kind: kind, query: other, outer: outer, type: type, isOverGroups: isOverGroups, writing: writing,
      runsFirst: runsFirst, guards: guards, isPruned: isPruned)
    copy.isInPlace = isInPlace
    copy.isOfPolicy = isOfPolicy
    return copy
  }

  /// All that it computes over the row around it.
  package var inputs: [Expression] { guards + outer.map(\.value) + (comparison.map { [$0] } ?? []) }

  package func mappingInputs(_ map: (Expression) -> Expression) -> SubqueryPlan {
    var copy = self
    copy.guards = guards.map(map)
    for index in outer.indices { copy.outer[index].value = map(outer[index].value) }
    if case .quantified(let comparison, let isAll) = kind { copy.kind = .quantified(map(comparison), isAll: isAll) }
    return copy
  }

  package var isCorrelated: Bool { !outer.isEmpty }

  /// Whether the same row may give another value the next time.
  package var isVolatile: Bool {
    isOrderedCall || isCorrelated && query.bound.isVolatile
  }

  /// Whether it shows if it has run: it calls a function that may change something.
  package var hasEffects: Bool {
    if case .call(let source) = kind { source.isVolatile } else { query.bound.callsVolatile }
  }

  /// Its value where it does not run.
  package var skippedValue: Datum { if case .exists = kind { .bool(false) } else { .null } }

  package var isCall: Bool { if case .call = kind { true } else { false } }

  /// Whether it is a call whose place among the statement's other calls shows.
  package var isOrderedCall: Bool { if case .call(let source) = kind { isInPlace || source.isVolatile } else { false } }

  /// Whether it is a built-in function that only reads the session or the cluster, such as `current_setting`.
  package var isReadingCall: Bool {
    switch kind {
    case .call(.routine), .call(.fold), .call(.domain), .exists, .array, .scalar, .quantified: false
    case .call(let source): !source.isVolatile
    }
  }
}

/// A parameter of an inner query, and its value over the row of the outer one.
package struct OuterValue: Sendable {
  package var parameter: Int
  package var value: Expression

  package init(parameter: Int, value: Expression) {
    self.parameter = parameter
    self.value = value
  }
}

/// A table of `WITH`.
package final class CommonTable: Sendable {
  package indirect enum Rows: Sendable {
    case query(SelectPlan)
    /// `first UNION [ALL] next`, where `next` reads the rows that were found last by way of `working`.
    case recursion(first: SelectPlan, next: SelectPlan, working: CommonTable, isAll: Bool)
    /// The rows of the recursion's last step.
    case working
    /// What a statement that changes data returns. It runs as far as its rows are read, and to its end behind the statement.
    case change(BoundStatement.Body)
  }

  package let name: String
  package let columns: [ScopeColumn]
  package let rows: Rows
  /// Whether it reads columns of a query around the one that it belongs to: then each run has rows of its own.
  package let isCorrelated: Bool
  /// Whether it is a recursion or reads one. Its rows are computed on demand then.
  package let mayBeEndless: Bool
  let traits: Traits
  private let referenceCount = Atomic(0)
  private let isReadFirst = Atomic(false)
  private let isMaterialized: Bool?

  package init(name: String, columns: [ScopeColumn], rows: Rows, isMaterialized: Bool?, isCorrelated: Bool = false) {
    self.isCorrelated = isCorrelated
    self.name = name
    self.columns = columns
    self.rows = rows
    self.isMaterialized = isMaterialized
    traits = Traits(of: rows.queries)
    mayBeEndless =
      switch rows {
      case .query(let plan): plan.source.mayBeEndless
      case .recursion: true
      case .working, .change: false
      }
  }

  package var isWorking: Bool { if case .working = rows { true } else { false } }

  /// Whether its rows differ from one run to the next within a statement, and so those of a table that reads it.
  package var varies: Bool { isWorking || isCorrelated }

  /// How many places read it. Counted while a statement is bound.
  package var references: Int {
    get { referenceCount.load(ordering: .relaxed) }
    set { referenceCount.store(newValue, ordering: .relaxed) }
  }

  /// Says, while a statement is bound, that its rows are kept before the statement changes anything.
  package func readFirst() { isReadFirst.store(true, ordering: .relaxed) }

  /// The query that may run in its place: PostgreSQL's rule for tables that one place reads (manual, 7.8.3).
  package var inlined: SelectPlan? {
    guard case .query(let plan) = rows, !isReadFirst.load(ordering: .relaxed) else { return nil }
    return isMaterialized ?? (references > 1) ? nil : plan
  }

  package var queries: [SelectPlan] { rows.queries }
}

extension CommonTable.Rows {
  fileprivate var queries: [SelectPlan] {
    switch self {
    case .query(let plan): [plan]
    case .recursion(let first, let next, _, _): [first, next]
    case .working, .change: []
    }
  }
}

extension SelectPlan {
  /// The same rows, computed where they are first read, and kept until the statement ends.
  package var keptForStatement: SelectPlan {
    let visible = Array(columns.prefix(visibleCount))
    let table = CommonTable(
      name: "subquery", columns: visible.map { ScopeColumn(name: $0.name, type: $0.type) }, rows: .query(self),
      isMaterialized: true)
    return SelectPlan(allOf: .common(table), visible)
  }
}
