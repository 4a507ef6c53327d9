import Expressions
import Keys
import Schema
import Values

/// A statement, bound and planned: plain data over typed expressions, the same for every execution of its text. What an
/// execution adds is the parameters' values.
final class StatementPlan: Sendable {
  indirect enum Body: Sendable {
    case select(SelectPlan)
    case insert(InsertPlan)
    case update(UpdatePlan)
    case delete(DeletePlan)
    case joinedWrite(JoinedWritePlan)
    case explain(ExplainPlan)
    case routine(RoutinePlan)
    /// What is not planned, but carried out from its syntax.
    case utility(StatementSyntax)
  }
  let body: Body
  /// Of the user's parameters, then of the slots.
  let parameterTypes: [SQLType]
  let userParameterCount: Int
  let slots: [SlotSource]
  /// Nil where the statement yields no rows.
  let columns: [ResultColumn]?
  /// Whether another execution may use it.
  let isReusable: Bool
  /// The tables of WITH that change data, and those that read what these change. They run first, each once.
  let changes: [CommonTable]
  let returned: ReturnedQuery?

  // What follows from these, and is asked at each execution.

  let rowAccess: RowAccess
  let writes: Bool
  /// Whether its rows come of several reads that must be of one snapshot.
  let readsInSteps: Bool

  init(
    body: Body, parameterTypes: [SQLType], userParameterCount: Int, slots: [SlotSource], columns: [ResultColumn]?,
    isReusable: Bool, changes: [CommonTable] = [], returned: ReturnedQuery? = nil
  ) {
    self.body = body
    self.parameterTypes = parameterTypes
    self.userParameterCount = userParameterCount
    self.slots = slots
    self.columns = columns
    self.isReusable = isReusable
    self.changes = changes
    self.returned = returned
    rowAccess = changes.isEmpty && returned == nil ? body.rowAccess : .several
    writes = !changes.isEmpty || body.writes
    readsInSteps = body.readsInSteps
  }
}

/// What RETURNING makes of the rows that a change yields, where it has subqueries: a query over them.
struct ReturnedQuery: Sendable {
  let rows: CommonTable
  var query: SelectPlan
}

/// UPDATE or DELETE whose rows a query finds, as it reads other relations or has a subquery for each row.
struct JoinedWritePlan: Sendable {
  var table: TableDescriptor
  /// Yields the columns of its relations, those of the table first, and behind them the new values. It locks the table's
  /// rows.
  var query: SelectPlan
  /// How many columns the relations have.
  var width: Int
  /// The columns that get the new values; nil deletes the rows.
  var assigned: [Int]?
  /// Over the relations' columns, with those of the table as they are afterwards.
  var returning: [Expression]?
  /// Whether another part of the statement changes rows of the same table.
  var isShared = false

  /// A row of the query with the table's columns as they are afterwards.
  func updated(_ row: Row) -> Row {
    var new = row
    for (offset, column) in (assigned ?? []).enumerated() { new[column] = row[width + offset] }
    return new
  }
}

/// Rows of one relation of a query that are to be locked.
struct JoinLock: Sendable {
  var table: TableDescriptor
  /// The output column that is the first of the table's: they are all there.
  var offset: Int
  var locking: RowLocking
}

/// Where a query's rows come from.
indirect enum RowSource: Sendable {
  /// One row without columns.
  case nothing
  case table(TableDescriptor, KeyPlan)
  /// The table's rows that an index leads to.
  case index(IndexPath)
  /// The entries themselves, which have all that the query reads: its expressions are over them. And the same query over
  /// the rows, for who wants to lock those.
  case indexOnly(IndexPath, instead: SelectPlan)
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
struct SetOperationPlan: Sendable {
  var kind: SetOperationSyntax.Kind
  var isAll: Bool
  var branches: [SelectPlan]
  var types: [SQLType]
}

/// In key order, or against it.
enum ScanDirection: Sendable { case forward, backward }

struct SelectPlan: Sendable {
  var source: RowSource
  /// Over the source's row.
  var filter: Expression?
  var shape: Shape
  /// Over the shape's output row.
  var sort: [SortKey]
  var isDistinct: Bool
  var limit: Expression?
  var offset: Expression?
  /// `FETCH … WITH TIES`: rows that the order puts beside the last one come, too.
  var hasTies = false
  /// Of a row subquery: no row counts as a row of NULLs, and a second one is an error.
  var isSingleRow = false
  /// How many of the output columns the client sees; the rest is there to sort by.
  var visibleCount: Int
  var columns: [ResultColumn]
  /// The direction in which the source yields rows in the order asked for; nil where it does in neither.
  var direction: ScanDirection?
  var isSortedBySource: Bool { direction != nil }
  /// How the rows of the table that is its source are locked.
  var locking: RowLocking?
  /// Where it has several relations, whose rows are locked.
  var joinLocks: [JoinLock] = []
  /// Queries inside of its expressions.
  var subqueries: [SubqueryPlan] = []
  /// Window functions of its output, over the source's row or, where there are groups, over the group's.
  var windows: [WindowCall] = []
  /// Functions of its output that yield rows, over the same row.
  var sets: [SetCall] = []
  /// `DISTINCT ON`: the output columns of which each combination comes once, with the first row of the order.
  var distinctOn: [Int] = []
  /// Where the keys of its groups are those of several groupings.
  var groupingSets: GroupingSets?
  /// Whether it is the query of a view, for whose rows no way was chosen yet.
  var isUnplanned = false

  enum Shape: Sendable {
    case plain([Expression])
    /// `having` and `projection` see the group row: keys, then aggregates.
    case grouped(by: [Expression], aggregates: [AggregateCall], having: Expression?, projection: [Expression])
  }
}

/// How a value of a new row comes to be.
enum ColumnSource: Sendable {
  /// Over the source row (no columns for VALUES).
  case value(Expression)
  /// The next value of a sequence.
  case sequence(TableID)
  /// Over the new row, when it has its other values.
  case generated(Expression)
  case rowID

  /// What a column gets where no value is given.
  init(defaultOf column: ColumnDescriptor) {
    self =
      switch column.insertedDefault {
      case .expression(let expression, _): .value(expression)
      case .nextValue(let sequence), .identity(_, let sequence): .sequence(sequence)
      case .generated(let expression, _): .generated(expression)
      case .rowID: .rowID
      case nil: .value(.constant(.null, column.type))
      }
  }
}

struct InsertPlan: Sendable {
  var table: TableDescriptor
  var source: Source
  var onConflict: ConflictAction
  var arbiter = ConflictArbiter.primaryKey
  var returning: [Expression]?
  /// Queries inside of VALUES and of ON CONFLICT DO UPDATE; only the latter can read the row that is written.
  var subqueries: [SubqueryPlan] = []

  enum Source: Sendable {
    /// A source for every column of each row.
    case values([[ColumnSource]])
    /// One for every column, over the query's rows.
    case query(SelectPlan, [ColumnSource])
  }
}

struct UpdatePlan: Sendable {
  var table: TableDescriptor
  var rows: RowChoice
  var filter: Expression?
  var assignments: [Assignment]
  var returning: [Expression]?
  /// Queries inside of its expressions; none of them reads the row that is written.
  var subqueries: [SubqueryPlan] = []
  /// The same as a query that finds the rows: for subqueries that yield too much to be written out for the tablets.
  var joined: JoinedWritePlan?
}

struct DeletePlan: Sendable {
  var table: TableDescriptor
  var rows: RowChoice
  var filter: Expression?
  var returning: [Expression]?
  /// Queries inside of its expressions; none of them reads the row that is written.
  var subqueries: [SubqueryPlan] = []
  /// The same as a query that finds the rows: for subqueries that yield too much to be written out for the tablets.
  var joined: JoinedWritePlan?
}

extension RowChoice {
  /// The best way to the rows that a condition lets through, and what is left to be tested.
  static func choice(
    of table: TableDescriptor, _ condition: Expression?, in catalog: CatalogSnapshot
  ) -> (RowChoice, filter: Expression?) {
    // What a subquery gives is not known yet: the choice is made again when it is.
    let isOpen = condition?.columnsUsed.contains { $0 >= SubqueryPlan.valueBase } ?? false
    if isOpen { return (.keys(.whole), condition) }
    return switch AccessPlanner(table: table, catalog: catalog).access(for: condition) {
    case .table(let keys, let filter): (.keys(keys), filter)
    case .index(let path): (.index(path), condition)
    }
  }

  /// What reads and writes of these rows need.
  var access: StatementPlan.RowAccess {
    switch self {
    case .keys(let keys): keys.isPoints && !keys.hasSpan ? .single : .search
    case .index: .several
    }
  }
}

/// Which rows UPDATE and DELETE look at: by their keys, or by way of an index.
enum RowChoice: Sendable {
  case keys(KeyPlan)
  case index(IndexPath)
}

struct ExplainPlan: Sendable {
  enum Format: Sendable { case text, json, yaml, xml }
  var statement: StatementPlan
  var format: Format
  var isAnalyze: Bool
  var isVerbose: Bool
  var showsCosts: Bool
  var showsTiming: Bool
  var showsSummary: Bool
  var showsBuffers: Bool
}

extension RowSource {
  /// The queries that its rows are made of.
  var queries: [SelectPlan] {
    switch self {
    case .nothing, .table, .index, .indexOnly, .view, .functions, .values: []
    case .subquery(let inner): [inner]
    case .joined(let tree): tree.leaves.map(\.query)
    case .setOperation(let operation): operation.branches
    case .common(let table): table.queries
    }
  }

  /// The table whose rows it is, by whichever way.
  var table: TableID? {
    switch self {
    case .table(let table, _): table.id
    case .index(let path), .indexOnly(let path, _): path.table.id
    case .nothing, .view, .functions, .values, .subquery, .joined, .setOperation, .common: nil
    }
  }
  var isTable: Bool { table != nil }
}

extension SelectPlan {
  /// All columns of all rows of a source.
  init(allOf source: RowSource, _ columns: [ResultColumn]) {
    self.init(
      source: source, filter: nil, shape: .plain(columns.enumerated().map { .column($0.offset, $0.element.type) }),
      sort: [],
      isDistinct: false, limit: nil, offset: nil, visibleCount: columns.count, columns: columns)
  }

  /// The queries below this one: those that its rows come from, and those in its expressions.
  var inner: [SelectPlan] { source.queries + subqueries.map(\.query) }

  /// The locks that it takes, or that a query below it takes.
  var innermostLocking: RowLocking? {
    locking ?? joinLocks.first?.locking ?? inner.lazy.compactMap(\.innermostLocking).first
  }

  var readsTable: Bool { source.isTable || inner.contains(where: \.readsTable) }

  /// How many reads of tables it takes; where it is more than one, they are of one snapshot.
  private var readCount: Int {
    let own = if case .index = source { 2 } else { source.isTable ? 1 : 0 }
    let below = inner.reduce(0) { $0 + $1.readCount }
    return own + min(2, repeatsQueries ? 2 * below : below)
  }

  /// Whether a query below it may run more than once: for each row, or for each step of a recursion.
  private var repeatsQueries: Bool {
    if !subqueries.isEmpty { return true }
    switch source {
    case .joined(let tree): return tree.leaves.contains { !$0.lateral.isEmpty }
    case .common(let table): return if case .recursion = table.rows { true } else { false }
    default: return false
    }
  }

  var rowAccess: StatementPlan.RowAccess {
    innermostLocking != nil || readsInSteps ? .several : readsTable ? .single : .none
  }

  var readsInSteps: Bool { readCount > 1 }
}

extension [SubqueryPlan] {
  var readTables: Bool { contains { $0.query.readsTable } }
}

extension StatementPlan {
  /// What a statement needs of the cluster's rows.
  enum RowAccess: Comparable {
    case none
    /// A single read, or a single mutation, which is a transaction of its own if nothing else belongs to it.
    case single
    /// A mutation of rows that it has to look for: READ COMMITTED, if it is a transaction of its own.
    case search
    /// Several steps that must see and do one thing, or locks that someone has to hold.
    case several
  }
}

extension StatementPlan.Body {
  fileprivate var readsInSteps: Bool {
    guard case .select(let plan) = self else { return false }
    return plan.innermostLocking != nil || plan.readsInSteps
  }

  fileprivate var rowAccess: StatementPlan.RowAccess {
    switch self {
    case .joinedWrite: return .several
    case .select(let plan): return plan.rowAccess
    case .insert(let plan):
      switch (plan.source, plan.arbiter) {
      case _ where plan.subqueries.readTables || plan.subqueries.contains(where: \.isCorrelated): return .several
      case (.query(let query, _), _) where query.readsTable: return .several
      case (_, let arbiter) where !arbiter.indexes.isEmpty: return .several
      default: return .single
      }
    case .update(let plan): return plan.subqueries.readTables || plan.joined != nil ? .several : plan.rows.access
    case .delete(let plan): return plan.subqueries.readTables || plan.joined != nil ? .several : plan.rows.access
    case .explain(let plan): return plan.isAnalyze ? plan.statement.rowAccess : .none
    // COPY, which is none without a table, asks for its transaction itself, as the statements of a function do.
    case .utility, .routine: return .none
    }
  }

  fileprivate var writes: Bool {
    switch self {
    case .insert, .update, .delete, .joinedWrite: true
    case .explain(let plan): plan.isAnalyze && plan.statement.writes
    case .select(let plan): plan.innermostLocking != nil
    case .utility, .routine: false
    }
  }
}
