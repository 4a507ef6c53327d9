import Expressions
import Keys
import Schema
import Syntax
import Values

/// Functions of later releases than PostgreSQL 15. Many schemas define their own `uuidv7` or `any_value`, so a user's function that
/// takes the arguments comes first.
extension ExpressionBinder {
  /// - Returns: nil for a call that resolves like any other.
  mutating func laterFunction(_ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    let name = call.name.last ?? ""
    let fitting = FunctionCatalog.laterFunctions(named: name).first { $0.argumentTypes.count == call.arguments.count }
    guard let fitting, call.name.count == 1 || call.name[0] == "pg_catalog", fitting.kind == .aggregate || call.isPlain
    else { return nil }
    guard context.catalog.clusterVersion >= ClusterVersion.laterFunctions else {
      throw SQLError(
        .objectNotInPrerequisiteState, "the function \(name) needs cluster version \(ClusterVersion.laterFunctions)",
        hint: "Upgrade all nodes, then run apus upgrade finalize.", at: call.location)
    }
    if fitting.kind == .aggregate {
      guard let window = call.window else { return try aggregate(name, call) }
      return try windowFunction(name, call, over: window)
    }
    let value = try resolvedCall(name, call).1
    guard name == "random", let seed = try sessionFunction(name, FunctionCallSyntax(name: [name], arguments: []))
    else { return value }
    return .call(.seededRandom, value.operands + [seed], value.type)
  }
}
