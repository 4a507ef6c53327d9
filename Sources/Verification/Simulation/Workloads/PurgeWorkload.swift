import CatalogChanges
import Runtime
import Schema
import Synchronization
import Values

/// W-PURGE: clients insert batches of rows whose keys interleave, and delete each batch by one statement, while others update single
/// rows. Every snapshot has a batch whole or not at all, in the table and in its index, and no deleted batch comes back.
///
/// A batch has more rows than a gateway follows at a time, so its index entries go while the tablets still search.
package final class PurgeWorkload: Workload {
  package let tables = [Pairs.table("purged", splits: [PurgeWorkload.batchRows * PurgeWorkload.stride / 2])]
  package let setup = ["CREATE INDEX purged_v ON purged (v)"]
  package let clientCount = 4
  private let roundCount: Int

  /// What clients know of a batch.
  private enum Fate {
    case unsure, present, gone
  }

  private struct State {
    var fates: [Int64: Fate] = [:]
    var finishedCount = 0
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())

  private static let batchRows: Int64 = 47
  /// A key's remainder is the number of its batch.
  private static let stride: Int64 = 1_000
  private static let purgerCount = 2

  package init(scale: Int) { roundCount = 3 * scale }

  package func run(_ client: SimulatedClient) async {
    guard client.number >= Self.purgerCount else { return await purge(client) }
    while state.withLock({ $0.finishedCount < Self.purgerCount }) {
      await client.think(maxNanoseconds: 400_000_000)
      if client.oneIn(3) { await update(client) } else { await look(client) }
    }
  }

  private func purge(_ client: SimulatedClient) async {
    var stored: [Int64] = []
    for round in 0..<roundCount {
      let batch = Int64(round * Self.purgerCount + client.number)
      if await insert(batch, client) { stored.append(batch) }
      await client.think(maxNanoseconds: 500_000_000)
      if round > 0, !stored.isEmpty { await delete(stored.removeFirst(), client) }
    }
    state.withLock { $0.finishedCount += 1 }
  }

  private func insert(_ batch: Int64, _ client: SimulatedClient) async -> Bool {
    state.withLock { $0.fates[batch] = .unsure }
    let values = "g * \(Self.stride) + \(batch), g * 17 % \(Self.batchRows)"
    guard
      case .answer = await run(
        "INSERT INTO purged SELECT \(values) FROM generate_series(1, \(Self.batchRows)) g", client)
    else { return false }
    state.withLock { $0.fates[batch] = .present }
    return true
  }

  private func delete(_ batch: Int64, _ client: SimulatedClient) async {
    let delete = "DELETE FROM purged WHERE k % \(Self.stride) = \(batch)"
    if client.oneIn(4) { await run("BEGIN; \(delete); ROLLBACK", client) }
    state.withLock { $0.fates[batch] = .unsure }
    let script = client.oneIn(3) ? "BEGIN; SAVEPOINT s; \(delete); ROLLBACK TO s; \(delete); COMMIT" : delete
    let reply = await run(script, client)
    state.withLock { state in
      if case .answer = reply { state.fates[batch] = .gone }
    }
  }

  private func update(_ client: SimulatedClient) async {
    let row = Int64(1 + client.random(below: UInt64(Self.batchRows)))
    let batch = Int64(client.random(below: UInt64(roundCount * Self.purgerCount)))
    await run("UPDATE purged SET v = v + 100 WHERE k = \(row * Self.stride + batch)", client)
  }

  private func look(_ client: SimulatedClient) async {
    let before = state.withLock { $0.fates }
    let script = """
      SET enable_seqscan = off;
      SELECT k, v, 0::int8 FROM purged WHERE k >= 0 UNION ALL SELECT k, v, 1 FROM purged WHERE v >= 0
      """
    guard case .answer(let answer) = await run(script, client) else { return }
    let found = answer.map { $0.compactMap(PairTable.integer) }
    let rows = found.filter { $0[2] == 0 }.map { [$0[0], $0[1]] }
    let entries = found.filter { $0[2] == 1 }.map { [$0[0], $0[1]] }
    state.withLock { state in
      let lasting = before.filter { [after = state.fates] in after[$0.key] == $0.value }
      state.problem = state.problem ?? Self.problem(in: rows, entries, fates: lasting)
    }
  }

  private static func problem(in rows: [[Int64]], _ entries: [[Int64]], fates: [Int64: Fate]) -> String? {
    guard entries.count == rows.count, Set(entries) == Set(rows) else {
      return
        "the index and its table differ in the rows \(Set(entries).symmetricDifference(rows).map { $0[0] }.sorted())"
    }
    let counts = Dictionary(rows.map { ($0[0] % stride, Int64(1)) }, uniquingKeysWith: +)
    for batch in Set(counts.keys).union(fates.keys).sorted() {
      let count = counts[batch, default: 0]
      let fate = fates[batch, default: .unsure]
      guard count == batchRows && fate != .gone || count == 0 && fate != .present else {
        return "batch \(batch) is \(fate), and has \(count) of its \(batchRows) rows"
      }
    }
    return nil
  }

  @discardableResult
  private func run(_ sql: String, _ client: SimulatedClient) async -> SimulatedClient.Reply<[Row]> {
    let reply = await client.ask(timeoutNanoseconds: 30_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "25s")
    }
    state.withLock { state in
      state.operations += 1
      if case .unknown = reply { state.unknown += 1 }
      if case .refused(let error) = reply, [.internalError, .syntaxError, .uniqueViolation].contains(error.state) {
        state.problem = state.problem ?? "\(sql): \(error.message)"
      }
    }
    return reply
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    func pairs(_ name: String) throws -> [[Int64]] { try (read(name) ?? []).map { $0.compactMap(PairTable.integer) } }
    let rows = try pairs("purged")
    let entries = try pairs("purged_v").map { [$0[1], $0[0]] }
    return state.withLock { $0.problem ?? Self.problem(in: rows, entries, fates: $0.fates) }
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
