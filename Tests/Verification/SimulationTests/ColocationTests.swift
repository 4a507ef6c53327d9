import Backups
import Keys
import Logging
import Node
import Runtime
import Schema
import Simulation
import Tablet
import Testing
import Transactions
import Values

@Suite("Tablets that are used together")
struct ColocationTests {
  private struct Scene {
    let cluster: SimulatedCluster
    let watch: ClusterWatch

    init(size: Int, spills: Bool = false, seed: UInt64 = 1, _ statements: String...) throws {
      cluster = SimulatedCluster(seed: seed, size: size)
      cluster.tuneTablets = {
        ($0.preferenceTicks, $0.workTicks, $0.preferencePauseNanoseconds) = (2, 10, 2_000_000_000)
        $0.spillBytes = spills ? 1 : 64 << 20
        $0.crowdedSpillBytes = $0.spillBytes
      }
      cluster.tuneRouter = { $0.inlineCommitBytesMax = 1 << 20 }
      watch = ClusterWatch(cluster)
      try cluster.startAll()
      try watch.settle()
      for sql in statements { try run(sql) }
    }

    var catalog: CatalogSnapshot { cluster.registry.core(of: cluster.registry.running[0])?.catalog.current ?? .empty }

    /// The tablets that have rows of distributed tables, or their index entries.
    var ranges: [TabletID] {
      Set(catalog.tables.values.filter(\.isHashSharded).flatMap(catalog.parts).map(\.tablet.id)).sorted()
    }

    func numbers(_ sql: String, in database: String = "apus") throws -> String {
      try OpenSession(on: cluster.registry.running[0], of: cluster, database: database).run(sql)
    }

    @discardableResult
    func run(_ sql: String) throws -> [Row] {
      try cluster.run(on: cluster.registry.running[0]) { try await $0.run(sql, timeout: "60s") }
    }

    /// The node that leads each range of the group.
    func leadersOfRanges() throws -> [Int] {
      let leaders = try cluster.servingNodes()
      return ranges.map { leaders[$0] ?? 0 }
    }

    /// The nodes that lead the tablets of all relations; 0 for none.
    func leaders() throws -> Set<Int> {
      let leaders = try cluster.servingNodes()
      return Set(catalog.tables.values.flatMap(catalog.parts).map { leaders[$0.tablet.id] ?? 0 })
    }

    func wait(_ location: SourceLocation = #_sourceLocation, until isDone: () throws -> Bool) throws {
      for _ in 0..<120 where try !isDone() { cluster.world.advance(nanoseconds: 250_000_000) }
      let leaders = try cluster.servingNodes()
      try #require(try isDone(), "\(leaders)", sourceLocation: location)
    }
  }

  private static let tenants = """
    CREATE TABLE a (tenant int, id int, v int, PRIMARY KEY (tenant, id), UNIQUE (tenant, v));
    CREATE TABLE b (tenant int, id int, v int, PRIMARY KEY (id, tenant));
    INSERT INTO a SELECT g % 10, g, g FROM generate_series(1, 20) g;
    SELECT create_distributed_table('a', 'tenant'), create_distributed_table('b', 'tenant');
    CREATE INDEX ON b (tenant DESC, v)
    """

  @Test("A group has one tablet for each range, also after a split, TRUNCATE and a rewrite")
  func definitions() throws {
    let scene = try Scene(size: 5, Self.tenants)
    try scene.watch.settle()
    #expect(scene.ranges.count == 3)
    #expect(try Set(scene.leadersOfRanges()).count == 3)
    for sql in ["ALTER TABLE b SPLIT INTO 5 TABLETS", "TRUNCATE b", "ALTER TABLE a ALTER id TYPE bigint"] {
      try scene.run(sql)
      #expect(scene.ranges.count == 5, "\(sql)")
    }
    try scene.wait { try Set(scene.leadersOfRanges()).count >= 4 }
  }

  private static let audit = "SELECT count(*), sum(a.v) FROM a JOIN b USING (tenant, id)"

  @Test("A tenant's transaction over all tables and indexes commits by one entry of one log")
  func oneEntry() throws {
    let scene = try Scene(size: 3, Self.tenants)
    func entryCount() throws -> UInt64 {
      try scene.watch.settle()
      return try scene.cluster.run(on: 1) { await $0.tablets.status().map(\.commitIndex).reduce(0, +) }
    }
    try scene.wait { try Set(scene.leadersOfRanges()).count == 3 }
    for node in scene.cluster.members {
      let before = try entryCount()
      try OpenSession(on: node, of: scene.cluster).run(
        """
        BEGIN; INSERT INTO a VALUES (1, -\(node), -\(node)); INSERT INTO b VALUES (1, \(node), 0);
        UPDATE a SET v = v + 100 WHERE tenant = 1 AND id = 1; COMMIT
        """)
      let count = try entryCount() - before
      #expect(count == 1)
    }
  }

  @Test("A group keeps its rows through splits within a tenant, a branch that links it, and merges")
  func reshapes() throws {
    let scene = try Scene(size: 3, spills: true, Self.tenants, "INSERT INTO b TABLE a")
    let open = try OpenSession(on: 2, of: scene.cluster)
    try open.run("BEGIN; UPDATE a SET v = v + 100; UPDATE b SET v = v + 100")
    for name in ["a", "b"] {
      let table = try #require(scene.catalog.table(schema: "public", name: name))
      let key = try table.documentKey(keyValues: [.int4(1), .int4(11)])
      let tablet = try #require(scene.catalog.map.tablet(of: key))
      _ = try scene.cluster.run(on: 1) {
        try await $0.gateway.change(.splitTablet(tablet, .plan(key: key)), deadline: nil)
      }
      try scene.wait { scene.catalog.map.tablet(of: key) != tablet }
    }
    try open.run("COMMIT")
    try scene.cluster.run(on: 1) { core in
      var settings = BackupService.Settings()
      settings.copiedBytes = 0
      let service = BackupService(on: core, settings: settings, logger: Logger(label: "backups")) { _, _ in
        throw SQLError(.internalError, "a branch needs no destination")
      }
      _ = try await service.branch("copy", from: nil, at: nil, record: nil)
    }
    #expect(scene.cluster.world.faults.probeCounts.contains { $0.name == "a branch links files" })
    #expect(scene.ranges.count == 10)
    for database in ["apus", "copy"] {
      #expect(try scene.numbers(Self.audit, in: database) == "20 2210")
      #expect(try scene.numbers("SELECT apus_merge_tablets('b'::regclass)", in: database) == "1")
      #expect(try scene.numbers(Self.audit, in: database) == "20 2210")
      #expect(try scene.numbers("SELECT cardinality(apus_check('a') || apus_check('b'))::int8", in: database) == "0")
      _ = try scene.numbers("DELETE FROM a", in: database)
    }
    try scene.watch.settle()
    try scene.watch.checkStores()
  }

  @Test("A table outside of its group's tablets moves there beside an open writer, and through a crash of all nodes")
  func converts() throws {
    let scene = try Scene(
      size: 3, Self.tenants, "INSERT INTO b TABLE a",
      "SELECT update_distributed_table_colocation('b', colocate_with => 'none')")
    try scene.watch.settle()
    let writer = try OpenSession(on: 2, of: scene.cluster)
    try writer.run("BEGIN; DELETE FROM b WHERE id = 1")
    try scene.cluster.makeStray("b", inGroupOf: "a")
    try scene.wait { !scene.catalog.pending.isEmpty }
    try scene.run("SET lock_timeout = 1; DELETE FROM b WHERE id = 20")
    #expect(scene.ranges.count == 6)
    for node in scene.cluster.members { scene.cluster.crash(node) }
    try scene.cluster.startAll()
    try scene.watch.settle()
    #expect(try scene.ranges.count == 3 && scene.numbers(Self.audit) == "19 190")
  }

  @Test(
    "Writers go on while a table moves, and its rows and indexes have their changes",
    arguments: [
      "ALTER TABLE a SET TABLESPACE z", "SELECT update_distributed_table_colocation('a', colocate_with => 'none')",
    ])
  func movesBesideWriters(sql: String) throws {
    let scene = try Scene(
      size: 3, Self.tenants, #"CREATE TABLESPACE z WITH (replica_placement = '{"num_replicas": 1}')"#,
      """
      ALTER TABLE a ADD own regclass DEFAULT 'a'; UPDATE a SET v = NULL WHERE id <= 3;
      CREATE UNIQUE INDEX ON a (v) TABLESPACE z; CREATE INDEX ON a (id)
      """)
    let writer = try OpenSession(on: 2, of: scene.cluster)
    try writer.run("BEGIN; DELETE FROM a WHERE id = 1")
    let core = try #require(scene.cluster.registry.core(of: 3))
    core.runtime.loops[0].spawn { _ = try? await core.run(sql, timeout: "60s") }
    scene.cluster.world.advance(nanoseconds: 3_000_000_000)
    // The move would wait for a reader that came before it.
    let reader = try OpenSession(on: 1, of: scene.cluster)
    try reader.run(
      """
      BEGIN; CREATE TABLE unrelated (n int);
      DECLARE c CURSOR FOR SELECT 0 FROM generate_series(1, 5000) UNION ALL SELECT sum(v) FROM a WHERE tenant = 1;
      MOVE 1 IN c
      """)
    try scene.run("SET lock_timeout = 1; UPDATE a SET id = -id WHERE id IN (2, 4); INSERT INTO a VALUES (1, 99, NULL)")
    try writer.run("COMMIT")
    try scene.wait { scene.ranges.count == 6 }
    #expect(try reader.run("MOVE 4999 IN c; FETCH c") == "11")
    #expect(try scene.numbers("SELECT count(*), sum(id), sum(v) FROM a WHERE own = 'a'::regclass") == "20 296 204")
    #expect(try scene.numbers("SELECT cardinality(apus_check('a'))::int8") == "0")
    #expect(scene.cluster.world.faults.probeCounts.contains { $0.name == "a table's copy catches up with writers" })
  }

  @Test("A moved table takes no write while a node may still read its former rows")
  func laggingNode() throws {
    // The write has to wait only where the late node keeps its lease, which depends on the seed.
    let outcomes = try (1...6).map { try writeBesideLaggingNode(seed: $0) }
    #expect(outcomes.allSatisfy { $0.hasMoved || !$0.hasLease }, "\(outcomes)")
    #expect(outcomes.contains { $0.hasMoved && $0.hasLease }, "\(outcomes)")
  }

  /// - Returns: the state of the late node when the write is answered.
  private func writeBesideLaggingNode(seed: UInt64) throws -> (hasMoved: Bool, hasLease: Bool) {
    let block = #"{"cloud": "sim", "region": "r", "zone": "z1", "min_num_replicas": 1}"#
    let scene = try Scene(
      size: 3, seed: seed, Self.tenants,
      #"CREATE TABLESPACE z WITH (replica_placement = '{"num_replicas": 1, "placement_blocks": [\#(block)]}')"#)
    let late = try scene.cluster.servingNodes()[.catalog] == 3 ? 2 : 3
    func hasMoved(at node: Int) -> Bool {
      let catalog = scene.cluster.registry.core(of: node)?.catalog.current
      return catalog?.table(schema: "public", name: "a")?.tablespace != TablespaceDescriptor.clusterID
    }
    for node in [1, 5 - late] {
      scene.cluster.world.network.setLatency(from: node, to: late, 150_000_000...150_000_000)
    }
    let core = try #require(scene.cluster.registry.core(of: 1))
    core.runtime.loops[0].spawn { _ = try? await core.run("ALTER TABLE a SET TABLESPACE z", timeout: "60s") }
    scene.cluster.world.run(until: { hasMoved(at: 1) }, limitNanoseconds: 60_000_000_000)
    try #require(!hasMoved(at: late))
    try scene.run("DELETE FROM a WHERE tenant = 1 AND id = 1")
    return (hasMoved(at: late), try #require(scene.cluster.registry.core(of: late)).gateway.catalogIsCurrent)
  }

  @Test("A tenant's statement waits for no node of other tenants, also for its snapshot")
  func snapshotOfTenant() throws {
    let scene = try Scene(size: 3, Self.tenants, "INSERT INTO b SELECT * FROM a")
    try scene.watch.settle()
    try scene.wait { try Set(scene.leadersOfRanges()).count == 3 }
    let session = try OpenSession(on: 1, of: scene.cluster)
    let delay: UInt64 = 60_000_000
    scene.cluster.world.network.setLatency(from: 1, to: 3, delay...delay)
    func asksThirdNode(_ sql: String) throws -> Bool {
      func now() throws -> UInt64 { try scene.cluster.run(on: 1) { $0.runtime.clock.monotonicNanoseconds() } }
      let start = try now()
      try session.run(sql)
      return try now() - start >= delay
    }
    // `random()` keeps the join at the gateway, where it reads several times.
    let join = "SELECT count(*) FROM a JOIN b ON b.tenant = a.tenant AND b.v = a.v + (random() * 0)::int"
    let others = try (0..<10).filter { try !asksThirdNode("SELECT count(*) FROM a WHERE tenant = \($0)") }
    try #require((1..<10).contains(others.count))
    for tenant in others {
      for sql in [
        "\(join) WHERE a.tenant = \(tenant)",
        "SELECT id::bigint FROM b WHERE tenant = \(tenant) ORDER BY -v LIMIT 1 FOR UPDATE",
        "UPDATE b SET v = a.v FROM a WHERE a.tenant = \(tenant) AND b.tenant = a.tenant AND b.id = a.id",
      ] { #expect(try !asksThirdNode(sql), "\(sql)") }
    }
    #expect(try asksThirdNode(join))
  }

  @Test("The ranges of a group spread after a restart, on a new node, and after a drain")
  func nodes() throws {
    let scene = try Scene(size: 3, Self.tenants, "ALTER TABLE a SPLIT INTO 4 TABLETS")
    try scene.watch.settle()
    scene.cluster.crash(2)
    try scene.wait { try Set(scene.leadersOfRanges()).isSubset(of: [1, 3]) }
    try scene.cluster.start(2)
    try scene.wait { try Set(scene.leadersOfRanges()) == [1, 2, 3] }
    _ = scene.cluster.join()
    try scene.cluster.awaitChanges()
    try scene.wait { try Set(scene.leadersOfRanges()) == [1, 2, 3, 4] }
    scene.cluster.drain(2, true)
    try scene.wait { try Set(scene.leadersOfRanges()) == [1, 3, 4] }
  }

  @Test("A table with other bounds and nodes joins a group, and REINDEX brings its unique index")
  func joins() throws {
    let scene = try Scene(
      size: 5, Self.tenants,
      """
      CREATE TABLE c (tenant int, id int, v int, PRIMARY KEY (tenant, id)); INSERT INTO c TABLE a;
      SELECT create_distributed_table('c', 'tenant', shard_count => 2, colocate_with => 'none');
      CREATE UNIQUE INDEX c_v ON c (tenant, v) SPLIT AT VALUES ((5));
      CREATE TABLE d (tenant int, v int, FOREIGN KEY (tenant, v) REFERENCES c (tenant, v))
      """)
    #expect(scene.ranges.count == 5)
    try scene.run("SELECT update_distributed_table_colocation('c', colocate_with => 'a')")
    try scene.run("REINDEX TABLE c")
    try scene.watch.settle()
    #expect(try scene.ranges.count == 3 && scene.numbers("SELECT count(*) FROM sys.colocation") == "18")
    try scene.run("INSERT INTO d VALUES (1, 11)")
    #expect(throws: SQLError.self) { try scene.run("INSERT INTO d VALUES (1, 12)") }
    #expect(throws: SQLError.self) { try scene.run("INSERT INTO c VALUES (1, 99, 11)") }
  }

  @Test("Members meet again in another tablespace, and keep a foreign key to an index that lies elsewhere")
  func tablespaces() throws {
    let scene = try Scene(
      size: 3, Self.tenants, "INSERT INTO b TABLE a",
      #"CREATE TABLESPACE z WITH (replica_placement = '{"num_replicas": 1}')"#,
      "ALTER INDEX a_tenant_v_key SET TABLESPACE z",
      "ALTER TABLE b ADD FOREIGN KEY (tenant, v) REFERENCES a (tenant, v)", "ALTER TABLE a SET TABLESPACE z",
      "ALTER TABLE b SET TABLESPACE z")
    #expect(scene.ranges.map { scene.catalog.tablets[$0]?.replicas.count } == [1, 1, 1])
    #expect(try scene.numbers(Self.audit) == "20 210")
    #expect(throws: SQLError.self) { try scene.run("INSERT INTO b VALUES (1, 99, 12)") }
    let writer = try OpenSession(on: 2, of: scene.cluster)
    try writer.run("BEGIN; DELETE FROM b")
    let mover = try OpenSession(on: 1, of: scene.cluster)
    try mover.run("SET lock_timeout = '100ms'")
    let error = #expect(throws: SQLError.self) { try mover.run("ALTER TABLE b SET TABLESPACE pg_default") }
    #expect(error?.state.code == "55P03")
    try writer.run("ROLLBACK")
  }

  private static let grown = "ALTER TABLE t SPLIT AT VALUES ((10), (20), (30), (40), (50))"

  @Test("One node leads what splits have made: also while that node is down, after its restart, and after its drain")
  func splits() throws {
    let scene = try Scene(size: 3, "CREATE TABLE t (k int PRIMARY KEY)", Self.grown)
    func awaitOneLeader(besides node: Int) throws {
      try scene.wait { try scene.leaders().count == 1 && scene.leaders().isDisjoint(with: [0, node]) }
    }
    try awaitOneLeader(besides: 0)
    let first = try #require(try scene.leaders().first)
    scene.cluster.crash(first)
    try awaitOneLeader(besides: first)
    try scene.cluster.start(first)
    try scene.wait { try scene.leaders() == [first] }
    for _ in 0..<2 { _ = scene.cluster.join() }
    try scene.cluster.awaitChanges()
    try scene.wait { Set(scene.catalog.tablets.values.flatMap(\.members)).count == 5 }
    try scene.watch.settle()
    #expect(try scene.leaders() == [first])
    scene.cluster.drain(first, true)
    try awaitOneLeader(besides: first)
  }

  @Test("Leaders come together where transactions use their tablets together, and not where each uses one")
  func jointUse() throws {
    let scene = try Scene(
      size: 3, "CREATE TABLE t (k int PRIMARY KEY, v int) SPLIT AT VALUES ((10), (20))",
      "INSERT INTO t VALUES (0, 0), (10, 0), (20, 0)")
    /// All nodes send the same statements for some windows, so no leader follows its clients.
    func leaders(under statements: [String]) throws -> Int {
      let end = scene.cluster.world.nowNanoseconds + 7_000_000_000
      while scene.cluster.world.nowNanoseconds < end {
        for node in scene.cluster.members {
          for sql in statements { _ = try scene.cluster.run(on: node) { try await $0.run(sql, timeout: "60s") } }
        }
        scene.cluster.world.advance(nanoseconds: 30_000_000)
      }
      return try scene.leaders().count
    }
    #expect(try leaders(under: [0, 10, 20].map { "SELECT v FROM t WHERE k = \($0)" }) == 3)
    var counts: [Int] = []
    while counts.last != 1, counts.count < 4 { counts.append(try leaders(under: ["SELECT v FROM t"])) }
    #expect(counts.last == 1, "\(counts)")
  }
}
