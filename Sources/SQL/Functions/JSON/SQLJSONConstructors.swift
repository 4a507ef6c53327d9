import Expressions
import Values

// The constructors of SQL/JSON, and `IS JSON` (PostgreSQL 18's manual, 9.16.1).

extension BuiltinFunction {
  static let ofSQLJSON =
    [true, false].flatMap { isImmutable in
      [
        (FunctionID.jsonQuery(isImmutable: isImmutable), "json_query"),
        (.jsonConstructor(isImmutable: isImmutable), "json"),
      ]
      .map { id, name in
        FunctionSignature(
          id: id, name: name, kind: .function, argumentTypes: [.any], variadicType: .any, returnType: .anyElement,
          isStrict: false, volatility: isImmutable ? .immutable : .stable)
      }
    } + [
      FunctionSignature(
        id: .isJSON, name: "is_json", kind: .function, argumentTypes: [.text, .boolean, .text], variadicType: nil,
        returnType: .boolean, isStrict: true, volatility: .immutable)
    ]
}

extension FunctionLibrary {
  mutating func defineSQLJSON() {
    for isImmutable in [true, false] {
      typed(.id(FunctionID.jsonQuery(isImmutable: isImmutable).rawValue)) { (values, types, context) throws(SQLError) in
        try JSONQuery(values, types, context).result()
      }
      typed(.id(FunctionID.jsonConstructor(isImmutable: isImmutable).rawValue)) {
        (values, types, context) throws(SQLError) in
        let options = JSONConstruction(rawValue: Int32(truncatingIfNeeded: try values.argument(0).integer()))
        return try construct(options, Array(zip(values, types).dropFirst()), context)
      }
    }
    general(.id(FunctionID.isJSON.rawValue)) { (arguments, _) throws(SQLError) in
      let text = try arguments.argument(2).string()
      do throws(SQLError) { try JSONText.validate(text) } catch {
        guard error.state == .invalidTextRepresentation else { throw error }
        return .bool(false)
      }
      let found = JSONText.typeName(of: text)
      let kind = found == "array" || found == "object" ? found : "scalar"
      guard ["", kind].contains(try arguments[0].string()) else { return .bool(false) }
      guard try arguments[1].boolean() else { return .bool(true) }
      return .bool(try !JSONValue.parse(text).hasDuplicateKeys)
    }
  }
}

private typealias Operand = (value: Datum, type: SQLType)

private func construct(_ options: JSONConstruction, _ operands: [Operand], _ context: EvaluationContext)
  throws(SQLError)
  -> Datum
{
  if options.contains(.object) { return try container(of: members(options, operands, context), options, context) }
  if options.contains(.array) {
    return try container(of: operands.map { (nil, $0) }, options, context)
  }
  guard let (value, type) = operands.first, !value.isNull else { return .null }
  if options.contains(.scalar) { return .json(try jsonText(value, type, context)) }
  if try JSONValue.parse(try value.jsonText()).hasDuplicateKeys { throw duplicateKey(nil) }
  return value
}

private func members(_ options: JSONConstruction, _ operands: [Operand], _ context: EvaluationContext) throws(SQLError)
  -> [(name: String?, Operand)]
{
  var members: [(name: String?, Operand)] = []
  var names: Set<[UInt8]> = []
  for place in stride(from: 0, to: operands.count - 1, by: 2) {
    let (key, type) = operands[place]
    if key.isNull {
      throw options.contains(.isBinary)
        ? SQLError(.invalidParameterValue, "argument \(place + 1): key must not be null")
        : SQLError("22004", "null value not allowed for object key")
    }
    try requireJSONKey(type)
    let name = key.optionalText ?? jsonPlainText(key, type, context)
    if options.contains(.hasUniqueKeys), !names.insert(Array(name.utf8)).inserted {
      throw duplicateKey(options.contains(.isBinary) ? nil : name)
    }
    members.append((name, operands[place + 1]))
  }
  return members
}

private func container(of given: [(name: String?, Operand)], _ options: JSONConstruction, _ context: EvaluationContext)
  throws(SQLError) -> Datum
{
  let parts = given.filter { !options.contains(.skipsNulls) || !$1.value.isNull }
  let isObject = options.contains(.object)
  if options.contains(.isBinary) {
    return try .document { builder throws(SQLError) in
      if isObject { builder.beginObject() } else { builder.beginArray() }
      for (name, operand) in parts {
        if let name { builder.add(string: name) }
        try builder.add(operand.value, operand.type, context)
      }
      builder.end()
    }
  }
  var buffer = TextBuffer()
  try buffer.append(isObject ? "{" : "[")
  for (place, (name, operand)) in parts.enumerated() {
    if place > 0 { try buffer.append(", ") }
    if let name {
      try buffer.append(quoting: name)
      try buffer.append(" : ")
    }
    try buffer.append(json: operand.value, operand.type, context)
  }
  try buffer.append(isObject ? "}" : "]")
  return .json(buffer.text)
}

private func duplicateKey(_ name: String?) -> SQLError {
  SQLError("22030", "duplicate JSON object key value" + (name.map { ": " + quotedJSON($0) } ?? ""))
}

extension JSONValue {
  /// In an object at any depth.
  fileprivate var hasDuplicateKeys: Bool {
    switch self {
    case .array(let elements): elements.contains(where: \.hasDuplicateKeys)
    case .object(let members):
      Set(members.map { Array($0.name.utf8) }).count < members.count
        || members.contains(where: \.value.hasDuplicateKeys)
    case .null, .bool, .number, .string: false
    }
  }
}
