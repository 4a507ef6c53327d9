import Expressions
import Plan
import SessionState
import Values

/// Runs a short subquery under `OR` or `NOT` before its query, so that the tablets can test its values.
///
/// ```
/// a IN (SELECT …) OR b = 1     ─▶  CASE WHEN $list IS NULL THEN true ELSE a = ANY ($list) OR b = 1 END
/// ```
///
/// The list is NULL where the subquery turns out to be long. So its join stays, and reads rows only in that case.
final class ListedSubqueries: RewriteRule {
  static let name = PlanSettings.Rule.listedSubqueries

  /// What takes the place of a subquery's value.
  private struct List {
    let isMissing: Expression
    /// Over the outer row, unless the list is missing.
    var test: Expression
  }

  /// The comparison of an outer value with the rows of a subquery that reads no outer row.
  private struct Membership {
    let equals: FunctionID
    let key: JoinKey
    let rows: Relation
    let arrayType: SQLType
  }

  private let planning: Planning
  private let estimator: RowEstimator
  /// The subqueries that run before the whole query.
  private var first: [(value: OuterValue, rows: Relation)] = []

  private static let expectedRowsMax = 500.0
  private static let valuesMax: Int32 = 2_000
  /// Fewer outer rows cost the gateway less than a second plan does.
  private static let outerRowsMin = 200.0

  init(_ planning: Planning) {
    self.planning = planning
    estimator = RowEstimator(planning: planning)
  }

  func apply(to root: Relation, needing: Set<Int>) -> Relation {
    guard !root.isVolatile else { return root }
    var body = root
    if case .initPlan(let values) = root.operation {
      first = zip(values, root.inputs).map { ($0, $1) }
      body = root.input
    }
    let givenCount = first.count
    let listed = listing(body)
    return first.count == givenCount ? root : Relation(.initPlan(first.map(\.value)), first.map(\.rows) + [listed])
  }

  private func listing(_ given: Relation) -> Relation {
    // The lists are read at the statement's time.
    if case .present = given.operation { return given }
    let relation = given.over(given.inputs.map(listing))
    guard case .filter(let conditions) = relation.operation else { return relation }
    var rows = relation.input
    // They serve only this filter: above an outer join or a group, a test has other inputs than the subquery had.
    var lists: [Int: List] = [:]
    var tests: [Expression] = []
    for condition in conditions {
      let read = rows.subqueryJoins.filter { condition.columnsUsed.contains($0.column) }
      if !condition.mayFail, !read.isEmpty, read.allSatisfy({ membership(of: $0.relation) != nil }) {
        rows = adding(listsFor: condition.columnsUsed, to: rows, &lists)
      }
      tests += forms(of: condition, by: lists)
    }
    return tests.count == conditions.count ? relation : rows.filtered(by: tests)
  }

  /// Of a condition whose subqueries have lists: its test by these lists, and its test where one of them is missing.
  /// - Parameter lists: by the columns of the subqueries' values.
  private func forms(of condition: Expression, by lists: [Int: List]) -> [Expression] {
    let missing = condition.columnsUsed.sorted().compactMap { lists[$0]?.isMissing }
    guard !missing.isEmpty, !condition.mayFail else { return [condition] }
    let isMissing = missing.count == 1 ? missing[0] : .or(missing)
    let passes = WhenClause(condition: isMissing, result: .constant(.bool(true), .boolean))
    let listed = condition.putting(columns: lists.mapValues(\.test))
    return [.when([passes], otherwise: listed, .boolean), .or([.not(isMissing), condition])]
  }

  private func membership(of relation: Relation) -> Membership? {
    guard case .join(var join) = relation.operation, !join.runsForEachRow else { return nil }
    var rows = relation.inputs[1]
    var comparisons: [Expression] = []
    switch join.type {
    case .quantified(_, let comparison, isAll: false) where join.parameters.isEmpty: comparisons = [comparison]
    case .exists:
      join.premise = nil
      guard let plain = Decorrelation(planning).unnested(join, rows) else { return nil }
      rows = plain.right
      comparisons = plain.conditions
    default: return nil
    }
    guard comparisons.count == 1, !comparisons[0].mayFail, rows.isHarmless, rows.parameters.allSatisfy(isSetFirst),
      let key = JoinKey(comparisons[0], isOfRight: rows.ids.contains),
      [key.right].parametersUsed.allSatisfy(isSetFirst),
      let array = key.right.type.kind.array,
      [key.left, key.right].allSatisfy(\.type.hasIdenticalEquals),
      case .call(let equals, let sides, _)? = try? FunctionCatalog.bindOperator("=", left: key.left, right: key.right),
      sides[1].isSame(as: key.right)
    else { return nil }
    let count = estimator.rows(of: rows)
    guard count <= Self.expectedRowsMax, estimator.rows(of: relation) >= max(Self.outerRowsMin, 4 * count) else {
      return nil
    }
    return Membership(
      equals: equals, key: JoinKey(left: sides[0], right: key.right), rows: rows, arrayType: SQLType(array))
  }

  private func isSetFirst(_ parameter: Int) -> Bool {
    planning.values.isSetAtStart(parameter) || first.contains { $0.value.parameter == parameter }
  }

  /// The same rows, in which the subqueries with these values run only where their lists are missing.
  private func adding(listsFor columns: Set<Int>, to relation: Relation, _ lists: inout [Int: List]) -> Relation {
    guard !relation.subqueryJoins.isEmpty else { return relation }
    let left = adding(listsFor: columns, to: relation.inputs[0], &lists)
    guard case .join(var join) = relation.operation, let column = join.type.value, columns.contains(column.id),
      let membership = membership(of: relation), var list = try? self.list(of: membership)
    else { return relation.over([left] + relation.inputs.dropFirst()) }
    let joined = planning.newColumn(.boolean)
    if let comparison = join.type.comparison {
      join.type = .quantified(joined, comparison, isAll: false)
    } else {
      join.type = .exists(joined)
      list.test = .isBool(list.test, expected: true)
    }
    lists[column.id] = list
    let right = FilterPushdown(planning).push([list.isMissing], into: relation.inputs[1], everywhere: false)
    let value = Expression.when(
      [WhenClause(condition: list.isMissing, result: joined.value)], otherwise: list.test, .boolean)
    return Relation(.join(join), [left, right]).computing([.init(column: column, value: value)])
  }

  private func list(of membership: Membership) throws(SQLError) -> List {
    let type = membership.arrayType
    let array = planning.newColumn(type)
    let fits = try FunctionCatalog.bindOperator(
      "<=", left: FunctionCatalog.bindFunction("cardinality", [array.value]),
      right: .constant(.int4(Self.valuesMax), .int4))
    let limit = RowLimit(limit: .constant(.int8(Int64(Self.valuesMax) + 1), .int8))
    let join = Relation.Join(type: .array(array), element: membership.key.right, isMovable: false)
    let rows = Relation(.join(join), [.oneRow, Relation(.limit(limit), [membership.rows])])
    let value = Expression.when([WhenClause(condition: fits, result: array.value)], otherwise: nil, type)
    let parameter = planning.newParameter()
    first.append((OuterValue(parameter: parameter, value: value), rows))
    let list = Expression.parameter(parameter, type)
    return List(isMissing: .isNull(list), test: .quantified(membership.equals, membership.key.left, list, isAll: false))
  }
}

extension Relation {
  /// The joins right below it that add the value of a subquery, with the columns of these values.
  fileprivate var subqueryJoins: [(column: Int, relation: Relation)] {
    switch operation {
    case .filter, .compute: return input.subqueryJoins
    case .join(let join): return join.type.value.map { [($0.id, self)] + inputs[0].subqueryJoins } ?? []
    default: return []
    }
  }
}
