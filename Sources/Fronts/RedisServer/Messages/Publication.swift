package struct Publication: Sendable {
  let channel: Bytes
  let payload: Bytes
  /// Shard channels are a second space of names, which no pattern matches.
  let isShard: Bool

  package init(channel: [UInt8], payload: [UInt8], isShard: Bool = false) {
    self.channel = channel
    self.payload = payload
    self.isShard = isShard
  }

  init(_ call: Call) throws {
    guard call.publishes else { throw CommandError("\(call.command.name) needs a connection") }
    guard call.arguments[1].count <= RedisLimits.nameBytesMax else { throw CommandError.nameTooLong }
    self.init(channel: call.arguments[1], payload: call.arguments[2], isShard: call.command.name == "spublish")
  }

  var byteCount: Int { channel.count + payload.count + 2 * RedisLimits.overheadBytes }

  /// Of a keyspace event.
  var database: Int? {
    guard channel.starts(with: "__keyspace@".utf8) || channel.starts(with: "__keyevent@".utf8) else { return nil }
    return Numbers.integer(Bytes(channel.dropFirst(11).prefix { $0 != "_" }))
  }
}
