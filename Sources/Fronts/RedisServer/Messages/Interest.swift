import Keys

/// What a node wants to hear of, as a hash. So it has a fixed size, and no name leaves the node. A collision costs a needless message.
struct Interest: Hashable, Comparable, Sendable {
  private enum Kind: UInt8 { case channel, shard, prefix, turns }

  private(set) var rawValue: UInt64

  /// A pattern stands for all channels that begin as it does, in up to so many bytes.
  private static var prefixBytesMax: Int { 32 }

  init(_ topic: Channels.Topic) {
    switch topic {
    case .channel(let name): self.init(.channel, name)
    case .shard(let name): self.init(.shard, name)
    case .pattern(let glob):
      self.init(.prefix, glob.pattern.prefix(Self.prefixBytesMax).prefix { !#"*?[\"#.utf8.contains($0) })
    }
  }

  /// Of a node that opens turns of `MessageOrder` for a database which it does not store.
  init(turnsOf database: Int) { self.init(.turns, [UInt8(database)]) }

  /// Those of all subscriptions that may match a channel.
  static func all(in channel: Bytes, isShard: Bool) -> [Interest] {
    if isShard { return [Interest(.shard, channel)] }
    var prefix = Interest(.prefix, [])
    var all = [Interest(.channel, channel), prefix]
    for byte in channel.prefix(prefixBytesMax) {
      prefix.rawValue = FNV.hash(CollectionOfOne(byte), from: prefix.rawValue)
      all.append(prefix)
    }
    return all
  }

  static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

  private init(_ kind: Kind, _ bytes: some Sequence<UInt8>) {
    rawValue = FNV.hash(bytes, from: FNV.hash(CollectionOfOne(kind.rawValue)))
  }
}
