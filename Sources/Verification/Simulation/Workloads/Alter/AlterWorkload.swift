import CatalogChanges
import Keys
import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-ALTER: three clients change the same few tables and other objects at the same time, in every way and by SQL, while two
/// others write rows and read them.
///
/// Each aspect of the catalog and each row is a register (`LastWrites`). Whenever a client looks, and in the end, each has the
/// value of its last acknowledged write: no change has undone another one, or lost a row.
package final class AlterWorkload: Workload {
  package let tables: [NewTable] = []
  package let clientCount = 5
  private static let changerCount = 3
  private let operationsPerClient: Int

  private struct RowKey: Hashable, Comparable {
    var table: Int
    var key: Int64
    static func < (a: Self, b: Self) -> Bool { (a.table, a.key) < (b.table, b.key) }
  }
  private struct State {
    /// Nil while the first client makes the objects.
    var isOpen: Bool?
    var lastNumber = 0
    var aspects: [String: (aspect: Aspect, history: LastWrites)] = [:]
    var rows: [RowKey: LastWrites] = [:]
    var truncations: [Int: [LastWrites.Write]] = [:]
    var catalogReads: [(facts: CatalogFacts, during: ClosedRange<UInt64>)] = []
    var tableReads: [(table: Int, values: [Int64: String], during: ClosedRange<UInt64>)] = []
    var operations = 0
    var unknown = 0
    var problem: String?

    mutating func note(_ found: String?) { problem = problem ?? found }
  }
  private let state = Mutex(State())

  package init(scale: Int) { operationsPerClient = 12 * scale }

  package func run(_ client: SimulatedClient) async {
    if client.number == 0 {
      let isOpen = await open(client)
      state.withLock { $0.isOpen = isOpen }
    }
    while state.withLock({ $0.isOpen }) == nil { await client.loop.sleep(nanoseconds: 50_000_000) }
    guard state.withLock({ $0.isOpen }) == true else { return }
    for _ in 0..<operationsPerClient {
      if client.number < Self.changerCount {
        await client.think(maxNanoseconds: 300_000_000)
        await change(client)
        await readCatalog(client)
      } else {
        await client.think(maxNanoseconds: 500_000_000)
        await write(client)
        if client.oneIn(2) { await readTable(client) }
      }
    }
  }

  private func nextNumber() -> Int {
    state.withLock { state in
      state.lastNumber += 1
      return state.lastNumber
    }
  }

  /// The catalog of any node, as a client may remember it.
  private func recentCatalog(_ client: SimulatedClient) -> CatalogSnapshot? {
    client.registry.running.compactMap { client.registry.core(of: $0)?.catalog.current }.max { $0.version < $1.version }
  }

  private func anyTable(_ client: SimulatedClient) -> (key: Int, value: TableDescriptor)? {
    let tables = recentCatalog(client).map { CatalogFacts($0).tables.sorted { $0.key < $1.key } } ?? []
    return tables.isEmpty ? nil : tables[Int(client.random(below: UInt64(tables.count)))]
  }

  /// - Returns: the reply, and the statement as a write without a value.
  private func run(_ sql: String, _ client: SimulatedClient) async -> (SimulatedClient.Reply<[Row]>, LastWrites.Write) {
    let start = client.now
    let reply = await client.ask(timeoutNanoseconds: 23_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "20s")
    }
    var write = LastWrites.Write(start: start, end: client.now, outcome: .refused)
    state.withLock { state in
      state.operations += 1
      switch reply {
      case .answer: write.outcome = .acknowledged
      case .unknown:
        write.outcome = .unknown
        state.unknown += 1
      case .refused(let error) where [.internalError, .syntaxError, .checkViolation].contains(error.state):
        state.note("\(sql): \(error.message)")
      case .refused, .notSent: break
      }
    }
    return (reply, write)
  }

  // MARK: The catalog

  private func open(_ client: SimulatedClient) async -> Bool {
    let duplicates = ["42710", "42P06", "42P07", "42723"].map { SQLState(code: $0) }
    statements: for statement in Alterations.setup {
      for _ in 0..<20 {
        switch await run(statement, client).0 {
        case .answer: continue statements
        case .refused(let error) where duplicates.contains(error.state): continue statements
        case .refused, .unknown, .notSent: await client.think(maxNanoseconds: 1_000_000_000)
        }
      }
      return false
    }
    // A request whose answer was lost may make it again after it is dropped.
    let made = LastWrites.Write(value: CatalogFacts.present, start: 0, end: 0, outcome: .unknown)
    state.withLock { $0.aspects["s0"] = (Aspect("s0"), LastWrites(writes: [made])) }
    for isPartitioned in [false, true] {
      guard let table = alterations(client)?.createTable(isPartitioned: isPartitioned) else { continue }
      record([table], await run(table.sql, client).1)
    }
    return true
  }

  private func alterations(_ client: SimulatedClient) -> Alterations? {
    recentCatalog(client).map {
      Alterations(catalog: $0, facts: CatalogFacts($0), client: client, number: nextNumber())
    }
  }

  private func change(_ client: SimulatedClient) async {
    guard let first = alterations(client)?.draw(), let second = alterations(client)?.draw() else { return }
    guard first.mayBeInBlock, second.mayBeInBlock, client.oneIn(2) else {
      return record([first], await run(first.sql, client).1)
    }
    // Other statements read the catalog meanwhile, and wait with their changes.
    let begun = "BEGIN; \(first.sql); SELECT pg_sleep(0.\(client.random(below: 5)))"
    switch client.random(below: 6) {
    case 0: _ = await run("\(begun); \(second.sql); ROLLBACK", client)
    case 1: record([first], await run("\(begun); SAVEPOINT s; \(second.sql); ROLLBACK TO s; COMMIT", client).1)
    case 2, 3: record([first], await run("\(begun); COMMIT", client).1)
    default: record([first, second], await run("\(begun); \(second.sql); COMMIT", client).1)
    }
  }

  private func record(_ alterations: [Alteration], _ write: LastWrites.Write) {
    state.withLock { state in
      for (aspect, value) in alterations.flatMap(\.sets) {
        var valued = write
        valued.value = value
        var known = state.aspects[aspect.name] ?? (aspect, LastWrites())
        known.aspect.tables += aspect.tables.filter { !known.aspect.tables.contains($0) }
        known.history.writes.append(valued)
        state.aspects[aspect.name] = known
      }
      for table in alterations.compactMap(\.empties) { state.truncations[table, default: []].append(write) }
    }
  }

  private func readCatalog(_ client: SimulatedClient) async {
    let start = client.now
    let reply = await client.ask { core throws(SQLError) in try await Self.currentCatalog(at: core) }
    guard case .answer(let catalog) = reply else { return }
    state.withLock { $0.catalogReads.append((CatalogFacts(catalog), start...client.now)) }
  }

  private static func currentCatalog(at core: NodeCore) async throws(SQLError) -> CatalogSnapshot {
    try await core.gateway.requireCurrentCatalog(deadline: nil)
    return core.catalog.current
  }

  // MARK: Rows

  /// Each writer has keys of its own. Some keep their transaction open, so that schema changes wait.
  private func write(_ client: SimulatedClient) async {
    guard let (id, table) = anyTable(client) else { return }
    let number = nextNumber()
    let first = Int64(client.number * 1_000)
    let own = state.withLock { $0.rows.keys.filter { $0.table == id && $0.key / 1_000 == first / 1_000 }.sorted() }
    var (key, value): (Int64, String?) = (first + Int64(own.count), "\(number)")
    var sql = "INSERT INTO \(table.qualified) (k, v, b) VALUES (\(key), \(number), \(key))"
    if !own.isEmpty, client.oneIn(3) {
      key = own[Int(client.random(below: UInt64(own.count)))].key
      if client.oneIn(4) { value = nil }
      sql = value == nil ? "DELETE FROM \(table.qualified)" : "UPDATE \(table.qualified) SET v = \(number)"
      sql += " WHERE k = \(key)"
    }
    sql += " RETURNING v"
    if client.oneIn(2) { sql = "BEGIN; \(sql); SELECT pg_sleep(0.\(client.random(below: 6))); COMMIT" }
    var (reply, write) = await run(sql, client)
    write.value = value
    if case .answer(let rows) = reply, rows.first.flatMap({ PairTable.integer($0[0]) }) == nil {
      write.outcome = .refused
    }
    state.withLock { $0.rows[RowKey(table: id, key: key), default: LastWrites()].writes.append(write) }
  }

  /// The last column says whether a row has all its values.
  private static func query(of table: TableDescriptor, where condition: String = "true") -> String {
    let added = table.visibleColumns.filter { $0.name.hasPrefix("x") }.map { " AND \($0.name) IS NOT NULL" }
    return "SELECT k::bigint, v, b = k\(added.joined()) FROM \(table.qualified) WHERE \(condition)"
  }

  private func readTable(_ client: SimulatedClient) async {
    guard let (id, table) = anyTable(client) else { return }
    // Some go by an index.
    let query = Self.query(of: table, where: ["true", "v BETWEEN 0 AND 9999", "b >= 0"][Int(client.random(below: 3))])
    // The age of a stale read depends on the nodes' clocks, which faults set.
    let isStale = client.oneIn(3)
    let (reply, read) = await run((isStale ? "SET apus.read_staleness = '2s'; " : "") + query, client)
    guard case .answer(let rows) = reply else { return }
    record(rows, of: id, during: (isStale ? 0 : read.start)...read.end)
  }

  private func record(_ rows: [Row], of table: Int, during: ClosedRange<UInt64>) {
    state.withLock { state in
      var values: [Int64: String] = [:]
      for row in rows {
        guard case .int8(let key) = row[0], case .int8(let value) = row[1], case .bool(true) = row[2] else {
          return state.note("a row of table \(table) lacks values at \(during.upperBound / 1000) µs: \(row)")
        }
        if values.updateValue("\(value)", forKey: key) != nil { state.note("table \(table) has row \(key) twice") }
      }
      state.tableReads.append((table, values, during))
    }
  }

  // MARK: Verdict

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    let now = cluster.world.nowNanoseconds + 1
    let facts = CatalogFacts(try cluster.run(on: cluster.members[0]) { try await Self.currentCatalog(at: $0) })
    state.withLock { $0.catalogReads.append((facts, now...now)) }
    for (id, table) in facts.tables.sorted(by: { $0.key < $1.key }) {
      let rows = try cluster.run(on: cluster.members[0]) { try await $0.run(Self.query(of: table), timeout: "20s") }
      record(rows, of: id, during: now...now)
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    state.withLock { $0.problem ?? Self.problem(withCatalogsIn: $0) ?? Self.problem(withRowsIn: $0) }
  }

  private static func problem(withCatalogsIn state: State) -> String? {
    let aspects = state.aspects.values.sorted { $0.aspect < $1.aspect }
    for (facts, during) in state.catalogReads {
      if let problem = facts.problem { return "\(problem) at \(during.lowerBound / 1000) µs" }
      for (aspect, history) in aspects
      where !facts.undecided.contains(aspect.name) && aspect.tables.allSatisfy({ facts.tables[$0] != nil }) {
        guard let problem = history.problem(withRead: facts.values[aspect.name], during: during) else { continue }
        return "\(aspect.name) \(problem)"
      }
    }
    return nil
  }

  private static func problem(withRowsIn state: State) -> String? {
    for (table, values, during) in state.tableReads {
      for key in Set(values.keys).union(state.rows.keys.filter { $0.table == table }.map(\.key)).sorted() {
        var history = state.rows[RowKey(table: table, key: key)] ?? LastWrites()
        history.writes += state.truncations[table]?.filter { $0.outcome != .refused } ?? []
        guard let problem = history.problem(withRead: values[key], during: during) else { continue }
        return "row \(key) of table \(table) \(problem)"
      }
    }
    return nil
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
