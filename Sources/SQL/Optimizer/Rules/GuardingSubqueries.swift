import Expressions
import Plan
import Schema

/// Lets a cheap subquery or call guard the conditions of a scan, as it does in PostgreSQL.
///
/// In `v::int > 1 AND id NOT IN (SELECT id FROM bad)` a hash table answers the second condition, so PostgreSQL tests it first. Here the
/// subquery is a join above the scan. The cast moves above that join, as `CASE WHEN id NOT IN (…) THEN v::int > 1 END`, which no later
/// pushdown can take back. A function with a low `COST` guards in the same way.
///
/// PostgreSQL tests any condition of one table before that table's joins. So such a test moves below a join whose condition may fail.
struct GuardingSubqueries {
  private let planning: Planning
  private let order: ConditionOrder

  init(_ planning: Planning) {
    self.planning = planning
    order = ConditionOrder(planning)
  }

  func apply(to root: Relation) -> Relation {
    let relation = root.over(root.inputs.map { apply(to: $0) }).withInnerJoinsForStrictCall
    guard case .filter(let conditions) = relation.operation, let added = addedValue(of: relation.input),
      !relation.isVolatile
    else { return relation }
    return belowJoins(conditions, over: relation.input, added)
      ?? guarding(by: conditions, over: relation.input, added) ?? relation
  }

  /// The same while a query's conditions are added. After that, a volatile call may be one of a view's output, which must not see more rows.
  /// - Parameter isLimited: whether the query may end early. Its effects then reach further rows only for a test of the failing value itself.
  func apply(toTestOfVolatileCall relation: Relation, isLimited: Bool) -> Relation {
    guard case .filter(let conditions) = relation.operation, case .call(let call, let column) = relation.input.operation
    else { return relation }
    let rows = relation.input.input
    guard !(conditions + call.inputs).contains(where: \.isVolatile) else { return relation }
    // A condition of the same cost may come first in PostgreSQL, and spare the call's effects.
    let added = (id: column.id, cost: order.cost(of: call) + 0.25)
    // Earlier calls must not see more rows, so no condition leaves its scan.
    if rows.isVolatile {
      return belowJoins(conditions, over: relation.input, added, onlyForSameColumn: true) ?? relation
    }
    let pushed = relation.input.over(FilterPushdown(planning).push([], into: rows, everywhere: true))
    return belowJoins(conditions, over: pushed, added, onlyForSameColumn: isLimited)
      ?? guarding(by: conditions, over: relation.input, added)
      ?? guarding(by: conditions, over: pushed, added) ?? relation
  }

  /// The same for a locking query, before its conditions are divided: its search may run without the volatile calls, and its recheck
  /// has no scan to take a condition from.
  /// - Parameter isRecheck: there any call guards, and also the conditions of joins, which need no hash table for one row.
  func apply(toLocking query: SelectPlan, isRecheck: Bool = false) -> SelectPlan {
    func isGuard(_ subquery: BoundSubquery) -> Bool { isRecheck ? subquery.isCall : subquery.isOrderedCall }
    guard query.subqueries.contains(where: isGuard), let all = query.filter?.conjuncts else { return query }
    func asked(by condition: Expression) -> [BoundSubquery] {
      query.subqueries.asked(by: [condition]).map { query.subqueries[$0] }
    }
    let places = all.indices.filter { asked(by: all[$0]).allSatisfy(\.isCall) }
    var block = Block(query)
    block.removeGuards(among: places.map { all[$0] })
    // Any other call keeps the volatile calls before it as its guards, so that the search leaves it out.
    let subqueries = zip(query.subqueries, block.query.subqueries).map { isGuard($0) ? $1 : $0 }
    let order = ConditionOrder(planning, subqueries: subqueries)
    var leaves = [JoinLeaf(offset: 0, types: query.source.types, name: "", source: query.source)]
    if case .joined(let tree) = query.source { leaves = tree.leaves }
    func leaf(of condition: Expression) -> Int? {
      let read = ([condition] + subqueries.inputs(of: [condition])).columnsUsed
      return read.isEmpty ? nil : leaves.firstIndex { read.allSatisfy($0.range.contains) }
    }
    let calling = places.filter { asked(by: all[$0]).contains(where: isGuard) }
    let guards = order.sorted(calling.map { all[$0] }).filter { !$0.isVolatile }
    var conditions = all
    for place in places where !calling.contains(place) {
      let condition = all[place]
      if isRecheck, leaf(of: condition) == nil {
        let failing = condition.columnsOfFailures
        let tests = guards.filter { leaf(of: $0).map { !failing.isDisjoint(with: leaves[$0].range) } ?? false }
        if let test = Expression.conjunction(tests) { conditions[place] = condition.guarded(by: test) }
      }
      guard let own = leaf(of: condition),
        let test = guards.last(where: { leaf(of: $0) == own && order.cost(of: $0) < order.cost(of: condition) })
      else { continue }
      let table: TableDescriptor? = if case .table(let table) = leaves[own].source { table } else { nil }
      if condition.hasPlaceholder() || condition.mapColumns({ $0 - leaves[own].offset }).failsBesideIndexes(of: table) {
        conditions[place] = condition.guarded(by: test)
      }
    }
    if conditions.elementsEqual(all, by: { $0.isSame(as: $1) }) { return query }
    var guarded = query
    guarded.subqueries = subqueries
    guarded.filter = .conjunction(conditions)
    return guarded
  }

  /// The conditions that a loop adds to a table are those of a join. One that may fail stays behind the table's own tests of a call.
  func guarded(_ conditions: [Expression], by own: [Expression], over subquery: Relation) -> [Expression] {
    guard let added = addedValue(of: subquery),
      let test = Expression.conjunction(own.filter { $0.columnsUsed.contains(added.id) })
    else { return conditions }
    var rows = subquery.inputs[0]
    if case .readAhead = rows.operation { rows = rows.input }
    guard let scan = rows.scannedTable else { return conditions }
    return conditions.map { condition in
      let fails =
        !condition.columnsOfFailures.isDisjoint(with: rows.ids) && condition.reads(only: rows.ids)
        && scan.onTable(condition).failsBesideIndexes(of: scan.table)
      return fails ? condition.guarded(by: test) : condition
    }
  }

  /// - Returns: nil unless the conditions test one side of a join whose own condition may fail for that side's values.
  private func belowJoins(
    _ conditions: [Expression], over subquery: Relation, _ added: (id: Int, cost: Double),
    onlyForSameColumn: Bool = false
  )
    -> Relation?
  {
    var rows = subquery.inputs[0]
    var readsAhead = false
    if case .readAhead = rows.operation {
      rows = rows.input
      readsAhead = true
    }
    let (tests, others) = conditions.divided { $0.columnsUsed.contains(added.id) }
    let read = tests.columnsUsed.union(subquery.columnsRead).intersection(rows.ids)
    if tests.isEmpty || read.isEmpty { return nil }
    /// - Parameter failing: the columns that the conditions on the way may fail for.
    func testing(_ relation: Relation, failing: Set<Int>) -> Relation? {
      var failing = failing
      var sides: [Int] = []
      if case .join(let join) = relation.operation, join.parameters.isEmpty {
        if case .full = join.type {} else { sides = join.type.isInner ? [0, 1] : [0] }
      } else if case .join(let join) = relation.operation, !join.isOfSubquery,
        relation.inputs[1].mayFail(for: join.parameters), case let outer = join.parameters.map(\.value).columnsUsed,
        !outer.isDisjoint(with: read)
      {
        // A `LATERAL` query may fail for the tested column.
        sides = [0]
        failing.formUnion(outer.intersection(read))
      } else if case .filter = relation.operation, case .join = relation.input.operation {
        sides = [0]
      }
      guard let side = sides.first(where: { read.isSubset(of: relation.inputs[$0].ids) }) else {
        if failing.isDisjoint(with: onlyForSameColumn ? read : relation.ids) { return nil }
        let tested = readsAhead ? Relation(.readAhead, [relation]) : relation
        let own = subquery.over([tested] + subquery.inputs.dropFirst())
        return guarding(by: tests, over: own, added) ?? own.filtered(by: tests)
      }
      failing.formUnion(relation.expressions.flatMap(\.columnsOfFailures))
      guard let tested = testing(relation.inputs[side], failing: failing) else { return nil }
      var inputs = relation.inputs
      inputs[side] = tested
      return relation.over(inputs)
    }
    return testing(rows, failing: [])?.filtered(by: others)
  }

  /// - Returns: nil where the conditions guard nothing.
  private func guarding(by conditions: [Expression], over subquery: Relation, _ added: (id: Int, cost: Double))
    -> Relation?
  {
    var rows = subquery.inputs[0]
    var moved: [Expression] = []
    for condition in conditions where condition.columnsUsed.contains(added.id) {
      let read = condition.columnsUsed.union(subquery.columnsRead).intersection(rows.ids)
      var taken: [Expression] = []
      rows = taking(from: rows, scanWith: read, costing: added.cost + order.cost(of: condition), into: &taken)
      moved += taken.map { $0.guarded(by: condition) }
    }
    if moved.isEmpty { return nil }
    return subquery.over([rows] + subquery.inputs.dropFirst()).filtered(by: conditions + moved)
  }

  /// Of a call, or of a comparison with a subquery that runs once: the column of its value, and its cost for one row.
  private func addedValue(of relation: Relation) -> (id: Int, cost: Double)? {
    switch relation.operation {
    case .call(let call, let column): return (column.id, order.cost(of: call))
    case .join(let join) where join.parameters.isEmpty:
      guard case .quantified(let column, let comparison, _) = join.type, !comparison.mayFail else { return nil }
      return (column.id, order.cost(of: comparison))
    default: return nil
    }
  }

  /// A relation without those conditions of one table that may fail, and have at least this cost.
  /// - Parameter read: columns of that table.
  private func taking(
    from relation: Relation, scanWith read: Set<Int>, costing cost: Double, into taken: inout [Expression]
  )
    -> Relation
  {
    guard !read.isEmpty, read.isSubset(of: relation.ids) else { return relation }
    func staying(_ conditions: [Expression], of scan: Relation.Scan) -> [Expression] {
      let (moved, rest) = conditions.divided {
        scan.onTable($0).failsBesideIndexes(of: scan.table) && order.cost(of: $0) >= cost
      }
      taken += moved
      return rest
    }
    if case .filter(let conditions) = relation.operation, let scan = relation.input.scannedTable {
      return relation.input.filtered(by: staying(conditions, of: scan))
    }
    if case .filter(let conditions) = relation.operation, relation.input.isScannedAsWhole {
      let (moved, rest) = conditions.divided { $0.mayFail && order.cost(of: $0) >= cost }
      taken += moved
      return moved.isEmpty ? relation : relation.input.filtered(by: rest)
    }
    if case .scan(var scan) = relation.operation {
      scan.conditions = staying(scan.conditions, of: scan)
      return Relation(.scan(scan))
    }
    // The operators in between see more rows from now on.
    guard !relation.expressions.contains(where: \.mayFail) else { return relation }
    var inputs = relation.inputs
    switch relation.operation {
    case .filter, .compute, .readAhead: break
    case .join(let join) where join.parameters.isEmpty:
      if case .full = join.type { return relation }
      if join.type.isInner { inputs[1] = taking(from: inputs[1], scanWith: read, costing: cost, into: &taken) }
    default: return relation
    }
    inputs[0] = taking(from: inputs[0], scanWith: read, costing: cost, into: &taken)
    return relation.over(inputs)
  }
}

extension Relation {
  /// Whether PostgreSQL tests the conditions above it in one list, as it tests those of a table.
  fileprivate var isScannedAsWhole: Bool {
    switch operation {
    case .source, .limit, .window, .unique, .group: true
    case .compute: input.isScannedAsWhole
    default: false
    }
  }
}

extension Expression {
  /// Of a condition on a table: whether it tests a computed value that may fail, and by which no index can choose rows.
  fileprivate func failsBesideIndexes(of table: TableDescriptor?) -> Bool {
    switch self {
    case .and(let parts), .or(let parts): return parts.contains { $0.failsBesideIndexes(of: table) }
    case .not(let operand): return operand.failsBesideIndexes(of: table)
    default:
      return operands.contains { value in
        guard value.mayFail, let table else { return value.mayFail }
        return !table.indexes.contains { IndexTranslation($0, of: table)(value)?.mayFail == false }
      }
    }
  }
}
