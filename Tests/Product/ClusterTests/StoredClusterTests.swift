import Foundation
import LiveWorkloads
import PostgresClient
import RedisClient
import Testing

/// Clusters and backups that earlier releases have stored. `tools/make-fixture` has made each, with that release's answers.
extension ClusterTests {
  @Test(
    "A cluster of an earlier release is migrated whole, also with kills, and takes writes", arguments: [9, 11],
    [false, true])
  func storedCluster(format: Int, isKilled: Bool) throws {
    let fixture = StoredFixture(format: format)
    let cluster = try SharedCluster.scratch("stored")
    defer { _ = try? cluster.destroy() }
    try fixture.unpack("cluster", as: cluster)
    func storedFormats() throws -> [Int] { try (1...3).map { try storedFormat(of: $0, in: cluster) } }
    try #require(try storedFormats() == [format, format, format])

    try start(cluster, withKills: isKilled)
    #expect(try storedFormats() == [14, 14, 14], "the earlier release has to refuse the directories")
    if format > 9 { try fixture.expectTranscript("tablets", port: cluster.sqlPort) }
    try fixture.expectTranscript("reads", port: cluster.sqlPort)
    if isKilled { try finalize(cluster) }
    // The stop flushes what came from the old log, in today's formats.
    try cluster.stop()
    try cluster.start()
    try fixture.expectTranscript("reads", port: cluster.sqlPort + 1)
    try fixture.expectTranscript("writes", port: cluster.sqlPort + 2)
    try run(["check", "--port", "\(cluster.sqlPort)"], with: cluster)
  }

  @Test(
    "An encrypted cluster of an earlier release keeps its slot and its standby through an upgrade",
    arguments: [12, 13, 14], [false, true])
  func storedClusterWithStandby(format: Int, isKilled: Bool) throws {
    let fixture = StoredFixture(format: format)
    var primary = try SharedCluster.scratch("stored-primary")
    defer { _ = try? primary.destroy() }
    // An hour after the fixture's time, so that its jobs have few runs to catch up on.
    let skew = try Date("2025-01-01T01:00:00Z", strategy: .iso8601).timeIntervalSinceNow
    primary.environment["APUS_WALL_SKEW_US"] = "\(Int(skew * 1e6))"
    try fixture.unpack("cluster", as: primary)
    try start(primary, withKills: isKilled)
    for name in ["tablets", "reads", "own-reads", "slot"] { try fixture.expectTranscript(name, port: primary.sqlPort) }

    var standby = try SharedCluster.scratch("stored-standby")
    defer { _ = try? standby.destroy() }
    let services = standby.directory.appendingPathComponent("services")
    standby.nodes = 1
    standby.environment = primary.environment
    standby.environment["PGSERVICEFILE"] = services.path
    try fixture.unpack("standby", as: standby)
    try "[primary]\nhost=127.0.0.1\nport=\(primary.sqlPort)\n".write(to: services, atomically: false, encoding: .utf8)
    try start(standby, withKills: isKilled)
    func awaitStandby(loggedRows: Int) throws {
      let session = try PostgresConnection(standby.targets[0])
      try Wait.until("the standby follows", seconds: 60) {
        (try? session.execute("TABLE logged").rows.count) == loggedRows
      }
    }
    try awaitStandby(loggedRows: 1)
    for name in ["reads", "own-reads"] { try fixture.expectTranscript(name, port: standby.sqlPort) }

    for cluster in [standby, primary] { try finalize(cluster) }
    try primary.stop()
    try primary.start()
    for name in ["reads", "own-reads", "slot", "own-writes", "writes"] {
      try fixture.expectTranscript(name, port: primary.sqlPort + 1)
    }
    let redis = try RedisConnection(port: primary.redisPort(of: 2))
    if format == 12 { try redis.require("CONFIG", "SET", "apus-renew-database", "0") }
    try Wait.until("a field can expire") { try redis.call("HEXPIRE", "hash", "900", "FIELDS", "1", "a").brief == "[1]" }
    #expect(try PostgresConnection(primary.targets[1]).execute("SELECT count(*) FROM kv0.hashes").rows == [["3"]])
    try awaitStandby(loggedRows: 2)
    for cluster in [standby, primary] { try run(["check", "--port", "\(cluster.sqlPort)"], with: cluster) }
  }

  @Test(
    "An encrypted backup of an earlier release restores its end, and a moment inside an increment",
    arguments: [11, 12, 13, 14])
  func storedBackup(format: Int) throws {
    let fixture = StoredFixture(format: format)
    let cluster = try SharedCluster.scratch("restored")
    let files = cluster.directory.appendingPathExtension("backup")
    defer {
      _ = try? cluster.destroy()
      try? FileManager.default.removeItem(at: files)
    }
    try fixture.unpack("backup", into: files)
    let source = ["--from", files.path + "/backup", "--key-file", files.path + "/key"]
    let moment = try String(contentsOfFile: files.path + "/earlier", encoding: .utf8).trimmingCharacters(in: .newlines)
    try run(["backup", "verify"] + source, with: cluster)

    try cluster.start()
    let restore = ["restore", "--port", "\(cluster.sqlPort)"] + source
    // Redis clients may connect early. Their databases count only with a key.
    let redis = try RedisConnection(port: cluster.redisPort(of: 2))
    try redis.expect("WATCH a => OK\nSELECT 1 => OK\nSET a 1 => OK")
    #expect(try Program.run(cluster.binary.path, restore).text.contains("is not empty: it has schema kv1"))
    try redis.expect("DEL a => 1")
    try run(restore, with: cluster)
    try fixture.expectTranscript("tablets", port: cluster.sqlPort)
    try fixture.expectTranscript("reads", port: cluster.sqlPort + 1)
    try fixture.expectTranscript("writes", port: cluster.sqlPort + 2)
    for name in ["own-reads", "own-writes"] where format >= 12 {
      try fixture.expectTranscript(name, port: cluster.sqlPort)
    }
    try run(restore + ["--time", moment, "--only", "apus", "--as", "earlier"], with: cluster)
    try fixture.expectTranscript("earlier", port: cluster.sqlPort, database: "earlier")
    try run(["check", "--port", "\(cluster.sqlPort)"], with: cluster)
  }

  @Test("Indexes, reference tables and sorted sets in the forms of versions 11 and 12 serve after the migration")
  func storedObjects() throws {
    let fixture = StoredFixture(format: 12)
    var cluster = try SharedCluster.scratch("objects")
    defer { _ = try? cluster.destroy() }
    cluster.nodes = 1
    try fixture.unpack("objects", as: cluster)
    try start(cluster, withKills: false)
    try fixture.expectTranscript("objects-use", port: cluster.sqlPort)
    let session = try PostgresConnection(cluster.targets[0])
    try Wait.until("the sorted set gets its index", seconds: 60) {
      try session.execute("SELECT max(position) FROM kv0.data").rows == [["2"]]
    }
    try run(["check", "--port", "\(cluster.sqlPort)"], with: cluster)
  }

  @Test("apus recover keeps the last rows of an earlier release, whose idle tablets did not log a later definition")
  func recoveredDirectory() throws {
    var cluster = try SharedCluster.scratch("recovered")
    cluster.nodes = 1
    let old = cluster.directory.appendingPathExtension("old")
    defer {
      _ = try? cluster.destroy()
      try? FileManager.default.removeItem(at: old)
    }
    try StoredFixture(format: 11).unpack("idle", into: old)
    try FileManager.default.createDirectory(at: cluster.directory, withIntermediateDirectories: true)
    let new = cluster.directory.appendingPathComponent("node1")
    try run(["recover", old.path + "/node1", "--into", new.path, "--yes"], with: cluster)
    let settings = try String(contentsOf: new.appendingPathComponent("apus.yaml"), encoding: .utf8)
    let id = try #require(settings.firstMatch(of: /cluster: '(\w+)'/)).1
    try "nodes=1\ncluster=\(id)\nsql_port=\(cluster.sqlPort)\n"
      .write(to: cluster.directory.appendingPathComponent("cluster.conf"), atomically: false, encoding: .utf8)
    try cluster.start()
    let counts = "SELECT (SELECT count(*) FROM idle), (SELECT count(*) FROM busy)"
    #expect(try PostgresConnection(cluster.targets[0]).execute(counts).rows == [["10", "10"]])
  }

  /// Starts a stored cluster, and expects it to serve at version 14.
  /// - Parameter withKills: all nodes die when the first has marked its directory, and again when it has caught up with the catalog.
  private func start(_ cluster: LocalCluster, withKills: Bool) throws {
    let log = cluster.directory.appendingPathComponent("node1/apus.log")
    if withKills, try storedFormat(of: 1, in: cluster) < 14 {
      try kill(cluster) { try storedFormat(of: 1, in: cluster) == 14 }
      try kill(cluster) { (try? String(contentsOf: log, encoding: .utf8))?.contains("the migration begins") == true }
    }
    try cluster.start()
    #expect(try cluster.metric("apus_cluster_version", of: 1) == 14)
  }

  /// Begins to start a cluster, and kills its nodes as soon as a condition holds.
  private func kill(_ cluster: LocalCluster, when isDue: () throws -> Bool) throws {
    let starter = Thread { _ = try? cluster.start() }
    starter.start()
    while try !isDue(), !starter.isFinished { usleep(1_000) }
    try #require(try isDue())
    repeat {
      cluster.killAll()
      usleep(10_000)
    } while !starter.isFinished || (1...cluster.nodes).contains(where: cluster.isRunning)
  }

  /// An encrypted directory adds 1000 to its format.
  private func storedFormat(of node: Int, in cluster: LocalCluster) throws -> Int {
    let identity = try Data(contentsOf: cluster.directory.appendingPathComponent("node\(node)/identity"))
    return (Int(identity[8]) + Int(identity[9]) << 8) % 1000
  }

  /// The command finds the nodes by the catalog, which has the fixture's ports until they have registered their new ones.
  private func finalize(_ cluster: LocalCluster) throws {
    let connection = try PostgresConnection(cluster.targets[0])
    let stale = """
      SELECT 1 FROM sys.nodes WHERE node <= \(cluster.nodes) AND sql_address NOT LIKE '%:' || \(cluster.sqlPort - 1) + node
      """
    for _ in 0..<3_000 {
      if try connection.execute(stale).rows.isEmpty { break }
      usleep(20_000)
    }
    try run(["upgrade", "finalize", "--http", "127.0.0.1:\(cluster.httpPort(of: 1))"], with: cluster)
  }

  /// Runs a command of `apus` that has to succeed.
  private func run(_ arguments: [String], with cluster: LocalCluster) throws {
    let output = try Program.run("/usr/bin/timeout", ["300", cluster.binary.path] + arguments)
    try #require(output.status == 0, "apus \(arguments.joined(separator: " ")):\n\(output.text)")
  }
}

/// A directory `Fixtures/format-N`.
private struct StoredFixture {
  let directory: URL

  init(format: Int) {
    directory = SharedCluster.repository.appendingPathComponent("Tests/Product/ClusterTests/Fixtures/format-\(format)")
  }

  func unpack(_ name: String, into target: URL) throws {
    try FileManager.default.createDirectory(at: target, withIntermediateDirectories: true)
    let script = #"tar -C "$0" -xf "$1".tar.*"#
    let unpacked = try Program.run("/bin/sh", ["-c", script, target.path, directory.appendingPathComponent(name).path])
    try #require(unpacked.status == 0, "\(unpacked.text)")
  }

  func unpack(_ name: String, as cluster: LocalCluster) throws {
    try unpack(name, into: cluster.directory)
    let description = cluster.directory.appendingPathComponent("cluster.conf")
    try (String(contentsOf: description, encoding: .utf8) + "sql_port=\(cluster.sqlPort)\n")
      .write(to: description, atomically: false, encoding: .utf8)
  }

  /// Runs `name.sql` with psql, and compares the output with `name.out`.
  func expectTranscript(_ name: String, port: Int, database: String = "apus") throws {
    let script = #"timeout 120 psql -X -a -A -v VERBOSITY=sqlstate <"$0.sql" 2>&1 | diff -U 2 "$0.out" -"#
    let difference = try Program.run(
      "/bin/sh", ["-c", script, directory.appendingPathComponent(name).path],
      [
        "PGHOST": "127.0.0.1", "PGPORT": "\(port)", "PGUSER": "apus", "PGDATABASE": database, "PGTZ": "UTC",
        "PGCLIENTENCODING": "UTF8",
      ])
    #expect(difference.status == 0, "\(name).sql:\n\(difference.text)")
  }
}
