import Keys
import Storage
import Synchronization
import Testing

@Suite("Cached prefixes")
struct CachedPrefixTests {
  /// Longer than a storage id. The groups' names differ in length.
  private static func prefix(_ group: Int) -> [UInt8] { [0, 0, 64, 7, 0, 0, 0, 1] + Array("\(group)".utf8) + [0] }

  private static func key(_ group: Int, _ member: Int, at time: UInt64) -> [UInt8] {
    VersionedKey.encode(document: prefix(group) + [UInt8(member)], time: HybridTime(rawValue: time), writeID: 0)
  }

  private static func cached(_ group: Int, in store: any Store, at time: HybridTime) throws -> [Pair]? {
    let upper = try #require(KeyRange.successor(ofPrefix: prefix(group)))
    guard var cursor = try store.cachedVersions(lower: prefix(group), upper: upper, at: time) else { return nil }
    var pairs: [Pair] = []
    while cursor.isValid {
      pairs.append(Pair(key: cursor.key, value: cursor.value))
      try cursor.next()
    }
    return pairs
  }

  /// The versions that a read at a time sees, without tombstones.
  private func stored(_ group: Int, in store: any Store, at time: HybridTime) throws -> [Pair] {
    var seen: Set<[UInt8]> = []
    return try store.contents(.regular, from: Self.prefix(group), to: KeyRange.successor(ofPrefix: Self.prefix(group)))
      .filter { pair in
        guard let (document, written, _) = VersionedKey.split(pair.key), written <= time else { return false }
        return seen.insert(document).inserted && pair.value != tombstone
      }
  }

  @Test("A read gets what the store has at its time", arguments: EngineKind.allCases, 1...4)
  func agrees(kind: EngineKind, seed: UInt64) throws {
    var random = Seeded(seed)
    let bench = try Bench(kind)
    var served = 0
    for time in UInt64(2)...600 {
      let (group, member) = (Int.random(in: 0..<30, using: &random), Int.random(in: 0..<5, using: &random))
      // Now and then an old version, as where an index is filled.
      let written = time.isMultiple(of: 5) ? UInt64.random(in: 1...time, using: &random) : time
      let value = time.isMultiple(of: 7) ? tombstone : row(String(repeating: "x", count: Int(time % 9)))
      var batch = WriteBatch()
      batch.put(.regular, key: Self.key(group, member, at: written), value: value)
      if time.isMultiple(of: 50) {
        try bench.store.ingest(batch)
      } else {
        try bench.store.write(batch, frontier: frontier(time))
      }
      for group in [group, Int.random(in: 0..<30, using: &random)] {
        let at = HybridTime(rawValue: time - UInt64.random(in: 0...1, using: &random))
        guard let found = try Self.cached(group, in: bench.store, at: at) else { continue }
        served += 1
        let expected = try stored(group, in: bench.store, at: at)
        try #require(found == expected, "group \(group) at \(at)")
      }
    }
    #expect(served > 600)
    #expect(bench.engine.rows.counters.hits > 300)
  }

  @Test("A prefix with many versions is left to the store, and not listed again after a write")
  func long() throws {
    let bench = try Bench(.rocksDB)
    try bench.store.put((0..<100).map { (Self.key(1, $0, at: 1), row("")) }, at: 1)
    #expect(try Self.cached(1, in: bench.store, at: .max) == nil)
    try bench.store.put([(Self.key(1, 100, at: 2), row(""))], at: 2)
    #expect(try Self.cached(1, in: bench.store, at: .max) == nil)
    #expect(bench.engine.rows.counters.misses == 1)
  }

  @Test("Readers and a writer on threads: nobody sees less than was announced before")
  func threads() async throws {
    final class Announced: Sendable { let time = Atomic<UInt64>(0) }
    let bench = try Bench(.rocksDB)
    let (store, announced, last) = (bench.store, Announced(), UInt64(12_000))
    try await withThrowingTaskGroup(of: Void.self) { group in
      for _ in 0..<3 {
        group.addTask {
          while case let least = announced.time.load(ordering: .acquiring), least < last {
            let found = try Self.cached(Int(least / 20), in: store, at: .max)
            if least >= 20, let found, found.count <= least % 20 {
              Issue.record("\(found.count) rows after the write at \(least)")
            }
            await Task.yield()
          }
        }
      }
      for time in 1...last {
        try store.put([(Self.key(Int(time / 20), Int(time % 20), at: time), row(""))], at: time)
        announced.time.store(time, ordering: .releasing)
        if time % 4 == 0 { await Task.yield() }
      }
      try await group.waitForAll()
    }
    #expect(bench.engine.rows.counters.hits > 0)
  }
}
