/// A row as a value: `ROW(1, 'a')`, or a table's name where a value is wanted, or a value of a composite type. It knows its fields.
public final class RecordValue: Sendable {
  public struct Field: Hashable, Sendable {
    public var name: String
    public var type: SQLType
    public init(name: String, type: SQLType) {
      self.name = name
      self.type = type
    }
  }

  /// How deep records may lie in each other.
  package static let depthMax = 64

  public let fields: [Field]
  /// One for each field.
  public let values: [Datum]

  public init(_ values: [Datum], fields: [Field]) {
    precondition(values.count == fields.count, "\(values.count) values do not fill \(fields.count) fields")
    self.values = values
    self.fields = fields
  }

  /// 1 for a record that has none in itself.
  package var depth: Int {
    values.reduce(0) { depth, value in
      switch value {
      case .record(let record): max(depth, record.depth)
      case .array(let array) where array.elementType == .record:
        array.elements.reduce(depth) { if case .record(let record) = $1 { max($0, record.depth) } else { $0 } }
      default: depth
      }
    } + 1
  }

  /// Field by field; NULLs are equal to each other, and greater than all else.
  static func compare(_ a: RecordValue, _ b: RecordValue) -> Int {
    for (place, (x, y)) in zip(a.values, b.values).enumerated() {
      let order = Datum.compare(x, y, as: a.fields[place].type)
      if order != 0 { return order }
    }
    return (a.values.count - b.values.count).signum()
  }
}

/// The text form of rows: `(1,"a b",)` (PostgreSQL manual, 8.16.6). NULL is nothing at all.
enum RecordText {
  private static let marks = Set("\"\\(),".utf8)

  static func write(
    _ record: RecordValue, settings: FormatSettings, into bytes: inout [UInt8], claim: inout MemoryClaim
  ) throws(SQLError) {
    bytes.append(UInt8(ascii: "("))
    for (place, (value, field)) in zip(record.values, record.fields).enumerated() {
      if place > 0 { bytes.append(UInt8(ascii: ",")) }
      if value.isNull { continue }
      let start = bytes.count
      try TextFormat.write(value, as: field.type, settings: settings, into: &bytes, claim: &claim)
      let text = bytes[start...]
      if text.isEmpty || text.contains(where: { marks.contains($0) || $0.isASCIISpace }) { bytes.quote(from: start) }
    }
    bytes.append(UInt8(ascii: ")"))
  }
}

extension [UInt8] {
  /// Puts what stands from a place on in quotes, as the texts of rows and ranges do: quotes and backslashes are doubled.
  mutating func quote(from start: Int) {
    let text = Array(self[start...])
    removeSubrange(start...)
    append(UInt8(ascii: "\""))
    for byte in text {
      if byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "\\") { append(byte) }
      append(byte)
    }
    append(UInt8(ascii: "\""))
  }
}
