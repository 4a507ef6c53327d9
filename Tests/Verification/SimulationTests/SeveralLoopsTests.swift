import Schema
import Simulation
import Testing

@Suite("Nodes with several event loops")
struct SeveralLoopsTests {
  private func count(of probe: String, in cluster: SimulatedCluster) -> UInt64 {
    cluster.world.faults.probeCounts.first { $0.name == probe }?.count ?? 0
  }

  @Test("keep every promise under the faults that the seeds draw")
  func workloads() async throws {
    let runs = try await Workloads.run(share: 1, seeds: 1...2, scale: 1, loops: 3, under: nil)
    #expect(runs.allSatisfy { $0.reports.allSatisfy { $0.operations > 0 } })
  }

  @Test("read a tablet of another loop without its help, and see each acknowledged write")
  func readOffers() throws {
    let cluster = SimulatedCluster(seed: 1, size: 1)
    cluster.loops = { _ in 3 }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    // Consecutive tablets lie on different loops, and the session is on the first.
    for name in ["a", "b", "c"] {
      try cluster.run(on: 1) { core in
        _ = try await core.gateway.change(
          .createTable(Pairs.table(name, tablets: 1), ifNotExists: false), deadline: nil)
      }
      try session.run("INSERT INTO \(name) VALUES (1, 0)")
      for value in 1...10 {
        try session.run("UPDATE \(name) SET v = \(value) WHERE k = 1")
        #expect(try session.run("SELECT v FROM \(name) WHERE k = 1") == "\(value)")
      }
    }
    #expect(count(of: "a read runs on another loop than its tablet", in: cluster) >= 15)
  }

  @Test("scan a large tablet in parts, with the results of one scan")
  func parallelScans() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 2, size: 1) {
      ($0.scanThreads, $0.scanPartBytesMin) = (4, 1_000)
    }
    let session = try OpenSession(on: 1, of: cluster)
    let rows = "SELECT g::int8 AS k, g::int8 * 7 % 100 AS v FROM generate_series(1, 9000) g"
    try session.run("CREATE TABLE s (k int8 PRIMARY KEY, v int8); INSERT INTO s \(rows)")
    for query in [
      "SELECT count(*), sum(k * v)::int8, count(DISTINCT v) FROM @",
      "SELECT v, min(k), count(*) FROM @ GROUP BY v ORDER BY v",
      "SELECT k FROM @ ORDER BY v DESC, k LIMIT 40", "SELECT k FROM @ WHERE v = 3 ORDER BY k",
      "SELECT k FROM @ WHERE v > 3 OR k > 2000 ORDER BY k",
      "SELECT count(*) FROM @ WHERE k BETWEEN 100 AND 8900 AND v::text ~ '1'",
    ] {
      let before = count(of: "a scan runs in parts", in: cluster)
      let found = try session.run(query.replacing("@", with: "s"))
      #expect(try found == session.run(query.replacing("@", with: "(\(rows)) s")), "\(query)")
      #expect(count(of: "a scan runs in parts", in: cluster) > before, "\(query)")
    }
  }
}
