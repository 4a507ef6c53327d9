import Simulation
import Testing

@Suite("A job that has only conflicts")
struct JobConflictTests {
  @Test("keeps its due time for seven of them, and gives it up at the eighth")
  func eighth() throws {
    let cluster = SimulatedCluster(seed: 1)
    cluster.runsJobs = true
    try cluster.startAll()
    try ClusterWatch(cluster).settle()
    let session = try OpenSession(on: 1, of: cluster)
    try session.run("CREATE EXTENSION pg_cron; CREATE TABLE t (n int); TRUNCATE t")
    // A read of a time before the table got its storage gets 40001.
    try session.run("SELECT cron.schedule('early', '1 second', $$SELECT * FROM t AS OF SYSTEM TIME '-1h'$$)")

    func dueTime(afterFailures count: Int) throws -> String {
      let query = "SELECT due::int8 FROM cron.job_progress WHERE failures >= \(count)"
      for _ in 0..<150 {
        guard try session.run(query).isEmpty else { break }
        cluster.advance(seconds: 1)
      }
      return try session.run(query)
    }
    let first = try #require(Int(try dueTime(afterFailures: 1)))
    #expect(try dueTime(afterFailures: 7) == "\(first)")
    #expect(try #require(Int(try dueTime(afterFailures: 8))) > first)
  }
}
