import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Test("A standby, a slot and a chain of backups go on after a crash, and notice disks that were set back")
  func setBackCluster() throws {
    let primary = try SingleNode("set-back")
    let files = primary.cluster.directory.appendingPathExtension("files")
    defer {
      _ = try? primary.cluster.destroy()
      try? FileManager.default.removeItem(at: files)
    }
    let standby = try SingleNode("set-back-standby")
    defer { _ = try? standby.cluster.destroy() }
    let source = "host=127.0.0.1 port=\(primary.cluster.sqlPort) user=apus dbname=apus"
    let disk = primary.cluster.directory.appendingPathComponent("node1")
    let snapshot = files.appendingPathComponent("snapshot")
    func backUp(to name: String = "chain") throws -> String {
      try primary.apus("backup", "create", "--to", files.appendingPathComponent(name).path)
    }
    func positions() throws -> [String] {
      try primary.values("SELECT lsn FROM pg_logical_slot_peek_changes('s', NULL, NULL)")
    }
    func advance(to position: String) throws {
      try primary.values("SELECT pg_replication_slot_advance('s', '\(position)')")
    }
    func changes(after line: String) throws -> String {
      let position = try #require(line.components(separatedBy: #""lsn":""#).dropFirst().last).prefix { $0 != "\"" }
      return try primary.apus("changes", "birds", "--slot", "lines", "--once", "--after", String(position))
    }
    func awaitStandby(_ ids: [String]) throws {
      try Wait.until("the standby has \(ids)", seconds: 60) { (try? standby.values("TABLE birds ORDER BY id")) == ids }
    }

    // Only the stored commit shows that these positions are the cluster's own.
    try primary.values("CREATE TABLE birds (id int PRIMARY KEY)")
    try primary.values("SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
    try primary.apus("changes", "birds", "--slot", "lines", "--once")
    try primary.values("INSERT INTO birds VALUES (1), (2)")
    let committed = try positions()
    try primary.crash {}
    for position in committed { try advance(to: position) }

    try standby.apus("standby", "follow", "--from", source, "--wait")
    #expect(try backUp().contains("full"))
    let inserted = try primary.apus("changes", "birds", "--slot", "lines", "--once")
    let idle = try primary.values("SELECT pg_current_wal_lsn()")[0]
    try primary.crash { try FileManager.default.copyItem(at: disk, to: snapshot) }
    try advance(to: idle)
    try primary.values("DELETE FROM birds WHERE id = 1")
    try awaitStandby(["2"])
    #expect(try backUp().contains("increment"))

    let deleted = try changes(after: inserted)
    #expect(deleted.hasPrefix(#"{"action":"D""#))
    let lost = try #require(try positions().last)
    try primary.crash {
      try FileManager.default.removeItem(at: disk)
      try FileManager.default.moveItem(at: snapshot, to: disk)
    }
    let cause = "its disks were set back"
    try primary.values("INSERT INTO birds VALUES (3)")
    #expect(try backUp(to: "elsewhere").contains("full"))
    #expect(try backUp().contains(cause))
    #expect(try backUp().contains("increment"))

    let refusal = #expect(throws: PostgresError.self) { try advance(to: lost) }
    #expect(refusal?.sqlState == "55000" && refusal?.message.contains(cause) == true)
    #expect(try changes(after: deleted).contains(cause))
    let receiver = ["60", "/usr/lib/postgresql/15/bin/pg_recvlogical", "-d", source, "-S", "s", "--start", "-n", "-f-"]
    #expect(try Program.run("/usr/bin/timeout", receiver + ["-I", lost, "-E", lost]).text.contains(cause))

    try Wait.until("the standby stops", seconds: 60) { try standby.apus("standby", "status").contains(cause) }
    #expect(try standby.apus("standby", "follow", "--from", source).contains(cause))
    #expect(try standby.apus("standby", "status").contains("state: stopped"))
    #expect(try standby.values("TABLE birds") == ["2"])
    try standby.apus("standby", "follow", "--from", source, "--replace")
    try awaitStandby(["1", "2", "3"])
  }
}

private struct SingleNode {
  private(set) var cluster: LocalCluster

  init(_ name: String) throws {
    cluster = try SharedCluster.scratch(name)
    cluster.nodes = 1
    try cluster.start()
  }

  @discardableResult
  func values(_ sql: String) throws -> [String] {
    try PostgresConnection(cluster.targets[0]).execute(sql).rows.compactMap { $0[0] }
  }

  @discardableResult
  func apus(_ arguments: String...) throws -> String {
    try Program.run("/usr/bin/timeout", ["120", cluster.binary.path] + arguments + ["--port", "\(cluster.sqlPort)"])
      .text
  }

  func crash(whileDown: () throws -> Void) throws {
    try cluster.node(1, "kill")
    try whileDown()
    try cluster.start()
  }
}
