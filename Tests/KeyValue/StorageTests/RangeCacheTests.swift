import Keys
import Storage
import Testing

@Suite("The range cache")
struct RangeCacheTests {
  /// The key and the value of each document's first version.
  private func newest(by cursor: consuming Cursor) throws -> [[UInt8]] {
    var (found, last) = ([[UInt8]](), [UInt8]?.none)
    while cursor.isValid {
      let document = VersionedKey.split(cursor.key)?.document
      if document != last { found.append(cursor.key + cursor.value) }
      last = document
      try cursor.next()
    }
    return found
  }

  @Test(
    "has the newest version of every document in its ranges, and serves no earlier read",
    arguments: EngineKind.allCases, 1...8)
  func agrees(kind: EngineKind, seed: UInt64) throws {
    var random = Seeded(seed)
    let bench = try Bench(kind)
    var hits = 0
    for time in UInt64(2)...400 {
      let first = Int.random(in: 100..<180, using: &random)
      let (lower, upper) = (document("\(first)"), document("\(first + Int.random(in: 1...9, using: &random))"))
      // Now and then an old version, as where an index is filled.
      let written = time.isMultiple(of: 5) ? UInt64.random(in: 1...time, using: &random) : time
      try bench.store.put(
        [(version("\(first)", written), time.isMultiple(of: 7) ? tombstone : row("\(time)"))], at: time)
      if let _ = try bench.store.cachedVersions(lower: lower, upper: upper, at: HybridTime(rawValue: written - 1)) {
        Issue.record("a read before the write at \(written) is served")
      }
      guard let cached = try bench.store.cachedVersions(lower: lower, upper: upper, at: HybridTime(rawValue: time))
      else {
        try bench.store.offerToCache(lower: lower, upper: upper)
        continue
      }
      hits += 1
      let stored = try newest(by: bench.store.cursor(.regular, lower: lower, upper: upper, pointPrefix: nil))
      let found = try newest(by: cached)
      #expect(found == stored, "at \(time)")
    }
    #expect(hits > 100)
  }
}
