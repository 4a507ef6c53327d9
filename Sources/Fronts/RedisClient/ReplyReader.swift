import Glibc
import NIOCore

/// Reads RESP2 from bytes that a blocking function yields.
package final class ReplyReader {
  private let more: () throws -> ByteBuffer
  private var input = ByteBuffer()
  private var receivedCount = 0

  package init(more: @escaping () throws -> ByteBuffer) { self.more = more }

  /// How many bytes were read.
  package var offset: Int { receivedCount - input.readableBytes }
  package var hasBytes: Bool { input.readableBytes > 0 }

  package func value() throws -> RedisValue {
    let line = try line()
    let rest = String(line.dropFirst())
    switch (line.first, Int(rest)) {
    case ("+", _): return .status(rest)
    case ("-", _): return .error(rest)
    case (":", let number?): return .integer(number)
    case ("$", -1), ("*", -1): return .null
    case ("*", let count?) where count >= 0:
      var items: [RedisValue] = []
      while items.count < count { items.append(try value()) }
      return .array(items)
    case ("$", let count?) where count >= 0 && count < 1 << 30:
      while input.readableBytes < count + 2 { try fill() }
      defer { input.moveReaderIndex(forwardBy: 2) }
      return .bulk(input.readBytes(length: count) ?? [])
    default: throw Self.otherProtocol
    }
  }

  /// What has arrived, and at least one byte.
  package func bytes(max: Int = .max) throws -> [UInt8] {
    while !hasBytes { try fill() }
    return input.readBytes(length: min(max, input.readableBytes)) ?? []
  }

  /// Reads the RDB file that answers `SYNC` or `PSYNC`. It follows its length, or stands between two copies of a mark.
  package func snapshot(_ take: ([UInt8]) throws -> Void) throws {
    let header = try line()
    if header.hasPrefix("-") { throw RedisConnection.Refusal(description: String(header.dropFirst())) }
    guard header.hasPrefix("$EOF:") else {
      guard header.hasPrefix("$"), let size = Int(header.dropFirst()) else { throw Self.otherProtocol }
      let start = offset
      while offset - start < size { try take(try bytes(max: size - (offset - start))) }
      return
    }
    let mark = Array(header.utf8.dropFirst(5))
    var tail: [UInt8] = []
    while tail.suffix(mark.count) != mark[...] {
      try take(Array(tail[..<max(0, tail.count - 1024)]))
      do { tail = tail[max(0, tail.count - 1024)...] + (try bytes()) } catch {
        // Apus puts an empty line and an error behind a file that breaks off.
        let parts = tail.split(separator: Array("\r\n\r\n-".utf8), omittingEmptySubsequences: false)
        guard parts.count > 1, let text = parts.last, text.last == 10 else { throw error }
        throw RedisConnection.Refusal(description: String(decoding: text.dropLast(2), as: UTF8.self))
      }
    }
    try take(Array(tail[..<(tail.count - mark.count)]))
  }

  /// It skips the empty lines that a server sends while it prepares a snapshot.
  private func line() throws -> String {
    while true {
      let length = input.withUnsafeReadableBytes { bytes in
        bytes.baseAddress.flatMap { start in memchr(start, 10, bytes.count).map { UnsafeRawPointer($0) - start } }
      }
      guard let length else {
        try fill()
        continue
      }
      if let line = input.readString(length: length + 1), length > 1 { return String(line.dropLast()) }
    }
  }

  private func fill() throws {
    let bytes = try more()
    input.discardReadBytes()
    receivedCount += input.writeImmutableBuffer(bytes)
  }

  private static var otherProtocol: RedisConnection.Failure {
    .init(description: "what answers does not speak the Redis protocol")
  }
}
