/// What commands have found, for `INFO`.
package struct KeyTally: Equatable, Sendable {
  var hits: Int
  var misses: Int
  var expired: Int

  package init(hits: Int = 0, misses: Int = 0, expired: Int = 0) {
    self.hits = hits
    self.misses = misses
    self.expired = expired
  }

  mutating func count(lookUp head: Head) { if head.exists { hits += 1 } else { misses += 1 } }

  mutating func count(replacing head: Head) { if head.versionAfterExpiry != nil { expired += 1 } }

  mutating func add(_ other: KeyTally) {
    hits += other.hits
    misses += other.misses
    expired += other.expired
  }

  /// Only reads have hits and misses, and one for each key, however often they look at it.
  mutating func add(_ other: KeyTally, of call: Call) {
    expired += other.expired
    guard call.command.access == .reads, call.command !== InternalCommands.unchanged else { return }
    let count = other.hits + other.misses > 1 ? call.keys.count : 1
    hits += min(other.hits, count)
    misses += min(other.misses, max(0, count - other.hits))
  }
}
