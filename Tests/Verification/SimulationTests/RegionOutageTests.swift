import Node
import Simulation
import Testing
import Values

@Suite("The loss of a region")
struct RegionOutageTests {
  @Test("leaves the default tables and stale reads, and other statements soon name it", arguments: [false, true])
  func withoutMinority(isKilled: Bool) throws {
    let cluster = try begin(["eu", "eu", "us", "us"])
    let session = try OpenSession(on: 1, of: cluster)
    for sql in [
      Self.tablespace(in: "eu"), Self.tablespace(in: "us"),
      #"ALTER TABLESPACE us SET (read_replica_placement = '{"num_replicas": "all"}')"#,
      "CREATE TABLE birds (id int, PRIMARY KEY (id HASH)) SPLIT INTO 4 TABLETS",
      "CREATE TABLE kinds (id bigint PRIMARY KEY) TABLESPACE us", "INSERT INTO kinds VALUES (7)",
    ] { try session.run(sql) }
    // The table has been idle for longer than the read may be stale.
    cluster.advance(seconds: 25)
    if isKilled {
      for node in [3, 4] { cluster.crash(node) }
    } else {
      cluster.world.network.partition([[1, 2], [3, 4]])
    }
    cluster.advance(seconds: 7)
    #expect(try session.run("INSERT INTO birds SELECT generate_series(1, 20); SELECT count(*) FROM birds") == "20")
    try session.run("SET statement_timeout = '2s'")
    for sql in ["SELECT id FROM kinds", "INSERT INTO kinds VALUES (8)"] {
      let error = #expect(throws: SQLError.self) { try session.run(sql) }
      #expect(error?.state == .cannotConnectNow && error?.message.hasSuffix(".us does not answer") == true)
      #expect(error?.endsConnection == false)
    }
    let waits = cluster.world.faults.probeCount("a snapshot waits for the clocks of nodes that are silent")
    try session.run("BEGIN ISOLATION LEVEL REPEATABLE READ")
    #expect(try session.run("SELECT count(*) FROM birds") == "20")
    #expect(cluster.world.faults.probeCount("a snapshot waits for the clocks of nodes that are silent") == waits)
    #expect(#expect(throws: SQLError.self) { try session.run("SELECT id FROM kinds") }?.cause == .lostRegion)
    try session.run("ROLLBACK; BEGIN ISOLATION LEVEL REPEATABLE READ")
    try session.run("SELECT length(pg_export_snapshot())::int8")
    try session.run("COMMIT")
    try session.run("SET apus.read_staleness = '20s'")
    #expect(try session.run("SELECT id FROM kinds") == "7")
  }

  @Test("stops no database of the other one, where a third site votes on the catalog")
  func thirdSite() throws {
    let cluster = try begin(["eu", "us", "third"])
    let owner = try OpenSession(on: 1, of: cluster)
    for (node, region) in [(1, "eu"), (2, "us")] {
      try owner.run(Self.tablespace(in: region))
      try owner.run("CREATE DATABASE \(region) TABLESPACE \(region)")
      let error = #expect(throws: SQLError.self) { try owner.run("DROP TABLESPACE \(region)") }
      #expect(error?.state == .objectNotInPrerequisiteState)
      let session = try OpenSession(on: node, of: cluster, database: region)
      try session.run("CREATE TABLE birds (id bigserial PRIMARY KEY)")
      #expect(try session.run("SELECT reltablespace::int8 FROM pg_class WHERE relname = 'birds'") == "0")
    }
    for (node, region, lost, other) in [(1, "eu", 2, "us"), (2, "us", 1, "eu")] {
      cluster.crash(lost)
      cluster.advance(seconds: 5)
      let session = try OpenSession(on: node, of: cluster, database: region)
      #expect(try session.run("INSERT INTO birds DEFAULT VALUES RETURNING id") == "1")
      let stranded = try OpenSession(on: node, of: cluster, database: other)
      let error = #expect(throws: SQLError.self) { try stranded.run("SELECT id FROM birds") }
      #expect(error?.state == .cannotConnectNow)
      try cluster.start(lost)
      cluster.advance(seconds: 5)
    }
  }

  @Test("in the middle of a commit stops only the statements that need its rows, and these soon name it")
  func strandedCommit() throws {
    let cluster = try begin(["eu", "eu", "third", "us", "us"])
    let session = try OpenSession(on: 1, of: cluster)
    for region in ["eu", "us"] {
      try session.run(Self.tablespace(in: region))
      try session.run("CREATE TABLE \(region) (id int8 PRIMARY KEY, n int8) TABLESPACE \(region)")
      try session.run("INSERT INTO \(region) VALUES (1, 0), (2, 0)")
    }
    let writer = try OpenSession(on: 4, of: cluster)
    try writer.run("BEGIN; UPDATE us SET n = 1 WHERE id = 1; UPDATE eu SET n = 1 WHERE id = 1")
    // The prepare arrives, and its answer does not.
    for (from, to) in [(1, 4), (1, 5), (2, 4), (2, 5)] {
      cluster.world.network.setLatency(from: from, to: to, 900_000_000...900_000_000)
    }
    _ = try writer.start("COMMIT")
    cluster.world.advance(nanoseconds: 200_000_000)
    for node in [4, 5] { cluster.crash(node) }
    cluster.advance(seconds: 5)
    try session.run("SET statement_timeout = '3s'")
    for sql in ["SELECT sum(n) FROM eu", "UPDATE eu SET n = 2 WHERE id = 1"] {
      let error = #expect(throws: SQLError.self) { try session.run(sql) }
      #expect(error?.cause == .lostRegion && error?.detail?.contains("rows of public.eu") == true, "\(sql)")
    }
    #expect(try session.run("UPDATE eu SET n = 2 WHERE id = 2 RETURNING n") == "2")
    #expect(try cluster.run(on: 3) { await $0.gateway.openTransactions().count } == 1)
    for node in [4, 5] { try cluster.start(node) }
    cluster.advance(seconds: 20)
    try session.run("RESET statement_timeout")
    #expect(try session.run("SELECT count(*) FROM eu JOIN us USING (id, n) WHERE id = 1") == "1")
  }

  @Test("stops neither temporary tables nor global ones, where there are three sites")
  func defaults() throws {
    let cluster = try begin(["eu", "us", "third"])
    let session = try OpenSession(on: 2, of: cluster, connection: 1)
    for region in ["eu", "us"] { try session.run(Self.tablespace(in: region)) }
    try session.run(
      Self.tablespace(in: "eu").replacing("CREATE TABLESPACE eu WITH", with: "ALTER TABLESPACE pg_default SET"))
    try session.run("CREATE TABLE prices (id int8 PRIMARY KEY); SELECT create_reference_table('prices')")
    cluster.advance(seconds: 20)
    cluster.crash(1)
    cluster.advance(seconds: 5)
    try session.run("SET statement_timeout = '12s'; INSERT INTO prices VALUES (7)")
    try session.run("CREATE TEMP TABLE scratch (id int8 UNIQUE); CREATE TEMP TABLE copied AS TABLE prices")
    #expect(try session.run("INSERT INTO scratch TABLE copied RETURNING id") == "7")
  }

  private static func tablespace(in region: String) -> String {
    """
    CREATE TABLESPACE \(region) WITH (replica_placement = '{"num_replicas": 1, "placement_blocks":
      [{"cloud": "sim", "region": "\(region)", "zone": "*", "min_num_replicas": 1}]}')
    """
  }

  private func begin(_ regions: [String]) throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: 1, size: regions.count)
    for (node, region) in zip(cluster.members, regions) { cluster.regions[node] = region }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    return cluster
  }
}
