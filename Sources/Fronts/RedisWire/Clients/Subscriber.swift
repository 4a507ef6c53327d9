import Keys
import Runtime

/// The subscriptions of one client.
final class Subscriber: @unchecked Sendable {
  // `@unchecked`: confined to the client's loop, but for `deliver`.

  private let socket: ClientSocket
  private let services: RedisServices
  private var topics: Set<Channels.Topic> = []
  private(set) var byteCount = 0

  init(_ socket: ClientSocket, _ services: RedisServices) { (self.socket, self.services) = (socket, services) }

  var isSubscribed: Bool { !topics.isEmpty }

  func count(ofPatterns: Bool) -> Int { topics.count { $0.isPattern == ofPatterns } }

  func subscribe(to names: ArraySlice<Bytes>, arePatterns: Bool) throws {
    let wanted = try Self.topics(names, arePatterns: arePatterns)
    guard wanted.reduce(byteCount, { $0 + Self.cost(of: $1) }) <= RedisLimits.keptNameBytesMax else {
      throw CommandError("a client's subscriptions may have \(RedisLimits.keptNameBytesMax) bytes")
    }
    for topic in wanted {
      set(topic, isSubscribed: true)
      confirm(arePatterns ? "psubscribe" : "subscribe", topic.name)
    }
  }

  /// From all of that kind where no name is given.
  func unsubscribe(from names: ArraySlice<Bytes>, arePatterns: Bool) throws {
    let word = arePatterns ? "punsubscribe" : "unsubscribe"
    let own = topics.filter { $0.isPattern == arePatterns }.sorted { KeyRange.isLess($0.name, $1.name) }
    let leaving = names.isEmpty ? own : try Self.topics(names, arePatterns: arePatterns)
    if leaving.isEmpty { confirm(word, nil) }
    for topic in leaving {
      set(topic, isSubscribed: false)
      confirm(word, topic.name)
    }
  }

  func leaveAll() { for topic in topics { set(topic, isSubscribed: false) } }

  /// From any thread. A subscriber that has too much unread is disconnected, since a publisher must not wait for it.
  func deliver(_ message: Publication, for topic: Channels.Topic) {
    socket.loop.execute { [self] in
      guard topics.contains(topic), socket.isOpen else { return }
      let start = topic.isPattern ? [Bytes(text: "pmessage"), topic.name] : [Bytes(text: "message")]
      socket.write(.bulks(start + [message.channel, message.payload], as: .push))
      socket.flushSoon()
      if socket.hasRoomForBacklog { return }
      services.counters.add(.droppedSubscribers)
      socket.abort()
    }
  }

  private static func topics(_ names: ArraySlice<Bytes>, arePatterns: Bool) throws -> [Channels.Topic] {
    try names.map { name in
      guard name.count <= RedisLimits.nameBytesMax else { throw CommandError.nameTooLong }
      return arePatterns ? .pattern(try Glob(name)) : .channel(name)
    }
  }

  private static func cost(of topic: Channels.Topic) -> Int { topic.name.count + 4 * RedisLimits.overheadBytes }

  private func set(_ topic: Channels.Topic, isSubscribed: Bool) {
    guard isSubscribed ? topics.insert(topic).inserted : topics.remove(topic) != nil else { return }
    byteCount += isSubscribed ? Self.cost(of: topic) : -Self.cost(of: topic)
    services.channels.set(self, on: topic, isSubscribed: isSubscribed)
  }

  private func confirm(_ word: String, _ name: Bytes?) {
    socket.write(.aggregate(.push, [.text(word), .optional(name), .integer(topics.count)]))
  }
}
