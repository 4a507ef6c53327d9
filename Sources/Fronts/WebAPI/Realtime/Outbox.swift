import NIOCore
import NIOWebSocket
import Runtime
import Values

/// Sends messages to one subscriber, and drops a subscriber that does not read them.
final class Outbox: @unchecked Sendable {
  // `@unchecked`: only the socket's loop uses it.

  let socket: WebSocket
  let version: PhoenixMessage.Version
  private let services: APIServices
  private let share: MemoryShare
  private var unsentBytes = 0
  private var isDropped = false

  init(_ socket: WebSocket, _ version: PhoenixMessage.Version, _ services: APIServices) {
    self.socket = socket
    self.version = version
    self.services = services
    share = MemoryShare(of: services.memory)
  }

  func send(
    _ event: String, _ payload: JSONValue, to topic: String, reference: String? = nil, joinReference: String? = nil
  ) {
    let frame = PhoenixMessage.frame(
      topic: topic, event: event, reference: reference, joinReference: joinReference, in: version)
    send([ByteBuffer(bytes: frame.head + payload.description.utf8 + [frame.tail])])
  }

  func send(_ messages: [ByteBuffer], isText: Bool = true) {
    guard !isDropped, !messages.isEmpty else { return }
    let count = messages.reduce(0) { $0 + $1.readableBytes }
    // Only what the last messages have left behind shows that the client is slow.
    guard unsentBytes <= Limits.unsentBytes, unsentBytes == 0 || share.holds(unsentBytes + count) else {
      isDropped = true
      services.dropCount.add(1, ordering: .relaxed)
      return socket.close(.policyViolation, "the subscriber reads too slowly")
    }
    unsentBytes += count
    let done = socket.channel.eventLoop.makePromise(of: Void.self)
    done.futureResult.whenComplete { [self] _ in
      unsentBytes -= count
      if share.bytes > unsentBytes { share.hold(unsentBytes) }
    }
    for place in messages.indices {
      socket.write(messages[place], isText: isText, then: place == messages.count - 1 ? done : nil)
    }
    socket.flush()
  }
}
