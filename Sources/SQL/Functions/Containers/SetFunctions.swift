import Expressions
import Values

// Functions that yield rows.

private let keywordCategories: [Character: String] = [
  "U": "unreserved", "C": "unreserved (cannot be function or type name)",
  "T": "reserved (can be function or type name)", "R": "reserved",
]

extension FunctionLibrary {
  /// A function whose rows have one column, unless it says otherwise.
  mutating func rows(
    _ routines: Routine...,
    body: @escaping @Sendable ([Datum], [SQLType], EvaluationContext) throws(SQLError) -> FunctionRows
  ) {
    for routine in routines { define(routine, .rows(body)) }
  }

  mutating func defineSetFunctions() {
    defineSeries()
    rows("array_unnest") { (values, _, _) throws(SQLError) in
      FunctionRows(column: try values.argument(0).array().elements)
    }
    rows("generate_subscripts", "generate_subscripts_nodir") { (values, _, _) throws(SQLError) in
      let (array, number) = (try values.argument(0).array(), try values.argument(1).int4())
      guard array.dimensions.indices.contains(number - 1) else { return .none }
      let dimension = array.dimensions[number - 1]
      let subscripts = (dimension.lowerBound...dimension.upperBound).map { Datum.int4($0) }
      let isReverse = values.count > 2 ? try values[2].boolean() : false
      return FunctionRows(column: isReverse ? subscripts.reversed() : subscripts)
    }
    // information_schema._pg_expandarray: the elements with their places from 1.
    rows(13208) { (values, _, _) throws(SQLError) in
      let elements = try values.argument(0).array().elements
      var all = try ValueList(capacity: 2 * elements.count)
      for (place, element) in elements.enumerated() {
        try all.append(element)
        try all.append(.int4(Int32(place + 1)))
      }
      return FunctionRows(all.values, width: 2)
    }
    rows("pg_options_to_table") { (values, _, _) throws(SQLError) in
      FunctionRows(
        try values.argument(0).array().elements.map { (option) throws(SQLError) in
          guard !option.isNull else {
            throw SQLError("22004", "null array element not allowed in this context")
          }
          let parts = try option.string().scalars.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
          return [.text(String(scalars: parts[0])), parts.count > 1 ? .text(String(scalars: parts[1])) : .null]
        })
    }
    rows("pg_get_keywords") { _, _, _ in
      FunctionRows(
        CatalogTable.keywords.rows { row in
          let (word, category, isLabel) = (row.text(), row.character(), row.flag())
          return [
            .text(word), .text(String(category)), .bool(isLabel), .text(keywordCategories[category] ?? ""),
            .text(isLabel ? "can be bare label" : "requires AS"),
          ]
        })
    }
    // The catalog gives the values of all rows in one array.
    for (name, width) in [("pg_partition_ancestors", 1), ("pg_partition_tree", 4)] {
      rows(Routine(name: name)) { (values, _, context) throws(SQLError) in
        guard case .array(let array)? = try context.settings.names?.value(of: name, values) else { return .none }
        let all = array.elements
        return FunctionRows(stride(from: 0, to: all.count, by: width).map { Array(all[$0...].prefix(width)) })
      }
    }
    rows("text_to_table", "text_to_table_null") { (values, _, _) throws(SQLError) in
      FunctionRows(column: try splitText(values) ?? [])
    }
    rows("regexp_split_to_table_no_flags", "regexp_split_to_table") { (values, _, context) throws(SQLError) in
      FunctionRows(column: try splitByPattern(values, function: "regexp_split_to_table", context.letters))
    }
    rows("regexp_matches_no_flags", "regexp_matches") { (values, _, context) throws(SQLError) in
      let flags = values.count > 2 ? try values[2].string() : ""
      var options = Pattern.Options(letters: context.letters)
      try options.read(flags)
      let pattern = try Pattern(try values.argument(1).string(), options: options)
      let text = try values.argument(0).string().scalars
      var found = ValueList()
      if flags.isGlobalFlag {
        try forEachMatch(of: pattern, in: text, from: 0) { match throws(SQLError) in
          try found.append(.array(try captures(match, pattern, text)))
        }
      } else if let match = try pattern.firstMatch(in: text) {
        try found.append(.array(try captures(match, pattern, text)))
      }
      return FunctionRows(column: found.values)
    }
    defineJSONRows()
  }

  private mutating func defineSeries() {
    for (name, width) in [("int4", IntegerWidth.four), ("int8", .eight)] {
      rows(Routine(name: "generate_series_\(name)"), Routine(name: "generate_series_step_\(name)")) {
        (values, _, _) throws(SQLError) in
        let step = values.count > 2 ? try values[2].integer() : 1
        return FunctionRows(
          series:
            try Series(
              from: try values.argument(0), to: try values.argument(1), step: .int8(step), zero: .int8(0)
            ) { (value) throws(SQLError) in
              width.datum(try IntegerOperation.add.apply(try value.integer(), step, width: width))
            })
      }
    }
    rows("generate_series_numeric", "generate_series_step_numeric") { (values, _, _) throws(SQLError) in
      let step = values.count > 2 ? try values[2].numeric() : .one
      for (value, what) in [
        (try values.argument(0), "start"), (try values.argument(1), "stop"), (.numeric(step), "step size"),
      ] {
        guard try value.numeric().isFinite else {
          let problem = try value.numeric().isNaN ? "NaN" : "infinity"
          throw SQLError(.invalidParameterValue, "\(what)\(what == "step size" ? "" : " value") cannot be \(problem)")
        }
      }
      return FunctionRows(
        series:
          try Series(from: values[0], to: values[1], step: .numeric(step), zero: .numeric(.zero)) {
            (value) throws(SQLError) in .numeric(try value.numeric().adding(step))
          })
    }
    let none = Datum.interval(Interval(months: 0, days: 0, microseconds: 0))
    rows("generate_series_timestamp") { (values, _, _) throws(SQLError) in
      let step = try values.argument(2).interval()
      return FunctionRows(
        series:
          try Series(from: values[0], to: values[1], step: values[2], zero: none) { (value) throws(SQLError) in
            .timestamp(try DateTime.add(step, to: try value.timestamp()))
          })
    }
    rows("generate_series_timestamptz", "generate_series_timestamptz_at_zone") {
      (values, _, context) throws(SQLError) in
      let step = try values.argument(2).interval()
      let zone = values.count > 3 ? try TimeZoneRule(argument: try values[3].string()) : context.settings.timeZone
      return FunctionRows(
        series:
          try Series(from: values[0], to: values[1], step: values[2], zero: none) { (value) throws(SQLError) in
            .timestampTZ(try DateTime.add(step, toInstant: try value.timestampTZ(), zone: zone))
          })
    }
  }

  private mutating func defineJSONRows() {
    for type in ["json", "jsonb"] {
      for (ending, isPlain) in [("", false), ("_text", true)] {
        let (ofArrays, ofObjects) = ("\(type)_array_elements\(ending)", "\(type)_each\(ending)")
        rows(Routine(name: ofArrays)) { (values, _, _) throws(SQLError) in
          FunctionRows(column: try elements(of: try values.argument(0), isPlain: isPlain, function: ofArrays))
        }
        rows(Routine(name: ofObjects)) { (values, _, _) throws(SQLError) in
          FunctionRows(try members(of: try values.argument(0), isPlain: isPlain, function: ofObjects), width: 2)
        }
      }
      let name = "\(type)_object_keys"
      rows(Routine(name: name)) { (values, _, _) throws(SQLError) in
        if case .jsonb(let document) = try values.argument(0), document.root.kind == .object {
          var names = try ValueList(capacity: document.root.count)
          for name in document.root.names { try names.append(Datum(plain: name)) }
          return FunctionRows(column: names.values)
        }
        let all = try members(of: values[0], isPlain: false, function: name)
        return FunctionRows(column: stride(from: 0, to: all.count, by: 2).map { all[$0] })
      }
    }
  }
}

/// `json` keeps its parts as they are written.
/// - Parameter isPlain: they come as `->>` gives them.
private func elements(of value: Datum, isPlain: Bool, function: String) throws(SQLError) -> [Datum] {
  if case .jsonb(let document) = value {
    guard document.root.kind == .array else {
      let kind = document.root.kind == .object ? "an object" : "a scalar"
      throw SQLError(.invalidParameterValue, "cannot extract elements from \(kind)")
    }
    var elements = try ValueList(capacity: document.root.count)
    for element in document.root.values { try elements.append(isPlain ? Datum(plain: element) : Datum(element)) }
    return elements.values
  }
  var elements = ValueList()
  let isArray = try JSONText.forEachElement(of: try value.jsonText()) { text throws(SQLError) in
    try elements.append(isPlain ? try plainText(.json(text)) : .json(text))
  }
  guard isArray else {
    let kind = JSONText.typeName(of: try value.jsonText()) == "object" ? "non-array" : "scalar"
    throw SQLError(.invalidParameterValue, "cannot call \(function) on a \(kind)")
  }
  return elements.values
}

/// Names and values in turn.
private func members(of value: Datum, isPlain: Bool, function: String) throws(SQLError) -> [Datum] {
  if case .jsonb(let document) = value, case let root = document.root, root.kind == .object {
    var all = try ValueList(capacity: 2 * root.count)
    var (names, values) = (root.names, root.values)
    while let name = names.next(), let value = values.next() {
      try all.append(Datum(plain: name))
      try all.append(isPlain ? Datum(plain: value) : Datum(value))
    }
    return all.values
  }
  var all = ValueList()
  let isObject = try JSONText.forEachMember(of: try value.jsonText()) { name, text throws(SQLError) in
    try all.append(.text(name))
    try all.append(isPlain ? try plainText(.json(text)) : .json(text))
  }
  guard isObject else {
    let isArray = JSONText.typeName(of: try value.jsonText()) == "array"
    let kind = !function.hasSuffix("keys") ? "a non-object" : isArray ? "an array" : "a scalar"
    throw SQLError(.invalidParameterValue, "cannot call \(function) on \(kind)")
  }
  return all.values
}
