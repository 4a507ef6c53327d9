import Simulation
import TestSupport
import Testing

@Suite("A standby in simulation")
struct StandbySimulationTests {
  @Test("has a state of its source while it follows and when it is promoted, beside splits, schema changes and crashes")
  func underFaults() async throws {
    let reports = try await onAllCores([(WorkloadKind.bank, 1 as UInt64), (.alter, 2), (.load, 3)]) { workload, seed in
      var settings = SimulationRun.Settings(workload: workload)
      (settings.hasStandby, settings.families) = (true, [.split, .merge, .handOver, .crash])
      return try SimulationRun.run(seed: seed, settings: settings)
    }
    #expect(reports.hits("a promoted standby or an old primary is compared") >= 2)
    #expect(reports.hits("a rewound primary is compared") > 0)
    #expect(reports.hits("a standby takes definitions") > 3)
  }
}
