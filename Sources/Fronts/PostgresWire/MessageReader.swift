import Encodings
import NIOCore
import SessionState
import Values

/// Reads the body of one message. Every read is checked against the end of the body; nothing traps.
struct MessageReader {
  private var body: ByteBuffer
  private let encoding: ClientEncoding

  /// - Parameter body: exactly the bytes of the body.
  init(_ body: ByteBuffer, encoding: ClientEncoding = .utf8) {
    self.body = body
    self.encoding = encoding
  }

  var bytesLeft: Int { body.readableBytes }

  mutating func integer<T: FixedWidthInteger>(as type: T.Type = T.self) throws(SQLError) -> T {
    guard let value = body.readInteger(as: type) else { throw Self.tooShort }
    return value
  }

  mutating func bytes(_ count: Int) throws(SQLError) -> [UInt8] {
    guard let bytes = body.readBytes(length: count) else { throw Self.tooShort }
    return bytes
  }

  /// A copy of what is left; nothing is read.
  var rest: [UInt8] { Array(buffer: body) }

  mutating func skip(_ count: Int) throws(SQLError) {
    guard count <= body.readableBytes else { throw Self.tooShort }
    body.moveReaderIndex(forwardBy: count)
  }

  /// A string that ends at a NUL.
  /// - Throws: 22021 or 22P05 where it is not in the client's encoding, after moving behind it.
  mutating func string() throws(SQLError) -> String {
    let (length, text) = try Self.firstString(of: body.readableBytesUInt8Span)
    defer { body.moveReaderIndex(forwardBy: length + 1) }
    if let text, !encoding.converts { return text }
    return try encoding.text(Array(body.readableBytesView.prefix(length))[...])
  }

  /// Up to a NUL. No text where it is not UTF-8.
  private static func firstString(of bytes: Span<UInt8>) throws(SQLError) -> (length: Int, text: String?) {
    var length = 0
    while length < bytes.count, bytes[length] != 0 { length += 1 }
    guard length < bytes.count else { throw unterminated }
    if length == 0 { return (0, "") }
    var text: String?
    do { text = String(copying: try UTF8Span(validating: bytes.extracting(..<length))) } catch {}
    return (length, text)
  }

  /// A count of 16 bits without sign, as PostgreSQL's clients send up to 65,535 parameters.
  mutating func count() throws(SQLError) -> Int { Int(try integer(as: UInt16.self)) }

  mutating func formats() throws(SQLError) -> [DataFormat] {
    let count = try count()
    guard count * 2 <= bytesLeft else { throw Self.tooShort }
    if count == 0 { return [] }
    if count == 1 { return try format().isText ? Self.allText : Self.allBinary }
    return try (0..<count).map { _ throws(SQLError) in try format() }
  }

  private static let allText = [DataFormat.text]
  private static let allBinary = [DataFormat.binary]

  private mutating func format() throws(SQLError) -> DataFormat {
    let code = try integer(as: Int16.self)
    guard let format = DataFormat(rawValue: code) else {
      throw SQLError(.invalidParameterValue, "unsupported format code: \(code)")
    }
    return format
  }

  func end() throws(SQLError) {
    guard bytesLeft == 0 else { throw SQLError(.protocolViolation, "invalid message format") }
  }

  static let tooShort = SQLError(.protocolViolation, "insufficient data left in message")
  static let unterminated = SQLError(.protocolViolation, "invalid string in message")
}
