import Keys
import Operations
import Runtime
import Schema
import Synchronization

/// The subscriptions of one client.
final class Subscriber: RedisListener, @unchecked Sendable {
  // `@unchecked`: confined to the client's loop, but for `deliver`.

  private let socket: RedisSocket
  private let services: RedisServices
  /// With the times at which it has subscribed to them.
  private var topics: [Channels.Topic: UInt64] = [:]
  private(set) var byteCount = 0
  /// It keeps messages in order. On a loop, work from its own thread overtakes that from other threads.
  private let inbox = Mutex<[(Publication, Channels.Topic)]>([])
  private var counts: [Channels.Kind: Int] = [:]
  /// Of the last subscription.
  private var grant = (role: RoleID.superuser, database: 0)
  /// The databases that this role may read, as of a version of the catalog.
  private var readable: (databases: [Int], version: UInt64)?

  init(_ socket: RedisSocket, _ services: RedisServices) { (self.socket, self.services) = (socket, services) }

  var isSubscribed: Bool { !topics.isEmpty }

  func count(of kind: Channels.Kind) -> Int { counts[kind] ?? 0 }

  nonisolated(nonsending) func subscribe(
    to names: ArraySlice<Bytes>, of kind: Channels.Kind, as role: RoleID, in database: Int
  ) async throws {
    grant = (role, database)
    readable = nil
    let wanted = try Self.topics(names, of: kind)
    guard wanted.reduce(byteCount, { $0 + Self.cost(of: $1) }) <= RedisLimits.keptNameBytesMax else {
      throw CommandError("a client's subscriptions may have \(RedisLimits.keptNameBytesMax) bytes")
    }
    // Publishers have to know of this node before the client has its confirmation, and no message may come before that.
    let interests = wanted.map(Interest.init)
    await services.channels.ownInterests.announce(interests)
    defer { services.channels.ownInterests.remove(interests) }
    for topic in wanted {
      set(topic, isSubscribed: true)
      confirm("subscribe", kind, topic.name)
    }
  }

  /// From all of that kind where no name is given.
  func unsubscribe(from names: ArraySlice<Bytes>, of kind: Channels.Kind) throws {
    let own = topics.keys.filter { $0.kind == kind }.sorted { KeyRange.isLess($0.name, $1.name) }
    let leaving = names.isEmpty ? own : try Self.topics(names, of: kind)
    if leaving.isEmpty { confirm("unsubscribe", kind, nil) }
    for topic in leaving {
      set(topic, isSubscribed: false)
      confirm("unsubscribe", kind, topic.name)
    }
  }

  func leaveAll() { for topic in topics.keys { set(topic, isSubscribed: false) } }

  func deliver(_ message: Publication, for topic: Channels.Topic) {
    let isFirst = inbox.withLock { inbox in
      inbox.append((message, topic))
      return inbox.count == 1
    }
    guard isFirst else { return }
    socket.loop.execute { [self] in
      for (message, topic) in inbox.withLock({ exchange(&$0, with: []) }) { write(message, for: topic) }
    }
  }

  func miss(_ topic: Channels.Topic, at time: UInt64) {
    socket.loop.execute { [self] in
      guard let since = topics[topic], since <= time, !socket.isAborted else { return }
      services.counters.add(.droppedSubscribers)
      socket.abort()
    }
  }

  /// A subscriber that has too much unread is disconnected, since a publisher must not wait for it.
  private func write(_ message: Publication, for topic: Channels.Topic) {
    guard topics[topic] != nil, socket.isOpen, !socket.isAborted else { return }
    guard mayRead(grant.database) else { return socket.abort() }
    if let database = message.database, !mayRead(database) { return }
    let start = [Bytes(text: topic.kind.rawValue + "message")] + (topic.kind == .pattern ? [topic.name] : [])
    socket.write(.bulks(start + [message.channel, message.payload], as: .push))
    socket.flushSoon()
    if socket.hasRoomForBacklog { return }
    services.counters.add(.droppedSubscribers)
    socket.abort()
  }

  private func mayRead(_ database: Int) -> Bool {
    if grant.role == .superuser { return true }
    let version = services.plane.catalog.version
    if readable?.version != version {
      let all = 0..<RedisLimits.databaseCount
      readable = (all.filter { (try? Caller(grant.role).require(.select, on: $0, services)) != nil }, version)
    }
    return readable?.databases.contains(database) == true
  }

  private static func topics(_ names: ArraySlice<Bytes>, of kind: Channels.Kind) throws -> [Channels.Topic] {
    try names.map { name in
      guard name.count <= RedisLimits.nameBytesMax else { throw CommandError.nameTooLong }
      return kind == .pattern ? .pattern(try Glob(name)) : kind == .shard ? .shard(name) : .channel(name)
    }
  }

  private static func cost(of topic: Channels.Topic) -> Int { topic.name.count + 4 * RedisLimits.overheadBytes }

  private func set(_ topic: Channels.Topic, isSubscribed: Bool) {
    guard isSubscribed == (topics[topic] == nil) else { return }
    topics[topic] = isSubscribed ? services.runtime.clock.monotonicNanoseconds() : nil
    byteCount += isSubscribed ? Self.cost(of: topic) : -Self.cost(of: topic)
    counts[topic.kind, default: 0] += isSubscribed ? 1 : -1
    services.channels.set(self, on: topic, isSubscribed: isSubscribed)
  }

  private func confirm(_ word: String, _ kind: Channels.Kind, _ name: Bytes?) {
    let count = kind == .shard ? count(of: .shard) : topics.count - count(of: .shard)
    socket.write(.aggregate(.push, [.text(kind.rawValue + word), .optional(name), .integer(count)]))
  }
}
