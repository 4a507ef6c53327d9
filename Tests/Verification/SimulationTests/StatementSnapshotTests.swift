import Node
import Simulation
import Testing
import Values

@Suite("All reads of a statement")
struct StatementSnapshotTests {
  /// Each counts the different values that it meets. At any one time all rows have the same.
  private static let queries = [
    "SELECT count(DISTINCT v) FROM (SELECT v FROM s WHERE k = 1 UNION ALL SELECT v FROM s WHERE k = 6) u",
    "SELECT count(DISTINCT x) FROM s a JOIN s b ON b.k = a.k + 3, unnest(ARRAY[a.v, b.v]) x",
    "SELECT count(DISTINCT v) FROM generate_series(1, 6) g, LATERAL (SELECT v FROM s WHERE k = g) l",
    "SELECT count(DISTINCT (SELECT v FROM s WHERE k <= g ORDER BY k DESC LIMIT 1)) FROM generate_series(1, 6) g",
    "WITH RECURSIVE r (i, w) AS (SELECT 1, NULL::int UNION SELECT k + 1, v FROM r JOIN s ON k = i) SELECT count(DISTINCT w) FROM r",
  ]

  @Test("see one snapshot beside a writer, forward and backward over several tablets", arguments: 1...4)
  func oneSnapshot(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: seed)
    // Across regions the leaders give the snapshot's time.
    if seed % 2 == 0 { cluster.regions = [1: "a", 2: "b", 3: "c"] }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try cluster.run(on: 2) { core in
      @Sendable func numbers(_ sql: String) async throws -> [Int64] {
        try await core.run(sql, timeout: "20s").compactMap { if case .int8(let value) = $0[0] { value } else { nil } }
      }
      _ = try await numbers("CREATE TABLE s (k int, v int, PRIMARY KEY (k)) SPLIT AT VALUES ((3), (5))")
      _ = try await numbers("INSERT INTO s SELECT g, 0 FROM generate_series(1, 6) g")
      let writer = core.runtime.loops[0].spawn {
        while !Task.isCancelled { _ = try? await numbers("UPDATE s SET v = v + 1") }
      }
      defer { writer.cancel() }
      for _ in 0..<5 {
        for query in Self.queries { #expect(try await numbers(query) == [1], "\(query)") }
      }
      // How far the writer has come by now depends on the seed.
      while try await numbers("SELECT min(v)::bigint FROM s")[0] <= 3 {}
      #expect(try await numbers("SELECT k::bigint FROM s WHERE v > 3 ORDER BY s.k DESC LIMIT 5") == [6, 5, 4, 3, 2])
    }
  }
}
