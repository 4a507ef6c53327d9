import Keys
import Schema
import TestSupport
import Testing

@Suite("The map from keys to tablets")
struct TabletMapTests {
  private func tablet(_ id: UInt64, _ range: KeyRange) -> TabletDescriptor {
    TabletDescriptor(id: TabletID(id), table: nil, lower: range.lower, upper: range.upper, replicas: [])
  }

  @Test("has a part of the key space for a tablet that a drain has left behind all keys")
  func behindAllKeys() {
    let nowhere: [UInt8] = [0xff, 0xff, 0xff, 0xff]
    let home = tablet(1_000, KeyRange(lower: nowhere, upper: nowhere)).homeOfKeys
    #expect(StorageID.keys(of: home).lower.starts(with: nowhere))
  }

  @Test(
    "covers the key space exactly once, and gives each key to the newest tablet that has it", arguments: Seed.sample(16)
  )
  func covers(seed: Seed) {
    var random = seed
    func key() -> [UInt8] {
      (0..<Int.random(in: 0...3, using: &random)).map { _ in UInt8.random(in: 0...4, using: &random) }
    }
    for _ in 0..<500 {
      var tablets = [tablet(1, .everything)]
      for id in 0..<UInt64.random(in: 0...6, using: &random) {
        let (a, b) = (key(), key())
        tablets.append(
          tablet(id + 2, KeyRange(lower: KeyRange.isLess(a, b) ? a : b, upper: KeyRange.isLess(a, b) ? b : a)))
      }
      let map = TabletMap(tablets.shuffled(using: &random))
      #expect(map.parts.first?.range.lower == [] && map.parts.last?.range.upper == [0xff], "\(seed)")
      for (part, next) in zip(map.parts, map.parts.dropFirst()) {
        #expect(part.range.upper == next.range.lower && !part.range.isEmpty && part.tablet != next.tablet, "\(seed)")
      }
      for _ in 0..<20 {
        let key = key()
        let newest = tablets.filter { $0.bounds.contains(key) }.map(\.id).max()
        #expect(map.tablet(of: key) == newest, "\(key) in \(tablets); \(seed)")
      }
      let range = KeyRange(lower: key(), upper: key())
      let parts = map.parts(of: range)
      #expect(parts.isEmpty == range.isEmpty)
      #expect(
        range.isEmpty || parts.first?.range.lower == range.lower && parts.last?.range.upper == range.upper, "\(seed)")
    }
  }

  @Test("leaves tables their own tablets where one that others share is cut in two")
  func keepsOwn() {
    let first = tablet(1, KeyRange(lower: [], upper: [5]))
    var own = tablet(2, KeyRange(lower: [7], upper: [8]))
    own.table = TableID(3)
    let second = tablet(4, KeyRange(lower: [5], upper: [0xff]))
    let map = TabletMap([first, own, second])
    #expect([[4], [5], [7, 1], [8]].map { map.tablet(of: $0)?.rawValue } == [1, 4, 2, 4])
  }

  @Test("is empty where there are no tablets yet")
  func young() {
    let map = TabletMap([])
    #expect(map.tablet(of: [1]) == nil && map.parts(of: .everything).isEmpty)
  }
}
