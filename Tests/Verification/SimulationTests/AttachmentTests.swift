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
import Tablet
import Testing
import Transactions
import Values

@Suite("ATTACH and DETACH")
struct AttachmentTests {
  private let cluster = SimulatedCluster(seed: 7)
  private static let attach = "ALTER TABLE p ATTACH PARTITION t FOR VALUES FROM (100) TO (200)"
  private static let detach = "ALTER TABLE p DETACH PARTITION t"
  /// By the rows, by an index, and by a unique one.
  private static func sums(of table: String) -> String {
    """
    SELECT (SELECT sum(w) FROM \(table)), (SELECT count(*) FROM \(table) WHERE v = 7),
      (SELECT count(*) FROM \(table) WHERE u IS NULL)
    """
  }

  /// `p` has 10 rows in `p1`. `t` has 20, which name their columns by other ids and lack `w`.
  private func begin(_ placement: String = "", historySeconds: UInt64 = 3) throws -> (ClusterWatch, OpenSession) {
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
      CREATE TABLE p (k bigint PRIMARY KEY, v bigint, u bigint, w int, UNIQUE (u, k)) PARTITION BY RANGE (k);
      CREATE INDEX ON p (v); CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (100);
      CREATE TABLE t (u bigint, v bigint, k bigint, PRIMARY KEY (k ASC), UNIQUE (u, k)) \(placement); CREATE INDEX ON t (v);
      INSERT INTO p SELECT generate_series(1, 10), 7, NULL, 1; INSERT INTO t SELECT NULL, 7, generate_series(101, 120);
      ALTER TABLE t ADD w int DEFAULT 2
      """)
    return (watch, session)
  }

  /// The keys of all versions of rows and entries on a node. A version that is written again has another time in its key.
  private func versions() throws -> Set<[UInt8]> {
    try cluster.run(on: 1) { core in
      let catalog = core.catalog.current
      var keys: Set<[UInt8]> = []
      for tablet in catalog.tablets.values.filter(catalog.isCurrent).map(\.id).sorted() {
        for version in try await core.tablets.host(of: tablet).versions(of: tablet) {
          let storage = VersionedKey.split(version.key).map { StorageID(startOf: $0.document) }
          guard storage?.table ?? 0 > 0, catalog.relation(of: version.key)?.schema != "sys" else { continue }
          keys.insert(version.key)
        }
      }
      return keys
    }
  }

  /// Lets the history pass, and the stores erase the storages that the catalog no longer names.
  private func pass(_ watch: ClusterWatch) throws {
    cluster.advance(seconds: 20)
    try watch.settle()
    try watch.checkStores()
    try cluster.run(on: 1) { core in
      let catalog = core.catalog.current
      #expect(catalog.retired.isEmpty)
      for table in catalog.tables.values where table.isTable {
        let found = try await core.gateway.inconsistencies(of: table.id, deadline: nil)
        #expect(found.isEmpty)
      }
    }
  }

  @Test(
    "write no row and no entry, and keep them when the former table is gone",
    arguments: ["", "TABLESPACE apart", "SPLIT AT VALUES ((110))"])
  func noCopy(placement: String) throws {
    let (watch, session) = try begin(placement)
    cluster.advance(seconds: 1)
    let before = try versions()
    #expect(before.count == 90)
    try session.run("BEGIN; \(Self.attach); DELETE FROM p; ALTER TABLE p DETACH PARTITION p1")
    cluster.advance(seconds: 10)
    try session.run("ROLLBACK")
    try session.run(Self.attach)
    try pass(watch)
    #expect(try session.run(Self.sums(of: "p")) == "50 30 30")
    try session.run("\(Self.detach); ALTER TABLE p DETACH PARTITION p1")
    try session.run("DROP TABLE p")
    try pass(watch)
    #expect(try session.run(Self.sums(of: "t")) == "40 20 20")
    #expect(try session.run(Self.sums(of: "p1")) == "10 10 10")
    #expect(try versions() == before)
    try session.run("DROP TABLE t")
    try pass(watch)
    #expect(try versions().count == 30)
  }

  @Test("let a partition leave the tablespace that it came with")
  func moved() throws {
    let (watch, session) = try begin("TABLESPACE apart")
    try session.run(Self.attach)
    try session.run("ALTER TABLE t SET TABLESPACE pg_default")
    try session.run("DROP TABLESPACE apart")
    try pass(watch)
    #expect(try session.run(Self.sums(of: "p")) == "50 30 30")
    try session.run(Self.detach)
    try pass(watch)
    #expect(try session.run(Self.sums(of: "t")) == "40 20 20")
  }

  @Test("show an earlier snapshot the rows of its time, in the tables of its time")
  func snapshot() throws {
    let (_, session) = try begin()
    try session.run(Self.attach)
    let reader = try OpenSession(on: 2, of: cluster)
    try reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY; SELECT 1")
    try session.run(Self.detach)
    try session.run("UPDATE t SET v = 8, w = 0")
    try session.run("DROP TABLE t")
    cluster.advance(seconds: 20)
    #expect(try reader.run(Self.sums(of: "p")) == "50 30 30")
    #expect(try session.run(Self.sums(of: "p")) == "10 10 10")
  }

  @Test("keep an earlier snapshot from deleting a row that the attached rows refer to")
  func foreignKey() throws {
    let (_, session) = try begin(historySeconds: 600)
    try session.run("CREATE TABLE r (v bigint PRIMARY KEY); INSERT INTO r VALUES (7), (8); UPDATE t SET v = 8")
    try session.run("ALTER TABLE p ADD FOREIGN KEY (v) REFERENCES r")
    let deleter = try OpenSession(on: 2, of: cluster)
    try deleter.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM r")
    try session.run(Self.attach)
    let error = #expect(throws: SQLError.self) { try deleter.run("DELETE FROM r WHERE v = 8") }
    #expect(error?.state == .serializationFailure)
  }

  @Test("leave a serializable transaction alone that comes after them")
  func serializable() throws {
    let (_, session) = try begin(historySeconds: 600)
    let change = "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM t; INSERT INTO p VALUES"
    try session.run(Self.attach)
    #expect(try session.run("\(change) (11); COMMIT") == "20")
    try session.run(Self.detach)
    #expect(try session.run("\(change) (12); COMMIT") == "20")
  }

  @Test("leave tables that can be restored and branched", arguments: [0, 2 << 20])
  func copies(copiedBytes: Int) throws {
    let (_, session) = try begin(historySeconds: 600)
    let (access, destination) = (BackupAccess(location: "/backups", key: nil), BackupFilesInMemory())
    let service = try cluster.run(on: 1) { core in
      var settings = BackupService.Settings()
      settings.copiedBytes = copiedBytes
      return BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { _, _ in destination }
    }
    _ = try cluster.run(on: 1) { _ in try await service.create(BackupOrder(access: access)) }
    try session.run("\(Self.attach); UPDATE p SET w = 12 WHERE k = 101; ALTER TABLE p DETACH PARTITION p1")
    let sums = try cluster.run(on: 1) { core in
      let time = try await core.gateway.timeForBackup()
      _ = try await service.create(BackupOrder(access: access))
      _ = try await service.restore(.database("apus", as: "restored"), from: access, at: time)
      _ = try await service.branch("branched", from: nil, at: time, record: nil)
      var sums: [Int32] = []
      for table in core.catalog.current.tables.values where ["p", "p1"].contains(table.name) {
        #expect(try await core.gateway.inconsistencies(of: table.id, deadline: nil).isEmpty)
        let read = TableRead(
          table: table.id, schemaVersion: table.version, selection: table.allKeys,
          pipeline: RowPipeline(filter: nil, output: .rows(projection: [.column(3, .int4)], limit: nil)),
          isOrdered: false)
        let batches = try await core.gateway.read(read, deadline: nil)
        var sum: Int32 = 0
        while let batch = try await batches.next() { for case .int4(let value) in batch.joined() { sum += value } }
        sums.append(sum)
      }
      return sums.sorted()
    }
    #expect(sums == [10, 10, 10, 50, 50, 50])
  }
}
