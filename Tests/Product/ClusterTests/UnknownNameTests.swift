import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

extension ClusterTests {
  @Test("No port of a node without certificates admits a name that is no role")
  func unknownNames() throws {
    try RedisCluster.with { redis in
      var target = redis.cluster.targets[0]
      target.user = "Apus"
      let refusal = #expect(throws: PostgresError.self) { try PostgresConnection(target) }
      #expect(refusal?.report.contains("role \"Apus\" does not exist") == true)
      try redis.client().expect("AUTH Apus x => !WRONGPASS\nAUTH default x => OK")
      let page = "http://127.0.0.1:\(redis.cluster.httpPort(of: 1))/metrics"
      for (user, status) in [("Apus", "401"), ("apus", "200")] {
        let options = ["-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "-u", "\(user):x", page]
        #expect(try Program.run("/usr/bin/curl", options).text == status)
      }
    }
  }
}
