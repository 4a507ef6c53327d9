import Node
import Runtime
import Schema
import Synchronization
import Values

/// The global keys of W-REGIONS: clients claim the same values in different partitions, move rows and look them up, while one client
/// builds keys and changes partitions. No value is there twice, and no statement misses a row that moves.
final class RegionAccounts: Sendable {
  static let clientCount = 4
  private let operationsPerClient: Int

  private struct State {
    /// The code that clients claim. Its row stays, and so would a duplicate.
    var contested = 100
    var connectionCount: Int32 = 0
    var generation = 0
    var problem: String?
  }
  private let state = Mutex(State())

  /// The rows with the codes from 1 to this one are always there, in one of the lasting partitions.
  private static let wandererCount: UInt64 = 2
  private static let placeCount: UInt64 = 3
  private static let attach = "ALTER TABLE accounts ATTACH PARTITION guests"

  static var schema: String {
    """
    CREATE TABLE accounts (place int8, id int8, code int8 UNIQUE WITH (global), tag int8, visits int8 DEFAULT 0,
      PRIMARY KEY (id, place)) PARTITION BY LIST (place);
    CREATE TABLE accounts_0 PARTITION OF accounts FOR VALUES IN (0);
    CREATE TABLE accounts_1 PARTITION OF accounts FOR VALUES IN (1) TABLESPACE place_1;
    CREATE TABLE accounts_2 PARTITION OF accounts FOR VALUES IN (2) TABLESPACE place_2;
    INSERT INTO accounts SELECT g, g, g FROM generate_series(1, \(wandererCount)) g
    """
  }

  init(scale: Int) { operationsPerClient = 12 * scale }

  var problem: String? { state.withLock(\.problem) }

  func run(_ client: SimulatedClient) async {
    for step in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 300_000_000)
      let id = (client.number + 1) * 1_000_000 + step
      switch client.random(below: client.number % Self.clientCount == 0 ? 15 : 10) {
      case 0...2: await claim(as: id, client)
      case 3...4: await move(client)
      case 5...6: await lookUp(client)
      case 7...8: await claimTaken(as: id, client)
      case 9: await tag(as: id, client)
      case 10...12: await buildKey(client)
      default: await changePartition(client)
      }
    }
  }

  func readAtEnd(of cluster: SimulatedCluster) throws {
    let rows = try cluster.run(on: cluster.members[0]) { try await $0.run(Self.duplicates(of: "code"), timeout: "20s") }
    if !rows.isEmpty { note("the codes \(rows) are there twice") }
  }

  /// The optimizer may rely on a key, and knows none of this expression.
  private static func duplicates(of column: String) -> String {
    "SELECT \(column) + 0 FROM accounts GROUP BY 1 HAVING count(\(column)) > 1"
  }

  // MARK: Statements

  /// Notes an error that no fault explains.
  /// - Returns: the integers of all rows; nil without an answer.
  @discardableResult
  private func run(_ sql: String, mayViolate: Bool = false, _ client: SimulatedClient) async -> [Int64]? {
    let connection = state.withLock { state in
      state.connectionCount += 1
      return state.connectionCount
    }
    let reply = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) -> [Row] in
      do throws(SQLError) { return try await core.run(sql, timeout: "15s", connection: connection) } catch {
        guard error.state == .featureNotSupported, sql.hasPrefix(Self.attach), Self.isParted(in: core.catalog.current)
        else { throw error }
        return []
      }
    }
    switch reply {
    case .answer(let rows): return rows.joined().compactMap(PairTable.integer)
    // The last partition comes and goes. So does the key of the tags, which may refuse a row that moves while it is built.
    case .refused(let error) where error.state == .checkViolation || error.constraint?.hasPrefix("tags_") == true: break
    case .refused(let error) where mayViolate && error.state == .uniqueViolation: break
    case .refused(let error):
      if ["XX", "21", "23", "0A", "55P03", "42601", "42703", "42883"].contains(where: error.state.code.hasPrefix) {
        note("\(sql) failed with \(error.state.code): \(error.message)")
      }
    case .unknown, .notSent: break
    }
    return nil
  }

  /// Whether a change of placement has put an index of the detached table into another tablespace than the table. `ATTACH PARTITION`
  /// has to refuse such a table.
  private static func isParted(in catalog: CatalogSnapshot) -> Bool {
    guard catalog.tablespace(named: SimulatedCluster.tablespace) != nil,
      let guests = catalog.table(schema: "public", name: "guests")
    else { return false }
    return guests.indexes.contains { catalog.tables[$0.relation]?.tablespace != guests.tablespace }
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  private func place(_ client: SimulatedClient) -> UInt64 {
    client.random(below: Self.placeCount + (client.oneIn(2) ? 1 : 0))
  }

  private func wanderer(_ client: SimulatedClient) -> UInt64 { 1 + client.random(below: Self.wandererCount) }

  private func step(_ client: SimulatedClient) -> String {
    "UPDATE accounts SET place = (place + \(1 + client.random(below: 2))) % \(Self.placeCount)"
  }

  // MARK: Rows

  private func claim(as id: Int, _ client: SimulatedClient) async {
    let code = state.withLock(\.contested)
    let start = "INSERT INTO accounts VALUES (\(place(client)), \(id)"
    let choices = [
      "\(start), \(code))", "\(start), \(code)) ON CONFLICT DO NOTHING",
      "\(start), \(code)), (\(place(client)), -\(id), \(code + 1)) ON CONFLICT (code) DO UPDATE SET visits = 1",
      "\(start)); UPDATE accounts SET code = \(code) WHERE id = \(id)",
      "\(start), \(code)); \(step(client)) WHERE code = \(code)",
    ]
    let sql = client.one(of: choices)
    await run(client.lingering(sql), mayViolate: !sql.contains("ON CONFLICT"), client)
    state.withLock { $0.contested = max($0.contested, code + 1) }
  }

  private func move(_ client: SimulatedClient) async {
    let code = wanderer(client)
    await expect(code, from: client.lingering("\(step(client)) WHERE code = \(code) RETURNING id"), client)
  }

  private func lookUp(_ client: SimulatedClient) async {
    let code = wanderer(client)
    let choices = [
      "SELECT id FROM accounts WHERE code = \(code)", "SELECT id FROM accounts WHERE code = \(code) AND visits >= 0",
      "SELECT id FROM accounts WHERE code = \(code) FOR UPDATE",
      "UPDATE accounts SET visits = visits + 1 WHERE code = \(code) RETURNING id",
      "UPDATE accounts SET visits = visits + 1 WHERE code = \(code) AND id = \(code) RETURNING id",
    ]
    for _ in 0..<2 { await expect(code, from: client.one(of: choices), client) }
  }

  private func claimTaken(as id: Int, _ client: SimulatedClient) async {
    let code = wanderer(client)
    let sql = "INSERT INTO accounts VALUES (\(place(client)), \(id), \(code))"
    if client.oneIn(2) {
      await expect(code, from: sql + " ON CONFLICT (code) DO UPDATE SET visits = 0 RETURNING id", client)
    } else if await run(sql, mayViolate: true, client) != nil {
      note("\(sql) has made a duplicate")
    }
  }

  private func expect(_ id: UInt64, from sql: String, _ client: SimulatedClient) async {
    if let found = await run(sql, client), found != [Int64(id)] { note("\(sql) found the rows \(found)") }
  }

  // MARK: Definitions

  private func tag(as id: Int, _ client: SimulatedClient) async {
    let tag = state.withLock(\.generation)
    await run(client.lingering("INSERT INTO accounts VALUES (\(place(client)), \(id), NULL, \(tag))"), client)
  }

  /// One row has the tag that other clients give to theirs during the build.
  private func buildKey(_ client: SimulatedClient) async {
    let generation = state.withLock(\.generation) + 1
    await run("DROP INDEX IF EXISTS tags_\(generation - 1)", client)
    await run("DELETE FROM accounts WHERE code IS NULL; UPDATE accounts SET tag = \(generation) WHERE code = 1", client)
    state.withLock { $0.generation = generation }
    let sql = "CREATE UNIQUE INDEX tags_\(generation) ON accounts (tag) WITH (global)"
    let writer = client.loop.spawn {
      await client.think(maxNanoseconds: 100_000_000)
      await self.tag(as: -generation, client)
    }
    let isBuilt = await run(client.oneIn(4) ? "BEGIN; \(sql); COMMIT" : sql, client) != nil
    await writer.value
    guard isBuilt, let found = await run(Self.duplicates(of: "tag"), client), !found.isEmpty else { return }
    note("the tags \(found) are there twice after \(sql)")
  }

  private func changePartition(_ client: SimulatedClient) async {
    let bound = "FOR VALUES IN (\(Self.placeCount))"
    await run("CREATE TABLE IF NOT EXISTS guests PARTITION OF accounts \(bound) TABLESPACE place_1", client)
    await client.think(maxNanoseconds: 500_000_000)
    guard client.oneIn(2) else {
      await run(client.one(of: ["TRUNCATE guests", "DROP TABLE guests"]), client)
      return
    }
    await run("ALTER TABLE accounts DETACH PARTITION guests", client)
    let code = state.withLock(\.contested)
    await run("INSERT INTO guests VALUES (\(Self.placeCount), \(code), \(code))", mayViolate: true, client)
    await run("\(Self.attach) \(bound)", mayViolate: true, client)
  }
}
