import Foundation
import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

/// The shared cluster, as Redis clients see it.
struct RedisCluster {
  let cluster: LocalCluster
  let sql: PostgresConnection

  /// Other tests list the shared cluster's tables, so the numbered databases go afterwards.
  static func with(_ body: (RedisCluster) throws -> Void) throws {
    let cluster = try SharedCluster.running()
    let sql = try PostgresConnection(cluster.targets[0])
    defer { _ = try? sql.execute("DROP SCHEMA IF EXISTS kv_functions, kv0, kv1 CASCADE") }
    try body(RedisCluster(cluster: cluster, sql: sql))
  }

  /// An IPv4 address of this machine beside loopback, if it has one.
  static let ownAddress = (try? Program.run("/usr/bin/env", ["hostname", "-I"]))?.text.firstMatch(of: /\d+(?:\.\d+){3}/)
    .map { String($0.output) }

  func client(_ node: Int = 1) throws -> RedisConnection { try RedisConnection(port: cluster.redisPort(of: node)) }

  func metric(_ name: String, of node: Int = 1) throws -> Int? {
    try Wire.http(cluster.httpPort(of: node), "metrics").split(separator: "\n").first {
      $0.hasPrefix("apus_kv_\(name) ")
    }
    .flatMap { Double($0.split(separator: " ")[1]) }.map(Int.init)
  }
}

extension RedisValue {
  /// As a transcript has it: an error by its code.
  var brief: String {
    switch self {
    case .null: "nil"
    case .status(let text): text
    case .error: "!\(errorCode ?? "")"
    case .integer(let number): "\(number)"
    case .bulk: text ?? ""
    case .array(let items): "[\(items.map(\.brief).joined(separator: " "))]"
    }
  }
}

extension RedisConnection {
  /// Sends the lines of a transcript as one pipeline. A line is a command, `=>` and its reply.
  func expect(_ transcript: String, at place: SourceLocation = #_sourceLocation) throws {
    let lines = transcript.split(separator: "\n").map { $0.components(separatedBy: " => ") }
    for (line, reply) in zip(lines, try pipeline(lines.map { $0[0].components(separatedBy: " ") })) {
      #expect(reply.brief == line[1], "\(line[0]): \(reply)", sourceLocation: place)
    }
  }

  /// Does not wait for the reply.
  func post(_ words: String...) throws { try send([words.map { Array($0.utf8) }]) }
}
