import Testing
import Transactions

@Suite("The pieces of a run for a busy tablet")
struct RunPaceTests {
  @Test("grow until they take about half a round of the log", arguments: [2_000_000, 80_000_000])
  func followsRound(roundNanoseconds: Int) {
    var pace = RunPace()
    var workNanoseconds: Int { pace.pieceBytes * 50 }
    for _ in 0..<100 { pace.pieceTook(nanoseconds: UInt64(roundNanoseconds + workNanoseconds)) }
    #expect((roundNanoseconds / 4...roundNanoseconds * 5 / 4).contains(workNanoseconds))
  }
}
