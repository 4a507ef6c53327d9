import Values

extension TreeReader {
  /// `TABLESAMPLE` as a query that keeps each row with the given chance, or so many random rows. Tables have no pages, so `SYSTEM`
  /// does what `BERNOULLI` does.
  mutating func sample(_ body: ParseNode) throws(SQLError) -> FromSyntax {
    let (method, arguments) = (body.names("method").last ?? "", try expressions(body.list("args")))
    guard ["bernoulli", "system", "system_rows"].contains(method) else {
      throw SQLError(.undefinedObject, "tablesample method \(method) does not exist", at: body.location)
    }
    guard arguments.count == 1 else {
      throw SQLError("2202H", "tablesample method \(method) requires 1 argument, not \(arguments.count)")
    }
    var percent: Double?
    if case .constant(.integer(let value), _) = arguments[0] { percent = Double(value) }
    if case .constant(.number(let text), _) = arguments[0] { percent = Double(text) }
    let isCounted = method == "system_rows"
    guard isCounted || (0...100).contains(percent ?? 0) else {
      throw SQLError("2202H", "sample percentage must be between 0 and 100")
    }

    func call(_ name: String, _ arguments: ExpressionSyntax...) -> ExpressionSyntax {
      .call(FunctionCallSyntax(name: ["pg_catalog", name], arguments: arguments))
    }
    func number(_ value: Int32) -> ExpressionSyntax { .constant(.integer(value), at: nil) }
    var drawn = ExpressionSyntax.operation("pg_catalog.*", [call("random"), number(100)], at: nil)
    if let seed = try optional(body["repeatable"]) {
      if isCounted { throw SQLError(.featureNotSupported, "tablesample method \(method) does not support REPEATABLE") }
      // Two bytes of a digest of the row's key.
      let text = call("concat", .column(["ctid"], at: nil), seed)
      let digest = call("decode", call("md5", text), .constant(.string("hex"), at: nil))
      let high = ExpressionSyntax.operation(
        "pg_catalog.*", [call("get_byte", digest, number(0)), number(256)], at: nil)
      let both = ExpressionSyntax.operation("pg_catalog.+", [high, call("get_byte", digest, number(1))], at: nil)
      drawn = .operation("pg_catalog./", [both, .constant(.number("655.36"), at: nil)], at: nil)
    }
    var table = relation(body["relation"])
    let (alias, columnAliases) = (table.alias ?? table.name, table.columnAliases)
    table.columnAliases = []
    var query = SelectSyntax(items: [TargetSyntax(value: .star([], at: nil))], from: [.relation(table)])
    if isCounted {
      (query.orderBy, query.limit) = ([SortSyntax(expression: drawn, isDescending: false)], arguments[0])
    } else {
      query.filter = .operation("pg_catalog.<", [drawn, arguments[0]], at: nil)
    }
    return .subquery(query, alias: alias, columnAliases: columnAliases, isLateral: false)
  }
}
