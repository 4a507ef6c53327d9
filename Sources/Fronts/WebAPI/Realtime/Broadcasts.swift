import Foundation
import NIOHTTP1
import Operations
import RestQueries
import Runtime
import Synchronization
import Transactions
import Values

/// A message from one client to those that have joined a topic. Nothing stores it.
struct Broadcast: Sendable {
  enum Content: Sendable {
    /// With its event.
    case json(String)
    case bytes(event: String, [UInt8])
  }

  var topic: String
  var content: Content

  /// Broadcasts travel between nodes as notifications. No database has this name, so no session can send or hear them.
  fileprivate static let database = "\u{1f}broadcast"

  init(topic: String, content: Content) {
    self.topic = topic
    self.content = content
  }

  /// JSON goes behind a `j`. Bytes go in Base64, followed by a blank and their event.
  fileprivate var notification: ChannelMessage {
    let payload =
      switch content {
      case .json(let text): "j" + text
      case .bytes(let event, let bytes): "b\(Data(bytes).base64EncodedString()) \(event)"
      }
    return ChannelMessage(database: Self.database, channel: topic, payload: payload, processID: 0)
  }

  fileprivate init?(_ notification: ChannelMessage) {
    guard notification.database == Self.database else { return nil }
    topic = notification.channel
    let rest = notification.payload.utf8.dropFirst()
    guard notification.payload.utf8.first == UInt8(ascii: "b") else {
      content = .json(String(decoding: rest, as: UTF8.self))
      return
    }
    let encoded = rest.prefix { $0 != UInt8(ascii: " ") }
    guard let bytes = Data(base64Encoded: Data(encoded)) else { return nil }
    content = .bytes(event: String(decoding: rest.dropFirst(encoded.count + 1), as: UTF8.self), Array(bytes))
  }
}

/// Brings broadcasts to the channels of their topics, on all nodes, in the order in which each client has sent them.
final class Broadcasts: Sendable {
  private struct State {
    var channels: [[UInt8]: [ObjectIdentifier: (channel: RealtimeChannel, since: UInt64)]] = [:]
    /// For the other nodes.
    var unsent: [ChannelMessage] = []
    var unsentBytes = 0
    var isSending = false
  }

  private let services: APIServices
  private let state = Mutex(State())

  init(_ services: APIServices) {
    self.services = services
    services.node.gateway.onMissedMessages { [weak self] in self?.endChannels(of: $0) }
  }

  func add(_ channel: RealtimeChannel) {
    let member = (channel, services.node.runtime.clock.monotonicNanoseconds())
    state.withLock { $0.channels[Array(channel.request.topic.utf8), default: [:]][ObjectIdentifier(channel)] = member }
  }

  func remove(_ channel: RealtimeChannel) {
    let topic = Array(channel.request.topic.utf8)
    state.withLock { state in
      state.channels[topic]?[ObjectIdentifier(channel)] = nil
      if state.channels[topic]?.isEmpty == true { state.channels[topic] = nil }
    }
  }

  func send(_ broadcast: Broadcast, but sender: RealtimeChannel? = nil) throws(SQLError) {
    let notification = broadcast.notification
    let wasSending = try state.withLock { state throws(SQLError) in
      guard state.unsentBytes < Limits.unsentBytes else {
        throw SQLError(.insufficientResources, "too many broadcasts wait for other nodes")
      }
      state.unsent.append(notification)
      state.unsentBytes += 300 + notification.payload.utf8.count
      return exchange(&state.isSending, with: true)
    }
    deliver(broadcast, but: sender)
    guard !wasSending else { return }
    services.node.runtime.spawn { [self] in
      while let batch = takeUnsent() { await services.node.gateway.tell(batch) }
    }
  }

  private func takeUnsent() -> [ChannelMessage]? {
    state.withLock { state in
      state.unsentBytes = 0
      state.isSending = !state.unsent.isEmpty
      return state.isSending ? exchange(&state.unsent, with: []) : nil
    }
  }

  func hear(_ notifications: [ChannelMessage]) {
    for broadcast in notifications.compactMap(Broadcast.init) { deliver(broadcast, but: nil) }
  }

  /// After `phx_error` a client joins again, and knows that it has been away.
  private func endChannels(of missed: MissedMessages) {
    for (channel, since) in state.withLock({ $0.channels.values.flatMap(\.values) })
    where missed.includes(channel.request.topic, Broadcast.database, since) {
      channel.loop.execute { if channel.isJoined { channel.end(by: "phx_error") } }
    }
  }

  private func deliver(_ broadcast: Broadcast, but sender: RealtimeChannel?) {
    let members = state.withLock { $0.channels[Array(broadcast.topic.utf8)] } ?? [:]
    let channels = members.values.map(\.channel).filter { $0 !== sender }
    for share in Dictionary(grouping: channels, by: { ObjectIdentifier($0.loop) }).values {
      share[0].loop.execute { for channel in share { channel.hear(broadcast) } }
    }
  }

  // MARK: Over HTTP

  /// - Parameter path: empty for a list of messages in the body, or `/TOPIC/events/EVENT` for one payload.
  func respond(to request: APIRequest, at path: ArraySlice<UInt8>) throws(RestError) -> Response {
    guard request.head.method == .POST else { throw RestError(405, "PGRST117", "a broadcast is sent by POST") }
    guard request.body.count <= Limits.messageBytes else {
      throw RestError(413, "54000", "a broadcast has \(Limits.messageBytes >> 10) KiB at most")
    }
    try Self.requirePublic(try request.parameter("private").map { .string($0) })
    let document = try? JSONValue.parse(utf8: request.body, depthMax: 100)
    let parts = try path.split(separator: UInt8(ascii: "/")).map { part throws(RestError) in
      String(decoding: try QueryString.decoded(part), as: UTF8.self)
    }
    var all: [Broadcast] = []
    if parts.count == 3, parts[1] == "events" {
      let bytes = request.fields["content-type"] == "application/octet-stream" ? request.body : nil
      all = [try Self.broadcast(topic: parts[0], event: parts[2], payload: document, bytes: bytes)]
    } else if parts.isEmpty, let messages = document?["messages"]?.elements, messages.count <= Limits.messagesPerSecond
    {
      all = try messages.map { message throws(RestError) in
        try Self.requirePublic(message["private"])
        return try Self.broadcast(
          topic: message["topic"]?.string, event: message["event"]?.string, payload: message["payload"])
      }
    } else {
      throw RestError(400, "PGRST102", "the body must have a list of at most \(Limits.messagesPerSecond) messages")
    }
    do { for broadcast in all { try send(broadcast) } } catch { throw RestError(error) }
    return Response(status: 202)
  }

  private static func requirePublic(_ isPrivate: JSONValue?) throws(RestError) {
    guard isPrivate?.given == nil || isPrivate?.truth == false else { throw .unsupported("private channels") }
  }

  private static func broadcast(topic: String?, event: String?, payload: JSONValue?, bytes: [UInt8]? = nil)
    throws(RestError) -> Broadcast
  {
    guard let topic = topic.map({ "realtime:" + $0 }), let event, payload != nil || bytes != nil,
      max(topic.utf8.count, event.utf8.count) <= PhoenixMessage.topicBytesMax
    else {
      throw RestError(400, "PGRST102", "a broadcast has a topic and an event of at most 255 bytes, and a payload")
    }
    if let bytes { return Broadcast(topic: topic, content: .bytes(event: event, bytes)) }
    let message = JSONValue(["type": .string("broadcast"), "event": .string(event), "payload": payload])
    return Broadcast(topic: topic, content: .json(message.description))
  }
}
