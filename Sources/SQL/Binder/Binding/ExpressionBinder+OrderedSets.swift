import Expressions
import Keys
import Syntax
import Values

extension ExpressionBinder {
  /// `percentile_cont(0.5) WITHIN GROUP (ORDER BY x)`: a function over `array_agg(x ORDER BY x) FILTER (WHERE x IS NOT NULL)`.
  mutating func orderedSet(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression {
    let functions: [String: (FunctionID, argumentCount: Int)] = [
      "percentile_cont": (.continuousPercentile, 1), "percentile_disc": (.discretePercentile, 1),
      "mode": (.mostFrequent, 0),
    ]
    guard let (function, count) = functions[name], call.arguments.count == count, call.orderBy.count == 1 else {
      throw .unsupported("\(name) WITHIN GROUP", at: call.location)
    }
    let sorted = call.orderBy[0].expression
    // A row with a NULL field counts, too.
    let isThere = ExpressionSyntax.isNull(.row([sorted], at: nil), isNegated: true, at: nil)
    let collected = FunctionCallSyntax(
      name: ["array_agg"], arguments: [sorted], filter: call.filter.map { .and([$0, isThere], at: nil) } ?? isThere,
      orderBy: call.orderBy, location: call.location)
    var values = try aggregate("array_agg", collected)
    guard let element = values.type.kind.element else { throw SQLError(.internalError, "array_agg yields no array") }
    var result = values.type.holdsRows ? SQLType(element, values.type.modifier) : SQLType(element)
    if function == .continuousPercentile, element != .interval {
      guard FunctionCatalog.canCoerce(element, to: .float8, .implicit), let floats = TypeKind.float8.array else {
        throw try undefinedFunction(call)
      }
      values = try coerce(values, to: SQLType(floats), .explicit, at: sorted.location)
      result = .float8
    }
    guard let written = call.arguments.first else { return .call(function, [values], result) }
    func percentile(_ syntax: ExpressionSyntax) throws(SQLError) -> Expression {
      let fraction = try bindUnsettled(syntax)
      if fraction.type.kind.element != nil, let floats = TypeKind.float8.array {
        try context.catalog.require(.percentileArrays, for: "percentiles of an array value")
        let fractions = try coerce(fraction, to: SQLType(floats), .implicit, at: syntax.location)
        return .call(function, [values, fractions], values.type)
      }
      return .call(function, [values, try coerce(fraction, to: .float8, .implicit, at: syntax.location)], result)
    }
    guard case .array(let fractions, _) = written, !fractions.isEmpty else { return try percentile(written) }
    if case .array = fractions[0] { return try percentile(written) }
    var each: [Expression] = []
    for fraction in fractions { each.append(try percentile(fraction)) }
    let all = WhenClause(condition: .not(.isNull(values)), result: .call(.array, each, values.type))
    return .when([all], otherwise: nil, values.type)
  }
}
