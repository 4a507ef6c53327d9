import Coding
import Keys
import Synchronization
import Transport

protocol RedisListener: AnyObject, Sendable {
  /// From any thread.
  func deliver(_ message: Publication, for topic: Channels.Topic)
  /// The node has missed a message of the topic at that time. From any thread.
  func miss(_ topic: Channels.Topic, at time: UInt64)
}

/// The subscribers of one node. A message goes at once to the nodes that may have a subscriber of it, and is kept nowhere.
final class Channels: Sendable {
  /// The raw value begins the names of its commands and messages.
  enum Kind: String {
    case channel = ""
    case pattern = "p"
    case shard = "s"
  }

  enum Topic: Hashable, Sendable {
    case channel(Bytes)
    case pattern(Glob)
    case shard(Bytes)

    var name: Bytes {
      switch self {
      case .channel(let name), .shard(let name): name
      case .pattern(let glob): glob.pattern
      }
    }

    var kind: Kind {
      switch self {
      case .channel: .channel
      case .pattern: .pattern
      case .shard: .shard
      }
    }
  }

  /// The subscriptions of one node, or of all.
  struct Census {
    var channels: [Bytes: Int] = [:]
    var patterns: Set<Bytes> = []
  }

  private struct State {
    var channels: [Bytes: [ObjectIdentifier: any RedisListener]] = [:]
    var shards: [Bytes: [ObjectIdentifier: any RedisListener]] = [:]
    var patterns: [Glob: [ObjectIdentifier: any RedisListener]] = [:]
  }

  let ownInterests: OwnInterests
  let peerInterests: PeerInterests
  private let peers: Peers
  private let state = Mutex(State())

  init(_ peers: Peers, _ ownInterests: OwnInterests, _ peerInterests: PeerInterests) {
    self.peers = peers
    self.ownInterests = ownInterests
    self.peerInterests = peerInterests
  }

  func set(_ subscriber: any RedisListener, on topic: Topic, isSubscribed: Bool) {
    func set<Name>(_ name: Name, in all: inout [Name: [ObjectIdentifier: any RedisListener]]) {
      all[name, default: [:]][ObjectIdentifier(subscriber)] = isSubscribed ? subscriber : nil
      if all[name]?.isEmpty == true { all[name] = nil }
    }
    state.withLock { state in
      switch topic {
      case .channel(let name): set(name, in: &state.channels)
      case .pattern(let glob): set(glob, in: &state.patterns)
      case .shard(let name): set(name, in: &state.shards)
      }
    }
    if isSubscribed { ownInterests.add([Interest(topic)]) } else { ownInterests.remove([Interest(topic)]) }
  }

  /// The other nodes that may have a subscriber of a channel.
  func nodes(hearing channel: Bytes, isShard: Bool, orAbsent: Bool = false) -> [NodeID] {
    peerInterests.nodes(withOneOf: Interest.all(in: channel, isShard: isShard), orAbsent: orAbsent)
  }

  /// - Parameter payload: nil only counts.
  /// - Returns: how many subscriptions of the cluster it has reached.
  func send(_ payload: Bytes?, on channel: Bytes, isShard: Bool) async throws -> Int {
    guard channel.count <= RedisLimits.nameBytesMax else { throw CommandError.nameTooLong }
    let question = Peers.Question.publish(channel: channel, payload: payload, isShard: isShard)
    let messages = payload.map { [Publication(channel: channel, payload: $0, isShard: isShard)] } ?? []
    let hearing = nodes(hearing: channel, isShard: isShard, orAbsent: payload != nil)
    let answers = await peers.send(question, with: messages, to: hearing).values
    return answers.reduce(deliver(payload, on: channel, isShard: isShard)) { $0 + (Numbers.integer($1) ?? 0) }
  }

  /// To this node's subscribers.
  func deliver(_ payload: Bytes?, on channel: Bytes, isShard: Bool = false) -> Int {
    let audience = audience(of: channel, isShard: isShard)
    if let payload {
      let message = Publication(channel: channel, payload: payload, isShard: isShard)
      for (topic, subscribers) in audience {
        for subscriber in subscribers.values { subscriber.deliver(message, for: topic) }
      }
    }
    return audience.reduce(0) { $0 + $1.1.count }
  }

  /// Tells this node's subscribers what it has missed.
  func miss(_ gap: MessageGap) {
    var missed = gap.topics.compactMap { topic, time in
      Publication.channel(ofTopic: topic).map { (audience(of: $0.name, isShard: $0.isShard), time) }
    }
    if let time = gap.anyTopic {
      let all = state.withLock { state in
        state.channels.map { (Topic.channel($0), $1) } + state.shards.map { (Topic.shard($0), $1) }
          + state.patterns.map { (Topic.pattern($0), $1) }
      }
      missed.append((all, time))
    }
    for (audience, time) in missed {
      for (topic, subscribers) in audience { for subscriber in subscribers.values { subscriber.miss(topic, at: time) } }
    }
  }

  private func audience(of channel: Bytes, isShard: Bool) -> [(Topic, [ObjectIdentifier: any RedisListener])] {
    let (plain, patterns) = state.withLock {
      isShard ? ($0.shards[channel] ?? [:], [:]) : ($0.channels[channel] ?? [:], $0.patterns)
    }
    var audience = [(isShard ? Topic.shard(channel) : .channel(channel), plain)]
    for (glob, subscribers) in patterns where glob.matches(channel) { audience.append((.pattern(glob), subscribers)) }
    return audience
  }

  func ownCensus(ofShards: Bool) -> Census {
    state.withLock {
      Census(
        channels: (ofShards ? $0.shards : $0.channels).mapValues(\.count),
        patterns: Set($0.patterns.keys.map(\.pattern)))
    }
  }

  /// `PUBSUB`.
  func describe(_ args: inout Arguments) async throws -> Reply {
    let word = try args.next()
    let isShard = word.keyword.hasPrefix("shard")
    var census = ownCensus(ofShards: isShard)
    for answer in try await peers.ask(isShard ? .shardSubscriptions : .subscriptions) { census.add(encoded: answer) }
    switch (word.keyword, args.remainingCount) {
    case ("numpat", 0): return .integer(census.patterns.count)
    case ("numsub", _), ("shardnumsub", _):
      return .array(args.rest().flatMap { [.bulk($0), .integer(census.channels[$0] ?? 0)] })
    case ("channels", 0...1), ("shardchannels", 0...1):
      let pattern = try args.rest().first.map(Glob.init)
      return .bulks(census.channels.keys.filter { pattern?.matches($0) ?? true }.sorted(by: KeyRange.isLess))
    default: throw CommandError.subcommand(word, of: "pubsub")
    }
  }
}

extension Publication {
  /// Its name in a `MessageGap`.
  var topic: Bytes { [isShard ? 1 : 0] + channel }

  fileprivate static func channel(ofTopic topic: Bytes) -> (name: Bytes, isShard: Bool)? {
    topic.first.map { (Bytes(topic.dropFirst()), $0 == 1) }
  }
}
