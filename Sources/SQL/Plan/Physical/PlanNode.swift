import Expressions
import Schema
import Values

/// A column of a plan. Its id names it in all expressions of the statement's trees, wherever it stands in a row.
package struct PlanColumn: Sendable {
  package var id: Int
  package var type: SQLType

  package init(_ id: Int, _ type: SQLType) {
    self.id = id
    self.type = type
  }

  package var value: Expression { .column(id, type) }
}

/// What the optimizer expects of one run of an operator with its inputs. Costs are about microseconds.
package struct Estimate: Sendable {
  package var rows: Double
  /// Until the first row.
  package var startup: Double
  package var total: Double

  package init(rows: Double, startup: Double, total: Double) {
    self.rows = rows
    self.startup = startup
    self.total = total
  }

  package static let unknown = Estimate(rows: 1, startup: 0, total: 0)

  /// The cost of the first rows.
  /// - Parameter share: of all rows, from 0 to 1.
  package func cost(of share: Double) -> Double { startup + (total - startup) * min(1, share) }
}

/// One operator of a physical plan, with the operators below it. The executor runs this tree, and EXPLAIN prints it.
package final class PlanNode: Sendable {
  package indirect enum Operation: Sendable {
    case scan(TableScan)
    case values([[Expression]])
    /// The rows of functions, side by side.
    case functions([FunctionSource], hasOrdinality: Bool)
    /// The rows of a function that the session runs. They may go to a file.
    case routine(RoutineCall, arguments: [Expression])
    /// The view may leave out rows that fail the filter, and need not.
    case systemView(VirtualTable, filter: Expression?)
    /// Rows that are computed once for the statement: a table of WITH, or a part of a loop that no outer row changes.
    case common(KeptTable, alias: String? = nil)
    /// The rows of its first input, and then those of the second one for as long as that yields new ones. Each run of the second input
    /// reads the rows of the run before it as the `common` table `working`.
    case recursion(working: KeptTable, isAll: Bool)
    /// Finds rows of its `common` input by a hash table, which the runs of a loop share. The left keys read no row. Rows with other keys
    /// may come, too: all of them where memory does not hold the table.
    case hashed([JoinKey])
    /// Two plans for the same rows inside of a loop. The first runs take the first input, and all later ones the second.
    case adaptive(plainRuns: Int)
    /// Computes one expression for each of its columns.
    case project(filter: Expression?, [Expression])
    /// Its inputs are the left and the right side.
    case hashJoin(HashJoin)
    /// Runs its second input for each row of the first, and keeps the order of these rows.
    case nestedLoop(NestedLoop)
    /// Adds the value of a function of the session to each row.
    case call(PhysicalSubquery)
    /// Each input but the last yields one value, which becomes a parameter of the inputs behind it.
    case initPlan(parameters: [Int])
    /// Yields the keys of each group, and then its aggregates.
    case group(Grouping)
    /// Adds a column for each call. The calls share one window, whose keys are columns, and the input has its order.
    case window([WindowCall])
    /// Adds a column for each call.
    case expand([SetCall])
    /// The input has the order of the first `presortedCount` keys already.
    case sort([SortKey], presortedCount: Int)
    /// The first of consecutive rows that are equal in these columns.
    case unique([Int])
    case limit(RowLimit)
    /// The rows of all inputs, whose columns match by position. With an order, each input has it, and the rows are merged.
    case append(order: [SortKey])
    /// `INTERSECT` or `EXCEPT` of all inputs.
    case setOperation(isExcept: Bool, isAll: Bool)
    case lock(LockPlan)
    /// The first input runs over the rows that an index proposes. The second one is the whole query, for when that fails.
    case nearest(NearestScan)
    /// Reads all rows of its input before it yields one.
    case readAhead
    /// Its input reads the present, also in a statement that reads the past. Policies judge so.
    case present
    case exchange(Exchange)
  }

  package let operation: Operation
  package let inputs: [PlanNode]
  package let columns: [PlanColumn]
  package let estimate: Estimate

  package init(
    _ operation: Operation, _ inputs: [PlanNode] = [], columns: [PlanColumn], _ estimate: Estimate = .unknown
  ) {
    self.operation = operation
    self.inputs = inputs
    self.columns = columns
    self.estimate = estimate
  }

  package var types: [SQLType] { columns.map(\.type) }

  /// Itself and all below it, each before its inputs.
  package var nodes: [PlanNode] {
    var found: [PlanNode] = []
    var rest = [self]
    while let node = rest.popLast() {
      found.append(node)
      rest += node.inputs.reversed()
    }
    return found
  }

  /// Whether it locks nothing, and calls no function of the session.
  package var onlyReads: Bool {
    switch operation {
    case .call, .routine, .lock: false
    case .common(let table, _):
      if case .change = table.rows { false } else { table.query?.tree.onlyReads ?? true }
    default: inputs.allSatisfy(\.onlyReads)
    }
  }

  package var scan: TableScan? { if case .scan(let scan) = operation { scan } else { nil } }

  /// What it computes itself.
  package var expressions: [Expression] {
    switch operation {
    case .scan(let scan): scan.expressions
    case .values(let rows): Array(rows.joined())
    case .functions(let functions, _): functions.map(\.call)
    case .routine(_, let arguments): arguments
    case .project(let filter, let output): output + [filter].compactMap { $0 }
    case .hashJoin(let join): join.keys.flatMap { [$0.left, $0.right] } + [join.condition].compactMap { $0 }
    case .nestedLoop(let loop): loop.parameters.map(\.value) + [loop.premise, loop.type.comparison].compactMap { $0 }
    case .call(let call): call.inputs
    case .hashed(let keys): keys.flatMap { [$0.left, $0.right] }
    case .group(let grouping): grouping.stage == .merging ? [] : grouping.keys + grouping.aggregates.flatMap(\.parts)
    case .window(let calls): calls.flatMap { $0.expressions + $0.frameExpressions }
    case .expand(let calls): calls.map(\.call)
    case .limit(let limit): [limit.limit, limit.offset].compactMap { $0 }
    case .nearest(let search): [search.target]
    case .systemView, .common, .initPlan, .sort, .unique, .append, .setOperation, .lock, .readAhead, .present,
      .exchange, .recursion, .adaptive:
      []
    }
  }

  package var aggregates: [AggregateCall] {
    if case .group(let grouping) = operation { return grouping.aggregates }
    if case .window(let calls) = operation { return calls.compactMap(\.aggregate) }
    if case .groups(_, let calls)? = scan?.output { return calls }
    return []
  }
}

package struct Grouping: Sendable {
  package enum Method: Sendable {
    case rows
    /// For many rows, which all query threads may share.
    case columns
  }

  package enum Stage: Sendable {
    case whole
    /// Below an exchange. It yields the states of the aggregates, and may yield a group several times.
    case partial
    /// Above an exchange. Its input has partial groups, and its expressions are those of the partial stage.
    case merging
  }

  package var keys: [Expression]
  package var aggregates: [AggregateCall]
  package var stage = Stage.whole
  package var sets: GroupingSets?
  package var method = Method.rows
  /// The places of keys by which the input is sorted. A group is complete when one of them changes.
  package var presorted: [Int] = []

  package init(by keys: [Expression], _ aggregates: [AggregateCall], sets: GroupingSets? = nil) {
    self.keys = keys
    self.aggregates = aggregates
    self.sets = sets
  }
}

/// LIMIT and OFFSET.
package struct RowLimit: Sendable {
  package var limit: Expression?
  package var offset: Expression?
  /// The order in which rows beside the last one come, too; nil without `WITH TIES`.
  package var ties: [SortKey]?
  /// Whether all rows that tie count as one, as for `dense_rank`.
  package var countsTiesOnce = false
  /// Whether the rows that OFFSET skips come, too.
  package var keepsSkippedRows = false
  /// So many rows come beyond the limit.
  package var extraCount = 0

  package init(limit: Expression?, offset: Expression? = nil) {
    self.limit = limit
    self.offset = offset
  }
}

/// A search for the rows that are nearest to a value, through an index of one table.
package struct NearestScan: Sendable {
  package var table: TableDescriptor
  package var index: IndexDescriptor
  /// The distance from the target, and its operand. These two and the conditions are over the table's row.
  package var distance: Expression
  package var operand: Expression
  /// Each row that reaches the result meets them.
  package var conditions: [Expression]
  /// It reads no row.
  package var target: Expression
  /// No row with another key belongs to the result.
  package var keys = KeyPlan.whole
  /// Of the query. Its first key is the distance.
  package var order: [SortKey] = []
  package var rowCount = 0.0
  /// The share of the table's rows that is expected to reach the result.
  package var share = 1.0
  package var mayDropRows = true
  /// Whether a join or a filter above the scan tests the vector. It may reject just the nearest rows.
  package var isMeasuredAbove = false

  package init(
    _ table: TableDescriptor, _ index: IndexDescriptor, distance: Expression, of operand: Expression,
    from target: Expression, where conditions: [Expression]
  ) {
    self.table = table
    self.index = index
    self.distance = distance
    self.operand = operand
    self.target = target
    self.conditions = conditions
  }
}
