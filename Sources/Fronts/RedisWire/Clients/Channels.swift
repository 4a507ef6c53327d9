import Coding
import Synchronization

struct Publication: Sendable {
  let channel: Bytes
  let payload: Bytes
}

/// The subscribers of one node. A message goes to all nodes that are heard, at once, and is kept nowhere.
final class Channels: Sendable {
  enum Topic: Hashable, Sendable {
    case channel(Bytes)
    case pattern(Glob)

    var name: Bytes {
      switch self {
      case .channel(let name): name
      case .pattern(let glob): glob.pattern
      }
    }

    var isPattern: Bool { if case .pattern = self { true } else { false } }
  }

  /// The subscriptions of one node, or of all.
  struct Census {
    var channels: [Bytes: Int] = [:]
    var patterns: Set<Bytes> = []

    var encoded: Bytes {
      var writer = ByteWriter()
      for (name, count) in Array(channels) + patterns.map({ (key: $0, value: 0) }) {
        writer.write(name)
        writer.writeCount(count)
      }
      return writer.bytes
    }

    mutating func add(encoded bytes: Bytes) {
      var reader = ByteReader(bytes)
      while let name = try? reader.readBytes(), let count = try? reader.readVarint() {
        if count == 0 { patterns.insert(name) } else { channels[name, default: 0] += Int(clamping: count) }
      }
    }
  }

  private struct State {
    var channels: [Bytes: [ObjectIdentifier: Subscriber]] = [:]
    var patterns: [Glob: [ObjectIdentifier: Subscriber]] = [:]
  }

  private let peers: Peers
  private let state = Mutex(State())

  init(_ peers: Peers) { self.peers = peers }

  func set(_ subscriber: Subscriber, on topic: Topic, isSubscribed: Bool) {
    func set<Name>(_ name: Name, in all: inout [Name: [ObjectIdentifier: Subscriber]]) {
      all[name, default: [:]][ObjectIdentifier(subscriber)] = isSubscribed ? subscriber : nil
      if all[name]?.isEmpty == true { all[name] = nil }
    }
    state.withLock { state in
      switch topic {
      case .channel(let name): set(name, in: &state.channels)
      case .pattern(let glob): set(glob, in: &state.patterns)
      }
    }
  }

  /// - Returns: how many subscriptions of the cluster it has reached.
  func publish(_ message: Publication) async throws -> Int { try await send(message.payload, on: message.channel) }

  /// How many subscriptions a message would reach.
  func audience(of channel: Bytes) async throws -> Int { try await send(nil, on: channel) }

  private func send(_ payload: Bytes?, on channel: Bytes) async throws -> Int {
    guard channel.count <= RedisLimits.nameBytesMax else { throw CommandError.nameTooLong }
    let answers = try await peers.ask(.publish(channel: channel, payload: payload))
    return answers.reduce(deliver(payload, on: channel)) { $0 + (Numbers.integer($1) ?? 0) }
  }

  /// To this node's subscribers.
  func deliver(_ payload: Bytes?, on channel: Bytes) -> Int {
    let (plain, patterns) = state.withLock { ($0.channels[channel] ?? [:], $0.patterns) }
    var audience = [(Topic.channel(channel), plain)]
    for (glob, subscribers) in patterns where glob.matches(channel) { audience.append((.pattern(glob), subscribers)) }
    if let payload {
      let message = Publication(channel: channel, payload: payload)
      for (topic, subscribers) in audience {
        for subscriber in subscribers.values { subscriber.deliver(message, for: topic) }
      }
    }
    return audience.reduce(0) { $0 + $1.1.count }
  }

  var ownCensus: Census {
    state.withLock { Census(channels: $0.channels.mapValues(\.count), patterns: Set($0.patterns.keys.map(\.pattern))) }
  }

  func census() async throws -> Census {
    var census = ownCensus
    for answer in try await peers.ask(.subscriptions) { census.add(encoded: answer) }
    return census
  }
}
