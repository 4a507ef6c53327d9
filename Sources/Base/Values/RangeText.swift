/// The text form of ranges: `[1,5)`, `(,2024-05-17)`, `empty` (PostgreSQL manual, 8.17.5).
enum RangeText {
  /// - Throws: 22P02 with PostgreSQL's details; what reading a bound throws.
  static func parse(
    _ text: String, as type: TypeKind, settings: FormatSettings, now: Int64
  ) throws(SQLError) -> RangeValue {
    guard let subtype = type.rangeSubtype else {
      throw SQLError(.featureNotSupported, "cannot accept a value of type \(TypeCatalog.format(SQLType(type)))")
    }
    var reader = RangeReader(text)
    guard let (lower, upper) = try reader.read() else { return RangeValue(emptyOf: subtype) }
    func bound(_ read: RangeReader.Bound) throws(SQLError) -> RangeValue.Bound? {
      guard let text = read.text else { return nil }
      return RangeValue.Bound(
        try TextFormat.parse(text, as: SQLType(subtype), settings: settings, now: now), isInclusive: read.isInclusive)
    }
    let from = try bound(lower)
    return try RangeValue.made(of: subtype, from: from, to: try bound(upper), keepsBounds: type.ownRange != nil)
  }

  static func write(_ range: RangeValue, settings: FormatSettings, into bytes: inout [UInt8], claim: inout MemoryClaim)
    throws(SQLError)
  {
    if range.isEmpty { return bytes.append(contentsOf: "empty".utf8) }
    bytes.append(range.lower?.isInclusive ?? false ? UInt8(ascii: "[") : UInt8(ascii: "("))
    try write(range.lower, SQLType(range.subtype), settings, into: &bytes, claim: &claim)
    bytes.append(UInt8(ascii: ","))
    try write(range.upper, SQLType(range.subtype), settings, into: &bytes, claim: &claim)
    bytes.append(range.upper?.isInclusive ?? false ? UInt8(ascii: "]") : UInt8(ascii: ")"))
  }

  private static let marks = Set("\"\\()[],".utf8)

  private static func write(
    _ bound: RangeValue.Bound?, _ type: SQLType, _ settings: FormatSettings, into bytes: inout [UInt8],
    claim: inout MemoryClaim
  ) throws(SQLError) {
    guard let bound else { return }
    let start = bytes.count
    try TextFormat.write(bound.value, as: type, settings: settings, into: &bytes, claim: &claim)
    if bytes.count == start || bytes[start...].contains(where: { marks.contains($0) || $0.isASCIISpace }) {
      bytes.quote(from: start)
    }
  }
}

/// Reads the text of one range from the left to the right, as PostgreSQL's `range_parse` does.
private struct RangeReader {
  struct Bound {
    /// Nil where there is none.
    var text: String?
    var isInclusive = false
  }

  private let text: String
  private var rest: ArraySlice<UInt8>

  init(_ text: String) {
    self.text = text
    rest = Array(text.utf8)[...]
  }

  private func malformed(_ detail: String) -> SQLError {
    SQLError(.invalidTextRepresentation, "malformed range literal: \"\(text)\"", detail: detail)
  }

  private mutating func take(_ byte: Character) -> Bool {
    guard rest.first == byte.asciiValue else { return false }
    rest.removeFirst()
    return true
  }

  private mutating func skipSpaces() { rest = rest.drop(while: \.isASCIISpace) }

  /// Nil for the empty range.
  mutating func read() throws(SQLError) -> (lower: Bound, upper: Bound)? {
    skipSpaces()
    if String(decoding: rest.prefix(5), as: UTF8.self).lowercased() == "empty" {
      rest = rest.dropFirst(5)
      skipSpaces()
      guard rest.isEmpty else { throw malformed("Junk after \"empty\" key word.") }
      return nil
    }
    var (lower, upper) = (Bound(), Bound())
    lower.isInclusive = take("[")
    guard lower.isInclusive || take("(") else { throw malformed("Missing left parenthesis or bracket.") }
    lower.text = try readBound()
    guard take(",") else { throw malformed("Missing comma after lower bound.") }
    upper.text = try readBound()
    upper.isInclusive = take("]")
    guard upper.isInclusive || take(")") else { throw malformed("Too many commas.") }
    skipSpaces()
    guard rest.isEmpty else { throw malformed("Junk after right parenthesis or bracket.") }
    return (lower, upper)
  }

  private var isAtBoundEnd: Bool { rest.first.map { Set(",)]".utf8).contains($0) } ?? false }

  private mutating func readBound() throws(SQLError) -> String? {
    if isAtBoundEnd { return nil }
    var content: [UInt8] = []
    var isQuoted = false
    while isQuoted || !isAtBoundEnd {
      guard let byte = rest.popFirst() else { throw malformed("Unexpected end of input.") }
      switch byte {
      case UInt8(ascii: "\\"):
        guard let escaped = rest.popFirst() else { throw malformed("Unexpected end of input.") }
        content.append(escaped)
      case UInt8(ascii: "\""):
        if isQuoted, take("\"") { content.append(byte) } else { isQuoted.toggle() }
      default: content.append(byte)
      }
    }
    return String(decoding: content, as: UTF8.self)
  }
}
