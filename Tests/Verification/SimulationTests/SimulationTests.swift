import Foundation
import Runtime
import Simulation
import TestSupport
import Testing

@Suite("Simulated clusters under faults")
struct SimulationTests {
  /// `SEED=n swift test` replays one seed of the campaign.
  static var seeds: [UInt64] {
    if let text = ProcessInfo.processInfo.environment["SEED"], let seed = UInt64(text) { return [seed] }
    return Array(1...210)
  }

  @Test("keep every promise that clients were given")
  func campaign() async {
    do {
      let reports = try await onAllCores(Self.seeds) { seed in
        let campaign = Campaign()
        do {
          return try campaign.run(seed: seed)
        } catch { throw EveryWorkload.Failure(workload: campaign.workload(of: seed), cause: error) }
      }
      // What transactions come to only under faults was come to.
      for name in Self.probes where reports.count > 1 {
        #expect(reports.hits(name) > 0, "no seed hit \"\(name)\"")
      }
    } catch { Issue.record("\(error)\nreplay with SEED and the seed's number") }
  }

  private static let probes = [
    "a new leader adopts a staged transaction", "a silent transaction is given up",
    "a staged transaction is committed by recovery", "a staged transaction is dropped by recovery",
    "commit answered from the retry table", "prepare answered from the ledger", "a deadlock is broken",
    "a commit came to a leader that does not know the transaction",
    "retry of a transaction's statement answered from memory", "a new leader inherits a transaction",
    "a count from a cursor is increased",
  ]

  @Test("of five nodes keep them too", arguments: [1_001, 1_002, 1_003, 1_004] as [UInt64])
  func fiveNodes(seed: UInt64) throws {
    let campaign = Campaign(nodes: 5)
    try campaign.run(seed: seed)
  }

  @Test("keep them while neighbouring tables come and go, and second processes try the folders")
  func neighbours() async throws {
    let faults = FaultPlan(
      families: [.neighbour, .neighbour, .neighbour, .secondProcess, .crash], intervalNanoseconds: 200_000_000)
    let reports = try await EveryWorkload.run(seeds: 1...1, scale: 1, under: faults).flatMap(\.reports)
    #expect(reports.hits("a neighbouring table is dropped") >= reports.count)
    #expect(reports.contains { $0.faults[.secondProcess] != nil })
  }

  @Test("do the same again when the seed is the same")
  func isDeterministic() async throws {
    let first = try await EveryWorkload.run(seeds: 77...78, scale: 1, under: nil)
    let second = try await EveryWorkload.run(seeds: 77...77, scale: 1, under: nil)
    for ((workload, runs), (_, again)) in zip(first, second) {
      #expect(runs[0].eventHash == again[0].eventHash, "\(workload)")
      #expect(runs[0].steps == again[0].steps, "\(workload)")
      #expect(runs[0].eventHash != runs[1].eventHash, "\(workload)")
    }
  }

  @Test("finish without faults, with every outcome known to those who wait")
  func calm() async throws {
    for (workload, reports) in try await EveryWorkload.run(seeds: 1...4, scale: 1, under: FaultPlan.none) {
      #expect(reports.allSatisfy { $0.committedEntries > 0 }, "\(workload)")
      let (operations, unknown) = reports.reduce((0, 0)) { ($0.0 + $1.operations, $0.1 + $1.unknown) }
      // Connections still break, and in some seeds commits are disturbed at each step.
      #expect(operations > 0 && unknown * 8 < operations, "\(workload): \(unknown) of \(operations)")
    }
  }
}
