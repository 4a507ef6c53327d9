import Expressions
import Keys
import Schema
import Values

/// What a write yields for each of its rows.
package struct Returning<Query: QueryForm>: Sendable {
  /// Over the row as it is stored, or as it was before a delete. The columns of other relations stand behind it.
  package var expressions: [Expression]
  package var subqueries: [SubqueryPlan<Query>]
  /// Whether the row goes on with the table's columns before the change, those after it, and the name of the command. A version that
  /// does not exist is all NULL.
  package var readsVersions: Bool

  package init(_ expressions: [Expression], subqueries: [SubqueryPlan<Query>], readsVersions: Bool = false) {
    self.expressions = expressions
    self.subqueries = subqueries
    self.readsVersions = readsVersions
  }
}

package struct InsertPlan<Query: QueryForm>: Sendable {
  package indirect enum Source: Sendable {
    /// A source for every column of each row.
    case values([[ColumnSource]])
    /// One for every column, over the query's rows.
    case query(Query, [ColumnSource])
  }

  package var table: TableDescriptor
  package var source: Source
  package var onConflict: ConflictAction
  package var arbiter = ConflictArbiter.primaryKey
  package var checks: [RowCheck<Query>] = []
  /// The parameter that is true in RETURNING for a row that ON CONFLICT has updated: `xmax` reads it.
  package var updateMark: Int?
  package var returning: Returning<Query>?
  /// Queries inside of VALUES and of ON CONFLICT DO UPDATE; only the latter can read the row that is written.
  package var subqueries: [SubqueryPlan<Query>] = []

  package init(
    table: TableDescriptor, source: Source, onConflict: ConflictAction,
    arbiter: ConflictArbiter = ConflictArbiter.primaryKey, returning: Returning<Query>? = nil,
    subqueries: [SubqueryPlan<Query>] = []
  ) {
    self.table = table
    self.source = source
    self.onConflict = onConflict
    self.arbiter = arbiter
    self.returning = returning
    self.subqueries = subqueries
  }

  /// Whether a tablet's leader can do all that follows once the rows are made and have passed their policies.
  package var fitsLeader: Bool {
    guard case .fail = onConflict, !table.hasOwnDependents, returning?.readsVersions != true else { return false }
    return updateMark == nil && returning?.subqueries.isEmpty != false && checks.allSatisfy { $0.subject == .proposed }
  }
}

/// UPDATE, DELETE or MERGE: a query finds rows, and the first clause that applies to a row changes it.
package struct ChangePlan<Query: QueryForm>: Sendable {
  /// Its expressions are over the row of `search`.
  package struct Clause: Sendable {
    package var match = MergeMatch.both
    package var condition: Expression?
    package var action: ChangeAction
    package var checks: [RowCheck<Query>] = []

    package init(_ action: ChangeAction) { self.action = action }
  }

  package var table: TableDescriptor
  package var command: ChangeCommand
  /// Yields the columns of its relations, those of the table first, and behind them the values of `foundColumns`. A row of MERGE
  /// may lack the table's row.
  package var search: Query
  /// How many columns the relations have.
  package var width: Int
  /// Of a MERGE that keeps the table's rows without a partner: a column that is NULL only in these.
  package var sourceMark: Int?
  /// Of such a MERGE: those of `conditions` that come from policies and views.
  package var visibility: [Expression] = []
  /// Whether the search may find a row of the table several times.
  package var isJoined = false
  /// What a row that has changed since the search must still meet, in this order: policies and views, then the statement's condition.
  package var conditions: [Expression] = []
  package var clauses: [Clause]
  /// Those of the search come first.
  package var subqueries: [SubqueryPlan<Query>] = []
  package var returning: Returning<Query>?
  /// The columns whose new values the search computes, as it can run their subqueries for many rows at a time.
  package var foundColumns: [Int] = []
  package var direct: DirectChange?
  /// Set for a part of a statement that changes the rows of a child. It runs behind the statement's body, and adds to its result.
  package var continuesBody = false
  /// Set by the optimizer: subqueries of the conditions that run once, before the search, by their places in the list. The
  /// expressions read their values from parameters.
  package var fixedValues: [(subquery: Int, parameter: Int)] = []

  package init(table: TableDescriptor, command: ChangeCommand, search: Query, width: Int, clauses: [Clause]) {
    (self.table, self.command, self.search, self.width, self.clauses) = (table, command, search, width, clauses)
  }

  /// Those of all its clauses.
  package var assignments: [Assignment] {
    clauses.flatMap { clause -> [Assignment] in if case .update(let own) = clause.action { own } else { [] } }
  }
}

package enum ChangeCommand: Sendable { case update, delete, merge }

package enum ChangeAction: Sendable {
  case nothing
  case insert([ColumnSource])
  /// With those of the generated columns that follow from the others.
  case update([Assignment])
  case delete
}

/// A change as a mutation that the tablets evaluate, once the subqueries have their values.
package struct DirectChange: Sendable {
  package var rows: RowChoice
  package var filter: Expression?
  /// Nil deletes the rows.
  package var assignments: [Assignment]?
  /// Whether the assignments do the work of the table's triggers.
  package var inlinesTriggers = false
  /// Estimated.
  package var rowCount = 1.0

  package init(rows: RowChoice, filter: Expression?, assignments: [Assignment]?) {
    (self.rows, self.filter, self.assignments) = (rows, filter, assignments)
  }
}

/// Which rows UPDATE and DELETE look at: by their keys, or by way of an index.
package indirect enum RowChoice: Sendable {
  case keys(KeyPlan)
  case index(IndexPath)
}

extension TableDescriptor {
  /// Whether new values in these columns can break a unique or exclusion constraint other than the primary key.
  package func hasUniqueColumn(among columns: [Int]) -> Bool {
    indexes.contains { ($0.isUnique || $0.isExclusion) && !$0.columnsUsed(of: self).isDisjoint(with: columns) }
  }

  /// The columns of an index that a foreign key can refer to; none unless it is unique over plain columns and all rows.
  package func referableColumns(of index: IndexDescriptor) -> [Int] {
    guard index.isUnique || index.isTemporal, ownPredicate(of: index) == nil else { return [] }
    let columns = index.keys.compactMap(\.column)
    return columns.count == index.keys.count ? columns : []
  }

  /// An update that names one of these locks `FOR UPDATE`, whatever its value is. PostgreSQL does so where it locks a row before it
  /// has the new one.
  package var lockingColumns: [Int] {
    userKeyPositions + indexes.filter { $0.predicate == nil }.flatMap(referableColumns)
  }

  package func hasKey(among assigned: [Int]) -> Bool { lockingColumns.contains(where: assigned.contains) }

  package var hasTriggerBeforeUpdate: Bool {
    triggers.contains { $0.timing == .before && $0.isForEachRow && $0.operations.contains(.update) }
  }
}

extension StatementPlan.Body {
  /// The table whose rows it changes itself.
  package var changedTable: TableDescriptor? {
    switch self {
    case .insert(let plan): plan.table
    case .change(let plan): plan.table
    case .select, .explain, .utility, .routine: nil
    }
  }

  package var returning: Returning<Query>? {
    switch self {
    case .insert(let plan): plan.returning
    case .change(let plan): plan.returning
    case .select, .explain, .utility, .routine: nil
    }
  }

  /// The subqueries of a write's own expressions.
  package var subqueries: [SubqueryPlan<Query>] {
    let returned = returning?.subqueries ?? []
    switch self {
    case .insert(let plan): return plan.subqueries + plan.checks.flatMap { $0.subqueries } + returned
    case .change(let plan):
      return plan.subqueries + plan.clauses.flatMap { $0.checks }.flatMap { $0.subqueries } + returned
    case .select, .explain, .utility, .routine: return []
    }
  }

  /// All queries that the executor may open for it.
  package var queries: [Query] {
    var all = (source.map { [$0] } ?? []) + subqueries.map { $0.query }
    if case .routine(let plan) = self { all.append(plan.arguments) }
    return all
  }

  /// The query that yields its rows.
  package var source: Query? {
    switch self {
    case .select(let plan): plan
    case .insert(let plan): if case .query(let query, _) = plan.source { query } else { nil }
    case .change(let plan): plan.search
    case .explain, .utility, .routine: nil
    }
  }
}

extension StatementPlan {
  /// The changes of WITH, and then the statement behind it.
  package var parts: [Body] { Self.parts(of: body, behind: changes) }

  static func parts(of body: Body, behind changes: [Query.Table]) -> [Body] {
    changes.compactMap(Query.change) + [body]
  }

  /// The tables that its queries name.
  package var tables: [TableDescriptor] {
    if case .explain(let plan) = body { return plan.statement.tables }
    return parts.compactMap { $0.changedTable } + parts.flatMap { $0.queries }.flatMap { $0.bound.tables }
  }
}

extension ConflictAction {
  /// What DO UPDATE computes.
  package var expressions: [Expression] {
    guard case .update(let assignments, let filter) = self else { return [] }
    return assignments.map(\.value) + (filter.map { [$0] } ?? [])
  }

  package func mapped(_ map: (Expression) -> Expression) -> ConflictAction {
    guard case .update(let assignments, let filter) = self else { return self }
    return .update(assignments.map { Assignment(column: $0.column, value: map($0.value)) }, filter: filter.map(map))
  }
}

// The values of some subqueries, written into the expressions that ask for them.

extension [Assignment] {
  package func putting(_ results: [Expression?]) -> Self {
    map { Assignment(column: $0.column, value: $0.value.putting(results)) }
  }
}

extension BoundChange {
  package mutating func put(_ results: [Expression?]) {
    search = search.putting(results)
    subqueries = subqueries.putting(results)
    conditions = conditions.map { $0.putting(results) }
    visibility = visibility.map { $0.putting(results) }
    if var own = direct {
      own.filter = own.filter?.putting(results)
      own.assignments = own.assignments?.putting(results)
      direct = own
    }
    for place in clauses.indices {
      if case .update(let own) = clauses[place].action { clauses[place].action = .update(own.putting(results)) }
    }
  }
}
