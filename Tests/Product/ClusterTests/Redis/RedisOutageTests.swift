import Foundation
import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

extension ClusterTests {
  @Test(
    "Without a majority, a Redis client loses its connection if the outcome is unknown, and gets LOADING if it is known"
  )
  func redisOutage() throws {
    let cluster = try SharedCluster.scratch("redis-outage")
    defer { _ = try? cluster.destroy() }
    try cluster.start()
    // A real commit takes a minute to be given up, so a script stands in for it with the same reply.
    let doubt = "return redis.error_reply('UNKNOWN the command may or may not have taken effect')"
    let writer = try RedisConnection(port: cluster.redisPort(of: 1))
    try writer.send([["SET", "a", "1"], ["EVAL", doubt, "0"], ["ECHO", "later"]].map { $0.map { Array($0.utf8) } })
    #expect(try writer.receive().brief == "OK")
    #expect(throws: RedisConnection.Failure.self) { try writer.receive() }

    let reader = try RedisConnection(port: cluster.redisPort(of: 1))
    try reader.expect("GET a => 1")
    let sql = try PostgresConnection(cluster.targets[0])
    try sql.execute("SET statement_timeout = '500ms'")
    for node in [2, 3] { cluster.signal(node, SIGKILL) }
    try Wait.until("the node's lease of the catalog has ended", seconds: 120) {
      (try? sql.execute("SELECT count(*) FROM pg_namespace")) == nil
    }
    try reader.expect("GET a => !LOADING")
  }
}
