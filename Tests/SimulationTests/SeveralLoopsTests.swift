import Simulation
import Testing

@Suite("Nodes with several event loops")
struct SeveralLoopsTests {
  @Test("keep every promise, in every workload, under the faults that the seeds draw")
  func everyWorkload() async throws {
    let runs = try await EveryWorkload.run(seeds: 1...2, scale: 1, loops: 3, under: nil)
    #expect(runs.allSatisfy { $0.reports.allSatisfy { $0.operations > 0 } })
  }
}
