import Syntax
import Values

extension StatementBinder {
  /// `WHERE CURRENT OF` as a condition on the key.
  package func located(_ filter: ExpressionSyntax?, in relation: RelationSyntax) throws(SQLError) -> ExpressionSyntax? {
    guard case .call(let call)? = filter, call.name == [CurrentOf.conditionName] else { return filter }
    let table = try self.table(relation)
    let conditions = table.keyPositions.enumerated().map { place, position in
      let numbers = [Int32(bitPattern: table.id.rawValue), Int32(place)].map {
        ExpressionSyntax.constant(.integer($0), at: nil)
      }
      let value = FunctionCallSyntax(name: [CurrentOf.keyName], arguments: call.arguments + numbers)
      let column = ExpressionSyntax.column([relation.alias ?? relation.name, table.columns[position].name], at: nil)
      return ExpressionSyntax.operation("=", [column, .call(value)], at: nil)
    }
    return conditions.count == 1 ? conditions[0] : .and(conditions, at: nil)
  }
}
