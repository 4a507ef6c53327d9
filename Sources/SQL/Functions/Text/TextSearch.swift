import Expressions
import Values

extension FunctionLibrary {
  mutating func defineTextSearch() {
    for kind in [Matching.Kind.like, .regularExpression] {
      for ignoresCase in [false, true] {
        for isNegated in [false, true] {
          let matching = Matching(kind: kind, ignoresCase: ignoresCase, isNegated: isNegated) {
            (pattern, letters) throws(SQLError) in try matcher(pattern, kind, ignoresCase: ignoresCase, letters)
          }
          let ending = kind == .like ? (isNegated ? "nlike" : "like") : (isNegated ? "regexne" : "regexeq")
          for type in ["text", "name"] {
            define(Routine(name: "\(type)\(ignoresCase ? "ic" : "")\(ending)"), .matching(matching))
          }
        }
      }
    }
    for (routine, isNegated) in [("bytealike", false), ("byteanlike", true)] as [(Routine, Bool)] {
      binary(routine) { (a, b) throws(SQLError) -> Datum in
        .bool(try LikePattern(try b.byteArray(), isBinary: true).matches(try a.byteArray()) != isNegated)
      }
    }
    binary("like_escape") { (a, b) throws(SQLError) -> Datum in
      .text(try likePattern(try a.string(), escape: try b.string()))
    }
    binary("similar_to_escape_2") { (a, b) throws(SQLError) -> Datum in
      .text(try similarPattern(try a.string(), escape: try b.string()))
    }
    unary("similar_to_escape_1") { (a) throws(SQLError) -> Datum in
      .text(try similarPattern(try a.string(), escape: "\\"))
    }
    defineRegularExpressionFunctions()
  }

  private mutating func defineRegularExpressionFunctions() {
    general("textregexsubstr") { (arguments, context) throws(SQLError) -> Datum in
      try substring(
        of: try arguments.argument(0).string(), matching: try arguments.argument(1).string(), context.letters)
    }
    // `substring(text SIMILAR pattern ESCAPE escape)`.
    general(2074) { (arguments, context) throws(SQLError) -> Datum in
      let pattern = try similarPattern(try arguments.argument(1).string(), escape: try arguments.argument(2).string())
      return try substring(of: try arguments[0].string(), matching: pattern, context.letters)
    }
    general("textregexreplace_noopt", "textregexreplace") { (arguments, context) throws(SQLError) -> Datum in
      let flags = arguments.count > 3 ? try arguments[3].string() : ""
      return .text(try replaceMatches(arguments, flags: flags, which: flags.isGlobalFlag ? 0 : 1, context.letters))
    }
    general(
      "textregexreplace_extended_no_n", "textregexreplace_extended_no_flags", "textregexreplace_extended"
    ) { (arguments, context) throws(SQLError) -> Datum in
      let start = try arguments.count(3, "start", from: 1)
      let which = arguments.count > 4 ? try arguments.count(4, "n", from: 0) : 1
      let flags = arguments.count > 5 ? try arguments[5].string() : ""
      return .text(try replaceMatches(arguments, flags: flags, from: start - 1, which: which, context.letters))
    }
    general("regexp_like_no_flags", "regexp_like") { (arguments, context) throws(SQLError) -> Datum in
      let pattern = try searchPattern(arguments, flags: 2, function: "regexp_like", context.letters)
      return .bool(try pattern.matches(try arguments.argument(0).string().scalars))
    }
    general("regexp_count_no_start", "regexp_count_no_flags", "regexp_count") {
      (arguments, context) throws(SQLError) -> Datum in
      let pattern = try searchPattern(arguments, flags: 3, function: "regexp_count", context.letters)
      let text = try arguments.argument(0).string().scalars
      let start = arguments.count > 2 ? try arguments[2].int4() : 1
      if start <= 0 { throw SQLError(.invalidParameterValue, "invalid value for parameter \"start\": \(start)") }
      var count = 0
      try forEachMatch(of: pattern, in: text, from: start - 1) { _ in count += 1 }
      return .int4(Int32(clamping: count))
    }
    general(
      "regexp_substr_no_start", "regexp_substr_no_n", "regexp_substr_no_flags", "regexp_substr_no_subexpr",
      "regexp_substr"
    ) { (arguments, context) throws(SQLError) -> Datum in
      let range = try wantedMatch(arguments, flags: 4, group: 5, function: "regexp_substr", context.letters)
      return try range.map { (range) throws(SQLError) in
        .text(String(scalars: try arguments[0].string().scalars[range]))
      } ?? .null
    }
    general(
      "regexp_instr_no_start", "regexp_instr_no_n", "regexp_instr_no_endoption", "regexp_instr_no_flags",
      "regexp_instr_no_subexpr", "regexp_instr"
    ) { (arguments, context) throws(SQLError) -> Datum in
      let end = arguments.count > 4 ? try arguments[4].int4() : 0
      guard end == 0 || end == 1 else { throw .invalidParameter("endoption", end) }
      guard let range = try wantedMatch(arguments, flags: 5, group: 6, function: "regexp_instr", context.letters) else {
        return .int4(0)
      }
      return .int4(Int32(clamping: (end == 0 ? range.lowerBound : range.upperBound) + 1))
    }
  }
}

/// What the first group matches, or the whole pattern if it has none.
private func substring(of text: String, matching pattern: String, _ letters: Letters) throws(SQLError) -> Datum {
  let (pattern, text) = (try Pattern(pattern, options: Pattern.Options(letters: letters)), text.scalars)
  let range = try pattern.firstMatch(in: text)?.group(min(pattern.captureCount, 1))
  return range.map { .text(String(scalars: text[$0])) } ?? .null
}

extension String {
  /// Whether these flags ask for all matches.
  var isGlobalFlag: Bool { utf8.contains(UInt8(ascii: "g")) }
}

extension SQLError {
  fileprivate static func invalidParameter(_ name: String, _ value: Int) -> SQLError {
    SQLError(.invalidParameterValue, "invalid value for parameter \"\(name)\": \(value)")
  }
}

extension [Datum] {
  /// An argument that counts from a least value.
  fileprivate func count(_ index: Int, _ name: String, from least: Int) throws(SQLError) -> Int {
    let value = try argument(index).int4()
    guard value >= least else { throw .invalidParameter(name, value) }
    return value
  }
}

/// What `regexp_substr` and `regexp_instr` look for: text, pattern, start, number of the match, then flags and group at their places.
private func wantedMatch(
  _ arguments: [Datum], flags: Int, group: Int, function: String, _ letters: Letters
) throws(SQLError) -> Range<Int>? {
  let start = arguments.count > 2 ? try arguments.count(2, "start", from: 1) : 1
  var left = arguments.count > 3 ? try arguments.count(3, "n", from: 1) : 1
  let number = arguments.count > group ? try arguments.count(group, "subexpr", from: 0) : 0
  let pattern = try searchPattern(arguments, flags: flags, function: function, letters)
  let text = try arguments.argument(0).string().scalars
  var matches = PatternMatches(of: pattern, in: text, from: start - 1)
  while let match = try matches.next() {
    left -= 1
    // The whole match is the first group of a pattern without any.
    if left == 0 { return match.group(number == 1 && pattern.captureCount == 0 ? 0 : number) }
  }
  return nil
}

func searchPattern(_ arguments: [Datum], flags index: Int, function: String, _ letters: Letters) throws(SQLError)
  -> Pattern
{
  var options = Pattern.Options(letters: letters)
  if arguments.count > index {
    let flags = try arguments[index].string()
    if flags.isGlobalFlag {
      throw SQLError(.invalidParameterValue, "\(function)() does not support the \"global\" option")
    }
    try options.read(flags)
  }
  return try Pattern(try arguments.argument(1).string(), options: options)
}

/// Runs over the matches one after the other; an empty one moves on by a character.
func forEachMatch(
  of pattern: Pattern, in text: Scalars, from start: Int, _ body: (PatternMatch) throws(SQLError) -> Void
) throws(SQLError) {
  var matches = PatternMatches(of: pattern, in: text, from: start)
  while let match = try matches.next() { try body(match) }
}

/// `regexp_replace`: `\1` to `\9` and `\&` in the replacement stand for what matched.
/// - Parameter which: the number of the match, or 0 for all.
private func replaceMatches(
  _ arguments: [Datum], flags: String, from start: Int = 0, which: Int, _ letters: Letters
) throws(SQLError) -> String {
  var options = Pattern.Options(letters: letters)
  try options.read(flags)
  let pattern = try Pattern(try arguments.argument(1).string(), options: options)
  let text = try arguments.argument(0).string().scalars
  let replacement = try arguments.argument(2).string().scalars
  var (result, copied) = (Scalars(), 0)
  var claim = MemoryClaim()
  defer { claim.end() }

  func substitute(_ match: PatternMatch) throws(SQLError) {
    result += text[copied..<match.range.lowerBound]
    var index = 0
    while index < replacement.count {
      let scalar = replacement[index]
      index += 1
      guard scalar == "\\", index < replacement.count else {
        result.append(scalar)
        continue
      }
      switch replacement[index] {
      case "&": result += text[match.range]
      case "1"..."9":
        if let range = match.group(Int(replacement[index].value - 48)) { result += text[range] }
      case "\\": result.append("\\")
      case let other: result += [scalar, other]
      }
      try claim.cover(result: result.count, factor: growingScalarsFactor)
      index += 1
    }
    copied = match.range.upperBound
    try claim.cover(result: result.count, factor: growingScalarsFactor)
  }

  var matches = PatternMatches(of: pattern, in: text, from: start)
  var number = 0
  while let match = try matches.next() {
    number += 1
    if which == 0 || number == which { try substitute(match) }
    if number == which { break }
  }
  result += text[copied...]
  return String(scalars: result)
}

/// The pattern of `LIKE … ESCAPE`, with the backslash as its escape character.
/// - Throws: 22025 for an escape of several characters.
private func likePattern(_ pattern: String, escape: String) throws(SQLError) -> String {
  let scalars = escape.scalars
  guard scalars.count <= 1 else {
    throw SQLError("22025", "invalid escape string", hint: "Escape string must be empty or one character.")
  }
  var result = Scalars()
  var isQuoted = false
  for scalar in pattern.unicodeScalars {
    if scalar == scalars.first && !isQuoted {
      isQuoted = true
      result.append("\\")
      continue
    }
    if scalar == "\\" && !isQuoted { result.append("\\") }
    result.append(scalar)
    isQuoted = false
  }
  return String(scalars: result)
}

/// - Throws: 2201B for a bad pattern.
private func matcher(_ text: String, _ kind: Matching.Kind, ignoresCase: Bool, _ letters: Letters) throws(SQLError)
  -> Matching.Matcher
{
  switch kind {
  case .like:
    guard ignoresCase else { return .like(LikePattern(Array(text.utf8))) }
    let pattern = LikePattern(Array(lowercase(text, letters).utf8))
    return .other { (text) throws(SQLError) in try pattern.matches(lowercase(text, letters)) }
  case .regularExpression:
    let pattern = try Pattern(text, options: Pattern.Options(ignoresCase: ignoresCase, letters: letters))
    return .other { (text) throws(SQLError) in try pattern.matches(text.scalars) }
  }
}
