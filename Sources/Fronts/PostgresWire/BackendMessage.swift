import Encodings
import NIOCore
import Operations
import Schema
import SessionRegistry
import SessionState
import Values

/// A message to the client, but for DataRow and CopyData, which are written straight from values
/// (PostgreSQL manual, 55.7 "Message Formats").
package enum BackendMessage: Sendable {
  case authenticationOk
  case askPlainPassword
  case saslMechanisms([String])
  case saslChallenge([UInt8])
  case saslOutcome([UInt8])
  /// Names the protocol options of the client that are not known here.
  case negotiateProtocolVersion(minorVersion: UInt16, unknownOptions: [String])
  case parameterStatus(name: String, value: String)
  case backendKeyData(CancelKey)
  case readyForQuery(TransactionStatus)
  case parseComplete
  case bindComplete
  case closeComplete
  case noData
  case portalSuspended
  case emptyQueryResponse
  case parameterDescription([SQLType])
  case rowDescription([ResultColumn])
  case commandComplete(tag: String)
  case copyInResponse(DataFormat, columnCount: Int)
  case copyOutResponse(DataFormat, columnCount: Int)
  case copyBothResponse
  case copyDone
  /// Nil is NULL.
  case functionCallResponse([UInt8]?)
  // Errors are large, and would make every message slow to copy.
  indirect case error(SQLError, ErrorSeverity)
  indirect case notice(SQLError, NoticeSeverity)
  case notification(ChannelMessage)
}

package enum ErrorSeverity: String, Hashable, Sendable {
  /// The statement failed; the session goes on.
  case error = "ERROR"
  /// The connection closes.
  case fatal = "FATAL"
}

extension BackendMessage {
  package func write(into out: inout ByteBuffer, encoding: ClientEncoding = .utf8) {
    switch self {
    case .authenticationOk: out.writeMessage("R") { $0.writeInteger(0 as Int32) }
    case .askPlainPassword: out.writeMessage("R") { $0.writeInteger(3 as Int32) }
    case .saslMechanisms(let names):
      out.writeMessage("R") { out in
        out.writeInteger(10 as Int32)
        for name in names + [""] { out.writeCString(name) }
      }
    case .saslChallenge(let bytes): out.writeMessage("R") { $0.writeBytes([0, 0, 0, 11] + bytes) }
    case .saslOutcome(let bytes): out.writeMessage("R") { $0.writeBytes([0, 0, 0, 12] + bytes) }
    case .negotiateProtocolVersion(let minorVersion, let unknownOptions):
      out.writeMessage("v") { out in
        out.writeInteger(0x0003_0000 | UInt32(minorVersion))
        out.writeInteger(Int32(clamping: unknownOptions.count))
        for option in unknownOptions { out.writeCString(option) }
      }
    case .parameterStatus(let name, let value):
      out.writeMessage("S") { out in
        out.writeCString(name)
        out.writeCString(value, encoding)
      }
    case .backendKeyData(let key):
      out.writeMessage("K") { $0.writeMultipleIntegers(key.processID, key.secret) }
    case .readyForQuery(let status):
      out.writeFields(byteCount: 6) { fields in
        fields.add(UInt8(ascii: "Z"))
        fields.add(5 as UInt32)
        fields.add(status.rawValue)
      }
    case .parseComplete: out.writeEmptyMessage("1")
    case .bindComplete: out.writeEmptyMessage("2")
    case .closeComplete: out.writeEmptyMessage("3")
    case .noData: out.writeEmptyMessage("n")
    case .portalSuspended: out.writeEmptyMessage("s")
    case .emptyQueryResponse: out.writeEmptyMessage("I")
    case .parameterDescription(let types):
      out.writeMessage("t") { out in
        out.writeInteger(UInt16(clamping: types.count))
        for type in types { out.writeInteger(type.oid) }
      }
    case .rowDescription(let columns): Self.writeRowDescription(columns, encoding, into: &out)
    case .commandComplete(let tag): out.writeMessage("C") { $0.writeCString(tag) }
    case .copyInResponse(let format, let count): Self.writeCopy("G", format, columnCount: count, into: &out)
    case .copyOutResponse(let format, let count): Self.writeCopy("H", format, columnCount: count, into: &out)
    case .copyBothResponse: Self.writeCopy("W", .text, columnCount: 0, into: &out)
    case .copyDone: out.writeEmptyMessage("c")
    case .functionCallResponse(let result):
      out.writeMessage("V") { out in
        out.writeInteger(Int32(clamping: result?.count ?? -1))
        out.writeBytes(result ?? [])
      }
    case .error(let error, let severity): Self.write(error, severity: severity.rawValue, as: "E", encoding, into: &out)
    case .notification(let message):
      out.writeMessage("A") { out in
        out.writeInteger(message.processID)
        out.writeCString(message.channel, encoding)
        out.writeCString(message.payload, encoding)
      }
    case .notice(let notice, let severity):
      Self.write(notice, severity: severity.rawValue, as: "N", encoding, into: &out)
    }
  }

  private static func writeRowDescription(
    _ columns: [ResultColumn], _ encoding: ClientEncoding, into out: inout ByteBuffer
  ) {
    out.writeMessage("T") { out in
      out.writeInteger(UInt16(clamping: columns.count))
      for column in columns {
        out.writeCString(column.name, encoding, followedBy: 18) { fields in
          fields.add(column.tableOID)
          fields.add(column.attributeNumber)
          fields.add(column.type.oid)
          fields.add(TypeCatalog.entry(column.type.kind).length)
          fields.add(TypeCatalog.typmod(column.type))
          fields.add(column.format.rawValue)
        }
      }
    }
  }

  private static func writeCopy(
    _ kind: Unicode.Scalar, _ format: DataFormat, columnCount: Int, into out: inout ByteBuffer
  ) {
    let columnCount = UInt16(clamping: columnCount)
    out.writeMessage(kind) { out in
      out.writeInteger(UInt8(format.rawValue))
      out.writeInteger(columnCount)
      for _ in 0..<columnCount { out.writeInteger(format.rawValue) }
    }
  }

  /// The fields in PostgreSQL's order; those that are not set are left out.
  private static func write(
    _ error: SQLError, severity: String, as kind: Unicode.Scalar, _ encoding: ClientEncoding, into out: inout ByteBuffer
  ) {
    out.writeMessage(kind) { out in
      out.writeField("S", severity, encoding)
      out.writeField("V", severity, encoding)
      out.writeField("C", error.state.code, encoding)
      out.writeField("M", error.message, encoding)
      out.writeField("D", error.detail, encoding)
      out.writeField("H", error.hint, encoding)
      out.writeField("W", error.context, encoding)
      out.writeField("s", error.schema, encoding)
      out.writeField("t", error.table, encoding)
      out.writeField("c", error.column, encoding)
      out.writeField("d", error.dataType, encoding)
      out.writeField("n", error.constraint, encoding)
      out.writeField("P", error.position.map { String($0) }, encoding)
      out.writeField("R", error.routine, encoding)
      out.writeInteger(0 as UInt8)
    }
  }
}

extension ByteBuffer {
  /// Writes type byte, length, and the body that `body` writes.
  @inline(__always)
  mutating func writeMessage(_ kind: Unicode.Scalar, _ body: (inout ByteBuffer) -> Void) {
    let start = writerIndex + 1
    writeEmptyMessage(kind)
    body(&self)
    let length = UInt32(truncatingIfNeeded: writerIndex - start)
    withVeryUnsafeMutableBytes { $0.storeBytes(of: length.bigEndian, toByteOffset: start, as: UInt32.self) }
  }

  @inline(__always)
  mutating func writeEmptyMessage(_ kind: Unicode.Scalar) {
    writeFields(byteCount: 5) { fields in
      fields.add(UInt8(ascii: kind))
      fields.add(4 as UInt32)
    }
  }

  /// Writes a string and a NUL. A NUL inside the string would end it early for the client and put the stream out of
  /// sync, so it goes out as a space.
  mutating func writeCString(_ string: String, _ encoding: ClientEncoding = .utf8) {
    writeCString(string, encoding, followedBy: 0) { _ in }
  }

  /// The same, with fields of so many bytes behind it.
  @inline(__always)
  fileprivate mutating func writeCString(
    _ string: String, _ encoding: ClientEncoding, followedBy byteCount: Int, _ rest: (inout Fields) -> Void
  ) {
    func write(_ text: UnsafeRawBufferPointer) {
      writeFields(byteCount: text.count + 1 + byteCount) { fields in
        fields.add(text)
        fields.add(0 as UInt8)
        rest(&fields)
      }
    }
    guard encoding.converts || string.hasNUL else { return string.utf8.span.withUnsafeBytes(write) }
    let bytes = encoding.converts ? encoding.bytes(showing: string) : Array(string.utf8)
    bytes.map { $0 == 0 ? UInt8(ascii: " ") : $0 }.withUnsafeBytes(write)
  }

  fileprivate mutating func writeField(_ code: Unicode.Scalar, _ value: String?, _ encoding: ClientEncoding) {
    guard let value else { return }
    writeInteger(UInt8(ascii: code))
    writeCString(value, encoding)
  }
}
