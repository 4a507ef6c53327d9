import Expressions
import Keys
import Schema
import Syntax
import Values

/// Functions of later releases than PostgreSQL 15. Many schemas define their own `uuidv7` or `any_value`, so in dialect 15 a user's
/// function that takes the arguments comes first.
extension ExpressionBinder {
  /// - Returns: nil for a call that resolves like any other.
  mutating func laterFunction(_ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    let name = call.name.last ?? ""
    let fitting = FunctionCatalog.laterFunctions(named: name, in: context.dialect).first {
      $0.argumentTypes.count == call.arguments.count
    }
    guard let fitting, call.name.count == 1 || call.name[0] == "pg_catalog", fitting.kind == .aggregate || call.isPlain
    else { return nil }
    if fitting.kind == .aggregate {
      guard let window = call.window else { return try aggregate(name, call) }
      return try windowFunction(name, call, over: window)
    }
    return try seededCall(name, call)
  }

  /// The functions of dialect 18 that need more than resolution.
  /// - Returns: nil for any other.
  mutating func functionOf18(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard context.dialect >= .postgres18 else { return nil }
    switch (name, call.arguments.count) {
    case ("random", 2): return try seededCall(name, call)
    case ("casefold", 1):
      // The C library has no other folding.
      let lowered = try resolvedCall("lower", call).1
      guard case .call(FunctionID.caseChange(0), _, _) = lowered else { return lowered }
      throw .unsupported("casefold under a collation of ICU", hint: "Use lower.", at: call.location)
    case ("pg_input_error_info", 2):
      guard case .call(let id, let operands, _) = try resolvedCall(name, call).1 else { return nil }
      let outputs = FunctionCatalog.function(id)?.outputs ?? []
      return .call(id, operands, context.shapes.type(of: outputs.map { .init(name: $0.name, type: .text) }))
    default: return nil
    }
  }

  /// The casts between integers and `bytea` of dialect 18.
  /// - Returns: nil for any other cast.
  func castOf18(_ value: Expression, to type: SQLType) -> Expression? {
    guard context.dialect >= .postgres18, (value.type.kind == .bytea) != (type.kind == .bytea) else { return nil }
    let name = TypeCatalog.entry(type.kind).internalName
    return FunctionCatalog.functions(named: name, in: .postgres18)
      .first { $0.argumentTypes == [value.type.kind] && FunctionCatalog.needsDialect18($0.id) }
      .map { .call($0.id, [value], type) }
  }

  /// After `setseed`, `random(min, max)` follows from the session's random numbers.
  private mutating func seededCall(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression {
    let value = try resolvedCall(name, call).1
    guard name == "random", let seed = try sessionFunction(name, FunctionCallSyntax(name: [name], arguments: []))
    else { return value }
    return .call(.seededRandom, value.operands + [seed], value.type)
  }
}
