import Glibc
import NIOCore
import Security

/// One connection to a Redis port. Every call blocks, and one thread uses it at a time.
package final class RedisConnection {
  package struct Failure: Error, CustomStringConvertible {
    package let description: String
  }

  /// An error reply to a command that had to succeed.
  package struct Refusal: Error, CustomStringConvertible {
    package let description: String

    package init(description: String) { self.description = description }
  }

  /// `cluster/start` and `apus demo` put a node's Redis port so far above its SQL port.
  package static let portOffset = 1_000

  private let descriptor: Int32
  private let tls: TLSSession?
  /// What came with the end of the TLS handshake.
  private var early: ByteBuffer?
  /// It must not outlive the connection.
  package private(set) lazy var replies = ReplyReader { [unowned self] in try early.take() ?? read() }

  /// - Parameters:
  ///   - tls: a client's session that has not begun.
  ///   - timeoutSeconds: for connecting, and for each wait for the server.
  package init(host: String = "127.0.0.1", port: Int, tls: TLSSession? = nil, timeoutSeconds: Int = 120) throws {
    (descriptor, self.tls) = (try Self.connect(to: host, port: port, timeoutSeconds: timeoutSeconds), tls)
    while let tls, !tls.isEstablished {
      try write(tls.takeOutput())
      early = try read()
    }
  }

  deinit { close(descriptor) }

  private static func connect(to host: String, port: Int, timeoutSeconds: Int) throws -> Int32 {
    var (hints, found): (addrinfo, UnsafeMutablePointer<addrinfo>?) = (addrinfo(), nil)
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    guard getaddrinfo(host, "\(port)", &hints, &found) == 0, let first = found else {
      throw Failure(description: "the host \(host) is not known")
    }
    defer { freeaddrinfo(first) }
    var problem = ""
    for address in sequence(first: first, next: { $0.pointee.ai_next }).map(\.pointee) {
      let descriptor = socket(address.ai_family, address.ai_socktype | Int32(SOCK_CLOEXEC.rawValue), 0)
      var (limit, on) = (timeval(tv_sec: timeoutSeconds, tv_usec: 0), Int32(1))
      for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
        setsockopt(descriptor, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
      }
      setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &on, 4)
      if Glibc.connect(descriptor, address.ai_addr, address.ai_addrlen) == 0 { return descriptor }
      problem = String(cString: strerror(errno))
      close(descriptor)
    }
    throw Failure(description: "cannot connect to \(host):\(port): \(problem)")
  }

  // MARK: Commands

  @discardableResult
  package func call(_ words: String...) throws -> RedisValue { try pipeline([words])[0] }

  /// Sends all commands before it reads a reply.
  @discardableResult
  package func pipeline(_ commands: [[String]]) throws -> [RedisValue] {
    try send(commands.map { $0.map { Array($0.utf8) } })
    return try commands.map { _ in try receive() }
  }

  package func send(_ commands: [[[UInt8]]]) throws {
    var bytes = ByteBuffer()
    for command in commands {
      bytes.writeString("*\(command.count)\r\n")
      for argument in command {
        bytes.writeString("$\(argument.count)\r\n")
        bytes.writeBytes(argument)
        bytes.writeString("\r\n")
      }
    }
    tls?.encrypt(bytes)
    try write(tls == nil ? bytes : tls?.takeOutput())
  }

  package func receive() throws -> RedisValue { try replies.value() }

  /// Sends a command that must succeed.
  @discardableResult
  package func require(_ words: String...) throws -> RedisValue {
    let reply = try pipeline([words])[0]
    if case .error(let text) = reply { throw Refusal(description: text) }
    return reply
  }

  /// Reads one snapshot of an Apus cluster as an RDB file.
  /// - Parameter databases: nil for all.
  package func export(databases: [Int]?, _ take: ([UInt8]) throws -> Void) throws {
    try require("REPLCONF", "rdb-only", "1")
    if let databases { try require("REPLCONF", "databases", databases.map(String.init).joined(separator: ",")) }
    try send([[Array("SYNC".utf8)]])
    try replies.snapshot(take)
  }

  /// Whether bytes, or the connection's end, arrive within a time.
  package func awaitInput(milliseconds: Int32) -> Bool {
    var event = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    return replies.hasBytes || poll(&event, 1, milliseconds) > 0
  }

  // MARK: Bytes

  private func write(_ bytes: ByteBuffer?) throws {
    var rest = bytes ?? ByteBuffer()
    while rest.readableBytes > 0 {
      let count = rest.withUnsafeReadableBytes { Glibc.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { throw Self.lost }
      rest.moveReaderIndex(forwardBy: count)
    }
  }

  private func read() throws -> ByteBuffer {
    var (bytes, count) = (ByteBuffer(), 0)
    bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: 16 << 10) { room in
      repeat { count = recv(descriptor, room.baseAddress, room.count, 0) } while count < 0 && errno == EINTR
      return max(0, count)
    }
    guard count > 0 else { throw count == 0 ? Failure(description: "the server has closed the connection") : Self.lost }
    let plain = try tls?.decrypt(bytes) ?? bytes
    try write(tls?.takeOutput())
    return plain
  }

  private static var lost: Failure {
    Failure(description: errno == EAGAIN ? "the server does not answer in time" : String(cString: strerror(errno)))
  }
}
