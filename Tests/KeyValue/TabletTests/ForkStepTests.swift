import Tablet
import Testing

@Suite("What follows on a cut")
struct ForkStepTests {
  @Test("The new tablet is named when every voter has its rows, and later when most have them")
  func publishes() {
    #expect(ForkStep.next([.made, .made, .made], of: 3, after: 0) == .publish)
    #expect(ForkStep.next([.made, .made, .pending], of: 3, after: 0) == .wait)
    #expect(ForkStep.next([.made, .made, .pending], of: 3, after: 300) == .publish)
    #expect(ForkStep.next([.made, .made, .pending, .pending], of: 4, after: 3_000) == .wait)
  }

  @Test("The old one is cut anew where too few can have them")
  func cutsAnew() {
    #expect(ForkStep.next([.made, .missed, .missed], of: 3, after: 0) == .cutAnew)
    #expect(ForkStep.next([.made, .missed, .pending], of: 3, after: 300) == .wait)
  }

  /// Otherwise a lost node would keep everybody from half of the rows for ever, though the two others are a majority.
  @Test("and where one that might have them does not come back")
  func lostVoter() {
    #expect(ForkStep.next([.made, .missed, .pending], of: 3, after: 3_000) == .cutAnew)
    #expect(ForkStep.next([.made, .pending, .pending], of: 3, after: 3_000) == .wait)
  }
}
