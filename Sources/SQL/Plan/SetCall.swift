import Expressions
import Values

/// A call, in the output list, of a function that yields rows. `Placeholder.setCall` names its value.
/// All of them advance together; those that end before the others are NULL from there on.
package struct SetCall: Sendable {
  /// The call over the input's row.
  package var call: Expression
  /// Which column of the function's rows it is.
  package var column: Int
  package var type: SQLType
  /// Whether GROUP BY has it, so that it runs before the rows are grouped. Such calls stand first in the list.
  package var isInKey = false

  package init(call: Expression, column: Int, type: SQLType, isInKey: Bool = false) {
    self.call = call
    self.column = column
    self.type = type
    self.isInKey = isInKey
  }

  package func mapped(_ map: (Expression) -> Expression) -> SetCall {
    var copy = self
    // The call itself stands for no value that could be computed.
    copy.call = call.mapOperands(map)
    return copy
  }
}

/// A function in FROM: its rows are read like a table's. One that yields a value has one row.
package struct FunctionSource: Sendable {
  package var call: Expression
  package var types: [SQLType]
  package var name: String

  package init(call: Expression, types: [SQLType], name: String) {
    self.call = call
    self.types = types
    self.name = name
  }
}
