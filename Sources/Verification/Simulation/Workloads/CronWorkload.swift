import CatalogChanges
import Cron
import Node
import RowExpiry
import Runtime
import Schema
import SessionState
import Sessions
import Synchronization
import Upkeep
import Values

/// W-CRON: two jobs log their due times, one of them in a block of its own. Each due time is logged once, and as many runs have
/// succeeded. Clients add rows that have expired, and race the expiry to extend them. An extended row stays; all others go, and fire
/// their trigger once.
package final class CronWorkload: Workload {
  package let tables: [NewTable] = []
  package let setup = [
    """
    CREATE EXTENSION pg_cron;
    CREATE TABLE counted (job int8, due timestamptz) SPLIT INTO 2 TABLETS;
    CREATE TABLE gone (k int8);
    CREATE TABLE leases (k int8 PRIMARY KEY, ends timestamptz) WITH (ttl_expiration_expression = 'ends', ttl_job_cron = '1 second')
      SPLIT INTO 2 TABLETS;
    CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO gone VALUES (OLD.k); RETURN NULL; END $$;
    CREATE TRIGGER note AFTER DELETE ON leases FOR EACH ROW EXECUTE FUNCTION note()
    """,
    """
    SELECT cron.schedule('1', '1 second', $$\(count(1))$$);
    SELECT cron.schedule('3', '3 seconds', $$BEGIN ISOLATION LEVEL REPEATABLE READ; \(count(3)); SELECT pg_sleep(0.5); COMMIT$$)
    """,
  ]
  package let clientCount = 2
  private let rounds: Int

  private struct State {
    var extended: [Int64] = [-1]
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())

  init(scale: Int) { rounds = 8 * scale }

  /// A job's name is its period.
  private static func count(_ job: Int) -> String {
    "INSERT INTO counted VALUES (\(job), current_setting('cron.due_time')::timestamptz)"
  }

  static func startUpkeep(on core: NodeCore, _ sessions: SQLSessionFactory) {
    let upkeep = Upkeep(on: core, sessions: sessions) {
      (Int32(truncatingIfNeeded: core.clock.now().rawValue & 0x7fff_ffff), {})
    }
    // Simulated nodes pass no notifications on.
    upkeep.start([CronScheduler(upkeep, reloadSeconds: 4), ExpiryScheduler(upkeep)])
  }

  private func run(_ sql: String, _ client: SimulatedClient) async -> [Row]? {
    let reply = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "15s")
    }
    state.withLock { state in
      state.operations += 1
      if case .unknown = reply { state.unknown += 1 }
    }
    return if case .answer(let rows) = reply { rows } else { nil }
  }

  package func run(_ client: SimulatedClient) async {
    for round in 0..<rounds {
      let first = (round * clientCount + client.number) * 6
      _ = await run("INSERT INTO leases SELECT generate_series(\(first), \(first + 5)), '-infinity'", client)
      for key in first..<first + 3 {
        await client.think(maxNanoseconds: 500_000_000)
        let sql =
          "UPDATE leases SET ends = 'infinity' WHERE k = \(key) RETURNING k; SELECT WHERE pg_sleep(0.\(client.random(below: 4))) IS NULL"
        if await run(sql, client)?.isEmpty == false { state.withLock { $0.extended.append(Int64(key)) } }
      }
    }
  }

  /// Some seeds' faults leave no time for a run, so the jobs have to run only when these have ended.
  package func stopJobs(in cluster: SimulatedCluster) throws {
    let end = cluster.world.nowNanoseconds + 600_000_000_000
    for query in [
      "SELECT count(DISTINCT job) = 2 FROM counted", "UPDATE cron.job SET active = false; SELECT true",
      "SELECT count(runid) = 0 FROM cron.job_progress",
    ] {
      while (try? rows(query, in: cluster))?.first?[0].flag != true {
        guard cluster.world.nowNanoseconds < end else { throw cluster.failed("jobs hang: \(query) (L-QUIESCE)") }
        cluster.world.advance(nanoseconds: 1_000_000_000)
      }
    }
  }

  private func rows(_ sql: String, in cluster: SimulatedCluster) throws -> [Row] {
    try cluster.run(on: cluster.members[0]) { try await $0.run(sql, timeout: "20s") }
  }

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    let expired = "SELECT k FROM leases WHERE ends < now()"
    for _ in 0..<60 {
      if try rows(expired, in: cluster).isEmpty { break }
      cluster.world.advance(nanoseconds: 2_000_000_000)
    }
    let faults: KeyValuePairs = [
      "a due time was skipped or repeated": """
      SELECT job, due::text, step, (SELECT string_agg(DISTINCT return_message, '; ') FROM cron.job_run_details)
      FROM (SELECT *, date_part('epoch', due - lag(due) OVER (PARTITION BY job ORDER BY due)) AS step FROM counted) each WHERE step <> job
      """,
      "the history has another number of runs":
        "SELECT count(*) FROM counted EXCEPT SELECT count(*) FROM cron.job_run_details WHERE status = 'succeeded'",
      "an extended row is gone":
        "SELECT unnest(ARRAY\(state.withLock(\.extended))) EXCEPT SELECT k FROM leases EXCEPT SELECT -1",
      "an expired row stays": expired,
      "a trigger has not fired once":
        "SELECT k / 6 FROM (SELECT k FROM leases UNION ALL TABLE gone) each GROUP BY 1 HAVING count(*) <> 6 OR count(DISTINCT k) <> 6",
    ]
    for (fault, query) in faults {
      if let row = try rows(query, in: cluster).first { return state.withLock { $0.problem = "\(fault): \(row)" } }
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? { state.withLock { $0.problem } }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
