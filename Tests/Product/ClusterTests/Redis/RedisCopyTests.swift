import Foundation
import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

extension RedisConnection {
  /// Stores a library, a string in chunks, and a renamed sorted set with an index of ranks.
  func storeSpreadKeys() throws {
    try require("FUNCTION", "LOAD", "#!lua name=copied\n" + Self.rankFunction)
    let pairs = (0..<300).map { "\($0) \($0)" }.joined(separator: " ")
    try expect("SETRANGE long 39999 z => 40000\nZADD first \(pairs) => 300\nRENAME first board => OK")
  }

  func expectSpreadKeys() throws {
    try expect("GETRANGE long -1 -1 => z\nBITCOUNT long => 5\nZRANGE board 200 200 => [200]\nFCALL_RO rank 0 => 250")
  }

  private static let rankFunction = """
    redis.register_function{function_name = 'rank', flags = {'no-writes'}, callback = function()
      return redis.call('zrank', 'board', 250)
    end}
    """
}

extension ClusterTests {
  @Test("Chunks, ranks, renamed keys and functions are in a branch, and come back from a backup")
  func redisCopies() throws {
    var cluster = try SharedCluster.scratch("redis-copies")
    cluster.nodes = 1
    try cluster.start()
    defer { _ = try? cluster.destroy() }
    func apus(_ arguments: String...) throws {
      let output = try Program.run(cluster.binary.path, arguments + ["--port", "\(cluster.sqlPort)"])
      try #require(output.status == 0, "\(arguments): \(output.text)")
    }
    let client = try RedisConnection(port: cluster.redisPort(of: 1))
    let sql = try PostgresConnection(cluster.targets[0])
    try client.storeSpreadKeys()
    let backups = cluster.directory.path + "/backups"
    try apus("backup", "create", "--to", backups)
    try apus("branch", "create", "trial", "--from", "apus")
    do {
      var target = cluster.targets[0]
      target.database = "trial"
      let branch = try PostgresConnection(target)
      #expect(try branch.execute("DELETE FROM kv0.strings RETURNING length(value)").rows == [["40000"]])
      #expect(try branch.execute("SELECT count(*) FROM kv0.sorted_sets WHERE key = 'board'").rows == [["300"]])
      #expect(try branch.execute("SELECT count(*) FROM kv_functions.keys").rows != [["0"]])
    }
    try client.expectSpreadKeys()
    try sql.execute("DROP DATABASE trial WITH (FORCE)")
    try sql.execute("TRUNCATE kv0.data, kv_functions.data")
    try client.expect("FCALL_RO rank 0 => !ERR\nDBSIZE => 0")
    try apus("restore", "--from", backups)
    try client.expectSpreadKeys()
    try client.expect("ZREM board 0 => 1\nZRANK board 250 => 249\nAPPEND long ! => 40001\nDBSIZE => 2")
  }

  @Test("A schema with a view of an earlier release gets chunks once it is renewed")
  func redisRenewal() throws {
    try RedisCluster.with { redis in
      let client = try redis.client()
      try client.expect("EXISTS long => 0")
      try redis.sql.execute(
        """
        DROP VIEW kv0.strings; CREATE VIEW kv0.strings AS SELECT key, value, now() AS expires_at FROM kv0.data;
        GRANT SELECT ON kv0.strings TO PUBLIC; DROP FUNCTION kv0.storage_format
        """)
      let facts = """
        SELECT length(value), (SELECT count(*) FROM kv0.data), has_table_privilege('public', 'kv0.strings', 'SELECT') FROM kv0.strings
        """
      try client.expect("SETRANGE long 39999 z => 40000\nHSETEX h EX 900 FIELDS 1 a 1 => !ERR")
      #expect(try redis.sql.execute(facts).rows == [["40000", "1", "t"]])
      try client.expect("CONFIG SET apus-renew-database 0 => OK\nAPPEND long ! => 40001")
      #expect(try redis.sql.execute(facts).rows == [["40001", "6", "t"]])
    }
  }
}
