import Node
import Runtime
import Schema
import Sessions
import Synchronization
import Values

/// W-GUARD: a lock on one row guards a counter in another table. `READ COMMITTED` transactions take the lock, read the
/// counter and write back one more. Locks are taken and counters are read in every way that SQL has. No two transactions
/// that commit may have read the same count.
package final class GuardWorkload: Workload {
  package let tables = [
    Pairs.table("guards", tablets: 2), Pairs.table("turns", tablets: 2), Pairs.table("kept", tablets: 3),
  ]
  package let clientCount = 6
  private let operationsPerClient: Int

  private struct State {
    /// Counts that acknowledged transactions read and increased, by counter.
    var increased: [Int64: Set<Int64>] = [:]
    /// Transactions whose outcome is not known, by counter.
    var unknown: [Int64: Int] = [:]
    var operations = 0
    var problem: String?
  }
  private let state = Mutex(State())

  /// Counters 0 and 1 are guarded by a row of `guards`, 2 by a primary key of `turns`, 3 by a key of its unique index.
  private static let counters: Int64 = 4
  /// A counter's value is its number times this, plus the count: so an index on the value finds it.
  private static let span: Int64 = 1_000_000

  package init(scale: Int) { operationsPerClient = 24 * scale }

  package var setup: [String] {
    ["CREATE UNIQUE INDEX turns_v ON turns (v)", "CREATE INDEX kept_v ON kept (v)"]
      + (0..<Self.counters).map { counter in
        "INSERT INTO guards VALUES (\(counter), 0); INSERT INTO kept VALUES (\(counter), \(counter * Self.span))"
      }
  }

  package func run(_ client: SimulatedClient) async {
    for step in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 30_000_000)
      let counter = Int64(client.random(below: UInt64(Self.counters)))
      let turn = Int64(client.number) * 1_000 + Int64(step)
      await increase(counter, lock: Self.lock(of: counter, turn, client), Self.read(of: counter, client), client)
    }
  }

  private static func lock(of counter: Int64, _ turn: Int64, _ client: SimulatedClient) -> Lock {
    switch counter {
    case 2: return Lock("INSERT INTO turns VALUES (2, 2)", end: "DELETE FROM turns WHERE k = 2")
    case 3: return Lock("INSERT INTO turns VALUES (\(10 + turn), 3)", end: "DELETE FROM turns WHERE v = 3")
    default: break
    }
    let row = "SELECT v FROM guards WHERE k = \(counter)"
    switch client.random(below: 8) {
    case 0: return Lock("\(row) FOR UPDATE", tellsRow: true)
    case 1: return Lock("\(row) FOR NO KEY UPDATE", tellsRow: true)
    case 2: return Lock("\(row) FOR UPDATE SKIP LOCKED", tellsRow: true)
    case 3: return Lock("\(row) FOR UPDATE NOWAIT", tellsRow: true)
    case 4: return Lock("INSERT INTO guards VALUES (\(counter), 1) ON CONFLICT (k) DO UPDATE SET v = guards.v + 1")
    case 5: return Lock("UPDATE guards SET v = v + 1 WHERE k BETWEEN \(counter) AND \(counter)")
    default: return Lock("UPDATE guards SET v = v + 1 WHERE k = \(counter)")
    }
  }

  private struct Lock {
    var sql: String
    /// Whether its rows say if it locked something.
    var tellsRow: Bool
    /// What lets others in after the commit.
    var end: String?
    init(_ sql: String, tellsRow: Bool = false, end: String? = nil) {
      self.sql = sql
      self.tellsRow = tellsRow
      self.end = end
    }
  }

  private static func read(of counter: Int64, _ client: SimulatedClient) -> String {
    let query = query(for: counter, client)
    return client.oneIn(4) ? "DECLARE counts CURSOR FOR \(query); FETCH counts" : query
  }

  private static func query(for counter: Int64, _ client: SimulatedClient) -> String {
    let values = "v >= \(counter * span) AND v < \((counter + 1) * span)"
    return switch client.random(below: 6) {
    case 0: "SELECT v FROM kept WHERE k BETWEEN \(counter) AND \(counter)"
    case 1: "SELECT v FROM kept WHERE \(values)"
    case 2: "SELECT k, v FROM kept WHERE \(values)"
    case 3: "SELECT max(v) FROM kept WHERE \(values)"
    case 4: "SELECT max(v) FROM kept WHERE k = \(counter)"
    default: "SELECT v FROM kept WHERE k = \(counter)"
    }
  }

  private func increase(_ counter: Int64, lock: Lock, _ read: String, _ client: SimulatedClient) async {
    let pause = client.drawPause()
    let reply = await client.ask { core throws(SQLError) -> Int64? in
      let loop = core.runtime.loops[0]
      let session = try await core.openSession(timeout: "4s")
      @Sendable func run(_ sql: String) async throws(SQLError) -> [Row] {
        let sink = RowSink()
        try await session.simpleQuery(sql, sink: sink)
        return sink.rows
      }
      do throws(SQLError) {
        _ = try await run("BEGIN")
        let locked = try await run(lock.sql)
        await loop.sleep(nanoseconds: pause)
        guard !lock.tellsRow || !locked.isEmpty, let row = try await run(read).first, let last = row.last,
          let value = PairTable.integer(last)
        else {
          await session.terminate()
          return nil
        }
        _ = try await run("UPDATE kept SET v = \(value + 1) WHERE k = \(counter)")
        if let end = lock.end { _ = try await run(end) }
        _ = try await run("COMMIT")
        if read.hasPrefix("DECLARE") { core.runtime.faults.probe("a count from a cursor is increased") }
        await session.terminate()
        return value - counter * Self.span
      } catch {
        await session.terminate()
        throw error
      }
    }
    note(reply, of: counter, "\(lock.sql); \(read)")
  }

  private func note(_ reply: SimulatedClient.Reply<Int64?>, of counter: Int64, _ statements: String) {
    state.withLock { state in
      state.operations += 1
      switch reply {
      case .answer(let count?):
        if !state.increased[counter, default: []].insert(count).inserted, state.problem == nil {
          state.problem = "counter \(counter) was increased from \(count) twice; the second time after \(statements)"
        }
      case .unknown: state.unknown[counter, default: 0] += 1
      case .answer(nil), .refused, .notSent: break
      }
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    if let problem = state.withLock({ $0.problem }) { return problem }
    let rows = try read("kept") ?? []
    for counter in 0..<Self.counters {
      let (acknowledged, unknown) = state.withLock { ($0.increased[counter]?.count ?? 0, $0.unknown[counter] ?? 0) }
      let value = rows.first { PairTable.integer($0[0]) == counter }.flatMap { PairTable.integer($0[1]) }
      let count = Int(value.map { $0 - counter * Self.span } ?? 0)
      if count < acknowledged || count > acknowledged + unknown {
        return "counter \(counter) is \(count): \(acknowledged) increments were acknowledged, \(unknown) are unknown"
      }
    }
    return nil
  }

  package var tally: (operations: Int, unknown: Int) {
    state.withLock { ($0.operations, $0.unknown.values.reduce(0, +)) }
  }
}
