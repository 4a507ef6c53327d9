import Foundation
import LiveWorkloads
import PostgresClient
import RedisClient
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

  @Test("A listener that stays in a transaction loses its connection before its notifications fill the node")
  func idleListener() throws {
    let cluster = try SharedCluster.running()
    let (speaker, listener) = (try PostgresConnection(cluster.targets[0]), try PostgresConnection(cluster.targets[0]))
    try listener.execute("LISTEN flood")
    try listener.execute("BEGIN")
    for _ in 0..<11 {
      try speaker.execute("SELECT pg_notify('flood', repeat('x', 7900) || g) FROM generate_series(1, 200) g")
    }
    try Wait.until("the listener's connection ends") { (try? listener.execute("SELECT 1")) == nil }
    #expect(!listener.isUsable)
  }

  @Test("A node that has missed messages ends their listeners and subscribers, and no others")
  func missedMessages() throws {
    try RedisCluster.with { redis in
      let cluster = redis.cluster
      let listeners = try ["missed", "quiet"].map { channel in
        let listener = try PostgresConnection(cluster.targets[2])
        try listener.execute("LISTEN \(channel)")
        return listener
      }
      let subscribers = try [["SUBSCRIBE", "missed"], ["PSUBSCRIBE", "miss*"], ["SUBSCRIBE", "quiet"]].map { words in
        let subscriber = try redis.client(3)
        _ = try subscriber.pipeline([words])
        return subscriber
      }
      let publisher = try redis.client()
      cluster.signal(3, SIGSTOP)
      do {
        defer { cluster.signal(3, SIGCONT) }
        try Wait.until("node 1 gives the connection up", seconds: 60, pauseMilliseconds: 200) {
          try Wire.http(cluster.httpPort(of: 1), "metrics").contains(/apus_peer_connected\{[^}]*"3"\} 0/)
        }
        try publisher.call("PUBLISH", "missed", "one")
        try Wait.until("node 1 notifies", seconds: 60) { (try? redis.sql.execute("NOTIFY missed")) != nil }
      }
      try Wait.until("the listener's connection ends", seconds: 60) {
        _ = try? listeners[0].execute("SELECT 1")
        return !listeners[0].isUsable
      }
      for subscriber in subscribers.dropLast() {
        try Wait.until("the subscriber's connection ends", seconds: 60) { (try? subscriber.call("PING")) == nil }
      }
      try Wait.until("the other listener is served", seconds: 60) { (try? listeners[1].execute("SELECT 1")) != nil }
      try subscribers[2].call("PING")
    }
  }

  @Test("transactions that wait for one row are heard in the order of their commits")
  func notificationsInCommitOrder() throws {
    let cluster = try SharedCluster.running()
    let listener = try PostgresConnection(cluster.targets[0])
    try listener.execute("CREATE TABLE turns (n int); INSERT INTO turns VALUES (0); LISTEN turns")
    let (targets, rounds) = (cluster.targets, 40)
    DispatchQueue.concurrentPerform(iterations: 6) { number in
      #expect(throws: Never.self) {
        let speaker = try PostgresConnection(targets[number % 3])
        for _ in 0..<rounds {
          try speaker.execute(
            "WITH u AS (UPDATE turns SET n = n + 1 RETURNING n) SELECT pg_notify('turns', n::text) FROM u")
        }
      }
    }
    var heard: [String] = []
    try Wait.until("all is heard", seconds: 20) {
      heard += listener.takeNotifications().map(\.payload)
      return heard.count >= 6 * rounds
    }
    #expect(heard == (1...6 * rounds).map(String.init))
    try listener.execute("DROP TABLE turns")
  }
}
