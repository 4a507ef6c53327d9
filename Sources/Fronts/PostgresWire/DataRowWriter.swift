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
    out.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.headerBytes) { room in
      room[0] = UInt8(ascii: "D")
      room.storeBytes(of: count.bigEndian, toByteOffset: 5, as: UInt16.self)
      return Self.headerBytes
    }
    do throws(SQLError) {
      for index in 0..<row.count {
        if encoding.converts, !row[index].isNull {
          scratch = try encoding.bytes(
            of: row[index], as: columns[index].type, columns[index].format, settings: settings)
          writeScratch(into: &out)
        } else {
          try write(row[index], as: columns[index].type, columns[index].format, settings: settings, into: &out)
        }
      }
    } catch {
      out.moveWriterIndex(to: start)
      throw error
    }
    guard let length = Int32(exactly: out.writerIndex - start - 1) else {
      out.moveWriterIndex(to: start)
      throw SQLError(.programLimitExceeded, "a row is too large to be sent")
    }
    out.withVeryUnsafeMutableBytes { $0.storeBytes(of: length.bigEndian, toByteOffset: start + 1, as: Int32.self) }
  }

  /// Appends one value with its length in front.
  @inline(__always)
  private mutating func write(
    _ datum: Datum, as type: SQLType, _ format: DataFormat, settings: FormatSettings, into out: inout ByteBuffer
  ) throws(SQLError) {
    switch (datum, format) {
    case (.null, _): out.writeInteger(-1 as Int32)
    case (.int4(let value), .text): out.writeDecimalValue(Int64(value))
    case (.int8(let value), .text) where type.kind != .money: out.writeDecimalValue(value)
    case (.int2(let value), .text): out.writeDecimalValue(Int64(value))
    case (.oid(let value), .text) where !type.kind.isObjectName: out.writeDecimalValue(Int64(value))
    case (.int4(let value), .binary): out.writeFixedValue(value)
    case (.int8(let value), .binary): out.writeFixedValue(value)
    case (.int2(let value), .binary): out.writeFixedValue(value)
    case (.oid(let value), .binary) where type.kind.enumeration == nil:
      out.writeFixedValue(value)
    case (.text(var value), _), (.json(var value), _):
      value.withUTF8 { out.writeValue(UnsafeRawBufferPointer($0)) }
    case (.bool(let value), .text):
      out.writeFixedValue(value ? UInt8(ascii: "t") : UInt8(ascii: "f"))
    case (.bool(let value), .binary): out.writeFixedValue(value ? 1 as UInt8 : 0)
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
    writeWithUnsafeMutableBytes(minimumWritableBytes: 4 + bytes.count) { room in
      room.storeBytes(of: Int32(truncatingIfNeeded: bytes.count).bigEndian, as: Int32.self)
      UnsafeMutableRawBufferPointer(rebasing: room[4...]).copyMemory(from: bytes)
      return 4 + bytes.count
    }
  }

  /// Writes a length and the number in network order.
  @inline(__always)
  fileprivate mutating func writeFixedValue<Number: FixedWidthInteger & BitwiseCopyable>(_ value: Number) {
    let size = MemoryLayout<Number>.size
    writeWithUnsafeMutableBytes(minimumWritableBytes: 4 + size) { room in
      room.storeBytes(of: Int32(size).bigEndian, as: Int32.self)
      room.storeBytes(of: value.bigEndian, toByteOffset: 4, as: Number.self)
      return 4 + size
    }
  }

  /// Writes a length and the number in decimal digits.
  @inline(__always)
  mutating func writeDecimalValue(_ value: Int64) {
    let magnitude = value.magnitude
    let isNegative = value < 0
    let digits = magnitude.decimalDigitCount
    let count = digits + (isNegative ? 1 : 0)
    writeWithUnsafeMutableBytes(minimumWritableBytes: 4 + count) { room in
      room.storeBytes(of: Int32(count).bigEndian, as: Int32.self)
      room[4] = UInt8(ascii: "-")
      var rest = magnitude
      for index in (4 + count - digits..<4 + count).reversed() {
        room[index] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest % 10)
        rest /= 10
      }
      return 4 + count
    }
  }
}

extension UInt64 {
  /// 1 for 0.
  fileprivate var decimalDigitCount: Int {
    var (count, limit) = (1, 10 as UInt64)
    while self >= limit {
      count += 1
      let (next, overflow) = limit.multipliedReportingOverflow(by: 10)
      if overflow { break }
      limit = next
    }
    return count
  }
}
