import Expressions
import Keys
import Schema
import Values

/// Which keys a condition leaves possible: rows outside of them cannot satisfy it. Rows inside may still fail it, so the
/// condition itself stays the filter, but for the parts that are `exact`.
package struct KeyPlan: Sendable {
  package struct Bound: Sendable {
    package var value: Expression
    package var isInclusive: Bool
  }
  /// For each leading key column, the values that it may have.
  package var candidates: [Candidates]
  /// On the key column behind those.
  package var lower: [Bound]
  package var upper: [Bound]
  /// Whether the candidates cover the whole key.
  package var isPoints: Bool
  /// What comparisons of rows say of the key columns behind the bounded one.
  var rowBounds: [RowBound] = []
  /// Whether the condition says that the key column behind the candidates is not NULL.
  var skipsNulls = false
  /// One for each branch of an OR. If there are any, the keys are those that one of them has.
  package var alternatives: [KeyPlan] = []
  /// `(a, b, c) > (x, y, z)` or its opposite, where `a` is the bounded column and the others follow it in the key.
  struct RowBound: Sendable {
    var values: [Expression]
    var isLower: Bool
  }

  package enum Candidates: Sendable {
    /// One of these.
    case values([Expression])
    /// One of an array's elements: `k = ANY ($1)`.
    case elements(Expression)
    /// Any integer of a hashed column between bounds.
    case span(IntegerSpan)
    /// `k IS NULL`.
    case null

    package var isOneValue: Bool { if case .values(let values) = self { values.count == 1 } else { isNull } }
    @inlinable package var isNull: Bool { if case .null = self { true } else { false } }
    package var isSpan: Bool { if case .span = self { true } else { false } }
    /// Whether an execution may find more of them than keys are worth.
    package var isOpen: Bool { if case .values = self { false } else { !isNull } }
    /// Of the values that one column has in an array of `ctid`s: that array.
    package var addresses: Expression? {
      if case .elements(.call(.keyOfAddress, let arguments, _)) = self { arguments[0] } else { nil }
    }
  }

  package static let whole = KeyPlan(candidates: [], lower: [], upper: [], isPoints: false)
  package var isWhole: Bool {
    candidates.isEmpty && lower.isEmpty && upper.isEmpty && alternatives.isEmpty
  }

  /// Whether nothing is known of the rows of a table but their partitions.
  package func isWhole(of table: TableDescriptor) -> Bool {
    candidates.count <= table.leadingKeyCount && lower.isEmpty && upper.isEmpty && alternatives.isEmpty
  }

  /// Makes single keys of values for all keys of a unique index. Its tie is empty where no key is NULL.
  package mutating func addEmptyTie() {
    candidates.append(.values([.constant(.bytes([]), .bytea)]))
    lower = []
    upper = []
    isPoints = true
  }

  package var hasNull: Bool { candidates.contains { $0.isNull } }
  /// Whether an execution may find that there are too many keys, and has to look at every row instead.
  package var hasSpan: Bool { candidates.contains { $0.isSpan } }

  /// The most keys, or key ranges, of one selection; with more it is cheaper to look at every row.
  static let selectionCountMax = 100_000

  /// Of two counts; `Int.max` where that is too little.
  package static func product(_ a: Int, _ b: Int) -> Int {
    let (product, isOverflow) = a.multipliedReportingOverflow(by: b)
    return isOverflow ? .max : product
  }
}

extension FunctionID {
  /// One column of the key that a `ctid` names, or the different values of that column for an array of them. The arguments are the
  /// address, the place of the column, and a NULL of each key column's type.
  package static let keyOfAddress = FunctionID(9194)
}
