import Expressions
import Values

/// The options of `ts_headline` (PostgreSQL manual, 12.3.4).
struct HeadlineOptions {
  var (wordsMin, wordsMax, shortWord, fragmentsMax) = (15, 35, 3, 0)
  var highlightsAll = false
  var (start, stop, delimiter) = ("<b>", "</b>", " ... ")

  /// - Parameter text: `name=value`, with commas or spaces between them.
  init(_ text: String) throws(SQLError) {
    func separates(_ byte: UInt8) -> Bool { byte <= UInt8(ascii: " ") || byte == UInt8(ascii: ",") }
    let malformed = SQLError(.syntaxError, "invalid parameter list format: \"\(text)\"")
    var cursor = TextCursor(text)
    cursor.take(while: separates)
    while !cursor.isAtEnd {
      let name = Self.takeQuoted(&cursor) ?? cursor.take { !separates($0) && $0 != UInt8(ascii: "=") }
      cursor.skipSpaces()
      guard cursor.take("=") else { throw malformed }
      cursor.skipSpaces()
      if cursor.isAtEnd { throw malformed }
      let value = Self.takeQuoted(&cursor) ?? cursor.take { !separates($0) }
      try set(String(decoding: name, as: UTF8.self), String(decoding: value, as: UTF8.self))
      cursor.take(while: separates)
    }
    let rules: [(Bool, String)] = [
      (wordsMin < wordsMax, "MinWords should be less than MaxWords"), (wordsMin > 0, "MinWords should be positive"),
      (shortWord >= 0, "ShortWord should be >= 0"), (fragmentsMax >= 0, "MaxFragments should be >= 0"),
    ]
    if !highlightsAll, let broken = rules.first(where: { !$0.0 }) { throw SQLError(.invalidParameterValue, broken.1) }
  }

  private static func takeQuoted(_ cursor: inout TextCursor) -> ArraySlice<UInt8>? {
    guard let quote = cursor.next, quote == "\"" || quote == "'" else { return nil }
    var text: ArraySlice<UInt8> = []
    while cursor.take(quote) {
      text += cursor.take { Unicode.Scalar($0) != quote }
      cursor.skip()
      if cursor.next == quote { text.append(UInt8(ascii: quote)) }
    }
    return text
  }

  private mutating func set(_ name: String, _ value: String) throws(SQLError) {
    func number() throws(SQLError) -> Int { try TextFormat.parse(value, as: .int4, now: 0).int4() }
    guard value.utf8.count <= Int16.max else {
      throw SQLError(.invalidParameterValue, "value for \"\(name)\" is too long")
    }
    switch name.asciiLowercased {
    case "maxwords": wordsMax = try number()
    case "minwords": wordsMin = try number()
    case "shortword": shortWord = try number()
    case "maxfragments": fragmentsMax = try number()
    case "startsel": start = value
    case "stopsel": stop = value
    case "fragmentdelimiter": delimiter = value
    case "highlightall": highlightsAll = ["1", "on", "true", "t", "y", "yes"].contains(value.asciiLowercased)
    default: throw SQLError(.invalidParameterValue, "unrecognized headline parameter: \"\(name)\"")
    }
  }
}
