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
      let transaction = core.gateway.begin(TransactionOptions())
      _ = try await transaction.write(change, deadline: nil)
      try await transaction.commit(deadline: nil)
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

  @Test("finds the rows that break a foreign key, unless that is NOT VALID")
  func foreignKeys() throws {
    _ = try run("CREATE TABLE p (k int UNIQUE); INSERT INTO p SELECT k FROM t")
    _ = try run("ALTER TABLE t ADD CONSTRAINT up FOREIGN KEY (k) REFERENCES p (k)")
    _ = try run("ALTER TABLE t ADD FOREIGN KEY (k) REFERENCES p (k) NOT VALID")
    #expect(try findings() == [])
    _ = try run("SET session_replication_role = replica; DELETE FROM p WHERE k IN (7, 1400)")
    #expect(
      try findings() == [
        "foreign key constraint \"up\" is violated by 2 of the rows. Key (k)=(7) is not present in table \"p\"."
      ])
  }

  @Test("finds the rows that break NOT NULL, a domain, a check or an exclusion constraint")
  func otherConstraints() throws {
    _ = try run(
      """
      DROP TABLE t; CREATE DOMAIN small AS int CHECK (VALUE < 10);
      CREATE TABLE t (k int PRIMARY KEY, n int NOT NULL CHECK (n > 0), d small, s int, EXCLUDE (s WITH =));
      INSERT INTO t SELECT k, k, k, k FROM generate_series(1, 5) k
      """)
    #expect(try findings() == [])
    // A blind write passes all constraints and indexes by.
    try cluster.run(on: 1) { core in
      let table = try #require(core.catalog.current.relation(schema: "public", name: "t"))
      let rows: [Row] = [[.int4(1), .null, .int4(10), .int4(1)], [.int4(2), .int4(0), .int4(2), .int4(5)]]
      var write = TableMutation(
        table: table.id, schemaVersion: table.version, mutation: .insert(rows: rows, onConflict: .fail), returning: nil)
      write.isBlind = true
      let transaction = core.gateway.begin(TransactionOptions())
      _ = try await transaction.write(write, deadline: nil)
      try await transaction.commit(deadline: nil)
    }
    #expect(
      try findings().filter { !$0.hasPrefix("index") } == [
        "not-null constraint of column \"n\" is violated by 1 of the rows. Key (k)=(1) is one of them.",
        "check constraint \"small_check\" of the domain of column \"d\" is violated by 1 of the rows. Key (k)=(1) is one of them.",
        "check constraint \"t_n_check\" is violated by 1 of the rows. Key (k)=(2) is one of them.",
        "exclusion constraint \"t_s_excl\" is violated by 1 of the rows. Key (s)=(5) conflicts with key (s)=(5).",
      ])
  }

  @Test("has no finding for a row that kept its checks in the session that wrote it")
  func changeableChecks() throws {
    _ = try run(
      """
      DROP TABLE t; CREATE DOMAIN new_year AS timestamptz CHECK (VALUE::date = '2020-01-01');
      CREATE TABLE t (a timestamptz CHECK (a::date = '2020-01-01'), b new_year)
      """)
    _ = try run("SET timezone = 9; INSERT INTO t VALUES ('2020-01-01', '2020-01-01'); RESET timezone")
    #expect(try run("SELECT 1 FROM t WHERE a::date <> '2020-01-01'").count == 1)
    #expect(try findings() == [])
  }

  @Test("runs the function of a check as the table's owner, and does not let it write")
  func functions() throws {
    func define(_ body: String) throws {
      _ = try run("CREATE OR REPLACE FUNCTION fits(k int) RETURNS bool LANGUAGE plpgsql AS $$BEGIN \(body); END$$")
    }
    try define("RETURN true")
    _ = try run("CREATE ROLE keeper")
    _ = try run(
      "DROP TABLE t; CREATE TABLE t (k int CHECK (fits(k))); ALTER TABLE t OWNER TO keeper; INSERT INTO t VALUES (1), (2)"
    )
    try define("RETURN k = 1 AND current_user = 'keeper'")
    #expect(
      try findings() == ["check constraint \"t_k_check\" is violated by 1 of the rows. Key (k)=(2) is one of them."])
    try define("DELETE FROM t; RETURN false")
    #expect(try findings() == [])
    #expect(try run("SELECT k FROM t").count == 2)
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
