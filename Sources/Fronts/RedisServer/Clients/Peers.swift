import Coding
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Transport

/// What the Redis fronts of a cluster's nodes ask each other. Nothing of it is stored, and a node that is not heard is left out.
package final class Peers: Sendable {
  package enum Question: Sendable {
    /// Answered by the count of subscribers. Without a payload it only asks for that.
    case publish(channel: [UInt8], payload: [UInt8]?, isShard: Bool = false)
    case subscriptions
    case ready([ReadyKey])
    case script(digest: String)
    case forgetScripts
    /// Where clients reach the node, as `host:port`.
    case address
    /// The same of its sentinel port; empty where it has none.
    case sentinelAddress
    case shardSubscriptions
    /// The steps of `MessageOrder`.
    case hold([Publication], MessageOrder.Turn)
    case close(MessageOrder.Turn)
    case release(through: MessageOrder.Turn)
    /// A client's `CLIENT LIST` or `CLIENT KILL`.
    case clients(command: [[UInt8]], role: RoleID, id: Int)
    /// A node asks for another's interests, and gets them from then on.
    case follow(by: NodeID)
    case interests(InterestUpdate)
  }

  /// Its number among the services of a node (`NodeService`).
  package static var service: UInt8 { 70 }

  let loop: any Loop
  private let transport: Transport
  private let plane: any DataPlane
  private let ownAnswer = Mutex<@Sendable (Question) async -> Bytes>({ _ in [] })

  init(_ transport: Transport, plane: any DataPlane, loop: any Loop) {
    (self.transport, self.plane, self.loop) = (transport, plane, loop)
  }

  func serve(_ answer: @escaping @Sendable (Question) async -> Bytes) {
    ownAnswer.withLock { $0 = answer }
    transport.handle(Self.service, on: loop) { _, bytes, _ in await answer(try Question(decoding: bytes)) }
  }

  var own: NodeID { transport.identity.node }
  /// The other nodes that are heard.
  var connected: [NodeID] { connections.keys.sorted() }
  var statuses: [NodeID: PeerStatus] { transport.peerStatus() }
  /// When the connection to each of them began.
  var connections: [NodeID: UInt64] {
    transport.peerStatus().filter { $0.value.isConnected && $0.key != own }.mapValues(\.sinceNanoseconds)
  }

  /// Asks for a client, unless the cluster's version lacks the question.
  /// - Parameter nodes: nil for all other nodes.
  func ask(_ question: Question, only nodes: [NodeID]? = nil) async throws -> [Bytes] {
    await ask(question, of: nodes ?? connected).sorted { $0.key < $1.key }.map(\.value)
  }

  /// As `ask`, for a question that carries messages. A node that does not get it ends the subscribers of their channels.
  func send(_ question: Question, with messages: [Publication], to nodes: [NodeID]) async -> [NodeID: Bytes] {
    let others = nodes.filter { $0 != own }
    var answers: [NodeID: Bytes] = [:]
    if others.count < nodes.count { answers[own] = await ownAnswer.withLock { $0 }(question) }
    if others.isEmpty { return answers }
    let topics = Set(messages.map(\.topic))
    return await transport.fanout.send(Self.service, question.encoded, on: topics, to: others).merging(answers) { $1 }
  }

  func noteMissed(_ messages: [Publication], by nodes: [NodeID]) {
    for node in nodes { transport.fanout.noteMissed(Self.service, on: Set(messages.map(\.topic)), by: node) }
  }

  func onGap(_ handler: @escaping Fanout.GapHandler) { transport.fanout.onGap(in: Self.service, handler) }

  /// Asks some nodes at the same time. This one may be among them.
  func ask(_ question: Question, of nodes: [NodeID]) async -> [NodeID: Bytes] {
    let bytes = nodes.contains { $0 != own } ? question.encoded : []
    return await withTaskGroup(of: (NodeID, Bytes?).self) { [transport] group in
      for node in nodes where node != own {
        group.addTask {
          (node, try? await transport.call(Self.service, bytes, to: node, timeoutNanoseconds: 1_000_000_000))
        }
      }
      var answers: [NodeID: Bytes] = [:]
      if nodes.contains(own) { answers[own] = await ownAnswer.withLock { $0 }(question) }
      for await (node, answer) in group { answers[node] = answer }
      return answers
    }
  }
}

extension RedisServices {
  func answer(_ question: Peers.Question) async -> Bytes {
    switch question {
    case .publish(let channel, let payload, let isShard):
      return Bytes(decimal: channels.deliver(payload, on: channel, isShard: isShard))
    case .subscriptions: return channels.ownCensus(ofShards: false).encoded
    case .shardSubscriptions: return channels.ownCensus(ofShards: true).encoded
    case .hold(let messages, let turn): return order.hold(messages, in: turn)
    case .close(let turn): return [await order.close(turn) ? 1 : 0]
    case .release(let turn): order.release(through: turn)
    case .clients(let command, let role, let id):
      return (try? ClientSearch(command, by: role, id: id, self))?.ownLines() ?? []
    case .script(let digest): return scripts.own(digest).map { [1] + $0.source } ?? []
    case .follow(let node): channels.ownInterests.add(follower: node)
    case .interests(let update): return [channels.peerInterests.take(update) ? 1 : 0]
    case .forgetScripts: scripts.forgetOwn()
    case .address: return Bytes(text: advertised.withLock { $0[.standalone] }?.description ?? "")
    case .sentinelAddress: return Bytes(text: advertised.withLock { $0[.sentinel] }?.description ?? "")
    case .ready(let keys): peers.loop.spawn { await self.blocked.serve(keys) }
    }
    return []
  }
}
