import Coding
import Keys
import Operations
import Runtime
import Schema
import Transport

/// What the Redis fronts of a cluster's nodes ask each other. Nothing of it is stored, and a node that is not heard is left out.
package final class Peers: Sendable {
  package enum Question: Sendable {
    /// Answered by the count of subscribers. Without a payload it only asks for that.
    case publish(channel: [UInt8], payload: [UInt8]?)
    case subscriptions
    case ready([ReadyKey])
    case script(digest: String)
    case forgetScripts
    /// Where clients reach the node, as `host:port`.
    case address
  }

  /// Its number among the services of a node (`NodeService`).
  package static var service: UInt8 { 70 }

  let loop: any Loop
  private let transport: Transport
  private let plane: any DataPlane

  init(_ transport: Transport, plane: any DataPlane, loop: any Loop) {
    (self.transport, self.plane, self.loop) = (transport, plane, loop)
  }

  func serve(_ answer: @escaping @Sendable (Question) async -> Bytes) {
    transport.handle(Self.service, on: loop) { _, bytes, _ in await answer(try Question(decoding: bytes)) }
  }

  /// The other nodes that are heard.
  var connected: [NodeID] {
    transport.peerStatus().filter(\.value.isConnected).keys.filter { $0 != transport.identity.node }.sorted()
  }

  /// Asks all other nodes at the same time.
  func ask(_ question: Question) async throws -> [Bytes] {
    try Databases.requireVersion(of: plane.catalog)
    let (bytes, transport) = (question.encoded, transport)
    let others = connected
    return await withTaskGroup(of: Bytes?.self) { group in
      for node in others {
        group.addTask { try? await transport.call(Self.service, bytes, to: node, timeoutNanoseconds: 1_000_000_000) }
      }
      var answers: [Bytes] = []
      for await case let answer? in group { answers.append(answer) }
      return answers
    }
  }
}

extension Peers.Question {
  package var encoded: [UInt8] {
    var writer = ByteWriter()
    switch self {
    case .publish(let channel, let payload):
      writer.write(1 as UInt8)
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
    }
    return writer.bytes
  }

  package init(decoding bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    switch try reader.readByte() {
    case 1:
      let channel = try reader.readBytes()
      self = .publish(channel: channel, payload: try reader.readOptional { r throws(CodingError) in try r.readBytes() })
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
    default: throw .malformed(what: "question of a Redis front")
    }
  }
}

extension RedisServices {
  func answer(_ question: Peers.Question) async -> Bytes {
    switch question {
    case .publish(let channel, let payload): return Bytes(decimal: channels.deliver(payload, on: channel))
    case .subscriptions: return channels.ownCensus.encoded
    case .script(let digest): return scripts.own(digest).map { [1] + $0.source } ?? []
    case .forgetScripts: scripts.forgetOwn()
    case .address: return Bytes(text: advertised.withLock { $0 })
    case .ready(let keys): peers.loop.spawn { await self.blocked.serve(keys) }
    }
    return []
  }
}
