import Expressions
import Values

/// A call, in the output list, of a function that yields rows. The output names its value as a column, number `valueBase`
/// plus its place in the list. All of them advance together; those that end before the others are NULL from there on.
struct SetCall: Sendable {
  static let valueBase = 1 << 29

  /// The call over the input's row.
  var call: Expression
  /// Which column of the function's rows it is.
  var column: Int
  var type: SQLType
  /// Whether GROUP BY has it, so that it runs before the rows are grouped. Such calls stand first in the list.
  var isInKey = false

  func mapped(_ map: (Expression) -> Expression) -> SetCall {
    var copy = self
    // The call itself stands for no value that could be computed.
    copy.call = call.mapOperands(map)
    return copy
  }
}

/// A function in FROM: its rows are read like a table's. One that yields a value has one row.
struct FunctionSource: Sendable {
  var call: Expression
  var types: [SQLType]
  var name: String
}
