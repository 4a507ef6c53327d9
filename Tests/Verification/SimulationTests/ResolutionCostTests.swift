import Node
import Simulation
import Tablet
import Testing

/// On simulated time: how many resolutions find an entry to share depends on how fast transactions follow each other.
@Suite("Resolutions that no statement waits for")
struct ResolutionCostTests {
  @Test("go with the entries of the next transaction")
  func shareEntries() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1) { settings in
      settings = TabletSettings()
      settings.delayNanoseconds = 100_000_000
    }
    let counters = { cluster.members.flatMap { cluster.registry.core(of: $0)?.tablets.hosts ?? [] }.map(\.counters) }
    try cluster.run(on: 1) { core in
      _ = try await core.run("CREATE TABLE spread (id int PRIMARY KEY) SPLIT INTO 3 TABLETS", timeout: "60s")
      // Each has rows in all three tablets: each prepares and resolves.
      for first in stride(from: 0, to: 1_200, by: 12) {
        _ = try await core.run("INSERT INTO spread SELECT generate_series(\(first), \(first + 11))", timeout: "60s")
      }
    }
    let (records, entries) = (counters().reduce(0) { $0 + $1.records }, counters().reduce(0) { $0 + $1.entries })
    #expect(records >= 450 && entries * 100 < records * 85, "\(entries) entries for \(records) records")
  }
}
