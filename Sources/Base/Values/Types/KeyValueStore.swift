/// A value of `hstore`: texts by keys, each key once.
///
/// It is held in the binary format: the number of pairs, then each key and value behind its length, −1 for NULL. Shorter keys come
/// first, and those of one length in the order of their bytes. So equal values have equal bytes.
package struct KeyValueStore: Sendable {
  package typealias Pair = (key: String, value: String?)

  package let pairs: [Pair]

  /// Of pairs with the same key the first one stays.
  package init(_ given: [Pair]) {
    var pairs: [Pair] = []
    for pair in given.sorted(by: { Self.order($0.key, $1.key) < 0 })
    where pairs.last.map({ Self.order($0.key, pair.key) }) != 0 {
      pairs.append(pair)
    }
    self.pairs = pairs
  }

  private static func order(_ a: String, _ b: String) -> Int {
    a.utf8.count == b.utf8.count ? Datum.orderBytes(a, b) : a.utf8.count - b.utf8.count
  }

  package subscript(key: String) -> Pair? {
    var (low, high) = (0, pairs.count)
    while low < high {
      let middle = (low + high) / 2
      let order = Self.order(pairs[middle].key, key)
      if order == 0 { return pairs[middle] }
      if order < 0 { low = middle + 1 } else { high = middle }
    }
    return nil
  }

  // MARK: - Bytes

  package var held: [UInt8] {
    var bytes: [UInt8] = []
    bytes.appendBigEndian(Int32(clamping: pairs.count))
    for (key, value) in pairs {
      for text in [key, value] {
        bytes.appendBigEndian(Int32(clamping: text?.utf8.count ?? -1))
        bytes += (text ?? "").utf8
      }
    }
    return bytes
  }

  package init?(held: [UInt8]) {
    guard let pairs = try? Self.pairs(in: held) else { return nil }
    self.pairs = pairs
  }

  static func parse(binary bytes: [UInt8]) throws(SQLError) -> KeyValueStore { KeyValueStore(try pairs(in: bytes)) }

  private static func pairs(in bytes: [UInt8]) throws(SQLError) -> [Pair] {
    var rest = bytes[...]
    func take(_ count: Int) throws(SQLError) -> ArraySlice<UInt8> {
      guard (0...rest.count).contains(count) else {
        throw SQLError(.invalidBinaryRepresentation, "insufficient data left in message")
      }
      defer { rest = rest.dropFirst(count) }
      return rest.prefix(count)
    }
    func number() throws(SQLError) -> Int { Int(try take(4).reduce(Int32(0)) { $0 << 8 | Int32($1) }) }
    func text() throws(SQLError) -> String? {
      let count = try number()
      return count < 0 ? nil : try TextFormat.utf8Text(try take(count))
    }
    var pairs: [Pair] = []
    for _ in 0..<max(0, try number()) {
      guard let key = try text() else { throw nullKey }
      pairs.append((key, try text()))
    }
    guard rest.isEmpty else { throw SQLError(.invalidBinaryRepresentation, "incorrect binary data format") }
    return pairs
  }

  package static let nullKey = SQLError(SQLState(code: "22004"), "null value not allowed for hstore key")

  // MARK: - Text

  /// `"a"=>"1", "b"=>NULL`.
  var text: [UInt8] {
    func quoted(_ text: String) -> [UInt8] {
      var bytes = [UInt8(ascii: "\"")]
      for byte in text.utf8 {
        if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") { bytes.append(UInt8(ascii: "\\")) }
        bytes.append(byte)
      }
      return bytes + [UInt8(ascii: "\"")]
    }
    var bytes: [UInt8] = []
    for (key, value) in pairs {
      if !bytes.isEmpty { bytes += ", ".utf8 }
      bytes += quoted(key)
      bytes += "=>".utf8
      bytes += value.map(quoted) ?? Array("NULL".utf8)
    }
    return bytes
  }

  /// - Throws: 42601, as PostgreSQL does from version 16 on.
  static func parse(_ text: String) throws(SQLError) -> KeyValueStore {
    var cursor = TextCursor(text)
    func malformed() -> SQLError {
      let place = cursor.isAtEnd ? ": unexpected end of string" : " at position \(cursor.rest.startIndex)"
      return SQLError(.syntaxError, "syntax error in hstore\(place)")
    }
    /// A word without quotes ends before a blank or a mark, but has one character at least.
    func takeWord(until mark: Unicode.Scalar) throws(SQLError) -> (text: String, isQuoted: Bool) {
      let isQuoted = cursor.take("\"")
      var bytes: [UInt8] = []
      while isQuoted
        ? !cursor.take("\"") : bytes.isEmpty || !(cursor.isAtEnd || cursor.isAtSpace || cursor.next == mark)
      {
        _ = cursor.take("\\")
        guard let byte = cursor.rest.first else { throw malformed() }
        bytes.append(byte)
        cursor.skip()
      }
      return (String(decoding: bytes, as: UTF8.self), isQuoted)
    }
    var pairs: [Pair] = []
    cursor.skipSpaces()
    while !cursor.isAtEnd {
      guard cursor.next != "=" else { throw malformed() }
      let key = try takeWord(until: "=").text
      cursor.skipSpaces()
      guard cursor.take(word: "=>") else { throw malformed() }
      cursor.skipSpaces()
      let value = try takeWord(until: ",")
      pairs.append((key, !value.isQuoted && value.text.asciiLowercased == "null" ? nil : value.text))
      cursor.skipSpaces()
      guard cursor.isAtEnd || cursor.take(",") else { throw malformed() }
      cursor.skipSpaces()
    }
    return KeyValueStore(pairs)
  }
}
