import Expressions
import Values

/// What a join makes of a left row and its partners.
package enum JoinType: Sendable {
  case inner
  case left
  case full
  /// The left row, once, if it has a partner.
  case semi
  /// The left row if it has none.
  case anti
  /// As `left`, and a second partner is an error.
  case single
  /// These three yield each left row once, with one more column.
  case exists(PlanColumn)
  /// The values of the right side's only column.
  case array(PlanColumn)
  /// Whether the comparison holds for any partner, or for all, in three-valued logic.
  case quantified(PlanColumn, Expression, isAll: Bool)

  package var value: PlanColumn? {
    switch self {
    case .exists(let column), .array(let column), .quantified(let column, _, _): column
    case .inner, .left, .full, .semi, .anti, .single: nil
    }
  }

  package var comparison: Expression? { if case .quantified(_, let test, _) = self { test } else { nil } }

  package var yieldsPartners: Bool {
    switch self {
    case .inner, .left, .full, .single: true
    case .semi, .anti, .exists, .array, .quantified: false
    }
  }

  /// How many partners decide about a row; nil for all.
  package var partnersWanted: Int? {
    switch self {
    case .semi, .anti, .exists: 1
    case .single: 2
    case .inner, .left, .full, .array, .quantified: nil
    }
  }

  package var isInner: Bool { if case .inner = self { true } else { false } }
}

package struct HashJoin: Sendable {
  /// Not `array`. A `quantified` join is `= ANY`, and its keys are the parts of its comparison.
  package var type: JoinType
  /// Without keys, the join tests every pair.
  package var keys: [JoinKey]
  package var condition: Expression?

  package init(_ type: JoinType, keys: [JoinKey], condition: Expression?) {
    self.type = type
    self.keys = keys
    self.condition = condition
  }

  /// The left side is held in memory up to so many rows before the right side is opened.
  package static let gatheredRowsMax = 1_000_000
}

/// What two sides of a join have to agree in: an expression over the left side's columns and one over the right's, of one
/// type whose equality it is.
package struct JoinKey: Sendable {
  package var left: Expression
  package var right: Expression
  /// Where the left side has no more values than these, the scan of the right side gets them, and leaves out all other rows.
  package var sieveValuesMax = 0

  package init(left: Expression, right: Expression) {
    self.left = left
    self.right = right
  }
}

package struct NestedLoop: Sendable {
  package enum Repetition: UInt8, Sendable {
    /// Rows with the same parameters share one run.
    case shared
    /// Each row has a run, as that costs less than looking for an earlier one.
    case each
    /// Each row has a run, which begins when the rows before it have left the loop: runs have effects.
    case inTurn
    /// Runs call the session, so one ends before the next begins. Rows with the same parameters share one.
    case sharedInTurn
  }

  /// Not `full`.
  package var type: JoinType
  package var parameters: [OuterValue]
  /// A row for which it is not true has no run: no partner, and NULL as the value of an `array` or a `quantified` loop.
  package var premise: Expression?
  package var repetition = Repetition.shared
  /// Set where the comparison of a `quantified` loop is `= ANY` of these two values.
  package var key: JoinKey?

  package init(_ type: JoinType, _ parameters: [OuterValue], premise: Expression? = nil) {
    self.type = type
    self.parameters = parameters
    self.premise = premise
  }
}
