import Changes
import NIOCore
import NIOWebSocket
import Runtime
import Schema
import Synchronization
import Tokens
import Values

/// A topic that one client has joined, under one token at a time.
final class RealtimeChannel: @unchecked Sendable {
  // `@unchecked`: only its loop uses the variables.

  let request: ChannelJoin
  let loop: any Loop
  private let token: Mutex<String>
  private let peer: Peer
  let outbox: Outbox
  private let realtime: Realtime
  private let changeFrame: (head: [UInt8], tail: UInt8)
  private var start: StreamPosition?
  /// The client has all changes before it. Nil where it wants none.
  private(set) var position: StreamPosition?
  private(set) var isJoined = false
  /// The bindings whose role has lost its privilege, and that have been told so.
  private var refused: Set<Int> = []

  init(
    _ request: ChannelJoin, token: String, from peer: Peer, _ outbox: Outbox, on loop: any Loop, _ realtime: Realtime
  ) {
    self.request = request
    self.token = Mutex(token)
    self.peer = peer
    self.outbox = outbox
    self.loop = loop
    self.realtime = realtime
    changeFrame = PhoenixMessage.frame(
      topic: request.topic, event: "postgres_changes", reference: nil, joinReference: nil, in: outbox.version)
  }

  /// Checks the channel's current token, and returns its bearer. Any thread may call it.
  func caller() throws(SQLError) -> APICaller {
    let services = realtime.services
    return try services.logins.bearer(of: token.withLock { $0 }, in: services.settings.database, from: peer)
  }

  // MARK: Joining and leaving

  /// - Throws: why the client may not have what it asks for.
  func check() async throws(SQLError) {
    try await realtime.services.logins.requireCurrentRoles()
    let caller = try caller()
    guard !request.bindings.isEmpty else { return }
    try await realtime.visibility.check(request, for: caller)
    let now = try await realtime.changes.now()
    guard request.since ?? now <= now else { throw SQLError(.invalidParameterValue, "since lies in the future") }
    start = now
  }

  func join(reply: (JSONValue) -> Void) {
    isJoined = true
    realtime.broadcasts.add(self)
    position = start.map { realtime.changes.add(self, now: $0) }
    reply(JSONValue(["postgres_changes": .array(request.bindings.map(\.confirmation))]))
    if let position { tell("ok", "Subscribed to PostgreSQL", of: "postgres_changes", at: position) }
  }

  func leave() {
    guard exchange(&isJoined, with: false) else { return }
    realtime.broadcasts.remove(self)
    realtime.changes.remove(self)
  }

  /// - Parameter event: `phx_close`, or `phx_error` where the client should join again.
  func end(by event: String) {
    leave()
    outbox.send(
      event, JSONValue([:]), to: request.topic, reference: request.reference, joinReference: request.reference)
  }

  private func tell(_ status: String, _ text: String, of subject: String, at position: StreamPosition? = nil) {
    let payload = JSONValue([
      "channel": .string(String(request.topic.dropFirst("realtime:".count))), "extension": .string(subject),
      "status": .string(status), "message": .string(text), "position": position.map { .string($0.description) },
    ])
    outbox.send("system", payload, to: request.topic)
  }

  // MARK: Tokens

  func renew(_ text: String) {
    token.withLock { $0 = text }
    _ = hasGoodToken()
  }

  /// Ends the channel where its token is not good any more.
  func hasGoodToken() -> Bool {
    guard isJoined else { return false }
    do { _ = try caller() } catch {
      tell("error", error.message, of: "system")
      end(by: "phx_close")
    }
    return isJoined
  }

  // MARK: Broadcasts

  /// - Returns: whether the client wants a reply.
  func broadcast(_ message: PhoenixMessage) throws(SQLError) -> Bool {
    guard hasGoodToken() else { return false }
    guard message.payload["persist"]?.given == nil else { throw .unsupported("storing a broadcast") }
    let event = message.payload["event"]?.string ?? ""
    let content = message.bytes.map { Broadcast.Content.bytes(event: event, $0) } ?? .json(message.payload.description)
    try realtime.broadcasts.send(
      Broadcast(topic: request.topic, content: content), but: request.hearsItself ? nil : self)
    return request.wantsAcknowledgments
  }

  func hear(_ broadcast: Broadcast) {
    guard hasGoodToken() else { return }
    switch broadcast.content {
    case .json(let payload):
      let frame = PhoenixMessage.frame(
        topic: request.topic, event: "broadcast", reference: nil, joinReference: nil, in: outbox.version)
      outbox.send([ByteBuffer(bytes: frame.head + payload.utf8 + [frame.tail])])
    case .bytes(let event, let bytes):
      // The first version has no message for bytes.
      guard outbox.version == .second else { return }
      let message = PhoenixMessage.binaryBroadcast(topic: request.topic, event: event, bytes)
      outbox.send([ByteBuffer(bytes: message)], isText: false)
    }
  }

  // MARK: Changes

  func take(_ delivery: Delivery) {
    guard isJoined else { return }
    outbox.send(
      delivery.changes.lazy.map { [changeFrame] binding, data in
        var message = ByteBuffer()
        message.reserveCapacity(changeFrame.head.count + data.count + 32)
        message.writeBytes(changeFrame.head)
        message.writeString(#"{"ids":["# + String(binding) + #"],"data":"#)
        message.writeBytes(data)
        message.writeBytes([UInt8(ascii: "}"), changeFrame.tail])
        return message
      })
    if !refused.isEmpty { refused.subtract(delivery.changes.map(\.binding)) }
    for (binding, error) in delivery.refusals where refused.insert(binding).inserted {
      tell("error", error.withHint, of: "postgres_changes")
    }
    if let error = delivery.failure { return fail(error) }
    if let reached = delivery.position { position = max(reached, position ?? reached) }
  }

  /// The client may have missed changes.
  private func fail(_ error: SQLError) {
    guard hasGoodToken() else { return }
    tell("error", error.withHint, of: "postgres_changes")
    end(by: "phx_error")
    // The client has to go to another node.
    if error.mayPassInStream { outbox.socket.close(.tryAgainLater, error.message) }
  }
}

/// What a channel gets of one batch of changes.
struct Delivery: Sendable {
  var changes: [(binding: Int, data: [UInt8])] = []
  /// The role lacks a privilege for these bindings now. They go on when it has it again.
  var refusals: [(binding: Int, error: SQLError)] = []
  /// Ends the channel.
  var failure: SQLError?
  var position: StreamPosition?

  /// Brings deliveries to their channels, in order, with one job for each event loop.
  static func send(_ all: [(channel: RealtimeChannel, delivery: Delivery)]) {
    for share in Dictionary(grouping: all, by: { ObjectIdentifier($0.channel.loop) }).values {
      share[0].channel.loop.execute { for (channel, delivery) in share { channel.take(delivery) } }
    }
  }
}
