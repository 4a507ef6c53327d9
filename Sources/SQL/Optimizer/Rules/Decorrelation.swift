import Expressions
import Plan
import SessionState
import Values

/// Turns an apply join into a plain one, where only conditions of its right side read the left row. The search can then choose the
/// order and the method of the join, of which look-ups for each row are one.
struct Decorrelation: RewriteRule {
  static let name = PlanSettings.Rule.decorrelation
  private let planning: Planning

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing: Set<Int>) -> Relation {
    let relation = root.over(root.inputs.map { apply(to: $0, needing: []) })
    let plain = decorrelated(relation)
    return plain === relation ? belowOutput(relation) ?? relation : plain
  }

  /// The output of a `LATERAL` query may fail for rows that no left row asks for. Above the join it sees only the others.
  /// - Returns: nil unless that leaves a plain join.
  private func belowOutput(_ relation: Relation) -> Relation? {
    guard case .join(let join) = relation.operation, join.type.yieldsPartners, !join.parameters.isEmpty else {
      return nil
    }
    var right = relation.inputs[1]
    var outputs: [[Relation.Computed]] = []
    while case .compute(let computed) = right.operation {
      outputs.insert(computed, at: 0)
      right = right.input
    }
    guard outputs.joined().contains(where: \.value.mayFail), !relation.inputs[1].isVolatile,
      join.conditions.columnsUsed.isDisjoint(with: outputs.joined().map(\.column.id))
    else { return nil }
    let matched = planning.newColumn(.boolean)
    let marked = right.computing([.init(column: matched, value: .constant(.bool(true), .boolean))])
    let bare = relation.over([relation.inputs[0], marked])
    guard case let plain = decorrelated(bare), plain !== bare else { return nil }
    return outputs.reduce(plain) { rows, computed in
      rows.computing(
        computed.map { own in
          let clause = WhenClause(condition: matched.value, result: own.value.putting(parameters: join.parameters))
          return .init(column: own.column, value: .when([clause], otherwise: nil, own.column.type))
        })
    }
  }

  /// - Returns: the relation itself where it stays as it is.
  private func decorrelated(_ relation: Relation) -> Relation {
    guard case .join(var join) = relation.operation else { return relation }
    var right = relation.inputs[1]
    switch join.type {
    case .semi, .anti: if join.conditions.isEmpty { right = forExistence(right) }
    case .inner, .left: break
    case .full, .single, .exists, .array, .quantified: return relation
    }
    if join.parameters.isEmpty { return asInner(join, of: relation.inputs) ?? relation }
    guard join.type.yieldsPartners || !join.conditions.contains(where: \.mayFail),
      let plain = pulling(join, outOf: right)
    else { return relation }
    join.conditions += plain.conditions
    guard join.mayTestAllRows || !plain.failsForOtherRows && !join.conditions.contains(where: \.mayFail) else {
      return relation
    }
    join.parameters = []
    let sides = [relation.inputs[0], plain.relation]
    return asInner(join, of: sides) ?? Relation(.join(join), sides)
  }

  /// A semi join in which no row has a second partner is an inner join, whose relations may come in any order.
  private func asInner(_ given: Relation.Join, of sides: [Relation]) -> Relation? {
    guard case .semi = given.type, given.premise == nil, !sides[0].isSorted, !sides.contains(where: \.isVolatile),
      !given.conditions.contains(where: \.mayFail),
      sides[1].hasOneRowAtMost(where: given.conditions, in: planning.catalog)
    else { return nil }
    var join = given
    join.type = .inner
    return Relation(.join(join), sides)
  }

  /// A relation that has a row if this one has.
  private func forExistence(_ relation: Relation) -> Relation {
    switch relation.operation {
    case .sort, .unique: return forExistence(relation.input)
    case .compute where !relation.isVolatile: return forExistence(relation.input)
    case .group(let group) where !group.keys.isEmpty && group.sets == nil && !relation.isVolatile:
      return forExistence(relation.input)
    case .limit(let limit):
      guard limit.offset == nil, let count = limit.limit,
        let isPositive = try? FunctionCatalog.bindOperator(">", left: count, right: .constant(.int8(0), .int8)),
        case .bool(true)? = Simplifier(planning: planning).result(of: isPositive)
      else { return relation }
      return forExistence(relation.input)
    default: return relation
    }
  }

  /// The right side of a join without the conditions that read its parameters.
  private struct Plain {
    var relation: Relation
    /// These conditions, over the columns of both sides.
    var conditions: [Expression]
    /// Whether an operator that may fail now sees rows that these conditions have kept from it.
    var failsForOtherRows: Bool
  }

  /// - Parameter withFailing: whether the conditions that may fail go, too.
  /// - Returns: nil where anything else reads a parameter.
  private func pulling(_ join: Relation.Join, outOf right: Relation, withFailing: Bool = false) -> Plain? {
    guard !join.runsForEachRow, join.premise == nil, !right.isVolatile, !right.readsVaryingTable,
      !join.parameters.contains(where: \.value.isVolatile)
    else { return nil }
    let numbers = Set(join.parameters.map(\.parameter))
    var pulled: [Expression] = []
    var failsForOtherRows = false
    func staying(_ conditions: [Expression]) -> [Expression] {
      let (own, others) = ConditionOrder(planning).sorted(conditions).divided {
        [$0].parametersUsed.isDisjoint(with: numbers) && !(withFailing && $0.mayFail)
      }
      pulled += others
      if own.contains(where: \.mayFail) { failsForOtherRows = true }
      return own
    }
    func pull(_ relation: Relation) -> Relation {
      if relation.parameters.isDisjoint(with: numbers), !withFailing { return relation }
      switch relation.operation {
      case .scan(var scan):
        scan.conditions = staying(scan.conditions)
        return Relation(.scan(scan))
      case .filter(let conditions): return pull(relation.input).filtered(by: staying(conditions))
      // Without the conditions, it would see rows that no left row asks for.
      case .compute where relation.expressions.contains(where: \.mayFail): return relation
      case .compute, .barrier: return relation.over(pull(relation.input))
      case .join(var inner):
        if case .full = inner.type { return relation }
        // A scalar subquery may fail for any row.
        if case .single = inner.type, !inner.parameters.isEmpty { return relation }
        if inner.type.value != nil, !inner.parameters.isEmpty, inner.mayFail(over: relation.input, in: planning.catalog)
        {
          return relation
        }
        let left = pull(relation.inputs[0])
        guard inner.type.isInner, inner.parameters.isEmpty else {
          let runsOnDemand = !inner.parameters.isEmpty || inner.premise != nil || inner.type.partnersWanted == 2
          if inner.expressions.contains(where: \.mayFail)
            || runsOnDemand && !relation.over([.oneRow, relation.inputs[1]]).isHarmless
          {
            failsForOtherRows = true
          }
          return relation.over([left, relation.inputs[1]])
        }
        let right = pull(relation.inputs[1])
        inner.conditions = staying(inner.conditions)
        return Relation(.join(inner), [left, right])
      default: return relation
      }
    }
    let plain = pull(right)
    guard plain.parameters.isDisjoint(with: numbers) else { return nil }
    return Plain(
      relation: plain, conditions: pulled.map { $0.putting(parameters: join.parameters) },
      failsForOtherRows: failsForOtherRows)
  }

  /// An apply join as a hash join and some values over its rows. It pays for many left rows, so the search compares both.
  struct Unnested {
    var type: JoinType
    var right: Relation
    var conditions: [Expression]
    /// Each list over the rows of the one before it.
    var computed: [[Relation.Computed]] = []
  }

  /// Nil where the join has no such form.
  func unnested(_ join: Relation.Join, _ right: Relation) -> Unnested? {

    guard planning.context.settings.disabledRule != Self.name, join.conditions.allSatisfy({ !$0.readsColumns }) else {
      return nil
    }
    // As in PostgreSQL, a subquery with a value fails only for rows that it is asked for.
    var always = join
    if join.isOfSubquery, join.premise?.isVolatile == false { always.premise = nil }
    switch join.type {
    case .exists: return paired(always, forExistence(right), under: join.premise)
    case .single:
      guard !right.hasConditionThatMayFail, join.conditions.isEmpty, let form = grouped(always, right) else {
        return paired(always, right, under: join.premise)
      }
      let mayFail =
        !form.right.isHarmless || (form.conditions + form.computed.joined().map(\.value)).contains(where: \.mayFail)
      return join.premise != nil && mayFail ? nil : form
    case .left, .inner: return join.conditions.isEmpty ? grouped(join, right) : nil
    case .full, .semi, .anti, .array, .quantified: return nil
    }
  }

  /// A join that tests what may fail only for the pairs whose keys agree. A row that fails the premise has NULL keys, and so no pairs.
  private func paired(_ join: Relation.Join, _ right: Relation, under given: Expression?) -> Unnested? {
    guard let plain = pulling(join, outOf: right, withFailing: true), !plain.failsForOtherRows,
      !plain.relation.hasConditionThatMayFail,
      given == nil || plain.relation.isHarmless
    else { return nil }
    let ids = plain.relation.ids
    // A condition on the left row alone may be what keeps a key from failing.
    let (ofLeft, others) = plain.conditions.divided { $0.columnsUsed.isDisjoint(with: ids) }
    let premise = ofLeft.reduce(given) { before, own in before.map { own.guarded(by: $0) } ?? own }
    // A key is computed for each left row, and another condition may leave the row no pair that needs this value.
    let keys = others.compactMap { JoinKey($0, isOfRight: ids.contains) }
    guard others.count == 1 || !keys.contains(where: \.left.mayFail) else { return nil }
    let conditions = others.map { condition -> Expression in
      let key = JoinKey(condition, isOfRight: ids.contains)
      guard let key, case .call = condition, !key.right.mayFail || plain.conditions.count == 1 && premise == nil else {
        return key == nil && premise == nil
          ? condition : condition.guarded(by: premise ?? .constant(.bool(true), .boolean))
      }
      guard let premise else { return condition }
      return condition.mapOperands { side in
        side.reads(only: ids) ? side : .when([WhenClause(condition: premise, result: side)], otherwise: nil, side.type)
      }
    }
    return conditions.isEmpty ? nil : Unnested(type: join.type, right: plain.relation, conditions: conditions)
  }

  /// `(SELECT sum(a) FROM i WHERE i.k = o.x)` as a left join with `SELECT k, sum(a) FROM i GROUP BY k`. That computes the
  /// groups that no left row asks for, too. So nothing in a group may fail.
  private func grouped(_ join: Relation.Join, _ right: Relation) -> Unnested? {
    var computed: [[Relation.Computed]] = []
    var top = right
    while case .compute(let own) = top.operation {
      computed.insert(own.map { .init(column: $0.column, value: $0.value.putting(parameters: join.parameters)) }, at: 0)
      top = top.input
    }
    guard case .group(var group) = top.operation, group.keys.isEmpty, group.sets == nil, !right.isVolatile,
      !top.expressions.contains(where: \.mayFail), group.aggregates.allSatisfy(\.call.cannotFail),
      top.expressions.parametersUsed.isDisjoint(with: join.parameters.map(\.parameter)),
      let plain = pulling(join, outOf: top.input), !plain.conditions.isEmpty, !plain.failsForOtherRows,
      plain.conditions.count == 1 || !plain.conditions.contains(where: \.mayFail),
      var nothing = try? GroupMerger(by: [], aggregates: group.aggregates.map(\.call)),
      let missing = try? nothing.finish().first
    else { return nil }
    var conditions: [Expression] = []
    for condition in plain.conditions {
      guard let key = JoinKey(condition, isOfRight: plain.relation.ids.contains),
        case .call(let equals, let sides, _) = condition,
        sides.contains(where: key.right.isSame)
      else { return nil }
      let own = planning.column(key.right).flatMap { column in
        group.keys.contains { $0.column.id == column.id } ? nil : column
      }
      let column = own ?? planning.newColumn(for: key.right)
      group.keys.append(.init(column: column, value: key.right))
      conditions.append(.call(equals, sides.map { $0.isSame(as: key.right) ? column.value : $0 }, .boolean))
    }
    // Over no rows, `count` is 0.
    var defaults: [Relation.Computed] = []
    for (place, value) in missing.enumerated() where !value.isNull {
      let column = group.aggregates[place].column
      let found = planning.newColumn(column.type)
      group.aggregates[place].column = found
      let absent = WhenClause(condition: .isNull(group.keys[0].column.value), result: .constant(value, column.type))
      defaults.append(.init(column: column, value: .when([absent], otherwise: found.value, column.type)))
    }
    return Unnested(
      type: .left, right: Relation(.group(group), [plain.relation]), conditions: conditions,
      computed: [defaults] + computed)
  }
}

extension Relation {
  fileprivate var hasConditionThatMayFail: Bool {
    switch operation {
    case .scan, .filter, .join: if expressions.contains(where: \.mayFail) { return true }
    default: break
    }
    return inputs.contains(where: \.hasConditionThatMayFail)
  }
}
