import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// A database for one test of jobs or expiry.
struct JobDatabase {
  let session: PostgresConnection

  /// On the shared cluster, with the roles `jobs_ann` and `jobs_bob`, of which only the first logs in. The test may make `jobs_copy`.
  static func with(_ test: (JobDatabase) throws -> Void) throws {
    let admin = JobDatabase(session: try PostgresConnection(try SharedCluster.running().targets[0]))
    defer {
      for object in ["DATABASE jobs_copy (FORCE)", "DATABASE jobs (FORCE)", "ROLE jobs_ann", "ROLE jobs_bob"] {
        _ = admin.answer("DROP \(object)")
      }
    }
    try test(try admin.create())
  }

  func create() throws -> JobDatabase {
    try run("CREATE DATABASE jobs")
    try run("CREATE ROLE jobs_ann LOGIN; CREATE ROLE jobs_bob")
    return try connect(to: "jobs")
  }

  func connect(to database: String) throws -> JobDatabase {
    var target = session.target
    target.database = database
    return JobDatabase(session: try PostgresConnection(target))
  }

  func run(_ sql: String) throws { try session.execute(sql) }

  /// The rows, or the code of the error.
  func answer(_ sql: String) -> String {
    do {
      return try session.execute(sql).rows.map { $0.map { $0 ?? "" }.joined(separator: "|") }.joined(separator: " ")
    } catch { return error.sqlState ?? error.message }
  }

  /// It asks seldom, since a pass over expired rows rests far longer beside a client that is always at work.
  func wait(for sql: String, _ expected: String = "t") throws {
    try? Wait.until(sql, seconds: 300, pauseMilliseconds: 400) { answer(sql) == expected }
    try #require(answer(sql) == expected, "\(sql); \(answer("TABLE sys.schedules"))")
  }

  /// Waits until a node has logged a failed run of a job, or a failed pass over a table.
  func waitForLog(of name: String, state: String) throws {
    let cluster = try SharedCluster.running()
    try Wait.until("a line about \(name) in a node's log", seconds: 90) {
      (1...cluster.nodes).contains { node in
        let file = cluster.directory.appendingPathComponent("node\(node)/apus.log")
        return ((try? String(contentsOf: file, encoding: .utf8)) ?? "").split(separator: "\n").contains {
          $0.contains("a scheduled run has failed") && $0.contains(name) && $0.contains(state)
        }
      }
    }
  }

  @discardableResult
  func apus(_ arguments: String...) throws -> String {
    let cluster = try SharedCluster.running()
    return try Program.run(cluster.binary.path, arguments + ["--port", "\(cluster.sqlPort)"]).text
  }
}
