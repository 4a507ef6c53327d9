import Expressions
import Plan
import Syntax
import Values

extension ExpressionBinder {
  /// Functions that monitoring tools call; nil for any other name.
  mutating func monitoringFunction(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    switch (name, call.arguments.count) {
    case ("pg_stat_statements_reset", 0...3):
      let parameters: [(name: String, type: SQLType)] = [("userid", .oid), ("dbid", .oid), ("queryid", .int8)]
      var arguments: [Expression] = [.constant(.oid(0), .oid), .constant(.oid(0), .oid), .constant(.int8(0), .int8)]
      for index in call.arguments.indices {
        let given = call.argumentNames.isEmpty ? "" : call.argumentNames[index]
        guard let place = given.isEmpty ? index : parameters.firstIndex(where: { $0.name == given }) else { return nil }
        arguments[place] = try argument(call, index, parameters[place].type)
      }
      return try slot(.resetStatements(arguments), SQLType(.void), call)
    default: return nil
    }
  }
}
