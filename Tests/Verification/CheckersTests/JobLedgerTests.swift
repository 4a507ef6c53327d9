import Checkers
import Testing

@Test("The ledger of a queue notices each kind of fault")
func jobLedger() {
  func problem(after change: (inout JobLedger) -> Void) -> String? {
    var ledger = JobLedger()
    for number in 1...2 { ledger.end(ledger.begin(), as: .acknowledged, number: number) }
    ledger.popped = [1]
    ledger.delivered = [(1, .acknowledged), (2, .refused)]
    ledger.heard = [0: [0, 1]]
    ledger.ordered = [0: 0, 1: 0]
    change(&ledger)
    return ledger.problem(log: [0, 1], list: [2], stream: [1, 2], pending: [2])
  }
  #expect(problem { _ in } == nil)
  #expect(problem { $0.end(1, as: .acknowledged, number: 1) } != nil)
  #expect(problem { $0.end(1, as: .refused, number: nil) } != nil)
  #expect(problem { $0.delivered.removeFirst() } != nil)
  #expect(problem { $0.delivered.append((2, .refused)) } != nil)
  for popped in [[], [1, 1], [2]] { #expect(problem { $0.popped = popped } != nil) }
  for heard in [[1, 0], [0], [0, 1, 1], [0, 1, 2]] { #expect(problem { $0.heard[0] = heard } != nil) }
}
