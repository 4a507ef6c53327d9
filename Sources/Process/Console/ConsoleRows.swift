import SessionState
import Values

/// What a statement has yielded.
struct ConsoleRows: Sendable {
  var columns: [ResultColumn]
  var rows: [Row]

  /// The first column of each row, where that is a text.
  var texts: [String] { rows.compactMap { if case .text(let text)? = $0.first { text } else { nil } } }

  var cells: [[Cell]] { rows.map { row in zip(row, columns).map { Cell(value: $0, type: $1.type) } } }
}

/// A value in JSON. A time is its seconds since the Unix epoch.
struct Cell: Encodable {
  var value: Datum
  var type: SQLType

  func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    switch value {
    case .null: try container.encodeNil()
    case .bool(let truth): try container.encode(truth)
    case .int2, .int4, .int8: try container.encode(value.integer)
    case .oid(let id): try container.encode(id)
    case .float8(let number): try container.encode(number.isFinite ? number : nil)
    case .timestampTZ(let time): try container.encode((Double(time) + Double(SystemTime.epochMicroseconds)) / 1e6)
    case .array(let array):
      try container.encode(array.elements.map { Cell(value: $0, type: SQLType(array.elementType)) })
    default: try container.encode(TextFormat.text(value, as: type))
    }
  }
}
