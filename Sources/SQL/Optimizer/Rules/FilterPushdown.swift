import Expressions
import Plan
import SessionState
import Values

/// Brings each condition as near to the rows as its meaning allows.
///
/// On the way an outer join becomes an inner one where a condition rejects its rows of NULLs, or an anti join where it takes only these.
/// And `a = b AND a = 1` gives the other
/// side of a join `b = 1`.
struct FilterPushdown: RewriteRule {
  static let name = PlanSettings.Rule.filterPushdown
  private let planning: Planning
  /// Whether a condition that must not see hidden rows enters a barrier, behind that barrier's test.
  private var entersBarriers = true

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing: Set<Int>) -> Relation {
    // A subquery can guard a condition only outside of a barrier, and pushdown may be what brings the two together.
    let guarding = GuardingSubqueries(planning)
    var pushed = guarding.apply(to: root)
    if pushed.contains(where: { if case .barrier = $0 { true } else { false } }) {
      var outside = self
      outside.entersBarriers = false
      pushed = guarding.apply(to: outside.push([], into: pushed, everywhere: true))
    }
    pushed = guarding.apply(to: push([], into: pushed, everywhere: true))
    return planning.context.optimizes ? CarriedPartitionKeys(catalog: planning.catalog).apply(to: pushed) : pushed
  }

  /// The rows of a relation that pass some conditions, of which none is volatile.
  /// - Parameter everywhere: whether to move the conditions that the relation has already, too.
  func push(_ conditions: [Expression], into relation: Relation, everywhere: Bool) -> Relation {
    if conditions.isEmpty, !everywhere { return relation }
    /// Passes those on to the relation's input that have a form there.
    func passing(_ form: (Expression) -> Expression?) -> Relation {
      var below: [Expression] = []
      var above: [Expression] = []
      for condition in conditions {
        if let own = form(condition), !own.hasOutgrown(condition) { below.append(own) } else { above.append(condition) }
      }
      let others = relation.inputs.dropLast().map { push([], into: $0, everywhere: everywhere) }
      return relation.over(others + [push(below, into: relation.input, everywhere: everywhere)]).filtered(by: above)
    }
    switch relation.operation {
    case .scan(var scan):
      guard planning.context.optimizes, !conditions.isEmpty else { return relation.filtered(by: conditions) }
      let companions = CheckExclusion(scan)?.companions(of: conditions) ?? []
      let added = (conditions + companions).filter { own in
        !scan.conditions.contains { $0.isSame(as: own) && !own.isVolatile }
      }
      // The conditions that a loop adds are those of a join, which PostgreSQL tests behind the table's own.
      let order = ConditionOrder(planning)
      scan.conditions =
        everywhere ? order.sorted(scan.conditions + added) : order.appending(order.sorted(added), to: scan.conditions)
      return Relation(.scan(scan))
    case .source: return relation.filtered(by: conditions)
    case .filter(let own):
      if case .scan = relation.input.operation {
        return push(own + conditions, into: relation.input, everywhere: everywhere)
      }
      let (volatile, plain) = own.divided(by: \.isVolatile)
      let added =
        everywhere ? conditions : GuardingSubqueries(planning).guarded(conditions, by: plain, over: relation.input)
      return push(plain + added, into: relation.input, everywhere: everywhere).filtered(by: volatile)
    case .compute(let computed):
      let values = computed.values
      return passing { condition in
        let own = condition.putting(columns: values)
        return own.isVolatile ? nil : own
      }
    case .call, .expand: return passing { $0.reads(only: relation.input.ids) ? $0 : nil }
    // A condition that reads no row may spare the effects of these subqueries.
    case .initPlan:
      return passing { $0.readsColumns || !relation.inputs.dropLast().contains(where: \.isVolatile) ? $0 : nil }
    case .sort, .readAhead, .present: return passing { $0 }
    case .limit: return passing { _ in nil }
    case .unique(let columns):
      let keys = relation.columns.filter { columns.contains($0.id) }.flatMap {
        [$0.value] + relation.definitions(of: $0)
      }
      return passing { isDetermined($0, by: keys) ? $0 : nil }
    case .window(let calls):
      return passing { condition in
        calls.allSatisfy { isDetermined(condition, by: $0.call.partition) } ? condition : nil
      }
    case .group(let group):
      let keys = group.keys.filter { !$0.value.isVolatile }.values
      let ids = Set(keys.keys)
      // An earlier condition on the aggregates may be what keeps a later one from failing.
      var isBehindOther = false
      return passing { condition in
        let passes = group.sets == nil && !keys.isEmpty && condition.reads(only: ids)
        defer { isBehindOther = isBehindOther || !passes }
        return passes && (!isBehindOther || condition.isLeakproof) ? condition.putting(columns: keys) : nil
      }
    case .setOperation(let operation):
      // A condition could tell other equal values apart, as 1.0 and 1.00.
      let read = conditions.columnsUsed
      let treatsEqualsAlike =
        !conditions.contains(where: \.mayFail)
        && operation.columns.allSatisfy {
          !read.contains($0.id) || $0.type.hasIdenticalEquals
        }
      let passes =
        (operation.kind == .union || treatsEqualsAlike) && !operation.branches.joined().contains(where: \.isVolatile)
      let inputs = zip(relation.inputs, operation.branches).map { input, branch in
        let values = Dictionary(uniqueKeysWithValues: zip(operation.columns.map(\.id), branch))
        let own = passes ? conditions.map { $0.putting(columns: values).withoutCoalescedNulls } : []
        return push(own, into: input, everywhere: everywhere)
      }
      return relation.over(inputs).filtered(by: passes ? [] : conditions)
    case .lock(let plan, _):
      // As in PostgreSQL, a subquery locks only the rows that pass these conditions. A row may have changed by then.
      var inputs = relation.inputs.map { push([], into: $0, everywhere: everywhere) }
      if plan.leftOut == .nothing { inputs[0] = push(conditions, into: inputs[0], everywhere: false) }
      return relation.over(inputs).filtered(by: conditions)
    case .barrier: return push(conditions, throughBarrier: relation, everywhere: everywhere)
    case .join(let join): return push(conditions, into: join, of: relation, everywhere: everywhere)
    }
  }

  /// Whether a condition has one result for all rows that agree in some keys, and may run before they are compared.
  private func isDetermined(_ condition: Expression, by keys: [Expression]) -> Bool {
    let plain = Set(keys.compactMap { planning.column($0)?.id })
    if condition.reads(only: plain) { return true }
    let computed = keys.filter { !$0.operands.isEmpty && $0.type.hasIdenticalEquals }
    // No column has this id.
    let key = planning.facts.count
    let rest = condition.replacing { node in
      let isKey = computed.contains { $0.isSame(as: node) && $0.type.kind.hasSameOrder(as: node.type.kind) }
      return isKey ? .column(key, node.type) : nil
    }
    // PostgreSQL tests it above, where another condition may keep it from failing.
    return rest.reads(only: plain.union([key])) && !rest.mayFail
  }

  private func push(_ conditions: [Expression], throughBarrier barrier: Relation, everywhere: Bool) -> Relation {
    let (safe, others) = conditions.divided(by: \.isLeakproof)
    let input = push(safe, into: barrier.input, everywhere: everywhere)
    guard entersBarriers, case .scan(let scan) = input.operation, !input.isVolatile,
      let test = ConditionOrder(planning).nested(others),
      let hiding = Expression.conjunction(scan.conditions)
    else { return barrier.over(input).filtered(by: others) }
    return barrier.over(push([test.guarded(by: hiding)], into: input, everywhere: false))
  }

  private func push(_ conditions: [Expression], into given: Relation.Join, of relation: Relation, everywhere: Bool)
    -> Relation
  {
    var join = given
    let leftIDs = relation.inputs[0].ids
    let rightIDs = relation.inputs[1].ids
    func rejectsNulls(of ids: Set<Int>) -> Bool { conditions.contains { $0.rejectsNulls(of: ids) } }
    if case .full = join.type, rejectsNulls(of: leftIDs) { join.type = .left }
    if case .full = join.type, rejectsNulls(of: rightIDs) {
      join.type = .left
      let turned = Relation(.join(join), relation.inputs.reversed())
      return push(conditions, into: turned, everywhere: everywhere)
    }
    if case .left = join.type, rejectsNulls(of: rightIDs) { join.makeInner() }
    if case .left = join.type,
      let place = conditions.firstIndex(where: { join.lacksPartner(where: $0, relation.inputs[1]) })
    {
      join.type = .anti
      let nulls = relation.inputs[1].columns.map { Relation.Computed(column: $0, value: .constant(.null, $0.type)) }
      let others = Array(conditions[..<place] + conditions[(place + 1)...])
      return push(others, into: Relation(.join(join), relation.inputs).computing(nulls), everywhere: everywhere)
    }
    var above: [Expression] = []
    var toLeft: [Expression] = []
    var toRight: [Expression] = []
    func take(_ ids: Set<Int>) -> [Expression] {
      let (own, rest) = join.conditions.divided { $0.reads(only: ids) && !$0.isVolatile }
      join.conditions = rest
      return own
    }
    switch join.type {
    case .inner:
      // Either side may run first.
      if relation.isVolatile { above = conditions.filter { !$0.readsColumns } }
      join.conditions = (join.conditions + conditions).strengthened(for: [leftIDs, rightIDs])
      toLeft = take(leftIDs)
      toRight = take(rightIDs)
    case .full:
      above = conditions
      let implied = conditions.flatMap { join.sides(of: $0, leftIDs: leftIDs) }
      (toLeft, toRight) = implied.divided { $0.reads(only: leftIDs) }
    case .left, .anti, .semi, .single, .exists, .array, .quantified:
      (toLeft, above) = conditions.divided { $0.reads(only: leftIDs) }
      // A condition of the join decides about partners, not about the left side's rows.
      toRight = take(rightIDs)
      if case .semi = join.type { toLeft += take(leftIDs) }
    }
    var left = push(toLeft, into: relation.inputs[0], everywhere: everywhere)
    var right = push(toRight, into: relation.inputs[1], everywhere: everywhere)
    if case .full = join.type { return Relation(.join(join), [left, right]).filtered(by: above) }
    if planning.context.optimizes {
      right = push(implied(by: left, for: right, join.conditions), into: right, everywhere: false)
      if join.type.isInner, join.parameters.isEmpty {
        left = push(implied(by: right, for: left, join.conditions), into: left, everywhere: false)
      }
    }
    return Relation(.join(join), [left, right]).filtered(by: above)
  }

  /// The equalities with fixed values that the conditions of a join carry from one side to the other.
  private func implied(by source: Relation, for target: Relation, _ conditions: [Expression]) -> [Expression] {
    conditions.compactMap(\.equalColumns).flatMap { [($0, $1), ($1, $0)] }.compactMap { from, to in
      guard target.ids.contains(to), target.fixedColumns[to] == nil else { return nil }
      return source.fixedColumns[from]?.mapColumns { _ in to }
    }
  }
}

extension Expression {
  /// Whether putting values into an expression has made too much of it. Over many queries depths add up and sizes multiply.
  fileprivate func hasOutgrown(_ before: Expression) -> Bool {
    isLarger(than: 10_000) && !before.isLarger(than: 1_000)
      || isLarger(than: 200_000) && !before.isLarger(than: 200_000)
      || isDeeper(than: Self.depthMax / 2) && !before.isDeeper(than: Self.depthMax / 2)
  }
}

extension Relation {
  /// The expression that an operator below a sort computes for a column, if there is one.
  fileprivate func definitions(of column: PlanColumn) -> [Expression] {
    switch operation {
    case .unique, .sort: input.definitions(of: column)
    case .compute(let computed): computed.filter { $0.column.id == column.id }.map(\.value)
    default: []
    }
  }
}

extension Relation.Join {
  /// Of a full join by `a = b`, as USING makes it: `a = 1` and `b = 1` for the condition `COALESCE(a, b) = 1`.
  fileprivate func sides(of condition: Expression, leftIDs: Set<Int>) -> [Expression] {
    guard condition.isEquality, case .coalesce(let merged, _) = condition.operands[0], merged.count == 2,
      case .column(let a, _) = merged[0], case .column(let b, _) = merged[1],
      leftIDs.contains(a) != leftIDs.contains(b),
      conditions.contains(where: { $0.equalColumns.map { Set([$0, $1]) } == [a, b] })
    else { return [] }
    let own = merged.map { side in condition.mapOperands { $0.readsColumns ? side : $0 } }
    return condition.operands[1].readsColumns || own.contains(where: { $0.fixedColumn == nil }) ? [] : own
  }

  /// Of a left join: whether a condition holds for just the rows without a partner.
  fileprivate func lacksPartner(where condition: Expression, _ right: Relation) -> Bool {
    guard case .isNull(.column(let id, _)) = condition, right.ids.contains(id), !right.isVolatile,
      !conditions.contains(where: \.isVolatile)
    else { return false }
    if conditions.contains(where: { $0.rejectsNulls(of: [id]) }) { return true }
    guard case .scan(let scan) = right.operation else { return false }
    return scan.table.keyPositions.contains(id - scan.firstID)
  }
}

extension Expression {
  /// With `a` for `COALESCE(NULL, a, NULL)`, so that it can choose keys.
  fileprivate var withoutCoalescedNulls: Expression {
    replacing { node in
      guard case .coalesce(let operands, let type) = node else { return nil }
      let values = operands.filter { if case .constant(.null, _) = $0 { false } else { true } }
      return values.count == 1 && values[0].type == type ? values[0] : nil
    }
  }
}
