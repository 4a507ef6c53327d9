import Executor
import Expressions
import Plan
import Values

extension FunctionLibrary {
  /// What plans need: a stored query, one that has failed, the keys of `ctid`s, the bounds of patterns, and a test for unchanged values.
  mutating func defineQueries() {
    for id in [FunctionID.valueQuery, .stableValueQuery] { define(id, .general(ValueProgram.value)) }
    define(.failure, .general { arguments, _ throws(SQLError) -> Datum in throw try SQLError(raisedWith: arguments) })
    define(.keyOfAddress, .typed(keyOfAddress))
    signatures.append(
      FunctionSignature(
        id: .keyOfAddress, name: "key of address", kind: .function, argumentTypes: [.any, .int4], variadicType: .any,
        returnType: .anyElement, isStrict: false, volatility: .immutable))
    define(
      .areIdentical,
      .general { arguments, _ throws(SQLError) -> Datum in
        .bool(try arguments.argument(0).isIdentical(to: arguments.argument(1)))
      })
    signatures.append(
      FunctionSignature(
        id: .areIdentical, name: "are identical", kind: .function, argumentTypes: [.any, .any], variadicType: nil,
        returnType: .boolean, isStrict: false, volatility: .immutable))
    defineBound(.prefixStart, "prefix start") { $0 }
    defineBound(.prefixEnd, "prefix end", PrefixMatch.successor)
  }

  private mutating func defineBound(_ id: FunctionID, _ name: String, _ bound: @escaping @Sendable (String) -> String?)
  {
    define(
      id,
      .general { arguments, _ throws(SQLError) -> Datum in
        guard case .text(let pattern) = try arguments.argument(0), case .int4(let number) = try arguments.argument(1),
          let form = PrefixMatch.Form(rawValue: number)
        else { return .null }
        return bound(form.prefix(of: pattern)).map(Datum.text) ?? .null
      })
    signatures.append(
      FunctionSignature(
        id: id, name: name, kind: .function, argumentTypes: [.text, .int4], variadicType: nil, returnType: .text,
        isStrict: true, volatility: .immutable))
  }
}

private func keyOfAddress(_ arguments: [Datum], _ types: [SQLType], _: EvaluationContext) throws(SQLError) -> Datum {
  let columns = Array(types.dropFirst(2))
  guard case .int4(let number) = try arguments.argument(1), columns.indices.contains(Int(number)) else {
    throw SQLError(.internalError, "a key has no such column")
  }
  func value(of address: Datum) -> Datum {
    guard case .text(let text) = address else { return .null }
    return RowAddress.key(of: text, types: columns)?[Int(number)] ?? .null
  }
  guard case .array(let addresses) = arguments[0] else { return value(of: arguments[0]) }
  var seen: Set<GroupKey> = []
  let values = addresses.elements.map(value).filter { seen.insert(GroupKey([$0])).inserted }
  return .array(ArrayValue(values, of: columns[Int(number)].kind))
}
