import Coding
import Expressions
import Values

extension FunctionLibrary {
  mutating func defineRowFunctions() {
    define(.rowAddress, .general { key, _ in .text(RowAddress.text(of: key)) })
    define(.givenAddress, .general { (values, _) throws(SQLError) in try RowAddress.given(values.argument(0)) })
    define(.fold, .general { (arguments, context) throws(SQLError) in try folded(arguments, context) })
    // The bytes that the value takes between nodes.
    unary("pg_column_size") { value in
      var writer = ByteWriter()
      writer.write(value)
      let length = TypeCatalog.entry(value.naturalType.kind).length
      return .int4(length > 0 ? Int32(length) : Int32(clamping: writer.bytes.count))
    }
  }
}

private func folded(_ arguments: [Datum], _ context: EvaluationContext) throws(SQLError) -> Datum {
  var state = FoldState(try arguments.argument(1), isStrict: try arguments.argument(3).boolean())
  guard case .array(let inputs) = try arguments.argument(0) else { return state.value }
  let bytes = try arguments.argument(2).byteArray()
  guard let coded = try? Expression(decodingStartOf: bytes) else { throw Datum.mismatch("step of an aggregate") }
  let step = CompiledExpression(coded)
  for input in inputs.elements {
    if context.isCanceled?() == true { throw SQLError(.queryCanceled, "canceling statement due to user request") }
    if let row = state.row(for: input) { state.value = try step.evaluate(row, context) }
  }
  return state.value
}
