import Expressions
import Plan
import Schema
import Syntax
import Values

/// One operator of the logical tree, with those below it. It says which rows a query has, and not how to get them.
///
/// Expressions name columns by ids that are unique in the statement, so a rule can move one without changing it.
final class Relation {
  indirect enum Operation {
    case scan(Scan)
    case source(Source)
    /// All conditions hold, and are tested in their order.
    case filter([Expression])
    /// These four add columns to those of their input.
    case compute([Computed])
    case call(BoundSubquery, PlanColumn)
    case window([(column: PlanColumn, call: WindowCall)])
    case expand([(column: PlanColumn, call: SetCall)])
    case join(Join)
    /// Each input but the last has one row, whose value is a parameter of the inputs behind it.
    case initPlan([OuterValue])
    case group(Group)
    case sort([SortKey])
    case unique([Int])
    case limit(RowLimit)
    case setOperation(SetOperation)
    /// With the output of each input but the first.
    case lock(LockPlan, rechecked: [[Expression]])
    /// Only leakproof conditions may see the rows that its input hides.
    case barrier
    case readAhead
    case present
  }

  struct Scan {
    var table: TableDescriptor
    var facts: TableFacts
    var alias: String?
    /// The id of its first column. The others follow.
    var firstID: Int
    var conditions: [Expression] = []
    /// Whether the tablets may lock its rows, for which entries of an index are not enough.
    var isLocked = false
    /// Set where it reads only about so many rows, which an index proposes.
    var proposedCount: Double?
    var visibility = NearLookup.Visibility.all

    func onTable(_ expression: Expression) -> Expression { expression.mapColumns { $0 - firstID } }

    var conditionsOnTable: [Expression] { conditions.map(onTable) }

    /// Whether its conditions give each column of a unique key one value.
    func findsOneRow(in catalog: CatalogSnapshot) -> Bool {
      let fixed = conditions.compactMap(\.fixedColumn)
      return !fixed.isEmpty && table.uniqueKeys(in: catalog).contains { $0.allSatisfy { fixed.contains($0 + firstID) } }
    }
  }

  /// Rows that are no table's. There is one way to get them.
  struct Source {
    var operation: PlanNode.Operation
    var columns: [PlanColumn]
    var rowCount: Double
    var cost = 0.0
    /// Of a recursion that nothing else reads: its plan, which may run in this place and keep no rows.
    var recursion: (root: PlanNode, readsOuterRow: Bool)?
  }

  struct Computed {
    var column: PlanColumn
    var value: Expression
  }

  struct Join {
    var type: JoinType
    var conditions: [Expression] = []
    /// What the right side reads of a left row. With any, this is an *apply* join.
    var parameters: [OuterValue] = []
    /// As `NestedLoop.premise`.
    var premise: Expression?
    /// Of an `array` join.
    var element: Expression?
    /// Whether the right side has to run again for each left row, as it may give other rows.
    var runsForEachRow = false
    /// Whether the join may come before other joins of its left side.
    var isMovable = true
    /// Columns whose relations have to be joined before it, as its right side might fail for a row that these joins remove.
    var awaited: Set<Int> = []
    /// Of an apply join: whether PostgreSQL makes a plain join of it. A condition of its right side may then fail for any row.
    var mayTestAllRows = false

    /// Whether it only tests left rows, or adds a value to them.
    var isOfSubquery: Bool { type.partnersWanted != nil || type.value != nil }

    /// Turns a left join into an inner one. A condition above it must drop the rows that have no partner.
    mutating func makeInner() {
      type = .inner
      conditions += premise.take()?.conjuncts ?? []
    }

    /// Of a subquery: whether some left row may make it raise an error.
    func mayFail(over right: Relation, in catalog: CatalogSnapshot) -> Bool {
      if !right.isHarmless || right.mayFail(for: parameters) || expressions.contains(where: \.mayFail) { return true }
      return if case .single = type { !right.hasOneRowAtMost(in: catalog) } else { false }
    }

    var expressions: [Expression] {
      conditions + parameters.map(\.value) + [premise, element, type.comparison].compactMap { $0 }
    }
  }

  struct Group {
    var keys: [Computed]
    var aggregates: [(column: PlanColumn, call: AggregateCall)] = []
    var sets: GroupingSets?
  }

  /// `UNION ALL`, `INTERSECT` or `EXCEPT`.
  struct SetOperation {
    var kind = SetOperationSyntax.Kind.union
    var isAll = true
    var columns: [PlanColumn]
    /// For each input, the values of these columns.
    var branches: [[Expression]]
  }

  let operation: Operation
  let inputs: [Relation]
  let columns: [PlanColumn]
  /// The estimate, once it is made.
  var rowCount: Double?

  init(_ operation: Operation, _ inputs: [Relation] = []) {
    self.operation = operation
    self.inputs = inputs
    let below = inputs.last?.columns ?? []
    columns =
      switch operation {
      case .scan(let scan): scan.table.types.enumerated().map { PlanColumn(scan.firstID + $0, $1) }
      case .source(let source): source.columns
      case .compute(let computed): below + computed.map(\.column)
      case .call(_, let column): below + [column]
      case .window(let calls): below + calls.map(\.column)
      case .expand(let calls): below + calls.map(\.column)
      case .join(let join): inputs[0].columns + (join.type.yieldsPartners ? below : join.type.value.map { [$0] } ?? [])
      case .group(let group): group.keys.map(\.column) + group.aggregates.map(\.column)
      case .setOperation(let operation): operation.columns
      case .lock(let plan, _): plan.output.compactMap { id in inputs[0].columns.first { $0.id == id } }
      case .filter, .initPlan, .sort, .unique, .limit, .barrier, .readAhead, .present: below
      }
  }

  /// One row without columns.
  static var oneRow: Relation { Relation(.source(Source(operation: .values([[]]), columns: [], rowCount: 1))) }

  var isOneRow: Bool {
    guard case .source(let source) = operation, case .values(let rows) = source.operation else { return false }
    return rows.count == 1 && columns.isEmpty
  }

  /// The only input, or the one whose rows it yields.
  var input: Relation { inputs[inputs.count - 1] }

  func over(_ others: [Relation]) -> Relation {
    others.elementsEqual(inputs, by: ===) ? self : Relation(operation, others)
  }

  /// The same over another `input`.
  func over(_ other: Relation) -> Relation { over(inputs.dropLast() + [other]) }

  /// Whether its operation, or one below it, passes a test.
  func contains(where test: (Operation) -> Bool) -> Bool {
    test(operation) || inputs.contains { $0.contains(where: test) }
  }

  func filtered(by conditions: [Expression]) -> Relation {
    conditions.isEmpty ? self : Relation(.filter(conditions), [self])
  }

  func computing(_ computed: [Computed]) -> Relation { computed.isEmpty ? self : Relation(.compute(computed), [self]) }

  private(set) lazy var ids = Set(columns.map(\.id))

  /// What it computes itself.
  var expressions: [Expression] {
    switch operation {
    case .scan(let scan): scan.conditions
    case .source(let source): PlanNode(source.operation, columns: []).expressions
    case .filter(let conditions): conditions
    case .compute(let computed): computed.map(\.value)
    case .call(let call, _): call.inputs
    case .window(let calls): calls.flatMap { $0.call.expressions + $0.call.frameExpressions }
    case .expand(let calls): calls.map(\.call.call)
    case .join(let join): join.expressions
    case .initPlan(let values): values.map(\.value)
    case .group(let group): group.keys.map(\.value) + group.aggregates.flatMap(\.call.parts)
    case .limit(let limit): [limit.limit, limit.offset].compactMap { $0 }
    case .setOperation(let operation): Array(operation.branches.joined())
    case .lock(_, let rechecked): Array(rechecked.joined())
    case .sort, .unique, .barrier, .readAhead, .present: []
    }
  }

  /// The columns of its inputs that it reads itself.
  var columnsRead: Set<Int> {
    switch operation {
    case .sort(let keys): Set(keys.map(\.column))
    case .unique(let columns): Set(columns)
    case .limit(let limit): Set(limit.ties?.map(\.column) ?? [])
    case .lock(let plan, _): expressions.columnsUsed.union(plan.output + plan.source.map(\.column))
    default: expressions.columnsUsed
    }
  }

  // MARK: Properties that rules respect

  /// All parameters that it or an operator below it reads.
  private(set) lazy var parameters: Set<Int> = inputs.reduce(into: expressions.parametersUsed) {
    $0.formUnion($1.parameters)
  }

  /// Whether it shows how often, or for which rows, it has run.
  private(set) lazy var isVolatile: Bool = {
    switch operation {
    case .lock: return true
    case .call(let call, _) where call.isOrderedCall: return true
    case .source(let source):
      if case .routine(let call, _) = source.operation, call.function.volatility == .volatile { return true }
    default: break
    }
    return inputs.contains(where: \.isVolatile) || expressions.contains(where: \.isVolatile)
  }()

  /// Whether it has no effects, and no row makes it fail. Then it may also run for rows that do not ask for it.
  private(set) lazy var isHarmless: Bool = {
    if case .join(let join) = operation, case .single = join.type { return false }
    if case .join(let join) = operation, inputs[1].mayFail(for: join.parameters) { return false }
    if case .group(let group) = operation, !group.aggregates.allSatisfy(\.call.cannotFail) { return false }
    if case .window = operation { return false }
    if case .source(let source) = operation, case .common = source.operation { return false }
    return !isVolatile && !callsSession && !expressions.contains(where: \.mayFail) && inputs.allSatisfy(\.isHarmless)
  }()

  /// Whether some outer row may make one of its expressions fail, as `100 / $outer` does.
  func mayFail(for outer: [OuterValue]) -> Bool {
    guard outer.contains(where: { parameters.contains($0.parameter) }) else { return false }
    return expressions.contains { $0.putting(parameters: outer).mayFail } || inputs.contains { $0.mayFail(for: outer) }
  }

  private(set) lazy var callsSession: Bool = {
    if case .call = operation { return true }
    if case .source(let source) = operation, case .routine = source.operation { return true }
    return inputs.contains(where: \.callsSession)
  }()

  /// Whether it reads a table of WITH whose rows depend on an outer row or on the step of a recursion.
  private(set) lazy var readsVaryingTable: Bool = {
    if case .source(let source) = operation, case .common(let table, _) = source.operation { return table.varies }
    return inputs.contains(where: \.readsVaryingTable)
  }()

  private(set) lazy var readsTable: Bool = {
    if case .scan = operation { return true }
    if case .source(let source) = operation, case .common = source.operation { return true }
    return inputs.contains(where: \.readsTable)
  }()

  /// The same without the rows that a write in WITH returns.
  private var readsStoredRows: Bool {
    if case .source(let source) = operation, case .common(let table, _) = source.operation, case .change = table.rows {
      return false
    }
    return inputs.isEmpty ? readsTable : inputs.contains(where: \.readsStoredRows)
  }

  private lazy var hasOrderedCalls: Bool = {
    if case .call(let call, _) = operation, call.isOrderedCall { return true }
    if case .source(let source) = operation, case .common(let table, _) = source.operation {
      return table.query?.bound.hasOrderedCalls == true
    }
    return inputs.contains(where: \.hasOrderedCalls)
  }()

  /// The same rows, with the stored ones read to their end first. That happens below the calls whose order shows: a row passes all
  /// of these before the next row passes one.
  var readingAhead: Relation {
    if case .readAhead = operation { return self }
    if hasOrderedCalls {
      switch operation {
      case .scan, .source, .limit: return self
      case .join: return over([inputs[0].readingAhead, inputs[1]])
      case .setOperation: return over(inputs.map(\.readingAhead))
      case .group, .lock: break
      default: return over(input.readingAhead)
      }
    }
    return readsStoredRows ? Relation(.readAhead, [self]) : self
  }

  /// Whether its rows come in the order of an ORDER BY.
  var isSorted: Bool {
    switch operation {
    case .sort(let keys): !keys.isEmpty
    case .join(let join): join.isOfSubquery && inputs[0].isSorted
    case .lock: inputs[0].isSorted
    case .compute, .filter, .call, .expand, .unique, .limit, .barrier, .present, .readAhead, .initPlan: input.isSorted
    case .scan, .source, .group, .window, .setOperation: false
    }
  }

  /// Whether all its rows tie in a column.
  func hasOneValue(in column: Int) -> Bool {
    if case .compute(let computed) = operation, let value = computed.first(where: { $0.column.id == column })?.value {
      return !value.readsColumns && !value.isVolatile
    }
    return fixedColumns[column] != nil
  }

  /// The equalities with fixed values that hold for all its rows, by their columns.
  private(set) lazy var fixedColumns: [Int: Expression] = {
    var own: [Expression] = []
    var below: [Relation] = []
    switch operation {
    case .scan(let scan): own = scan.conditions
    case .filter(let conditions):
      own = conditions
      below = inputs
    case .join(let join):
      if case .full = join.type { break }
      below = join.type.isInner && join.parameters.isEmpty ? inputs : [inputs[0]]
    case .compute, .call, .window, .sort, .unique, .limit, .barrier, .readAhead: below = inputs
    case .source, .expand, .initPlan, .group, .setOperation, .lock, .present: break
    }
    var fixed = below.reduce(into: [Int: Expression]()) { $0.merge($1.fixedColumns) { first, _ in first } }
    for condition in own { if let column = condition.fixedColumn { fixed[column] = fixed[column] ?? condition } }
    return fixed
  }()
}
