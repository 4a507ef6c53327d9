import NIOCore

/// Cuts a client's bytes into commands. It checks each length before it waits for the bytes, and no input can trap.
package struct RequestDecoder {
  /// Both end the connection, since the bytes behind them cannot be trusted.
  package enum Failure: Error, Equatable {
    case malformed(String)
    /// A web page can make a browser send such a request to a local port, with commands in its body.
    case http
  }

  /// Before a login, only short commands are accepted.
  package var isAuthenticated = true
  private var input = ByteBuffer()
  private var arguments: [Bytes] = []
  private var missingCount = 0
  private var argumentBytes = 0

  package init() {}

  /// What it holds of commands that it has not yielded.
  package var byteCount: Int { input.readableBytes + argumentBytes }

  package mutating func append(_ bytes: ByteBuffer) {
    if input.readableBytes == 0 { return input = bytes }
    if input.readerIndex > input.readableBytes { input.discardReadBytes() }
    input.writeImmutableBuffer(bytes)
  }

  /// - Returns: the next command with its arguments, or nil where more bytes are needed.
  package mutating func next() throws(Failure) -> [[UInt8]]? {
    while missingCount == 0 {
      guard let first = input.getInteger(at: input.readerIndex, as: UInt8.self) else {
        input = ByteBuffer()
        return nil
      }
      if first != "*" {
        guard let words = try inlineCommand() else { return nil }
        if words.isEmpty { continue }
        return words
      }
      guard let (number, size) = try header(tooLong: "too big mbulk count string") else { return nil }
      guard let count = number, count <= RedisLimits.argumentsMax else { throw .malformed("invalid multibulk length") }
      guard isAuthenticated || count <= 10 else { throw .malformed("unauthenticated multibulk length") }
      input.moveReaderIndex(forwardBy: size)
      missingCount = max(0, count)
      arguments.reserveCapacity(min(missingCount, 1024))
    }
    while missingCount > 0 {
      guard let argument = try bulk() else { return nil }
      arguments.append(argument)
      missingCount -= 1
    }
    argumentBytes = 0
    return exchange(&arguments, with: [])
  }

  private mutating func bulk() throws(Failure) -> Bytes? {
    guard let (number, size) = try header(tooLong: "too big bulk count string") else { return nil }
    let mark = input.getInteger(at: input.readerIndex, as: UInt8.self) ?? 0
    guard mark == "$" else { throw .malformed("expected '$', got '\([mark].text)'") }
    guard let count = number, count >= 0, count <= RedisLimits.valueBytesMax else {
      throw .malformed("invalid bulk length")
    }
    guard isAuthenticated || count <= 16 << 10 else { throw .malformed("unauthenticated bulk length") }
    guard argumentBytes + count <= RedisLimits.requestBytesMax else { throw .malformed("too big request") }
    guard input.readableBytes >= size + count + 2 else { return nil }
    let bytes = input.withUnsafeReadableBytes { Bytes(UnsafeRawBufferPointer(rebasing: $0[size..<size + count])) }
    input.moveReaderIndex(forwardBy: size + count + 2)
    argumentBytes += count
    return bytes
  }

  /// The number behind the first byte of a line, and the size of the line.
  private func header(tooLong: String) throws(Failure) -> (number: Int?, size: Int)? {
    let sizeMax = 32
    let found = input.withUnsafeReadableBytes { bytes -> (number: Int?, size: Int)? in
      guard let end = bytes.prefix(sizeMax).firstIndex(of: 13), end + 1 < bytes.count else { return nil }
      return (Numbers.integer(UnsafeRawBufferPointer(rebasing: bytes[min(1, end)..<end])), end + 2)
    }
    if found == nil, input.readableBytes > sizeMax { throw .malformed(tooLong) }
    return found
  }

  private mutating func inlineCommand() throws(Failure) -> [Bytes]? {
    let end = input.withUnsafeReadableBytes { $0.prefix(RedisLimits.inlineBytesMax).firstIndex(of: 10) }
    guard let end, let line = input.readBytes(length: end + 1) else {
      if input.readableBytes >= RedisLimits.inlineBytesMax { throw .malformed("too big inline request") }
      return nil
    }
    let plain = line.split(whereSeparator: \.isBlank)
    if plain.count == 3, plain[2].starts(with: "HTTP/".utf8) { throw .http }
    if let first = plain.first.map(Bytes.init), first.isKeyword("post") || first.isKeyword("host:") { throw .http }
    var words = InlineWords(line)
    guard let all = words.all() else { throw .malformed("unbalanced quotes in request") }
    return all
  }
}
