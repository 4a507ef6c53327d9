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

extension Peers.Question {
  package var encoded: [UInt8] {
    var writer = ByteWriter()
    switch self {
    case .publish(let channel, let payload, let isShard):
      writer.write(UInt8(isShard ? 6 : 1))
      writer.write(channel)
      writer.writeOptional(payload) { $0.write($1) }
    case .subscriptions: writer.write(2 as UInt8)
    case .ready(let keys):
      writer.write(3 as UInt8)
      writer.writeArray(keys) { writer, ready in
        writer.writeRaw([UInt8(ready.database), UInt8(ready.kind.rawValue)])
        writer.write(ready.key)
      }
    case .script(let digest):
      writer.write(4 as UInt8)
      writer.write(digest)
    case .forgetScripts: writer.write(5 as UInt8)
    case .address: writer.write(20 as UInt8)
    case .sentinelAddress: writer.write(21 as UInt8)
    case .shardSubscriptions: writer.write(7 as UInt8)
    case .hold(let messages, let turn):
      writer.write(8 as UInt8)
      writer.writeArray(messages) { $1.write(to: &$0) }
      turn.write(to: &writer)
    case .close(let turn):
      writer.write(9 as UInt8)
      turn.write(to: &writer)
    case .release(let turn):
      writer.write(10 as UInt8)
      turn.write(to: &writer)
    case .clients(let command, let role, let id):
      writer.write(11 as UInt8)
      writer.writeArray(command) { $0.write($1) }
      writer.writeFixed(role.rawValue)
      writer.writeCount(id)
    case .follow(let node):
      writer.write(12 as UInt8)
      writer.writeVarint(UInt64(node.rawValue))
    case .interests(let update):
      writer.write(13 as UInt8)
      update.write(to: &writer)
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    switch try reader.readByte() {
    case 1, 6:
      let channel = try reader.readBytes()
      let payload = try reader.readOptional { r throws(CodingError) in try r.readBytes() }
      self = .publish(channel: channel, payload: payload, isShard: bytes[0] == 6)
    case 2: self = .subscriptions
    case 3:
      self = .ready(
        try reader.readArray { reader throws(CodingError) in
          let database = Int(try reader.readByte())
          let kind = Head.Kind(rawValue: Int16(try reader.readByte())) ?? .none
          return ReadyKey(database: database, kind: kind, key: try reader.readBytes())
        })
    case 4: self = .script(digest: try reader.readString())
    case 5: self = .forgetScripts
    case 20: self = .address
    case 21: self = .sentinelAddress
    case 7: self = .shardSubscriptions
    case 8:
      let messages = try reader.readArray { r throws(CodingError) in try Publication(from: &r) }
      self = .hold(messages, try MessageOrder.Turn(from: &reader))
    case 9: self = .close(try MessageOrder.Turn(from: &reader))
    case 10: self = .release(through: try MessageOrder.Turn(from: &reader))
    case 11:
      let command = try reader.readArray { r throws(CodingError) in try r.readBytes() }
      self = try .clients(command: command, role: RoleID(reader.readFixed()), id: Int(clamping: reader.readVarint()))
    case 12: self = .follow(by: NodeID(try reader.readNarrow()))
    case 13: self = .interests(try InterestUpdate(from: &reader))
    default: throw .malformed(what: "question of a Redis front")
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
