import Foundation
import Runtime
import Simulation
import TestSupport
import Testing

@Suite("Simulated clusters under faults")
struct SimulationTests {
  private static let roundSize = UInt64(WorkloadKind.allCases.count)
  /// Two seeds of each workload, which two tests look at.
  private static let firstRounds = Task { try await run(1...2 * roundSize) }

  private static func run(_ seeds: ClosedRange<UInt64>) async throws -> [SimulationRun.Report] {
    try await onAllCores(seeds) { seed in
      let campaign = Campaign(scenario: Scenario())
      do {
        return try campaign.run(seed: seed)
      } catch { throw Workloads.Failure(workload: campaign.workload(of: seed), cause: error) }
    }
  }

  /// `SEED=n` replays one seed.
  @Test("keep every promise that clients were given")
  func campaign() async throws {
    if let seed = ProcessInfo.processInfo.environment["SEED"].flatMap({ UInt64($0) }) {
      _ = try await Self.run(seed...seed)
      return
    }
    var reports = try await Self.firstRounds.value
    // It goes on until the faults have brought transactions to each of the probes.
    var missed: [String] { Self.probes.filter { reports.hits($0) == 0 } }
    while reports.count < (missed.isEmpty ? 2 : 9) * Int(Self.roundSize) * Seed.factor {
      reports += try await Self.run(UInt64(reports.count) + 1...UInt64(reports.count) + Self.roundSize)
    }
    #expect(missed.isEmpty, "no seed hit these")
  }

  private static let probes = [
    "a new leader adopts a staged transaction", "a silent transaction is given up",
    "a staged transaction is committed by recovery", "a staged transaction is dropped by recovery",
    "commit answered from the retry table", "prepare answered from the ledger", "a deadlock is broken",
    "a commit came to a leader that does not know the transaction",
    "retry of a transaction's statement answered from memory", "a new leader inherits a transaction",
    "a count from a cursor is increased", "an anchor finds that all have prepared",
    "a table is converted to its new keys", "a table's copy catches up with writers",
  ]

  @Test("of five nodes keep them too", arguments: ([1_001, 1_002, 1_003, 1_004] as [UInt64]).usualShare)
  func fiveNodes(seed: UInt64) throws {
    let campaign = Campaign(scenario: Scenario(nodes: 5))
    try campaign.run(seed: seed)
  }

  @Test("come in every combination of nodes, regions and options")
  func scenarios() {
    let drawn = Set((1...100_000).map { Scenario(seed: $0) })
    #expect(drawn.count == Scenario.nodeCounts.count * Scenario.regionCounts.count << Scenario.Option.allCases.count)
  }

  @Test("keep them while neighbouring tables come and go, and second processes try the folders")
  func neighbours() async throws {
    let faults = FaultPlan(
      families: [.neighbour, .neighbour, .neighbour, .secondProcess, .crash], intervalNanoseconds: 200_000_000)
    try await Workloads.run(share: 2, seeds: 1...1, scale: 1, under: faults) { runs in
      runs.reports.hits("a neighbouring table is dropped") >= runs.count
        && runs.reports.contains { $0.faults[.secondProcess] != nil }
    }
  }

  @Test("do the same again when the seed is the same")
  func isDeterministic() async throws {
    let first = try await Self.firstRounds.value
    for (place, again) in try await Self.run(1...Self.roundSize).enumerated() {
      let (same, other) = (first[place], first[place + Int(Self.roundSize)])
      #expect(same.eventHash == again.eventHash, "\(again.workload)")
      #expect(same.steps == again.steps, "\(again.workload)")
      #expect(other.eventHash != again.eventHash, "\(again.workload)")
    }
  }

  @Test("finish without faults, with every outcome known to those who wait")
  func calm() async throws {
    for (workload, reports) in try await Workloads.run(share: 3, seeds: 1...4, scale: 1, under: FaultPlan.none) {
      #expect(reports.allSatisfy { $0.committedEntries > 0 }, "\(workload)")
      let (operations, unknown) = reports.reduce((0, 0)) { ($0.0 + $1.operations, $0.1 + $1.unknown) }
      // Connections still break, and in some seeds commits are disturbed at each step.
      #expect(operations > 0 && unknown * 8 < operations, "\(workload): \(unknown) of \(operations)")
    }
  }
}
