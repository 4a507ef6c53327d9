import CatalogChanges
import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-SHAPE: clients insert different rows and count them up, by SQL, while another one changes where the rows lie: it splits the
/// table, moves it to another tablespace and back, takes its primary key away, and makes indexes. A second table has partitions,
/// some in a tablet that they share and one in a tablespace of its own. These are emptied and filled again, replaced,
/// or detached and attached again.
///
/// An acknowledged row is in every read that begins after its answer, once, and has been counted up as often as was acknowledged.
package final class ShapeWorkload: Workload {
  package let tables: [NewTable] = []
  package let clientCount = 4
  private let operationsPerClient: Int
  private static let names = ["shape", "parted"]

  /// What is known of a row.
  private struct Element {
    /// When the answer to its insertion came; nil where none came.
    var since: UInt64?
    var counted: Int64 = 0
    var maybeCounted: Int64 = 0
  }
  private struct State {
    /// Which of the tables are there.
    var open: [String] = []
    var elements: [String: [Int64: Element]] = [:]
    var operations = 0
    var unknown = 0
    var problem: String?
  }
  private let state = Mutex(State())

  package init(scale: Int) { operationsPerClient = 16 * scale }

  package func run(_ client: SimulatedClient) async {
    if client.number == 0 { await open(client) }
    for number in 0..<operationsPerClient {
      await client.think(maxNanoseconds: client.number == 0 ? 1_500_000_000 : 500_000_000)
      let open = state.withLock { $0.open }
      guard !open.isEmpty else { continue }
      let table = open[Int(client.random(below: UInt64(open.count)))]
      if client.number == 0 {
        if open.count == Self.names.count { await reshape(client) }
      } else if client.oneIn(4) {
        await readAll(table, client)
      } else {
        await write(Int64(client.number * 1_000 + number), table, client)
      }
    }
  }

  private func run(_ sql: String, _ client: SimulatedClient, seconds: UInt64 = 9) async -> SimulatedClient.Reply<[Row]>
  {
    let reply = await client.ask(timeoutNanoseconds: (seconds + 3) * 1_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "\(seconds)s")
    }
    state.withLock { state in
      state.operations += 1
      switch reply {
      case .unknown: state.unknown += 1
      case .refused(let error) where error.state == .internalError || error.state == .undefinedTable:
        note("\(sql): \(error.message)", in: &state)
      case .refused, .answer, .notSent: break
      }
    }
    return reply
  }

  // MARK: Shapes

  private func open(_ client: SimulatedClient) async {
    let columns = "k bigint, v bigint NOT NULL DEFAULT 0, PRIMARY KEY (k)"
    let scripts = [
      "shape": ["CREATE TABLE IF NOT EXISTS shape (\(columns))"],
      "parted": [
        "CREATE TABLE IF NOT EXISTS parted (\(columns)) PARTITION BY RANGE (k)",
        "CREATE TABLE IF NOT EXISTS parted_1 PARTITION OF parted FOR VALUES FROM (MINVALUE) TO (2000)",
        "CREATE TABLE IF NOT EXISTS parted_2 PARTITION OF parted FOR VALUES FROM (2000) TO (3000) TABLESPACE other",
        "CREATE TABLE IF NOT EXISTS parted_3 PARTITION OF parted FOR VALUES FROM (3000) TO (MAXVALUE)",
      ],
    ]
    // Where there is a node to spare, it gets a read replica.
    let readers = #"read_replica_placement = '{"num_replicas": 1}'"#
    _ = await run("CREATE TABLESPACE other WITH (survive = 'zone', \(readers))", client, seconds: 20)
    guard await isDone("CREATE TABLESPACE other WITH (survive = 'zone')", client) else { return }
    for name in Self.names {
      var isOpen = true
      for statement in scripts[name] ?? [] where isOpen { isOpen = await isDone(statement, client) }
      if isOpen { state.withLock { $0.open.append(name) } }
    }
  }

  /// Tries until a definition is there.
  private func isDone(_ statement: String, _ client: SimulatedClient) async -> Bool {
    for _ in 0..<20 {
      switch await run(statement, client, seconds: 20) {
      case .answer: return true
      case .refused(let error) where error.state == .duplicateObject: return true
      case .refused, .unknown, .notSent: await client.think(maxNanoseconds: 1_000_000_000)
      }
    }
    return false
  }

  private func reshape(_ client: SimulatedClient) async {
    let splits = [
      "ALTER TABLE shape SPLIT INTO 3 TABLETS", "ALTER TABLE shape SPLIT AT VALUES ((1500), (2500))",
      "ALTER TABLE shape SPLIT INTO 1 TABLETS",
    ]
    let changes = [
      "ALTER TABLE shape SET TABLESPACE other",
      "ALTER TABLE shape SET TABLESPACE pg_default", "ALTER TABLE shape DROP CONSTRAINT IF EXISTS shape_pkey",
      "ALTER TABLE shape ADD PRIMARY KEY (k)", "CREATE INDEX IF NOT EXISTS shape_v ON shape (v)",
      "DROP INDEX IF EXISTS shape_v", "CREATE INDEX IF NOT EXISTS parted_v ON parted (v)",
      "DROP INDEX IF EXISTS parted_v",
    ]
    func draw(_ statements: [String]) -> String { statements[Int(client.random(below: UInt64(statements.count)))] }
    switch client.random(below: 5) {
    case 4: _ = await run(client.oneIn(2) ? reload(client) : reattach(client), client, seconds: 25)
    case 0:
      let end = client.oneIn(2) ? "COMMIT" : "ROLLBACK"
      _ = await run("BEGIN; \(draw(changes)); \(draw(changes)); \(end)", client, seconds: 25)
    default: _ = await run(draw(splits + changes), client, seconds: 25)
    }
  }

  /// A transaction that takes the rows of a partition away and puts them back. The old ones stay in the store, beside others that no
  /// client has inserted.
  private func reload(_ client: SimulatedClient) -> String {
    let number = 1 + Int(client.random(below: 2))
    let (name, start) = ("parted_\(number)", number * 1_000 + 800)
    let bounds = number == 1 ? "FROM (MINVALUE) TO (2000)" : "FROM (2000) TO (3000) TABLESPACE other"
    let removal =
      client.oneIn(2)
      ? "TRUNCATE \(name)" : "DROP TABLE \(name); CREATE TABLE \(name) PARTITION OF parted FOR VALUES \(bounds)"
    // The first statement keeps writers out.
    return """
      BEGIN; ALTER TABLE parted ALTER v SET DEFAULT 0; CREATE TABLE kept AS TABLE \(name);
      INSERT INTO \(name) (k) SELECT generate_series(\(start), \(start + 100)); \(removal);
      INSERT INTO parted TABLE kept; DROP TABLE kept; \(client.oneIn(4) ? "ROLLBACK" : "COMMIT")
      """
  }

  /// A transaction in which the rows of a partition are those of a table for a while, and get other column ids there.
  private func reattach(_ client: SimulatedClient) -> String {
    let number = 1 + Int(client.random(below: 2))
    let (name, bounds) = ("parted_\(number)", number == 1 ? "FROM (MINVALUE) TO (2000)" : "FROM (2000) TO (3000)")
    let change = client.oneIn(2) ? "UPDATE \(name) SET v = v" : "ALTER TABLE \(name) ALTER v TYPE bigint USING v + 0"
    return """
      BEGIN; ALTER TABLE parted DETACH PARTITION \(name); \(change);
      ALTER TABLE parted ATTACH PARTITION \(name) FOR VALUES \(bounds); \(client.oneIn(4) ? "ROLLBACK" : "COMMIT")
      """
  }

  // MARK: Rows

  private func write(_ key: Int64, _ table: String, _ client: SimulatedClient) async {
    let own = state.withLock { state in
      state.elements[table, default: [:]].filter { $0.value.since != nil && $0.key / 1_000 == key / 1_000 }.keys
        .sorted()
    }
    guard client.oneIn(2), !own.isEmpty else { return await insert(key, table, client) }
    let counted = own[Int(client.random(below: UInt64(own.count)))]
    let reply = await run("UPDATE \(table) SET v = v + 1 WHERE k = \(counted) RETURNING v", client)
    state.withLock { state in
      switch reply {
      case .answer(let rows) where rows.count == 1: state.elements[table]?[counted]?.counted += 1
      case .answer(let rows): note("\(rows.count) rows of \(table) have the key \(counted)", in: &state)
      case .unknown: state.elements[table]?[counted]?.maybeCounted += 1
      case .refused, .notSent: break
      }
    }
  }

  private func insert(_ key: Int64, _ table: String, _ client: SimulatedClient) async {
    state.withLock { $0.elements[table, default: [:]][key] = Element() }
    let reply = await run("INSERT INTO \(table) (k) VALUES (\(key))", client)
    state.withLock { state in
      switch reply {
      case .answer: state.elements[table]?[key]?.since = client.now
      case .unknown: break
      case .refused(let error):
        if error.state == .uniqueViolation { note("\(key) was in \(table) before it was inserted", in: &state) }
        // Nothing was changed, so it must never be seen.
        state.elements[table]?[key] = nil
      case .notSent: state.elements[table]?[key] = nil
      }
    }
  }

  /// Some reads may be a little old, and come from the nearest replica.
  private func readAll(_ table: String, _ client: SimulatedClient) async {
    let isOld = client.oneIn(3)
    // How old it may be depends on the nodes' clocks, which faults set.
    let start = isOld ? 0 : client.now
    let setting = isOld ? "SET apus.read_staleness = '1s'; " : ""
    // By the index on `v`, where there is one.
    let condition = client.oneIn(3) ? " WHERE v BETWEEN 0 AND 1000" : ""
    guard case .answer(let rows) = await run("\(setting)SELECT k, v FROM \(table)\(condition)", client) else { return }
    state.withLock { check(rows, of: table, since: start, in: &$0) }
  }

  private func check(_ rows: [Row], of table: String, since start: UInt64, in state: inout State) {
    let known = state.elements[table] ?? [:]
    let seen = rows.compactMap { PairTable.integer($0[0]) }
    if Set(seen).count != seen.count { note("a read of \(table) has a row twice", in: &state) }
    for key in seen.sorted() where known[key] == nil {
      note("a read of \(table) has \(key), which was not inserted or was refused", in: &state)
    }
    let all = Set(seen)
    for (key, element) in known.sorted(by: { $0.key < $1.key }) {
      guard let since = element.since, since < start, !all.contains(key) else { continue }
      note("\(key), acknowledged at \(since / 1000) µs, is missing in \(table) from \(start / 1000) µs on", in: &state)
    }
  }

  private func note(_ problem: String, in state: inout State) { state.problem = state.problem ?? problem }

  // MARK: Verdict

  package func verdict(read: (String) throws -> [Row]?) throws -> String? {
    for table in state.withLock({ $0.open }) {
      guard let rows = try read(table) else { return "table \(table) is gone" }
      state.withLock { state in
        check(rows, of: table, since: .max, in: &state)
        for row in rows {
          guard let key = PairTable.integer(row[0]), let value = PairTable.integer(row[1]),
            let element = state.elements[table]?[key]
          else { continue }
          guard !(element.counted...element.counted + element.maybeCounted).contains(value) else { continue }
          note(
            "\(key) of \(table) is at \(value), after \(element.counted) changes and \(element.maybeCounted) unknown ones",
            in: &state)
        }
      }
    }
    return state.withLock { $0.problem }
  }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown) } }
}
