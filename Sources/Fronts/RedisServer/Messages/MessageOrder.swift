import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization

/// Delivers the messages of commits that share a key in the order of these commits, on every node.
///
/// The node that runs a request *opens* a turn while the request has its keys, so the next holder's turn has a later hybrid time.
/// After the commit, the gateway takes three steps:
/// 1. The nodes with subscribers *hold* the messages. The nodes that open turns for the database say whether an earlier one is open.
/// 2. It *closes* the turn, and waits until no node has an earlier one open. All earlier messages are then held everywhere.
/// 3. The nodes *release* all messages through this turn, in order.
///
/// A turn waits only for the first step of others, so turns form no queue.
package final class MessageOrder: Sendable {
  package struct Turn: Hashable, Comparable, Sendable {
    let time: UInt64
    let node: NodeID

    package init(time: UInt64, node: NodeID) {
      self.time = time
      self.node = node
    }

    package static func < (a: Self, b: Self) -> Bool { (a.time, a.node) < (b.time, b.node) }
  }

  private struct State {
    /// Both in ascending order.
    var open: [Turn] = []
    var held: [(turn: Turn, messages: [Publication], timer: any ScheduledWork)] = []
    var waiting: [(turn: Turn, waiter: Waiter)] = []

    func hasOpen(before turn: Turn) -> Bool { open.first.map { $0 < turn } ?? false }
  }

  private let channels: Channels
  private let peers: Peers
  private let plane: any DataPlane
  private let clock: HybridClock
  private let counters: RedisCounters
  private let state = Mutex(State())

  /// A gateway may die at any step. So long a turn waits for earlier ones, and so long messages are held.
  private static var waitNanoseconds: UInt64 { 800_000_000 }
  private static var holdNanoseconds: UInt64 { 3_000_000_000 }
  /// Longer than a commit and the three steps take.
  private static var announcedNanoseconds: UInt64 { 10_000_000_000 }
  private static var openCountMax: Int { 10_000 }
  private static var questionBytesMax: Int { 1 << 20 }

  init(_ channels: Channels, _ peers: Peers, _ plane: any DataPlane, _ clock: HybridClock, _ counters: RedisCounters) {
    self.channels = channels
    self.peers = peers
    self.plane = plane
    self.clock = clock
    self.counters = counters
  }

  // MARK: At the gateway

  /// For a transaction that has its keys. Others look for earlier turns at the nodes that store a table, so any other gateway
  /// first makes itself known.
  func open(for messages: [Publication], in tables: [KeyTable]) async -> Turn {
    let interests = tables.filter { !nodes(storing: $0).contains(peers.own) }.map { Interest(turnsOf: $0.database) }
    if !interests.isEmpty, !nodes(hearing: messages).isEmpty {
      await channels.ownInterests.announce(interests)
      _ = peers.loop.schedule(after: Self.announcedNanoseconds) { [weak channels] in
        channels?.ownInterests.remove(interests)
      }
    }
    return open()
  }

  /// Publishes the messages of one commit, also if the caller is cancelled.
  /// - Returns: the outcomes with their audiences.
  func publish(_ outcomes: [Outcome], in tables: [KeyTable], on loop: any Loop) async -> [Outcome] {
    let messages = outcomes.flatMap(\.messages)
    if messages.isEmpty { return outcomes }
    let turn = outcomes.compactMap(\.turn).first ?? open()
    var counts = await Task(executorPreference: loop) { await self.publish(messages, in: turn, tables) }.value[...]
    return outcomes.map { outcome in
      var outcome = outcome
      outcome.audiences = outcome.messages.map { _ in counts.removeFirst() }
      return outcome
    }
  }

  /// Closes a turn that has nothing to deliver.
  func abandon(_ turn: Turn) { peers.loop.spawn { _ = await self.peers.ask(.close(turn), of: [turn.node]) } }

  /// With this one.
  private func nodes(hearing messages: [Publication], orAbsent: Bool = false) -> Set<NodeID> {
    var nodes: Set<NodeID> = []
    for message in messages {
      nodes.formUnion(channels.nodes(hearing: message.channel, isShard: message.isShard, orAbsent: orAbsent))
      if channels.deliver(nil, on: message.channel, isShard: message.isShard) > 0 { nodes.insert(peers.own) }
    }
    return nodes
  }

  private func nodes(storing table: KeyTable) -> Set<NodeID> {
    Set(plane.catalog.parts(of: table.relation).flatMap(\.tablet.members))
  }

  /// With this one.
  private func nodes(openingTurnsFor tables: [KeyTable]) -> Set<NodeID> {
    let gateways = channels.peerInterests.nodes(withOneOf: tables.map { Interest(turnsOf: $0.database) })
    return Set(tables.flatMap(nodes(storing:))).intersection(peers.connected).union(gateways + [peers.own])
  }

  private func publish(_ messages: [Publication], in turn: Turn, _ tables: [KeyTable]) async -> [Int] {
    var counts = messages.map { _ in 0 }
    let audience = nodes(hearing: messages, orAbsent: true)
    let connections = peers.connections
    let hearing = audience.filter { $0 == peers.own || connections[$0] != nil }
    peers.noteMissed(messages, by: audience.subtracting(hearing).sorted())
    let asked = hearing.isEmpty ? [] : hearing.union(nodes(openingTurnsFor: tables)).sorted()
    var awaited: Set = [turn.node]
    var holders: Set<NodeID> = []
    var isOrdered = plane.catalog.nodes.keys.allSatisfy { $0 == peers.own || connections[$0] != nil }
    var rest = asked.isEmpty ? [] : messages[...]
    while !rest.isEmpty {
      var room = Self.questionBytesMax
      let part = rest.prefix { exchange(&room, with: room - $0.byteCount) > 0 }
      rest = rest.dropFirst(part.count)
      let answers = await peers.send(.hold(Array(part), turn), with: Array(part), to: asked)
      isOrdered = isOrdered && answers.count == asked.count
      for (node, answer) in answers {
        let held = Self.held(decoding: answer, messageCount: part.count)
        if held.hasEarlierTurn { awaited.insert(node) }
        for (place, count) in zip(part.indices, held.counts) where count > 0 {
          counts[place] += count
          holders.insert(node)
        }
      }
    }
    if holders.isEmpty {
      abandon(turn)
    } else {
      let answers = await peers.ask(.close(turn), of: awaited.sorted())
      isOrdered = isOrdered && awaited.allSatisfy { answers[$0] == [1] }
    }
    if !isOrdered { counters.add(.unorderedMessages) }
    _ = await peers.ask(.release(through: turn), of: holders.sorted())
    return counts
  }

  // MARK: At every node

  func open() -> Turn {
    state.withLock { state in
      if state.open.count >= Self.openCountMax { state.open.removeFirst() }
      let turn = Turn(time: clock.now().rawValue, node: peers.own)
      assert(state.open.last.map { $0 < turn } ?? true, "the hybrid clock has repeated a time")
      state.open.append(turn)
      return turn
    }
  }

  /// - Returns: whether an earlier turn is open here, and each message's count of subscriptions.
  func hold(_ messages: [Publication], in turn: Turn) -> Bytes {
    let counts = messages.map { channels.deliver(nil, on: $0.channel, isShard: $0.isShard) }
    let heard = zip(messages, counts).filter { $1 > 0 }.map(\.0)
    var writer = ByteWriter()
    state.withLock { state in
      writer.write(state.hasOpen(before: turn))
      if heard.isEmpty { return }
      let timer = peers.loop.schedule(after: Self.holdNanoseconds) { [weak self] in
        self?.counters.add(.unorderedMessages)
        self?.release(through: turn)
      }
      state.held.insert((turn, heard, timer), at: state.held.lastIndex { $0.turn <= turn }.map { $0 + 1 } ?? 0)
    }
    for count in counts { writer.writeCount(count) }
    return writer.bytes
  }

  /// Returns when no earlier turn is open here.
  /// - Returns: false where this turn or an earlier one was given up.
  func close(_ turn: Turn) async -> Bool {
    let wasOpen = turn.node != peers.own || remove { $0 == turn }
    let waiter = Waiter()
    let waits = state.withLock { state in
      if state.hasOpen(before: turn) { state.waiting.append((turn, waiter)) }
      return state.hasOpen(before: turn)
    }
    if waits { await waiter.sleep(nanoseconds: Self.waitNanoseconds, on: peers.loop) }
    return !remove { $0 < turn } && wasOpen
  }

  /// - Returns: whether there was such a turn.
  private func remove(where isOver: (Turn) -> Bool) -> Bool {
    state.withLock { state in
      let count = state.open.count
      state.open.removeAll(where: isOver)
      for entry in exchange(&state.waiting, with: []) {
        if state.hasOpen(before: entry.turn) { state.waiting.append(entry) } else { entry.waiter.wake() }
      }
      return state.open.count < count
    }
  }

  func release(through turn: Turn) {
    // Under the lock, or two threads could overtake each other.
    state.withLock { state in
      while let first = state.held.first, first.turn <= turn {
        state.held.removeFirst()
        first.timer.cancel()
        for message in first.messages {
          _ = channels.deliver(message.payload, on: message.channel, isShard: message.isShard)
        }
      }
    }
  }
}
