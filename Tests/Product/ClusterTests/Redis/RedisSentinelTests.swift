import Foundation
import LiveWorkloads
import RedisClient
import Testing

extension ClusterTests {
  @Test("A sentinel port says that it is one, names a master that does not, and lists only other sentinel ports")
  func redisSentinelPort() throws {
    let cluster = try SharedCluster.scratch("redis-sentinel")
    try cluster.start()
    defer { _ = try? cluster.destroy() }
    let ports = [1, 2].map { cluster.redisPort(of: $0) + 5 }
    let settings = [
      ["APUS_KV_SENTINEL_PORT": "\(ports[0])"],
      ["APUS_KV_SENTINEL_PORT": "\(ports[1])", "APUS_KV_SENTINEL_ADVERTISE": "localhost"],
    ]
    for (node, own) in zip([1, 2], settings) {
      var changed = cluster
      changed.environment.merge(own) { $1 }
      try changed.node(node, "stop")
      try changed.node(node, "start")
    }
    let sentinel = try RedisConnection(port: ports[0])
    let master = try RedisConnection(port: cluster.redisPort(of: 1))
    for (client, mode) in [(sentinel, "sentinel"), (master, "standalone")] {
      #expect(try client.call("INFO", "server").text?.contains("redis_mode:\(mode)\r\n") == true)
      #expect(try client.call("HELLO", "2").brief.contains("mode \(mode)"))
    }
    try sentinel.expect(
      """
      ROLE => [sentinel [mymaster apus]]
      SENTINEL get-master-addr-by-name mymaster => [127.0.0.1 \(cluster.redisPort(of: 1))]
      SENTINEL replicas mymaster => []
      SET key value => !ERR
      """)
    #expect(try sentinel.call("INFO").text?.contains("master0:name=mymaster,status=ok") == true)
    func others(of client: RedisConnection) throws -> [String]? {
      try client.call("SENTINEL", "sentinels", "mymaster").items?.compactMap(\.items).map {
        "\($0[3].brief):\($0[5].brief)"
      }
    }
    try Wait.until("the other nodes answer") {
      try others(of: sentinel) == ["localhost:\(ports[1])"]
        && others(of: master) == [2, 3].map { "127.0.0.1:\(cluster.redisPort(of: $0))" }
    }
    try sentinel.expect("SUBSCRIBE +switch-master => [subscribe +switch-master 1]")
  }
}
