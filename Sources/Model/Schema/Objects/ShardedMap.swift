/// A dictionary whose copies share all but the shards in which they differ. So a change of a copy costs a small part of the
/// whole, and so does the search for the differences.
///
/// It is public only so that other modules can specialize it.
public struct ShardedMap<Key: Hashable & Sendable, Value: Sendable>: Sendable {
  // `@unchecked`: changed only by a map that is its one owner.
  @usableFromInline final class Shard: @unchecked Sendable {
    @usableFromInline var entries: [Key: Value]
    @inlinable init(_ entries: [Key: Value]) { self.entries = entries }
  }

  @usableFromInline var shards: [Shard?]
  /// Any number that equal keys share. A cheaper one than the hash spares hashing twice.
  @usableFromInline let spread: @Sendable (Key) -> Int
  @inlinable static var shardCount: Int { 256 }

  @inlinable public init(spread: @escaping @Sendable (Key) -> Int = { $0.hashValue }) {
    shards = Array(repeating: nil, count: Self.shardCount)
    self.spread = spread
  }

  @inlinable public subscript(key: Key) -> Value? {
    get { shards[spread(key) & (Self.shardCount - 1)]?.entries[key] }
    _modify {
      let place = spread(key) & (Self.shardCount - 1)
      if !isKnownUniquelyReferenced(&shards[place]) { shards[place] = Shard(shards[place]?.entries ?? [:]) }
      yield &shards[place]!.entries[key]
    }
  }

  @inlinable public var values: [Value] {
    var all: [Value] = []
    for case let shard? in shards { all.append(contentsOf: shard.entries.values) }
    return all
  }

  /// The keys that only one of two maps has, or whose values differ. Both need the same `spread`.
  func keys(differingFrom other: Self, isSame: (Value, Value) -> Bool) -> [Key] {
    var keys: [Key] = []
    for (own, others) in zip(shards, other.shards) where own !== others {
      let (own, others) = (own?.entries ?? [:], others?.entries ?? [:])
      for (key, value) in own where others[key].map({ isSame(value, $0) }) != true { keys.append(key) }
      keys += others.keys.filter { own[$0] == nil }
    }
    return keys
  }
}

extension ShardedMap: Sequence {
  @inlinable public func makeIterator() -> FlattenSequence<[[Key: Value]]>.Iterator {
    shards.compactMap { $0?.entries }.joined().makeIterator()
  }
}
