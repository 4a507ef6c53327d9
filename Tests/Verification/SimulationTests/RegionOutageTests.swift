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
    }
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
