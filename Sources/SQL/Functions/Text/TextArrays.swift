import Expressions
import Values

// Texts to arrays and back.

extension FunctionLibrary {
  mutating func defineTextArrays() {
    typed("array_to_text", "array_to_text_null") { (values, types, context) throws(SQLError) in
      let (array, separator) = (try values.argument(0), try values.argument(1))
      if array.isNull || separator.isNull { return .null }
      let null = values.count > 2 && !values[2].isNull ? try values[2].string() : nil
      let value = try array.array()
      let text = try joined(value.elements, separator: try separator.string()) {
        (element) throws(SQLError) -> String? in
        element.isNull ? null : try outputText(element, SQLType(value.elementType), context)
      }
      return .text(text)
    }
    general("text_to_array", "text_to_array_null") { (arguments, _) throws(SQLError) in
      try splitText(arguments).map { .array(ArrayValue($0, of: .text)) } ?? .null
    }
    general("regexp_match_no_flags", "regexp_match") { (arguments, context) throws(SQLError) in
      let pattern = try searchPattern(arguments, flags: 2, function: "regexp_match", context.letters)
      let text = try arguments.argument(0).string().scalars
      guard let match = try pattern.firstMatch(in: text) else { return .null }
      return .array(try captures(match, pattern, text))
    }
    general("regexp_split_to_array_no_flags", "regexp_split_to_array") { (arguments, context) throws(SQLError) in
      .array(ArrayValue(try splitByPattern(arguments, function: "regexp_split_to_array", context.letters), of: .text))
    }
  }
}

/// `string_to_array` and `string_to_table`: nil for NULL. Without a delimiter each character is a part.
func splitText(_ arguments: [Datum]) throws(SQLError) -> [Datum]? {
  if try arguments.argument(0).isNull { return nil }
  let text = try arguments[0].string().scalars
  let null = arguments.count > 2 && !arguments[2].isNull ? try arguments[2].string().scalars : nil
  func part(_ scalars: Scalars) -> Datum { scalars == null ? .null : .text(String(scalars: scalars)) }
  if text.isEmpty { return [] }
  guard !(try arguments.argument(1).isNull) else {
    var parts = try ValueList(capacity: text.count)
    for scalar in text { try parts.append(part([scalar])) }
    return parts.values
  }
  let delimiter = try arguments[1].string().scalars
  if delimiter.isEmpty { return [part(text)] }
  let needle = Needle(delimiter)
  var (parts, start) = (ValueList(), 0)
  while let match = needle.first(in: text, from: start) {
    try parts.append(part(Array(text[start..<match])))
    start = match + delimiter.count
  }
  try parts.append(part(Array(text[start...])))
  return parts.values
}

/// What the groups of a pattern matched; the whole match where it has none.
func captures(_ match: PatternMatch, _ pattern: Pattern, _ text: Scalars) throws(SQLError) -> ArrayValue {
  guard pattern.captureCount > 0 else { return ArrayValue([.text(String(scalars: text[match.range]))], of: .text) }
  var groups = try ValueList(capacity: pattern.captureCount)
  for group in 1...pattern.captureCount {
    try groups.append(match.group(group).map { .text(String(scalars: text[$0])) } ?? .null)
  }
  return ArrayValue(groups.values, of: .text)
}

/// The texts between the matches; empty matches at the ends, and right behind another match, do not count.
func splitByPattern(_ arguments: [Datum], function: String, _ letters: Letters) throws(SQLError) -> [Datum] {
  let pattern = try searchPattern(arguments, flags: 2, function: function, letters)
  let text = try arguments.argument(0).string().scalars
  var (parts, start) = (ValueList(), 0)
  try forEachMatch(of: pattern, in: text, from: 0) { match throws(SQLError) in
    if match.range.isEmpty, match.range.lowerBound == start || match.range.lowerBound >= text.count { return }
    try parts.append(.text(String(scalars: text[start..<match.range.lowerBound])))
    start = match.range.upperBound
  }
  try parts.append(.text(String(scalars: text[start...])))
  return parts.values
}
