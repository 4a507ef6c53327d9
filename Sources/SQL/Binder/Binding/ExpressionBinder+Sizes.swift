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
    if call.arguments.count > 1 {
      // A relation has further files in PostgreSQL, as for the map of free room.
      switch try argument(call, 1, .text) {
      case .constant(.text("main"), _): break
      case .constant(.null, _): return .constant(.null, .int8)
      case .constant(.text(let fork), _) where ["fsm", "vm", "init"].contains(fork): return .constant(.int8(0), .int8)
      default:
        throw SQLError(
          .invalidParameterValue, "invalid fork name",
          hint: "Valid fork names are \"main\", \"fsm\", \"vm\", and \"init\".")
      }
    }
    return try slot(.size(function, object), .int8, call)
  }
}
