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

  private func reader(of lists: [Set<Int>]) throws -> RowReader {
    let store = try Make.store()
    // Every third row has a second version.
    for (time, step) in [(1, 1), (2, 3)] {
      let writes = lists.enumerated().flatMap { list, rows in
        rows.filter { $0 % step == 0 }.map { DocumentWrite(documentKey: Self.key(UInt8(list), $0), packedRow: [1]) }
      }
      try store.commit(writes, at: HybridTime(microseconds: UInt64(time), logical: 0))
    }
    return RowReader(store: store, codec: RowCodec(table: Make.table()), historyCutoff: .zero)
  }

  @Test("Lists of any density yield each row that all of them have, once", arguments: Seed.sample(40))
  func followsTheSets(seed: Seed) throws {
    var random = seed
    let lists = (0..<Int.random(in: 1...5, using: &random)).map { _ in
      let share = [0.002, 0.05, 0.3, 0.9].randomElement(using: &random)!
      return Set((0..<2_000).filter { $0 % 500 == 7 || Double.random(in: 0..<1, using: &random) < share })
    }
    let ranges = lists.indices.map { Self.range(UInt8($0)) }
    let keys = try #require(try reader(of: lists).intersect(ranges, stepsMax: .max)).keys
    let rows = keys.compactMap { Int(String(decoding: $0.dropFirst(9).dropLast(), as: UTF8.self)) }
    #expect(keys == Set(keys).sorted(by: KeyRange.isLess))
    let shared = lists.dropFirst().reduce(lists[0]) { $0.intersection($1) }
    // A short list is taken as it is.
    #expect(Set(rows) == shared || rows.count <= 24 && lists.contains(Set(rows)))
  }

  @Test("A sparse list leads past long ones, and long ones alone meet the limit")
  func cost() throws {
    let all = Set(0..<20_000)
    let reader = try reader(of: [all, all, all.filter { $0 % 400 == 0 }])
    #expect(try reader.intersect([0, 1, 2].map(Self.range), stepsMax: 3_000)?.keys.count == 50)
    #expect(throws: MVCCError.self) { try reader.intersect([0, 1].map(Self.range), stepsMax: 3_000) }
  }
}
