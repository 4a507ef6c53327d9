import Expressions
import Plan
import Values

/// Runs a subquery in the output of a view only for the rows whose reader asks for its value.
///
/// PostgreSQL writes the subquery into the place that reads it. So `SELECT CASE WHEN is_sound THEN total END FROM totals` computes
/// `total` only for sound rows. Here the subquery stays in the view, and gets `is_sound` as a guard. The same holds behind `OR`, `AND`
/// and `COALESCE`, and for the `FILTER` of an aggregate.
struct OutputGuards {
  private let reader: SelectPlan

  /// Each guard is computed a second time.
  private static let guardsMax = 16

  init(of reader: SelectPlan) { self.reader = reader }

  /// The reader, with guards in the queries of its FROM.
  var query: SelectPlan {
    var query = reader
    if case .joined(let tree) = reader.source {
      query.source = .joined(guarded(tree))
    } else {
      query.source = guarded(reader.source, at: 0)
    }
    return query
  }

  private func guarded(_ tree: JoinTree) -> JoinTree {
    switch tree {
    case .leaf(var leaf):
      leaf.source = guarded(leaf.source, at: leaf.offset)
      return .leaf(leaf)
    case .join(var join):
      join.left = guarded(join.left)
      join.right = guarded(join.right)
      return .join(join)
    }
  }

  /// - Parameter offset: the place of the source's first column in the reader's row.
  private func guarded(_ source: RowSource, at offset: Int) -> RowSource {
    var inlined: SelectPlan?
    if case .subquery(let own) = source { inlined = own }
    if case .common(let table) = source { inlined = table.inlined }
    guard var view = inlined, view.subqueries.contains(where: \.isCorrelated) || view.readsQueryWithSubqueries,
      case .plain(let output) = view.shape,
      view.sort.isEmpty, !view.isDistinct, view.distinctOn.isEmpty, !view.isVolatile, !view.callsVolatile,
      view.innermostLocking == nil, !reader.isVolatile
    else { return source }
    var values: [Int: Expression] = [:]
    for (place, value) in output.prefix(view.visibleCount).enumerated() where !value.hasPlaceholder() {
      values[offset + place] = value
    }
    var hasGuards = false
    // The view as the reader of a query in its own FROM, whose columns it passes on.
    var passing = view
    for (place, value) in output.prefix(view.visibleCount).enumerated() {
      if case .column = value, view.readsQueryWithSubqueries, let test = demand(for: offset + place, values) {
        passing.shape.projection[place] = value.only(where: test)
        hasGuards = true
      }
      let asked = view.subqueries.asked(by: [value])
      // A subquery with a guard gets none from the AND or the OR around it (`Block.premises`).
      guard asked.contains(where: { view.subqueries[$0].isCorrelated }), !value.contains(where: \.isConnective) else {
        continue
      }
      var others = view
      others.shape.projection[place] = .constant(.null, value.type)
      guard others.subqueriesAsked.isDisjoint(with: asked), let test = demand(for: offset + place, values) else {
        continue
      }
      for number in asked { view.subqueries[number].guards.insert(test, at: 0) }
      view.shape.projection[place] = value.only(where: test)
      hasGuards = true
    }
    guard hasGuards else { return source }
    view.source = OutputGuards(of: passing).query.source
    return .subquery(view)
  }

  /// All that the reader computes over the rows of its source. The conjuncts of a condition may run in any order, so none of them
  /// guards another.
  private var expressions: [Expression] {
    var all = reader.filter?.conjuncts ?? []
    switch reader.shape {
    case .plain(let output):
      all += output + reader.sets.map(\.call)
      all += reader.windows.flatMap { $0.expressions + $0.frameExpressions }
    case .grouped(let keys, let aggregates, _, _):
      all += keys + reader.sets.filter(\.isInKey).map(\.call)
      for var call in aggregates {
        if let filter = call.filter { call.arguments = call.arguments.map { $0.only(where: filter) } }
        all += call.parts
      }
    }
    if case .joined(let tree) = reader.source {
      all += tree.conditions.flatMap(\.conjuncts) + tree.leaves.flatMap(\.lateral).map(\.value)
    }
    let asked = reader.subqueries.asked(by: all)
    for (number, subquery) in reader.subqueries.enumerated() where asked.contains(number) || !subquery.isOverGroups {
      all += subquery.inputs
    }
    return all
  }

  /// A condition over the view's own row that is true wherever the reader needs a column. Nil where it may always need it.
  /// - Parameter values: the view's output that a guard can read, by its places in the reader's row.
  private func demand(for column: Int, _ values: [Int: Expression]) -> Expression? {
    let known = Set(values.keys)
    var places: [[Expression]] = []
    func visit(_ expression: Expression, under given: [Expression]) {
      func adding(_ test: Expression, to guards: [Expression]) -> [Expression] {
        guard guards.count < Self.guardsMax, test.readsColumns, test.reads(only: known) else { return guards }
        let own = test.putting(columns: values)
        return own.mayFail ? guards : guards + [own]
      }
      var guards = given
      switch expression {
      case .column(let place, _): if place == column { places.append(guards) }
      case .when(let clauses, let otherwise, _):
        for clause in clauses {
          visit(clause.condition, under: guards)
          visit(clause.result, under: adding(clause.condition, to: guards))
          guards = adding(.not(.isBool(clause.condition, expected: true)), to: guards)
        }
        if let otherwise { visit(otherwise, under: guards) }
      case .or(let operands), .and(let operands):
        let isOr = if case .or = expression { true } else { false }
        for operand in operands {
          visit(operand, under: guards)
          guards = adding(.not(.isBool(operand, expected: isOr)), to: guards)
        }
      case .coalesce(let operands, _):
        for operand in operands {
          visit(operand, under: guards)
          guards = adding(.isNull(operand), to: guards)
        }
      default: for operand in expression.operands { visit(operand, under: guards) }
      }
    }
    for expression in expressions where expression.columnsUsed.contains(column) { visit(expression, under: []) }
    let demands = places.compactMap { Expression.conjunction($0) }
    guard demands.count == places.count, (1...Self.guardsMax).contains(demands.count) else { return nil }
    return demands.count == 1 ? demands[0] : .or(demands)
  }
}

extension SelectPlan {
  fileprivate var readsQueryWithSubqueries: Bool {
    guard case .subquery(let inner) = source else { return false }
    return inner.subqueries.contains(where: \.isCorrelated) || inner.readsQueryWithSubqueries
  }
}

extension Expression {
  fileprivate var isConnective: Bool {
    switch self {
    case .and, .or: true
    default: false
    }
  }

  fileprivate func only(where condition: Expression) -> Expression {
    .when([WhenClause(condition: condition, result: self)], otherwise: nil, type)
  }
}
