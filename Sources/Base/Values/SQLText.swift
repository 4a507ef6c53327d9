/// Quotes text for SQL. It works on bytes: to Swift, a quote with a combining mark behind it is another `Character`.
package enum SQLText {
  /// A string constant, as read with `standard_conforming_strings`.
  package static func literal(_ text: String) -> String { enclosed(text, in: UInt8(ascii: "'")) }

  /// A name, in quotes where it needs them.
  package static func identifier(_ name: String) -> String {
    let isPlain =
      name.utf8.first.map { !$0.isASCIIDigit } ?? false
      && name.utf8.allSatisfy { (0x61...0x7a).contains($0) || $0.isASCIIDigit || $0 == UInt8(ascii: "_") }
    return isPlain && !keywords.contains(name) ? name : quotedIdentifier(name)
  }

  package static func quotedIdentifier(_ name: String) -> String { enclosed(name, in: UInt8(ascii: "\"")) }

  /// A string constant between dollar signs, with a tag that does not end it early.
  package static func dollarQuoted(_ text: String, tag: String) -> String {
    var opening = "$" + tag
    while text.utf8.firstRange(of: opening.utf8) != nil { opening += "x" }
    return "\(opening)$\(text)\(opening)$"
  }

  /// What a string constant or a quoted name holds.
  /// - Parameter quoted: with its quotes.
  package static func unquoted(_ quoted: some Collection<UInt8>) -> String {
    var bytes: [UInt8] = []
    var isSecondQuote = false
    for byte in quoted.dropFirst().dropLast() {
      if !isSecondQuote { bytes.append(byte) }
      isSecondQuote = byte == quoted.first && !isSecondQuote
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The names of a list such as `public."T"` or `a, "B c"`. Those without quotes are folded to lower case.
  /// - Returns: nil for what is no such list.
  package static func names(in text: String, separator: Unicode.Scalar) -> [String]? {
    let (quote, separator) = (UInt8(ascii: "\""), UInt8(ascii: separator))
    var rest = ArraySlice(text.utf8).drop(while: \.isASCIISpace)
    var names: [String] = []
    while !rest.isEmpty {
      var isInside = false
      let name = rest.prefix { byte in
        if byte == quote, rest.first == quote { isInside.toggle() }
        return isInside || (rest.first == quote ? byte == quote : byte != separator && !byte.isASCIISpace)
      }
      guard !isInside, !name.isEmpty else { return nil }
      names.append(name.first == quote ? unquoted(name) : String(decoding: name.map(\.asciiLowercased), as: UTF8.self))
      rest = rest[name.endIndex...].drop(while: \.isASCIISpace)
      guard let next = rest.popFirst() else { break }
      rest = rest.drop(while: \.isASCIISpace)
      guard next == separator, !rest.isEmpty else { return nil }
    }
    return names
  }

  private static func enclosed(_ text: String, in quote: UInt8) -> String {
    var bytes = [quote]
    for byte in text.utf8 {
      if byte == quote { bytes.append(quote) }
      bytes.append(byte)
    }
    bytes.append(quote)
    return String(decoding: bytes, as: UTF8.self)
  }

  /// The words that are no names everywhere.
  private static let keywords = Set(
    CatalogTable.keywords.rows { row -> String? in
      let word = row.text()
      return row.character() == "U" ? nil : word
    }.compactMap { $0 })
}
