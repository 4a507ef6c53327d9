import Expressions
import Plan
import Schema
import Values

/// The order in which an operator tests the conditions of one list. It decides which rows a cast or a division sees.
///
/// PostgreSQL tests the cheaper condition first, so `sort = 'heat'` guards `(body ->> 'level')::int > 10` wherever it is written.
/// Here the conditions that cannot fail come first, as they were written. The others follow in PostgreSQL's order. So each of them sees
/// only rows that it also sees in PostgreSQL.
///
/// A list must not span a barrier, unless the conditions from above the barrier carry their own guard (`Expression.guarded`).
struct ConditionOrder {
  private let values: KnownValues
  /// Those that the placeholders of bound conditions stand for.
  private let subqueries: [BoundSubquery]

  init(_ planning: Planning, subqueries: [BoundSubquery] = []) {
    values = planning.values
    self.subqueries = subqueries
  }

  func sorted(_ conditions: [Expression]) -> [Expression] {
    guard conditions.count > 1 else { return conditions }
    let (failing, safe) = conditions.divided(by: mayFail)
    if failing.isEmpty { return conditions }
    let ranks = failing.count > 1 ? failing.map(rank) : []
    return safe + failing.indices.sorted { (ranks[$0], $0) < (ranks[$1], $1) }.map { failing[$0] }
  }

  /// Two sorted lists as one, in which no condition of the second list raises an error for a row that the first list rejects.
  func appending(_ later: [Expression], to earlier: [Expression]) -> [Expression] {
    let (failing, safe) = (earlier + later).divided(by: mayFail)
    return safe + failing
  }

  /// The sorted conditions as one operand of another expression. A plain AND would go on behind a NULL there.
  func nested(_ conditions: [Expression]) -> Expression? {
    let all = sorted(conditions)
    let last = all.lastIndex(where: mayFail) ?? 0
    return .conjunction(all[..<last].map { .isBool($0, expected: true) } + all[last...])
  }

  /// A parameter that a loop sets counts as a column here: `k = 100 / $outer` fails for some outer rows.
  private func mayFail(_ condition: Expression) -> Bool {
    if condition.hasPlaceholder() { return true }
    guard values.isSetLater(condition) else { return condition.mayFail }
    return condition.replacing { node in
      guard case .parameter(_, let type) = node, values.isSetLater(node) else { return nil }
      return .column(0, type)
    }.mayFail
  }

  // MARK: PostgreSQL's costs

  private struct Rank: Comparable {
    var cost: Double
    /// PostgreSQL takes equalities out of a list to derive others from them, and then appends them again.
    var isEquality = false

    static func < (a: Rank, b: Rank) -> Bool { a.cost == b.cost ? !a.isEquality && b.isEquality : a.cost < b.cost }
  }

  private func rank(_ condition: Expression) -> Rank {
    let isVolatile =
      condition.isVolatile || subqueries.asked(by: [condition]).contains { subqueries[$0].hasEffects }
    // PostgreSQL tests such a condition once, before it reads a row.
    if !condition.readsColumns, !isVolatile { return Rank(cost: 0) }
    let cost = cost(of: condition)
    return Rank(cost: cost, isEquality: cost.isFinite && condition.isEquality && !isVolatile)
  }

  /// In calls of a plain operator, for one row.
  func cost(of expression: Expression) -> Double {
    if case .placeholder(.subquery(let number), _) = expression { return cost(of: subqueries[number]) }
    let below = expression.operands.reduce(0) { $0 + cost(of: $1) }
    // PostgreSQL folds constants, and the parameters of a statement.
    if below == 0, !expression.readsColumns, !values.isSetLater(expression),
      expression.mapOperands({ .constant(.null, $0.type) }).volatility == .immutable
    {
      return 0
    }
    return below + Self.cost(ofNode: expression)
  }

  /// Infinite for a subquery that runs for each row, which keeps its place behind the other conditions.
  func cost(of subquery: BoundSubquery) -> Double {
    guard subquery.isCall else {
      guard !subquery.isCorrelated, !subquery.hasEffects else { return .infinity }
      return subquery.comparison.map { cost(of: $0) } ?? 0
    }
    let own = subquery.routineCall.map { $0.function.traits.hint("cost").flatMap { Double($0) } ?? 100 } ?? 1
    return subquery.outer.reduce(own) { $0 + cost(of: $1.value) }
  }

  private static func cost(ofNode node: Expression) -> Double {
    switch node {
    case .constant, .column, .placeholder, .parameter, .and, .or, .not, .isNull, .isBool, .when, .coalesce, .inSession:
      return 0
    case .isDistinct, .greatest, .least: return 1
    case .call(let id, _, _): return constructs.contains(id) ? 0 : functionCosts[id] ?? 1
    case .inList(_, let elements): return cost(ofSearchAmong: elements.count)
    case .quantified(_, _, .constant(.array(let array), _), _): return cost(ofSearchAmong: array.elements.count)
    case .quantified(_, _, .call(.array, let elements, _), _): return cost(ofSearchAmong: elements.count)
    case .quantified: return 5
    case .cast(let operand, let type, _): return cost(ofCastFrom: operand.type, to: type)
    }
  }

  /// A search looks at half of a short list, and hashes a long one.
  private static func cost(ofSearchAmong count: Int) -> Double { count < 9 ? max(1, Double(count) / 2) : 2 }

  private static func cost(ofCastFrom source: SQLType, to target: SQLType) -> Double {
    let texts: [TypeKind] = [.text, .varchar]
    let modifier: Double = target.modifier == .none ? 0 : 1
    let kinds = [source.kind, target.kind]
    switch kinds.count(where: { texts.contains($0) }) {
    case 0: return modifier + (source.kind == target.kind ? 0 : 1)
    // Most casts between text and another type call an output function and an input function.
    case 1: return modifier + (kinds.contains(.char) || kinds.contains(.name) ? 1 : 2)
    default: return modifier
    }
  }

  /// These are syntax in PostgreSQL, and no calls.
  private static let constructs: Set<FunctionID> = [.array, .element, .slice, .record, .field, .withFunctions]

  private static let functionCosts = Dictionary(
    uniqueKeysWithValues: CatalogTable.functionCosts.rows { row -> (FunctionID, Double) in
      let id = FunctionID(row.number())
      return (id, Double(row.number()))
    })
}
