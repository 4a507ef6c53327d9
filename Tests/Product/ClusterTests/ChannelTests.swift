import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Test("NOTIFY is heard on every node, after its commit and between the listener's transactions")
  func notifications() throws {
    let cluster = try SharedCluster.running()
    let speaker = try PostgresConnection(cluster.targets[0])
    let listeners = try [0, 1, 2].map { try PostgresConnection(cluster.targets[$0]) }
    for listener in listeners { try listener.execute("LISTEN news") }
    let busy = listeners[2]
    try busy.execute("BEGIN")
    try speaker.execute("BEGIN; NOTIFY news, 'never said'; ROLLBACK")
    try speaker.execute("BEGIN; NOTIFY news, 'one'; SELECT pg_notify('news', 'two'); NOTIFY other; COMMIT")
    try speaker.execute("NOTIFY news, 'three'")
    for listener in listeners.dropLast() {
      var heard: [String] = []
      try Wait.until("all is heard", seconds: 20) {
        heard += listener.takeNotifications().map { "\($0.channel) \($0.payload)" }
        return heard.count >= 3
      }
      #expect(heard == ["news one", "news two", "news three"])
    }
    try busy.execute("SELECT 1")
    #expect(busy.takeNotifications().isEmpty)
    try busy.execute("COMMIT")
    #expect(busy.takeNotifications().map(\.payload) == ["one", "two", "three"])
  }
}
