import Simulation
import TestSupport
import Testing

@Suite("Streams of changes in simulation")
struct ChangeTests {
  @Test("the changes lead from one state of the tables to the next, beside splits, moves and crashes")
  func underFaults() async throws {
    let reports = try await onAllCores([WorkloadKind.bank, .unique, .alter, .load]) { workload in
      var settings = SimulationRun.Settings(workload: workload)
      (settings.readsChanges, settings.nodes) = (true, 4)
      settings.families = [.split, .merge, .drain, .handOver, .crash]
      return try SimulationRun.run(seed: 1, settings: settings)
    }
    #expect(reports.hits("changes are compared with a table") >= 4)
  }
}
