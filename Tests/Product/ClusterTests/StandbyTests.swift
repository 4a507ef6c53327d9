import Foundation
import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

extension ClusterTests {
  @Suite("A standby cluster")
  struct StandbyTests {
    private struct Side {
      let cluster: LocalCluster
      let sql: PostgresConnection
      let redis: RedisConnection

      init(_ name: String, nodes: Int = 1) throws {
        var cluster = try SharedCluster.scratch(name)
        cluster.nodes = nodes
        try cluster.start()
        self.cluster = cluster
        (sql, redis) = (try PostgresConnection(cluster.targets[0]), try RedisConnection(port: cluster.redisPort(of: 1)))
      }

      func apus(_ arguments: String...) throws -> Program.Output {
        try Program.run(
          "/usr/bin/timeout", ["120", cluster.binary.path] + arguments + ["--port", "\(cluster.sqlPort)"])
      }

      func follow(_ other: Side, _ option: String = "--wait") throws -> Program.Output {
        try apus("standby", "follow", "--from", "host=127.0.0.1 port=\(other.cluster.sqlPort) password=secret", option)
      }

      func state(of statement: String) -> String? {
        do throws(PostgresError) { try sql.execute(statement) } catch { return error.sqlState }
        return nil
      }

      func awaitRows(of other: Side) throws {
        let query =
          "SELECT (SELECT array_agg(o ORDER BY id) FROM orders o), (SELECT array_agg(e ORDER BY e) FROM events e)"
        let expected = try other.sql.execute(query).rows
        try Wait.until("the same rows", seconds: 60) { (try? sql.execute(query).rows) == expected }
      }
    }

    @Test("goes on when a larger primary makes its functions a global table, and calls the newest ones")
    func globalFunctions() throws {
      let a = try Side("large-primary", nodes: 3)
      defer { _ = try? a.cluster.destroy() }
      let b = try Side("small-standby")
      defer { _ = try? b.cluster.destroy() }
      func load(edition: Int) throws {
        let function = "{function_name = 'edition', flags = {'no-writes'}, callback = function() return \(edition) end}"
        try a.redis.require("FUNCTION", "LOAD", "REPLACE", "#!lua name=shop\nredis.register_function" + function)
      }
      try a.redis.expect("EXISTS key => 0")
      try load(edition: 1)
      try #require(try b.follow(a).status == 0)
      try b.redis.expect("FCALL_RO edition 0 => 1")
      try a.sql.execute("SELECT create_reference_table('kv_functions.data')")
      for edition in 2...3 {
        try load(edition: edition)
        try Wait.until("the new edition", seconds: 60) {
          try b.redis.call("FCALL_RO", "edition", "0") == .integer(edition)
        }
      }
    }

    @Test("has an old primary report its lost writes, drop them and follow, and refuses that without history")
    func rewind() throws {
      let a = try Side("old-primary")
      defer { _ = try? a.cluster.destroy() }
      let b = try Side("new-primary")
      defer { _ = try? b.cluster.destroy() }
      try a.sql.execute(
        """
        CREATE TABLE orders (id serial PRIMARY KEY, code int UNIQUE); INSERT INTO orders (code) VALUES (1), (NULL), (3);
        CREATE TABLE events (day int) PARTITION BY LIST (day); CREATE TABLE day1 PARTITION OF events FOR VALUES IN (1);
        INSERT INTO events VALUES (1)
        """)
      try #require(try b.follow(a).status == 0 && b.apus("standby", "promote").status == 0)
      try a.sql.execute(
        """
        UPDATE orders SET code = 2 WHERE id = 2; DELETE FROM orders WHERE id = 3; INSERT INTO orders VALUES (4, NULL);
        CREATE TYPE fate AS ENUM ('lost'); TRUNCATE events; ALTER TABLE events ADD note fate;
        INSERT INTO events VALUES (1, 'lost'); CREATE ROLE lost
        """)
      try b.sql.execute("INSERT INTO orders (code) VALUES (2); ALTER TABLE events ADD count int DEFAULT 7")

      let file = a.cluster.directory.appendingPathComponent("lost.jsonl")
      let option = "--lost-writes=\(file.path)"
      try "other".write(to: file, atomically: false, encoding: .utf8)
      #expect(try a.follow(b, option).text.contains("has other contents"))
      #expect(a.state(of: "DELETE FROM orders") == "25006")
      try FileManager.default.removeItem(at: file)
      #expect(try a.follow(b, option).text.contains("table apus.public.orders: 1 delete, 1 insert, 1 update"))
      #expect(try a.follow(b, option).text.contains("is left alone"))
      let lines = try String(contentsOf: file, encoding: .utf8).split(separator: "\n").joined(separator: ",")
      let report = try b.sql.execute(
        "SELECT concat_ws(' ', l->>'name', l->>'action', l->'old', l->'new') FROM json_array_elements('[\(lines)]') l")
      #expect(
        report.rows.compactMap { $0[0] }.sorted() == [
          #"day1 insert {"day":"1","note":"lost"}"#, "day1 truncate", "events alter", "fate create", "lost create",
          #"orders delete {"code":"3","id":"3"}"#, #"orders insert {"code":null,"id":"4"}"#,
          #"orders update {"code":null,"id":"2"} {"code":"2","id":"2"}"#,
        ])
      try a.awaitRows(of: b)
      #expect(try a.sql.execute("SELECT FROM pg_roles WHERE rolname = 'lost'").rows.isEmpty)
      #expect(try a.apus("check").status == 0)

      try #require(try a.apus("standby", "promote").status == 0)
      #expect(try a.follow(b, option).text.contains("has not taken over"))
      for (side, name) in [(a, "the source"), (b, "this cluster")] {
        try side.sql.execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots")
        #expect(try b.follow(a, option).text.contains("\(name) lacks its history"))
      }
      #expect(b.state(of: "DELETE FROM orders") == nil)
    }

    @Test("follows rows, definitions and keys, refuses writes, switches over and back, and survives its primary")
    func life() throws {
      let a = try Side("primary")
      defer { _ = try? a.cluster.destroy() }
      let b = try Side("standby")
      defer { _ = try? b.cluster.destroy() }
      try a.sql.execute(
        """
        CREATE TABLE orders (id serial PRIMARY KEY, code int UNIQUE); INSERT INTO orders (code) VALUES (1), (NULL), (NULL);
        CREATE TABLE events (day int, note text) PARTITION BY LIST (day); CREATE TABLE day1 PARTITION OF events FOR VALUES IN (1);
        CREATE TABLE day2 (day int, note text); INSERT INTO day1 VALUES (1, 'one'); INSERT INTO day2 VALUES (2, 'two')
        """)
      _ = try a.redis.call("SET", "key", "first")
      #expect(try a.follow(b).text.contains("is not empty"))
      #expect(try b.follow(a).text.contains("state: following"))
      try b.awaitRows(of: a)

      for statement in [
        "CREATE ROLE reader", "ALTER TABLE events ATTACH PARTITION day2 FOR VALUES IN (2)", "TRUNCATE day1",
        "CREATE INDEX ON events (note)", "DELETE FROM orders WHERE id = 2",
        "CREATE TABLE day3 PARTITION OF events FOR VALUES IN (3); INSERT INTO events VALUES (3, 'three')",
        "ALTER TABLE orders ALTER code TYPE bigint",
      ] { try a.sql.execute(statement) }
      _ = try a.redis.call("SET", "key", "second")
      try a.redis.storeSpreadKeys()
      _ = try a.redis.call("SET", "expired", "x", "PX", "1")
      try a.sql.execute("INSERT INTO orders (code) VALUES (4)")
      try b.awaitRows(of: a)
      #expect(try b.redis.call("GET", "key").brief == a.redis.call("GET", "key").brief)
      try b.redis.expect("EXISTS expired key => 1\nDBSIZE => 3")
      try b.redis.expectSpreadKeys()
      #expect(try b.redis.call("DEL", "key").errorCode == "READONLY")
      for write in ["DELETE FROM orders", "DROP ROLE reader", "LISTEN news", "SELECT nextval('orders_id_seq')"] {
        #expect(b.state(of: write) == "25006", "\(write)")
      }
      let role =
        "SELECT pg_is_in_recovery(), current_setting('in_hot_standby'), current_setting('transaction_read_only')"
      #expect(try b.sql.execute(role).rows == [["t", "on", "on"]])
      #expect(try b.cluster.metric("apus_standby_lag_seconds", of: 1) >= 0)

      for (old, new, code) in [(a, b, 5), (b, a, 7)] {
        try old.sql.execute("INSERT INTO orders (code) VALUES (\(code))")
        #expect(try new.apus("standby", "promote", "--planned").text.contains("state: primary"))
        #expect(old.state(of: "DELETE FROM orders") == "25006")
        #expect(try new.sql.execute("SELECT max(code) FROM orders").rows == [["\(code)"]])
        #expect(try new.sql.execute(role).rows == [["f", "off", "off"]])
        try new.sql.execute("INSERT INTO orders (code) VALUES (\(code + 1)), (NULL); DELETE FROM orders WHERE id = 3")
        #expect(try old.follow(new).status == 0)
        try old.awaitRows(of: new)
      }

      a.cluster.killAll()
      #expect(try b.apus("standby", "promote").status == 0)
      #expect(try b.sql.execute("INSERT INTO orders DEFAULT VALUES RETURNING id > 10000").rows == [["t"]])
      #expect(try b.apus("check").status == 0)
      try a.cluster.start()
      #expect(try a.follow(b).text.contains("has taken over from this cluster"))
      #expect(try a.follow(b, "--replace").status == 0)
      let copy = try PostgresConnection(a.cluster.targets[0])
      try Wait.until("the new copy", seconds: 60) {
        (try? copy.execute("SELECT FROM orders WHERE id > 10000").rows.count) == 1
      }
    }
  }
}
