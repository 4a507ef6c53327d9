import Coding
import Expressions
import Plan
import Schema
import Values

/// What is known of a column's values.
struct ColumnFacts: Sendable {
  var statistics: ColumnStatistics?
  /// Nil where nothing is known.
  var distinctCount: Double?
  /// Those of the expressions that read no earlier column of its table.
  var expressions: [ExpressionStatistics] = []
  /// How far other columns of its table determine it, by their distances from it.
  var dependencies: [Int: Double] = [:]
  /// The measured groups whose first column it is: the distances of their columns from it, and their distinct counts.
  var groups: [(distances: [Int], distinctCount: Double)] = []

  /// For a column with the same values and other neighbours.
  var detached: ColumnFacts { ColumnFacts(statistics: statistics, distinctCount: distinctCount) }
}

/// Estimates which part of a relation's rows a condition lets through, by the statistics of its columns.
///
/// Equalities and ranges have rules of their own. Any other condition on one column is tried on the column's common values and on
/// the bounds of its histogram.
struct Selectivity {
  /// By the numbers that the conditions give the columns.
  let columns: [ColumnFacts]
  let values: KnownValues
  /// Set for a condition that must not see hidden rows. Its estimate, which EXPLAIN shows, must not tell of them either.
  var isBehindBarrier = false

  /// PostgreSQL's guesses where nothing is known (`selfuncs.h`).
  static let equality = 0.005
  static let inequality = 1.0 / 3
  /// Of a pattern or a search that no sampled value meets.
  private static let rare = 0.002
  /// Longer lists are not looked at value by value.
  private static let listedMax = 64

  func fraction(of conditions: [Expression]) -> Double {
    if conditions.count == 1 {
      return min(1, max(Bound(conditions[0]).map { part(within: [$0]) } ?? part(conditions[0]), 1e-9))
    }
    // Conditions on one column, as the two ends of a range, depend on one another.
    var fraction = 1.0
    var byColumn: [Int: [Expression]] = [:]
    for condition in conditions {
      let used = condition.columnsUsed
      if used.count == 1, let place = used.first {
        byColumn[place, default: []].append(condition)
      } else {
        fraction *= part(condition)
      }
    }
    var fixed: [(column: Int, fraction: Double)] = []
    for (column, own) in byColumn.sorted(by: { $0.key < $1.key }) {
      let part = part(onOneColumn: own)
      if byColumn.count > 1, own.contains(where: { $0.fixedColumn != nil }) {
        fixed.append((column, part))
      } else {
        fraction *= part
      }
    }
    return min(1, max(fraction * self.fraction(ofEqualities: fixed), 1e-9))
  }

  /// Of equalities on several columns, each with its own part. The largest group whose combinations are counted goes first.
  func fraction(ofEqualities given: [(column: Int, fraction: Double)]) -> Double {
    let groups = given.flatMap { first in
      columns[first.column].groups.map { (columns: $0.distances.map { first.column + $0 }, count: $0.distinctCount) }
    }
    let covered = groups.filter { $0.columns.allSatisfy(given.map(\.column).contains) }
    guard let group = covered.max(by: { $0.columns.count < $1.columns.count }) else {
      return fraction(ofDependent: given)
    }
    let members = group.columns.compactMap { column in given.first { $0.column == column } }
    // The mean part of a combination, scaled by how much more common each value is than its column's mean.
    let scaled = members.reduce(1 / max(1, group.count)) { $0 * $1.fraction * (columns[$1.column].distinctCount ?? 1) }
    let own = members.reduce(scaled) { min($0, $1.fraction) }
    return own * fraction(ofEqualities: given.filter { !group.columns.contains($0.column) })
  }

  /// An equality on a column that a more selective one determines leaves out less.
  private func fraction(ofDependent given: [(column: Int, fraction: Double)]) -> Double {
    let all = given.count > 1 ? given.sorted { $0.fraction < $1.fraction } : given
    return all.indices.reduce(1) { product, place in
      let own = all[place]
      let degree = all[..<place].reduce(0) { max($0, columns[own.column].dependencies[$1.column - own.column] ?? 0) }
      return product * (degree + (1 - degree) * own.fraction)
    }
  }

  /// Whether its estimate of a condition on a key rests on sampled values, and on those of the execution.
  func knows(_ condition: Expression) -> Bool {
    if case .isNull = condition { return true }
    return condition.operands.allSatisfy { operand in
      operand.readsColumns ? statistics(of: operand)?.withholdsValues == false : values.value(of: operand) != nil
    }
  }

  /// Of a column, or of an expression of an index or a statistics object.
  func statistics(of value: Expression) -> ColumnStatistics? {
    value.plainColumn.flatMap { columns[$0].statistics } ?? described(value)?.values
  }

  private func described(_ value: Expression) -> ExpressionStatistics? {
    guard !isBehindBarrier, let first = value.columnsUsed.min() else { return nil }
    return columns[first].expressions.first { own in
      guard own.expression.type.kind == value.type.kind, let position = own.expression.columnsUsed.min() else {
        return false
      }
      return own.expression.isEquivalent(to: values.put(into: value).mapColumns { $0 - first + position })
    }
  }

  /// Of a search such as `tags @> $1`, by the common terms of its subject; nil for any other condition.
  func fraction(ofSearch condition: Expression) -> Double? {
    guard let search = TermCondition(condition), let known = described(search.subject) else { return nil }
    return search.fraction(by: known, values)
  }

  /// How many keys have the prefix of a pattern, for each one that matches. 1 for any other condition.
  func keysPerMatch(of condition: Expression) -> Double {
    guard let match = PrefixMatch(condition), let (start, end) = match.range(for: values.value(of: match.pattern)),
      let column = statistics(of: match.operand)
    else { return 1 }
    return max(1, column.fraction(from: start, to: end) / fraction(of: [condition]))
  }

  /// Nil where nothing is known.
  func distinctCount(of value: Expression) -> Double? {
    let used = value.columnsUsed
    if value.type.kind == .boolean { return 2 }
    if !value.operands.isEmpty, let known = described(value) { return max(1, known.values.distinctCount) }
    guard used.count == 1, let place = used.first else { return used.isEmpty ? 1 : nil }
    return columns[place].distinctCount
  }

  private func part(onOneColumn conditions: [Expression]) -> Double {
    let bounds = conditions.compactMap(Bound.init)
    var rest = conditions.filter { Bound($0) == nil }
    if rest.count > 1, rest.contains(where: { $0.fixedColumn != nil && !values.lacksParameter(of: $0) }) {
      rest.removeAll { $0.fixedColumn != nil && values.lacksParameter(of: $0) }
    }
    let others = rest.map(part)
    // Two equalities on one column mostly name the same value.
    return (bounds.isEmpty ? 1 : part(within: bounds)) * (others.min() ?? 1)
  }

  private func part(_ condition: Expression) -> Double {
    if !condition.readsColumns {
      guard let value = values.value(of: condition) else { return 1 }
      return if case .bool(true) = value { 1 } else { 0 }
    }
    if let found = fraction(ofSearch: condition) { return found }
    switch condition {
    case .and(let operands): return fraction(of: operands)
    case .or(let operands):
      let parts = operands.map(part)
      return condition.columnsUsed.count == 1 ? min(1, parts.reduce(0, +)) : 1 - parts.reduce(1) { $0 * (1 - $1) }
    // A condition behind a barrier.
    case .when(let clauses, .constant(.bool(false), _)?, _) where clauses.count == 1:
      return Selectivity(columns: columns, values: values, isBehindBarrier: true).part(clauses[0].result)
    // A test of a list, with a branch for the rare execution that lacks it.
    case .when(let clauses, let otherwise?, _) where clauses.allSatisfy(isUnknownSwitch): return part(otherwise)
    case .inSession(_, let inner), .isBool(let inner, expected: true): return part(inner)
    case .inList(let operand, let elements):
      if elements.count > Self.listedMax { return listed(operand, count: elements.count) }
      return min(1, elements.reduce(0) { $0 + equality(operand, values.value(of: $1)) })
    case .quantified(let function, let operand, let array, isAll: false)
    where Comparison(function) == .equal && !array.readsColumns:
      guard case .array(let list)? = values.value(of: array) else { return listed(operand, count: 10) }
      if list.elements.count > Self.listedMax { return listed(operand, count: list.elements.count) }
      return min(1, list.elements.reduce(0) { $0 + equality(operand, $1) })
    case .call(let function, let operands, _) where operands.count == 2:
      guard let comparison = Comparison(function), let fixed = operands.firstIndex(where: { !$0.readsColumns }) else {
        break
      }
      if let bound = Bound(condition) { return part(within: [bound]) }
      let isPlain = statistics(of: operands[1 - fixed]) != nil
      if comparison == .equal, !isPlain, let tried = tried(condition) {
        return tried.isRare ? equality(operands[1 - fixed], nil) : tried.fraction
      }
      if comparison == .equal { return equality(operands[1 - fixed], values.value(of: operands[fixed])) }
      if comparison == .notEqual { return 1 - equality(operands[1 - fixed], values.value(of: operands[fixed])) }
    case .isNull(let operand):
      if let known = statistics(of: operand) { return known.nullFraction }
    case .not(.isDistinct(let operand, let value)) where !value.readsColumns:
      let known = values.value(of: value)
      return known?.isNull == true ? part(.isNull(operand)) : equality(operand, known)
    case .not(let operand): return tried(condition)?.fraction ?? 1 - part(operand)
    default: break
    }
    if ExtentCondition(condition) != nil {
      // The sample tells only of large windows, and to try it for each execution would take longer than most searches.
      let tried = condition.containsParameter ? nil : tried(condition)
      return tried.flatMap { $0.isRare ? nil : $0.fraction } ?? Self.meeting
    }
    guard let tried = tried(condition) else { return guess(condition) }
    return tried.isRare ? min(tried.fraction, Self.rare) : tried.fraction
  }

  /// The part of the rows whose extents meet a window, where no sample tells.
  private static let meeting = 0.0001

  private func isUnknownSwitch(_ clause: WhenClause) -> Bool {
    !clause.condition.readsColumns && !clause.result.readsColumns && values.isSetLater(clause.condition)
  }

  private func listed(_ operand: Expression, count: Int) -> Double { min(1, Double(count) * equality(operand, nil)) }

  /// `operand = value`, where the value is the same for all rows.
  /// - Parameter value: nil where it is not known.
  private func equality(_ operand: Expression, _ value: Datum?) -> Double {
    if value?.isNull == true { return 0 }
    let mean = distinctCount(of: operand).map { 1 / max(1, $0) } ?? Self.equality
    guard let column = statistics(of: operand) else { return mean }
    guard let value, operand.type.kind == column.type || operand.isWidening else {
      return (1 - column.nullFraction) * mean
    }
    if let common = column.common.first(where: { column.order($0.value, value) == 0 }) { return common.fraction }
    if let share = column.shares.share(of: value) { return share }
    let others = max(1, column.distinctCount - Double(column.commonCount))
    // Values may have come since the sample.
    return max(column.uncommonFraction / others, 1e-7)
  }

  /// `operand < value` and its kin.
  private struct Bound {
    var operand: Expression
    var comparison: Comparison
    var value: Expression
    var condition: Expression

    init?(_ condition: Expression) {
      guard case .call(let function, let operands, _) = condition, operands.count == 2,
        let comparison = Comparison(function), comparison != .equal, comparison != .notEqual,
        let fixed = operands.firstIndex(where: { !$0.readsColumns }), operands[1 - fixed].readsColumns
      else { return nil }
      operand = operands[1 - fixed]
      value = operands[fixed]
      self.comparison = fixed == 1 ? comparison : comparison.commuted
      self.condition = condition
    }
  }

  private func part(within bounds: [Bound]) -> Double {
    let hasBothEnds = bounds.dropFirst().contains { $0.comparison.isLowerBound != bounds[0].comparison.isLowerBound }
    let guess = hasBothEnds ? Self.equality : Self.inequality
    guard let column = statistics(of: bounds[0].operand),
      bounds.allSatisfy({ $0.operand.plainColumn != nil })
        || bounds.allSatisfy({ $0.operand.isSame(as: bounds[0].operand) })
    else { return Expression.conjunction(bounds.map(\.condition)).flatMap(tried)?.fraction ?? guess }
    if column.withholdsValues { return guess }
    var lower = 0.0
    var upper = 1 - column.nullFraction
    var unknown = 1.0
    for bound in bounds {
      guard let value = values.value(of: bound.value) else {
        unknown = bounds.count > 1 && unknown < 1 ? guess : Self.inequality
        continue
      }
      if value.isNull { return 0 }
      let includesValue = bound.comparison == .lessOrEqual || bound.comparison == .greater
      guard let below = column.fraction(below: value, isInclusive: includesValue) else { return guess }
      if bound.comparison.isLowerBound { lower = max(lower, below) } else { upper = min(upper, below) }
    }
    return max(upper - lower, 1e-7) * unknown
  }

  /// The condition's part of the values that the statistics list, if it reads one column alone.
  /// - Returns: with it, whether none of these values passes.
  private func tried(_ condition: Expression) -> (fraction: Double, isRare: Bool)? {
    let used = condition.columnsUsed
    guard used.count == 1, let place = used.first, let column = columns[place].statistics, !column.withholdsValues,
      !isBehindBarrier, let holds = values.test(of: condition)
    else { return nil }
    var part = 0.0
    for (value, fraction) in [(Datum.null, column.nullFraction)] + column.common.map({ ($0.value, $0.fraction) })
    where fraction > 0 {
      guard let passes = holds(value) else { return nil }
      if passes { part += fraction }
    }
    if column.bounds.isEmpty { return column.uncommonFraction < 0.01 ? (part, part == 0) : nil }
    var count = 0.0
    for bound in column.bounds {
      guard let passes = holds(bound) else { return nil }
      if passes { count += 1 }
    }
    // Between two bounds there may be some that pass.
    return (part + column.uncommonFraction * max(count, 0.3) / Double(column.bounds.count), part == 0 && count == 0)
  }

  private func guess(_ condition: Expression) -> Double {
    switch condition {
    case .call(let function, let operands, _):
      switch Comparison(function) {
      case .equal?: return 1 / max(1, operands.compactMap(distinctCount).max() ?? 1 / Self.equality)
      case .notEqual?: return 1 - Self.equality
      case .some: return Self.inequality
      case nil: return FunctionCatalog.operatorName(of: function) == nil ? Self.inequality : Self.equality
      }
    case .isNull: return Self.equality
    case .isDistinct: return 1 - 1 / max(1, condition.operands.compactMap(distinctCount).max() ?? 1 / Self.equality)
    case .quantified(_, let operand, _, isAll: false): return listed(operand, count: 10)
    default: return 0.5
    }
  }
}

extension ColumnStatistics {
  /// A column has common values or their shares, and never both.
  fileprivate var commonCount: Int { common.count + shares.byFingerprint.count }

  fileprivate var uncommonFraction: Double {
    max(0, 1 - nullFraction - common.reduce(0) { $0 + $1.fraction } - shares.all.reduce(0, +))
  }

  /// How one of its values compares with another, which may be of a neighbouring type; nil where that cannot be told.
  fileprivate func order(_ own: Datum, _ other: Datum) -> Int? {
    if case .text = own, case .text = other { return Datum.compare(own, other, as: SQLType(type)) }
    if let a = own.integer, let b = other.integer { return a < b ? -1 : a == b ? 0 : 1 }
    if let a = own.position, let b = other.position { return a < b || b.isNaN ? -1 : a == b ? 0 : 1 }
    return own.position == nil && other.position == nil ? Datum.compare(own, other, as: SQLType(type)) : nil
  }

  /// The part of the rows that have the first value of an order; nil unless all values are listed.
  func fraction(ofFirst key: OrderKey) -> Double? {
    if key.nullsFirst, nullFraction > 0 { return nullFraction }
    guard uncommonFraction < 0.01 else { return nil }
    return common.min { (order($0.value, $1.value) ?? 0) * (key.descending ? -1 : 1) < 0 }?.fraction
  }

  /// Whether its most common value has few more rows than its rarest one. A sample makes some values common by chance.
  func isEven(among rowCount: Double) -> Bool {
    let others = distinctCount - Double(commonCount)
    let rarest = others < 1 ? 0 : uncommonFraction / others
    return (common.first?.fraction ?? shares.all.first ?? 0) <= 8 * max(8 / rowCount, rarest)
  }

  /// The part of the rows within a range of texts.
  func fraction(from start: Datum, to end: Datum) -> Double {
    let listed = common.reduce(0) {
      $0 + (order($1.value, start) ?? -1 >= 0 && order($1.value, end) ?? 0 < 0 ? $1.fraction : 0)
    }
    let within = bounds[(countOfBounds(below: start) ?? 0)...].prefix { order($0, end) ?? 0 < 0 }
    return listed + uncommonFraction * Double(within.count) / Double(max(1, bounds.count))
  }

  private func countOfBounds(below value: Datum) -> Int? {
    var areComparable = true
    let count = bounds.partitionPoint { bound in
      let order = order(bound, value)
      if order == nil { areComparable = false }
      return order ?? 0 < 0
    }
    return areComparable ? count : nil
  }

  /// The part of the rows that have a smaller value.
  fileprivate func fraction(below value: Datum, isInclusive: Bool) -> Double? {
    var part = 0.0
    for entry in common {
      guard let order = order(entry.value, value) else { return nil }
      if order < 0 || order == 0 && isInclusive { part += entry.fraction }
    }
    guard bounds.count > 1 else { return part + uncommonFraction / 2 }
    guard let next = countOfBounds(below: value) else { return nil }
    if next == 0 || next == bounds.count { return part + (next == 0 ? 0 : uncommonFraction) }
    var within = 0.5
    if let low = bounds[next - 1].position, let high = bounds[next].position, let own = value.position,
      case let share = (own - low) / (high - low), share.isFinite
    {
      within = min(1, max(0, share))
    }
    return part + uncommonFraction * (Double(next - 1) + within) / Double(bounds.count - 1)
  }
}

extension Expression {
  /// The column that it is, also behind a conversion that keeps the order.
  var plainColumn: Int? {
    if case .column(let place, _) = self { return place }
    if case .cast(.column(let place, _), _, _) = self, isWidening { return place }
    return nil
  }

  fileprivate var isWidening: Bool { if case .cast = self { isLeakproof } else { false } }
}

extension Datum {
  /// Where a number or a time lies on its axis.
  var position: Double? {
    switch self {
    case .int2, .int4, .int8: integer.map { Double($0) }
    case .float4(let value): Double(value)
    case .float8(let value): value
    case .numeric(let value): value.toDouble
    case .date(let days): Double(days) * 86_400e6
    case .time(let time), .timestamp(let time), .timestampTZ(let time): Double(time)
    default: nil
    }
  }
}
