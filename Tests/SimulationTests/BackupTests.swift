import Simulation
import TestSupport
import Testing

@Suite("Backups and branches in simulation")
struct BackupTests {
  @Test("each copy has what was read at its time, under faults")
  func underFaults() async throws {
    let reports = try await onAllCores([WorkloadKind.bank, .index, .alter, .load]) { workload in
      var settings = SimulationRun.Settings(workload: workload)
      settings.backsUp = true
      return try (1...2).map { try SimulationRun.run(seed: $0, settings: settings) }
    }.joined()
    #expect(reports.hits("a restore is compared") >= 4)
    #expect(reports.hits("a branch links files") >= 2)
    #expect(reports.hits("a copy is compared") > reports.hits("a restore is compared"))
  }
}
