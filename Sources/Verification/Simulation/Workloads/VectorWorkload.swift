import CatalogChanges
import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-VECTOR: clients write vectors, while one client builds their index again and so gives it new models. Readers compare the nearest
/// rows by the index with those of a scan, in one statement. With the greatest `hnsw.ef_search` the two are the same.
package final class VectorWorkload: Workload {
  package let tables: [NewTable] = []
  package var setup: [String] { [Self.schema] }
  package let clientCount = 4
  private let operationsPerClient: Int

  private struct State {
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())
  /// Just enough for a model.
  private static let keyCount: UInt64 = 150

  private static let schema = """
    CREATE EXTENSION IF NOT EXISTS vector;
    CREATE TABLE places (k int8 PRIMARY KEY, v vector(3)) SPLIT INTO 2 TABLETS;
    CREATE INDEX places_v ON places USING hnsw (v vector_l2_ops);
    INSERT INTO places SELECT k, ARRAY[k % 5, k % 7, k % 11] FROM generate_series(1, \(keyCount)) k
    """

  package init(scale: Int) { operationsPerClient = 10 * scale }

  package func run(_ client: SimulatedClient) async {
    for _ in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 500_000_000)
      if client.number == 0, client.oneIn(4) {
        _ = await run(client.oneIn(3) ? "BEGIN; REINDEX TABLE places; COMMIT" : "REINDEX INDEX places_v", client)
      } else if client.oneIn(3) {
        let sql = Self.comparison(near: Self.vector(client), keeping: client.oneIn(2) ? 1 : 9)
        if case .answer(let rows) = await run(sql, client) { judge(rows, of: sql) }
      } else {
        await write(client)
      }
    }
  }

  /// Notes an error that no fault explains.
  private func run(_ sql: String, _ client: SimulatedClient) async -> SimulatedClient.Reply<[Row]> {
    let reply = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "15s")
    }
    state.withLock { state in
      state.operations += 1
      if case .unknown = reply { state.unknown += 1 }
    }
    if case .refused(let error) = reply,
      ["XX", "0A", "22", "42601", "42883"].contains(where: error.state.code.hasPrefix)
    {
      note("\(sql) failed with \(error.state.code): \(error.message)")
    }
    return reply
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  private static func vector(_ client: SimulatedClient) -> String {
    "'[\(client.random(below: 5)), \(client.random(below: 7)), \(client.random(below: 11)).5]'"
  }

  private func write(_ client: SimulatedClient) async {
    let (key, vector) = (client.random(below: Self.keyCount), Self.vector(client))
    let change =
      switch client.random(below: 6) {
      case 0: "DELETE FROM places WHERE k = \(key)"
      case 1: "UPDATE places SET v = NULL WHERE k = \(key)"
      case 2: "UPDATE places SET k = -k WHERE k IN (SELECT k FROM places ORDER BY v <-> \(vector) LIMIT 2)"
      case 3: "UPDATE places SET v = v + '[0.01, 0, 0]' WHERE k BETWEEN \(key) AND \(key + 4)"
      default: "INSERT INTO places VALUES (\(key), \(vector)) ON CONFLICT (k) DO UPDATE SET v = excluded.v"
      }
    guard client.oneIn(3) else {
      _ = await run(change, client)
      return
    }
    // A search sees the writes of its transaction.
    let sql = "BEGIN ISOLATION LEVEL REPEATABLE READ; \(change); \(Self.comparison(near: vector, keeping: 1)); COMMIT"
    if case .answer(let rows) = await run(sql, client) { judge(rows, of: sql) }
  }

  /// No index serves the second order.
  private static func comparison(near vector: String, keeping every: Int) -> String {
    let lists = ["", "+ 0"].map {
      "ARRAY(SELECT k FROM places WHERE k % \(every) = 0 ORDER BY (v <-> \(vector)) \($0), k LIMIT 5)"
    }
    return "SET hnsw.ef_search = 1000; SELECT \(lists[0])::text, \(lists[1])::text"
  }

  private func judge(_ rows: [Row], of sql: String) {
    for row in rows where Datum.compare(row[0], row[1]) != 0 {
      note("the index and a scan disagree: \(sql) yields \(row)")
    }
  }

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    let sql = Self.comparison(near: "'[2, 3, 5]'", keeping: 1)
    judge(try cluster.run(on: cluster.members[0]) { try await $0.run(sql, timeout: "20s") }, of: sql)
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? { state.withLock { $0.problem } }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
