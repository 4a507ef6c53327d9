import Foundation
import PostgresClient

/// What a client sends: statements that were recorded between it and PostgreSQL 15, run on both servers.
///
/// `Statements/NAME.txt` has them, each up to a line with `----`, in parts that begin with `=`. `{shop.orders}` stands for the object's
/// id, `{type mood}` for the type's. `Statements/different.txt` names those that get another answer here, and why.
struct ClientStatements {
  static let directory = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Statements")
  static let clients =
    ((try? FileManager.default.contentsOfDirectory(atPath: directory.path)) ?? [])
    .filter { $0.hasSuffix(".txt") && $0 != "different.txt" }.map { String($0.dropLast(4)) }.sorted()

  /// Those that begin with an empty database.
  private static let selfMade: Set<String> = ["activerecord", "alembic", "createdb", "django", "pgbench", "vacuumdb"]

  struct Difference {
    /// The client's name and the statement's number in its file.
    var name: String
    var statement: String
    var said: String
    var expected: String
  }

  let client: String
  private let parts: [[String]]
  var count: Int { parts.reduce(0) { $0 + $1.count } }

  init(of client: String) throws {
    self.client = client
    var parts: [[String]] = [[]]
    var statement: [Substring] = []
    let text = try String(contentsOf: Self.directory.appending(path: "\(client).txt"), encoding: .utf8)
    for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
      if line == "----" {
        parts[parts.count - 1].append(statement.joined(separator: "\n"))
        statement = []
      } else if statement.isEmpty, line.hasPrefix("= ") {
        parts.append([])
      } else if !statement.isEmpty || !line.isEmpty && !line.hasPrefix("# ") {
        statement.append(line)
      }
    }
    self.parts = parts
  }

  /// The names in `different.txt`, which begin its lines.
  static func known() throws -> Set<String> {
    let text = try String(contentsOf: directory.appending(path: "different.txt"), encoding: .utf8)
    return Set(
      text.split(separator: "\n").filter { !$0.hasPrefix("#") }.map {
        $0.split(separator: " ").prefix(2).joined(separator: " ")
      })
  }

  func differences() throws -> [Difference] {
    let ours = try session(of: try SharedCluster.running().targets[0])
    let reference = try session(of: try ReferenceServer.running())
    let mask = Mask()
    var found: [Difference] = []
    var number = 0
    for part in parts {
      for connection in [ours, reference] where connection.transactionStatus != .idle {
        try connection.execute("ROLLBACK")
      }
      for statement in part {
        number += 1
        var said = try ClientAnswer(of: ours, to: statement, mask)
        var expected = try ClientAnswer(of: reference, to: statement, mask)
        // Autovacuum workers and the sessions of earlier tests show there until they end.
        if said != expected, statement.contains("pg_stat_activity"), try !Self.known().contains("\(client) \(number)") {
          try? Wait.until("both servers show the same sessions") {
            said = try ClientAnswer(of: ours, to: statement, mask)
            expected = try ClientAnswer(of: reference, to: statement, mask)
            return said == expected
          }
        }
        if said == expected { continue }
        found.append(
          Difference(
            name: "\(client) \(number)", statement: statement, said: said.description,
            expected: expected.description))
      }
    }
    return found
  }

  /// A session in a database of the client's own.
  private func session(of target: PostgresConnection.Target) throws -> PostgresConnection {
    let name = "client_" + client.replacing("-", with: "_")
    let server = try PostgresConnection(target, timeoutSeconds: 20)
    try server.execute("DROP DATABASE IF EXISTS \(name)")
    try server.execute("CREATE DATABASE \(name)")
    var own = target
    own.database = name
    let connection = try PostgresConnection(own, timeoutSeconds: 20)
    try connection.execute("SET timezone TO 'UTC'")
    if !Self.selfMade.contains(client) {
      try connection.execute(
        try String(contentsOf: Self.directory.appending(path: "schema.sql"), encoding: .utf8))
    }
    return connection
  }
}

/// What a client gets to see of one statement, without what differs from run to run: ids of objects, times,
/// estimates, and the order of rows.
private struct ClientAnswer: Equatable, CustomStringConvertible {
  private var columns: [String] = []
  private var rows: [String] = []
  private var end: String

  var description: String { ([columns.joined(separator: "|")] + rows.prefix(5) + [end]).joined(separator: "\n") }

  init(of connection: PostgresConnection, to statement: String, _ mask: Mask) throws {
    let sql = try Self.filled(statement, connection)
    let parameterCount = sql.matches(of: #/\$(\d+)/#).compactMap { Int($0.1) }.max() ?? 0
    do throws(PostgresError) {
      var result =
        parameterCount == 0
        ? try connection.execute(sql, timeout: .seconds(30))
        : try connection.execute(sql, Array(repeating: nil, count: parameterCount), timeout: .seconds(30))
      if result.kind == .copyIn { try connection.finishCopy() }
      if result.kind == .copyOut {
        while let row = try connection.copyRow() { rows.append(String(decoding: row, as: UTF8.self)) }
      }
      if result.kind == .copyIn || result.kind == .copyOut {
        while let next = try connection.nextResult(timeout: .seconds(30)) { result = next }
      }
      columns = result.columns.map { "\($0.name):\($0.type < 16_384 ? String($0.type) : "own")" }
      rows += result.rows.filter { !$0.contains(where: Self.isOfOneServer) && $0.first != "apus" }
        .map { $0.map { $0.map(mask.of) ?? "∅" }.joined(separator: "|") }
      // From 15.20 on, PostgreSQL keeps an option of its own for each column.
      rows = rows.map { $0.replacing("|pg_attver=ID|", with: "|∅|") }.sorted()
      end = result.commandTag.hasPrefix("SELECT ") ? "SELECT" : result.commandTag
    } catch {
      guard let state = error.sqlState, connection.isUsable else { throw error }
      while try connection.nextResult(timeout: .seconds(30)) != nil {}
      end = "ERROR \(state)"
    }
  }

  private static func filled(_ statement: String, _ connection: PostgresConnection) throws -> String {
    var sql = statement
    for match in statement.matches(of: #/\{(type )?([a-z_][\w.]*)\}/#) {
      let function = match.1 == nil ? "to_regclass" : "to_regtype"
      // In a transaction that has failed the id is of no matter.
      let id = try? connection.execute("SELECT \(function)('\(match.2)')::oid").rows.first?.first ?? nil
      sql = sql.replacing(match.0, with: id ?? "0")
    }
    return sql
  }

  /// Names of what only one of the servers has, and no client asks for: databases, schemas and their relations.
  private static func isOfOneServer(_ value: String?) -> Bool {
    guard let value else { return false }
    return ["sys", "advisory_locks", "_advisory_locks", "yugabyte", "template0", "template1", "pg_toast"]
      .contains(value)
  }
}

/// What differs from run to run, and what stands for it. Made once: reading the expressions takes longer than using them.
private struct Mask {
  private let cost = #/\(cost=[^)]*\)/#
  private let time = #/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(?:\.\d+)?/#
  /// From 12,000 on: `initdb` numbers its last objects after one collation for each locale of the machine.
  private let id = #/(\D|^)(?:1[2-9]\d{3}|[2-9]\d{4}|\d{6,10})(?!\d)/#

  func of(_ value: String) -> String {
    if value.hasPrefix("PostgreSQL 15.") { return "VERSION" }
    guard Self.mayVary(value) else { return value }
    return value.replacing(cost, with: "COST").replacing(time, with: "TIME").replacing(id) { "\($0.1)ID" }
  }

  /// Most values have nothing to mask.
  private static func mayVary(_ value: String) -> Bool {
    var digits = 0
    for byte in value.utf8 {
      if byte == UInt8(ascii: ":") || byte == UInt8(ascii: "=") { return true }
      digits = (0x30...0x39).contains(byte) ? digits + 1 : 0
      if digits == 5 { return true }
    }
    return false
  }
}
