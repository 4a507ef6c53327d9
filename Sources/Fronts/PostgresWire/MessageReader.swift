import Encodings
import SessionState
import Values

/// Reads the body of one message. Every read is checked against the end of the body; nothing traps.
struct MessageReader {
  /// The bytes that are left. They stay valid only while the reader's buffer lends them.
  private var body: UnsafeRawBufferPointer
  private let encoding: ClientEncoding

  init(_ body: UnsafeRawBufferPointer, encoding: ClientEncoding = .utf8) {
    self.body = body
    self.encoding = encoding
  }

  var bytesLeft: Int { body.count }

  mutating func integer<T: FixedWidthInteger & BitwiseCopyable>(as type: T.Type = T.self) throws(SQLError) -> T {
    T(bigEndian: try take(MemoryLayout<T>.size).loadUnaligned(as: type))
  }

  mutating func bytes(_ count: Int) throws(SQLError) -> [UInt8] { Array(try take(count)) }

  /// A copy of the bytes that are left.
  var rest: [UInt8] { Array(body) }

  mutating func skip(_ count: Int) throws(SQLError) { _ = try take(count) }

  private mutating func take(_ count: Int) throws(SQLError) -> UnsafeRawBufferPointer {
    guard count >= 0, count <= body.count else { throw Self.tooShort }
    defer { body = UnsafeRawBufferPointer(rebasing: body[count...]) }
    return UnsafeRawBufferPointer(rebasing: body[..<count])
  }

  /// A string up to its NUL, in the client's encoding.
  mutating func string() throws(SQLError) -> String {
    guard let length = body.firstIndex(of: 0) else { throw Self.unterminated }
    let bytes = UnsafeRawBufferPointer(rebasing: try take(length + 1)[..<length]).assumingMemoryBound(to: UInt8.self)
    if length == 0 { return "" }
    if !encoding.converts, let text = Self.text(of: bytes.span) { return text }
    return try encoding.text(Array(bytes)[...])
  }

  /// Nil for bytes that are no UTF-8.
  private static func text(of bytes: Span<UInt8>) -> String? {
    do { return String(copying: try UTF8Span(validating: bytes)) } catch { return nil }
  }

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

  mutating func format() throws(SQLError) -> DataFormat {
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
