import Expressions
import Values

/// Joins rows with their partners in a further relation.
///
/// Where a read is a call, as at the node that has the rows, each row looks its partners up. Where it is a round trip, a batch of rows
/// asks for all their keys at once.
package struct JoinStep: Sendable {
  package var kind: JoinKind
  /// Nil in a tree that only the gateway runs.
  package var eachRow: InnerPlan?
  /// Nil in a tree that has come from another node.
  package var inBatches: BatchJoin?

  package init(_ kind: JoinKind, eachRow: InnerPlan?, inBatches: BatchJoin?) {
    (self.kind, self.eachRow, self.inBatches) = (kind, eachRow, inBatches)
  }
}

/// A plan that runs for each outer row, which gives it parameters.
package struct InnerPlan: Sendable {
  package var plan: PlanNode
  package var parameters: [OuterValue]

  package init(_ plan: PlanNode, _ parameters: [OuterValue]) { (self.plan, self.parameters) = (plan, parameters) }
}

/// A join over the wide row of its query (`JoinTree`).
package struct BatchJoin: Sendable {
  /// Where the columns of the left side lie in the wide row.
  package var leftPlaces: [Int]
  package var right: JoinTree
  package var conditions: [Expression]
  /// Of the wide row.
  package var types: [SQLType]
  /// Whether the rows have to come in the order of the left side.
  package var keepsOrder = false

  package init(_ join: JoinNode, behind leftPlaces: [Int], types: [SQLType]) {
    (self.leftPlaces, right, conditions, self.types) = (leftPlaces, join.right, join.conditions, types)
  }

  /// Of the columns that the join yields.
  package var places: [Int] { leftPlaces + right.yieldedPlaces }

  /// Whether the right side has other rows for each left row.
  package var isLateral: Bool { right.leaves.contains { !$0.columnsRead.isDisjoint(with: leftPlaces) } }
}

/// A subquery whose value each row asks for.
package struct Subplan: Sendable {
  package var eachRow: InnerPlan
  package var value: SubqueryValue
  /// The value is NULL, and the subquery does not run, where this is not true.
  package var condition: Expression?
  /// The same subquery over the same row, which the gateway computes for many rows at a time. Nil in a tree that has come from another node.
  package var inBatches: SubqueryPlan?

  package init(_ eachRow: InnerPlan, _ value: SubqueryValue, where condition: Expression?, inBatches: SubqueryPlan?) {
    (self.eachRow, self.value, self.condition, self.inBatches) = (eachRow, value, condition, inBatches)
  }
}

/// A subquery that runs once, and gives its value to the query around it as a parameter.
package struct InitPlan: Sendable {
  package var query: PlanNode
  package var value: SubqueryValue
  package var parameter: Int
  /// The query around it, as it was bound. The gateway opens that where the subquery fails, as no row may ask for its value, and where
  /// it has too many rows for a parameter. Nil in a tree that has come from another node.
  package var around: SelectPlan?

  package init(_ query: PlanNode, _ value: SubqueryValue, parameter: Int, around: SelectPlan?) {
    (self.query, self.value, self.parameter, self.around) = (query, value, parameter, around)
  }
}

/// How the rows of a subquery become one value.
package enum SubqueryValue: Sendable {
  case exists
  case scalar(SQLType)
  /// Of the first column's values.
  case array(of: TypeKind)
  /// Whether a comparison holds for any row, or for all. It reads the outer row, and the inner row behind it.
  case quantified(Expression, isAll: Bool)

  package var type: SQLType {
    switch self {
    case .exists, .quantified: .boolean
    case .scalar(let type): type
    case .array(let element): SQLType(element.array ?? element)
    }
  }
}
