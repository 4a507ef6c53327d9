import Keys
import MVCC
import Schema
import Storage
import TestSupport
import Testing
import Values

@Suite struct IntersectionTests {
  private static func range(_ list: UInt8) -> KeyRange {
    KeyRange(lower: [0, 0, 64, 0, 0, 0, 0, 0, list], upper: [0, 0, 64, 0, 0, 0, 0, 0, list + 1])
  }

  /// Endings differ in length, and none begins another.
  private static func key(_ list: UInt8, _ row: Int) -> [UInt8] { range(list).lower + Array(String(row).utf8) + [0] }

  private static func write(_ list: Int, _ row: Int, isThere: Bool = true) -> DocumentWrite {
    DocumentWrite(documentKey: key(UInt8(list), row), packedRow: isThere ? [1] : nil)
  }

  private static func found(in store: any Store, _ lists: [UInt8], at time: UInt64, stepsMax: Int = 1 << 30) throws -> (
    rows: [Int], steps: Int
  ) {
    let reader = RowReader(store: store, codec: RowCodec(table: Make.table()), historyCutoff: .zero)
    let found = try #require(
      try reader.intersect(lists.map(range), at: HybridTime(microseconds: time), stepsMax: stepsMax))
    #expect(found.keys == Set(found.keys).sorted(by: KeyRange.isLess))
    return (found.keys.compactMap { Int(String(decoding: $0.dropFirst(9).dropLast(), as: UTF8.self)) }, found.stepCount)
  }

  @Test("No row is missed that all lists have at the read's time, whatever is cached", arguments: Seed.sample(30))
  func followsTheSets(seed: Seed) throws {
    var random = seed
    let store = try Make.store()
    var history: [[Set<Int>]] = [Array(repeating: [], count: .random(in: 1...4, using: &random))]
    for time in 1...6 {
      var (lists, writes) = (history[time - 1], [DocumentWrite]())
      for list in lists.indices where time == 1 || Bool.random(using: &random) {
        let share = [0.002, 0.05, 0.3, 0.9].randomElement(using: &random)!
        let next = Set((0..<1_500).filter { $0 % 300 < time || Double.random(in: 0..<1, using: &random) < share })
        writes += next.symmetricDifference(lists[list]).sorted().map {
          Self.write(list, $0, isThere: next.contains($0))
        }
        lists[list] = next
      }
      try store.commit(writes, at: HybridTime(microseconds: UInt64(time)))
      history.append(lists)
      for read in [time, .random(in: 1...time, using: &random), time] {
        let shared = history[read].reduce(history[read][0]) { $0.intersection($1) }
        #expect(shared.isSubset(of: try Self.found(in: store, lists.indices.map(UInt8.init), at: UInt64(read)).rows))
      }
    }
  }

  @Test("A sparse list leads past long ones, a cached one takes no steps, and long ones alone meet the limit")
  func cost() throws {
    let store = try Make.store()
    let writes = [2, 3, 100, 200, 300].enumerated().flatMap { list, step in
      stride(from: 0, to: 12_000, by: step).map { Self.write(list, $0) }
    }
    try store.commit(writes, at: HybridTime(microseconds: 1))
    #expect(throws: MVCCError.self) { try Self.found(in: store, [0, 1], at: 1, stepsMax: 3_000) }
    #expect(
      try Self.found(in: store, [1, 2], at: 1, stepsMax: 4_500).rows.sorted()
        == Array(stride(from: 0, to: 12_000, by: 300)))
    let (first, second) = (try Self.found(in: store, [3, 4], at: 1), try Self.found(in: store, [3, 4], at: 1))
    #expect(first.rows.count == 20 && second.rows == first.rows)
    #expect(second.steps < first.steps / 10)
  }
}
