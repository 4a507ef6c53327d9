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
  switch value {
  case .null: return "null"
  case .bool(let flag): return flag ? "true" : "false"
  case .json, .jsonb: return try value.jsonText()
  case .int8 where type.kind == .money: return quotedJSON(outputText(value, type, context))
  case .bytes where type.kind == .hstore: return try value.store().json(isLoose: false)
  case .int2, .int4, .int8: return outputText(value, type, context)
  case .array(let array): return try jsonText(array, context, separator: separator)
  case .record(let record) where type.kind.rangeOfParts == nil:
    var members: [String] = []
    for (value, field) in zip(record.values, record.fields) {
      members.append("\(quotedJSON(field.name)):\(try jsonText(value, field.type, context))")
    }
    return "{\(members.joined(separator: separator))}"
  case .float4, .float8, .numeric:
    let text = outputText(value, type, context)
    // NaN and the infinities are no JSON numbers.
    return text.utf8.allSatisfy { $0 != UInt8(ascii: "N") && $0 != UInt8(ascii: "I") } ? text : quotedJSON(text)
  default: return quotedJSON(jsonPlainText(value, type, context))
  }
}

/// An array of arrays for each dimension after the first.
private func jsonText(_ array: ArrayValue, _ context: EvaluationContext, separator: String) throws(SQLError) -> String {
  var texts: [String] = []
  for element in array.elements { texts.append(try jsonText(element, SQLType(array.elementType), context)) }
  for dimension in array.dimensions.dropFirst().reversed() {
    let count = Int(dimension.count)
    texts = stride(from: 0, to: texts.count, by: count).map {
      "[\(texts[$0..<$0 + count].joined(separator: ","))]"
    }
  }
  return "[\(texts.joined(separator: separator))]"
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
    if case .timestampTZ = value, parts[1].dropLast(2).last.map("+-".contains) == true { parts[1] += ":00" }
    return parts[0] + "T" + parts.dropFirst().joined(separator: " ")
  default: return outputText(value, type, context)
  }
}

package func quotedJSON(_ text: String) -> String { JSONValue.string(text).description }

/// A value of any type as `concat` and `format` write it.
package func outputText(_ datum: Datum, _ type: SQLType, _ context: EvaluationContext) -> String {
  TextFormat.text(datum, as: type.kind == .unknown ? datum.naturalType : type, settings: context.settings)
}
