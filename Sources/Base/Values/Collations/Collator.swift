private import CICU

/// ICU's rules for one locale.
// `@unchecked`: ICU lets any number of threads use a collator that none of them changes.
final class Collator: @unchecked Sendable {
  private let handle: UnsafeMutableRawPointer
  let version: String

  /// - Throws: 22023 where ICU cannot read the locale.
  init(locale: String) throws(SQLError) {
    guard let handle = icu_open(locale) else {
      throw SQLError(.invalidParameterValue, "could not open collator for locale \"\(locale)\"")
    }
    self.handle = handle
    var text = [CChar](repeating: 0, count: 32)
    icu_version(handle, &text)
    version = String(ascii: text)
  }

  deinit { icu_close(handle) }

  /// The BCP 47 tags of the locales that ICU has.
  static var languageTags: [String] {
    (0..<icu_locale_count()).compactMap { index in
      var tag = [CChar](repeating: 0, count: 128)
      return icu_locale_tag(index, &tag, 127) > 0 ? String(ascii: tag) : nil
    }
  }

  func compare(_ a: String, _ b: String) -> Int {
    var (a, b) = (a, b)
    return a.withUTF8 { a in
      b.withUTF8 { b in
        Int(icu_compare(handle, a.baseAddress, Int32(clamping: a.count), b.baseAddress, Int32(clamping: b.count)))
      }
    }
  }

  /// Has no zero byte.
  func sortKey(_ text: String) -> [UInt8] {
    let units = Array(text.utf16)
    var key = [UInt8](repeating: 0, count: 2 * units.count + 16)
    while true {
      let room = Int32(clamping: key.count)
      let count = Int(icu_sort_key(handle, units, Int32(clamping: units.count), &key, room))
      if count <= key.count { return Array(key.prefix(max(0, count - 1))) }
      key = [UInt8](repeating: 0, count: count)
    }
  }
}

package enum LetterCase: Int32, Sendable {
  case lower, upper, title

  func applied(to text: String, locale: String) -> String {
    let units = Array(text.utf16)
    var result = [UInt16](repeating: 0, count: units.count + 8)
    while true {
      let room = Int32(clamping: result.count)
      let count = Int(icu_change_case(rawValue, locale, units, Int32(clamping: units.count), &result, room))
      if count <= result.count { return String(decoding: result.prefix(max(0, count)), as: UTF16.self) }
      result = [UInt16](repeating: 0, count: count)
    }
  }
}

extension String {
  /// In lower case, character by character: what values of `citext` are compared by.
  package var caseFolded: String {
    if utf8.allSatisfy({ $0 < 0x80 }) { return asciiLowercased }
    let lower = unicodeScalars.map { Unicode.Scalar(UInt32(bitPattern: icu_lower(Int32($0.value)))) ?? $0 }
    return String(String.UnicodeScalarView(lower))
  }

  fileprivate init(ascii text: [CChar]) {
    self.init(decoding: text.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }, as: UTF8.self)
  }
}
