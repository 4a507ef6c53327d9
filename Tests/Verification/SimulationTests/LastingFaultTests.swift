import Simulation
import Testing

@Suite("While a fault of one node lasts")
struct LastingFaultTests {
  @Test("clients of the others commit at least every five seconds", arguments: ProgressRun.Fault.allCases)
  func progress(fault: ProgressRun.Fault) throws {
    // These seeds choose links of 340, 548, 807, 995 and 628 ms.
    for seed: UInt64 in fault == .slowLinks ? [1, 3, 5, 15, 53_147_971] : [1] {
      try ProgressRun.run(seed: seed, fault: fault)
    }
  }
}
