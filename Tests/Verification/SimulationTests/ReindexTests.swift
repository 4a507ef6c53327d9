import Executor
import Keys
import Node
import Operations
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("REINDEX")
struct ReindexTests {
  @Test("repairs an index that lacks an entry, in each of its forms")
  func repair() throws {
    let cluster = SimulatedCluster(seed: 5)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run(
      """
      CREATE TABLE t (k int PRIMARY KEY, v int NOT NULL); CREATE INDEX t_v ON t (v) SPLIT AT VALUES ((5));
      INSERT INTO t SELECT k, k FROM generate_series(1, 9) k
      """)
    let findings = "SELECT cardinality(apus_check('t'))::int8"
    for repair in [
      "REINDEX INDEX t_v", "BEGIN; REINDEX TABLE t; COMMIT", "BEGIN READ ONLY; REINDEX TABLE t; COMMIT",
      "REINDEX SCHEMA public", "REINDEX DATABASE apus",
    ] {
      let tabletCount = try cluster.run(on: 1) { core in
        let catalog = core.gateway.catalog
        let index = try #require(catalog.relation(schema: "public", name: "t_v"))
        let entry = try index.documentKey(keyValues: [.int4(7), .int4(7)])
        let damage = TableMutation(
          table: index.id, schemaVersion: index.version, mutation: .delete(.points([entry]), filter: nil),
          returning: nil)
        let transaction = core.gateway.begin(TransactionOptions())
        _ = try await transaction.mutateAlone(damage, deadline: nil)
        try await transaction.commit(deadline: nil)
        return catalog.parts(of: index).count
      }
      #expect(tabletCount == 2, "before \(repair)")
      #expect(try session.run(findings) == "1", "before \(repair)")
      try session.run(repair)
      #expect(try session.run(findings) == "0", "after \(repair)")
    }
  }
}
