import Simulation
import Synchronization
import Testing
import Traces
import Transport

@Suite("Traces of a simulated cluster")
struct TraceTests {
  /// Runs the same transactions through each node.
  /// - Parameter sampleRate: nil for nodes without a tracer.
  private func run(sampleRate: Double?) throws -> (spans: [SpanRecord], eventHash: UInt64) {
    let (cluster, queue) = (SimulatedCluster(seed: 3), SpanQueue())
    let drawn = Atomic<UInt64>(0)
    // These draws leave the world's own alone, so runs with and without a tracer can be compared.
    let random: @Sendable () -> UInt64 = { drawn.add(1, ordering: .relaxed).newValue &* 0x9e37_79b9_7f4a_7c15 }
    var tracers: [Int: Tracer] = [:]
    for node in cluster.members {
      let clock = cluster.world.clock(of: node)
      tracers[node] = sampleRate.map {
        Tracer(sampleRate: $0, queue: queue, clock: { clock.monotonicNanoseconds() }, random: random)
      }
      cluster.tracing[node] = tracers[node].map { CallTracing($0) { "\($0)" } }
    }
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    try OpenSession(on: 1, of: cluster).run("CREATE TABLE t (k int PRIMARY KEY, v bigint) SPLIT AT VALUES ((10))")
    for node in cluster.members {
      let session = try OpenSession(on: node, of: cluster, tracer: tracers[node])
      for sql in [
        "INSERT INTO t VALUES (\(node), 0), (1\(node), 0)", "SELECT v FROM t WHERE k = \(node)", "BEGIN",
        "UPDATE t SET v = 1 WHERE k = \(node)", "UPDATE t SET v = 2 WHERE k = 1\(node)", "SELECT count(*) FROM t",
        "COMMIT AND CHAIN", "SELECT 1::bigint", "ROLLBACK",
      ] { try session.run(sql) }
    }
    cluster.advance(seconds: 1)
    return (queue.take(.max), cluster.world.eventHash)
  }

  private func servedRequests(among spans: [SpanRecord]) -> Int {
    spans.count { $0.kind == .server && $0.name.hasPrefix("apus.Node/") }
  }

  @Test("form whole trees, and a seed repeats them")
  func repeatable() throws {
    let (first, second) = (try run(sampleRate: 1), try run(sampleRate: 1))
    #expect(first.eventHash == second.eventHash && "\(first.spans)" == "\(second.spans)")
    let ids = Set(first.spans.map(\.context.span))
    #expect(first.spans.allSatisfy { $0.parent.map(ids.contains) ?? true })
    let roots = first.spans.filter { $0.parent == nil }.map(\.name)
    #expect(roots == Array(repeatElement(["INSERT t", "SELECT t", "transaction", "transaction"], count: 3).joined()))
    #expect(servedRequests(among: first.spans) > 0)
  }

  @Test("show that a function's statement is bound again after a change of its own table, and of no other")
  func plansOfFunctions() throws {
    let cluster = SimulatedCluster(seed: 3, size: 1)
    let queue = SpanQueue()
    let clock = cluster.world.clock(of: 1)
    let drawn = Atomic<UInt64>(0)
    let tracer = Tracer(
      sampleRate: 1, queue: queue, clock: { clock.monotonicNanoseconds() },
      random: { drawn.add(1, ordering: .relaxed).newValue &* 0x9e37_79b9_7f4a_7c15 })
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let definer = try OpenSession(on: 1, of: cluster)
    try definer.run(
      """
      CREATE TABLE t (k int PRIMARY KEY, v bigint);
      CREATE FUNCTION bump() RETURNS bigint LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN
        UPDATE t SET v = v + 1; SELECT count(*) AS n INTO r FROM t; RETURN r.n + 1; END $$
      """)
    let session = try OpenSession(on: 1, of: cluster, tracer: tracer)
    func bindingCount(after change: String) throws -> Int {
      try definer.run(change)
      #expect(try session.run("SELECT bump()") == "1")
      return queue.take(.max).count { $0.name == "plan" }
    }
    #expect(try bindingCount(after: "SELECT 1::bigint") >= 3)
    #expect(try bindingCount(after: "CREATE TABLE other (k int)") == 0)
    #expect(try bindingCount(after: "CREATE INDEX ON t (v)") == 2)
  }
}
