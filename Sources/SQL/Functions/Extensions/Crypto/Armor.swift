import Values

/// OpenPGP's text form of a message or a key (RFC 4880, 6.2).
enum Armor {
  private static let corrupt = SQLError.crypto("Corrupt ascii-armor")
  private static let newline = UInt8(ascii: "\n")
  private static let carriageReturn = UInt8(ascii: "\r")

  /// - Parameter headers: whole lines.
  static func encode(_ bytes: [UInt8], headers: String) -> String {
    let body = bytes.isEmpty ? "" : encodeBase64(bytes) + "\n"
    return
      "-----BEGIN PGP MESSAGE-----\n\(headers)\n\(body)=\(encodeBase64(checksum(bytes)))\n-----END PGP MESSAGE-----\n"
  }

  static func decode(_ text: [UInt8]) throws(SQLError) -> [UInt8] {
    let start = try line("-----BEGIN", in: text[...]).upperBound
    var rest = text[start..<(try line("-----END", in: text[start...]).lowerBound)]
    // An empty line ends the headers.
    while let first = rest.first, first != newline, first != carriageReturn {
      rest = rest.drop { $0 != newline }.dropFirst()
    }
    guard let mark = rest.lastIndex(of: UInt8(ascii: "=")),
      let bytes = try? decodeBase64(String(decoding: rest[..<mark].dropLast(), as: UTF8.self)),
      let sum = try? decodeBase64(String(decoding: rest[mark...].dropFirst().prefix(4), as: UTF8.self)),
      sum == checksum(bytes)
    else { throw corrupt }
    return bytes
  }

  /// The first line that begins with a mark, with its line break. It must end in five dashes.
  private static func line(_ mark: String, in text: ArraySlice<UInt8>) throws(SQLError) -> Range<Int> {
    var line = text
    while !line.isEmpty, !line.starts(with: mark.utf8) { line = line.drop { $0 != newline }.dropFirst() }
    let dashes = line.dropFirst(mark.utf8.count).drop { $0 != UInt8(ascii: "-") && $0 >= UInt8(ascii: " ") }
    var rest = dashes.dropFirst(5)
    guard dashes.starts(with: "-----".utf8), [nil, newline, carriageReturn].contains(rest.first) else { throw corrupt }
    if rest.first == carriageReturn { rest.removeFirst() }
    if rest.first == newline { rest.removeFirst() }
    return line.startIndex..<rest.startIndex
  }

  /// CRC-24.
  private static func checksum(_ bytes: [UInt8]) -> [UInt8] {
    var sum = 0xb704ce
    for byte in bytes {
      sum ^= Int(byte) << 16
      for _ in 0..<8 { sum = sum & 0x800000 == 0 ? sum << 1 : (sum << 1) ^ 0x1864cfb }
    }
    return bigEndianBytes(sum, count: 3)
  }
}
