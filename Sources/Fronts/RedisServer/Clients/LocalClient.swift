import Runtime

/// A client without a socket, which never leaves.
final class LocalClient: WaitingClient, RedisListener, @unchecked Sendable {
  // `@unchecked`: confined to its loop, but for `deliver`.

  let loop: any Loop
  let isInputOver = false
  var inputEnded: (@Sendable () -> Void)?
  private let hear: @Sendable (String) -> Void

  init(on loop: any Loop, hear: @escaping @Sendable (String) -> Void = { _ in }) {
    self.loop = loop
    self.hear = hear
  }

  func flush() {}

  func deliver(_ message: Publication, for topic: Channels.Topic) { hear(message.payload.text) }

  func miss(_ topic: Channels.Topic, at time: UInt64) {}
}
