import Glibc

/// A character set that a client may speak, under PostgreSQL's name for it. Apus itself keeps all text as UTF-8.
package struct ClientEncoding: Hashable, Sendable {
  /// A character that the other encoding lacks.
  package struct Untranslatable: Error, Hashable {
    package var bytes: [UInt8]
    package var source: ClientEncoding
    package var target: ClientEncoding
  }

  /// Into `known`.
  private let index: Int

  package static let utf8 = ClientEncoding(index: 0)

  private init(index: Int) { self.index = index }

  /// Only the letters and digits of a name count, in any case. Nil where the encoding is unknown or not supported.
  package init?(named name: String) {
    let key = Self.key(name)
    guard let index = Self.known.firstIndex(where: { $0.keys.contains(key) }) else { return nil }
    self.index = index
  }

  /// Whether PostgreSQL has an encoding of this name that is not supported here.
  package static func isUnsupported(_ name: String) -> Bool {
    [
      "big5", "euccn", "eucjis2004", "eucjp", "euckr", "euctw", "gb18030", "gbk", "johab", "mskanji", "muleinternal",
      "shiftjis", "shiftjis2004", "sjis", "uhc", "win932", "win936", "win949", "win950", "windows932", "windows936",
      "windows949", "windows950",
    ].contains(key(name))
  }

  package var name: String { Self.known[index].name }

  /// False for UTF8, and for SQL_ASCII, which stands for no conversion.
  package var converts: Bool { index > 1 }

  package func toUTF8(_ bytes: some Collection<UInt8>) throws(Untranslatable) -> [UInt8] {
    guard converts else { return Array(bytes) }
    let characters = Self.tables[index].characters
    var result: [UInt8] = []
    result.reserveCapacity(bytes.count)
    for byte in bytes {
      if byte < 0x80 {
        result.append(byte)
      } else if let character = characters[Int(byte) - 0x80] {
        result += character.utf8
      } else {
        throw Untranslatable(bytes: [byte], source: self, target: .utf8)
      }
    }
    return result
  }

  /// - Parameter bytes: valid UTF-8.
  package func fromUTF8(_ bytes: some Collection<UInt8>) throws(Untranslatable) -> [UInt8] {
    guard converts else { return Array(bytes) }
    var result: [UInt8] = []
    for character in String(decoding: bytes, as: UTF8.self).unicodeScalars {
      guard let byte = byte(for: character) else {
        throw Untranslatable(bytes: Array(character.utf8), source: .utf8, target: self)
      }
      result.append(byte)
    }
    return result
  }

  /// For messages, which must go out in any case: a character that the encoding lacks becomes `?`.
  package func bytes(showing text: String) -> [UInt8] {
    converts ? text.unicodeScalars.map { byte(for: $0) ?? UInt8(ascii: "?") } : Array(text.utf8)
  }

  /// For display: bytes that mean nothing become U+FFFD.
  package func text(showing bytes: some Collection<UInt8>) -> String {
    guard converts, let converted = try? toUTF8(bytes) else { return String(decoding: bytes, as: UTF8.self) }
    return String(decoding: converted, as: UTF8.self)
  }

  private func byte(for character: Unicode.Scalar) -> UInt8? {
    character.isASCII ? UInt8(character.value) : Self.tables[index].bytes[character]
  }

  private static func key(_ name: String) -> String {
    let kept = name.lowercased().utf8.filter { (0x30...0x39).contains($0) || (0x61...0x7a).contains($0) }
    return String(decoding: kept, as: UTF8.self)
  }

  private struct Definition {
    var name: String
    var iconvName: String
    var keys: [String]

    init(_ name: String, _ iconvName: String, _ aliases: String...) {
      (self.name, self.iconvName) = (name, iconvName)
      keys = ([name] + aliases).map(ClientEncoding.key)
    }
  }

  private static let known: [Definition] = {
    var all = [Definition("UTF8", "UTF-8", "unicode"), Definition("SQL_ASCII", "ASCII")]
    for (index, part) in [1, 2, 3, 4, 9, 10, 13, 14, 15, 16].enumerated() {
      all.append(Definition("LATIN\(index + 1)", "ISO-8859-\(part)", "iso8859\(part)"))
    }
    for part in 5...8 { all.append(Definition("ISO_8859_\(part)", "ISO-8859-\(part)")) }
    for page in [866, 874] + Array(1250...1258) { all.append(Definition("WIN\(page)", "CP\(page)", "windows\(page)")) }
    return all + [Definition("KOI8R", "KOI8-R", "koi8"), Definition("KOI8U", "KOI8-U")]
  }()

  private static let tables = known.map { UpperHalf($0.iconvName) }
}

/// What the bytes from 0x80 on mean in an encoding with one byte for a character, as the C library knows it.
private struct UpperHalf {
  private(set) var characters = [Unicode.Scalar?](repeating: nil, count: 0x80)
  private(set) var bytes: [Unicode.Scalar: UInt8] = [:]

  init(_ iconvName: String) {
    let converter = iconv_open("WCHAR_T", iconvName)
    guard Int(bitPattern: converter) != -1 else { return }
    defer { iconv_close(converter) }
    for byte in UInt8(0x80)...0xff {
      guard let character = Self.convert(byte, converter) else { continue }
      characters[Int(byte) - 0x80] = character
      bytes[character] = byte
    }
  }

  private static func convert(_ byte: UInt8, _ converter: iconv_t?) -> Unicode.Scalar? {
    var (byte, code) = (CChar(truncatingIfNeeded: byte), UInt32(0))
    withUnsafeMutablePointer(to: &byte) { source in
      withUnsafeMutableBytes(of: &code) { target in
        var input: UnsafeMutablePointer<CChar>? = source
        var output = target.baseAddress?.assumingMemoryBound(to: CChar.self)
        var (inputLeft, outputLeft) = (1, target.count)
        _ = iconv(converter, &input, &inputLeft, &output, &outputLeft)
        // Some converters hold a letter back in case an accent follows.
        _ = iconv(converter, nil, nil, &output, &outputLeft)
      }
    }
    return code == 0 ? nil : Unicode.Scalar(code)
  }
}
