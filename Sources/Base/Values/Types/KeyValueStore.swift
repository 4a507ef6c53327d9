internal import Coding

/// A value of `hstore`: texts by keys, each key once.
///
/// It is held in the binary format: the number of pairs, then each key and value behind its length, −1 for NULL. Shorter keys come
/// first, and those of one length in the order of their bytes. So equal values have equal bytes.
package struct KeyValueStore: Sendable {
  package typealias Pair = (key: String, value: String?)

  /// Where the texts of a pair lie.
  private typealias Entry = (key: Range<Int>, value: Range<Int>?)

  package let held: [UInt8]
  private let entries: [Entry]

  /// Of pairs with the same key the first one stays.
  package init(_ given: [Pair]) {
    func order(_ a: String, _ b: String) -> Int {
      a.utf8.count == b.utf8.count ? Datum.orderBytes(a, b) : a.utf8.count - b.utf8.count
    }
    var pairs: [Pair] = []
    for pair in given.sorted(by: { order($0.key, $1.key) < 0 }) where pairs.last?.key != pair.key { pairs.append(pair) }
    var bytes: [UInt8] = []
    func append(_ text: String) -> Range<Int> {
      bytes.appendBigEndian(Int32(clamping: text.utf8.count))
      bytes += text.utf8
      return bytes.count - text.utf8.count..<bytes.count
    }
    bytes.appendBigEndian(Int32(clamping: pairs.count))
    entries = pairs.map { pair in
      let key = append(pair.key)
      if pair.value == nil { bytes.appendBigEndian(Int32(-1)) }
      return (key, pair.value.map(append))
    }
    held = bytes
  }

  package var pairs: [Pair] { entries.map(pair) }

  private func pair(_ entry: Entry) -> Pair { (text(entry.key), entry.value.map(text)) }

  private func text(_ range: Range<Int>) -> String { withBytes(range) { String(decoding: $0, as: UTF8.self) } }

  @inline(__always)
  private func withBytes<Result>(_ range: Range<Int>, _ read: (UnsafeBufferPointer<UInt8>) -> Result) -> Result {
    held.withUnsafeBufferPointer { read(UnsafeBufferPointer(rebasing: $0[range])) }
  }

  // MARK: - Search

  package subscript(key: String) -> Pair? {
    var key = key
    return key.withUTF8(entry).map { (key, $0.value.map(text)) }
  }

  /// `@>`.
  package func contains(_ other: KeyValueStore) -> Bool {
    other.entries.allSatisfy { wanted in
      guard let found = other.withBytes(wanted.key, entry) else { return false }
      guard let own = found.value, let value = wanted.value else { return found.value == nil && wanted.value == nil }
      return held[own] == other.held[value]
    }
  }

  private func entry(of key: UnsafeBufferPointer<UInt8>) -> Entry? {
    func order(of entry: Entry) -> Int { withBytes(entry.key) { JSONB.View.orderOfNames($0, key) } }
    let place = entries.partitionPoint { order(of: $0) < 0 }
    return place < entries.count && order(of: entries[place]) == 0 ? entries[place] : nil
  }

  // MARK: - Bytes

  /// It reads only the lengths.
  package init?(held: [UInt8]) {
    try? self.init(entriesIn: held)
  }

  static func parse(binary bytes: [UInt8]) throws(SQLError) -> KeyValueStore {
    let given = try KeyValueStore(entriesIn: bytes)
    for entry in given.entries {
      _ = try TextFormat.utf8Text(bytes[entry.key])
      if let value = entry.value { _ = try TextFormat.utf8Text(bytes[value]) }
    }
    return KeyValueStore(given.pairs)
  }

  private init(entriesIn bytes: [UInt8]) throws(SQLError) {
    var position = 0
    @inline(__always)
    func take(_ count: Int) throws(SQLError) -> Range<Int> {
      guard count <= bytes.count - position else { throw Self.truncated }
      position += count
      return position - count..<position
    }
    @inline(__always)
    func number() throws(SQLError) -> Int {
      let start = try take(4).lowerBound
      return Int(Int32(bigEndian: bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: start, as: Int32.self) }))
    }
    let count = max(0, try number())
    var entries: [Entry] = []
    entries.reserveCapacity(min(count, bytes.count / 8))
    for _ in 0..<count {
      guard case let keyCount = try number(), keyCount >= 0 else { throw Self.nullKey }
      let (key, valueCount) = (try take(keyCount), try number())
      entries.append((key, valueCount < 0 ? nil : try take(valueCount)))
    }
    guard position == bytes.count else { throw SQLError(.invalidBinaryRepresentation, "incorrect binary data format") }
    (held, self.entries) = (bytes, entries)
  }

  private static let truncated = SQLError(.invalidBinaryRepresentation, "insufficient data left in message")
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
