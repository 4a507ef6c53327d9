import CatalogChanges
import Node
import Runtime
import Synchronization
import Values

/// W-REPLAY: clients run `READ COMMITTED` blocks statement by statement, and never retry. Each block reads a wallet under a lock, writes
/// the next balance, and stores a receipt with a serial id, a random token and the time. One client adds and drops a column meanwhile.
///
/// A wallet's receipts have each of its balances once. A committed block has exactly the receipt that its client was shown.
package final class ReplayWorkload: Workload {
  package let tables: [NewTable] = []
  package let clientCount = 6
  package let setup = [
    """
    CREATE TABLE wallets (id int8 PRIMARY KEY, balance int8) SPLIT AT VALUES ((3), (6));
    CREATE TABLE receipts (
      id bigserial PRIMARY KEY, request int8, wallet int8 REFERENCES wallets INITIALLY DEFERRED, balance int8,
      token uuid DEFAULT gen_random_uuid(), at timestamptz DEFAULT now());
    CREATE INDEX ON receipts (request);
    CREATE TABLE visits (request int8);
    INSERT INTO wallets SELECT g, 0 FROM generate_series(1, \(walletCount)) g
    """
  ]

  private enum Fate {
    case aborted, unknown, committed
  }

  private struct Block {
    var fate = Fate.aborted
    var receipt: [String?] = []
  }

  private struct State {
    var blocks: [Int32: Block] = [:]
    var connectionCount: Int32 = 0
    var problem: String?
  }

  private let blocksPerClient: Int
  private let state = Mutex(State())

  private static let walletCount: UInt64 = 8
  private static let receipt = "request, id, wallet, balance, token, at"

  /// Each yields the rows that break a rule.
  private static let audits = [
    """
    SELECT w.id FROM wallets w LEFT JOIN receipts r ON r.wallet = w.id GROUP BY w.id
    HAVING count(r.id) <> w.balance OR count(DISTINCT r.balance) <> w.balance OR max(r.balance) <> w.balance
    """,
    "(TABLE visits EXCEPT ALL SELECT request FROM receipts) UNION (SELECT request FROM receipts EXCEPT ALL TABLE visits)",
  ]

  package init(scale: Int) { blocksPerClient = 10 * scale }

  package func run(_ client: SimulatedClient) async {
    for _ in 0..<blocksPerClient {
      await client.think(maxNanoseconds: 300_000_000)
      let number = state.withLock { state in
        state.connectionCount += 1
        return state.connectionCount
      }
      guard let connection = await SimulatedConnection(of: client, choice: client.random(below: .max), number: number)
      else { continue }
      if client.number == 0 { await migrate(on: connection, client) } else { await pay(number, on: connection, client) }
      connection.close()
    }
  }

  private func migrate(on connection: SimulatedConnection, _ client: SimulatedClient) async {
    await client.think(maxNanoseconds: 1_000_000_000)
    let change = client.one(of: ["ADD IF NOT EXISTS note text", "DROP IF EXISTS note"])
    let ending = client.one(of: ["COMMIT", "ROLLBACK"])
    _ = await connection.send("BEGIN; ALTER TABLE \(client.one(of: ["wallets", "receipts"])) \(change); \(ending)")
  }

  private func pay(_ request: Int32, on connection: SimulatedConnection, _ client: SimulatedClient) async {
    func send(_ sql: String, failsWith expected: SQLState? = nil) async -> [[String?]]? {
      await client.think(maxNanoseconds: 80_000_000)
      switch await connection.send(sql) {
      case .answer(let answer): return answer.rows
      case .refused(let error) where error.state == expected: return []
      case .refused(let error): noteIfWrong(error, of: sql)
      case .unknown, .notSent: break
      }
      return nil
    }
    let wallet = 1 + client.random(below: Self.walletCount)
    let read = "SELECT balance + 1 FROM wallets WHERE id = \(wallet) FOR UPDATE"
    let reads = [
      read, "DECLARE held CURSOR FOR \(read); FETCH 1 held",
      "UPDATE wallets SET balance = balance + 1 WHERE id = \(wallet) RETURNING balance",
    ]
    let visit = "INSERT INTO visits VALUES (\(request))"
    guard await send("BEGIN; SET LOCAL application_name = 'payer'; \(visit)") != nil,
      let balance = await send(client.one(of: reads))?.first?.first ?? nil
    else { return }
    if client.oneIn(3) {
      guard await send("SAVEPOINT s; \(visit); SELECT 1 / 0", failsWith: .divisionByZero) != nil,
        await send("ROLLBACK TO s") != nil
      else { return }
    }
    let insert = "INSERT INTO receipts (request, wallet, balance) VALUES (\(request), \(wallet), \(balance))"
    guard await send("UPDATE wallets SET balance = \(balance) WHERE id = \(wallet)") != nil,
      let receipt = await send("\(insert) RETURNING \(Self.receipt)")?.first
    else { return }
    await client.think(maxNanoseconds: 80_000_000)
    var block = Block(receipt: receipt)
    switch await connection.send("COMMIT") {
    case .answer: block.fate = .committed
    case .unknown: block.fate = .unknown
    case .refused(let error): noteIfWrong(error, of: "COMMIT")
    case .notSent: break
    }
    state.withLock { [block] in $0.blocks[request] = block }
  }

  /// Notes an error that no fault explains.
  private func noteIfWrong(_ error: SQLError, of sql: String) {
    guard ["XX", "2", "3", "0A", "42"].contains(where: error.state.code.hasPrefix) else { return }
    note("\(sql) failed with \(error)")
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    func rows(of sql: String) throws -> [[String?]] {
      try cluster.run(on: cluster.members[0]) { try await $0.openSession(timeout: "20s").answer(to: sql).rows }
    }
    for sql in Self.audits {
      if case let found = try rows(of: sql), !found.isEmpty { note("\(sql) found \(found)") }
    }
    let stored = Dictionary(grouping: try rows(of: "SELECT \(Self.receipt) FROM receipts")) { Int32($0[0] ?? "") ?? 0 }
    let blocks = state.withLock(\.blocks)
    for request in Set(stored.keys).union(blocks.keys).sorted() {
      let block = blocks[request] ?? Block()
      let found = stored[request] ?? []
      if found.isEmpty ? block.fate != .committed : block.fate != .aborted && found == [block.receipt] { continue }
      note("request \(request) is \(block.fate), was shown \(block.receipt), and has the receipts \(found)")
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? { state.withLock(\.problem) }

  package var tally: (operations: Int, unknown: Int) {
    state.withLock { ($0.blocks.count, $0.blocks.values.count { $0.fate == .unknown }) }
  }
}
