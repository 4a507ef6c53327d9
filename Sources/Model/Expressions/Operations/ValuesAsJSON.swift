import Values

// Values as JSON, for casts, aggregates and functions alike.

/// - Throws: 22023 for a type whose values cannot name the members of an object.
package func requireJSONKey(_ type: SQLType) throws(SQLError) {
  guard [.array, .record, .json, .jsonb].contains(type.representation) else { return }
  throw SQLError(.invalidParameterValue, "key value must be scalar, not array, composite, or json")
}

/// A value of any type in JSON: numbers and truth values as such, JSON as it is, times in ISO 8601, all else as text.
/// - Parameter separator: between the outermost elements or members.
package func jsonText(_ value: Datum, _ type: SQLType, _ context: EvaluationContext, separator: String = ",")
  throws(SQLError)
  -> String
{
  var buffer = TextBuffer()
  try buffer.append(json: value, type, context, separator: separator)
  return buffer.text
}

extension TextBuffer {
  /// Appends what `jsonText` returns.
  package mutating func append(
    json value: Datum, _ type: SQLType, _ context: EvaluationContext, separator: String = ","
  )
    throws(SQLError)
  {
    switch value {
    case .null: try append("null")
    case .bool(let flag): try append(flag ? "true" : "false")
    case .int8 where type.kind == .money: try append(quoting: try outputText(value, type, context))
    case .json, .jsonb, .int2, .int4, .int8: try append(value, as: type, settings: context.settings)
    case .bytes where type.kind == .hstore || type.kind == .geometry:
      try append(try Cast(from: type, to: SQLType(.json), isExplicit: true).apply(value, context).jsonText())
    case .array(let array):
      try append(json: array.elements[...], of: SQLType(array.elementType), array.dimensions[...], context, separator)
    case .record(let record) where type.kind.rangeOfParts == nil:
      try append("{")
      for (place, field) in record.fields.enumerated() {
        if place > 0 { try append(separator) }
        try append(quoting: field.name)
        try append(":")
        try append(json: record.values[place], field.type, context)
      }
      try append("}")
    case .float4, .float8, .numeric:
      let text = try outputText(value, type, context)
      // NaN and the infinities are no JSON numbers.
      let isNumber = text.utf8.allSatisfy { $0 != UInt8(ascii: "N") && $0 != UInt8(ascii: "I") }
      if isNumber { try append(text) } else { try append(quoting: text) }
    case .text(let text): try append(quoting: text)
    case .date, .timestamp, .timestampTZ: try append(quoting: jsonPlainText(value, type, context))
    default: try append(quoting: try outputText(value, type, context))
    }
  }

  /// An array of arrays for each dimension after the first.
  private mutating func append(
    json elements: ArraySlice<Datum>, of type: SQLType, _ dimensions: ArraySlice<ArrayValue.Dimension>,
    _ context: EvaluationContext, _ separator: String
  ) throws(SQLError) {
    let step = dimensions.dropFirst().reduce(1) { $0 * Int($1.count) }
    try append("[")
    for start in stride(from: elements.startIndex, to: elements.endIndex, by: step) {
      if start > elements.startIndex { try append(separator) }
      if dimensions.count > 1 {
        try append(json: elements[start..<start + step], of: type, dimensions.dropFirst(), context, ",")
      } else {
        try append(json: elements[start], type, context)
      }
    }
    try append("]")
  }
}

extension JSONB.Builder {
  /// Adds what `jsonText` writes of a value. The common types need no text for that.
  package mutating func add(_ value: Datum, _ type: SQLType, _ context: EvaluationContext) throws(SQLError) {
    switch value {
    case .null: addNull()
    case .bool(let flag): add(flag)
    case .jsonb(let document): add(document.root)
    case .text(let text): add(string: text)
    case .int2, .int4: add(Numeric(try value.integer()))
    case .int8(let number) where type.kind != .money: add(Numeric(number))
    case .numeric(let number) where number.isFinite: add(number)
    case .array(let array) where array.dimensions.count <= 1:
      beginArray()
      for element in array.elements { try add(element, SQLType(array.elementType), context) }
      end()
    case .record(let record) where type.kind.rangeOfParts == nil:
      beginObject()
      for (value, field) in zip(record.values, record.fields) {
        add(string: field.name)
        try add(value, field.type, context)
      }
      end()
    default: try add(parsing: try jsonText(value, type, context))
    }
  }
}

/// The text inside the quotes.
package func jsonPlainText(_ value: Datum, _ type: SQLType, _ context: EvaluationContext) -> String {
  switch value {
  case .bool(let flag): return flag ? "true" : "false"
  case .date, .timestamp, .timestampTZ:
    var settings = context.settings
    settings.dateStyle = .iso
    let text = TextFormat.text(value, as: type, settings: settings)
    var parts = text.split(separator: " ").map(String.init)
    guard type.kind != .date, parts.count > 1 else { return text }
    // `2024-01-02T03:04:05`, the zone with its minutes, then the era.
    if case .timestampTZ = value, !parts[1].drop(while: { !"+-".contains($0) }).contains(":") { parts[1] += ":00" }
    return parts[0] + "T" + parts.dropFirst().joined(separator: " ")
  default:
    return TextFormat.text(value, as: type.kind == .unknown ? value.naturalType : type, settings: context.settings)
  }
}

package func quotedJSON(_ text: String) -> String { JSONValue.string(text).description }

/// A value of any type as `concat` and `format` write it.
/// - Throws: 53200.
package func outputText(_ datum: Datum, _ type: SQLType, _ context: EvaluationContext) throws(SQLError) -> String {
  if case .text(let text) = datum { return text }
  var buffer = TextBuffer()
  try buffer.append(datum, as: type.kind == .unknown ? datum.naturalType : type, settings: context.settings)
  return buffer.text
}
