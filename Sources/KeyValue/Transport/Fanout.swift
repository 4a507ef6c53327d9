import Coding
import Keys
import Runtime
import Synchronization

/// Sends the messages that nothing stores to the nodes that may have listeners. A node that misses one is told so as soon as it can be
/// reached, and ends the connections of those listeners.
package struct Fanout: Sendable {
  package typealias GapHandler = @Sendable (MessageGap) -> Void

  /// The messages of one service for one node.
  fileprivate struct Stream: Hashable {
    let node: NodeID
    let service: UInt8
  }

  fileprivate struct Unreported {
    var gap = MessageGap()
    /// The part that only this node knows of.
    var unshared = MessageGap()
  }

  /// What a transport keeps for its fanout.
  final class State: Sendable {
    fileprivate let unreported = Mutex<[Stream: Unreported]>([:])
    fileprivate let handlers = Mutex<[UInt8: [GapHandler]]>([:])
  }

  /// The answers to one message, until all have come or its sender stops waiting.
  private final class Answers: Sendable {
    private struct Progress {
      var received: [NodeID: [UInt8]] = [:]
      var awaitedCount: Int
      var waiter: CheckedContinuation<[NodeID: [UInt8]], Never>?
    }

    private let state: Mutex<Progress>

    init(count: Int, for waiter: CheckedContinuation<[NodeID: [UInt8]], Never>) {
      state = Mutex(Progress(awaitedCount: count, waiter: waiter))
    }

    /// - Returns: whether it was the last one.
    func add(_ answer: [UInt8]?, of node: NodeID) -> Bool {
      state.withLock { state in
        state.received[node] = answer
        state.awaitedCount -= 1
        return state.awaitedCount == 0
      }
    }

    func finish() {
      let (waiter, received) = state.withLock { ($0.waiter.take(), $0.received) }
      waiter?.resume(returning: received)
    }
  }

  /// The number of its reports among the services of a node (`NodeService`).
  package static var service: UInt8 { 120 }

  let transport: Transport
  let state: State
  let loop: any Loop
  let clock: any Clock

  /// A slow node delays the sender for this long. The call goes on, since a late message is better than a closed connection.
  private static let waitNanoseconds: UInt64 = 1_000_000_000
  private static let callNanoseconds: UInt64 = 10_000_000_000
  private static let pauseNanoseconds: UInt64 = 200_000_000

  /// - Parameter handler: gets what this node has missed of the service's messages.
  package func onGap(in service: UInt8, _ handler: @escaping GapHandler) {
    state.handlers.withLock { $0[service, default: []].append(handler) }
  }

  /// Sends a message to other nodes, also if the caller is cancelled.
  /// - Parameter topics: those that a node misses with it.
  /// - Returns: the answers that have come in time.
  package func send(_ service: UInt8, _ payload: [UInt8], on topics: Set<[UInt8]>, to nodes: [NodeID]) async
    -> [NodeID: [UInt8]]
  {
    if nodes.isEmpty { return [:] }
    let now = clock.monotonicNanoseconds()
    let peers = transport.peerStatus()
    let connected = nodes.filter { peers[$0]?.isConnected == true }
    for node in nodes where !connected.contains(node) { noteMissed(service, on: topics, by: node, at: now) }
    if connected.isEmpty { return [:] }
    return await withCheckedContinuation { waiter in
      let answers = Answers(count: connected.count, for: waiter)
      let timer = loop.schedule(after: Self.waitNanoseconds) { answers.finish() }
      for node in connected {
        loop.spawn {
          let answer = try? await transport.call(service, payload, to: node, timeoutNanoseconds: Self.callNanoseconds)
          if answer == nil { noteMissed(service, on: topics, by: node, at: now) }
          guard answers.add(answer, of: node) else { return }
          timer.cancel()
          answers.finish()
        }
      }
    }
  }

  /// For a message that is not sent to a node, since there is no connection to it.
  package func noteMissed(_ service: UInt8, on topics: Set<[UInt8]>, by node: NodeID, at time: UInt64? = nil) {
    guard !topics.isEmpty, transport.versions.isOpen(.messageGaps) else { return }
    let time = time ?? clock.monotonicNanoseconds()
    change(Stream(node: node, service: service)) { unreported in
      for topic in topics.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
        unreported.gap.add(topic, at: time)
        unreported.unshared.add(topic, at: time)
      }
    }
  }

  // MARK: Reports

  private func change(_ stream: Stream, _ body: (inout Unreported) -> Void) {
    let isNew = state.unreported.withLock { all in
      let isNew = all[stream] == nil
      body(&all[stream, default: Unreported()])
      return isNew
    }
    if isNew { scheduleReport(of: stream) }
  }

  private func scheduleReport(of stream: Stream) {
    loop.schedule(after: Self.pauseNanoseconds) {
      loop.spawn { if await report(stream) { scheduleReport(of: stream) } }
    }
  }

  /// Tells the node what it has missed. While it is away, another node gets a copy, since this one may end before it returns.
  /// - Returns: whether something is left to report.
  private func report(_ stream: Stream) async -> Bool {
    let peers = transport.peerStatus()
    if peers[stream.node] == nil || transport.isStopped {
      state.unreported.withLock { $0[stream] = nil }
      return false
    }
    if peers[stream.node]?.isConnected == true {
      let taken = state.unreported.withLock { exchange(&$0[stream], with: Unreported()) } ?? Unreported()
      if await !tell(stream.node, of: taken.gap, in: stream) {
        change(stream) { unreported in
          unreported.gap.add(taken.gap)
          unreported.unshared.add(taken.unshared)
        }
      }
    } else if let witness = peers.filter(\.value.isConnected).keys.min() {
      var taken = MessageGap()
      change(stream) { swap(&$0.unshared, &taken) }
      if await !tell(witness, of: taken, in: stream) { change(stream) { $0.unshared.add(taken) } }
    }
    return state.unreported.withLock { all in
      if all[stream]?.gap.isEmpty == true { all[stream] = nil }
      return all[stream] != nil
    }
  }

  private func tell(_ node: NodeID, of gap: MessageGap, in stream: Stream) async -> Bool {
    if gap.isEmpty { return true }
    let report = GapReport(node: stream.node, service: stream.service, ages: gap.ages(at: clock.monotonicNanoseconds()))
    let answer = try? await transport.call(
      Self.service, report.encoded(), to: node, timeoutNanoseconds: Self.waitNanoseconds)
    return answer != nil
  }

  func take(report bytes: [UInt8]) throws(CodingError) {
    let report = try GapReport(decodingStartOf: bytes)
    let stream = Stream(node: report.node, service: report.service)
    let gap = MessageGap(report.ages, now: clock.monotonicNanoseconds())
    guard stream.node == transport.identity.node else { return change(stream) { $0.gap.add(gap) } }
    for handler in state.handlers.withLock({ $0[stream.service] }) ?? [] { handler(gap) }
  }
}

/// Says which messages of a service a node has missed.
private struct GapReport: Record {
  var node = NodeID(0)
  var service: UInt8 = 0
  var ages: [MessageGap.Age] = []

  static var blank: Self { Self() }

  mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.fixed(&node)
    try coder.field(&service)
    try coder.field(&ages, minimumSize: 2)
  }
}
