import Coding
import Values

/// The value of `ctid`.
package enum RowAddress {
  private static let digits = Array("0123456789abcdef".utf8)

  package static func text(of key: [Datum]) -> String {
    var writer = ByteWriter()
    // Numbers and row ids keep their order, so that the least address is mostly that of the oldest row.
    for value in key {
      switch value {
      case .int2, .int4, .int8:
        writer.writeFixed((UInt64(bitPattern: (try? value.integer()) ?? 0) ^ 1 << 63).byteSwapped)
      case .uuid(let id): for half in [id.high, id.low] { writer.writeFixed(half.byteSwapped) }
      default: writer.write(value)
      }
    }
    var text: [UInt8] = []
    text.reserveCapacity(2 * writer.bytes.count)
    for byte in writer.bytes {
      text.append(digits[Int(byte >> 4)])
      text.append(digits[Int(byte & 15)])
    }
    return String(decoding: text, as: UTF8.self)
  }

  /// A text, or an array of texts, as `ctid` can be compared with it. A `tid` before or behind all rows becomes such a text.
  /// - Throws: 0A000 for any other `tid`.
  package static func given(_ value: Datum) throws(SQLError) -> Datum {
    if case .array(let array) = value {
      return .array(ArrayValue(try array.elements.map(given), of: .text))
    }
    guard case .text(let text) = value, case let tid = text.filter({ !$0.isWhitespace }), tid.hasPrefix("(") else {
      return value
    }
    if tid == "(0,0)" { return .text("") }
    guard tid.hasPrefix("(\(UInt32.max),") else { throw .addressAsTID }
    return .text("g")
  }

  /// Nil for a text that is no address of a key of these types.
  package static func key(of text: String, types: [SQLType]) -> [Datum]? {
    let digits = text.utf8Span.span
    guard digits.count.isMultiple(of: 2) else { return nil }
    var bytes = [UInt8](repeating: 0, count: digits.count / 2)
    for place in digits.indices {
      switch digits[place] {
      case UInt8(ascii: "0")...UInt8(ascii: "9"): bytes[place / 2] = bytes[place / 2] << 4 | digits[place] & 15
      case UInt8(ascii: "a")...UInt8(ascii: "f"): bytes[place / 2] = bytes[place / 2] << 4 | (digits[place] & 15 + 9)
      default: return nil
      }
    }
    var reader = ByteReader(bytes)
    func word() throws(CodingError) -> UInt64 { (try reader.readFixed() as UInt64).byteSwapped }
    func next(_ kind: TypeKind) throws(CodingError) -> Datum {
      switch kind {
      case .int2: .int2(Int16(truncatingIfNeeded: try word()))
      case .int4: .int4(Int32(truncatingIfNeeded: try word()))
      case .int8: .int8(Int64(bitPattern: try word() ^ 1 << 63))
      case .uuid: .uuid(UUIDValue(high: try word(), low: try word()))
      default: try reader.readDatum()
      }
    }
    var key: [Datum] = []
    for type in types {
      guard let value = try? next(type.kind), value.naturalType.representation == type.representation else {
        return nil
      }
      key.append(value)
    }
    return key
  }
}

extension SQLError {
  package static let addressAsTID = SQLError(
    .featureNotSupported, "ctid as the page and place of a row is not supported",
    hint: "Tables have no pages, and ctid is a text. Name rows, and ranges of rows, by their primary key.")
}
