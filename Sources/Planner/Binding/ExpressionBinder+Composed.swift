import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Built-in functions that are expressions over other ones.
extension ExpressionBinder {
  private static let composed: [String: String] = [
    "pg_sleep_for": "pg_sleep(date_part('epoch', $1))",
    "pg_sleep_until": "pg_sleep(date_part('epoch', $1) - date_part('epoch', clock_timestamp()))",
    "timeofday": "to_char(clock_timestamp(), 'Dy Mon DD HH24:MI:SS.US YYYY TZ')",
    "getpgusername": "current_user",
    "pg_current_xact_id": "txid_current()::text::xid8",
    "pg_jit_available": "false",
    "_pg_truetypid": "CASE ($2).typtype WHEN 'd' THEN ($2).typbasetype ELSE ($1).atttypid END",
    "_pg_truetypmod": "CASE ($2).typtype WHEN 'd' THEN ($2).typtypmod ELSE ($1).atttypmod END",
    "_pg_char_max_length":
      "CASE WHEN $2 < 0 THEN NULL WHEN $1 IN (1042, 1043) THEN $2 - 4 WHEN $1 IN (1560, 1562) THEN $2 END",
    "_pg_char_octet_length":
      "CASE WHEN $1 NOT IN (25, 1042, 1043) THEN NULL WHEN $2 < 0 THEN 1 << 30 ELSE 4 * ($2 - 4) END",
    "_pg_numeric_precision": """
    CASE WHEN $1 = 1700 AND $2 >= 0 THEN ($2 - 4) / 65536
    ELSE (ARRAY[16, 32, 64, 24, 53])[array_position(ARRAY[21, 23, 20, 700, 701], $1::int)] END
    """,
    "_pg_numeric_precision_radix": "CASE WHEN $1 = 1700 THEN 10 WHEN $1 IN (20, 21, 23, 700, 701) THEN 2 END",
    "_pg_numeric_scale": "CASE WHEN $1 = 1700 AND $2 >= 0 THEN ($2 - 4) % 65536 WHEN $1 IN (20, 21, 23) THEN 0 END",
    "_pg_datetime_precision": """
    CASE WHEN $1 = 1082 THEN 0 WHEN $1 IN (1083, 1114, 1184, 1186, 1266) THEN least($2 & 65535, 6) END
    """,
    "_pg_interval_type":
      "CASE WHEN $1 = 1186 THEN upper(substring(format_type($1, $2) FROM '^interval[0-9()]* (.+)')) END",
  ]

  /// - Returns: nil for any other call.
  mutating func composedFunction(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard let body = Self.composed[name], let builtIn = FunctionCatalog.functions(named: name).first else { return nil }
    guard builtIn.argumentTypes.count == call.arguments.count else { throw try undefinedFunction(call) }
    var arguments: [Expression] = []
    for (place, type) in builtIn.argumentTypes.enumerated() {
      let takesRow = name.hasPrefix("_pg_true")
      arguments.append(takesRow ? try bind(call.arguments[place]) : try argument(call, place, SQLType(type)))
    }
    let function = FunctionDescriptor(
      name: name, parameters: arguments.map { FunctionDescriptor.Parameter(name: "", type: $0.type) },
      result: SQLType(builtIn.returnType), returnsSet: false, columns: [], body: "SELECT \(body)", isStrict: false,
      volatility: builtIn.volatility)
    var inner = context
    (inner.names, inner.arguments) = (nil, nil)
    return try value(of: OwnCall(function: function, arguments: arguments, context: inner, location: call.location))
  }

  /// What a function of the session is in a column's default, which is stored bound; nil for any other call.
  mutating func callInDefault(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard context.isInDefault else { return nil }
    if name == "current_setting" { return try resolvedCall(name, call).1 }
    func leftToSession(_ id: FunctionID, _ arguments: [Expression], _ type: SQLType) -> Expression {
      .call(.routine, [.constant(.oid(id.rawValue), .oid)] + arguments, type)
    }
    if let fact = SessionFact(rawValue: name), call.arguments.isEmpty,
      let function = FunctionCatalog.functions(named: name).first
    {
      return leftToSession(function.id, [], fact.type)
    }
    guard name == "nextval", call.arguments.count == 1 else { return nil }
    let given = try coerce(
      try bindUnsettled(call.arguments[0]), to: SQLType(.regclass), .explicit, at: call.arguments[0].location)
    let evaluation = EvaluationContext(
      statementTime: context.now, transactionTime: context.now, settings: context.format)
    guard case .constant(.oid(let id), _) = given.foldConstants(evaluation),
      let sequence = context.catalog.tables[TableID(id)]
    else { return leftToSession(.nextValue, [try coerce(given, to: .text, .explicit, at: call.location)], .int8) }
    guard sequence.sequence != nil else { throw SQLError(.wrongObjectType, "\"\(sequence.name)\" is not a sequence") }
    context.calledFunctions?.note(sequence.id)
    return .call(.nextValue, [.constant(.oid(id), SQLType(.regclass))], .int8)
  }
}
