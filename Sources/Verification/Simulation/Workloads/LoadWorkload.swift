import CatalogChanges
import Runtime
import Schema
import Synchronization
import Values

/// W-LOAD: one client fills new tables in bulk and builds indexes on them, while the others write single rows to the same tables. In
/// the end a load is there whole or not at all, no acknowledged row is lost, and each index has just the entries of its table's rows.
/// A second table refers to the first. It may be loaded too, and has no row without its key.
package final class LoadWorkload: Workload {
  package let tables: [NewTable] = []
  package let clientCount = 3
  private let roundCount: Int

  private struct Round {
    /// Nil where its outcome is not known.
    var isLoaded: Bool? = false
    var indexes: [String] = []
    /// The keys of single rows whose inserts were acknowledged.
    var inserted: [Int64] = []
  }

  private struct State {
    /// By the name of the table.
    var rounds: [String: Round] = [:]
    var current: String?
    var isOver = false
    /// Above the keys and values of the loads.
    var lastNumber: Int64 = 1_000
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())

  /// A prime, so that multiples of any smaller number are a permutation of the keys.
  private static let rowCount: Int64 = 41

  package init(scale: Int) { roundCount = 3 * scale }

  package func run(_ client: SimulatedClient) async {
    if client.number == 0 {
      for round in 0..<roundCount { await load("loaded_\(round)", client) }
      return state.withLock { $0.isOver = true }
    }
    while !state.withLock({ $0.isOver }) {
      await client.think(maxNanoseconds: client.oneIn(3) ? 1_000_000_000 : 30_000_000)
      if let table = state.withLock({ $0.current }) { await write(to: table, client) }
    }
  }

  private func load(_ table: String, _ client: SimulatedClient) async {
    let split = client.oneIn(3) ? "SPLIT INTO 2 TABLETS" : ""
    guard case .answer = await run("CREATE TABLE \(table) (k bigint PRIMARY KEY, v bigint) \(split)", client) else {
      return await client.think(maxNanoseconds: 2_000_000_000)
    }
    state.withLock { ($0.rounds[table], $0.current) = (Round(), table) }
    await createIndex("\(table)_before", on: table, client)
    await run("CREATE TABLE \(table)_child (k bigint PRIMARY KEY, v bigint REFERENCES \(table))", client)
    let hasDuplicate = client.oneIn(5)
    let rows = "generate_series(0, \(hasDuplicate ? Self.rowCount : Self.rowCount - 1)) g"
    let reply = await run("INSERT INTO \(table) SELECT g * 17 % \(Self.rowCount), g FROM \(rows)", client)
    state.withLock { state in
      switch reply {
      case .answer:
        state.rounds[table]?.isLoaded = true
        if hasDuplicate { state.problem = "the load of \(table) did not find its duplicate" }
      case .unknown: state.rounds[table]?.isLoaded = hasDuplicate ? false : nil
      case .refused, .notSent: break
      }
    }
    await run("INSERT INTO \(table)_child SELECT g, g / 2 FROM generate_series(0, \(Self.rowCount)) g", client)
    if split.isEmpty, client.oneIn(3) { await run("ALTER TABLE \(table) SPLIT AT VALUES ((20))", client) }
    await createIndex("\(table)_after", on: table, client)
  }

  private func createIndex(_ name: String, on table: String, _ client: SimulatedClient) async {
    let reply = await run("CREATE \(client.oneIn(2) ? "UNIQUE" : "") INDEX \(name) ON \(table) (v)", client)
    state.withLock { state in
      if case .answer = reply { state.rounds[table]?.indexes.append(name) }
      if case .refused(let error) = reply, error.state == .uniqueViolation {
        state.problem = "the build of \(name) found a duplicate where there never was one"
      }
    }
  }

  /// Every value is new, so a table has no duplicate at any time.
  private func write(to table: String, _ client: SimulatedClient) async {
    let number = state.withLock { state in
      state.lastNumber += 1
      return state.lastNumber
    }
    if client.oneIn(10) {
      await run("INSERT INTO \(table)_child VALUES (\(number), \(client.oneIn(2) ? "NULL" : "7"))", client)
      return
    }
    guard client.oneIn(8) else {
      await run("UPDATE \(table) SET v = \(number) WHERE k = \(client.random(below: UInt64(Self.rowCount)))", client)
      return
    }
    guard case .answer = await run("INSERT INTO \(table) VALUES (\(number), \(number))", client) else { return }
    state.withLock { $0.rounds[table]?.inserted.append(number) }
  }

  @discardableResult
  private func run(_ sql: String, _ client: SimulatedClient) async -> SimulatedClient.Reply<[Row]> {
    let reply = await client.ask(timeoutNanoseconds: 30_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "25s")
    }
    state.withLock { state in
      state.operations += 1
      if case .unknown = reply { state.unknown += 1 }
      if case .refused(let error) = reply, [.internalError, .syntaxError].contains(error.state) {
        state.problem = "\(sql): \(error.message)"
      }
    }
    return reply
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    let (rounds, problem) = state.withLock { ($0.rounds, $0.problem) }
    if let problem { return problem }
    func pairs(_ name: String) throws -> [[Int64]] { try (read(name) ?? []).map { $0.compactMap(PairTable.integer) } }
    for (table, round) in rounds.sorted(by: { $0.key < $1.key }) {
      let rows = try pairs(table)
      let loadedCount = Int64(rows.count { $0[0] < Self.rowCount })
      guard loadedCount == Self.rowCount && round.isLoaded != false || loadedCount == 0 && round.isLoaded != true else {
        return "\(table) has \(loadedCount) of the \(Self.rowCount) rows of its load, and its client heard otherwise"
      }
      if let lost = Set(round.inserted).subtracting(rows.map { $0[0] }).min() { return "\(table) has lost row \(lost)" }
      let referenced = Set(try pairs("\(table)_child").flatMap { $0.dropFirst() })
      if let absent = referenced.subtracting(rows.map { $0[0] }).min() {
        return "\(table) lacks referenced row \(absent)"
      }
      for index in round.indexes {
        let entries = try pairs(index).map { [$0[1], $0[0]] }
        guard entries.count == rows.count, Set(entries) == Set(rows) else {
          return
            "\(index) and its table differ in the rows \(Set(entries).symmetricDifference(rows).map { $0[0] }.sorted())"
        }
      }
    }
    return nil
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
