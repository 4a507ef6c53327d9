import Simulation
import Testing
import Values

@Suite("A session of a node that was cut off")
struct FormerDatabaseTests {
  @Test(
    "does not reach the next database with the name of its own",
    arguments: ["DROP DATABASE shop", "ALTER DATABASE shop RENAME TO former"])
  func successor(removal: String) throws {
    let cluster = SimulatedCluster(seed: 6)
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let admin = try OpenSession(on: 1, of: cluster)
    try admin.run("CREATE DATABASE shop")
    let old = try OpenSession(on: 3, of: cluster, database: "shop")
    try old.run("CREATE TABLE t (k int8 PRIMARY KEY)")
    try old.run("INSERT INTO t VALUES (1)")

    cluster.world.network.partition([[1, 2], [3]])
    cluster.advance(seconds: 10)
    try admin.run(removal)
    try admin.run("CREATE DATABASE shop")
    try OpenSession(on: 2, of: cluster, database: "shop").run("CREATE TABLE t (k int8 PRIMARY KEY)")
    cluster.world.network.heal()
    cluster.advance(seconds: 10)

    let new = try OpenSession(on: 3, of: cluster, database: "shop")
    for sql in ["INSERT INTO t VALUES (1)", "CREATE TABLE u ()"] {
      let error = #expect(throws: SQLError.self) { try old.run(sql) }
      #expect(error?.state == .adminShutdown)
    }
    #expect(try new.run("SELECT count(*) FROM t") == "0")
  }
}
