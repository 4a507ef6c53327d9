import Keys
import Storage
import Testing

@Suite("The memtable of a store")
struct MemtableTests {
  private static func key(_ number: UInt16, of relation: UInt8) -> [UInt8] {
    let document = [0, 0, 0, 1, 0, 0, 0, relation, UInt8(number >> 8), UInt8(number & 0xff)]
    return VersionedKey.encode(document: document, time: HybridTime(rawValue: 1), writeID: 0)
  }

  /// Runs that ascend, descend or have no order, in more relations than the memtable remembers places for.
  private static func batches(seed: UInt64) -> [[[UInt8]]] {
    var random = Seeded(seed)
    return (0..<400).map { place in
      let relation = UInt8.random(in: 0..<40, using: &random)
      let numbers = (0..<60).map { _ in UInt16.random(in: 0..<3_000, using: &random) }
      return [numbers, numbers.sorted(), numbers.sorted(by: >)][place % 3].map { key($0, of: relation) }
    }
  }

  @Test("keeps keys in order, in whatever order they come", arguments: UInt64(0)..<3)
  func order(seed: UInt64) throws {
    let bench = try Bench(.rocksDB)
    var model: [[UInt8]: [UInt8]] = [:]
    for (place, keys) in Self.batches(seed: seed).enumerated() {
      try bench.store.put(keys.map { ($0, row("\(place)")) }, at: UInt64(place + 1))
      for key in keys { model[key] = row("\(place)") }
    }
    let expected = model.map(Pair.init).sorted { KeyRange.isLess($0.key, $1.key) }
    #expect(firstDifference(try bench.store.contents(.regular), expected) == nil)
    #expect(firstDifference(try bench.store.contentsBackwards(.regular, from: [], to: nil), expected.reversed()) == nil)
    let missed = try expected.count { try bench.store.get(.regular, $0.key) != $0.value }
    #expect(missed == 0)
  }

  @Test("shows a reader each key that was written before, while the writer goes on")
  func besideWriter() async throws {
    let bench = try Bench(.rocksDB)
    defer { bench.store.close() }
    let (store, batches) = (bench.store, Self.batches(seed: 7))
    @Sendable func write(_ place: Int) throws {
      try store.put(batches[place].map { ($0, row("")) }, at: UInt64(place + 1))
    }
    try write(0)
    let writer = Task.detached { for place in batches.indices.dropFirst() { try write(place) } }
    var missed = 0
    for round in 0..<1_000 {
      let written = Int(try #require(store.appliedFrontier).index)
      missed += try batches[round % written].count { try store.get(.regular, $0) == nil }
    }
    try await writer.value
    #expect(missed == 0)
  }
}
