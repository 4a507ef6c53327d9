import Glibc

/// One end of the socket between a node and a helper. A message is its length in eight bytes, and then its bytes.
struct HelperSocket {
  /// The other end is closed.
  struct Closed: Error {
    /// Whether it has left bytes unread that were sent to it.
    let hasLeftInput: Bool
  }

  private let descriptor: Int32

  /// - Parameter milliseconds: how long a transfer may stand still before it calls its `waiting`.
  init(_ descriptor: Int32, waitingFor milliseconds: Int) {
    self.descriptor = descriptor
    var time = timeval(tv_sec: milliseconds / 1000, tv_usec: milliseconds % 1000 * 1000)
    for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
      setsockopt(descriptor, SOL_SOCKET, option, &time, socklen_t(MemoryLayout<timeval>.size))
    }
  }

  func send(_ message: [UInt8], waiting: () throws -> Void) throws {
    let bytes = withUnsafeBytes(of: message.count) { $0 + message }
    try bytes.withUnsafeBytes { buffer in
      try transfer(buffer.count, waiting) {
        Glibc.send(descriptor, buffer.baseAddress?.advanced(by: $0), buffer.count - $0, Int32(MSG_NOSIGNAL))
      }
    }
  }

  /// - Parameter reserving: gets the message's length before its bytes are allocated.
  func receive(reserving: (Int) throws -> Void, waiting: () throws -> Void) throws -> [UInt8] {
    var count: UInt = 0
    try withUnsafeMutableBytes(of: &count) { try fill($0, waiting) }
    guard count <= UInt32.max else { throw Closed(hasLeftInput: false) }
    try reserving(Int(count))
    var message = [UInt8](repeating: 0, count: Int(count))
    try message.withUnsafeMutableBytes { try fill($0, waiting) }
    return message
  }

  /// It also ends the socket for the copies of its descriptor.
  func close() {
    shutdown(descriptor, Int32(SHUT_RDWR))
    Glibc.close(descriptor)
  }

  private func fill(_ buffer: UnsafeMutableRawBufferPointer, _ waiting: () throws -> Void) throws {
    try transfer(buffer.count, waiting) { recv(descriptor, buffer.baseAddress?.advanced(by: $0), buffer.count - $0, 0) }
  }

  private func transfer(_ count: Int, _ waiting: () throws -> Void, from move: (Int) -> Int) throws {
    var done = 0
    while done < count {
      switch move(done) {
      case 0: throw Closed(hasLeftInput: false)
      case -1 where errno == EAGAIN || errno == EINTR: try waiting()
      case -1: throw Closed(hasLeftInput: errno == EPIPE || errno == ECONNRESET)
      case let moved: done += moved
      }
    }
  }
}
