import Server
import SessionRegistry
import SessionState
import Testing

@Suite("The history of a node")
struct ActivityHistoryTests {
  /// Ten seconds with one error.
  private func sample(at time: UInt64) -> ActivityStep {
    var step = ActivityStep()
    (step.time, step.nanoseconds, step.counts.errors) = (time, 10_000_000_000, 1)
    return step
  }

  @Test("adds samples up in longer steps, and keeps a bounded number of each length")
  func bounded() {
    var history = ActivityHistory()
    for time in stride(from: UInt64(9), to: 7_200, by: 10) { history.add(sample(at: time)) }
    #expect(history.steps(of: 10).map(\.time) == Array(stride(from: 3_600, to: 7_200, by: 10)))
    #expect(history.steps(of: 1_800).map(\.counts.errors) == [180, 180, 180, 180])
    #expect(history.steps(of: 11).isEmpty)
    history.add(sample(at: 8 * 86_400))
    #expect(ActivityHistory.stepLengths.map { history.steps(of: $0).count } == [1, 1, 1])
  }

  @Test("stays in order when the clock is set back")
  func clockSetBack() {
    var history = ActivityHistory()
    for time: UInt64 in [9, 19, 29, 15] { history.add(sample(at: time)) }
    #expect(history.steps(of: 10).map(\.time) == [0, 10])
  }
}
