import Keys
import Schema
import Tablet
import Testing
import Transactions

@Suite("The retry table")
struct RetryTableTests {
  @Test("knows a request for longer than a gateway retries it, and lets no late one below the floor run")
  func window() {
    let (first, second) = (RequestID(client: 7, sequence: 1), RequestID(client: 7, sequence: 2))
    let start = HybridTime(microseconds: 1_000_000_000_000)
    var table = RetryTable()
    table.record(first, floor: 1, result: [1], time: start)
    table.record(second, floor: 2, result: [2], time: start)
    table.expire(at: start.adding(microseconds: 2 * RouterSettings().retryNanoseconds / 1_000))
    #expect([first, second].map { "\(table.lookUp($0))" } == ["forgotten", "done(result: [2])"])
    table.expire(at: start.adding(microseconds: RetryTable.clientLifetimeMicroseconds + 1))
    #expect(table.entryCount == 0)
  }
}
