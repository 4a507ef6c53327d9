import Expressions
import Plan
import Syntax
import Values

/// How expressions see the input once rows are grouped: grouping keys and aggregates, nothing else.
///
/// While a list is being bound, placeholders stand for its keys and aggregates, as their count is not known yet. `settled`
/// turns both into positions of the group row, keys first.
package struct GroupingBinder {
  /// Over the input row.
  package var keys: [Expression]
  package private(set) var aggregates: [AggregateCall] = []
  /// Columns seen outside of aggregates that no key has covered (yet).
  private(set) var ungrouped: [(index: Int, name: String, at: Int?)] = []

  private let sets: GroupingSets?
  /// The places of the aggregates, by their fingerprints.
  private var places: [[UInt8]: Int] = [:]

  /// With several sets, one more key says which of them a group is of. Dependent keys follow it, and belong to every set.
  init(keys: [Expression], sets: GroupingSets? = nil) {
    self.keys = keys + (sets == nil ? [] : [.constant(.int4(0), .int4)])
    self.sets = sets
  }

  /// `GROUPING(…)`: a bit for each argument, set where the group's set is without it.
  package func missing(_ arguments: [Expression], at location: Int?) throws(SQLError) -> Expression {
    var places: [Int] = []
    for argument in arguments {
      guard case .placeholder(.groupKey(let place), _) = argument else {
        throw SQLError(
          .groupingError, "arguments to GROUPING must be grouping expressions of the associated query level",
          at: location)
      }
      places.append(place)
    }
    guard let sets else { return .constant(.int4(0), .int4) }
    let number = Expression.placeholder(.groupKey(sets.keyCount), .int4)
    let clauses = sets.sets.enumerated().map { index, set in
      let bits = places.reduce(Int32(0)) { $0 << 1 | (set.contains($1) ? 0 : 1) }
      return WhenClause(
        condition: .inList(number, [.constant(.int4(Int32(index)), .int4)]), result: .constant(.int4(bits), .int4))
    }
    return .when(clauses, otherwise: nil, .int4)
  }

  mutating func sawColumn(_ index: Int, name: String, at location: Int?) {
    ungrouped.append((index, name, location))
  }

  /// A bound expression that equals a key is that key; the columns in it are covered.
  mutating func replacement(for bound: Expression, ungroupedBefore: Int) -> Expression? {
    if case .constant = bound { return nil }
    // The whole goes before its parts, which may be keys themselves: `GROUP BY ROLLUP (a, a + 1)`.
    let written = overInput(bound)
    guard let key = keys.firstIndex(where: { $0.isSame(as: written) }) else { return nil }
    ungrouped.removeSubrange(ungroupedBefore...)
    return .placeholder(.groupKey(key), bound.type)
  }

  /// A column that USING has merged or converted, with the keys among its parts in their places.
  func withKeys(inside value: Expression) -> Expression {
    if value.operands.isEmpty { return value }
    return value.replacing { node in
      if case .constant = node { return nil }
      return keys.firstIndex { $0.isSame(as: node) }.map { .placeholder(.groupKey($0), node.type) }
    }
  }

  /// The expression with what its keys stand for in their places.
  func overInput(_ bound: Expression) -> Expression {
    bound.replacing { if case .placeholder(.groupKey(let place), _) = $0 { keys[place] } else { nil } }
  }

  /// - Parameter sought: the form by which it finds an equal call.
  package mutating func add(_ call: AggregateCall, sought: AggregateCall? = nil) -> Expression {
    if let fingerprint = (sought ?? call).fingerprint {
      if let known = places[fingerprint] { return .placeholder(.aggregate(known), call.type) }
      places[fingerprint] = aggregates.count
    }
    aggregates.append(call)
    return .placeholder(.aggregate(aggregates.count - 1), call.type)
  }

  /// Columns of a table that depend on the keys because every grouping set holds its whole primary key: they become keys themselves.
  /// - Parameters:
  ///   - offset: the place of the table's first column.
  ///   - primaryKey: positions in the table.
  /// - Returns: whether the query needs the key for that.
  mutating func addDependentKeys(at offset: Int, primaryKey: [Int], types: [SQLType]) -> Bool {
    let common = keys.indices.filter { place in sets?.sets.allSatisfy { $0.contains(place) } ?? true }
    let keyColumns = Set(common.compactMap { if case .column(let index, _) = keys[$0] { index } else { nil } })
    guard !primaryKey.isEmpty, keyColumns.isSuperset(of: primaryKey.map { $0 + offset }) else { return false }
    let count = keys.count
    let columns = offset..<offset + types.count
    for column in ungrouped where columns.contains(column.index) {
      if keys.contains(where: { $0.isSame(as: .column(column.index, .unknown)) }) { continue }
      keys.append(.column(column.index, types[column.index - offset]))
    }
    ungrouped.removeAll { columns.contains($0.index) }
    return keys.count > count
  }

  func checkAllGrouped() throws(SQLError) {
    guard let first = ungrouped.first else { return }
    throw SQLError(
      .groupingError,
      "column \"\(first.name)\" must appear in the GROUP BY clause or be used in an aggregate function", at: first.at)
  }

  /// The expression over the group row.
  package func settled(_ expression: Expression) -> Expression {
    expression.replacing { node in
      switch node {
      case .placeholder(.groupKey(let place), let type): .column(place, type)
      case .placeholder(.aggregate(let place), let type): .column(keys.count + place, type)
      // A column that became a key because the primary key is grouped.
      case .column(let index, let type): .column(keys.firstIndex(where: node.isSame) ?? index, type)
      default: nil
      }
    }
  }
}

extension Expression {
  /// Whether it reads the input row of its query or the row of a group, other than through a subquery, a window or a set.
  var readsInput: Bool {
    contains { node in
      switch node {
      case .column, .placeholder(.groupKey, _), .placeholder(.aggregate, _): true
      default: false
      }
    }
  }
}

extension Scopes {
  /// Whether an aggregate of this query is called in an expression.
  /// - Parameter context: given where a name that users' functions have, too, does not count. Only binding tells what that means.
  func findAggregate(in syntax: ExpressionSyntax, besidesNamesakesIn context: BindingContext? = nil) -> Bool {
    func find(_ part: ExpressionSyntax) -> Bool { findAggregate(in: part, besidesNamesakesIn: context) }
    guard case .call(let call) = syntax else { return syntax.children.contains(where: find) }
    if call.window == nil, call.fitsBuiltInAggregate, !isOuter(call),
      context?.ownFunctions(named: call.name).isEmpty != false
    {
      return true
    }
    return call.arguments.contains(where: find) || (call.window?.order.contains { find($0.expression) } ?? false)
      || (call.window?.partition.contains(where: find) ?? false)
  }

  /// Whether an aggregate is one of a query around this one, because it reads columns of that and none of this (PostgreSQL
  /// manual, 4.2.7).
  func isOuter(_ call: FunctionCallSyntax) -> Bool {
    if outer.isEmpty { return false }
    var readsOuter = false
    /// Whether it reads nothing of this query.
    func isFree(_ syntax: ExpressionSyntax) -> Bool {
      switch syntax {
      case .column(let names, _):
        guard case .outer? = try? resolve(names, at: nil) else { return false }
        // The argument of a function belongs to no query.
        if locate(names)?.scope.argumentCount == nil { readsOuter = true }
        return true
      case .starColumn, .subquery: return false
      default: return syntax.parts.allSatisfy(isFree)
      }
    }
    return ExpressionSyntax.call(call).parts.allSatisfy(isFree) && readsOuter
  }
}

extension FunctionCallSyntax {
  /// By its name and the number of its arguments. A user's `min(a, b)` is a function like any other.
  var fitsBuiltInAggregate: Bool {
    if json?.isAggregate == true { return true }
    return FunctionCatalog.functions(named: name.last ?? "").contains {
      $0.kind == .aggregate && (isWithinGroup || $0.argumentTypes.count == arguments.count)
    }
  }
}

extension SQLError {
  static func misplacedAggregate(in clause: String, at location: Int? = nil) -> SQLError {
    SQLError(.groupingError, "aggregate functions are not allowed in \(clause)", at: location).with(
      ["SELECT", "ORDER BY"].contains(clause) ? .needsGroups : nil)
  }
}

extension ExpressionSyntax {
  var hasSubquery: Bool {
    switch self {
    case .subquery: true
    case .call(let call): call.arguments.contains(where: \.hasSubquery)
    default: children.contains(where: \.hasSubquery)
    }
  }

  /// Its children; of a call, all expressions in it.
  package var parts: [ExpressionSyntax] {
    guard case .call(let call) = self else { return children }
    let keys = (call.orderBy + (call.window?.order ?? [])).map(\.expression) + (call.window?.partition ?? [])
    return call.arguments + keys + (call.filter.map { [$0] } ?? [])
  }

  package var children: [ExpressionSyntax] {
    switch self {
    case .constant, .column, .star, .starColumn, .parameter, .valueFunction, .defaultValue, .unsupported, .call: []
    case .operation(_, let operands, _), .and(let operands, _), .or(let operands, _), .coalesce(let operands, _),
      .extremum(let operands, _, _), .row(let operands, _), .array(let operands, _):
      operands
    case .not(let operand, _), .isNull(let operand, _, _), .isBool(let operand, _, _), .cast(let operand, _, _),
      .collate(let operand, _, _), .field(let operand, _, _):
      [operand]
    case .subscripts(let operand, let subscripts, _):
      [operand] + subscripts.flatMap { [$0.lower, $0.upper].compactMap { $0 } }
    // An aggregate inside of the query itself is that one's.
    case .subquery(let subquery): if case .quantified(_, let test, _) = subquery.kind { [test] } else { [] }
    case .isDistinct(let a, let b, _, _), .nullIf(let a, let b, _), .quantified(_, let a, let b, _, _): [a, b]
    case .inList(let operand, let elements, _, _): [operand] + elements
    case .between(let a, let b, let c, _, _, _): [a, b, c]
    case .caseWhen(let operand, let clauses, let otherwise, _):
      [operand, otherwise].compactMap { $0 } + clauses.flatMap { [$0.condition, $0.result] }
    }
  }
}
