import Keys
import Node
import Operations
import Schema
import Simulation
import TestSupport
import Testing
import Values

@Suite("A read of several tablets")
struct SnapshotTests {
  @Test("sees every commit that was answered before, through any node, however the clocks differ", arguments: 1...6)
  func recent(seed: UInt64) throws {
    let cluster = try begin(seed: seed)
    for (node, offset) in zip(cluster.members, [230_000, 0, -230_000] as [Int64]) {
      cluster.world.clock(of: node).wallOffsetMicroseconds = offset
    }
    cluster.world.advance(nanoseconds: 1_000_000_000)
    for round in 0..<18 {
      let (writer, reader) = (round % 3 + 1, (round + 1 + round / 9) % 3 + 1)
      try cluster.run(on: writer) { try await $0.insert(Int64(2 * round)..<Int64(2 * round + 2)) }
      let count = try cluster.run(on: reader) { try await PairTable("t", at: $0).readAll().count }
      #expect(count == 2 * round + 2, "after a commit at node \(writer), read at node \(reader)")
    }
  }

  @Test(
    "is not refused beside writers, at any level, also with a node down", arguments: Seed.numbers(3), [false, true])
  func besideWriters(seed: UInt64, isNodeDown: Bool) throws {
    let cluster = try begin(seed: seed)
    try cluster.run(on: 1) { try await $0.insert(0..<40) }
    if isNodeDown {
      cluster.crash(3, .powerCut)
      cluster.world.advance(nanoseconds: 8_000_000_000)
    }
    try cluster.run(on: 2) { core in
      let writers = (Int64(0)..<4).map { writer in
        core.runtime.loops[0].spawn {
          guard let session = try? await core.openSession(timeout: "4s") else {
            Issue.record("a writer has no session")
            return
          }
          while !Task.isCancelled {
            let key = Int64(core.runtime.random.next() % 10) * 4 + writer
            _ = try? await session.run("UPDATE t SET v = 1 WHERE k = \(key)")
          }
        }
      }
      defer { for writer in writers { writer.cancel() } }
      for round in 0..<30 {
        let isolation: Schema.IsolationLevel = round % 2 == 0 ? .readCommitted : .repeatableRead
        let transaction = core.gateway.beginTransaction(TransactionOptions(isolation: isolation))
        for _ in 0..<3 {
          transaction.beginStatement(reading: nil)
          let pairs = try PairTable("t", at: core)
          let batches = try await transaction.read(
            pairs.tableRead(of: .ranges([pairs.table.wholeRange])), seeing: .snapshot, locking: nil, deadline: nil)
          var count = 0
          while let rows = try await batches.next() { count += rows.count }
          #expect(count == 40)
        }
        try await transaction.commit(deadline: nil)
      }
    }
  }

  @Test("misses no commit while its node's clock is too far behind to believe the others", arguments: 1...4)
  func clockApart(seed: UInt64) throws {
    let cluster = try begin(seed: seed)
    let clock = cluster.world.clock(of: 3)
    clock.wallOffsetMicroseconds = -700_000
    // The hybrid clock stands for so long, and falls behind then.
    cluster.world.advance(nanoseconds: 4_000_000_000)
    try cluster.run(on: 1) { try await $0.insert(0..<6) }
    let count = try cluster.run(on: 3) { core in
      let loop = core.runtime.loops[0]
      let reading = Task(executorPreference: loop) { try await PairTable("t", at: core).readAll().count }
      await loop.sleep(nanoseconds: 1_500_000_000)
      clock.wallOffsetMicroseconds = 0
      return try await reading.value
    }
    #expect(count == 6)
  }

  @Test("waits for no dead nodes that are a minority of each tablet", arguments: 1...2)
  func deadNodes(seed: UInt64) throws {
    let cluster = SimulatedCluster(seed: 2 * seed, size: 5)
    try cluster.startAll()
    let watch = ClusterWatch(cluster)
    try watch.settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE TABLE t (k bigint, v bigint, PRIMARY KEY (k HASH)) SPLIT INTO 3 TABLETS")
    // In these seeds the replicas of a dead node are replaced soon.
    for node in [4, 5] {
      cluster.crash(node, .kill)
      cluster.advance(seconds: 15)
    }
    for (node, offset) in zip(1...3, [-230_000, 230_000, 0] as [Int64]) {
      cluster.world.clock(of: node).wallOffsetMicroseconds = offset
    }
    cluster.advance(seconds: 1)
    for count in 1...6 {
      try OpenSession(on: 2, of: cluster).run("INSERT INTO t VALUES (\(count), 0)")
      let began = cluster.world.nowNanoseconds
      #expect(try session.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM t; COMMIT") == "\(count)")
      #expect(cluster.world.nowNanoseconds - began < 250_000_000)
    }
  }

  private func begin(seed: UInt64) throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: seed)
    // Across regions the leaders give the time of a read outside of transactions.
    if seed > 4 { cluster.regions = [1: "a", 2: "b", 3: "c"] }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    _ = try cluster.run(on: 1) {
      try await $0.gateway.change(.createTable(Pairs.table("t", tablets: 3), ifNotExists: false), deadline: nil)
    }
    return cluster
  }
}

extension NodeCore {
  /// One transaction, of several tablets.
  fileprivate func insert(_ keys: Range<Int64>) async throws {
    _ = try await PairTable("t", at: self).insert(keys.map { [.int8($0), .int8($0)] })
  }
}
