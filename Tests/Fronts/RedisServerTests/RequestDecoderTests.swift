import NIOCore
import RedisServer
import TestSupport
import Testing

@Suite("The decoder of Redis commands")
struct RequestDecoderTests {
  private struct Decoded: Equatable {
    var commands: [[[UInt8]]] = []
    var failure: RequestDecoder.Failure?

    var words: [[String]] { commands.map { $0.map { String(decoding: $0, as: UTF8.self) } } }
  }

  /// - Parameter cut: the size of the next piece.
  private func decode(_ bytes: [UInt8], isAuthenticated: Bool = true, cut: () -> Int = { .max }) -> Decoded {
    var (decoder, decoded, rest) = (RequestDecoder(), Decoded(), bytes[...])
    decoder.isAuthenticated = isAuthenticated
    while !rest.isEmpty, decoded.failure == nil {
      let piece = rest.prefix(cut())
      rest = rest.dropFirst(piece.count)
      decoder.append(ByteBuffer(bytes: piece))
      do { while let command = try decoder.next() { decoded.commands.append(command) } } catch {
        decoded.failure = error
      }
      #expect(decoder.byteCount <= bytes.count)
    }
    return decoded
  }

  private func decode(_ text: String, isAuthenticated: Bool = true) -> Decoded {
    decode(Array(text.utf8), isAuthenticated: isAuthenticated)
  }

  @Test("reads arrays and typed lines, and skips empty ones")
  func commands() {
    let decoded = decode(
      "*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n\r\n*0\r\n*-1\r\n  set \"x\\x41\\n\" 'it\\'s' \"\"\nPING\r\n*1\r\n$4\r\nPI")
    #expect(decoded.words == [["GET", "a\r\nb"], ["set", "xA\n", "it's", ""], ["PING"]])
    #expect(decoded.failure == nil)
  }

  @Test(
    "refuses a length before its bytes have come",
    arguments: [
      ("*\(RedisLimits.argumentsMax + 1)\r\n", "invalid multibulk length"), ("*x\r\n", "invalid multibulk length"),
      ("*1\r\n$\(RedisLimits.valueBytesMax + 1)\r\n", "invalid bulk length"), ("*1\r\n$-1\r\n", "invalid bulk length"),
      ("*1\r\n$99999999999999999999\r\n", "invalid bulk length"), ("*1\r\nfoo\r\n", "expected '$', got 'f'"),
      ("*" + String(repeating: "1", count: 40), "too big mbulk count string"),
      ("set \"a\"b\n", "unbalanced quotes in request"), ("set 'a\n", "unbalanced quotes in request"),
    ])
  func refusals(text: String, reason: String) { #expect(decode(text).failure == .malformed(reason)) }

  @Test("bounds a line, a whole command, and a command before the login")
  func bounds() {
    #expect(
      decode([UInt8](repeating: 65, count: RedisLimits.inlineBytesMax)).failure == .malformed("too big inline request"))
    #expect(decode("*11\r\n", isAuthenticated: false).failure == .malformed("unauthenticated multibulk length"))
    #expect(decode("*1\r\n$16385\r\n", isAuthenticated: false).failure == .malformed("unauthenticated bulk length"))
    var (decoder, value) = (RequestDecoder(), ByteBuffer(string: "$\(RedisLimits.valueBytesMax)\r\n"))
    value.writeRepeatingByte(0, count: RedisLimits.valueBytesMax + 2)
    decoder.append(ByteBuffer(string: "*9\r\n"))
    for _ in 0..<RedisLimits.requestBytesMax / RedisLimits.valueBytesMax {
      decoder.append(value)
      #expect(throws: Never.self) { try decoder.next() }
    }
    decoder.append(ByteBuffer(string: "$1\r\n"))
    #expect(throws: RequestDecoder.Failure.malformed("too big request")) { try decoder.next() }
  }

  @Test("yields no command of an HTTP request", arguments: ["GET / HTTP/1.1", "POST /", "Host: a", "PUT /x HTTP/1.0"])
  func http(line: String) { #expect(decode(line + "\r\n\r\nFLUSHALL\r\n") == Decoded(failure: .http)) }

  @Test("finds the same in damaged input, however that is cut", arguments: Seed.sample(2))
  func fuzz(seed: Seed) {
    var random = seed
    let scraps = [
      "*", "$", "\r\n", "\n", "\r", "-", "0", "1", "9223372036854775807", "\"", "'", "\\", "\\x", " ", "\0",
    ]
    for _ in 0..<1_000 {
      let commands = (0..<3).map { _ in
        (0...Int.random(in: 0..<3, using: &random)).map { _ in
          (0..<Int.random(in: 0..<12, using: &random)).map { _ in UInt8.random(in: 0...255, using: &random) }
        }
      }
      var buffer = ByteBuffer()
      for command in commands { buffer.write(.aggregate(.array, command.map(RedisReply.bulk)), isRESP3: false) }
      var bytes = Array(buffer.readableBytesView)
      let damageCount = Int.random(in: 0..<4, using: &random)
      for _ in 0..<damageCount {
        let place = Int.random(in: 0...bytes.count, using: &random)
        let end = min(bytes.count, place + Int.random(in: 0..<3, using: &random))
        bytes.replaceSubrange(place..<end, with: scraps[Int.random(in: scraps.indices, using: &random)].utf8)
      }
      let whole = decode(bytes)
      #expect(decode(bytes) { Int.random(in: 1...8, using: &random) } == whole, "\(seed): \(bytes)")
      #expect(whole.commands.allSatisfy { !$0.isEmpty }, "\(seed): \(bytes)")
      if damageCount == 0 { #expect(whole == Decoded(commands: commands), "\(seed)") }
    }
  }
}
