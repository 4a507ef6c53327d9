import PostgresWire
import Testing

@Suite("Busy polling")
struct BusyPollTests {
  @Test("follows each answer to a quick client, and few to a slow one")
  func adapts() {
    var policy = BusyPoll()
    func pollCount(finding isFound: Bool) -> Int {
      var count = 0
      for _ in 0..<10_000 {
        _ = policy.next { () -> Int? in
          count += 1
          return isFound ? count : nil
        }
      }
      return count
    }
    #expect(pollCount(finding: true) == 10_000)
    #expect(pollCount(finding: false) < 40)
    #expect(pollCount(finding: true) > 8_000)
  }
}
