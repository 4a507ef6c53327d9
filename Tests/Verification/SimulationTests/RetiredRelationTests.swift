import Expressions
import Keys
import Node
import Operations
import Schema
import Sessions
import Simulation
import Storage
import Tablet
import Testing
import Values

@Suite("Relations that were dropped or emptied")
struct RetiredRelationTests {
  @Test("stay for snapshots from before, and leave the store that they share when no reader can ask for them any more")
  func retired() throws {
    let cluster = SimulatedCluster(seed: 7)
    cluster.tuneTablets = { tablets in
      tablets.historyMicroseconds = 3_000_000
      tablets.garbageBytesMin = 1
      tablets.dropTicks = 5
    }
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    let transaction = try cluster.run(on: 1) { core in
      for table in ["kept", "dropped", "emptied"] {
        _ = try await core.run("CREATE TABLE \(table) (k bigint PRIMARY KEY, v bigint UNIQUE)", timeout: "9s")
        _ = try await core.run("INSERT INTO \(table) VALUES (1, 1), (2, 2), (3, 3)", timeout: "9s")
      }
      let transaction = core.gateway.beginTransaction(TransactionOptions(isolation: .repeatableRead))
      try await transaction.takeSnapshot(for: .transaction)
      return transaction
    }
    try cluster.run(on: 2) { core in
      _ = try await core.run("DROP TABLE dropped", timeout: "9s")
      _ = try await core.run("TRUNCATE emptied", timeout: "9s")
      _ = try await core.run("CREATE TABLE dropped (other text)", timeout: "9s")
      _ = try await core.run("INSERT INTO emptied VALUES (4, 4)", timeout: "9s")
    }
    try cluster.run(on: 1) { core in
      for table in ["kept", "dropped", "emptied"] { #expect(try await Self.count(table, transaction) == 3) }
      try await transaction.commit(deadline: nil)
      let later = core.gateway.beginTransaction(TransactionOptions(isolation: .repeatableRead))
      try await later.takeSnapshot(for: .transaction)
      #expect(try await Self.count("kept", later) == 3)
      #expect(try await Self.count("dropped", later) == 0)
      #expect(try await Self.count("emptied", later) == 1)
      await later.rollback()
    }

    cluster.world.advance(nanoseconds: 20_000_000_000)
    try watch.settle()
    try watch.checkStores()
    for node in cluster.members {
      let (versions, catalog) = try cluster.run(on: node) { core in
        let tablet = try PairTable("kept", at: core).tablets[0]
        return (try await core.tablets.host(of: tablet).versions(of: tablet), core.catalog.current)
      }
      let relations = versions.compactMap {
        VersionedKey.split($0.key).flatMap { catalog.relation(of: $0.document)?.name }
      }
      #expect(relations.count == versions.count, "node \(node) has rows of relations that are gone")
      #expect(relations.count { $0 == "kept" } == 3 && relations.count { $0 == "emptied" } == 1)
    }
  }

  @Test(
    "keep tablets of their own while a snapshot from before is open",
    arguments: ["TRUNCATE s", "DROP TABLE s", "BEGIN; TRUNCATE s; COMMIT"])
  func ownTablets(change: String) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 9) { $0.historyMicroseconds = 3_000_000 }
    let (transaction, tablets) = try cluster.run(on: 2) { core in
      for sql in [
        "CREATE TABLE s (k bigint PRIMARY KEY, v bigint) SPLIT INTO 2 TABLETS", "INSERT INTO s VALUES (1), (2), (3)",
      ] {
        _ = try await core.run(sql, timeout: "9s")
      }
      let transaction = core.gateway.beginTransaction(TransactionOptions(isolation: .repeatableRead))
      try await transaction.takeSnapshot(for: .transaction)
      let tablets = try PairTable("s", at: core).tablets
      _ = try await core.run(change, timeout: "9s")
      return (transaction, tablets)
    }
    cluster.world.advance(nanoseconds: 20_000_000_000)
    #expect(try cluster.run(on: 2) { _ in try await Self.count("s", transaction) } == 3)
    try cluster.run(on: 2) { _ in await transaction.rollback() }
    cluster.world.advance(nanoseconds: 20_000_000_000)
    let catalog = try cluster.run(on: 2) { $0.catalog.current }
    #expect(catalog.retired.isEmpty && tablets.allSatisfy { catalog.tablets[$0] == nil })
  }

  @Test(
    "keep their partitions; a snapshot that would miss one is refused",
    arguments: [
      ("DROP TABLE p", true), ("DROP TABLE p, p1", true), ("TRUNCATE p; COMMIT; DROP TABLE p1", true),
      ("DROP TABLE p1", false),
      ("ALTER TABLE p DETACH PARTITION p1", false),
    ])
  func partitions(change: String, keepsRows: Bool) throws {
    try SimulatedCluster.withTable(seed: 10).0.run(on: 1) { core in
      let (reader, other) = (try await core.openSession(timeout: "9s"), try await core.openSession(timeout: "9s"))
      for sql in [
        "CREATE TABLE p (k int PRIMARY KEY, v int) PARTITION BY LIST (k)",
        "CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1)",
        "CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2)", "CREATE INDEX ON p (v)",
        "INSERT INTO p VALUES (1, 7), (2, 7)",
      ] { _ = try await other.run(sql) }
      _ = try await reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s; SELECT FROM p; ROLLBACK TO s")
      _ = try await other.run(change)
      for (condition, count) in [("true", 2), ("k = 1", 1), ("v = 7", 2)] {
        do throws(SQLError) {
          let rows = try await reader.run("SELECT FROM p WHERE \(condition)")
          #expect(rows.count == count, "\(condition)")
        } catch {
          #expect(!keepsRows && error.state == .serializationFailure, "\(condition): \(error)")
          _ = try await reader.run("ROLLBACK TO s")
        }
      }
    }
  }

  @Test("are not replaced under a snapshot by another table of their name")
  func sameName() throws {
    try SimulatedCluster.withTable(seed: 11).0.run(on: 1) { core in
      let reader = try await core.openSession(timeout: "9s")
      _ = try await reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SAVEPOINT s; SELECT FROM t; ROLLBACK TO s")
      for sql in ["ALTER TABLE t RENAME TO old", "CREATE TABLE t (k int)"] {
        _ = try await core.run(sql, timeout: "9s")
      }
      let error = await #expect(throws: SQLError.self) { try await reader.run("SELECT FROM t") }
      #expect(error?.state == .serializationFailure)
    }
  }

  @Test("do not lose their rows under a snapshot that was taken while they were emptied")
  func emptiedMeanwhile() throws {
    let cluster = SimulatedCluster(seed: 8)
    let watch = ClusterWatch(cluster)
    try cluster.startAll()
    try watch.settle()
    _ = try cluster.run(on: 1) { try await $0.run("CREATE TABLE t (k bigint PRIMARY KEY)", timeout: "9s") }
    for delay in UInt64(0)..<60 {
      let other = try #require(cluster.registry.core(of: 2))
      let counts = try cluster.run(on: 1) { core -> [Int] in
        _ = try await core.run("INSERT INTO t VALUES (1)", timeout: "9s")
        let truncation = Task(executorPreference: other.runtime.loops[0]) {
          _ = try await other.run("TRUNCATE t", timeout: "9s")
        }
        await core.runtime.loops[0].sleep(nanoseconds: delay * 100_000)
        let transaction = core.gateway.beginTransaction(TransactionOptions(isolation: .repeatableRead))
        try await transaction.takeSnapshot(for: .transaction)
        var counts = [try? await Self.count("t", transaction)]
        try await truncation.value
        counts.append(try? await Self.count("t", transaction))
        await transaction.rollback()
        return counts.compactMap(\.self)
      }
      // To be told to run again is all right.
      #expect(Set(counts).count < 2, "\(delay): \(counts)")
    }
  }

  private static func count(_ name: String, _ transaction: any Transaction) async throws -> Int {
    let table = try #require(transaction.catalog.table(schema: "public", name: name))
    let rows = try await transaction.read(
      TableRead(
        table: table.id, schemaVersion: table.version, selection: .ranges([table.wholeRange]),
        pipeline: RowPipeline(filter: nil, output: .rows(projection: [], limit: nil)), isOrdered: false),
      seeing: .snapshot, locking: nil, deadline: nil)
    var count = 0
    while let batch = try await rows.next() { count += batch.count }
    return count
  }
}
