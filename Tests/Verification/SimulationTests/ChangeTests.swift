import Catalog
import Changes
import Keys
import Node
import Runtime
import Schema
import SessionState
import Simulation
import Tablet
import TestSupport
import Testing
import Transactions
import Values

@Suite("Streams of changes in simulation")
struct ChangeTests {
  @Test("the changes lead from one state of the tables to the next, beside splits, moves and crashes")
  func underFaults() async throws {
    let reports = try await onAllCores([WorkloadKind.bank, .unique, .alter, .load, .purge]) { workload in
      var settings = SimulationRun.Settings(workload: workload)
      (settings.readsChanges, settings.nodes) = (true, 4)
      settings.families = [.split, .merge, .drain, .handOver, .crash]
      return try SimulationRun.run(seed: 1, settings: settings)
    }
    #expect(reports.hits("changes are compared with a table") >= 4)
    #expect(reports.hits("changes are compared at a commit") >= 4)
  }

  @Test("a stream has each step, also where a row moves to another tablet")
  func steps() throws {
    let slot = try Slot(after: "CREATE TABLE t (k int, PRIMARY KEY (k ASC)) SPLIT AT VALUES ((5))")
    try slot.run(
      "INSERT INTO t VALUES (9); INSERT INTO t VALUES (2); UPDATE t SET k = 1 WHERE k = 9; DELETE FROM t WHERE k = 2")
    try slot.run("UPDATE t SET k = k")
    #expect(try slot.changes() == ["insert 9", "insert 2", "update 9 to 1", "delete 2", "update 1 to 1"])
  }

  @Test("a stream empties a referenced table only together with those that refer to it")
  func referencedLoad() throws {
    let slot = try Slot(
      after: """
        CREATE TABLE p (k int PRIMARY KEY); CREATE TABLE c (k int REFERENCES p); CREATE TABLE other (k int);
        INSERT INTO other VALUES (1)
        """)
    let load = "LOCK p; COMMENT ON TABLE p IS 'locked'; INSERT INTO p SELECT generate_series(1, 20)"
    try slot.run("BEGIN; \(load); TRUNCATE p, c; TRUNCATE other; COMMIT")
    try slot.run("INSERT INTO other VALUES (2)")
    try slot.run("BEGIN; \(load); TRUNCATE other; COMMIT")
    #expect(slot.hasIngested)
    #expect(
      try slot.changes().filter { $0.hasPrefix("truncate") } == ["truncate p c", "truncate other", "truncate other"])
  }

  @Test("a stream has no TRUNCATE for the partitions that a load finds empty")
  func partitionedLoad() throws {
    let slot = try Slot(
      after: """
        CREATE TABLE p (k int PRIMARY KEY) PARTITION BY RANGE (k); CREATE SCHEMA hidden;
        CREATE TABLE low PARTITION OF p FOR VALUES FROM (-9) TO (0); CREATE TABLE hidden.high PARTITION OF p DEFAULT
        """)
    try slot.run("INSERT INTO p SELECT generate_series(1, 20)")
    try slot.run("INSERT INTO p VALUES (-1)")
    #expect(slot.hasIngested)
    #expect(try slot.changes() == ["insert -1"])
  }

  @Test("a rule that comes right after a slot takes no history from it, and bars the nodes that it forbids")
  func placement() throws {
    let slot = try Slot(nodes: 4, after: "CREATE TABLE t (k int PRIMARY KEY)")
    let blocks = (1...3).map { #"{"cloud": "sim", "region": "r", "zone": "z\#($0)", "min_num_replicas": 1}"# }
    let rule = #"{"num_replicas": 3, "placement_blocks": [\#(blocks.joined(separator: ", "))]}"#
    try slot.run("INSERT INTO t VALUES (1)")
    try slot.run("CREATE TABLESPACE near WITH (replica_placement = '\(rule)')")
    try slot.run("ALTER TABLE t SET TABLESPACE near", thenWait: 20)
    #expect(try slot.changes(on: 1) == ["insert 1"])
    #expect(try slot.changes(on: 4) == [#"the changes of table "t" may not pass through node 4"#])
  }

  @Test("a distributed table leaves its history on forbidden nodes as long as a slot needs it", arguments: [1, 2])
  func formerMember(memberCount: Int) throws {
    let members = (1...memberCount).map {
      "CREATE TABLE t\($0) (k int PRIMARY KEY); SELECT create_distributed_table('t\($0)', 'k', shard_count => 1)"
    }
    let slot = try Slot(after: members.joined(separator: "; "))
    let block = #"{"cloud": "sim", "region": "r", "zone": "z1", "min_num_replicas": 1}"#
    let rule = #"{"num_replicas": 1, "placement_blocks": [\#(block)]}"#
    try slot.run("INSERT INTO t1 VALUES (1)")
    try slot.run("CREATE TABLESPACE near WITH (replica_placement = '\(rule)')")
    try slot.run("ALTER TABLE t1 SET TABLESPACE near", thenWait: 20)
    try slot.run("INSERT INTO t1 VALUES (2)")
    #expect(try slot.changes() == ["insert 1", "insert 2"])
    #expect(try slot.hasMisplacedRows())
    try slot.drop(thenWait: 20)
    #expect(try !slot.hasMisplacedRows())
  }

  @Test("a move to another group streams nothing but the later writes of its transaction")
  func movedMember() throws {
    let members = ["a", "b"].map {
      "CREATE TABLE \($0) (k int PRIMARY KEY); SELECT create_distributed_table('\($0)', 'k', shard_count => 1)"
    }
    let slot = try Slot(after: members.joined(separator: "; "))
    try slot.run("INSERT INTO a VALUES (1)")
    try slot.run("SELECT update_distributed_table_colocation('a', colocate_with => 'none')")
    try slot.run("SELECT update_distributed_table_colocation('a', colocate_with => 'b'); INSERT INTO a VALUES (2)")
    #expect(try slot.changes() == ["insert 1", "insert 2"])
  }

  @Test("a table that has outlived its first tablespace keeps its rows for a slot when it is emptied")
  func droppedTablespace() throws {
    let slot = try Slot(after: "CREATE TABLESPACE first WITH (survive = 'zone')")
    try slot.run("CREATE TABLE t (k int PRIMARY KEY) TABLESPACE first")
    try slot.run("ALTER TABLE t SET TABLESPACE pg_default", thenWait: 10)
    try slot.run("DROP TABLESPACE first")
    try slot.run("INSERT INTO t VALUES (1)")
    try slot.run("TRUNCATE t", thenWait: 5)
    #expect(try slot.changes() == ["insert 1", "truncate t"])
  }

  @Test("a slot keeps the rows of a dropped tablespace, and no longer", arguments: ["", "SPLIT AT VALUES ((5))"])
  func keptBeyondTablespace(split: String) throws {
    let slot = try Slot(after: "CREATE TABLESPACE first WITH (survive = 'zone')")
    try slot.run("CREATE TABLE t (k int PRIMARY KEY) TABLESPACE first \(split); INSERT INTO t VALUES (1)")
    try slot.run("DROP TABLE t")
    try slot.run("DROP TABLESPACE first", thenWait: 10)
    #expect(try slot.changes() == ["insert 1"])
    #expect(try slot.hasDroppedTablets())
    try slot.drop(thenWait: 20)
    #expect(try !slot.hasDroppedTablets())
  }

  @Test("a stricter rule waits for a slot before it erases the catalog's history and an emptied table")
  func keptBeyondRule() throws {
    let slot = try Slot(after: "CREATE TABLE t (k int PRIMARY KEY)")
    for sql in ["INSERT INTO t VALUES (1)", "TRUNCATE t", "CREATE TABLESPACE near WITH \(Self.firstZone)"] {
      try slot.run(sql)
    }
    try slot.run("ALTER TABLE t SET TABLESPACE near", thenWait: 140)
    #expect(try slot.changes() == ["insert 1", "truncate t"])
    try slot.drop(thenWait: 10)
    #expect(try !slot.hasMisplacedRows())
  }

  @Test("a late slot loses history only when a disk runs short", arguments: [false, true])
  func lateSlot(isShort: Bool) throws {
    let slot = try Slot(nodes: 1, after: "CREATE TABLE t (k int PRIMARY KEY)") {
      $0.historyMicroseconds = 2_000_000
      $0.historyHoldMicroseconds = 5_000_000
    }
    if isShort { slot.cluster.world.disk(of: 1).quotaBytes = 1 << 30 }
    try slot.run("INSERT INTO t VALUES (1)")
    try slot.run("DROP TABLE t", thenWait: 30)
    #expect(try slot.changes() == [isShort ? SQLError.snapshotTooOld.message : "insert 1"])
  }

  @Test(
    "statistics of confined tables that come one after the other, as those of a branch do, leave the catalog its history"
  )
  func keptBeyondStatistics() throws {
    let tables = (1...12).map { "t\($0)" }
    let slot = try Slot(nodes: 1, after: "ALTER TABLESPACE pg_default SET \(Self.firstZone)")
    for table in tables {
      try slot.run(
        "CREATE TABLE \(table) (k int) PARTITION BY LIST (k); CREATE TABLE \(table)_all PARTITION OF \(table) DEFAULT")
    }
    try slot.drop(thenWait: 15)
    let before = try slot.cluster.run(on: 1) { try await $0.gateway.timeForBackup() }
    for table in tables {
      try slot.run("ANALYZE \(table)")
      slot.cluster.world.advance(nanoseconds: 300_000_000)
    }
    slot.cluster.advance(seconds: 10)
    try slot.cluster.run(on: 1) { core in
      var ranges = [CatalogRecord.definitions]
      _ = try await core.gateway.export(firstOf: &ranges, since: nil, at: before)
    }
  }

  private static let firstZone =
    #"(replica_placement = '{"num_replicas": 1, "placement_blocks": [{"cloud": "sim", "region": "r", "zone": "z1", "min_num_replicas": 1}]}')"#

  @Test("a new column is not the dropped one of its name, also where the table is rewritten")
  func namesake() throws {
    let slot = try Slot(after: "CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 8)")
    try slot.run("ALTER TABLE t DROP v; ALTER TABLE t ADD v int; UPDATE t SET v = 8; ALTER TABLE t ALTER k TYPE bigint")
    try slot.run("ALTER TABLE t ALTER v TYPE bigint USING NULL")
    #expect(try slot.changes() == ["update 1 null to 1 8", "update 1 8 to 1 null"])
  }

  @Test("a stream ends before a conversion of values that name rows and do not fit the new type")
  func misfit() throws {
    let slot = try Slot(after: "CREATE TABLE t (k text PRIMARY KEY)")
    try slot.run("INSERT INTO t VALUES ('abc')")
    try slot.run("ALTER TABLE t ALTER k TYPE int USING length(k)")
    #expect(try slot.changes() == ["insert abc", #"cannot send the conversion of column "k" of table "t""#])
  }
}

/// A cluster with a slot that never moves.
private struct Slot {
  let cluster: SimulatedCluster
  private let start: StreamPosition

  init(nodes: Int = 3, after setup: String, tuning: @escaping (inout TabletSettings) -> Void = { _ in }) throws {
    cluster = SimulatedCluster(seed: 1, size: nodes)
    cluster.tuneTablets = tuning
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    start = try cluster.run(on: 1) { core in
      _ = try await core.run(setup, timeout: "60s")
      let start = StreamPosition(after: try await core.gateway.timeForBackup())
      _ = try await core.gateway.change(.slot(from: nil, to: Self.record(at: start)), deadline: nil)
      return start
    }
  }

  private static func record(at start: StreamPosition) -> ReplicationSlot {
    ReplicationSlot(name: "s", plugin: "wal2json", database: nil, isTemporary: false, confirmed: start)
  }

  func drop(thenWait seconds: UInt64) throws {
    let record = Self.record(at: start)
    _ = try cluster.run(on: 1) { try await $0.gateway.change(.slot(from: record, to: nil), deadline: nil) }
    cluster.advance(seconds: seconds)
  }

  var hasIngested: Bool { cluster.world.faults.probeCount("a run is ingested as a file") > 0 }

  func hasDroppedTablets() throws -> Bool {
    let catalog = try cluster.run(on: 1) { $0.catalog.current }
    return !catalog.tablets.values.allSatisfy(catalog.isCurrent)
  }

  func hasMisplacedRows() throws -> Bool { try cluster.run(on: 1) { !$0.catalog.current.misplacedRetired.isEmpty } }

  func run(_ sql: String, thenWait seconds: UInt64 = 0) throws {
    _ = try cluster.run(on: 1) { try await $0.run(sql, timeout: "60s") }
    cluster.world.advance(nanoseconds: seconds * 1_000_000_000)
  }

  /// All so far, and the message of an error that ends them.
  func changes(on node: Int = 1) throws -> [String] {
    try cluster.run(on: node) { [start] core in
      let order = ChangeStream.Order(
        database: nil, selection: .tables(.all) { $0.schema == "public" },
        facts: SessionFacts(ofNodeIn: "apus"))
      let stream = ChangeStream(order, from: start, through: core.gateway, on: core.configuration.node)
      let end = try await core.gateway.timeForBackup()
      var lines: [String] = []
      do throws(SQLError) {
        while stream.time < end {
          try await stream.advance(towards: end) { event in
            if case .change(let change, _, _) = event { lines.append(Self.text(of: change)) }
            return true
          }
        }
      } catch { lines.append(error.message) }
      return lines
    }
  }

  private static func text(of change: Change) -> String {
    func text(_ row: Row, _ table: ChangedTable) -> String {
      table.columns.map { row[$0.position].isNull ? "null" : TextFormat.text(row[$0.position], as: $0.type) }
        .joined(separator: " ")
    }
    return switch change {
    case .insert(let table, let row): "insert \(text(row, table))"
    case .update(let table, let old, let new): "update \(text(old, table)) to \(text(new, table))"
    case .delete(let table, let row): "delete \(text(row, table))"
    case .truncate(let tables): "truncate \(tables.map(\.name).joined(separator: " "))"
    case .message(let message): message.prefix
    }
  }
}
