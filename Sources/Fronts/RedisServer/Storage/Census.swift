import Coding
import Keys
import Values

/// How many keys a database has in each *bucket* of positions, as of one snapshot. The next count reads only the buckets whose rows
/// have changed, or whose keys have expired.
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

  /// It has the positions from that of its first key to the next bucket of its group.
  private typealias Bucket = (start: Int, tally: Tally)

  /// The positions that differ only in their last 24 bits. A count copies and adds up only the groups that change.
  private struct Group {
    var sum = Tally()
    var buckets: [Bucket] = []
  }

  /// A walk over the keys of some ranges of positions.
  private struct Recount {
    var ranges: ArraySlice<Range<Int>>
    var buckets: [Bucket] = []
    private var headCount = 0
    private var lastPosition = -1

    init(_ ranges: [Range<Int>]) { self.ranges = ranges[...] }

    /// A bucket has the keys with one hash of a tag. A large tag gets several, whose number grows with the logarithm of the keys.
    mutating func add(expiry: Int?, at position: Int, now: Int) {
      var isNew = position / KeyPositions.tagWidth != lastPosition / KeyPositions.tagWidth || buckets.isEmpty
      while let range = ranges.first, range.upperBound <= position {
        ranges.removeFirst()
        isNew = true
      }
      if isNew || position != lastPosition && buckets[buckets.count - 1].tally.headCount >= 64 + headCount / 8_192 {
        buckets.append((position, Tally()))
      }
      buckets[buckets.count - 1].tally.add(expiry: expiry, now: now)
      headCount += 1
      lastPosition = position
    }
  }

  private static var groupShift: Int { 24 }

  private var groups: [Int: Group] = [:]
  private(set) var total = Tally()
  /// The positions whose rows have changed since the count; nil for all.
  var changed: Set<Int>?

  /// Brings it up to date with the rows and the time of a keyspace.
  mutating func count(in space: Keyspace) throws {
    let table = try space.table()
    let stale = try space.steps.once { [staleRanges(at: space.now)] }[0]
    var query = PageQuery(table: table, range: table.relation.wholeRange, withValues: false)
    if let stale {
      query.parts = try space.steps.once { try stale.map(table.positions.range) }
      // A large collection would fill a larger page.
      query.limit = 32 + 2 * stale.count
    }
    let fresh = try space.steps.walk(query, skipsMembers: true, Recount(stale ?? [])) { recount, row in
      guard row.isKey else { return true }
      let position = try table.position(of: row)
      let expiry = row.integer(.expiresAt)
      if let expiry, expiry < space.now { try space.source.met(expired: row, in: table) }
      recount.add(expiry: expiry, at: position, now: space.now)
      return true
    }
    replace(stale, by: fresh.buckets)
    changed = []
  }

  /// - Parameter stale: nil for all buckets.
  private mutating func replace(_ stale: [Range<Int>]?, by fresh: [Bucket]) {
    if stale == nil { groups = [:] }
    let gone = Set(stale?.map(\.lowerBound) ?? [])
    let added = Dictionary(grouping: fresh) { $0.start >> Self.groupShift }
    for number in Set(gone.map { $0 >> Self.groupShift }).union(added.keys) {
      let old = groups[number]?.buckets ?? []
      let kept = old.indices.filter { !gone.contains(range(of: $0, in: number).lowerBound) }.map { old[$0] }
      let all = (kept + (added[number] ?? [])).sorted { $0.start < $1.start }
      groups[number] = all.isEmpty ? nil : Group(sum: all.reduce(into: Tally()) { $0.add($1.tally) }, buckets: all)
    }
    total = groups.sorted { $0.key < $1.key }.reduce(into: Tally()) { $0.add($1.value.sum) }
  }

  /// The first bucket of a group begins with the group. A group without buckets counts as one.
  private func range(of place: Int, in number: Int) -> Range<Int> {
    let buckets = groups[number]?.buckets ?? []
    let start = place == 0 ? number << Self.groupShift : buckets[place].start
    return start..<(place + 1 < buckets.count ? buckets[place + 1].start : (number + 1) << Self.groupShift)
  }

  /// In order. Nil where one scan of all rows is cheaper.
  private func staleRanges(at now: Int) -> [Range<Int>]? {
    guard let changed else { return nil }
    var stale: Set<Range<Int>> = []
    for position in changed {
      let number = position >> Self.groupShift
      let buckets = groups[number]?.buckets ?? []
      let place = max(0, buckets.partitionPoint { $0.start <= position } - 1)
      stale.insert(range(of: place, in: number))
    }
    for (number, group) in groups where !group.sum.holds(at: now) {
      for place in group.buckets.indices where !group.buckets[place].tally.holds(at: now) {
        stale.insert(range(of: place, in: number))
      }
    }
    return stale.count > total.headCount / 4 ? nil : stale.sorted { $0.lowerBound < $1.lowerBound }
  }
}
