import Node
import Operations
import Schema
import Sessions
import Simulation
import Tablet
import Testing
import Values

/// The connections of a process end with it. The others need not wait until its silence is long enough.
@Suite("When a node is killed")
struct KilledNodeTests {
  private static let second: UInt64 = 1_000_000_000
  private let row = Mutation.insert(rows: [[.int8(1), .int8(1)]], onConflict: .fail)

  private func insertRow(at core: NodeCore) async throws {
    #expect(try await PairTable("t", at: core).insert([[.int8(1), .int8(1)]]) == 1)
  }

  @Test("another one leads its tablets within a second and a half", arguments: 1...8)
  func leader(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed)
    let leader = try cluster.leaderOfTable()
    let killed = cluster.world.nowNanoseconds
    cluster.crash(leader, .kill)
    let client = try #require(cluster.members.first { $0 != leader })
    try cluster.run(on: client) { try await insertRow(at: $0) }
    #expect(cluster.world.nowNanoseconds - killed < Self.second * 3 / 2)
  }

  @Test("it gets the lead back only when it can take it, so no write waits long", arguments: 0..<6)
  func comesBack(pause: Int) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 3)
    let leader = try cluster.leaderOfTable()
    cluster.crash(leader, .kill)
    cluster.world.advance(nanoseconds: 5_000_000_000 + UInt64(pause) * 500_000_000)
    cluster.launch(leader)
    try cluster.run(on: leader % 3 + 1) { core in
      for key in 0..<100 {
        _ = try await core.run("INSERT INTO t VALUES (\(key), 0)", timeout: "700ms")
        await core.runtime.sleep(nanoseconds: 100_000_000)
      }
    }
    #expect(try cluster.leaderOfTable() == leader)
  }

  @Test("rows that its clients' transactions have locked are free within a second and a half", arguments: 1...4)
  func locks(seed: UInt64) throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: seed)
    let leader = try cluster.leaderOfTable()
    let gateway = try #require(cluster.members.first { $0 != leader })
    try cluster.run(on: gateway) { core in
      let table = try PairTable("t", at: core).table
      _ = try await core.gateway.beginTransaction(TransactionOptions()).write(
        TableMutation(table: table.id, schemaVersion: table.version, mutation: row, returning: nil), deadline: nil)
    }
    let killed = cluster.world.nowNanoseconds
    cluster.crash(gateway, .kill)
    try cluster.run(on: leader) { try await insertRow(at: $0) }
    #expect(cluster.world.nowNanoseconds - killed < Self.second * 3 / 2)
  }

  @Test("a transaction that has only locked rows there does not commit")
  func lostLocks() throws {
    let (cluster, _) = try SimulatedCluster.withTable(seed: 1)
    let leader = try cluster.leaderOfTable()
    let session = try cluster.run(on: leader % 3 + 1) { core in
      try await insertRow(at: core)
      let session = try await core.openSession(timeout: "60s")
      _ = try await session.run("SET apus.replay = off; BEGIN; SELECT * FROM t FOR UPDATE")
      return session
    }
    cluster.crash(leader, .kill)
    let error = #expect(throws: SQLError.self) {
      try cluster.run(on: leader % 3 + 1) { _ in try await session.run("COMMIT") }
    }
    #expect(error?.state == .serializationFailure)
  }
}
