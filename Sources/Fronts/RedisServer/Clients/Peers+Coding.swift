import Coding
import Keys
import Schema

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

extension Publication {
  init(from reader: inout ByteReader) throws(CodingError) {
    try self.init(channel: reader.readBytes(), payload: reader.readBytes(), isShard: reader.readBool())
  }

  func write(to writer: inout ByteWriter) {
    writer.write(channel)
    writer.write(payload)
    writer.write(isShard)
  }
}

extension MessageOrder.Turn {
  init(from reader: inout ByteReader) throws(CodingError) {
    try self.init(time: reader.readFixed(), node: NodeID(reader.readNarrow()))
  }

  func write(to writer: inout ByteWriter) {
    writer.writeFixed(time)
    writer.writeVarint(UInt64(node.rawValue))
  }
}

extension MessageOrder {
  /// What `hold` has answered: whether an earlier turn is open, and how many clients hear each message.
  static func held(decoding bytes: Bytes, messageCount: Int) -> (hasEarlierTurn: Bool, counts: [Int]) {
    var reader = ByteReader(bytes)
    let hasEarlierTurn = (try? reader.readBool()) == true
    return (hasEarlierTurn, (0..<messageCount).map { _ in Int((try? reader.readNarrow() as UInt32) ?? 0) })
  }
}

extension Channels.Census {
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
