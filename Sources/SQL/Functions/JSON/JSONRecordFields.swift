import Expressions
import Values

// One column of `json_to_record` and its kin (PostgreSQL manual, table 9.47).

extension BuiltinFunction {
  /// `apus_json_field(object, name, NULL::type)`: a member as a value of that type. It has a name since the SQL front writes
  /// these functions as queries.
  static let ofJSONRecords = [(FunctionID.jsonField, TypeKind.json), (.jsonbField, .jsonb)].map { id, source in
    FunctionSignature(
      id: id, name: "apus_json_field", kind: .function, argumentTypes: [source, .text, .anyElement], variadicType: nil,
      returnType: .anyElement, isStrict: false, volatility: .stable)
  }
}

extension FunctionID {
  fileprivate static let jsonField = FunctionID(15_920)
  fileprivate static let jsonbField = FunctionID(15_921)
}

extension FunctionLibrary {
  mutating func defineJSONRecords() {
    typed(.id(FunctionID.jsonField.rawValue), .id(FunctionID.jsonbField.rawValue)) {
      (values, types, context) throws(SQLError) in
      _ = try values.argument(2)
      if values[0].isNull || values[1].isNull { return .null }
      let name = try values[1].string()
      guard let member = try text(ofMember: name, in: values[0]) else { return .null }
      return try fieldValue(of: member, as: types[2], name: name, context)
    }
  }
}

private func text(ofMember name: String, in object: Datum) throws(SQLError) -> String? {
  if case .jsonb(let document) = object, document.root.kind == .object { return document.root[name]?.description }
  let json = try object.jsonText()
  guard JSONText.typeName(of: json) == "object" else {
    throw SQLError(.invalidParameterValue, "cannot make a record of a JSON value that is not an object")
  }
  return try JSONText.part(of: json, at: .name(name))
}

/// A JSON array becomes an array, an object a row, and all else is read from its text; a string without its quotes.
func fieldValue(of json: String, as type: SQLType, name: String, _ context: EvaluationContext) throws(SQLError)
  -> Datum
{
  guard case .text(let plain) = try plainText(.json(json)) else { return .null }
  if let element = type.kind.element, json.utf8.first != UInt8(ascii: "\"") {
    return .array(try array(of: json, element: SQLType(element, type.modifier), name: name, context))
  }
  if type.kind == .record, json.utf8.first != UInt8(ascii: "\"") {
    return try RecordValue.base(.null, of: type, context).populated(from: json, as: type, context)
  }
  let text = type.kind == .json || type.kind == .jsonb ? json : plain
  return try TextFormat.parse(text, as: type, settings: context.settings, now: context.transactionTime)
}

/// Goes down level by level, as long as the first element is an array.
private func array(
  of json: String, element: SQLType, name: String, _ context: EvaluationContext
) throws(SQLError) -> ArrayValue {
  var (level, dimensions) = ([json], [ArrayValue.Dimension]())
  var claim = MemoryClaim()
  defer { claim.end() }
  repeat {
    guard dimensions.count < ArrayValue.dimensionCountMax else {
      throw ArrayValue.tooManyDimensions(dimensions.count + 1)
    }
    var (next, count) = ([String](), Int?.none)
    for text in level {
      let before = next.count
      let isArray = try JSONText.forEachElement(of: text) { part throws(SQLError) in
        try claim.cover(growing: (level.count + next.count) * MemoryLayout<String>.stride + json.utf8.count)
        next.append(part)
      }
      guard isArray else {
        throw SQLError(.invalidTextRepresentation, "expected JSON array", hint: "See the value of key \"\(name)\".")
      }
      guard count == nil || count == next.count - before else {
        throw SQLError(
          .invalidTextRepresentation, "malformed JSON array",
          detail: "Multidimensional arrays must have sub-arrays with matching dimensions.")
      }
      count = next.count - before
    }
    dimensions.append(ArrayValue.Dimension(count: Int32(clamping: count ?? 0)))
    level = next
  } while level.first?.utf8.first == UInt8(ascii: "[")

  var elements = try ValueList(capacity: level.count)
  for text in level { try elements.append(try fieldValue(of: text, as: element, name: name, context)) }
  return ArrayValue(elements.values, of: element.kind, dimensions: level.isEmpty ? [] : dimensions)
}
