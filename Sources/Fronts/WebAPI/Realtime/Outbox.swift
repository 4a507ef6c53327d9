import NIOCore
import NIOWebSocket
import Runtime
import Synchronization
import Values

/// Sends messages to one subscriber, and drops a subscriber that does not read them.
final class Outbox: @unchecked Sendable {
  // `@unchecked`: only the socket's loop uses it, except for `unsentBytes`, which is atomic.

  let socket: WebSocket
  let version: PhoenixMessage.Version
  private let services: APIServices
  private let unsent = Atomic(0)
  private var isDropped = false

  /// What a socket keeps for each pending write.
  private static let frameBytes = 100

  init(_ socket: WebSocket, _ version: PhoenixMessage.Version, _ services: APIServices) {
    self.socket = socket
    self.version = version
    self.services = services
  }

  func send(
    _ event: String, _ payload: JSONValue, to topic: String, reference: String? = nil, joinReference: String? = nil
  ) {
    let frame = PhoenixMessage.frame(
      topic: topic, event: event, reference: reference, joinReference: joinReference, in: version)
    send([ByteBuffer(bytes: frame.head + payload.description.utf8 + [frame.tail])])
  }

  /// Read it on any thread.
  var unsentBytes: Int { unsent.load(ordering: .relaxed) }

  /// - Parameter messages: a lazy collection makes none beyond the limit.
  func send(_ messages: some Collection<ByteBuffer>, isText: Bool = true) {
    if isDropped { return }
    var count = 0
    for (place, message) in messages.enumerated() {
      let size = message.readableBytes + Self.frameBytes
      count += size
      let total = unsent.add(size, ordering: .relaxed).newValue
      // A buffer's capacity is a power of two.
      guard total <= Limits.unsentBytes, socket.memory.holds(2 * total, for: .output) else { return drop() }
      socket.write(message, isText: isText, then: place == messages.count - 1 ? promise(releasing: count) : nil)
    }
    if count > 0 { socket.flush() }
  }

  private func promise(releasing count: Int) -> EventLoopPromise<Void> {
    let done = socket.channel.eventLoop.makePromise(of: Void.self)
    done.futureResult.whenComplete { [self] _ in
      let left = unsent.subtract(count, ordering: .relaxed).newValue
      _ = socket.memory.holds(2 * left, for: .output)
    }
    return done
  }

  private func drop() {
    isDropped = true
    services.dropCount.add(1, ordering: .relaxed)
    socket.close(.policyViolation, "the subscriber reads too slowly")
  }
}
