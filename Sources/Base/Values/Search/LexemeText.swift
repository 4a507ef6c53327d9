// What the text and binary forms of `tsvector` and `tsquery` have in common.

extension TextCursor {
  /// A lexeme in quotes, or one without that ends at a space or a mark. Nil where it is empty or unfinished.
  mutating func takeLexeme(endingAt marks: String) -> [UInt8]? {
    var word: [UInt8] = []
    let isQuoted = take("'")
    while let byte = rest.first {
      if !isQuoted, byte.isASCIISpace || !word.isEmpty && marks.utf8.contains(byte) { break }
      if isQuoted, take("'") {
        guard next == "'" else { return word.isEmpty ? nil : word }
      } else {
        _ = take("\\")
      }
      guard let taken = rest.first else { return nil }
      word.append(taken)
      skip()
    }
    return isQuoted || word.isEmpty ? nil : word
  }

  mutating func takeBigEndian(_ count: Int) throws(SQLError) -> Int {
    guard rest.count >= count else { throw .badBinarySearchValue }
    var value = 0
    for index in rest.startIndex..<rest.startIndex + count { value = value << 8 | Int(rest[index]) }
    skip(count)
    return value
  }

  /// Some bytes, and the zero behind them.
  mutating func takeTerminated() throws(SQLError) -> ArraySlice<UInt8> {
    let word = take { $0 != 0 }
    guard take("\0"), !word.isEmpty else { throw .badBinarySearchValue }
    return word
  }
}

extension [UInt8] {
  mutating func appendQuoted(lexeme: ArraySlice<UInt8>) {
    append(UInt8(ascii: "'"))
    for byte in lexeme {
      if byte == UInt8(ascii: "'") || byte == UInt8(ascii: "\\") { append(byte) }
      append(byte)
    }
    append(UInt8(ascii: "'"))
  }
}

extension SQLError {
  static let badBinarySearchValue = SQLError(.invalidBinaryRepresentation, "incorrect binary data format")
}
