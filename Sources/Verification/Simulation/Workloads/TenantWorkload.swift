import CatalogChanges
import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-TENANT: clients book amounts in the distributed tables of one colocation group, while one of them splits and merges the group, copies a table
/// out and back in, and builds an index again. Each balance is the sum of its bookings, by every way to read them. An acknowledged
/// booking is there once, and a refused one not at all.
///
/// As the workload `convert`, one table begins outside of its group's tablets, and the cluster moves it there meanwhile.
package final class TenantWorkload: Workload {
  package let tables: [NewTable] = []
  package var setup: [String] { [Self.schema(colocatingWith: hasStrayTable ? "none" : "balances")] }
  package let clientCount = 5
  private let operationsPerClient: Int
  private let hasStrayTable: Bool

  private struct State {
    /// Whether each booking was acknowledged or refused.
    var outcomes: [Int64: Bool] = [:]
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())
  private static let tenantCount: UInt64 = 6

  private static func schema(colocatingWith other: String) -> String {
    """
    CREATE TABLE balances (tenant int8, account int8, amount int8 NOT NULL, PRIMARY KEY (tenant, account));
    CREATE TABLE bookings (tenant int8, id int8, account int8 NOT NULL, amount int8 NOT NULL, PRIMARY KEY (tenant, id),
      code int8, UNIQUE (tenant, code), FOREIGN KEY (tenant, account) REFERENCES balances);
    SELECT create_distributed_table('balances', 'tenant', shard_count => 2);
    SELECT create_distributed_table('bookings', 'tenant', colocate_with => '\(other)');
    CREATE INDEX by_account ON bookings (tenant, account) INCLUDE (amount);
    INSERT INTO balances SELECT g, 0, 1 FROM generate_series(0, \(tenantCount - 1)) g;
    INSERT INTO bookings SELECT tenant, 9000000 + tenant, account, amount FROM balances
    """
  }

  package init(scale: Int, hasStrayTable: Bool = false) {
    operationsPerClient = 14 * scale
    self.hasStrayTable = hasStrayTable
  }

  package func prepare(_ cluster: SimulatedCluster) throws {
    if hasStrayTable { try cluster.makeStray("bookings", inGroupOf: "balances") }
  }

  package func run(_ client: SimulatedClient) async {
    for step in 0..<operationsPerClient {
      await think(client)
      if client.number == 0, client.oneIn(3) {
        await reshape(client)
      } else if client.oneIn(3) {
        let tenant = client.oneIn(4) ? nil : client.random(below: Self.tenantCount)
        let setting = "SET force_parallel_mode = \(client.oneIn(2) ? "on" : "off");"
        if case .answer(let rows) = await run(setting + Self.audit(of: tenant), client) { judge(audit: rows) }
      } else if client.oneIn(4) {
        await rekey(client)
      } else {
        await book(Int64(client.number * 1_000_000 + step), client)
      }
      state.withLock { $0.operations += 1 }
    }
  }

  /// Notes an error that no fault explains: the workload would check nothing if its statements were wrong.
  private func run(_ sql: String, _ client: SimulatedClient) async -> SimulatedClient.Reply<[Row]> {
    let reply = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "15s")
    }
    if case .refused(let error) = reply,
      ["XX", "23", "42601", "42703", "42804", "42883"].contains(where: { error.state.code.hasPrefix($0) })
    {
      note("\(sql) failed with \(error.state.code): \(error.message)")
    }
    return reply
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  // MARK: Clients

  /// A conversion is over in a moment, so clients save their statements for it.
  private func think(_ client: SimulatedClient) async {
    for _ in 0..<100 {
      guard let catalog = client.registry.running.first.flatMap(client.registry.core)?.catalog.current,
        !catalog.strayTables.isEmpty
      else { return await client.think(maxNanoseconds: 400_000_000) }
      await client.think(maxNanoseconds: 40_000_000)
      if !catalog.pending.isEmpty { return }
    }
  }

  /// Deletes keys of the table and of its indexes, and changes no sum.
  private func rekey(_ client: SimulatedClient) async {
    let tenant = client.random(below: Self.tenantCount)
    _ = await run(
      "UPDATE bookings SET id = -id, code = CASE WHEN code IS NULL THEN abs(id) END WHERE tenant = \(tenant)", client)
  }

  private func reshape(_ client: SimulatedClient) async {
    let statements =
      switch client.random(below: 6) {
      case 0:
        ["none", "balances"].map { "SELECT update_distributed_table_colocation('bookings', colocate_with => '\($0)')" }
      case 1:
        [
          "DROP INDEX IF EXISTS by_account",
          "CREATE INDEX by_account ON bookings (tenant, account) INCLUDE (amount) SPLIT AT VALUES ((3))",
          "REINDEX TABLE bookings",
        ]
      case 2: ["SELECT apus_merge_tablets('balances'::regclass)"]
      case 3:
        [SimulatedCluster.tablespace, "pg_default"].map { "ALTER TABLE balances SET TABLESPACE \($0)" }
      default:
        ["ALTER TABLE \(client.oneIn(2) ? "balances" : "bookings") SPLIT INTO \(3 + client.random(below: 2)) TABLETS"]
      }
    for sql in statements { _ = await run(sql, client) }
  }

  private func book(_ id: Int64, _ client: SimulatedClient) async {
    let (tenant, account, amount) = (client.random(below: Self.tenantCount), client.random(below: 2), id % 9 + 1)
    let sql = """
      BEGIN ISOLATION LEVEL \(client.oneIn(4) ? "REPEATABLE READ" : "READ COMMITTED");
      INSERT INTO balances VALUES (\(tenant), \(account), \(amount))
        ON CONFLICT (tenant, account) DO UPDATE SET amount = balances.amount + excluded.amount;
      INSERT INTO bookings VALUES (\(tenant), \(id), \(account), \(amount));
      COMMIT
      """
    let reply = await run(sql, client)
    state.withLock { state in
      switch reply {
      case .answer: state.outcomes[id] = true
      case .refused, .notSent: state.outcomes[id] = false
      case .unknown: state.unknown += 1
      }
    }
  }

  // MARK: Verdict

  /// Each balance with the sum of its bookings.
  /// - Parameter tenant: nil for all.
  private static func audit(of tenant: UInt64?) -> String {
    """
    SELECT a.tenant, a.account, a.amount, coalesce(sum(b.amount), 0)::int8
    FROM balances a LEFT JOIN bookings b ON b.tenant = a.tenant AND b.account = a.account
    \(tenant.map { "WHERE a.tenant = \($0)" } ?? "") GROUP BY 1, 2, 3
    """
  }

  private func judge(audit rows: [Row]) {
    for row in rows.map({ $0.map { PairTable.integer($0) ?? -1 } }) where row[2] != row[3] {
      note("account \(row[1]) of tenant \(row[0]) has \(row[2]), and bookings of \(row[3])")
    }
  }

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    func rows(_ sql: String) throws -> [Row] {
      try cluster.run(on: cluster.members[0]) { try await $0.run(sql, timeout: "20s") }
    }
    judge(audit: try rows(Self.audit(of: nil)))
    let booked = Set(try rows("SELECT abs(id) FROM bookings").compactMap { PairTable.integer($0[0]) })
    for (id, isDone) in state.withLock(\.outcomes).sorted(by: { $0.key < $1.key }) where booked.contains(id) != isDone {
      note("booking \(id) was \(isDone ? "acknowledged, and is lost" : "refused, and is there")")
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? { state.withLock { $0.problem } }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
