private import CICU
import Expressions
import Values

extension FunctionLibrary {
  /// `normalize` and `IS NORMALIZED`.
  mutating func defineNormalForms() {
    binary("unicode_normalize_func") { (text, form) throws(SQLError) in
      .text(try normalized(try text.string(), form: try form.string()))
    }
    binary("unicode_is_normalized") { (text, form) throws(SQLError) in
      let given = try text.string()
      return .bool(try normalized(given, form: try form.string()).utf8.elementsEqual(given.utf8))
    }
  }
}

private func normalized(_ text: String, form name: String) throws(SQLError) -> String {
  guard let form = ["nfc", "nfd", "nfkc", "nfkd"].firstIndex(of: name.asciiLowercased) else {
    throw SQLError(.invalidParameterValue, "invalid normalization form: \(name)")
  }
  if text.utf8.allSatisfy({ $0 < 0x80 }) { return text }
  let units = Array(text.utf16)
  var result = [UInt16](repeating: 0, count: units.count + 8)
  var claim = MemoryClaim()
  defer { claim.end() }
  while true {
    let room = Int32(clamping: result.count)
    let count = Int(icu_normalize(Int32(form), units, Int32(clamping: units.count), &result, room))
    guard count >= 0 else { throw SQLError(.internalError, "ICU cannot normalize the text") }
    if count <= result.count { return String(decoding: result.prefix(count), as: UTF16.self) }
    try claim.cover(result: count, factor: 8)
    result = [UInt16](repeating: 0, count: count)
  }
}
