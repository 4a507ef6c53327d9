import Expressions
import Keys

/// The plan of a query of few rows, for all executions of its statement. The node that leads its tablets runs it, or else the gateway.
package struct QueryTree: Sendable {
  package var root: PlanNode
  /// Those of the statement, and behind them those that the plan sets.
  package var parameterCount: Int
  /// Whether it yields what its steps have counted, in place of its rows.
  package var isCounted = false
  /// Of its LIKE conditions. They stay at the gateway, which checks them for each execution.
  package var patterns: [LikePattern] = []
  /// What its conditions search for in arrays, documents and texts. The gateway computes these for each execution, and checks that
  /// they are small.
  package var searchValues: [OuterValue] = []
  /// The tablets that have a part of each of its relations; none where it reads no table.
  package var tablets: [TabletID] = []
  /// Whether the keys of an execution decide on the tablet, as some relation has several.
  package var choosesTablet = false
  /// Whether it may run at a node that leads several of its tablets. `tablets` is empty then.
  package var readsSeveralTablets = false
  /// The relations of its joins, with the rows that they were expected to yield.
  package var expectations: [JoinLeaf] = []
  /// Whether it may read very many rows for values that do not meet these expectations.
  package var dependsOnValues = false
  /// Whether an execution that begins at the gateway gains by it. Otherwise that one is planned with its values.
  package var servesGateway = false

  package init(root: PlanNode, parameterCount: Int) {
    self.root = root
    self.parameterCount = parameterCount
  }

  package struct LikePattern: Sendable {
    package var condition: Expression
    /// The first of two parameters that get the bounds of the pattern's prefix; nil where the plan reads no such range.
    package var boundsParameter: Int?

    package init(condition: Expression) { self.condition = condition }

    /// The time of a match is the length of the text times that of the pattern.
    package static let bytesMax = 64
  }
}
