import Schema
import SessionState
import Values

/// A call of a function that is more than a query: its statements run one after the other, in the transaction of the one that
/// calls it, and what the last one yields is the result.
package struct RoutinePlan: Sendable {
  package var function: FunctionDescriptor
  /// Yields one row: the arguments.
  package var arguments: SelectPlan
  /// Of the result's rows.
  package var types: [SQLType]
  /// Whether each field of the result is a column.
  package var yieldsFields: Bool
  package var context = FunctionContext()

  package init(function: FunctionDescriptor, arguments: SelectPlan, types: [SQLType], yieldsFields: Bool) {
    self.function = function
    self.arguments = arguments
    self.types = types
    self.yieldsFields = yieldsFields
  }
}

/// What the statements of such a function may name besides columns, which come first.
package struct RoutineArguments: Sendable {
  package var function: String
  package var names: [String]

  package init(of function: FunctionDescriptor) {
    self.function = function.name
    names = function.parameters.map(\.name)
  }

  /// The number of an argument, from 1.
  package func number(of name: [String]) -> Int? {
    guard let last = name.last, name.count == 1 || name.count == 2 && name[0] == function else { return nil }
    return names.lastIndex { !$0.isEmpty && $0 == last }.map { $0 + 1 }
  }
}
