import Foundation
import LiveWorkloads
import RedisClient
import Testing

extension RedisCluster {
  /// Exports database 0, and expects that an import of the file gives the same keys.
  /// - Returns: how many reads the export has taken.
  fileprivate func exportAndImport() throws -> Int {
    let client = try client()
    let file = NSTemporaryDirectory() + "/apus-export-\(UUID().uuidString).rdb"
    defer { try? FileManager.default.removeItem(atPath: file) }
    func run(_ arguments: String...) throws {
      let result = try Program.run(cluster.binary.path, arguments + ["--port", "\(cluster.redisPort(of: 1))"])
      try #require(result.status == 0, "\(arguments): \(result.text)")
    }
    func payloads() throws -> [RedisValue] {
      let keys = try #require(try client.call("KEYS", "*").items).compactMap(\.text).sorted()
      return try client.pipeline(keys.map { ["DUMP", $0] })
    }
    let expected = try payloads()
    let before = try #require(try metric("reads_total"))
    try run("kv", "export", file, "--db", "0")
    let count = try #require(try metric("reads_total")) - before
    try client.require("FLUSHDB")
    try run("import", file)
    let isEqual = try payloads() == expected
    #expect(isEqual)
    return count
  }
}

extension ClusterTests {
  @Test("An export reads many collections of every kind in one request")
  func redisExportOfSmallKeys() throws {
    try RedisCluster.with { redis in
      let members = (0..<130).map(String.init)
      let small = (0..<150).flatMap { number in
        [
          "HSET h# b 1 a #", "SADD s# a #", "ZADD z# 1 a 2 #", "RPUSH l# a #", "XADD x# 1 a #", "XGROUP CREATE x# g 0",
          "XREADGROUP GROUP g c STREAMS x# >",
        ].map { $0.replacing("#", with: "\(number)").components(separatedBy: " ") }
      }
      let larger = (0..<25).flatMap { number in
        [
          ["SETRANGE", "long\(number)", "17000", "\(number)"], ["SADD", "old\(number)", "n\(number)"] + members,
          ["RENAME", "old\(number)", "new\(number)"],
        ]
      }
      let errors = try redis.client().pipeline(small + larger).compactMap(\.errorCode)
      #expect(errors == [])
      #expect(try redis.exportAndImport() < 20)
    }
  }

  @Test("An export has the collections that reach beyond a page, and no members of deleted ones")
  func redisExportOfLargeKeys() throws {
    try RedisCluster.with { redis in
      let value = String(repeating: "x", count: 10_000)
      let commands = (0..<4).flatMap { number in
        let elements = (0..<130).map { "\(number) \($0) \(value)" }
        return [
          ["RPUSH", "list\(number)", "dead"], ["DEL", "list\(number)"], ["RPUSH", "list\(number)"] + elements,
          ["SETRANGE", "long\(number)", "\(700_000 * number)", "end"], ["RPUSH", "old\(number)"] + elements,
          ["RENAME", "old\(number)", "new\(number)"], ["SET", "old\(number)", "other"],
        ]
      }
      let errors = try redis.client().pipeline(commands).compactMap(\.errorCode)
      #expect(errors == [])
      _ = try redis.exportAndImport()
    }
  }
}
