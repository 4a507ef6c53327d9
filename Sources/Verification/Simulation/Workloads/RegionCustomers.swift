import Node
import Runtime
import Schema
import Synchronization
import Values

/// The regional tables of W-REGIONS: customers, their invoices, and the lines of these. Clients write invoices with generated and
/// supplied ids, hand them over and move customers, while one client converts the tables. No id is there twice, and a query for one
/// customer finds all of their rows.
final class RegionCustomers: Sendable {
  static let clientCount = 4
  private let operationsPerClient: Int

  private struct State {
    /// The greatest id of an invoice that a client has heard of.
    var newest: Int64 = 10
    var connectionCount: Int32 = 1_000_000
    var problem: String?
  }
  private let state = Mutex(State())

  private static let customerCount: UInt64 = 3

  /// Each invoice has one line, and each customer counts their invoices.
  static let schema = [
    """
    CREATE TABLE customers (id bigserial PRIMARY KEY, country int8, invoices int8 DEFAULT 1);
    CREATE TABLE invoices (id bigserial PRIMARY KEY, customer int8 REFERENCES customers DEFERRABLE);
    CREATE TABLE invoice_lines (invoice int8 PRIMARY KEY REFERENCES invoices ON DELETE CASCADE INITIALLY DEFERRED);
    CREATE INDEX ON invoices (customer);
    INSERT INTO customers (country) SELECT g % 2 FROM generate_series(1, \(customerCount)) g;
    INSERT INTO invoices (customer) SELECT id FROM customers; INSERT INTO invoice_lines SELECT id FROM invoices
    """,
    placements.joined(separator: "; "),
  ]

  private static let placements = [
    placement(ofCountry: 0), RowPlacement.parent(["customer"]).statement(for: "invoices"),
    RowPlacement.parent(["invoice"]).statement(for: "invoice_lines"),
  ]

  private static func placement(ofCountry country: Int) -> String {
    RowPlacement.column("country", values: [Places.names[0]: ["\(country)"]], otherwise: Places.names[1])
      .statement(for: "customers")
  }

  /// Each yields the rows that break a rule. The optimizer may rely on a key, and knows none of these expressions.
  private static let audits = [
    "SELECT id + 0 FROM invoices GROUP BY 1 HAVING count(*) > 1",
    "SELECT invoice + 0 FROM invoice_lines GROUP BY 1 HAVING count(*) > 1",
    "SELECT id FROM customers c WHERE invoices <> (SELECT count(*) FROM invoices WHERE customer + 0 = c.id)",
    "SELECT unnest(apus_check(name::regclass)) FROM unnest('{customers,invoices,invoice_lines}'::text[]) name",
  ]

  init(scale: Int) { operationsPerClient = 12 * scale }

  var problem: String? { state.withLock(\.problem) }

  func run(_ client: SimulatedClient) async {
    for _ in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 300_000_000)
      switch client.random(below: client.number % Self.clientCount == 0 ? 12 : 11) {
      case 0...4: await addInvoice(client)
      case 5: await takeInvoice(client)
      case 6...7: await move(client)
      case 8...10: await count(client)
      default: await convert(client)
      }
    }
  }

  func readAtEnd(of cluster: SimulatedCluster) throws {
    for sql in Self.audits {
      let rows = try cluster.run(on: cluster.members[0]) { try await $0.run(sql, timeout: "20s") }
      if !rows.isEmpty { note("\(sql) found \(rows)") }
    }
  }

  /// Notes an error that no fault explains. A supplied id may meet a generated one.
  /// - Returns: the integers of all rows; nil without an answer.
  @discardableResult
  private func run(_ sql: String, _ client: SimulatedClient) async -> [Int64]? {
    let connection = state.withLock { state in
      state.connectionCount += 1
      return state.connectionCount
    }
    let reply = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "15s", connection: connection)
    }
    if case .answer(let rows) = reply { return rows.joined().compactMap(PairTable.integer) }
    if case .refused(let error) = reply, error.state != .uniqueViolation || !sql.contains("INSERT"),
      ["XX", "21", "22", "23", "0A", "42"].contains(where: error.state.code.hasPrefix)
    {
      note("\(sql) failed with \(error.state.code): \(error.message)")
    }
    return nil
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  private func customer(_ client: SimulatedClient) -> UInt64 { 1 + client.random(below: Self.customerCount) }

  private func addInvoice(_ client: SimulatedClient) async {
    let owner = customer(client)
    let supplied = state.withLock(\.newest) + 1 + Int64(client.random(below: 2))
    let id = client.oneIn(3) ? "\(supplied)" : "DEFAULT"
    let counting = "UPDATE customers SET invoices = invoices + 1 WHERE id = \(owner)"
    var sql = """
      WITH new AS (INSERT INTO invoices VALUES (\(id), \(owner)) RETURNING id)
      INSERT INTO invoice_lines TABLE new RETURNING invoice
      """
    if client.oneIn(6) {
      sql = "INSERT INTO invoice_lines VALUES (\(supplied)); INSERT INTO invoices VALUES (\(supplied), \(owner))"
    }
    guard let made = await run(client.lingering("\(sql); \(counting)"), client)?.first else { return }
    state.withLock { $0.newest = made }
  }

  /// Deletes an invoice, or hands it over to another customer.
  private func takeInvoice(_ client: SimulatedClient) async {
    let giver = customer(client)
    let taker = giver % Self.customerCount + 1
    let chosen = "id = (SELECT min(id) FROM invoices WHERE customer = \(giver)) AND customer = \(giver) RETURNING id"
    let deletes = client.oneIn(2)
    let sql = """
      WITH taken AS (\(deletes ? "DELETE FROM invoices" : "UPDATE invoices SET customer = \(taker)") WHERE \(chosen))
      UPDATE customers SET invoices = invoices + (SELECT count(*) FROM taken) * CASE id WHEN \(giver) THEN -1 ELSE 1 END
      WHERE id IN (\(giver), \(deletes ? giver : taker))
      """
    await run(client.lingering(sql), client)
  }

  private func move(_ client: SimulatedClient) async {
    let id = customer(client)
    let sql = client.lingering("UPDATE customers SET country = 1 - country WHERE id = \(id) RETURNING id")
    if let found = await run(sql, client), found != [Int64(id)] { note("\(sql) found the rows \(found)") }
  }

  private func count(_ client: SimulatedClient) async {
    let id = customer(client)
    let lines = "FROM invoices i JOIN invoice_lines l ON l.invoice = i.id"
    let choices = [
      "SELECT invoices, (SELECT count(*) \(lines) WHERE i.customer = c.id) FROM customers c WHERE id = \(id)",
      "SELECT (SELECT invoices FROM customers WHERE id = \(id)), count(*) \(lines) WHERE i.customer = \(id)",
      "SELECT max(c.invoices), count(i.id) FROM customers c LEFT JOIN invoices i ON i.customer = c.id WHERE c.id = \(id)",
    ]
    for _ in 0..<2 {
      let sql = client.lingering(client.one(of: choices))
      if let found = await run(sql, client), found.count != 2 || found[0] != found[1] { note("\(sql) gave \(found)") }
    }
  }

  private func convert(_ client: SimulatedClient) async {
    let ordinary = ["invoice_lines", "invoices", "customers"].map { "ALTER TABLE \($0) SET TABLESPACE pg_default" }
    let choices = [
      ordinary.prefix(1 + Int(client.random(below: 3))) + Self.placements, [Self.placement(ofCountry: 1)],
      [RowPlacement.writer(Places.names).statement(for: "invoices")], Self.placements,
      ["SELECT setval('invoices_id_seq', \(state.withLock(\.newest) - 2))"],
    ]
    for sql in client.one(of: choices) { await run(sql, client) }
  }
}
