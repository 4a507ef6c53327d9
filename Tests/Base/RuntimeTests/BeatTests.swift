import Runtime
import Testing

@Suite("Periodic work on a real loop")
struct BeatTests {
  private let millisecond: UInt64 = 1_000_000

  /// When work runs within ten seconds, in milliseconds, if each run takes 3.
  private func times(every period: UInt64, phase: UInt64) -> [UInt64] {
    let beat = Beat(phase: phase * millisecond)
    var times: [UInt64] = []
    while true {
      let now = (times.last ?? 0) + 3
      let next = now + beat.delay(every: period * millisecond, now: now * millisecond) / millisecond
      if next > 10_000 { return times }
      times.append(next)
    }
  }

  @Test("keeps its rate, and wakes the loop only with a tick", arguments: [0, 77, 950] as [UInt64])
  func sharesTicks(phase: UInt64) {
    let ticks = times(every: 200, phase: phase)
    #expect(ticks.count == 50 && ticks.allSatisfy { ($0 + phase) % 200 == 0 })
    for (period, count) in [(500, 20), (1_000, 10)] as [(UInt64, Int)] {
      let own = times(every: period, phase: phase)
      #expect(own.count == count && Set(own).isSubset(of: ticks), "\(own)")
    }
  }
}
