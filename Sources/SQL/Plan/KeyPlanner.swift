import Expressions
import Schema
import Values

/// Finds the key conditions among a filter's conjuncts.
package struct KeyPlanner {
  package let table: TableDescriptor
  private let knownValue: (Expression) -> Datum?

  /// - Parameter knownValue: tells the value of a pattern, so that one with a prefix can bound a key.
  package init(
    table: TableDescriptor,
    knownValue: @escaping (Expression) -> Datum? = { if case .constant(let value, _) = $0 { value } else { nil } }
  ) {
    self.table = table
    self.knownValue = knownValue
  }

  private struct Condition {
    var comparison: Comparison
    var values: [Expression]
    /// Whether the value is an array, of whose elements one has to be equal.
    var isArray = false
    /// Position among the conjuncts.
    var conjunct: Int
    /// Whether key order and the comparison agree on every value, so that the conjunct needs no second look.
    var isExact: Bool

    /// Whether both are the same bound.
    func repeats(_ other: Condition) -> Bool {
      comparison != .equal && comparison == other.comparison && values[0].isSame(as: other.values[0])
    }
  }

  /// The keys that a filter allows, and what remains to be tested for each row.
  package func plan(_ filter: Expression?) -> (keys: KeyPlan, filter: Expression?) {
    let planned = plan(conjuncts: filter?.conjuncts ?? [])
    return (planned.keys, planned.filter)
  }

  /// - Returns: with these, the places of the conjuncts that narrow the keys.
  package func plan(conjuncts: [Expression]) -> (keys: KeyPlan, filter: Expression?, used: Set<Int>) {
    let filter = Expression.conjunction(conjuncts)
    var used: Set<Int> = []
    var byColumn: [Int: [Condition]] = [:]
    for (index, conjunct) in conjuncts.enumerated() {
      let found = keyCondition(conjunct, index).map { [$0] } ?? impliedConditions(conjunct, index)
      for (column, condition) in found where byColumn[column]?.contains(where: condition.repeats) != true {
        byColumn[column, default: []].append(condition)
      }
    }

    var plan = KeyPlan.whole
    var covered: Set<Int> = []
    var position = 0
    let keyColumns = table.primaryKey.columns
    while position < keyColumns.count {
      let conditions = byColumn[keyColumns[position].column] ?? []
      if let equality = conditions.first(where: { $0.comparison == .equal }) {
        plan.candidates.append(equality.isArray ? .elements(equality.values[0]) : .values(equality.values))
        used.insert(equality.conjunct)
        if equality.isExact { covered.insert(equality.conjunct) }
      } else if position < table.primaryKey.hashColumnCount, let span = span(conditions) {
        plan.candidates.append(.span(span))
        used.formUnion(conditions.map(\.conjunct))
      } else if position >= table.primaryKey.hashColumnCount, position + 1 < keyColumns.count,
        let test = conjuncts.firstIndex(where: { isNullTest($0, of: keyColumns[position].column) })
      {
        used.insert(test)
        plan.candidates.append(.null)
      } else {
        break
      }
      position += 1
    }
    if plan.candidates.contains(where: \.isOpen) { covered = [] }
    if position < table.primaryKey.hashColumnCount { return (.whole, filter, []) }
    if position == keyColumns.count {
      plan.isPoints = true
    } else {
      (plan.lower, plan.upper) = bounds(byColumn[keyColumns[position].column] ?? [])
      used.formUnion((byColumn[keyColumns[position].column] ?? []).map(\.conjunct))
      plan.skipsNulls = conjuncts.contains { conjunct in
        if case .not(let test) = conjunct { isNullTest(test, of: keyColumns[position].column) } else { false }
      }
      plan.rowBounds = conjuncts.compactMap { rowBound($0, over: keyColumns[position...].map(\.column)) }
    }
    var count = 1
    for case .values(let values) in plan.candidates { count = KeyPlan.product(count, values.count) }
    if count > KeyPlan.selectionCountMax { return (.whole, filter, []) }
    let rest = conjuncts.indices.filter { !covered.contains($0) }.map { conjuncts[$0] }
    return (plan, Expression.conjunction(rest), used)
  }

  private func bounds(_ conditions: [Condition]) -> (lower: [KeyPlan.Bound], upper: [KeyPlan.Bound]) {
    var (lower, upper): ([KeyPlan.Bound], [KeyPlan.Bound]) = ([], [])
    for condition in conditions {
      for value in condition.values {
        switch condition.comparison {
        case .less: upper.append(KeyPlan.Bound(value: value, isInclusive: false))
        case .lessOrEqual: upper.append(KeyPlan.Bound(value: value, isInclusive: true))
        case .greater: lower.append(KeyPlan.Bound(value: value, isInclusive: false))
        case .greaterOrEqual: lower.append(KeyPlan.Bound(value: value, isInclusive: true))
        case .equal, .notEqual: break
        }
      }
    }
    return (lower, upper)
  }

  /// The integers that conditions on a hashed column leave, unless there are too many of them whatever the parameters are.
  private func span(_ conditions: [Condition]) -> IntegerSpan? {
    let (lower, upper) = bounds(conditions)
    guard !lower.isEmpty, !upper.isEmpty, (lower + upper).allSatisfy({ Self.isInteger($0.value.type.kind) })
    else { return nil }
    let span = IntegerSpan(lower: lower, upper: upper)
    return span.isSurelyTooLong ? nil : span
  }

  private func keyCondition(_ conjunct: Expression, _ index: Int) -> (column: Int, Condition)? {
    switch conjunct {
    case .call(let function, let operands, _):
      guard operands.count == 2, let comparison = Comparison(function), comparison != .notEqual else { return nil }
      if let column = keyColumn(operands[0]), isFixed(operands[1]) {
        return condition(column, comparison, [operands[1]], index)
      }
      if let column = keyColumn(operands[1]), isFixed(operands[0]) {
        return condition(column, comparison.commuted, [operands[0]], index)
      }
      return nil
    case .inList(let operand, let elements):
      guard let column = keyColumn(operand), elements.allSatisfy(isFixed) else { return nil }
      return condition(column, .equal, elements, index)
    case .quantified(let function, let operand, let array, isAll: false):
      guard Comparison(function) == .equal, let column = keyColumn(operand), isFixed(array),
        let element = array.type.kind.element,
        Self.areComparable(table.columns[column].type.kind, element, forEquality: true)
      else { return nil }
      return (column, Condition(comparison: .equal, values: [array], isArray: true, conjunct: index, isExact: false))
    case .or(let branches):
      // `k = 1 OR k = 2` is `k IN (1, 2)`.
      var (column, values, isExact): (Int?, [Expression], Bool) = (nil, [], true)
      for branch in branches {
        guard let (own, condition) = keyCondition(branch, index), condition.comparison == .equal, !condition.isArray,
          column == nil || column == own
        else { return nil }
        column = own
        values += condition.values
        isExact = isExact && condition.isExact
      }
      return column.map { ($0, Condition(comparison: .equal, values: values, conjunct: index, isExact: isExact)) }
    case .column(let column, let type) where type.kind == .boolean && isKey(column):
      return condition(column, .equal, [.constant(.bool(true), .boolean)], index)
    case .not(.column(let column, let type)) where type.kind == .boolean && isKey(column):
      return condition(column, .equal, [.constant(.bool(false), .boolean)], index)
    case .isBool(.column(let column, let type), let expected) where type.kind == .boolean && isKey(column):
      return condition(column, .equal, [.constant(.bool(expected), .boolean)], index)
    default: return nil
    }
  }

  /// Bounds that follow from a conjunct which is no comparison itself.
  private func impliedConditions(_ conjunct: Expression, _ index: Int) -> [(column: Int, Condition)] {
    if let (column, first) = rowComparison(conjunct).first, first.comparison != .equal {
      var bound = first
      bound.comparison = first.comparison.isLowerBound ? .greaterOrEqual : .lessOrEqual
      bound.conjunct = index
      return [(column, bound)]
    }
    if let bound = keysetBound(conjunct, index) { return [bound] }
    if let bounds = timeBounds(conjunct, index) { return bounds }
    guard let match = PrefixMatch(conjunct), let column = keyColumn(match.operand),
      let (start, end) = match.bounds(for: knownValue(match.pattern))
    else { return [] }
    return [condition(column, .greaterOrEqual, [start], index), condition(column, .less, [end], index)].compactMap {
      $0
    }
  }

  /// `a >= LEAST($1, $2)` for `a > $1 OR (a = $2 AND b > $3)`, whose first two values are equal in a query for the next page.
  private func keysetBound(_ conjunct: Expression, _ index: Int) -> (column: Int, Condition)? {
    func isInequality(_ part: Expression) -> Bool {
      guard case .call(let function, _, _) = part, let comparison = Comparison(function) else { return false }
      return comparison != .equal && comparison != .notEqual
    }
    guard case .or(let branches) = conjunct, let place = branches.firstIndex(where: isInequality),
      let (column, first) = keyCondition(branches[place], index)
    else { return nil }
    var values = first.values
    for other in branches.indices where other != place {
      let parts = branches[other].conjuncts
      guard parts.contains(where: { $0.contains(where: isInequality) }),
        let (_, tie) = parts.lazy.compactMap({ keyCondition($0, index) }).first(where: {
          $0.column == column && $0.1.comparison == .equal && !$0.1.isArray
        }),
        // A value that is computed may fail where another part of its branch is false.
        tie.values.allSatisfy({ $0.operands.isEmpty && $0.type.kind == first.values[0].type.kind })
      else { return nil }
      values += tie.values
    }
    let type = values[0].type.unmodified
    return first.comparison.isLowerBound
      ? condition(column, .greaterOrEqual, [.least(values, type)], index)
      : condition(column, .lessOrEqual, [.greatest(values, type)], index)
  }

  /// The bounds of a date or timestamp that is compared with a value of another of these types.
  private func timeBounds(_ conjunct: Expression, _ index: Int) -> [(column: Int, Condition)]? {
    guard case .call(let function, let operands, _) = conjunct, operands.count == 2, let written = Comparison(function),
      written != .notEqual, let place = operands.firstIndex(where: isFixed),
      let column = keyColumn(operands[1 - place]),
      let (lower, upper) = operands[place].timeBounds(as: table.columns[column].type.kind)
    else { return nil }
    let comparison = place == 1 ? written : written.commuted
    var bounds: [(Comparison, Expression)] = []
    if comparison == .equal || comparison.isLowerBound { bounds.append((.greaterOrEqual, lower)) }
    if !comparison.isLowerBound { bounds.append((.lessOrEqual, upper)) }
    return bounds.compactMap { condition(column, $0.0, [$0.1], index) }
  }

  /// The comparisons of `a > x OR (a = x AND (b > y OR …))`, which is what `(a, b, …) > (x, y, …)` means: one for each key
  /// column, as far as the conjunct has this form. They all point the same way.
  private func rowComparison(_ conjunct: Expression) -> [(column: Int, Condition)] {
    func inequality(_ expression: Expression) -> (column: Int, Condition)? {
      guard case .call = expression, let found = keyCondition(expression, 0), found.1.comparison != .equal else {
        return nil
      }
      return found
    }
    guard case .or(let branches) = conjunct else { return inequality(conjunct).map { [$0] } ?? [] }
    guard branches.count == 2, let (column, first) = inequality(branches[0]), case .and(let parts) = branches[1],
      parts.count == 2, case .call = parts[0], let (tied, tie) = keyCondition(parts[0], 0), tied == column,
      tie.comparison == .equal, tie.values[0].isSame(as: first.values[0]),
      // With `a >= x` in the first branch, the second one excludes nothing.
      first.comparison == .less || first.comparison == .greater
    else { return [] }
    let rest = rowComparison(parts[1])
    return [(column, first)] + (rest.first?.1.comparison.isLowerBound == first.comparison.isLowerBound ? rest : [])
  }

  /// - Parameter columns: the bounded key column, and those behind it.
  private func rowBound(_ conjunct: Expression, over columns: [Int]) -> KeyPlan.RowBound? {
    let steps = zip(rowComparison(conjunct), columns).prefix { step, column in
      step.column == column && Self.hasExactKeys(table.columns[column].type.kind)
    }.map(\.0.1)
    guard steps.count > 1 else { return nil }
    return KeyPlan.RowBound(values: steps.map { $0.values[0] }, isLower: steps[0].comparison.isLowerBound)
  }

  private func condition(
    _ column: Int, _ comparison: Comparison, _ values: [Expression], _ index: Int
  ) -> (Int, Condition)? {
    let kind = table.columns[column].type.kind
    guard values.allSatisfy({ Self.areComparable(kind, $0.type.kind, forEquality: comparison == .equal) }) else {
      return nil
    }
    return (
      column,
      Condition(
        comparison: comparison, values: values, conjunct: index,
        isExact: comparison == .equal && Self.hasExactKeys(kind))
    )
  }

  /// Only the keys of an index can be NULL.
  private func isNullTest(_ condition: Expression, of column: Int) -> Bool {
    guard table.isIndex, case .isNull(let operand) = condition else { return false }
    return keyColumn(operand) == column
  }

  private func isKey(_ column: Int) -> Bool { table.primaryKey.columns.contains { $0.column == column } }

  /// The key column that an operand is, seen through conversions that leave value and order alone.
  private func keyColumn(_ operand: Expression) -> Int? {
    switch operand {
    case .column(let index, _): return isKey(index) ? index : nil
    case .cast(let inner, let type, _):
      guard case .column(let index, let from) = inner, isKey(index), type.modifier == .none else { return nil }
      let isWidening = Self.isInteger(from.kind) && Self.isInteger(type.kind)
      let isRelabelling = from.kind == .varchar && type.kind == .text
      return isWidening || isRelabelling ? index : nil
    default: return nil
    }
  }

  /// Whether it has one value for the whole statement.
  private func isFixed(_ expression: Expression) -> Bool { !expression.readsColumns && !expression.isVolatile }

  private static func isInteger(_ kind: TypeKind) -> Bool { kind == .int2 || kind == .int4 || kind == .int8 }
  private static func isText(_ kind: TypeKind) -> Bool { kind == .text || kind == .varchar || kind == .name }

  /// Whether key order is the order in which these two types compare.
  /// The value has the collation of the comparison.
  package static func areComparable(_ column: TypeKind, _ value: TypeKind, forEquality: Bool = false) -> Bool {
    // Equal rows may hold their fields in other types, and so have other keys.
    if column == .record { return false }
    guard column.hasSameOrder(as: value) || forEquality && !column.equatesOtherBytes && !value.equatesOtherBytes else {
      return false
    }
    return column == value || (isInteger(column) && isInteger(value)) || (isText(column) && isText(value))
  }

  package static func hasExactKeys(_ kind: TypeKind) -> Bool {
    switch kind {
    case .boolean, .int2, .int4, .int8, .oid, .text, .varchar, .uuid, .date, .time, .timestamp, .timestampTZ: true
    default: false
    }
  }
}

/// A comparison operator, by its function.
package enum Comparison: String, Sendable, CaseIterable {
  case equal = "="
  case notEqual = "<>"
  case less = "<"
  case lessOrEqual = "<="
  case greater = ">"
  case greaterOrEqual = ">="

  private static let byFunction: [FunctionID: Comparison] = {
    var map: [FunctionID: Comparison] = [:]
    for definition in FunctionCatalog.operators {
      if let comparison = Comparison(rawValue: definition.name) { map[definition.function] = comparison }
    }
    return map
  }()

  package init?(_ function: FunctionID) {
    guard let comparison = Self.byFunction[function] else { return nil }
    self = comparison
  }

  package var isLowerBound: Bool { self == .greater || self == .greaterOrEqual }

  /// The one that holds with the operands swapped.
  package var commuted: Comparison {
    switch self {
    case .equal, .notEqual: self
    case .less: .greater
    case .lessOrEqual: .greaterOrEqual
    case .greater: .less
    case .greaterOrEqual: .lessOrEqual
    }
  }
}
