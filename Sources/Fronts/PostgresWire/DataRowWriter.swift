import Encodings
import NIOCore
import SessionState
import Values

/// Writes DataRow messages from values. The common types go straight into the buffer; the others through one scratch
/// array that is used again.
struct DataRowWriter {
  var encoding = ClientEncoding.utf8
  private var scratch: [UInt8] = []
  /// Kind, length and number of columns.
  private static let headerBytes = 7
  /// What a number, a date or a time takes at most, with its length.
  private static let plainBytesMax = 4 + TextFormat.shortTextBytesMax

  /// Appends one row.
  /// - Throws: 54000 for a row that no message can hold, 22P05 for text that the client's encoding lacks, 53200 for a text
  ///   that the node has no memory for. Nothing of the row is in the buffer then.
  mutating func write(
    _ row: Row, columns: [ResultColumn], settings: FormatSettings, into out: inout ByteBuffer
  ) throws(SQLError) {
    guard row.count == columns.count, let count = UInt16(exactly: row.count) else {
      throw SQLError(.internalError, "a row has \(row.count) values for \(columns.count) columns")
    }
    let start = out.writerIndex
    let converts = encoding.converts
    var place = 0
    repeat {
      out.writeFields(byteCount: Self.headerBytes + Self.plainBytesMax) { fields in
        if place == 0 {
          fields.add(UInt8(ascii: "D"))
          fields.add(0 as Int32)
          fields.add(count)
        }
        if !converts { place = Self.addPlainValues(of: row, from: place, columns, settings, to: &fields) }
      }
      guard place < row.count else { break }
      do throws(SQLError) {
        try write(row[place], as: columns[place].type, columns[place].format, settings: settings, into: &out)
      } catch {
        out.moveWriterIndex(to: start)
        throw error
      }
      place += 1
    } while place < row.count
    guard let length = Int32(exactly: out.writerIndex - start - 1) else {
      out.moveWriterIndex(to: start)
      throw SQLError(.programLimitExceeded, "a row is too large to be sent")
    }
    out.withVeryUnsafeMutableBytes { $0.storeBytes(of: length.bigEndian, toByteOffset: start + 1, as: Int32.self) }
  }

  /// Appends the values of the common types, as far as there is room.
  /// - Returns: the place of the first value that it has not written.
  private static func addPlainValues(
    of row: Row, from first: Int, _ columns: [ResultColumn], _ settings: FormatSettings, to fields: inout Fields
  ) -> Int {
    let values = row.span
    let columns = columns.span
    let roomMin = plainBytesMax
    var place = first
    while place < values.count, fields.bytesLeft >= roomMin {
      let isText = if case .text = columns[place].format { true } else { false }
      guard add(values[place], as: columns[place].type.kind, isText: isText, settings, to: &fields) else { break }
      place += 1
    }
    return place
  }

  /// - Returns: false for a value of another type, and for a text that has no room.
  @inline(__always)
  private static func add(
    _ datum: borrowing Datum, as type: TypeKind, isText: Bool, _ settings: FormatSettings, to fields: inout Fields
  ) -> Bool {
    switch datum {
    case .null: fields.add(-1 as Int32)
    case .int2(let value): if isText { fields.addValue(decimal: Int64(value)) } else { fields.addValue(value) }
    case .int4(let value): if isText { fields.addValue(decimal: Int64(value)) } else { fields.addValue(value) }
    case .int8(let value) where type != .money:
      if isText { fields.addValue(decimal: value) } else { fields.addValue(value) }
    case .bool(let value): fields.addValue(isText ? UInt8(ascii: value ? "t" : "f") : value ? 1 : 0)
    case .text(let value):
      let bytes = value.utf8.span
      guard 4 + bytes.count <= fields.bytesLeft else { return false }
      bytes.withUnsafeBytes { fields.addValue(bytes: $0) }
    default:
      let value = copy datum
      return isText && fields.addValue { TextFormat.writeShort(value, settings: settings, into: &$0) }
    }
    return true
  }

  /// Appends any value with its length in front.
  private mutating func write(
    _ datum: Datum, as type: SQLType, _ format: DataFormat, settings: FormatSettings, into out: inout ByteBuffer
  ) throws(SQLError) {
    switch (datum, format) {
    case (.null, _): out.writeInteger(-1 as Int32)
    case _ where encoding.converts:
      scratch = try encoding.bytes(of: datum, as: type, format, settings: settings)
      writeScratch(into: &out)
    case (.text(var value), _), (.json(var value), _):
      value.withUTF8 { out.writeValue(UnsafeRawBufferPointer($0)) }
    case (_, .text):
      scratch.removeAll(keepingCapacity: true)
      var claim = MemoryClaim()
      defer { claim.end() }
      try TextFormat.write(datum, as: type, settings: settings, into: &scratch, claim: &claim)
      if scratch.count > ValueLedger.largeBytes { try claim.cover(growing: out.writerIndex + scratch.count) }
      writeScratch(into: &out)
    case (_, .binary):
      scratch.removeAll(keepingCapacity: true)
      BinaryFormat.write(datum, as: type, settings: settings, into: &scratch)
      writeScratch(into: &out)
    }
  }

  private mutating func writeScratch(into out: inout ByteBuffer) {
    scratch.withUnsafeBytes { out.writeValue($0) }
    // An idle connection must not keep the room for the largest value that it has sent.
    if scratch.count > ValueLedger.largeBytes { scratch = [] }
  }
}

extension ByteBuffer {
  /// Writes a length and the bytes.
  fileprivate mutating func writeValue(_ bytes: UnsafeRawBufferPointer) {
    writeFields(byteCount: 4 + bytes.count) { $0.addValue(bytes: bytes) }
  }
}
