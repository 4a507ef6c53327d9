import Node
import Operations
import Runtime
import Schema
import Simulation
import Testing
import Values

@Suite("A change of a table that takes several steps")
struct UnfinishedTests {
  @Test("leaves no index behind when its node stops", arguments: 1...3)
  func index(builder: Int) throws {
    let (cluster, other) = try begin(builder)
    start("CREATE UNIQUE INDEX t_v ON t (v)", on: builder, cluster)
    #expect(
      cluster.world.run(until: { Self.table("t", other)?.indexes.isEmpty == false }, limitNanoseconds: Self.limit))
    #expect(Self.table("t", other)?.indexes[0].state != .ready)
    cluster.crash(builder)
    #expect(cluster.world.run(until: { Self.table("t", other)?.indexes.isEmpty == true }, limitNanoseconds: Self.limit))
    // The name is free, and the new index guards what it should.
    let survivor = Self.survivor(of: builder)
    _ = try cluster.run(on: survivor) { try await $0.run("CREATE UNIQUE INDEX t_v ON t (v)", timeout: "20s") }
    let error = try cluster.run(on: survivor) { core in
      do {
        _ = try await core.run("INSERT INTO t VALUES (1000, 7)", timeout: "20s")
        return SQLError?.none
      } catch let error as SQLError {
        return error
      }
    }
    #expect(error?.state == .uniqueViolation)
  }

  @Test("lets writers in again when the node that rewrites the table stops")
  func rewrite() throws {
    let (cluster, other) = try begin(3)
    _ = try cluster.run(on: 1) { core in
      _ = try await core.run("CREATE TABLE bare (v int8)", timeout: "20s")
      _ = try await core.run("INSERT INTO bare SELECT g FROM generate_series(1, 200) g", timeout: "20s")
    }
    start("ALTER TABLE bare ADD PRIMARY KEY (v)", on: 3, cluster)
    let isChanging = { Self.table("bare", other).map { other.gateway.catalog.pending[$0.id] != nil } }
    #expect(cluster.world.run(until: { isChanging() == true }, limitNanoseconds: Self.limit))
    cluster.crash(3)
    #expect(cluster.world.run(until: { isChanging() == false }, limitNanoseconds: Self.limit))
    _ = try cluster.run(on: 1) { try await $0.run("INSERT INTO bare VALUES (1000)", timeout: "20s") }
  }

  @Test("goes on for as long as it takes while its node runs")
  func timeout() throws {
    let (cluster, _) = try begin(3)
    // The lock would go with the table's leader.
    let leader = try cluster.leaderOfTable()
    let other = try #require(cluster.registry.core(of: leader))
    // The build goes on row by row, and has to wait for this one.
    cluster.world.faults.set("a gateway dies before it sends a run", probability: 0.999)
    let holder = try cluster.run(on: 3) { core in
      let transaction = core.gateway.beginTransaction(TransactionOptions())
      let pairs = try PairTable("t", at: core)
      let rows = try await transaction.read(
        pairs.tableRead(of: pairs.selection(7)), seeing: .snapshot,
        locking: RowLocking(strength: .update, policy: .wait), deadline: nil)
      #expect(try await rows.next()?.count == 1)
      return transaction
    }
    start("CREATE INDEX t_v ON t (v)", on: 3, cluster)
    cluster.world.advance(nanoseconds: 20_000_000_000)
    if let third = cluster.members.first(where: { $0 != leader && $0 != 3 }) { cluster.crash(third) }
    cluster.world.advance(nanoseconds: 20_000_000_000)
    #expect(Self.table("t", other)?.indexes.map(\.state) == [.writeOnly])
    try cluster.run(on: 3) { _ in await holder.rollback() }
    let isReady = { Self.table("t", other)?.indexes.first?.state == .ready }
    #expect(cluster.world.run(until: isReady, limitNanoseconds: Self.limit))
  }

  /// The links are so slow that the catalog's leader gives the transaction up. Its node asks for the next step before it has heard
  /// of that, and the table that it made itself is gone: the client has to hear that nothing was changed, not that there is no table.
  @Test("says that its transaction was lost where the catalog's leader has given it up")
  func givenUp() throws {
    var settings = SimulationRun.Settings(workload: .shape)
    settings.families = [.slowLink]
    #expect(try SimulationRun.run(seed: 9, settings: settings).operations > 0)
  }

  private static let limit: UInt64 = 60_000_000_000

  /// A cluster with rows in `t`, and a node that will not be stopped.
  private func begin(_ builder: Int) throws -> (SimulatedCluster, NodeCore) {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 21)
    _ = try cluster.run(on: 1) {
      try await $0.run("INSERT INTO t SELECT g, g FROM generate_series(1, 200) g", timeout: "20s")
    }
    return (cluster, try #require(cluster.registry.core(of: Self.survivor(of: builder))))
  }

  private static func survivor(of builder: Int) -> Int { builder % 3 + 1 }

  private func start(_ sql: String, on node: Int, _ cluster: SimulatedCluster) {
    guard let core = cluster.registry.core(of: node) else { return }
    core.runtime.loops[0].spawn { _ = try? await core.run(sql, timeout: "0") }
  }

  private static func table(_ name: String, _ core: NodeCore) -> TableDescriptor? {
    core.gateway.catalog.relation(schema: "public", name: name)
  }
}
