import Foundation
import LiveWorkloads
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
    let writer = try RedisConnection(port: cluster.redisPort(of: 1), timeoutSeconds: 120)
    try writer.expect("SET a 1 => OK")
    for node in [2, 3] { cluster.signal(node, SIGKILL) }
    try writer.send([["PING"], ["INCR", "a"], ["ECHO", "later"]].map { $0.map { Array($0.utf8) } })
    #expect(try writer.receive().brief == "PONG")
    // Whether the write has reached a leader depends on which node that was.
    #expect([nil, "!LOADING"].contains(try? writer.receive().brief))
    try RedisConnection(port: cluster.redisPort(of: 1), timeoutSeconds: 120).expect("GET a => !LOADING")
  }
}
