import Values

extension Expression {
  /// Stands for a value that could not be computed. It raises that error wherever it is evaluated, also at a tablet.
  static func raising(_ error: SQLError, as type: SQLType) -> Expression {
    let fields = [error.state.code, error.message, error.detail, error.hint]
    return .call(.failure, fields.map { .constant($0.map(Datum.text) ?? .null, .text) }, type)
  }
}

extension SQLError {
  /// - Parameter arguments: of a call of `FunctionID.failure`.
  package init(raisedWith arguments: [Datum]) throws(SQLError) {
    self.init(
      SQLState(code: try arguments.argument(0).string()), try arguments.argument(1).string(),
      detail: try? arguments.argument(2).string(), hint: try? arguments.argument(3).string())
  }
}

extension FunctionID {
  /// Raises an error with this code, message, detail and hint.
  package static let failure = FunctionID(9193)
}

extension BuiltinFunction {
  static let ofFailures = [
    FunctionSignature(
      id: .failure, name: "failed value", kind: .function, argumentTypes: [.text, .text, .text, .text],
      variadicType: nil,
      returnType: .anyElement, isStrict: false, volatility: .immutable)
  ]
}
