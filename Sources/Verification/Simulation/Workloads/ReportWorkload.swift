import CatalogChanges
import Node
import Runtime
import Schema
import Sessions
import Synchronization
import Values

/// W-REPORT: clients change a table in every way while others scan it again and again, so that the column cache has most of it. In one
/// snapshot, a report has the same answer with the cache and without.
package final class ReportWorkload: Workload {
  package let tables: [NewTable] = []
  package var setup: [String] { [Self.schema] }
  package let clientCount = 5
  private let operationsPerClient: Int

  private struct State {
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())
  private static let keyCount: UInt64 = 90

  private static let schema = """
    CREATE TABLE sales (id int8 PRIMARY KEY, amount numeric(9, 2), place text, day int4);
    INSERT INTO sales SELECT id, id * 1.25, 'place ' || id % 2, id / 10 FROM generate_series(0, \(keyCount), 2) id
    """

  /// An event loop runs none of them, since it does not compute `string_agg` or a pattern.
  private static func report(_ number: UInt64, around key: UInt64) -> String {
    switch number {
    case 0: "SELECT string_agg(id || '=' || amount, ' ' ORDER BY id) FROM sales"
    case 1: "SELECT place, sum(amount), string_agg(id::text, ' ' ORDER BY id) FROM sales GROUP BY 1 ORDER BY 1"
    case 2: "SELECT string_agg(id || place, ' ' ORDER BY id) FROM sales WHERE day >= \(key / 10) AND id < \(key + 30)"
    case 3: "SELECT id, amount FROM sales WHERE place LIKE '%1' ORDER BY amount DESC, id LIMIT 5"
    default: "SELECT count(*), sum(b.amount) FROM sales a JOIN sales b ON b.id = a.day WHERE a.place LIKE 'p%'"
    }
  }

  package init(scale: Int) { operationsPerClient = 12 * scale }

  package func run(_ client: SimulatedClient) async {
    for _ in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 400_000_000)
      if client.number < 2 { _ = await run(change(client), client) } else { await compare(client) }
      state.withLock { $0.operations += 1 }
    }
  }

  private func change(_ client: SimulatedClient) -> String {
    let key = client.random(below: Self.keyCount)
    switch client.random(below: 20) {
    case 0: return "ALTER TABLE sales SPLIT AT VALUES ((\(key)))"
    case 1: return "UPDATE sales SET amount = amount + 1 WHERE id BETWEEN \(key) AND \(key + 25)"
    case 2, 3, 4: return "DELETE FROM sales WHERE id BETWEEN \(key) AND \(key + 2)"
    case 5..<11:
      return "INSERT INTO sales VALUES (\(key), \(key).5, 'place \(key % 3)', \(key % 10)) ON CONFLICT DO NOTHING"
    default: return "UPDATE sales SET amount = amount + 7, day = 9 - day WHERE id IN (\(key), \(key + 1))"
    }
  }

  /// The snapshot grows old before the last scan, and other clients make newer columns meanwhile.
  private func compare(_ client: SimulatedClient) async {
    let report = Self.report(client.random(below: 5), around: client.random(below: Self.keyCount))
    let pause = Double(client.random(below: 4)) * 0.3
    let reply = await ask(report, client) { core throws(SQLError) in
      let session = try await core.openSession(timeout: "15s")
      do throws(SQLError) {
        _ = try await session.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SET LOCAL apus.optimize = off")
        let plain = try await session.run(report)
        _ = try await session.run("SET LOCAL apus.optimize = on")
        let first = try await session.run(report)
        _ = try await session.run("SELECT pg_sleep(\(pause))")
        let second = try await session.run(report)
        await session.terminate()
        return [plain, first, second].map { [.text("\($0)")] }
      } catch {
        await session.terminate()
        throw error
      }
    }
    guard case .answer(let answers) = reply, Set(answers.map { "\($0)" }).count > 1 else { return }
    note("\(report) has other answers with the column cache, and the one without comes first: \(answers)")
  }

  private func run(_ sql: String, _ client: SimulatedClient) async -> SimulatedClient.Reply<[Row]> {
    await ask(sql, client) { core throws(SQLError) in try await core.run(sql, timeout: "15s") }
  }

  /// Notes an error that no fault explains: the workload would check nothing if its statements were wrong.
  private func ask(
    _ sql: String, _ client: SimulatedClient, _ body: @escaping @Sendable (NodeCore) async throws(SQLError) -> [Row]
  ) async -> SimulatedClient.Reply<[Row]> {
    let reply = await client.ask(timeoutNanoseconds: 20_000_000_000, body)
    if case .unknown = reply { state.withLock { $0.unknown += 1 } }
    if case .refused(let error) = reply,
      ["XX", "23", "42601", "42703", "42804", "42883"].contains(where: { error.state.code.hasPrefix($0) })
    {
      note("\(sql) failed with \(error.state.code): \(error.message)")
    }
    return reply
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? { state.withLock(\.problem) }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
