/// A text that claims its memory as it grows. Each method throws 53200 where the node lacks it.
package struct TextBuffer {
  private var bytes: [UInt8] = []
  private var claim = MemoryClaim()

  package init() {}

  package var text: String { String(decoding: bytes, as: UTF8.self) }

  package mutating func append(_ text: String) throws(SQLError) {
    try claim.cover(growing: bytes.count + text.utf8.count)
    bytes.append(contentsOf: text.utf8)
  }

  /// Appends a JSON string literal.
  package mutating func append(quoting text: String) throws(SQLError) {
    // A control character takes six bytes. A short text is not worth counting them.
    let count = text.utf8.count
    let escapedCount = count < 4_096 ? count : text.utf8.count { $0 < 0x20 || $0 == 0x22 || $0 == 0x5c }
    try claim.cover(growing: bytes.count + count + 5 * escapedCount)
    JSONText.writeQuoted(text, into: &bytes)
  }

  /// Appends a value in its text format.
  package mutating func append(_ value: Datum, as type: SQLType, settings: FormatSettings) throws(SQLError) {
    try TextFormat.write(value, as: type, settings: settings, into: &bytes, claim: &claim)
  }
}
