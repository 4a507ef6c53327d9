import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-QUEUE: clients add jobs at random keys, and take the first or the last ones with `SKIP LOCKED`, so new rows fall between
/// deleted ones. No job is taken twice or lost, and every scan, in both directions and at old snapshots too, finds the rows
/// that look-ups by key find.
package final class QueueWorkload: Workload {
  package let tables = [Pairs.table("jobs", splits: [25])]
  package let clientCount = 4
  private let operationsPerClient: Int
  private static let keyCount: UInt64 = 40

  private struct State {
    /// Jobs by their values, which are unique.
    var added: Set<Int64> = []
    var perhapsAdded: Set<Int64> = []
    var taken: Set<Int64> = []
    /// The most jobs that statements of unknown outcome have taken.
    var perhapsTakenCount = 0
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())

  package init(scale: Int) { operationsPerClient = 30 * scale }

  package func run(_ client: SimulatedClient) async {
    if client.number == 0 {
      _ = await client.ask { core throws(SQLError) in try await core.run("CREATE INDEX ON jobs (v)", timeout: "5s") }
    }
    for step in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 150_000_000)
      switch client.random(below: 5) {
      case 0, 1:
        await add(Int64(client.random(below: 50)) * 1_000_000 + Int64(step * clientCount + client.number), client)
      case 2, 3: await take(client)
      default: await compare(client)
      }
    }
  }

  private func add(_ job: Int64, _ client: SimulatedClient) async {
    let sql = "INSERT INTO jobs VALUES (\(client.random(below: Self.keyCount)), \(job))"
    let reply = await client.ask { core throws(SQLError) in try await core.run(sql, timeout: "4s") }
    note(reply) { state, _ in
      state.added.insert(job)
    } unknown: {
      $0.perhapsAdded.insert(job)
    }
  }

  private func take(_ client: SimulatedClient) async {
    let limit = client.oneIn(4) ? 2 : 1
    let order = (client.oneIn(2) ? "k" : "v") + (client.oneIn(3) ? " DESC" : "")
    let sql =
      "DELETE FROM jobs WHERE k IN (SELECT k FROM jobs ORDER BY \(order) LIMIT \(limit) FOR UPDATE SKIP LOCKED) RETURNING v"
    let reply = await client.ask { core throws(SQLError) in try await core.run(sql, timeout: "4s") }
    note(reply) { state, rows in
      if rows.count > limit { state.problem = state.problem ?? "\(sql) took \(rows.count) jobs" }
      for job in Self.jobs(rows) where !state.taken.insert(job).inserted {
        state.problem = state.problem ?? "job \(job) was taken twice"
      }
    } unknown: {
      $0.perhapsTakenCount += limit
    }
  }

  /// Reads all jobs in several ways at one snapshot, which gets old meanwhile.
  private func compare(_ client: SimulatedClient) async {
    let keys = (0..<Self.keyCount).map(String.init).joined(separator: ", ")
    let queries =
      ["WHERE k IN (\(keys))", "ORDER BY k", "ORDER BY k DESC", "ORDER BY v", "ORDER BY v DESC"]
      .map { "SELECT v FROM jobs \($0) LIMIT 100" } + ["SELECT unnest(array_agg(v)) FROM jobs"]
    let pause = client.oneIn(2) ? client.random(below: 400_000_000) : 0
    let reply = await client.ask { core throws(SQLError) -> [[Int64]] in
      let session = try await core.openSession(timeout: "4s")
      var found: [[Int64]] = []
      do throws(SQLError) {
        _ = try await session.run("BEGIN ISOLATION LEVEL REPEATABLE READ")
        for sql in queries {
          found.append(Self.jobs(try await session.run(sql)).sorted())
          if found.count == 1 { await core.runtime.loops[0].sleep(nanoseconds: pause) }
        }
      } catch {
        await session.terminate()
        throw error
      }
      await session.terminate()
      return found
    }
    note(reply) { state, found in
      guard let (sql, jobs) = zip(queries, found).first(where: { $1 != found[0] }) else { return }
      state.problem = state.problem ?? "\(sql) finds \(jobs), and look-ups by key find \(found[0])"
    } unknown: { _ in
    }
  }

  private func note<Value>(
    _ reply: SimulatedClient.Reply<Value>, answer: (inout State, Value) -> Void, unknown: (inout State) -> Void
  ) {
    state.withLock { state in
      state.operations += 1
      switch reply {
      case .answer(let value): answer(&state, value)
      case .unknown:
        state.unknown += 1
        unknown(&state)
      case .refused, .notSent: break
      }
    }
  }

  private static func jobs(_ rows: [Row]) -> [Int64] { rows.compactMap { $0.last.flatMap(PairTable.integer) } }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    let left = Set(Self.jobs(try read("jobs") ?? []))
    let state = state.withLock { $0 }
    if let problem = state.problem { return problem }
    if let job = left.intersection(state.taken).min() { return "job \(job) was taken, and is still there" }
    let seen = left.union(state.taken)
    if let job = seen.subtracting(state.added).subtracting(state.perhapsAdded).min() {
      return "job \(job) was never added"
    }
    let lost = state.added.subtracting(seen).sorted()
    return lost.count > state.perhapsTakenCount ? "the jobs \(lost) are lost" : nil
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
