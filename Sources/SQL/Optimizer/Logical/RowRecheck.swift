import Expressions
import Plan
import Schema
import SessionState
import Values

/// The queries that a locking query is made of: a search without locks, and the same query over one row of its source.
///
/// The second one is PostgreSQL's `EvalPlanQual`: each relation yields only the row that it had in the join, a locked table its newest
/// version. Subqueries keep the statement's snapshot.
struct RowRecheck {
  /// The query without its locks, its order and its limit. All its output columns are visible.
  private let query: SelectPlan
  private let join: RecheckedJoin
  /// Their offsets count in the source of `query`, to which `LATERAL` subqueries have added columns.
  let locks: [JoinLock]
  /// The source's columns that it needs, in their order.
  let columnsRead: [Int]

  init(_ plan: SelectPlan, locks: [JoinLock]) {
    var query = plan.unordered
    query.showColumns()
    query.pruneFirstSubqueries()
    let read = query.columnsRead(for: query.ownExpressions).union(locks.flatMap(\.columns))
    query.joinLocks = locks
    let join = RecheckedJoin(query, wanted: read) { leaf in
      !leaf.lateral.isEmpty && !locks.contains { leaf.range.contains($0.offset) }
    }
    self.join = join
    self.query = join.query.unordered
    self.locks = join.query.joinLocks
    columnsRead = join.query.source.types.indices.filter(join.columnsRead.contains)
  }

  var outputCount: Int { query.visibleCount }

  /// The query that finds the rows. Behind its output it yields the `columnsRead`.
  func search(sortedBy sort: [SortKey], leavingOut leftOut: LockPlan.LeftOut) -> SelectPlan {
    var plan = query
    plan.sort = sort
    if leftOut == .outputAndConditionsWithEffects { plan.filter = .conjunction(plainConditions) }
    for place in 0..<outputCount where leftOut != .nothing && !sort.contains(where: { $0.column == place }) {
      plan.shape.projection[place] = .constant(.null, query.shape.projection[place].type)
    }
    let types = query.source.types
    plan.shape.projection += columnsRead.map { .column($0, types[$0]) }
    plan.showColumns()
    return plan
  }

  var hasConditionWithEffects: Bool { plainConditions.count < query.filter?.conjuncts.count ?? 0 }

  /// Whether a condition with effects tests a column of one relation for which a join's condition may fail.
  var guardsJoinByEffects: Bool {
    guard case .joined(let tree) = query.source else { return false }
    // A call that stands behind the join's condition has that one as its guard.
    var block = Block(query)
    block.removeGuards(among: query.filter?.conjuncts ?? [])
    func columns(of condition: Expression) -> Set<Int> {
      ([condition] + block.query.subqueries.inputs(of: [condition])).columnsUsed
    }
    func isOfOneRelation(_ read: Set<Int>) -> Bool { tree.leaves.contains { read.allSatisfy($0.range.contains) } }
    let tested = (query.filter?.conjuncts ?? []).filter(hasEffects).map(columns).filter(isOfOneRelation).joined()
    let joining = tree.conditions + plainConditions.filter { !isOfOneRelation(columns(of: $0)) }
    return !Set(tested).isDisjoint(with: joining.flatMap(\.columnsOfFailures))
  }

  private var plainConditions: [Expression] { (query.filter?.conjuncts ?? []).filter { !hasEffects($0) } }

  private func hasEffects(_ condition: Expression) -> Bool {
    condition.isVolatile
      || query.subqueries.asked(by: [condition]).contains { number in
        let subquery = query.subqueries[number]
        return subquery.isOrderedCall || subquery.query.isVolatile || subquery.query.innermostLocking != nil
      }
  }

  /// The query over one row of its source. A view or a policy over a locked table is evaluated again, too.
  /// - Parameter parameters: those that have the `columnsRead`.
  func query(over parameters: [(now: Int, asFound: Int)], isTested: Bool) -> SelectPlan {
    var row = query.source.types.map { Expression.constant(.null, $0) }
    var found = row
    for (place, parameter) in zip(columnsRead, parameters) {
      row[place] = .parameter(parameter.now, row[place].type)
      found[place] = .parameter(parameter.asFound, row[place].type)
    }
    var plan = query.passingUnchanged(found)
    if isTested { plan.filter = nil }
    if case .joined(let tree) = plan.source {
      plan.source = .joined(reading(row, found, in: tree))
    } else {
      plan.source = query.source.withTable(replacedBy: row[locks[0].offset...], foundAs: found[locks[0].offset...])
    }
    return plan
  }

  private func reading(_ row: [Expression], _ found: [Expression], in tree: JoinTree) -> JoinTree {
    tree.mappingLeaves { given in
      guard let lock = locks.first(where: { given.range.contains($0.offset) }) else {
        return join.leaf(given, over: row)
      }
      let places = lock.offset..<given.range.upperBound
      var leaf = given
      leaf.source = leaf.source.withTable(replacedBy: row[places], foundAs: found[places])
      return leaf
    }
  }
}

extension RowSource {
  /// Of a table, or of views and policies over one: the same source if that table had only this row.
  fileprivate func withTable(replacedBy row: ArraySlice<Expression>, foundAs found: ArraySlice<Expression>) -> RowSource
  {
    guard case .subquery(let inner) = self else { return .values([Array(row)]) }
    var query = inner.unordered
    if case .table = query.source { query = query.passingUnchanged(Array(found)) }
    query.source = query.source.withTable(replacedBy: row, foundAs: found)
    return .subquery(query)
  }
}

extension SelectPlan {
  /// The same query without locks, order and limit.
  fileprivate var unordered: SelectPlan {
    var plan = self
    plan.sort = []
    plan.locking = nil
    plan.joinLocks = []
    plan.limit = nil
    plan.offset = nil
    plan.hasTies = false
    return plan
  }

  /// The same query, in which a condition runs its subqueries only if the columns that decide it have changed.
  /// - Parameter found: a row of the source that has passed.
  fileprivate func passingUnchanged(_ found: [Expression]) -> SelectPlan {
    func passing(_ condition: Expression) -> Expression {
      guard let columns = subqueries.columns(deciding: condition) else { return condition }
      let tests = columns.sorted().map {
        Expression.call(.areIdentical, [.column($0, found[$0].type), found[$0]], .boolean)
      }
      return Expression.conjunction(tests).map { .or([$0, condition]) } ?? condition
    }
    var plan = self
    plan.filter = .conjunction(filter?.conjuncts.map(passing) ?? [])
    if case .joined(let tree) = source { plan.source = .joined(tree.mapped(passing)) }
    return plan
  }

  fileprivate mutating func showColumns() {
    columns = shape.projection.map { ResultColumn(name: "?column?", type: $0.type) }
    visibleCount = columns.count
  }

  /// The locking query itself has run these.
  fileprivate mutating func pruneFirstSubqueries() {
    for number in subqueries.indices where subqueries[number].runsFirst { subqueries[number].isPruned = true }
  }
}
