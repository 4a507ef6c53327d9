import Expressions
import Schema
import Values

/// The values that are common in both columns of an equality. A few of them may make most of a join's rows.
struct SharedValues {
  /// For each value, its part of the rows of each side.
  private(set) var fractions: [(left: Double, right: Double)] = []

  init(_ left: ColumnStatistics, _ right: ColumnStatistics) {
    func key(_ value: Datum) -> GroupKey { GroupKey([value.integer.map(Datum.int8) ?? value]) }
    let known = Dictionary(left.common.map { (key($0.value), $0.fraction) }) { first, _ in first }
    fractions = right.common.compactMap { own in known[key(own.value)].map { ($0, own.fraction) } }
  }

  /// The same where a side has each of so many values once.
  func limited(leftCount: Double?, rightCount: Double?) -> SharedValues {
    var own = self
    own.fractions = fractions.map { (min($0.left, 1 / (leftCount ?? 1)), min($0.right, 1 / (rightCount ?? 1))) }
    return own
  }

  /// The part of all pairs that are equal.
  /// - Parameter even: the same if no value were more common than another.
  func pairs(otherwise even: Double) -> Double {
    let rest = fractions.reduce((left: 1.0, right: 1.0)) { ($0.left - $1.left, $0.right - $1.right) }
    return fractions.reduce(0) { $0 + $1.left * $1.right } + max(0, rest.left) * max(0, rest.right) * even
  }

  /// The part of the left rows that find one of these values among so many right rows.
  func matched(among rows: Double) -> Double { fractions.reduce(0) { $0 + $1.left * min(1, $1.right * rows) } }
}
