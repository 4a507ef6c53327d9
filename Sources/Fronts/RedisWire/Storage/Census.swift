import Keys
import Values

/// How many keys a database has for each hash, as of one snapshot. The next count reads only the hashes whose rows have changed,
/// or whose keys have expired.
struct Census: Sendable {
  struct Tally {
    /// With the expired ones.
    private(set) var headCount = 0
    private(set) var keyCount = 0
    private(set) var expiringCount = 0
    private(set) var expirySum = 0.0
    /// The same keys exist from the first millisecond through the last.
    private var first = Int.min
    private var last = Int.max

    fileprivate func holds(at now: Int) -> Bool { first <= now && now <= last }

    fileprivate mutating func add(expiry: Int?, now: Int) {
      headCount += 1
      if let expiry, expiry < now { return first = max(first, expiry + 1) }
      keyCount += 1
      guard let expiry else { return }
      expiringCount += 1
      expirySum += Double(expiry)
      last = min(last, expiry)
    }

    fileprivate mutating func add(_ other: Tally) {
      headCount += other.headCount
      keyCount += other.keyCount
      expiringCount += other.expiringCount
      expirySum += other.expirySum
      first = max(first, other.first)
      last = min(last, other.last)
    }
  }

  private typealias Bucket = (hash: Int, tally: Tally)

  /// By the high byte of the hash, so that a count copies and adds up only the groups that change.
  private var groups = [(sum: Tally, buckets: [Bucket])](repeating: (Tally(), []), count: 256)
  private(set) var total = Tally()
  /// The hashes whose rows have changed since the count; nil for all.
  var changed: Set<Int>?

  /// Brings it up to date with the rows and the time of a keyspace.
  mutating func count(in space: Keyspace) throws {
    let table = try space.table()
    let stale = try space.steps.once { [staleHashes(at: space.now)] }[0]
    var query = PageQuery(table: table, range: table.relation.wholeRange, withValues: false)
    if let stale {
      query.parts = try space.steps.once { stale.sorted().map(table.range(ofBucket:)) }
      // A large collection would fill a larger page.
      query.limit = 32 + 2 * stale.count
    }
    let fresh = try space.steps.walk(query, skipsMembers: true, [Bucket]()) { buckets, row in
      guard row.isKey else { return true }
      let hash = try table.bucket(of: row)
      let expiry = row.integer(.expiresAt)
      if let expiry, expiry < space.now { try space.source.met(expired: row, in: table) }
      if buckets.last?.hash != hash { buckets.append((hash, Tally())) }
      buckets[buckets.count - 1].tally.add(expiry: expiry, now: space.now)
      return true
    }
    let touched = stale.map { Set($0.map { $0 >> 8 }).sorted() } ?? Array(groups.indices)
    for place in touched { groups[place].buckets.removeAll { stale?.contains($0.hash) ?? true } }
    for bucket in fresh { groups[bucket.hash >> 8].buckets.append(bucket) }
    for place in touched { groups[place].sum = groups[place].buckets.reduce(into: Tally()) { $0.add($1.tally) } }
    total = groups.reduce(into: Tally()) { $0.add($1.sum) }
    changed = []
  }

  /// Nil where one scan of all rows is cheaper.
  private func staleHashes(at now: Int) -> Set<Int>? {
    guard var stale = changed else { return nil }
    for group in groups where !group.sum.holds(at: now) {
      for bucket in group.buckets where !bucket.tally.holds(at: now) { stale.insert(bucket.hash) }
    }
    return stale.count > total.headCount / 4 ? nil : stale
  }
}
