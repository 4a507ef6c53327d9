import BackupFiles
import Backups
import Logging
import Node
import Runtime
import Simulation
import Testing
import Values

@Suite("A backup that the leaders write")
struct SharedBackupTests {
  enum OtherNodes: CaseIterable { case shareTheDestination, haveTheirOwn, failAfterOneFile }

  /// It takes a file, and then says that it could not.
  private final class FailingDestination: Destination, Sendable {
    let files: MemoryDestination

    init(_ files: MemoryDestination) { self.files = files }

    func put(_ name: String, _ bytes: [UInt8]) throws {
      files.put(name, bytes)
      throw SQLError(.ioError, "the disk has failed")
    }
    func get(_ name: String) -> [UInt8]? { files.get(name) }
    func list(_ directory: String) -> [String] { files.list(directory) }
    func delete(_ name: String) { files.delete(name) }
  }

  @Test("has all rows, and no other files than its manifests list", arguments: OtherNodes.allCases)
  func restores(others: OtherNodes) throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 1)
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE s (k bigint PRIMARY KEY, v bigint) SPLIT AT VALUES ((20), (40), (60), (80), (100))")
    try session.run("INSERT INTO s SELECT g, g FROM generate_series(1, 120) g")
    try watch.settle()
    let (shared, apart) = (MemoryDestination(), MemoryDestination())
    let services = try cluster.members.map { node in
      try cluster.run(on: node) { core in
        var settings = BackupService.Settings()
        settings.fileBytes = 50
        return BackupService(on: core, settings: settings, logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() })
        {
          _, _ in
          switch node == 1 ? .shareTheDestination : others {
          case .shareTheDestination: shared
          case .haveTheirOwn: apart
          case .failAfterOneFile: FailingDestination(shared)
          }
        }
      }
    }
    let access = BackupAccess(location: "/backups")
    #expect(try cluster.run(on: 1) { _ in try await services[0].create(BackupOrder(access: access)) }.isFull)
    try session.run("UPDATE s SET v = -v WHERE k % 3 = 0; DELETE FROM s WHERE k % 7 = 0")
    #expect(try !cluster.run(on: 1) { _ in try await services[0].create(BackupOrder(access: access)) }.isFull)
    let table = RestoreScope.table(
      database: "apus", schema: "public", name: "s", into: "apus", newSchema: "public", newName: "u")
    _ = try cluster.run(on: 1) { _ in try await services[0].restore(table, from: access, at: nil) }
    #expect(try session.run("SELECT * FROM u ORDER BY k") == session.run("SELECT * FROM s ORDER BY k"))

    let verdict = try Repository(access) { _, _ in shared }.verify()
    #expect(verdict.problems == [])
    #expect(verdict.fileCount == shared.list("data").count)
    #expect(apart.list("data") == [])
    let count = cluster.world.faults.probeCount("a leader writes its share of a backup")
    #expect(others == .shareTheDestination ? count >= 4 : count == 0)
    extendLifetime(services)
  }
}
