import Foundation
import LiveWorkloads
import PostgresClient
import Testing

/// Plants values, and searches all files of the nodes for them.
@Suite("Encryption at rest, on real processes", .serialized)
struct EncryptedClusterTests {
  private var cluster: LocalCluster
  private static let rowCount = 300
  private static let tables = ["early", "loaded"]

  init() throws {
    cluster = try SharedCluster.scratch("encrypted")
    cluster.environment["APUS_TRANSACTION_MIB"] = "1"
  }

  private static func key(_ number: Int) -> String { "exec:echo " + String(repeating: "0\(number)", count: 32) }

  /// Digests do not compress, so they show in the files of stores. The rows are enough for sorted runs, spills and linked branches.
  private static func rows(of table: String) -> String {
    """
    SELECT md5('\(table)' || g) AS k, md5('\(table)' || -g) AS v, pad FROM generate_series(1, \(rowCount)) g,
      (SELECT string_agg(md5(i::text), '') AS pad FROM generate_series(1, 270) i) pads
    """
  }

  private static func create(_ table: String) -> [String] {
    ["CREATE TABLE \(table) (k text PRIMARY KEY, v text, pad text)", "INSERT INTO \(table) \(rows(of: table))"]
  }

  private func connect(to node: Int = 1, database: String = "apus") throws -> PostgresConnection {
    var target = cluster.targets[node - 1]
    target.database = database
    return try PostgresConnection(target)
  }

  private func run(_ statements: [String]) throws {
    let connection = try connect()
    for statement in statements { try connection.execute(statement, timeout: .seconds(90)) }
  }

  private func expectRows(of table: String, database: String = "apus") throws {
    let query = "SELECT count(*) FROM \(table) NATURAL JOIN (\(Self.rows(of: table))) planted"
    #expect(try connect(database: database).execute(query, timeout: .seconds(60)).rows == [["\(Self.rowCount)"]])
  }

  private func path(_ name: String) -> String { cluster.directory.appendingPathComponent(name).path }

  /// The files below a directory that have a planted value.
  private func traces(in name: String) throws -> [String] {
    if !FileManager.default.fileExists(atPath: path("planted")) {
      let names = "unnest('{\(Self.tables.joined(separator: ","))}'::text[]) t"
      let values = try connect().execute(
        "SELECT md5(t || g) FROM \(names), generate_series(-\(Self.rowCount), \(Self.rowCount)) g")
      try Data(values.rows.compactMap { $0[0] }.joined(separator: "\n").utf8).write(to: URL(filePath: path("planted")))
    }
    let arguments = ["LC_ALL=C", "grep", "-rlsaF", "--exclude=reserve*", "-f", path("planted"), path(name)]
    return try Program.run("/usr/bin/env", arguments).text.split(separator: "\n").map(String.init)
  }

  private func start(_ node: Int, _ settings: [String: String], waits: Bool = true) throws {
    var cluster = cluster
    for (name, value) in settings { cluster.environment["APUS_" + name.uppercased()] = value }
    if waits { try cluster.node(node, "start") } else { try cluster.node(node, "start", "--no-wait") }
  }

  private func apus(_ arguments: String...) throws -> Program.Output {
    try Program.run("/usr/bin/timeout", ["60", cluster.binary.path] + arguments)
  }

  /// The state and the key's number of each node, when none rewrites files any more.
  private func settledStates() throws -> [String] {
    let output = try cluster.apus("encryption", "status", "--wait")
    try #require(output.status == 0, "\(output.text)")
    return output.text.split(separator: "\n").filter { $0.first?.isNumber == true }.map {
      let cells = $0.split(separator: " ")
      return "\(cells[1]) \(cells[4])"
    }
  }

  /// A dropped tablet gets there by hard links, too, but only after the history window.
  private func fillTrash() throws {
    _ = try Program.run("/bin/cp", ["-al", path("node1/tablets"), path("node1/trash")])
    #expect(try !traces(in: "node1/trash").isEmpty)
  }

  private func destroy() {
    _ = try? cluster.destroy()
    try? FileManager.default.removeItem(at: cluster.directory)
  }

  @Test("After loads, spills, splits, a branch, crashes and a lost disk, only the plain node has a planted value")
  func planted() throws {
    defer { destroy() }
    try cluster.start()
    try run(Self.create("early") + ["CREATE DATABASE branch TEMPLATE apus"])
    #expect(try !traces(in: "node1").isEmpty)
    func start(_ node: Int, waits: Bool = true) throws {
      try self.start(node, node == 3 ? [:] : ["encryption_key": Self.key(node)], waits: waits)
    }
    try cluster.node(1, "stop")
    try fillTrash()
    try start(1)
    // This one gets checkpoints of the others.
    try cluster.node(2, "kill")
    for name in try FileManager.default.contentsOfDirectory(atPath: path("node2")) where name != "apus.yaml" {
      try FileManager.default.removeItem(atPath: path("node2/\(name)"))
    }
    try start(2)
    try run(
      Self.create("loaded") + [
        "CREATE INDEX ON loaded (v)", "BEGIN", "UPDATE loaded SET pad = pad", "COMMIT",
        "SELECT apus_split_tablet(min(tablet_id)) FROM sys.tablets WHERE table_name = 'loaded'", "ANALYZE loaded",
        "CREATE DATABASE later TEMPLATE apus",
      ])
    try Wait.until("node 2 is rebuilt", seconds: 60) { try cluster.metric("apus_replicas_damaged", of: 2) == 0 }
    #expect(try settledStates() == ["encrypted 1", "encrypted 1", "plain -"])
    #expect(try cluster.apus("encryption", "status", "--check").status == 1)

    let cursors = try [1, 3].map { node in
      let client = try connect(to: node)
      try client.execute("BEGIN; SET LOCAL work_mem = '256kB'")
      try client.execute("DECLARE sorted CURSOR FOR SELECT * FROM loaded ORDER BY v || k; FETCH 1 FROM sorted")
      return client
    }
    #expect(try !FileManager.default.contentsOfDirectory(atPath: path("node1/spill")).isEmpty)
    #expect(try traces(in: "node1") + traces(in: "node2") == [])
    // Spill files are encrypted on a plain node, too.
    let found = try traces(in: "node3")
    for kind in ["/wal/", "/tablets/", "/linked/"] {
      #expect(found.contains { $0.contains(kind) }, "\(kind)")
    }
    for client in cursors {
      #expect(try client.execute("FETCH ALL FROM sorted").rows.count == Self.rowCount - 1)
      try client.execute("COMMIT")
    }

    #expect(try cluster.apus("encryption", "rotate", "--no-wait").status == 0)
    try run(["UPDATE early SET pad = pad"])
    cluster.killAll()
    #expect(try traces(in: "node1") + traces(in: "node2") == [])
    for node in 1...3 { try start(node, waits: false) }
    for node in 1...3 { try start(node) }
    #expect(try settledStates() == ["encrypted 2", "encrypted 2", "plain -"])
    for (table, database) in [("early", "branch"), ("early", "apus"), ("loaded", "later"), ("loaded", "apus")] {
      try expectRows(of: table, database: database)
    }
    let check = try cluster.apus("check")
    #expect(check.status == 0 && !check.text.contains("damaged"), "\(check.text)")
    #expect(try traces(in: "node1") + traces(in: "node2") == [])

    cluster.killAll()
    try recover()
  }

  /// From two nodes that have a key each.
  private func recover() throws {
    let old = [path("node1"), path("node2")]
    #expect(try apus("recover", old[0]).text.contains("no key is given"))
    #expect(try apus("recover", old[0], old[1], "--encryption-key", Self.key(1)).text.contains("the key is wrong"))
    let output = try apus(
      "recover", old[0], old[1], "--encryption-key", Self.key(1), "--encryption-key", Self.key(2), "--into",
      path("recovered"), "--yes")
    try #require(output.status == 0 && !output.text.contains("Lost: the"), "\(output.text)")
    #expect(try traces(in: "recovered") == [])
    let settings = try String(contentsOfFile: path("recovered/apus.yaml"), encoding: .utf8)
    try settings.write(toFile: path("node1/apus.yaml"), atomically: false, encoding: .utf8)
    #expect(!settings.contains("exec:"))
    try start(1, ["encryption_key": Self.key(1)])
    try expectRows(of: "loaded")
    #expect(try settledStates() == ["encrypted 1"])
  }

  @Test("A crash at any step of encrypting, rotating and decrypting loses nothing, and a wrong key changes nothing")
  mutating func crashes() throws {
    cluster.nodes = 1
    defer { destroy() }
    try cluster.start()
    try run(Self.create("early") + ["CREATE DATABASE branch TEMPLATE apus"])
    #expect(try !traces(in: "node1").isEmpty)
    try cluster.node(1, "kill")
    try fillTrash()
    let file = path("key")
    try String(repeating: "01", count: 32).write(toFile: file, atomically: false, encoding: .utf8)
    var settings = ["encryption_key": file]
    let steps = ["file-copied", "file-replaced", "file-replaced", "all-rewritten"]
    func crash(at step: String, after action: (() throws -> Void)? = nil) throws {
      try start(1, settings.merging(["perturb": "encryption.\(step):1"]) { $1 }, waits: action != nil)
      try action?()
      try Wait.until("the node ends at \(step)", seconds: 60) { !cluster.isRunning(1) }
    }
    func expectAllRows(_ state: String) throws {
      try start(1, settings)
      #expect(try settledStates() == [state])
      for database in ["apus", "branch"] { try expectRows(of: "early", database: database) }
      #expect(try traces(in: "node1").isEmpty == (state != "plain -"))
      try cluster.node(1, "kill")
    }
    for step in steps + ["keys-retired"] { try crash(at: step) }
    try expectAllRows("encrypted 1")

    // Releases without encryption refuse a format that they do not know.
    let identity = try Data(contentsOf: URL(filePath: path("node1/identity")))
    #expect(identity[9] > 0)
    func listing() throws -> String {
      try Program.run("/usr/bin/find", [path("node1"), "-printf", "%p %s %T@\n"]).text
    }
    func expectRefusal(_ key: String, _ cause: String) throws {
      for flag in ["--check", "--set=log_level=info"] {
        let output = try apus("start", flag, "--config", path("node1/apus.yaml"), "--set", "encryption_key=\(key)")
        #expect(output.status == 1 && output.text.contains(cause), "\(output.text)")
      }
    }
    let before = try listing()
    try expectRefusal("", "no key is given")
    try expectRefusal(Self.key(2), "the key is wrong")
    #expect(try listing() == before)
    try FileManager.default.moveItem(atPath: path("node1/keyring"), toPath: path("keyring"))
    for key in ["", file] { try expectRefusal(key, "keyring is missing") }
    try FileManager.default.moveItem(atPath: path("keyring"), toPath: path("node1/keyring"))

    // The rotation also takes the operator's new key.
    try crash(at: "key-added") { [cluster] in
      try String(repeating: "02", count: 32).write(toFile: file, atomically: false, encoding: .utf8)
      #expect(try cluster.apus("encryption", "rotate").status == 1)
    }
    for step in steps { try crash(at: step) }
    // A file whose header cannot be read may have the old key.
    try FileManager.default.createDirectory(
      atPath: path("node1/trash/unreadable.sst"), withIntermediateDirectories: true)
    try start(1, settings)
    try Wait.until("the node says why it waits") { try cluster.apus("status").text.contains("unreadable.sst") }
    #expect(try cluster.apus("encryption", "status").text.contains("rotating"))
    try cluster.node(1, "kill")
    try FileManager.default.removeItem(atPath: path("node1/trash/unreadable.sst"))
    try crash(at: "keys-retired")
    try expectAllRows("encrypted 2")

    settings = ["encryption_key": "none", "previous_encryption_key": Self.key(2)]
    for step in steps + ["marked-plain", "keys-retired"] { try crash(at: step) }
    settings = [:]
    try expectAllRows("plain -")
    #expect(try Data(contentsOf: URL(filePath: path("node1/identity")))[9] == 0)
    let log = try String(contentsOfFile: path("node1/apus.log"), encoding: .utf8)
    #expect(!log.contains("damaged"), "\(log)")
  }
}
