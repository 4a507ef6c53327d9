import BackupFiles
import Backups
import Expressions
import Keys
import Logging
import Node
import Operations
import Schema
import Simulation
import Storage
import Synchronization
import Tablet
import Testing
import Transactions
import Values

@Suite("Partitions that were dropped, detached or emptied")
struct LostPartitionTests {
  private static let changes = ["DROP TABLE p1", "TRUNCATE p1", "ALTER TABLE p DETACH PARTITION p1"]

  /// `p1` has 101 rows, and `p2` has one.
  /// - Parameter isShared: whether they lie in the storage of `p`, as those of earlier releases do.
  private func begin(
    _ cluster: SimulatedCluster = SimulatedCluster(seed: 5), historySeconds: UInt64 = 3,
    tablespace: String = "pg_default", isShared: Bool = false
  ) throws -> (cluster: SimulatedCluster, watch: ClusterWatch, session: OpenSession) {
    cluster.tuneTablets = { tablets in
      tablets.historyMicroseconds = historySeconds * 1_000_000
      tablets.garbageBytesMin = 1
      tablets.dropTicks = 5
    }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLESPACE apart WITH (survive = 'zone')")
    try session.run(
      """
      CREATE TABLE p (k bigint, v bigint, j int DEFAULT 0, PRIMARY KEY (k, j)) PARTITION BY RANGE (k); CREATE INDEX ON p (v);
      CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (200) TABLESPACE \(isShared ? "pg_default" : tablespace);
      CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (200) TO (300); CREATE TABLE other (k bigint)
      """)
    if isShared {
      try session.run("ALTER TABLE p ALTER j TYPE numeric; ALTER TABLE p1 SET TABLESPACE \(tablespace)")
      cluster.advance(seconds: 5)
    }
    // A bulk load would give the partitions new storages.
    try session.run("INSERT INTO p SELECT generate_series(99, 200), 7\(isShared ? " RETURNING k" : "")")
    if isShared { cluster.advance(seconds: 2) }
    return (cluster, watch, session)
  }

  private static let counts = "SELECT count(*) FROM p UNION ALL SELECT count(*) FROM p WHERE v = 7"

  /// Those that `p` and its index have now.
  private func storages(in cluster: SimulatedCluster) throws -> Set<StorageID> {
    try cluster.run(on: 1) { core in
      Set(core.catalog.current.tables.values.filter(core.catalog.current.isPartitioned).flatMap(\.storages))
    }
  }

  /// How many versions the shared tablets have in some storages on a node.
  private func storedCount(in storages: Set<StorageID>, on node: Int, of cluster: SimulatedCluster) throws -> Int {
    try cluster.run(on: node) { core in
      var count = 0
      for tablet in core.catalog.current.tablets.values where tablet.table == nil && !tablet.isMerged {
        count += try await core.tablets.host(of: tablet.id).versions(of: tablet.id).count {
          storages.contains(StorageID(startOf: $0.key))
        }
      }
      return count
    }
  }

  @Test(
    "stay for a snapshot from before, and then leave the stores", arguments: changes,
    [("pg_default", false), ("apart", false), ("pg_default", true), ("apart", true)])
  func keptAndErased(change: String, place: (tablespace: String, isShared: Bool)) throws {
    let (cluster, watch, session) = try begin(tablespace: place.tablespace, isShared: place.isShared)
    let (storages, isApart) = (try storages(in: cluster), place.tablespace == "apart")
    #expect(storages.count == (place.isShared ? 2 : 6))
    let reader = try OpenSession(on: 2, of: cluster)
    try reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY; SELECT count(*) FROM other")
    try session.run(change)
    // No tombstone was written.
    let count = try storedCount(in: storages, on: 1, of: cluster)
    #expect(count == (isApart ? 2 : 204))
    cluster.advance(seconds: 20)
    #expect(try session.run(Self.counts) == "1 1")
    #expect(try session.run("SELECT count(*) FROM p WHERE apus_partition = 1::int2 AND k = 100") == "0")
    #expect(try reader.run("\(Self.counts); COMMIT") == "102 102")
    cluster.advance(seconds: 20)
    try watch.settle()
    try watch.checkStores()
    #expect(try cluster.run(on: 1) { $0.catalog.current.retired.isEmpty })
    // A detached table keeps its storages.
    let left = change.contains("DETACH") && !place.isShared && !isApart ? 204 : 2
    let counts = try cluster.members.map { try storedCount(in: storages, on: $0, of: cluster) }
    #expect(counts == [left, left, left])
    #expect(try session.run(Self.counts) == "1 1")
  }

  @Test("keep their rows where the transaction is rolled back, however long it takes")
  func rolledBack() throws {
    let (cluster, _, session) = try begin()
    try session.run("DROP TABLE p2")
    try session.run("BEGIN; SAVEPOINT s; TRUNCATE p1; INSERT INTO p VALUES (1, 7)")
    cluster.advance(seconds: 20)
    #expect(try session.run(Self.counts) == "1 1")
    try session.run("ROLLBACK TO s; COMMIT")
    cluster.advance(seconds: 20)
    #expect(try session.run(Self.counts) == "101 101")
  }

  @Test("end a serializable transaction that has read them")
  func serializable() throws {
    let (cluster, _, session) = try begin()
    let reader = try OpenSession(on: 2, of: cluster)
    // The rollback releases the table's lock, and the read still counts.
    try reader.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SAVEPOINT s; SELECT count(*) FROM p1; ROLLBACK TO s")
    try session.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM other; TRUNCATE p1; COMMIT")
    let error = #expect(throws: SQLError.self) { try reader.run("INSERT INTO other VALUES (1); COMMIT") }
    #expect(error?.state == .serializationFailure)
  }

  @Test("come back in a read of the past, a branch and a restore", arguments: changes)
  func undone(change: String) throws {
    let (cluster, _, session) = try begin(historySeconds: 600)
    let (access, destination) = (BackupAccess(location: "/backups", key: nil), BackupFilesInMemory())
    let service = try cluster.run(on: 1) { core in
      BackupService(on: core, settings: BackupService.Settings(), logger: Logger(label: "backups")) { _, _ in
        destination
      }
    }
    _ = try cluster.run(on: 1) { _ in try await service.create(BackupOrder(access: access)) }
    try session.run("INSERT INTO p VALUES (1, 7)")
    let time = try cluster.run(on: 1) { try await $0.gateway.timeForBackup() }
    cluster.advance(seconds: 30)
    try session.run(change)
    #expect(try session.run("SELECT count(*) FROM p1 AS OF SYSTEM TIME '-20s'") == "102")
    let counts = try cluster.run(on: 1) { core in
      _ = try await service.create(BackupOrder(access: access))
      _ = try await service.restore(.database("apus", as: "restored"), from: access, at: time)
      _ = try await service.branch("branched", from: nil, at: time, record: nil)
      var counts: [Int] = []
      for table in core.catalog.current.tables.values where table.name == "p" {
        #expect(try await core.gateway.inconsistencies(of: table.id, deadline: nil).isEmpty)
        let read = TableRead(
          table: table.id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
          pipeline: RowPipeline(filter: nil, output: .rows(projection: [], limit: nil)), isOrdered: false)
        let batches = try await core.gateway.read(read, deadline: nil)
        var count = 0
        while let batch = try await batches.next() { count += batch.count }
        counts.append(count)
      }
      return counts.sorted()
    }
    #expect(counts == [1, 103, 103])
  }
}

/// The files of backups, in memory.
final class BackupFilesInMemory: Destination, Sendable {
  private let all = Mutex<[String: [UInt8]]>([:])

  func put(_ name: String, _ bytes: [UInt8]) { all.withLock { $0[name] = bytes } }
  func get(_ name: String) -> [UInt8]? { all.withLock { $0[name] } }
  func delete(_ name: String) { all.withLock { $0[name] = nil } }
  func list(_ directory: String) -> [String] {
    all.withLock { $0.keys.sorted() }.compactMap {
      $0.hasPrefix(directory + "/") ? String($0.dropFirst(directory.count + 1)) : nil
    }
  }
}
