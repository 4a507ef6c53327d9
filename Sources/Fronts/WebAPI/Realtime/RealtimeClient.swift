import Changes
import DequeModule
import NIOCore
import NIOWebSocket
import RestQueries
import Runtime
import Schema
import Values

/// One WebSocket of `/realtime/v1`. It serves the client's messages in order, and keeps its channels.
final class RealtimeClient: WebSocketReceiver, @unchecked Sendable {
  // `@unchecked`: only the socket's loop uses it.

  private let outbox: Outbox
  /// For the channels that bring none of their own.
  private let token: String
  private let peer: Peer
  private let loop: NIOLoop
  private let realtime: Realtime
  private var channels: [String: RealtimeChannel] = [:] {
    didSet { channelBytes = channels.values.reduce(0) { $0 + $1.request.byteCount } }
  }
  /// As they have arrived. Only the message that is being served is parsed.
  private var inbox: Deque<(data: [UInt8], isText: Bool)> = []
  private var inboxBytes = 0
  private var channelBytes = 0
  private var isServing = false
  private var isClosed = false
  private var rate = TokenBucket()
  private var heardAt: UInt64
  private var watch: RepeatedTask?

  private var services: APIServices { realtime.services }

  init(_ outbox: Outbox, token: String, from peer: Peer, on loop: NIOLoop, _ realtime: Realtime) {
    self.outbox = outbox
    self.token = token
    self.peer = peer
    self.loop = loop
    self.realtime = realtime
    heardAt = realtime.services.now
    watch = loop.eventLoop.scheduleRepeatedTask(initialDelay: .seconds(2), delay: .seconds(2)) { [self] _ in check() }
  }

  func received(_ data: ByteBuffer, isText: Bool) {
    heardAt = services.now
    guard rate.take(at: heardAt, perSecond: Limits.messagesPerSecond), inbox.count < Limits.messagesPerSecond else {
      return outbox.socket.close(.policyViolation, "more than \(Limits.messagesPerSecond) messages a second")
    }
    inbox.append((Array(buffer: data), isText))
    inboxBytes += data.readableBytes
    guard countKept() else { return closeForMemory() }
    guard !exchange(&isServing, with: true) else { return }
    loop.spawn { [self] in
      let charge = outbox.socket.memory.heap?.payer.chargeTask()
      defer { charge?.keep() }
      while let (data, isText) = inbox.popFirst() {
        await serve(data, isText: isText)
        inboxBytes -= data.count
        outbox.socket.memory.release(.parsed)
        _ = countKept()
      }
      isServing = false
    }
  }

  private func countKept() -> Bool { outbox.socket.memory.holds(inboxBytes + channelBytes, for: .kept) }

  private func closeForMemory() {
    inbox = []
    outbox.socket.close(.tryAgainLater, ConnectionMemory.shortage.message)
  }

  private func serve(_ data: [UInt8], isText: Bool) async {
    guard outbox.socket.memory.holds(PhoenixMessage.parsedBytes(of: data, isText: isText), for: .parsed) else {
      return closeForMemory()
    }
    guard let message = PhoenixMessage(data, isText: isText) else {
      inbox = []
      return outbox.socket.close(.dataInconsistentWithMessage, "this is no message of a channel")
    }
    await serve(message)
  }

  func writabilityChanged() {}

  func closed() {
    isClosed = true
    inbox = []
    watch.take()?.cancel()
    for channel in exchange(&channels, with: [:]).values { channel.leave() }
  }

  /// Ends a silent connection, and the channels whose tokens have expired.
  private func check() {
    guard services.now - heardAt < Limits.idleSeconds * 1_000_000_000 else {
      return outbox.socket.close(.goingAway, "no heartbeat for \(Limits.idleSeconds) s")
    }
    for channel in channels.values { _ = channel.hasGoodToken() }
    channels = channels.filter { $0.value.isJoined }
    _ = countKept()
  }

  private func serve(_ message: PhoenixMessage) async {
    func reply(_ status: String, _ response: JSONValue) {
      outbox.send(
        "phx_reply", JSONValue(["status": .string(status), "response": response]), to: message.topic,
        reference: message.reference, joinReference: message.joinReference)
    }
    do throws(SQLError) {
      if message.event == "heartbeat" {
        let position = channels.values.filter(\.isJoined).compactMap(\.position).min()
        return reply("ok", JSONValue(["position": position.map { .string($0.description) }]))
      }
      if message.event == "phx_join" { return try await join(message) { reply("ok", $0) } }
      guard let channel = channels[message.topic], channel.isJoined else {
        if message.event == "phx_leave" { return reply("ok", JSONValue([:])) }
        throw SQLError(.objectNotInPrerequisiteState, "unmatched topic")
      }
      switch message.event {
      case "phx_leave":
        reply("ok", JSONValue([:]))
        channels.removeValue(forKey: message.topic)?.end(by: "phx_close")
      case "access_token": if let new = try ChannelJoin.token(in: message.payload) { channel.renew(new) }
      case "broadcast": if try channel.broadcast(message) { reply("ok", JSONValue([:])) }
      default: throw .unsupported("the event \(message.event.prefix(100))")
      }
    } catch {
      reply("error", JSONValue(["reason": .string(error.withHint), "code": .string(error.state.code)]))
    }
  }

  private func join(_ message: PhoenixMessage, reply: (JSONValue) -> Void) async throws(SQLError) {
    channels.removeValue(forKey: message.topic)?.leave()
    guard channels.values.count(where: \.isJoined) < Limits.channels else {
      throw SQLError(
        .programLimitExceeded, "ChannelRateLimitReached: a connection has \(Limits.channels) channels at most")
    }
    let request = try ChannelJoin(message)
    let bindingCount = channels.values.filter(\.isJoined).reduce(request.bindings.count) {
      $0 + $1.request.bindings.count
    }
    guard bindingCount <= Limits.bindings else { throw ChannelJoin.tooManyBindings }
    try outbox.socket.memory.require(inboxBytes + channelBytes + request.byteCount, for: .kept)
    let channel = RealtimeChannel(request, token: request.token ?? token, from: peer, outbox, on: loop, realtime)
    try await channel.check()
    if isClosed { return }
    channels[message.topic] = channel
    channel.join(reply: reply)
  }
}

extension SQLError {
  var withHint: String { hint.map { "\(message). \($0)" } ?? message }

  init(_ error: RestError) {
    let state = error.code.hasPrefix("PGRST") ? .syntaxError : SQLState(code: error.code)
    self.init(state, error.message, hint: error.details ?? error.hint)
  }
}
