import CatalogChanges
import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-REGIONS: clients of all nodes read global tables, refer to their rows and change them, while one client reshapes the tables.
/// No read is older than an acknowledged write or an earlier read, a snapshot stays the same, and no row refers to a key that is gone.
package final class RegionWorkload: Workload {
  package let tables: [NewTable] = []
  package var setup: [String] { Self.schema + Places.definitions + [RegionAccounts.schema] + RegionCustomers.schema }
  package let clientCount = ownClientCount + RegionAccounts.clientCount + RegionCustomers.clientCount
  private static let ownClientCount = 5
  /// What the later clients do.
  private let accounts: RegionAccounts
  private let customers: RegionCustomers
  private let operationsPerClient: Int

  private struct State {
    /// The greatest value of each price that a client has heard of. Prices only rise.
    var prices: [Int64: Int64] = [:]
    /// The last edition whose load was acknowledged.
    var edition: Int64 = 0
    /// The item that clients refer to and delete. None comes back, so an orphan stays one.
    var contested: Int64 = 1
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())

  /// This price changes only together with its row in `copies`.
  private static let copied: Int64 = 2

  private static let schema = [
    """
    CREATE TABLE prices (id int8 PRIMARY KEY, v int8 NOT NULL);
    INSERT INTO prices SELECT g, 0 FROM generate_series(0, 3) g;
    SELECT create_reference_table('prices')
    """,
    """
    CREATE TABLE items (id int8 PRIMARY KEY, code int8 UNIQUE) TABLESPACE pg_reference;
    INSERT INTO items SELECT g, -g FROM generate_series(1, 8) g;
    SELECT create_reference_table('items');
    CREATE TABLE editions (id int8 PRIMARY KEY, v int8) TABLESPACE pg_reference;
    INSERT INTO editions SELECT g, 0 FROM generate_series(1, 12) g
    """,
    """
    CREATE TABLE copies (id int8 PRIMARY KEY, v int8 NOT NULL);
    INSERT INTO copies VALUES (\(copied), 0);
    CREATE TABLE orders (place int8, id int8, item int8 REFERENCES items ON DELETE CASCADE, PRIMARY KEY (place, id));
    CREATE TABLE notes (place int8, id int8, code int8 REFERENCES items (code), PRIMARY KEY (place, id))
      PARTITION BY RANGE (place);
    CREATE TABLE notes_west PARTITION OF notes FOR VALUES FROM (0) TO (12);
    CREATE TABLE notes_east PARTITION OF notes FOR VALUES FROM (12) TO (24)
    """,
  ]

  package init(scale: Int) {
    operationsPerClient = 6 * scale
    accounts = RegionAccounts(scale: scale)
    customers = RegionCustomers(scale: scale)
  }

  package func run(_ client: SimulatedClient) async {
    if client.number >= clientCount - RegionCustomers.clientCount { return await customers.run(client) }
    if client.number >= Self.ownClientCount { return await accounts.run(client) }
    for step in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 400_000_000)
      let id = Int64((client.number + 1) * 1_000_000 + step)
      switch client.random(below: client.number == 0 ? 16 : 12) {
      case 0...2: await raisePrice(client)
      case 3...4: await readPrice(Int64(client.random(below: 3)), client)
      case 5: await readSnapshot(client)
      case 6...8: await refer(as: id, client)
      case 9...10: await deleteItem(client)
      case 11: await addItem(id, client)
      case 12: await loadEdition(client)
      default: await reshape(client)
      }
      state.withLock { $0.operations += 1 }
    }
  }

  /// Notes an error that no fault explains.
  /// - Returns: the integers of all rows; nil without an answer.
  @discardableResult
  private func run(_ sql: String, mayViolate: Bool = false, _ client: SimulatedClient) async -> [Int64]? {
    let reply = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "15s")
    }
    switch reply {
    case .answer(let rows): return rows.joined().compactMap(PairTable.integer)
    case .refused(let error) where mayViolate && error.state == .foreignKeyViolation: break
    case .refused(let error):
      if ["XX", "23", "0A", "42601", "42703", "42804", "42883"].contains(where: error.state.code.hasPrefix) {
        note("\(sql) failed with \(error.state.code): \(error.message)")
      }
    case .unknown: state.withLock { $0.unknown += 1 }
    case .notSent: break
    }
    return nil
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  /// The statements in a block that stays open for a while.
  private func block(_ sql: String, _ client: SimulatedClient) -> String {
    let level = client.oneIn(3) ? (client.oneIn(2) ? "SERIALIZABLE" : "REPEATABLE READ") : "READ COMMITTED"
    return "BEGIN ISOLATION LEVEL \(level); \(sql); SELECT pg_sleep(0.\(client.random(below: 5))); COMMIT"
  }

  // MARK: Fresh reads

  private func heard(_ value: Int64, ofPrice id: Int64) {
    state.withLock { $0.prices[id] = max($0.prices[id] ?? 0, value) }
  }

  private func raisePrice(_ client: SimulatedClient) async {
    let id = Int64(client.random(below: 3))
    var sql = "UPDATE prices SET v = v + 1 WHERE id = \(id) RETURNING v"
    if id == Self.copied { sql += "; UPDATE copies SET v = v + 1" }
    if let value = await run(client.oneIn(4) ? block(sql, client) : sql, client)?.first { heard(value, ofPrice: id) }
    for _ in 0..<2 { await readPrice(id, client) }
  }

  private func readPrice(_ id: Int64, _ client: SimulatedClient) async {
    let queries = [
      "SELECT v, 0::int8 FROM prices WHERE id = \(id)",
      "SELECT max(v), 0::int8 FROM prices WHERE id + 0 = \(id) AND v >= 0",
      "SELECT (SELECT v FROM prices WHERE id = \(id)), p.v - c.v FROM copies c JOIN prices p USING (id)",
    ]
    let sql = queries[Int(client.random(below: 3))]
    let least = state.withLock { $0.prices[id] ?? 0 }
    guard let values = await run(sql, client) else { return }
    guard values.count == 2, values[1] == 0 else { return note("\(sql) saw a part of a transaction: \(values)") }
    if values[0] < least { note("stale read: \(sql) gave \(values[0]) after \(least)") }
    heard(values[0], ofPrice: id)
  }

  private func readSnapshot(_ client: SimulatedClient) async {
    let sum = "SELECT sum(v)::int8 FROM prices"
    let sql = "BEGIN ISOLATION LEVEL REPEATABLE READ; \(sum); SELECT pg_sleep(0.3); \(sum); COMMIT"
    if let sums = await run(sql, client), sums.count != 2 || sums[0] != sums[1] { note("one snapshot gave \(sums)") }
  }

  private func loadEdition(_ client: SimulatedClient) async {
    let load = """
      UPDATE prices SET v = v + 1 WHERE id = 3 RETURNING v; TRUNCATE editions;
      INSERT INTO editions SELECT g, v FROM prices, generate_series(1, 12) g WHERE id = 3
      """
    if let edition = await run(load, client)?.first { state.withLock { $0.edition = edition } }
    let least = state.withLock(\.edition)
    guard let found = await run("SELECT count(*), min(v) FROM editions", client) else { return }
    if found[0] != 12 || found[1] < least { note("stale read: count and edition \(found) after edition \(least)") }
  }

  // MARK: References

  private func reference(to item: Int64, as id: Int64, _ client: SimulatedClient) -> String {
    let key = "\(client.random(below: 24)), \(id)"
    return client.oneIn(2)
      ? "INSERT INTO orders VALUES (\(key), \(item))" : "INSERT INTO notes VALUES (\(key), -\(item))"
  }

  private func refer(as id: Int64, _ client: SimulatedClient) async {
    let sql = reference(to: state.withLock(\.contested), as: id, client)
    await run(client.oneIn(2) ? block(sql, client) : sql, mayViolate: true, client)
  }

  private func addItem(_ id: Int64, _ client: SimulatedClient) async {
    guard await run("INSERT INTO items VALUES (\(id), -\(id))", client) != nil else { return }
    await run(reference(to: id, as: id, client), client)
  }

  private func deleteItem(_ client: SimulatedClient) async {
    let item = state.withLock(\.contested)
    let sql = "DELETE FROM notes WHERE code = -\(item); DELETE FROM items WHERE id = \(item)"
    guard await run(block(sql, client), mayViolate: true, client) != nil else { return }
    state.withLock { $0.contested = max($0.contested, item + 1) }
    await run(reference(to: item, as: -Int64(client.now), client), mayViolate: true, client)
  }

  private func reshape(_ client: SimulatedClient) async {
    let table = client.oneIn(2) ? "prices" : "items"
    let choices = [
      ["pg_default", "pg_reference"].map { "ALTER TABLE \(table) SET TABLESPACE \($0)" },
      ["DROP INDEX IF EXISTS by_price", "CREATE INDEX by_price ON prices (v)"],
      ["ALTER TABLE \(table) SPLIT AT VALUES ((2))"],
      ["ALTER TABLE orders SPLIT AT VALUES ((\(1 + client.random(below: 22))))"],
      ["SELECT apus_merge_tablets('\(client.oneIn(2) ? table : "orders")'::regclass)"],
      ["ALTER TABLE \(client.oneIn(2) ? table : "orders") SPLIT INTO 1 TABLETS"],
    ]
    for sql in client.one(of: choices) { await run(sql, client) }
  }

  // MARK: Verdict

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    func numbers(_ sql: String, on node: Int) throws -> [Int64] {
      try cluster.run(on: node) { try await $0.run(sql, timeout: "20s") }.joined().compactMap(PairTable.integer)
    }
    try accounts.readAtEnd(of: cluster)
    try customers.readAtEnd(of: cluster)
    let orphans = try numbers(
      "SELECT item FROM orders UNION SELECT -code FROM notes EXCEPT SELECT id FROM items", on: cluster.members[0])
    if !orphans.isEmpty { note("rows refer to the items \(orphans), which are gone") }
    let least = state.withLock { $0.prices.values.reduce(0, +) }
    for node in cluster.members {
      let sum = try numbers("SELECT sum(v)::int8 FROM prices WHERE id < 3", on: node)
      if sum.first ?? -1 < least { note("node \(node) has prices of \(sum) after \(least)") }
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    state.withLock { $0.problem } ?? accounts.problem ?? customers.problem
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
