import Expressions
import Syntax
import Values

extension ExpressionBinder {
  /// `j['a'][0]` is `j #> '{a,0}'`: the value decides whether a step is a name or a place, not the subscript's type.
  mutating func jsonPart(of value: Expression, at subscripts: [SubscriptSyntax]) throws(SQLError) -> Expression {
    var steps: [Expression] = []
    for part in subscripts {
      steps.append(try coerce(try jsonStep(part), to: .text, .explicit, at: part.upper?.location))
    }
    return try FunctionCatalog.bindOperator("#>", left: value, right: .call(.array, steps, .textArray))
  }

  /// A name or a place in a jsonb.
  mutating func jsonStep(_ part: SubscriptSyntax) throws(SQLError) -> Expression {
    guard !part.isSlice, let syntax = part.upper else {
      throw SQLError(
        .datatypeMismatch, "jsonb subscript does not support slices", at: part.upper?.location ?? part.lower?.location)
    }
    let bound = try bindUnsettled(syntax)
    switch bound.type.kind {
    case .int2, .int4: return try coerce(bound, to: .int4, .implicit, at: syntax.location)
    case let kind where kind == .unknown || TypeCatalog.entry(kind).category == "S":
      return try coerce(bound, to: .text, .implicit, at: syntax.location)
    case let kind:
      throw SQLError(
        .datatypeMismatch, "subscript type \(TypeCatalog.format(SQLType(kind))) is not supported",
        hint: "jsonb subscript must be coercible to either integer or text.", at: syntax.location)
    }
  }
}
