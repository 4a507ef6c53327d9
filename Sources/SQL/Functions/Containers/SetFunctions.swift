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
      FunctionRows(try values.argument(0).array().elements.enumerated().map { [$1, .int4(Int32($0 + 1))] })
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
      var found: [Datum] = []
      if flags.isGlobalFlag {
        try forEachMatch(of: pattern, in: text, from: 0) { found.append(.array(captures($0, pattern, text))) }
      } else if let match = try pattern.firstMatch(in: text) {
        found = [.array(captures(match, pattern, text))]
      }
      return FunctionRows(column: found)
    }
    defineJSONRows()
  }

  private mutating func defineSeries() {
    for (name, width) in [("int4", IntegerWidth.four), ("int8", .eight)] {
      rows(Routine(name: "generate_series_\(name)"), Routine(name: "generate_series_step_\(name)")) {
        (values, _, _) throws(SQLError) in
        let step = values.count > 2 ? try values[2].integer() : 1
        return .series(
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
      return .series(
        try Series(from: values[0], to: values[1], step: .numeric(step), zero: .numeric(.zero)) {
          (value) throws(SQLError) in .numeric(try value.numeric().adding(step))
        })
    }
    let none = Datum.interval(Interval(months: 0, days: 0, microseconds: 0))
    rows("generate_series_timestamp") { (values, _, _) throws(SQLError) in
      let step = try values.argument(2).interval()
      return .series(
        try Series(from: values[0], to: values[1], step: values[2], zero: none) { (value) throws(SQLError) in
          .timestamp(try DateTime.add(step, to: try value.timestamp()))
        })
    }
    rows("generate_series_timestamptz") { (values, _, context) throws(SQLError) in
      let (step, zone) = (try values.argument(2).interval(), context.settings.timeZone)
      return .series(
        try Series(from: values[0], to: values[1], step: values[2], zero: none) { (value) throws(SQLError) in
          .timestampTZ(try DateTime.add(step, toInstant: try value.timestampTZ(), zone: zone))
        })
    }
  }

  private mutating func defineJSONRows() {
    for (name, type) in [("json", TypeKind.json), ("jsonb", .jsonb)] {
      rows(Routine(name: "\(name)_array_elements")) { (values, _, _) throws(SQLError) in
        FunctionRows(column: try elements(of: try values.argument(0), type, function: "\(name)_array_elements"))
      }
      rows(Routine(name: "\(name)_array_elements_text")) { (values, _, _) throws(SQLError) in
        var texts: [Datum] = []
        for element in try elements(of: try values.argument(0), type, function: "\(name)_array_elements_text") {
          texts.append(try plainText(element))
        }
        return FunctionRows(column: texts)
      }
      rows(Routine(name: "\(name)_object_keys")) { (values, _, _) throws(SQLError) in
        FunctionRows(
          column: try members(of: try values.argument(0), type, function: "\(name)_object_keys").map { $0[0] })
      }
      rows(Routine(name: "\(name)_each")) { (values, _, _) throws(SQLError) in
        FunctionRows(try members(of: try values.argument(0), type, function: "\(name)_each"))
      }
      rows(Routine(name: "\(name)_each_text")) { (values, _, _) throws(SQLError) in
        var rows = try members(of: try values.argument(0), type, function: "\(name)_each_text")
        for index in rows.indices { rows[index][1] = try plainText(rows[index][1]) }
        return FunctionRows(rows)
      }
    }
  }
}

/// `json` keeps its parts as they are written.
private func elements(of value: Datum, _ type: TypeKind, function: String) throws(SQLError) -> [Datum] {
  if type == .json, let elements = try JSONText.elements(of: try value.jsonText()) { return elements.map { .json($0) } }
  switch try JSONValue.parse(try value.jsonText()) {
  case .array(let elements): return elements.map { datum($0, type) }
  case .object:
    throw SQLError(
      .invalidParameterValue,
      type == .json ? "cannot call \(function) on a non-array" : "cannot extract elements from an object")
  default:
    throw SQLError(
      .invalidParameterValue,
      type == .json ? "cannot call \(function) on a scalar" : "cannot extract elements from a scalar")
  }
}

/// Names and values.
private func members(of value: Datum, _ type: TypeKind, function: String) throws(SQLError) -> [Row] {
  if type == .json, let members = try JSONText.members(of: try value.jsonText()) {
    return members.map { [.text($0.name), .json($0.value)] }
  }
  switch try JSONValue.parse(try value.jsonText()) {
  case .object(let members): return members.map { [.text($0.name), datum($0.value, type)] }
  case .array:
    throw SQLError(
      .invalidParameterValue, "cannot call \(function) on \(function.hasSuffix("keys") ? "an array" : "a non-object")")
  default:
    throw SQLError(
      .invalidParameterValue, "cannot call \(function) on \(function.hasSuffix("keys") ? "a scalar" : "a non-object")")
  }
}
