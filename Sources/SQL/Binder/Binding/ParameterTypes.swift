import Expressions
import Keys
import Plan
import Syntax
import Values

/// The types of `$1`, `$2`, … of one statement. Each starts out given by the client or unknown, and takes the type of the
/// first place that asks for one (as PostgreSQL's `parse_param.c` describes).
package struct ParameterTypes {
  package private(set) var types: [SQLType]
  /// Values that the session computes before the statement runs follow the user's parameters.
  package private(set) var slots: [SlotSource] = []
  let userCount: Int
  /// The parameters that a cast has given a domain as their type.
  var domains: [Int: TableID] = [:]

  package init(count: Int, given: [SQLType]) {
    userCount = max(count, given.count)
    types = given + Array(repeating: .unknown, count: userCount - given.count)
  }

  package func expression(_ number: Int) -> Expression { .parameter(number - 1, types[number - 1]) }

  /// Gives a parameter of unknown type its type.
  mutating func assign(_ index: Int, _ type: SQLType) {
    if types[index].kind == .unknown { types[index] = SQLType(type.kind.collated(by: nil), type.unmodified.modifier) }
  }

  mutating func addSlot(_ source: SlotSource, type: SQLType) -> Expression {
    types.append(type)
    slots.append(source)
    return .parameter(types.count - 1, type)
  }

  /// What the query that is being bound reads of the queries around it.
  private(set) var outerReferences: [OuterReference] = []

  /// A column of a query around this one, as a parameter that has another value in each run of this query.
  package mutating func outerColumn(_ names: [String], _ type: SQLType, at location: Int?) -> Expression {
    let known = outerReferences.first { if case .column(let own, _) = $0.value { own == names } else { false } }
    if let known { return .parameter(known.parameter, type) }
    return outerValue(.column(names, at: location), type)
  }

  /// The same for an expression that only a query around this one can compute.
  mutating func outerValue(_ value: ExpressionSyntax, _ type: SQLType) -> Expression {
    types.append(type)
    slots.append(.outerColumn)
    outerReferences.append(OuterReference(parameter: types.count - 1, value: value))
    return .parameter(types.count - 1, type)
  }

  func isOuterColumn(_ expression: Expression) -> Bool {
    guard case .parameter(let index, _) = expression, index >= userCount, case .outerColumn = slots[index - userCount]
    else { return false }
    return true
  }

  func isVolatileSlot(_ expression: Expression) -> Bool {
    guard case .parameter(let index, _) = expression, slots.indices.contains(index - userCount) else { return false }
    return slots[index - userCount].isVolatile
  }

  /// Takes the references of a query that is bound, and puts back those of the one around it.
  mutating func exchangeOuterReferences(_ references: [OuterReference]) -> [OuterReference] {
    let taken = outerReferences
    outerReferences = references
    return taken
  }

  /// - Throws: 42P18 for a parameter that no place gave a type.
  func checkAllKnown() throws(SQLError) {
    if let index = types.firstIndex(where: { $0.kind == .unknown }) {
      var error = SQLError(.indeterminateDatatype, "could not determine data type of parameter $\(index + 1)")
      error.parameter = index + 1
      throw error
    }
  }
}
