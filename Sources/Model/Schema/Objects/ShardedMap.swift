/// A dictionary whose copies share all but the shards in which they differ. A shard that grows is divided into further ones. So a
/// change of a copy costs about the same at any size, and so does the search for the differences.
///
/// It is public only so that other modules can specialize it.
public struct ShardedMap<Key: Hashable & Sendable, Value: Sendable>: Sendable {
  // `@unchecked`: changed only by a map that is its one owner.
  @usableFromInline final class Shard: @unchecked Sendable {
    /// Empty once it has parts.
    @usableFromInline var entries: [Key: Value]
    /// By the next bits of the keys' `spread`.
    @usableFromInline var parts: [Shard]

    @inlinable init(_ entries: [Key: Value] = [:], parts: [Shard] = []) {
      self.entries = entries
      self.parts = parts
    }

    @inlinable var leaves: [[Key: Value]] { parts.isEmpty ? [entries] : parts.flatMap { $0.leaves } }
  }

  @usableFromInline var root: Shard
  /// Any number that equal keys share. A cheaper one than the hash spares hashing twice.
  @usableFromInline let spread: @Sendable (Key) -> Int
  @inlinable static var bitsOfLevel: Int { 4 }
  @inlinable static var partCount: Int { 1 << bitsOfLevel }
  @inlinable static var entriesMax: Int { 48 }

  @inlinable public init(spread: @escaping @Sendable (Key) -> Int = { $0.hashValue }) {
    root = Shard()
    self.spread = spread
  }

  @inlinable public subscript(key: Key) -> Value? {
    get {
      var (shard, bits) = (root, spread(key))
      while !shard.parts.isEmpty {
        shard = shard.parts[bits & (Self.partCount - 1)]
        bits >>= Self.bitsOfLevel
      }
      return shard.entries[key]
    }
    _modify {
      let shard = ownShard(of: key)
      yield &shard.entries[key]
    }
  }

  /// The shard for a key, which no other map shares, and which has room.
  @inlinable mutating func ownShard(of key: Key) -> Shard {
    if !isKnownUniquelyReferenced(&root) { root = Shard(root.entries, parts: root.parts) }
    var (shard, shift, bits) = (root, 0, spread(key))
    while true {
      if shard.entries.count >= Self.entriesMax, shift < Int.bitWidth {
        shard.parts = (0..<Self.partCount).map { _ in Shard() }
        for (other, value) in shard.entries {
          shard.parts[spread(other) >> shift & (Self.partCount - 1)].entries[other] = value
        }
        shard.entries = [:]
      }
      if shard.parts.isEmpty { return shard }
      let place = bits & (Self.partCount - 1)
      if !isKnownUniquelyReferenced(&shard.parts[place]) {
        shard.parts[place] = Shard(shard.parts[place].entries, parts: shard.parts[place].parts)
      }
      (shard, shift, bits) = (shard.parts[place], shift + Self.bitsOfLevel, bits >> Self.bitsOfLevel)
    }
  }

  @inlinable public var values: [Value] {
    var all: [Value] = []
    for entries in root.leaves { all.append(contentsOf: entries.values) }
    return all
  }

  /// The keys that only one of two maps has, or whose values differ. Both need the same `spread`.
  func keys(differingFrom other: Self, isSame: (Value, Value) -> Bool) -> [Key] {
    var (keys, pairs): ([Key], [(Shard, Shard)]) = ([], [(root, other.root)])
    while let (own, others) = pairs.popLast() {
      if own === others { continue }
      guard own.parts.isEmpty || others.parts.isEmpty else {
        pairs += zip(own.parts, others.parts)
        continue
      }
      for (key, value) in own.leaves.joined() where other[key].map({ isSame(value, $0) }) != true { keys.append(key) }
      for (key, _) in others.leaves.joined() where self[key] == nil { keys.append(key) }
    }
    return keys
  }
}

extension ShardedMap: Sequence {
  @inlinable public func makeIterator() -> FlattenSequence<[[Key: Value]]>.Iterator {
    root.leaves.joined().makeIterator()
  }
}
