import Syntax
import Traces
import Values

/// A comment with a `traceparent` at either end of a client's text, as sqlcommenter writes it.
///
/// Each call of an application has another one. So the session parses, plans and caches the text without it.
final class TraceComment {
  let context: TraceContext
  /// The text as the client sent it.
  let sent: String
  /// The text without the comment. One that is too long for any cache keeps it.
  let text: String
  /// The bytes of `sent` that `text` lacks.
  private let removed: Range<Int>
  /// Of a prepared statement: when it was parsed, in monotonic nanoseconds, and the session's own context then.
  var preparation: (time: UInt64, setting: TraceContext?)?

  private static let preparedLifeNanoseconds: UInt64 = 60_000_000_000
  /// How much of each end of a long text is read.
  private static let endBytes = 4 << 10
  private static let (star, slash, blank) = (UInt8(ascii: "*"), UInt8(ascii: "/"), UInt8(ascii: " "))
  private static let quote = UInt8(ascii: "'")
  private static let parentKey = Array("traceparent".utf8)
  private static let stateKey = Array("tracestate".utf8)

  /// Nil for a text without such a comment. Where neither end has a comment, that takes a look at a few bytes.
  init?(in sql: String) {
    guard Self.hasCommentAtAnEnd(sql) else { return nil }
    guard sql.utf8.count <= StatementCache.textBytesMax else {
      let tail = Array(sql.utf8.suffix(Self.endBytes))
      let start = tail.indices.dropLast().last { tail[$0] == Self.slash && tail[$0 + 1] == Self.star } ?? tail.count
      guard let found = Self.find(in: Array(sql.utf8.prefix(Self.endBytes))) ?? Self.find(in: Array(tail[start...]))
      else { return nil }
      (context, sent, text, removed) = (found.context, sql, sql, 0..<0)
      return
    }
    var bytes = Array(sql.utf8)
    guard let (range, context) = Self.find(in: bytes) else { return nil }
    bytes.removeSubrange(range)
    (self.context, sent, text, removed) = (context, sql, String(decoding: bytes, as: UTF8.self), range)
  }

  private static func hasCommentAtAnEnd(_ sql: String) -> Bool {
    var sql = sql
    return sql.withUTF8 { bytes in
      guard let first = bytes.firstIndex(where: { $0 > blank }),
        let last = bytes.lastIndex(where: { $0 > blank && $0 != UInt8(ascii: ";") }), first < last
      else { return false }
      return bytes[first] == slash && bytes[first + 1] == star || bytes[last - 1] == star && bytes[last] == slash
    }
  }

  /// The first such comment before or behind all statements, with the blanks between it and them.
  private static func find(in bytes: [UInt8]) -> (range: Range<Int>, context: TraceContext)? {
    var (lexer, start, end) = (Lexer(bytes), bytes.count, 0)
    while let token = lexer.next() {
      if token.kind != .mark(UInt8(ascii: ";")) { (start, end) = (min(start, token.start), token.end) }
    }
    for comment in lexer.comments where bytes[comment.lowerBound] == slash {
      let isLeading = comment.upperBound <= start
      guard isLeading || comment.lowerBound >= end, let context = context(in: bytes[comment]) else { continue }
      var (lower, upper) = (comment.lowerBound, comment.upperBound)
      while isLeading, upper < bytes.count, bytes[upper] == blank { upper += 1 }
      while !isLeading, bytes[lower - 1] == blank { lower -= 1 }
      return (lower..<upper, context)
    }
    return nil
  }

  /// An invalid `tracestate` does not affect the `traceparent`.
  private static func context(in comment: ArraySlice<UInt8>) -> TraceContext? {
    guard let parent = value(of: parentKey, in: comment),
      var context = TraceContext(traceparent: parent.prefix { $0 >= UInt8(ascii: "0") || $0 == UInt8(ascii: "-") })
    else { return nil }
    if context.isSampled, let state = value(of: stateKey, in: comment).flatMap({ TraceState(unescaped($0)) }) {
      context.state = state
    }
    return context
  }

  /// Undoes the encoding of URLs. Python's instrumentation doubles each `%`, which a driver undoes only in a text with parameters.
  private static func unescaped(_ value: ArraySlice<UInt8>) -> [UInt8] {
    var rest = value
    var bytes: [UInt8] = []
    while let byte = rest.popFirst() {
      if byte == UInt8(ascii: "%"), rest.first == byte { continue }
      if byte == UInt8(ascii: "%"), rest.count >= 2,
        let escaped = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16)
      {
        bytes.append(escaped)
        rest.removeFirst(2)
      } else if byte != UInt8(ascii: "\\") || rest.first != quote {
        bytes.append(byte)
      }
    }
    return bytes
  }

  /// Reads a tag as `key='…'`, or as Rails writes it, `key:…`.
  private static func value(of key: [UInt8], in comment: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
    for start in comment.indices.dropFirst(2) where comment[start] == key[0] && comment[start...].starts(with: key) {
      let (before, rest) = (comment[start - 1], comment[(start + key.count)...])
      guard before <= blank || before == star || before == UInt8(ascii: ","),
        rest.first == UInt8(ascii: "=") || rest.first == UInt8(ascii: ":")
      else { continue }
      let value = rest.dropFirst().dropLast(2)
      guard value.first == quote else { return value.prefix { $0 > blank && $0 != UInt8(ascii: ",") } }
      let end = value.indices.dropFirst().first { value[$0] == quote && value[$0 - 1] != UInt8(ascii: "\\") }
      return value[..<(end ?? value.endIndex)].dropFirst()
    }
    return nil
  }

  /// What `text` lacks.
  var removedText: String {
    String(decoding: sent.utf8.dropFirst(removed.lowerBound).prefix(removed.count), as: UTF8.self)
  }

  /// An error in `text`, with its position in the text that the client has sent.
  func located(_ error: SQLError) -> SQLError {
    let before = String(decoding: sent.utf8.prefix(removed.lowerBound), as: UTF8.self).unicodeScalars.count
    guard let position = error.position, position > before else { return error }
    var located = error
    located.position = position + removedText.unicodeScalars.count
    return located
  }

  /// The context of one run. A prepared statement may outlive the application's span by far: its comment counts for a minute, and
  /// gives way to a newer setting.
  func context(at now: UInt64, setting: TraceContext?) -> TraceContext? {
    guard let preparation else { return context }
    let isReplaced = setting != nil && setting != preparation.setting
    return isReplaced || now &- preparation.time > Self.preparedLifeNanoseconds ? setting : context
  }
}
