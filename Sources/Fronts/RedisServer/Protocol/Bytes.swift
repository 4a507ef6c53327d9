typealias Bytes = [UInt8]

extension [UInt8] {
  init(text: String) { self.init(text.utf8) }

  init(decimal number: some BinaryInteger) { self.init(String(number).utf8) }

  var text: String { String(decoding: self, as: UTF8.self) }

  /// As it stands in an error message.
  var quoted: String { String(decoding: prefix(128).prefix { $0 != 0 }, as: UTF8.self) }

  /// With ASCII letters in lower case, for looking up a command or an option.
  var keyword: String {
    if count > 64 { return "" }
    return String(unsafeUninitializedCapacity: count) { letters in
      for place in indices { letters[place] = Self.lowercased(self[place]) }
      return count
    }
  }

  /// - Parameter word: in lower case.
  func isKeyword(_ word: StaticString) -> Bool {
    guard count == word.utf8CodeUnitCount else { return false }
    for place in indices where Self.lowercased(self[place]) != word.utf8Start[place] { return false }
    return true
  }

  private static func lowercased(_ byte: UInt8) -> UInt8 { byte &- 65 < 26 ? byte | 32 : byte }

  mutating func append(bigEndian number: UInt64) {
    Swift.withUnsafeBytes(of: number.bigEndian) { append(contentsOf: $0) }
  }

  /// Missing bytes count as 0.
  func bigEndian(at offset: Int) -> UInt64 {
    var number: UInt64 = 0
    for place in offset..<offset + 8 { number = number << 8 | UInt64(place < count ? self[place] : 0) }
    return number
  }
}

extension UInt8 {
  static func == (byte: UInt8, letter: Unicode.Scalar) -> Bool { UInt32(byte) == letter.value }
  static func != (byte: UInt8, letter: Unicode.Scalar) -> Bool { UInt32(byte) != letter.value }

  var isBlank: Bool { self == 32 || (9...13).contains(self) }
}
