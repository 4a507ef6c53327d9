import Foundation
import LiveWorkloads
import TestSupport
import Testing

extension ClusterTests {
  /// `SEED=n` takes other schemas.
  @Test(
    "Random writes of many sessions keep every constraint and sum, in every snapshot", arguments: 0..<2 * Seed.factor)
  func constraintsHold(number: Int) throws {
    let first = ProcessInfo.processInfo.environment["SEED"].flatMap { UInt64($0) } ?? 1
    let targets = try SharedCluster.running().targets.inDatabase("constraints_hold")
    let run = WorkloadRun(WorkloadOptions(targets: targets, seed: first + UInt64(number), kinds: [.constraints]))
    let start = run.successes
    try run.start()
    let waited = Result {
      try Wait.until("every client has finished some scripts", seconds: 180) { run.everyClient(since: start) }
    }
    let report = run.finish()
    try waited.get()
    #expect(report.isGood, "\(report.text)")
  }
}
