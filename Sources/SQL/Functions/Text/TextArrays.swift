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
      let texts = value.elements.compactMap { element in
        element.isNull ? null : outputText(element, SQLType(value.elementType), context)
      }
      return .text(try joined(texts, separator: try separator.string()))
    }
    general("text_to_array", "text_to_array_null") { (arguments, _) throws(SQLError) in
      try splitText(arguments).map { .array(ArrayValue($0, of: .text)) } ?? .null
    }
    general("regexp_match_no_flags", "regexp_match") { (arguments, context) throws(SQLError) in
      let pattern = try searchPattern(arguments, flags: 2, function: "regexp_match", context.letters)
      let text = try arguments.argument(0).string().scalars
      return try pattern.firstMatch(in: text).map { .array(captures($0, pattern, text)) } ?? .null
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
  guard !(try arguments.argument(1).isNull) else { return text.map { part([$0]) } }
  let delimiter = try arguments[1].string().scalars
  if delimiter.isEmpty { return [part(text)] }
  let needle = Needle(delimiter)
  var (parts, start) = ([Datum](), 0)
  while let match = needle.first(in: text, from: start) {
    parts.append(part(Array(text[start..<match])))
    start = match + delimiter.count
  }
  parts.append(part(Array(text[start...])))
  return parts
}

/// What the groups of a pattern matched; the whole match where it has none.
func captures(_ match: PatternMatch, _ pattern: Pattern, _ text: Scalars) -> ArrayValue {
  guard pattern.captureCount > 0 else { return ArrayValue([.text(String(scalars: text[match.range]))], of: .text) }
  let groups = (1...pattern.captureCount).map { group -> Datum in
    match.group(group).map { .text(String(scalars: text[$0])) } ?? .null
  }
  return ArrayValue(groups, of: .text)
}

/// The texts between the matches; empty matches at the ends, and right behind another match, do not count.
func splitByPattern(_ arguments: [Datum], function: String, _ letters: Letters) throws(SQLError) -> [Datum] {
  let pattern = try searchPattern(arguments, flags: 2, function: function, letters)
  let text = try arguments.argument(0).string().scalars
  var (parts, start) = ([Datum](), 0)
  try forEachMatch(of: pattern, in: text, from: 0) { match in
    if match.range.isEmpty, match.range.lowerBound == start || match.range.lowerBound >= text.count { return }
    parts.append(.text(String(scalars: text[start..<match.range.lowerBound])))
    start = match.range.upperBound
  }
  parts.append(.text(String(scalars: text[start...])))
  return parts
}
