import Catalog
import Keys
import Testing

@Suite("A timeline")
struct TimelineTests {
  private func timeline(_ spans: [ClosedRange<UInt64>]) -> Timeline {
    Timeline(spans.map { HybridTime(rawValue: $0.lowerBound)...HybridTime(rawValue: $0.upperBound) })
  }

  @Test("joins the runs of nodes that overlap, and keeps the gaps between the others")
  func gaps() {
    let joined = timeline([9...9, 1...2, 4...5, 2...4, 7...7])
    #expect(joined.spans.count == 3)
    #expect((0...10).filter { joined.contains(HybridTime(rawValue: $0)) } == [1, 2, 3, 4, 5, 7, 9])
    #expect(joined.latest(through: HybridTime(rawValue: 6))?.rawValue == 5)
  }

  @Test("forgets its oldest gaps, and no recorded time")
  func limit() {
    let full = timeline((0...UInt64(Timeline.spansMax)).map { (2 * $0)...(2 * $0) })
    #expect(full.spans.count == Timeline.spansMax)
    #expect((0...5).filter { full.contains(HybridTime(rawValue: $0)) } == [0, 1, 2, 4])
  }
}
