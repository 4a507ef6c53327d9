import Glibc

/// A character set that a client may speak, under PostgreSQL's name for it. Apus itself keeps all text as UTF-8.
package struct ClientEncoding: Hashable, Sendable {
  /// A character that the other encoding lacks.
  package struct Untranslatable: Error, Hashable {
    package var bytes: [UInt8]
    package var source: ClientEncoding
    package var target: ClientEncoding
    /// Whether the bytes are no character of their own encoding.
    package var isInvalid = false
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
    ["eucjis2004", "johab", "muleinternal", "shiftjis2004"].contains(key(name))
  }

  package var name: String { Self.known[index].name }

  /// False for UTF8, and for SQL_ASCII, which stands for no conversion.
  package var converts: Bool { index > 1 }

  package func toUTF8(_ bytes: some Collection<UInt8>) throws(Untranslatable) -> [UInt8] {
    guard converts else { return Array(bytes) }
    if isMultibyte {
      let (converted, rest) = try beginningToUTF8(Array(bytes))
      guard rest.isEmpty else { throw Untranslatable(bytes: rest, source: self, target: .utf8, isInvalid: true) }
      return converted
    }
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

  /// For a piece of a stream, which may end inside of a character.
  /// - Returns: also the bytes of that character.
  package func beginningToUTF8(_ bytes: [UInt8]) throws(Untranslatable) -> (converted: [UInt8], rest: [UInt8]) {
    guard isMultibyte else { return (try toUTF8(bytes), []) }
    let outcome = IconvRun(bytes, from: Self.known[index].iconvName, to: "UTF-8")
    guard outcome.rest.isEmpty || outcome.endsInCharacter else {
      throw Untranslatable(bytes: Array(outcome.rest.prefix(2)), source: self, target: .utf8, isInvalid: true)
    }
    return (outcome.converted, Array(outcome.rest))
  }

  /// - Parameter bytes: valid UTF-8.
  package func fromUTF8(_ bytes: some Collection<UInt8>) throws(Untranslatable) -> [UInt8] {
    guard converts else { return Array(bytes) }
    if isMultibyte {
      let outcome = IconvRun(Array(bytes), from: "UTF-8", to: Self.known[index].iconvName)
      guard let lacking = String(decoding: outcome.rest.prefix(4), as: UTF8.self).unicodeScalars.first else {
        return outcome.converted
      }
      throw Untranslatable(bytes: Array(lacking.utf8), source: .utf8, target: self)
    }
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
    (try? fromUTF8(text.utf8)) ?? text.unicodeScalars.flatMap { (try? fromUTF8($0.utf8)) ?? [UInt8(ascii: "?")] }
  }

  /// For display: bytes that mean nothing become U+FFFD.
  package func text(showing bytes: some Collection<UInt8>) -> String {
    guard converts, let converted = try? toUTF8(bytes) else { return String(decoding: bytes, as: UTF8.self) }
    return String(decoding: converted, as: UTF8.self)
  }

  private var isMultibyte: Bool { index >= Self.tables.count }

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

  private static let known = singleByte + multibyte

  /// In some of these a later byte of a character may look like ASCII, so text is converted before it is parsed.
  private static let multibyte = [
    Definition("SJIS", "CP932", "mskanji", "shiftjis", "win932", "windows932"), Definition("EUC_JP", "EUC-JP-MS"),
    Definition("GBK", "GBK", "win936", "windows936"), Definition("GB18030", "GB18030"), Definition("EUC_CN", "EUC-CN"),
    Definition("BIG5", "BIG5", "win950", "windows950"), Definition("EUC_TW", "EUC-TW"), Definition("EUC_KR", "EUC-KR"),
    Definition("UHC", "CP949", "win949", "windows949"),
  ]

  private static let singleByte: [Definition] = {
    var all = [Definition("UTF8", "UTF-8", "unicode"), Definition("SQL_ASCII", "ASCII")]
    for (index, part) in [1, 2, 3, 4, 9, 10, 13, 14, 15, 16].enumerated() {
      all.append(Definition("LATIN\(index + 1)", "ISO-8859-\(part)", "iso8859\(part)"))
    }
    for part in 5...8 { all.append(Definition("ISO_8859_\(part)", "ISO-8859-\(part)")) }
    for page in [866, 874] + Array(1250...1258) { all.append(Definition("WIN\(page)", "CP\(page)", "windows\(page)")) }
    return all + [Definition("KOI8R", "KOI8-R", "koi8"), Definition("KOI8U", "KOI8-U")]
  }()

  private static let tables = singleByte.map { UpperHalf($0.iconvName) }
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
