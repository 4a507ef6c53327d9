import Keys
import Runtime
import Simulation
import Tablet
import Testing
import Values

@Suite("A query at its tablet's leader")
struct LeaderQueryTests {
  /// Every writer keeps `a.v` and `b.v` of all rows equal, so each query counts one value.
  private static let queries = [
    "SELECT count(DISTINCT a.v + b.v) + max(a.v - b.v) FROM a JOIN b ON b.owner = a.k WHERE a.k IN (2, 19)",
    "SELECT count(*) FROM a WHERE k = 18 AND EXISTS (SELECT FROM b WHERE owner = a.k AND v = a.v)",
    "SELECT count(DISTINCT v) FROM (SELECT v FROM a WHERE k = 1 UNION ALL SELECT v FROM b WHERE owner = 20) u",
    """
    WITH RECURSIVE t AS (SELECT k, v FROM a WHERE k = 1 UNION ALL SELECT a.k, a.v FROM t JOIN a ON a.k = t.k + 9)
    SELECT count(DISTINCT v) * count(*) / 3 FROM t
    """,
  ]

  @Test("costs one round trip from another node, also in a transaction")
  func oneRoundTrip() throws {
    let cluster = try begin(seed: 1)
    let sessions = try cluster.members.map { try OpenSession(on: $0, of: cluster) }
    let oneWay: UInt64 = 10_000_000
    for from in cluster.members {
      for to in cluster.members where to != from {
        cluster.world.network.setLatency(from: from, to: to, oneWay...oneWay)
      }
    }
    func now() throws -> UInt64 { try cluster.run(on: 1) { $0.runtime.clock.monotonicNanoseconds() } }
    var times: [UInt64] = []
    for session in sessions {
      // The first query finds the leader.
      try session.run(Self.queries[0])
      for sql in Self.queries + ["BEGIN; \(Self.queries[0]); COMMIT"] {
        // A read may have to wait for the leader's horizon, and so for a disk.
        let runs = try (0..<3).map { _ in
          let start = try now()
          #expect(try session.run(sql) == "1", "\(sql)")
          return (try now() - start) / (2 * oneWay)
        }
        times.append(runs.sorted()[0])
      }
    }
    #expect(times.sorted() == [0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1])
  }

  @Test("sees one snapshot while its tablet splits and its leader is lost", arguments: 1...3)
  func oneSnapshot(seed: UInt64) throws {
    let cluster = try begin(seed: seed)
    let (reader, other) = (Int(seed), Int(seed % 3 + 1))
    let writer = try cluster.run(on: reader) { core in
      core.runtime.loops[0].spawn {
        while !Task.isCancelled {
          _ = try? await core.run("UPDATE a SET v = v + 1; UPDATE b SET v = v + 1", timeout: "20s")
          await core.runtime.loops[0].sleep(nanoseconds: 100_000_000)
        }
      }
    }
    defer { writer.cancel() }
    let session = try OpenSession(on: reader, of: cluster)
    func read() throws {
      for _ in 0..<10 {
        for sql in Self.queries { #expect(try session.run(sql) == "1", "SEED=\(seed): \(sql)") }
        cluster.world.advance(nanoseconds: 31_000_000)
      }
    }
    try read()
    // With one of the seeds this node leads.
    let lost = cluster.members.first { $0 != reader && $0 != other } ?? other
    cluster.world.network.partition([[reader, other], [lost]])
    try read()
    cluster.world.network.heal()
    let split = try OpenSession(on: other, of: cluster).start("ALTER TABLE a SPLIT AT VALUES ((10))")
    try read()
    _ = try split()
    try read()
  }

  @Test("reads several tablets of a node in one call, with the last write of each", arguments: [1, 3])
  func severalTablets(loops: Int) throws {
    let cluster = try begin(seed: 1, size: 1, loops: loops)
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("ALTER TABLE a SPLIT AT VALUES ((10))")
    try session.run("ALTER TABLE b SPLIT AT VALUES ((20))")
    let sql = "SELECT sum(a.v + b.v) FROM a JOIN b ON b.owner = a.k WHERE a.k IN (2, 19)"
    for round in 1...20 {
      // The tablets of `a` are idle, so their safe times lag.
      try session.run("UPDATE b SET v = \(round) WHERE k = 38")
      #expect(try session.run(sql) == "\(round)")
      #expect(try session.run("BEGIN; UPDATE b SET v = 100 WHERE k = 1; \(sql)") == "\(round + 100)")
      try session.run("ROLLBACK")
    }
    let probe = cluster.world.faults.probeCounts.first { $0.name == "a query reads several tablets of a node" }
    #expect(probe?.count ?? 0 >= 10)
  }

  @Test("runs at the gateway with one snapshot where its node stops, beside a writer")
  func continued() throws {
    let cluster = try begin(seed: 1)
    cluster.world.faults.set("stop a query at its node", probability: 0.25)
    let write =
      "UPDATE a SET v = v + 1 WHERE k IN (1, 2, 10, 18, 19); UPDATE b SET v = v + 1 WHERE owner IN (2, 18, 19, 20)"
    for reader in cluster.members {
      let (session, writer) = (
        try OpenSession(on: reader, of: cluster), try OpenSession(on: reader % 3 + 1, of: cluster)
      )
      // The reader is far away, so a commit fits between the leader's run and the snapshot.
      for from in cluster.members {
        for to in cluster.members where to != from {
          let oneWay: UInt64 = from == reader || to == reader ? 80_000_000 : 200_000
          cluster.world.network.setLatency(from: from, to: to, oneWay...oneWay)
        }
      }
      for round in 0..<4 {
        for sql in Self.queries {
          let text = round % 2 == 0 ? sql : "BEGIN; \(sql); COMMIT"
          let read = try session.start(text)
          cluster.world.advance(nanoseconds: 90_000_000)
          // A leader that is far away may be replaced meanwhile.
          _ = try? writer.run(write)
          #expect(try read() == "1", "\(text)")
        }
      }
    }
  }

  @Test("lets a serializable transaction fail whose rows another one has changed")
  func serializable() throws {
    let cluster = try begin(seed: 1)
    for node in cluster.members {
      let (first, second) = (try OpenSession(on: node, of: cluster), try OpenSession(on: node % 3 + 1, of: cluster))
      try first.run("BEGIN ISOLATION LEVEL SERIALIZABLE")
      try first.run("SELECT count(*) FROM a JOIN b ON b.owner = a.k WHERE a.k = 2")
      try second.run("INSERT INTO b VALUES (\(100 + node), 2, 0)")
      try first.run("UPDATE a SET v = 0 WHERE k = 9")
      #expect(#expect(throws: SQLError.self) { try first.run("COMMIT") }?.state == .serializationFailure)
    }
  }

  private func begin(seed: UInt64, size: Int = 3, loops: Int = 1) throws -> SimulatedCluster {
    let cluster = SimulatedCluster(seed: seed, size: size)
    cluster.loops = { _ in loops }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    for node in cluster.members { _ = try OpenSession(on: node, of: cluster) }
    let session = try OpenSession(on: 1, of: cluster)
    for sql in [
      "CREATE TABLE a (k int PRIMARY KEY, v bigint)", "CREATE TABLE b (k int PRIMARY KEY, owner int, v bigint)",
      "CREATE INDEX ON b (owner)", "INSERT INTO a SELECT g, 0 FROM generate_series(1, 20) g",
      "INSERT INTO b SELECT g, g % 20 + 1, 0 FROM generate_series(1, 40) g",
    ] { try session.run(sql) }
    return cluster
  }
}
