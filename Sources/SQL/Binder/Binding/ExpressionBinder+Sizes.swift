import Expressions
import Plan
import Syntax
import Values

extension ExpressionBinder {
  package mutating func size(_ function: SizeFunction, _ call: FunctionCallSyntax) throws(SQLError) -> Expression {
    var type = SQLType(.regclass)
    if function == .database || function == .tablespace {
      // By name or by id: what is no number is a name.
      var copy = self
      let given = try copy.bindUnsettled(call.arguments[0]).type.kind
      type = FunctionCatalog.canCoerce(given, to: .oid, .implicit) && given != .unknown ? .oid : .text
    }
    let object = try argument(call, 0, type)
    let fork = call.arguments.count > 1 ? try argument(call, 1, .text) : nil
    return try slot(.size(function, object, fork: fork), .int8, call)
  }
}
