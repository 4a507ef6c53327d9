import Backups
import Logging
import Node
import Runtime
import Simulation
import Tablet
import Testing
import Values

@Suite("A resolution that takes longer than the router insists")
struct LongResolutionTests {
  private let cluster: SimulatedCluster

  /// Commits 900 rows, and resolves ten of them a second.
  init() throws {
    cluster = try SimulatedCluster.withTable(seed: 2) { settings in
      settings = TabletSettings()
      settings.spillBytes = 10_000
      settings.resolvedIntentsMax = 1
    }.0
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE parents (k int PRIMARY KEY); CREATE TABLE children (k int REFERENCES parents)")
    // An empty table would take its rows as a run.
    try session.run("INSERT INTO parents VALUES (0)")
    try session.run("BEGIN; INSERT INTO parents SELECT generate_series(1, 900)")
    for from in cluster.members {
      for to in cluster.members { cluster.world.network.setLatency(from: from, to: to, 45_000_000...45_000_000) }
    }
    try session.run("COMMIT")
  }

  private func count(_ probe: String) -> UInt64 { cluster.world.faults.probeCount(probe) }

  @Test("only delays a branch, which then links the rows")
  func branch() throws {
    try cluster.run(on: 1, limitNanoseconds: 300_000_000_000) { core in
      var settings = BackupService.Settings()
      settings.copiedBytes = 0
      let service = BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { _, _ in
        throw SQLError(.internalError, "a branch needs no destination")
      }
      _ = try await service.branch("b", from: nil, at: nil, record: nil)
    }
    #expect(try OpenSession(on: 1, of: cluster, database: "b").run("SELECT count(*) FROM parents") == "901")
    // Once for each half minute.
    #expect(count("a request waits for a long resolution") >= 2)
    #expect(count("a branch links files") == 1)
  }

  @Test("leaves a lock that it has given up to its next holder, also at a new leader")
  func lockGivenUp() throws {
    // The inserts make it large, so its locks stay in the ledger for as long as it is resolved.
    func commit(rows: String) throws {
      try OpenSession(on: 1, of: cluster).run(
        "BEGIN; INSERT INTO parents SELECT generate_series(\(rows)); SELECT FROM parents WHERE k = 0 FOR UPDATE; COMMIT"
      )
    }
    // The first one has keys on both sides of the locked one, which the leader then resolves early.
    try commit(rows: "-999000, 999000, 2000")
    try commit(rows: "2000001, 2000900")
    for node in cluster.members {
      cluster.crash(node)
      try cluster.start(node)
      cluster.advance(seconds: 3)
    }
    #expect(count("a new leader adopts a staged transaction") >= 2)
    let update = "UPDATE parents SET k = 5001 WHERE k = 0 RETURNING k::int8"
    #expect(try OpenSession(on: 1, of: cluster).run(update) == "5001")
  }

  @Test("only delays the check of a foreign key on any node, and a statement's timeout holds")
  func foreignKey() throws {
    let insert = "INSERT INTO children VALUES (900)"
    let inserts = try cluster.members.map { try OpenSession(on: $0, of: cluster).start(insert) }
    let impatient = try OpenSession(on: 1, of: cluster)
    try impatient.run("SET statement_timeout = '65s'")
    let error = #expect(throws: SQLError.self) { try impatient.run(insert) }
    #expect(error?.state == .queryCanceled)
    for end in inserts { _ = try end() }
    #expect(try impatient.run("SELECT count(*) FROM children") == "3")
  }
}
