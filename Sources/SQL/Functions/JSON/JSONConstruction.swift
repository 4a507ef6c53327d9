import Expressions
import Values

extension FunctionLibrary {
  mutating func defineJSONConstruction() {
    typed("to_json") { (values, types, context) throws(SQLError) in
      .json(try jsonText(try values.argument(0), types[0], context))
    }
    typed("array_to_json") { (values, types, context) throws(SQLError) in
      .json(try jsonText(try values.argument(0), types[0], context))
    }
    typed("row_to_json") { (values, types, context) throws(SQLError) in
      .json(try jsonText(try values.argument(0), types[0], context))
    }
    typed("array_to_json_pretty", "row_to_json_pretty") { (values, types, context) throws(SQLError) in
      let separator = try values.argument(1).boolean() ? ",\n " : ","
      return .json(try jsonText(values[0], types[0], context, separator: separator))
    }
    typed("to_jsonb") { (values, types, context) throws(SQLError) in
      try .document { builder throws(SQLError) in try builder.add(try values.argument(0), types[0], context) }
    }
    typed("json_build_object") { (values, types, context) throws(SQLError) in
      var buffer = TextBuffer()
      var separator = ""
      try buffer.append("{")
      try forEachMember(values, types, context) { (name, value, type) throws(SQLError) in
        try buffer.append(exchange(&separator, with: ", "))
        try buffer.append(quoting: name)
        try buffer.append(" : ")
        try buffer.append(json: value, type, context)
      }
      try buffer.append("}")
      return .json(buffer.text)
    }
    typed("jsonb_build_object") { (values, types, context) throws(SQLError) in
      try .document { builder throws(SQLError) in
        builder.beginObject()
        try forEachMember(values, types, context) { (name, value, type) throws(SQLError) in
          builder.add(string: name)
          try builder.add(value, type, context)
        }
        builder.end()
      }
    }
    typed("json_build_array") { (values, types, context) throws(SQLError) in
      var buffer = TextBuffer()
      try buffer.append("[")
      for place in values.indices {
        if place > 0 { try buffer.append(", ") }
        try buffer.append(json: values[place], types[place], context)
      }
      try buffer.append("]")
      return .json(buffer.text)
    }
    typed("jsonb_build_array") { (values, types, context) throws(SQLError) in
      try .document { builder throws(SQLError) in
        builder.beginArray()
        for (value, type) in zip(values, types) { try builder.add(value, type, context) }
        builder.end()
      }
    }
    for (name, type) in [("json", TypeKind.json), ("jsonb", .jsonb)] {
      typed(Routine(name: "\(name)_build_object_noargs")) { (_, _, _) throws(SQLError) in try finished("{}", type) }
      typed(Routine(name: "\(name)_build_array_noargs")) { (_, _, _) throws(SQLError) in try finished("[]", type) }
      general(Routine(name: "\(name)_object")) { (arguments, _) throws(SQLError) in
        try finished(try objectText(alternating: try arguments.argument(0).array()), type)
      }
      general(Routine(name: "\(name)_object_two_arg")) { (arguments, _) throws(SQLError) in
        let (names, values) = (try arguments.argument(0).array(), try arguments.argument(1).array())
        guard names.dimensions.count <= 1, values.dimensions.count <= 1 else {
          throw SQLError(.arraySubscriptError, "wrong number of array subscripts")
        }
        guard names.elements.count == values.elements.count else {
          throw SQLError(.arraySubscriptError, "mismatched array dimensions")
        }
        return try finished(try objectText(names.elements, values.elements), type)
      }
    }
  }
}

private func finished(_ text: String, _ type: TypeKind) throws(SQLError) -> Datum {
  type == .json ? .json(text) : .jsonb(try JSONB(parsing: text))
}

/// Of names and values in turn.
private func forEachMember(
  _ values: [Datum], _ types: [SQLType], _ context: EvaluationContext,
  _ add: (String, Datum, SQLType) throws(SQLError) -> Void
) throws(SQLError) {
  guard values.count.isMultiple(of: 2) else {
    throw SQLError(
      .invalidParameterValue, "argument list must have even number of elements",
      hint: "The arguments of json_build_object() must consist of alternating keys and values.")
  }
  for index in stride(from: 0, to: values.count, by: 2) {
    if values[index].isNull {
      throw SQLError(
        .invalidParameterValue, "argument \(index + 1) cannot be null",
        hint: "Object keys should be text.")
    }
    try requireJSONKey(types[index])
    let name = values[index].optionalText ?? jsonPlainText(values[index], types[index], context)
    try add(name, values[index + 1], types[index + 1])
  }
}

/// Of an array of names and values in turn, or of pairs.
private func objectText(alternating array: ArrayValue) throws(SQLError) -> String {
  guard array.dimensions.count <= 2 else {
    throw SQLError(.arraySubscriptError, "wrong number of array subscripts")
  }
  if array.dimensions.count == 2, array.dimensions[1].count != 2 {
    throw SQLError(.arraySubscriptError, "array must have two columns")
  }
  guard array.elements.count.isMultiple(of: 2) else {
    throw SQLError(.arraySubscriptError, "array must have even number of elements")
  }
  let places = stride(from: 0, to: array.elements.count, by: 2)
  return try objectText(places.map { array.elements[$0] }, places.map { array.elements[$0 + 1] })
}

private func objectText(_ names: [Datum], _ values: [Datum]) throws(SQLError) -> String {
  var members: [String] = []
  for (name, value) in zip(names, values) {
    guard !name.isNull else { throw SQLError("22004", "null value not allowed for object key") }
    members.append("\(quotedJSON(try name.string())) : \(value.isNull ? "null" : quotedJSON(try value.string()))")
  }
  return "{" + members.joined(separator: ", ") + "}"
}
