import BackupFiles
import Backups
import Keys
import Logging
import MVCC
import Node
import Runtime
import Schema
import Simulation
import Synchronization
import Tablet
import TestSupport
import Testing
import Values

@Suite("Backups and branches in simulation")
struct BackupTests {
  @Test("each copy has what was read at its time, under faults")
  func underFaults() async throws {
    let reports = try await onAllCores([WorkloadKind.bank, .index, .alter, .load]) { workload in
      var settings = SimulationRun.Settings(workload: workload)
      settings.backsUp = true
      return try (1...2).map { try SimulationRun.run(seed: $0, settings: settings) }
    }.joined()
    #expect(reports.hits("a restore is compared") >= 4)
    #expect(reports.hits("a branch links files") >= 2)
    #expect(reports.hits("a copy is compared") > reports.hits("a restore is compared"))
  }

  @Test("an increment has all versions of a row, also where no message holds them")
  func hotRow() throws {
    let cluster = SimulatedCluster(seed: 1)
    cluster.payloadBytesMax = 64 << 10
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE t (k bigint PRIMARY KEY, v bigint, body text)")
    let since = try cluster.run(on: 1) { try await $0.gateway.timeForBackup() }
    try session.run("INSERT INTO t SELECT g, 0, repeat('x', 4000) FROM generate_series(1, 3) g")
    for _ in 0..<40 { try session.run("UPDATE t SET v = v + 1 WHERE k = 2") }
    let runs = try cluster.members.map { node in
      try cluster.run(on: node) { core in
        let time = try await core.gateway.timeForBackup()
        var (ranges, versions) = ([try PairTable("t", at: core).table.wholeRange], [String]())
        while !ranges.isEmpty {
          var entries = VersionRun.Entries(
            of: try await core.gateway.export(firstOf: &ranges, since: since, at: time).bytes)
          while try entries.next() { versions.append("\(entries.key) \(entries.time) \(entries.row.count)") }
        }
        return versions
      }
    }
    // The leader's node reads them without a message.
    #expect(runs[0].count == 43 && runs[0] == runs[1] && runs[0] == runs[2])
    #expect(cluster.world.faults.probeCount("an export asks for each half of its time") > 0)
  }

  @Test("a schedule says that its full backups fail, although its increments succeed")
  func failingFullBackups() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1, size: 1)
    let store = FussyDestination()
    let service = try cluster.run(on: 1) { core in
      let service = BackupService(
        on: core, settings: BackupService.Settings(), logger: Logger(label: "backups") { _ in SwiftLogNoOpLogHandler() }
      ) { _, _ in store }
      let order = BackupOrder(access: BackupAccess(location: "/backups"))
      let schedule = BackupSchedule(order: order, intervalSeconds: 1, fullSeconds: 30, keepSeconds: 30)
      _ = try await service.answer(try BackupRequest.schedule(schedule).json)
      service.start()
      return service
    }
    cluster.advance(seconds: 5)
    store.refusesFull.store(true, ordering: .relaxed)
    cluster.advance(seconds: 35)
    for _ in 0..<8 {
      #expect(service.status.isLate && service.status.ageSeconds ?? 9 < 3)
      cluster.world.advance(nanoseconds: 700_000_000)
    }
    store.refusesFull.store(false, ordering: .relaxed)
    cluster.advance(seconds: 8)
    #expect(!service.status.isLate)
  }

  @Test("a schedule reads no more as its chain grows, and still finds a manifest that was damaged")
  func agingSchedule() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1, size: 1)
    let store = FussyDestination()
    try cluster.run(on: 1) { core in
      let service = BackupService(
        on: core, settings: BackupService.Settings(), logger: Logger(label: "backups") { _ in SwiftLogNoOpLogHandler() }
      ) { _, _ in store }
      let order = BackupOrder(access: BackupAccess(location: "/backups"))
      // Upkeep runs every 20 s.
      let schedule = BackupSchedule(order: order, intervalSeconds: 1, fullSeconds: 9_000, keepSeconds: 200)
      _ = try await service.answer(try BackupRequest.schedule(schedule).json)
      service.start()
    }
    let work = (0..<7).map { _ in
      cluster.advance(seconds: 20)
      return (reads: store.reads.exchange(0, ordering: .relaxed), lists: store.lists.exchange(0, ordering: .relaxed))
    }
    #expect(work[6].reads <= work[2].reads + 4 && work[6].lists < 12, "\(work)")
    func fullCount() -> Int { store.list("manifests").count { $0.contains("-full-") } }
    let names = store.list("manifests").sorted()
    #expect(names.count > 130 && fullCount() == 1)
    try store.put("manifests/\(names[100])", [0])
    for _ in 0..<20 where fullCount() == 1 { cluster.advance(seconds: 20) }
    #expect(fullCount() == 2)
  }

  @Test("a branch of so many objects that it is planned off the loop has them all")
  func manyObjects() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1, size: 1)
    let columns = (1...130).map { "c\($0) serial" }.joined(separator: ", ")
    for number in 1...4 { try OpenSession(on: 1, of: cluster).run("CREATE TABLE wide\(number) (\(columns))") }
    let counts = try cluster.run(on: 1) { core in
      let service = BackupService(on: core, settings: BackupService.Settings(), logger: Logger(label: "backups")) {
        _, _ in MemoryDestination()
      }
      _ = try await service.branch("b", from: nil, at: nil, record: nil)
      return ["public", "b\u{1f}public"].map { core.catalog.current.objects(in: $0).count }
    }
    #expect(counts[0] > 520 && counts[0] == counts[1])
    #expect(cluster.world.faults.probeCount("an observer prepares a large entry off the loop") >= 2)
  }

  @Test("a branch leaves out the objects of other databases, and has all that its origin had at its time")
  func besideOthers() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1, size: 1)
    let service = try cluster.run(on: 1) { Self.service(on: $0, storing: FussyDestination()) }
    func branch(_ name: String, at time: HybridTime? = nil) throws -> OpenSession {
      _ = try cluster.run(on: 1) { _ in try await service.branch(name, from: nil, at: time, record: nil) }
      return try OpenSession(on: 1, of: cluster, database: name)
    }
    let columns = (1...70).map { "c\($0) serial" }.joined(separator: ", ")
    try branch("other").run("CREATE TABLE wide (\(columns))")
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE late (k bigserial PRIMARY KEY); INSERT INTO late DEFAULT VALUES")
    let time = try cluster.run(on: 1) { try await $0.gateway.timeForBackup() }
    let narrow = { cluster.world.faults.probeCount("a branch reads no object of other databases") }
    let before = narrow()
    try session.run("ALTER TABLE late RENAME TO renamed")
    let first = try branch("first", at: time)
    try first.run("INSERT INTO late DEFAULT VALUES")
    #expect(try first.run("SELECT count(*) FROM late") == "2" && narrow() == before + 1)
    try session.run("DROP TABLE renamed")
    #expect(try branch("second", at: time).run("SELECT k FROM late") == "1")
  }

  @Test("a restore outlives the catalog's leader")
  func lostLeader() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let leads = try cluster.members.map { node in
      try cluster.run(on: node) { await $0.tablets.host(of: .catalog).isServing(.catalog) }
    }
    let leader = try #require(leads.firstIndex(of: true)) + 1
    let node = leader % 3 + 1
    let outcome = Mutex<Result<Int, any Error>?>(nil)
    let catalog = try cluster.run(on: node) { core in
      _ = try await core.run("INSERT INTO t VALUES (1), (2), (3)", timeout: "9s")
      let service = Self.service(on: core, storing: FussyDestination())
      _ = try await service.create(BackupOrder(access: Self.access))
      core.runtime.loops[0].spawn {
        do {
          let made = try await service.restore(.database("apus", as: "copy"), from: Self.access, at: nil)
          outcome.withLock { $0 = .success(made.contentBytes) }
        } catch { outcome.withLock { $0 = .failure(error) } }
      }
      return core.catalog
    }
    try #require(cluster.world.run(until: { !catalog.current.pending.isEmpty }, limitNanoseconds: 9_000_000_000))
    cluster.crash(leader)
    _ = cluster.world.run(until: { outcome.withLock { $0 != nil } }, limitNanoseconds: 90_000_000_000)
    #expect(try #require(outcome.withLock { $0 }).get() > 0)
    #expect(cluster.world.faults.probeCount("a restore or a branch begins again") > 0)
    #expect(catalog.current.table(schema: "copy\u{1f}public", name: "t") != nil)
  }

  @Test("a restore reads each increment twice, to check it and to load it, however little memory it has")
  func linearReads() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1, size: 1)
    let store = FussyDestination()
    try cluster.run(on: 1) { core in
      var settings = BackupService.Settings()
      settings.changeBytes = 500
      let service = Self.service(on: core, settings: settings, storing: store)
      for number in 0..<9 {
        _ = try await core.run("INSERT INTO t SELECT 9 * g + \(number) FROM generate_series(1, 20) g", timeout: "9s")
        _ = try await service.create(BackupOrder(access: Self.access))
      }
      store.readsOfFiles.withLock { $0 = [:] }
      let table = RestoreScope.table(
        database: "apus", schema: "public", name: "t", into: "apus", newSchema: "public", newName: "u")
      _ = try await service.restore(table, from: Self.access, at: nil)
    }
    let reads = store.readsOfFiles.withLock { $0 }.filter { !$0.key.hasPrefix("manifests") }
    #expect(reads.count >= 9 && reads.values.allSatisfy { $0 <= 2 }, "\(reads)")
    #expect(try OpenSession(on: 1, of: cluster).run("SELECT count(*) FROM u") == "180")
  }

  @Test("renaming a database is one change of the catalog, however many schemas it has")
  func renaming() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1, size: 1)
    let session = try OpenSession(on: 1, of: cluster)
    for number in 1...5 { try session.run("CREATE SCHEMA s\(number); CREATE TABLE s\(number).t (k serial UNIQUE)") }
    let catalog = try cluster.run(on: 1) { core in
      _ = try await Self.service(on: core, storing: FussyDestination()).branch("a", from: nil, at: nil, record: nil)
      return core.catalog
    }
    let before = catalog.current
    try session.run("ALTER DATABASE a RENAME TO b")
    let after = catalog.current
    #expect(after.version == before.version + 1)
    #expect(after.objects(in: "b\u{1f}s5").map(\.id) == before.objects(in: "a\u{1f}s5").map(\.id))
    #expect(after.objects(in: "b\u{1f}s5").count == 3 && after.schema(named: "a\u{1f}s5") == nil)
  }

  @Test("an increment of one database names only times that it restores, also after another one has taken the name")
  func swappedDatabase() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1, size: 1)
    let store = FussyDestination()
    let service = try cluster.run(on: 1) { Self.service(on: $0, storing: store) }
    func backUp() throws -> Manifest {
      _ = try cluster.run(on: 1) { _ in try await service.create(BackupOrder(access: Self.access, database: "a")) }
      return try RestorePoint(at: nil, in: Repository(Self.access) { _, _ in store }).manifests[0]
    }
    func restore(as name: String, at time: HybridTime) throws -> String {
      _ = try cluster.run(on: 1) { _ in try await service.restore(.database("a", as: name), from: Self.access, at: time)
      }
      return try OpenSession(on: 1, of: cluster, database: name).run("SELECT k FROM t")
    }
    let session = try OpenSession(on: 1, of: cluster)
    _ = try cluster.run(on: 1) { _ in try await service.branch("a", from: nil, at: nil, record: nil) }
    #expect(try backUp().earliestTime() == nil)
    let plain = try backUp()
    #expect(try plain.earliestTime() == plain.name.since)

    try session.run("INSERT INTO t VALUES (7)")
    _ = try cluster.run(on: 1) { _ in try await service.branch("b", from: nil, at: nil, record: nil) }
    for sql in ["ALTER DATABASE a RENAME TO broken", "ALTER DATABASE b RENAME TO a"] { try session.run(sql) }
    cluster.advance(seconds: 1)
    let earliest = try #require(try backUp().earliestTime())
    #expect(try restore(as: "after", at: earliest) == "7")
    for time in [earliest.subtracting(microseconds: 2), plain.name.time.adding(microseconds: 1)] {
      #expect(throws: SQLError.self) { try restore(as: "before", at: time) }
    }
  }

  @Test("a backup and a restore tell their later connections that the store has answered")
  func answeredStore() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1, size: 1)
    let store = FussyDestination()
    let opened = Mutex<[Bool]>([])
    try cluster.run(on: 1) { core in
      _ = try await core.run("INSERT INTO t VALUES (1)", timeout: "9s")
      let service = BackupService(on: core, settings: BackupService.Settings(), logger: Logger(label: "backups")) {
        _, settings in
        opened.withLock { $0.append(settings.hasAnswered == true) }
        return store
      }
      _ = try await service.create(BackupOrder(access: Self.access))
      _ = try await service.restore(.database("apus", as: "copy"), from: Self.access, at: nil)
    }
    #expect(opened.withLock { $0 } == [false, true, false, true, true])
  }

  private static let access = BackupAccess(location: "/backups")

  private static func service(
    on core: NodeCore, settings: BackupService.Settings = .init(), storing store: FussyDestination
  ) -> BackupService {
    BackupService(on: core, settings: settings, logger: Logger(label: "backups") { _ in SwiftLogNoOpLogHandler() }) {
      _, _ in store
    }
  }

  @Test(
    "a branch gets no replica on a node that its origin has yet to leave",
    arguments: ["TABLESPACE s", "PARTITION BY LIST (k); CREATE TABLE p PARTITION OF u DEFAULT TABLESPACE s"])
  func branchDuringMove(placement: String) throws {
    @Sendable func rule(zone: Int) -> String {
      let block = #"{"cloud": "sim", "region": "r", "zone": "z\#(zone)", "min_num_replicas": 1}"#
      return #"(replica_placement = '{"num_replicas": 1, "placement_blocks": [\#(block)]}')"#
    }
    let (cluster, _) = try SimulatedCluster.withTable(seed: 4) { $0.chunkBytes = 256 }
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLESPACE s WITH \(rule(zone: 1))")
    try session.run("CREATE TABLE u (k int PRIMARY KEY) \(placement)")
    try session.run("INSERT INTO u SELECT generate_series(1, 300)")
    let services = try cluster.members.map { node in
      try cluster.run(on: node) { core in
        var settings = BackupService.Settings()
        settings.copiedBytes = 0
        return BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { _, _ in
          throw SQLError(.internalError, "a branch needs no destination")
        }
      }
    }
    defer { extendLifetime(services) }
    try cluster.run(on: 1) { core in
      _ = try await core.run("ALTER TABLESPACE s SET \(rule(zone: 3))", timeout: "9s")
      _ = try await services[0].branch("b", from: nil, at: nil, record: nil)
    }
    #expect(cluster.registry.firstFailure == nil)
    #expect(cluster.world.faults.probeCount("a branch copies what it could not link") == 1)
    #expect(try OpenSession(on: 1, of: cluster, database: "b").run("SELECT count(*) FROM u") == "300")
  }

  @Test("a branch links a unique index whose keys cannot be NULL, and copies the others")
  func uniqueIndexes() throws {
    let cluster = try SimulatedCluster.withTable(seed: 1).0
    func linkCount(after sql: String, branch name: String) throws -> Int {
      try cluster.run(on: 1) { core in
        _ = try await core.run(sql, timeout: "9s")
        var settings = BackupService.Settings()
        settings.copiedBytes = 0
        let service = BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { _, _ in
          throw SQLError(.internalError, "a branch needs no destination")
        }
        let before = core.catalog.current.tablets.count
        _ = try await service.branch(name, from: nil, at: nil, record: nil)
        return core.catalog.current.tablets.count - before
      }
    }
    let table = """
      CREATE TABLE u (k int PRIMARY KEY, a int UNIQUE, b int UNIQUE, c int NOT NULL UNIQUE DEFERRABLE);
      INSERT INTO u SELECT g, g, nullif(g, 1), g FROM generate_series(1, 50) g
      """
    #expect(try linkCount(after: table, branch: "first") == 1)
    #expect(try linkCount(after: "ALTER TABLE u ALTER a SET NOT NULL", branch: "second") == 2)
    let session = try OpenSession(on: 1, of: cluster, database: "second")
    let error = #expect(throws: SQLError.self) { try session.run("INSERT INTO u VALUES (99, 1, 99, 99)") }
    #expect(error?.state == .uniqueViolation)
    try session.run("DELETE FROM u WHERE a = 1; INSERT INTO u VALUES (99, 1, NULL, 1)")
    #expect(try session.run("SELECT k::int8 FROM u WHERE a = 1") == "99")
  }

  @Test("a branch that too few replicas can link copies its rows, and leaves no tablet or file of the attempt")
  func failedLinks() throws {
    let (cluster, watch) = try SimulatedCluster.withTable(seed: 4)
    cluster.world.faults.set("fail to link a replica", probability: 0.5)
    try cluster.run(on: 1) { core in
      _ = try await core.run("INSERT INTO t VALUES (1), (2), (3)", timeout: "9s")
      var settings = BackupService.Settings()
      settings.copiedBytes = 0
      let service = BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { _, _ in
        throw SQLError(.internalError, "a branch needs no destination")
      }
      for number in 1...8 { _ = try await service.branch("b\(number)", from: nil, at: nil, record: nil) }
    }
    cluster.world.advance(nanoseconds: 20_000_000_000)
    try watch.settle()
    let linked = cluster.world.faults.probeCounts.first { $0.name == "a branch links files" }?.count ?? 0
    #expect((1...7).contains(linked))
    for node in cluster.members {
      let (catalog, links) = try cluster.run(on: node) { core in
        (core.catalog.current, try core.runtime.files.list("\(core.configuration.dataDirectory)/links"))
      }
      #expect(catalog.tablets.values.allSatisfy { !$0.awaitsLink })
      #expect(Set(links).isSubset(of: catalog.tablets.keys.map { "\($0.rawValue)" }))
    }
  }
}

private final class FussyDestination: Destination, Sendable {
  let refusesFull = Atomic(false)
  let reads = Atomic(0)
  let readsOfFiles = Mutex<[String: Int]>([:])
  let lists = Atomic(0)
  private let files = MemoryDestination()

  func put(_ name: String, _ bytes: [UInt8]) throws {
    if refusesFull.load(ordering: .relaxed), name.contains("-full-") { throw SQLError(.ioError, "too large") }
    files.put(name, bytes)
  }
  func get(_ name: String) -> [UInt8]? {
    reads.add(1, ordering: .relaxed)
    readsOfFiles.withLock { $0[name, default: 0] += 1 }
    return files.get(name)
  }
  func delete(_ name: String) { files.delete(name) }
  func list(_ directory: String) -> [String] {
    lists.add(1, ordering: .relaxed)
    return files.list(directory)
  }
}
