import Expressions
import Keys
import Schema
import SessionState
import Synchronization
import Syntax
import Values

/// A statement as plain data over typed expressions. What an execution adds is the parameters' values.
///
/// The binder makes a `BoundStatement` once for a text. The optimizer makes a `PhysicalStatement` of that, and only this can run.
package final class StatementPlan<Query: QueryForm>: Sendable {
  package indirect enum Body: Sendable {
    case select(Query)
    case insert(InsertPlan<Query>)
    case change(ChangePlan<Query>)
    case explain(ExplainPlan<Query>)
    case routine(RoutinePlan<Query>)
    /// What is not planned, but carried out from its syntax.
    case utility(StatementSyntax)
  }
  package let body: Body
  /// Of the user's parameters, then of the slots.
  package let parameterTypes: [SQLType]
  package let userParameterCount: Int
  package let parameterDomains: [Int: TableID]
  package let slots: [SlotSource]
  /// Nil where the statement yields no rows.
  package let columns: [ResultColumn]?
  /// Whether another execution may use it.
  package let isReusable: Bool
  /// The tables of WITH that change data, and those that lock rows which the statement changes. Each runs once.
  package let changes: [Query.Table]
  /// Whether the session runs functions or triggers in the middle of it.
  package let runsRoutines: Bool

  // What follows from these, and is asked at each execution.

  package let rowAccess: RowAccess
  /// Whether it changes or locks rows.
  package let writes: Bool
  /// Whether it is INSERT, UPDATE, DELETE or MERGE, or has one of these in WITH.
  package let changesRows: Bool
  /// Whether its rows come of several reads that must be of one snapshot.
  package let readsInSteps: Bool
  /// Whether an execution needs values from its session. The slots of outer columns are set by the query itself.
  package let hasSessionSlots: Bool
  package let explainsGenericPlan: Bool
  /// Whether each row has to be written before the next is computed, because a call could tell the difference.
  package let writesRowByRow: Bool
  /// For each parameter, whether it has its value before the statement runs.
  package let parametersKnownAtStart: [Bool]
  private let compiled = Mutex<(any AnyObject & Sendable)?>(nil)

  package init(
    body: Body, parameterTypes: [SQLType], userParameterCount: Int, slots: [SlotSource], columns: [ResultColumn]?,
    isReusable: Bool, changes: [Query.Table] = [], runsRoutines: Bool = false, parameterDomains: [Int: TableID] = [:]
  ) {
    self.parameterDomains = parameterDomains
    self.body = body
    self.parameterTypes = parameterTypes
    self.userParameterCount = userParameterCount
    self.slots = slots
    self.columns = columns
    self.isReusable = isReusable
    self.changes = changes
    self.runsRoutines = runsRoutines
    let isOneStep = changes.isEmpty && body.returning?.subqueries.isEmpty != false && !runsRoutines
    rowAccess = isOneStep ? body.rowAccess : .several
    writes = !changes.isEmpty || body.writes
    changesRows = body.changedTable != nil || !changes.isEmpty && body.source != nil
    readsInSteps = body.readsInSteps
    hasSessionSlots = slots.contains { if case .outerColumn = $0 { false } else { true } }
    explainsGenericPlan = if case .explain(let plan) = body { plan.isGeneric } else { false }
    parametersKnownAtStart =
      Array(repeating: true, count: userParameterCount)
      + slots.map { if case .outerColumn = $0 { false } else { true } }
    writesRowByRow = writes && Self.writesRowByRow(Self.parts(of: body, behind: changes), runsRoutines: runsRoutines)
  }
}

extension BoundStatement {
  /// The types of the user's parameters as a client sees them: a domain has its own id.
  package var shownParameterTypes: [SQLType] {
    parameterTypes.prefix(userParameterCount).enumerated().map { index, type in
      parameterDomains[index].map { SQLType(TypeKind($0.rawValue, type.representation)) } ?? type
    }
  }
}

extension PhysicalStatement {
  /// Keeps what the executor has made of the plan, for all its executions. That is always of one class, and must not keep the plan.
  package func program<Program: AnyObject & Sendable>(_ make: () -> Program) -> Program {
    if let known = compiled.withLock({ $0 }) { return unsafeDowncast(known, to: Program.self) }
    let made = make()
    compiled.withLock { $0 = made }
    return made
  }
}

/// Rows of one relation of a query that are to be locked.
package struct JoinLock: Sendable {
  package var table: TableDescriptor
  /// Where the table's columns begin in the row of the query's source.
  package var offset: Int
  package var locking: RowLocking

  package init(table: TableDescriptor, offset: Int, locking: RowLocking) {
    self.table = table
    self.offset = offset
    self.locking = locking
  }
}

/// Where a query's rows come from.
package indirect enum RowSource: Sendable {
  /// One row without columns.
  case nothing
  case table(TableDescriptor)
  case view(VirtualTable)
  /// The rows of functions, side by side, and their number where that is asked for.
  case functions([FunctionSource], hasOrdinality: Bool)
  case values([[Expression]])
  case subquery(SelectPlan)
  /// Several relations: rows have the columns of all of them, one relation behind the other.
  case joined(JoinTree)
  case setOperation(SetOperationPlan)
  case common(CommonTable)
}

/// `UNION`, `INTERSECT` or `EXCEPT` over queries whose columns have the same types.
package struct SetOperationPlan: Sendable {
  package var kind: SetOperationSyntax.Kind
  package var isAll: Bool
  package var branches: [SelectPlan]
  package var types: [SQLType]
  /// Set for the union of a table and its descendants in a locking query. It has the columns of all these tables side by side, and a row
  /// has values for one of them.
  package var lockedTables: [TableDescriptor] = []

  package init(kind: SetOperationSyntax.Kind, isAll: Bool, branches: [SelectPlan], types: [SQLType]) {
    self.kind = kind
    self.isAll = isAll
    self.branches = branches
    self.types = types
  }
}

/// A query as the binder has resolved it.
package struct SelectPlan: Sendable {
  package var source: RowSource
  /// Where its source is one table: the name that the query gives it, for EXPLAIN.
  package var alias: String?
  /// Over the source's row.
  package var filter: Expression?
  package var shape: Shape
  /// Over the shape's output row.
  package var sort: [SortKey]
  package var isDistinct: Bool
  package var limit: Expression?
  package var offset: Expression?
  /// `FETCH … WITH TIES`: rows that the order puts beside the last one come, too.
  package var hasTies = false
  /// Of a row subquery: no row counts as a row of NULLs, and a second one is an error.
  package var isSingleRow = false
  /// How many of the output columns the client sees; the rest is there to sort by.
  package var visibleCount: Int
  package var columns: [ResultColumn]
  /// How the rows of the table that is its source are locked.
  package var locking: RowLocking?
  /// Where it has several relations, whose rows are locked.
  package var joinLocks: [JoinLock] = []
  /// Queries inside of its expressions.
  package var subqueries: [BoundSubquery] = []
  /// Window functions of its output, over the source's row or, where there are groups, over the group's.
  package var windows: [WindowCall] = []
  /// Functions of its output that yield rows, over the same row.
  package var sets: [SetCall] = []
  /// `DISTINCT ON`: the output columns of which each combination comes once, with the first row of the order.
  package var distinctOn: [Int] = []
  /// Where the keys of its groups are those of several groupings.
  package var groupingSets: GroupingSets?
  /// Whether it hides rows that the conditions of a query around it must not see, unless they are leakproof.
  package var isBarrier = false
  /// Set where it only applies policies: it yields the columns of this table.
  package var securedTable: TableDescriptor?
  /// Whether the rows that OFFSET skips come, too: the query around it skips them.
  package var keepsSkippedRows = false

  package init(
    source: RowSource, filter: Expression? = nil, shape: Shape, sort: [SortKey], isDistinct: Bool,
    limit: Expression? = nil, offset: Expression? = nil, hasTies: Bool = false, isSingleRow: Bool = false,
    visibleCount: Int, columns: [ResultColumn], locking: RowLocking? = nil,
    joinLocks: [JoinLock] = [], subqueries: [BoundSubquery] = [], windows: [WindowCall] = [], sets: [SetCall] = [],
    distinctOn: [Int] = [], groupingSets: GroupingSets? = nil
  ) {
    self.source = source
    self.filter = filter
    self.shape = shape
    self.sort = sort
    self.isDistinct = isDistinct
    self.limit = limit
    self.offset = offset
    self.hasTies = hasTies
    self.isSingleRow = isSingleRow
    self.visibleCount = visibleCount
    self.columns = columns
    self.locking = locking
    self.joinLocks = joinLocks
    self.subqueries = subqueries
    self.windows = windows
    self.sets = sets
    self.distinctOn = distinctOn
    self.groupingSets = groupingSets
  }

  package enum Shape: Sendable {
    case plain([Expression])
    /// `having` and `projection` see the group row: keys, then aggregates.
    case grouped(by: [Expression], aggregates: [AggregateCall], having: Expression?, projection: [Expression])
  }
}

package enum ExplainFormat: Sendable { case text, json, yaml, xml }

package struct ExplainPlan<Query: QueryForm>: Sendable {
  package var statement: StatementPlan<Query>
  package var format: ExplainFormat
  package var isAnalyze: Bool
  package var isVerbose: Bool
  package var showsCosts: Bool
  package var showsTiming: Bool
  package var showsSummary: Bool
  package var showsBuffers: Bool
  /// `GENERIC_PLAN`: the plan for parameters whose values are not known. Nothing is computed for it.
  package var isGeneric = false

  package init(
    statement: StatementPlan<Query>, format: ExplainFormat, isAnalyze: Bool, isVerbose: Bool, showsCosts: Bool,
    showsTiming: Bool,
    showsSummary: Bool, showsBuffers: Bool
  ) {
    self.statement = statement
    self.format = format
    self.isAnalyze = isAnalyze
    self.isVerbose = isVerbose
    self.showsCosts = showsCosts
    self.showsTiming = showsTiming
    self.showsSummary = showsSummary
    self.showsBuffers = showsBuffers
  }

  /// The same options for another form of its statement.
  package func with<Other>(_ other: StatementPlan<Other>) -> ExplainPlan<Other> {
    var plan = ExplainPlan<Other>(
      statement: other, format: format, isAnalyze: isAnalyze, isVerbose: isVerbose, showsCosts: showsCosts,
      showsTiming: showsTiming, showsSummary: showsSummary, showsBuffers: showsBuffers)
    plan.isGeneric = isGeneric
    return plan
  }
}

extension RowSource {
  /// The queries that its rows are made of.
  package var queries: [SelectPlan] {
    switch self {
    case .nothing, .table, .view, .functions, .values: []
    case .subquery(let inner): [inner]
    case .joined(let tree): tree.leaves.map { SelectPlan(allOf: $0.source, []) }
    case .setOperation(let operation): operation.branches
    case .common(let table): table.queries
    }
  }

  package var table: TableID? { if case .table(let table) = self { table.id } else { nil } }

  package var isTable: Bool { table != nil }
}

extension SelectPlan {
  /// All columns of all rows of a source.
  package init(allOf source: RowSource, _ columns: [ResultColumn]) {
    self.init(
      source: source, filter: nil, shape: .plain(columns.enumerated().map { .column($0.offset, $0.element.type) }),
      sort: [],
      isDistinct: false, limit: nil, offset: nil, visibleCount: columns.count, columns: columns)
  }

  /// The queries below this one: those that its rows come from, and those in its expressions.
  package var inner: [SelectPlan] { source.queries + subqueries.map(\.query) }
}

extension Array {
  package func readTables<Query>() -> Bool where Element == SubqueryPlan<Query> {
    contains { $0.query.bound.readsTable }
  }
}

/// What a statement needs of the cluster's rows.
package enum RowAccess: Comparable {
  case none
  /// A single read, or a single mutation, which is a transaction of its own if nothing else belongs to it.
  case single
  /// A mutation of rows that it has to look for: READ COMMITTED, if it is a transaction of its own.
  case search
  /// Several steps that must see and do one thing, or locks that someone has to hold.
  case several
}

extension StatementPlan.Body {
  fileprivate var readsInSteps: Bool {
    guard case .select(let plan) = self else { return false }
    return plan.bound.innermostLocking != nil || plan.readsInSteps
  }

  fileprivate var rowAccess: RowAccess {
    switch self {
    case .select(let plan): return plan.rowAccess
    case .insert(let plan):
      switch plan.source {
      case _ where !plan.fitsLeader || plan.checks.contains { !$0.subqueries.isEmpty }:
        return .several
      case _ where plan.subqueries.readTables() || plan.subqueries.contains(where: { $0.isCorrelated }): return .several
      case .query(let query, _) where query.bound.readsTable: return .several
      default: return .single
      }
    case .change(let plan): return plan.subqueries.readTables() ? .several : plan.direct?.rows.access ?? .several
    case .explain(let plan): return plan.isAnalyze ? plan.statement.rowAccess : .none
    // COPY, which is none without a table, asks for its transaction itself, as the statements of a function do.
    case .utility, .routine: return .none
    }
  }

  fileprivate var writes: Bool {
    switch self {
    case .insert, .change: true
    case .explain(let plan): plan.isAnalyze && plan.statement.writes
    case .select(let plan): plan.bound.innermostLocking != nil
    case .utility, .routine: false
    }
  }
}

extension RowChoice {
  /// What reads and writes of these rows need.
  var access: RowAccess {
    switch self {
    case .keys(let keys): keys.isPoints && !keys.hasSpan ? .single : .search
    case .index(let path): path.isOneRead ? .search : .several
    }
  }
}
