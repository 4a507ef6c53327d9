import Executor
import Keys
import Node
import Operations
import Schema
import Simulation
import Tablet
import Testing
import Values

@Suite("apus_check")
struct CheckTests {
  private let cluster = SimulatedCluster(seed: 5)
  private let watch: ClusterWatch

  init() throws {
    watch = ClusterWatch(cluster)
    cluster.tuneTablets = { $0.tabletMemtableBytesMax = 1 }
    try cluster.startAll()
    try watch.settle()
    _ = try run(
      """
      CREATE TABLE t (k int, v text, n numeric, PRIMARY KEY (k ASC)) SPLIT AT VALUES ((1200));
      CREATE UNIQUE INDEX t_v ON t (lower(v)) INCLUDE (n); CREATE INDEX t_n ON t (n DESC) WHERE k % 2 = 0;
      INSERT INTO t SELECT k, nullif('V' || k, 'V5'), k / 7.0 FROM generate_series(1, 1500) k
      """)
  }

  private func run(_ sql: String) throws -> [Row] { try cluster.run(on: 1) { try await $0.run(sql, timeout: "0") } }

  private func findings() throws -> [String] {
    try run("SELECT unnest(apus_check('t'))").map { if case .text(let text) = $0[0] { text } else { "NULL" } }
  }

  private func change(index name: String, _ mutation: @escaping @Sendable (TableDescriptor) throws -> Mutation) throws {
    try cluster.run(on: 1) { core in
      let index = try #require(core.catalog.current.tables.values.first { $0.name == name })
      let change = TableMutation(
        table: index.id, schemaVersion: index.version, mutation: try mutation(index), returning: nil)
      _ = try await core.gateway.mutate(change, deadline: nil)
    }
  }

  @Test("finds nothing in a sound table, and names a node that is down")
  func sound() throws {
    #expect(try findings() == [])
    cluster.crash(3)
    #expect(try findings().first == "node 3 did not answer, so its replicas of \"t\" are not compared")
  }

  @Test("finds an entry that is missing, and one too many; new indexes have neither")
  func index() throws {
    try change(index: "t_v") {
      .delete(.points([try $0.documentKey(keyValues: [.text("v77"), .bytes([])])]), filter: nil)
    }
    try change(index: "t_n") { _ in .insert(rows: [[.null, .int4(9)]], onConflict: .fail) }
    #expect(
      try findings() == [
        "index \"t_v\" differs from its table: it has 1499 entries, and the rows call for 1500. Key (k)=(77) lacks its entry.",
        "index \"t_n\" differs from its table: it has 751 entries, and the rows call for 750. "
          + "Key (k)=(9) has an entry that no row calls for.",
      ])
    _ = try run("DROP INDEX t_v, t_n; CREATE UNIQUE INDEX ON t (lower(v)); CREATE INDEX ON t (n DESC)")
    #expect(try findings() == [])
  }

  @Test("finds nothing after a new table has moved within its transaction", arguments: ["", "TABLESPACE far"])
  func moved(indexPlace: String) throws {
    _ = try run("CREATE TABLESPACE far WITH (survive = 'zone')")
    _ = try run(
      """
      BEGIN; CREATE TABLE m (k int PRIMARY KEY, u int); CREATE UNIQUE INDEX ON m (u) \(indexPlace);
      INSERT INTO m VALUES (1, NULL), (2, NULL), (3, 3); ALTER TABLE m SET TABLESPACE far; COMMIT
      """)
    #expect(try run("SELECT unnest(apus_check('m'))").isEmpty)
  }

  @Test("finds a row that one replica has lost")
  func replica() throws {
    cluster.world.advance(nanoseconds: 5_000_000_000)
    let (tablet, key) = try cluster.run(on: 3) { core in
      let table = try #require(core.catalog.current.relation(schema: "public", name: "t"))
      let row = try table.documentKey(keyValues: [.int4(1300)])
      let tablet = try #require(core.catalog.current.tablet(of: row)).id
      let versions = try await core.tablets.host(of: tablet).versions(of: tablet)
      return (tablet, try #require(versions.first { $0.key.starts(with: row) }).key)
    }
    cluster.crash(3)
    try cluster.lose(version: key, of: tablet, on: 3)
    _ = try run("SELECT count(*) FROM t")
    try cluster.start(3)
    #expect(
      try findings() == [
        "the replica of tablet \(tablet.rawValue) on node 3 differs from its leader in 1 of the rows of \"t\". "
          + "Key (k)=(1300) is one of them."
      ])
  }
}
