import CatalogChanges
import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-INDEX: one client builds indexes and drops them again, while the others write into the table, row by row and
/// in transactions. In the end every index that was finished has just the entries of the table's rows, and under a
/// unique one no value is there twice.
package final class IndexWorkload: Workload {
  package let tables: [NewTable] = [Pairs.table("rows", tablets: 2)]
  package let clientCount = 4
  private let operationsPerClient: Int

  private struct State {
    /// Indexes whose end was heard and that nobody has begun to drop; whether they are unique.
    var finished: [String: Bool] = [:]
    var generation = 0
    var operations = 0
    var unknown = 0
  }
  private let state = Mutex(State())
  private static let keyCount: UInt64 = 24
  private static let valueCount: UInt64 = 48

  package init(scale: Int) { operationsPerClient = 20 * scale }

  package func run(_ client: SimulatedClient) async {
    for _ in 0..<operationsPerClient {
      await client.think(maxNanoseconds: client.number == 0 ? 2_000_000_000 : 400_000_000)
      if client.number == 0 {
        await changeIndexes(client)
      } else if client.oneIn(3) {
        await writeTogether(client)
      } else {
        await write(client)
      }
    }
  }

  // MARK: Indexes

  private func changeIndexes(_ client: SimulatedClient) async {
    let (name, isUnique) = state.withLock { state -> (String, Bool) in
      state.generation += 1
      return ("rows_v_\(state.generation)", client.oneIn(2))
    }
    let old = state.withLock { state -> String? in
      // One that stays is written to by everything that follows.
      guard state.finished.count > 1, let old = state.finished.keys.min() else { return nil }
      state.finished[old] = nil
      return old
    }
    if let old { note(await run("DROP INDEX \(old)", client)) }
    let reply = await run("CREATE \(isUnique ? "UNIQUE " : "")INDEX \(name) ON rows (v)", client)
    note(reply)
    if case .answer = reply { state.withLock { $0.finished[name] = isUnique } }
  }

  private func run(_ sql: String, _ client: SimulatedClient) async -> SimulatedClient.Reply<Void> {
    await client.ask(timeoutNanoseconds: 30_000_000_000) { core throws(SQLError) in
      _ = try await core.run(sql, timeout: "25s")
    }
  }

  // MARK: Rows

  private func write(_ client: SimulatedClient) async {
    let sql = Self.statement(client)
    note(await client.ask { core throws(SQLError) in _ = try await core.run(sql, timeout: PairTable.timeout) })
  }

  private func writeTogether(_ client: SimulatedClient) async {
    let statements = [Self.statement(client), Self.statement(client)]
    let pause = client.random(below: 300_000_000)
    note(
      await client.ask { core throws(SQLError) in
        try await PairTable("rows", at: core).inTransaction(.readCommitted) { transaction throws(SQLError) in
          for sql in statements {
            try await transaction.run(sql)
            await core.runtime.loops[0].sleep(nanoseconds: pause)
          }
        }
      })
  }

  /// A write of one row. A move to a key that is taken is refused.
  private static func statement(_ client: SimulatedClient) -> String {
    let key = client.random(below: keyCount)
    let value = client.random(below: valueCount)
    let other = client.random(below: keyCount)
    return switch client.random(below: 5) {
    case 0: "DELETE FROM rows WHERE k = \(key)"
    case 1: "UPDATE rows SET v = \(value) WHERE k = \(key)"
    case 2: "UPDATE rows SET k = \(other)\(client.oneIn(2) ? "" : ", v = \(value)") WHERE k = \(key)"
    default: "INSERT INTO rows VALUES (\(key), \(value)) ON CONFLICT (k) DO NOTHING"
    }
  }

  private func note(_ reply: SimulatedClient.Reply<Void>) {
    state.withLock { state in
      state.operations += 1
      if case .unknown = reply { state.unknown += 1 }
    }
  }

  // MARK: Verdict

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    let rows = (try read("rows") ?? []).map { [PairTable.integer($0[1]) ?? -1, PairTable.integer($0[0]) ?? -1] }
    for (name, isUnique) in state.withLock({ $0.finished }).sorted(by: { $0.key < $1.key }) {
      guard let entries = try read(name) else { return "index \(name) is not there, its client was told otherwise" }
      let found = entries.map { [PairTable.integer($0[0]) ?? -1, PairTable.integer($0[1]) ?? -1] }
      let missing = Set(rows).subtracting(found)
      let extra = Set(found).subtracting(rows)
      if !missing.isEmpty || !extra.isEmpty || found.count != rows.count {
        return
          "index \(name) lacks \(missing.sorted { $0[0] < $1[0] }) and has \(extra.sorted { $0[0] < $1[0] }) too much"
      }
      if isUnique, Set(rows.map { $0[0] }).count != rows.count {
        return "a value is there twice under the unique index \(name)"
      }
    }
    return nil
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
