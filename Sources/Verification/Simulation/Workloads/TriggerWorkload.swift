import Node
import Runtime
import Schema
import Synchronization
import Values

/// W-TRIGGER: clients upsert, update and delete rows of a table with triggers of every kind, and with inverted indexes. Each
/// trigger logs its firing under the number of the client's operation. An acknowledged operation has fired each trigger once for
/// each row that it returned, a refused one none, and one with an unknown outcome all or none. Readers compare what the indexes find
/// with a scan, while one client drops an index and builds it again.
package final class TriggerWorkload: Workload {
  /// `counts` has the number of items for each remainder of their keys.
  package let tables = [Pairs.table("counts", tablets: 2)]
  package var setup: [String] { [Self.schema] }
  package let clientCount = 5
  private let operationsPerClient: Int

  private struct State {
    /// The keys of the rows that each operation has changed; none for one that was refused.
    var changed: [Int64: [Int64]] = [:]
    var unknown: Set<Int64> = []
    var operations = 0
    var problem: String?
  }
  private let state = Mutex(State())
  private static let keyCount: UInt64 = 12
  private static let tagCount: UInt64 = 5
  /// The triggers that log, by their numbers in `firings`.
  private static let kinds: [Int64: String] = [1: "BEFORE", 2: "AFTER", 3: "deferred", 4: "statement"]

  private static let schema = """
    CREATE TABLE items (k int8 PRIMARY KEY, tags int8[] NOT NULL, facts jsonb, turns int8) SPLIT INTO 3 TABLETS;
    CREATE TABLE firings (operation int8, kind int8, k int8, turns int8) SPLIT INTO 2 TABLETS;
    CREATE INDEX items_tags ON items USING gin (tags);
    CREATE INDEX items_facts ON items USING gin (facts);
    CREATE FUNCTION note(kind int8, k int8, turns int8) RETURNS void LANGUAGE sql
      AS $$ INSERT INTO firings VALUES (current_setting('workload.operation')::int8, kind, k, turns) $$;
    CREATE FUNCTION complete() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      NEW.turns := coalesce(OLD.turns, 0) + 1;
      NEW.facts := jsonb_build_object('first', NEW.tags[1]);
      RETURN NEW;
    END $$;
    CREATE FUNCTION before_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      PERFORM note(1, OLD.k, 0);
      RETURN coalesce(NEW, OLD);
    END $$;
    CREATE FUNCTION after_row() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      PERFORM note(TG_ARGV[0]::int8, coalesce(NEW.k, OLD.k), coalesce(NEW.turns, 0) - coalesce(OLD.turns, 0));
      IF TG_ARGV[0] = '2' AND TG_OP <> 'UPDATE' THEN
        INSERT INTO counts VALUES (coalesce(NEW.k, OLD.k) % 3, CASE TG_OP WHEN 'INSERT' THEN 1 ELSE -1 END)
          ON CONFLICT (k) DO UPDATE SET v = counts.v + excluded.v;
      END IF;
      RETURN NULL;
    END $$;
    CREATE FUNCTION after_statement() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      PERFORM note(4, k, 0) FROM changed;
      RETURN NULL;
    END $$;
    CREATE TRIGGER complete BEFORE INSERT OR UPDATE ON items FOR EACH ROW EXECUTE FUNCTION complete();
    CREATE TRIGGER before_row BEFORE UPDATE OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION before_row();
    CREATE TRIGGER after_row AFTER INSERT OR UPDATE OR DELETE ON items FOR EACH ROW EXECUTE FUNCTION after_row(2);
    CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT OR UPDATE OR DELETE ON items INITIALLY DEFERRED
      FOR EACH ROW EXECUTE FUNCTION after_row(3);
    CREATE TRIGGER inserted AFTER INSERT ON items REFERENCING NEW TABLE changed EXECUTE FUNCTION after_statement();
    CREATE TRIGGER updated AFTER UPDATE ON items REFERENCING NEW TABLE changed EXECUTE FUNCTION after_statement();
    CREATE TRIGGER deleted AFTER DELETE ON items REFERENCING OLD TABLE changed EXECUTE FUNCTION after_statement()
    """

  package init(scale: Int) { operationsPerClient = 14 * scale }

  package func run(_ client: SimulatedClient) async {
    for step in 0..<operationsPerClient {
      await client.think(maxNanoseconds: 400_000_000)
      if client.number == 0, client.oneIn(3) {
        for sql in ["DROP INDEX IF EXISTS items_facts", "CREATE INDEX items_facts ON items USING gin (facts)"] {
          _ = await run(sql, client)
        }
      } else if client.oneIn(4) {
        await search(client)
      } else {
        await write(Int64(client.number * 1_000_000 + step), client)
      }
    }
  }

  /// Notes an error that no fault explains: the workload would check nothing if its statements were wrong.
  private func run(_ sql: String, _ client: SimulatedClient) async -> SimulatedClient.Reply<[Row]> {
    let reply = await client.ask(timeoutNanoseconds: 20_000_000_000) { core throws(SQLError) in
      try await core.run(sql, timeout: "15s")
    }
    if case .refused(let error) = reply,
      ["XX", "0A", "22", "27", "42601", "42703", "42804", "42883"].contains(where: { error.state.code.hasPrefix($0) })
    {
      note("\(sql) failed with \(error.state.code): \(error.message)")
    }
    return reply
  }

  private func note(_ problem: String) { state.withLock { $0.problem = $0.problem ?? problem } }

  // MARK: Clients

  private func write(_ operation: Int64, _ client: SimulatedClient) async {
    let key = client.random(below: Self.keyCount)
    let (tag, other) = (client.random(below: Self.tagCount), client.random(below: Self.tagCount))
    let change =
      switch client.random(below: 6) {
      case 0: "DELETE FROM items WHERE k = \(key) OR k = \(key + 5)"
      case 1: "UPDATE items SET tags = '{\(other)}' WHERE k BETWEEN \(key) AND \(key + 2)"
      case 2: "UPDATE items SET tags = '{\(other), \(tag)}' WHERE tags @> '{\(tag)}'"
      default:
        """
        INSERT INTO items VALUES (\(key), '{\(tag), \(other)}'), (\(key + 1), '{\(other)}')
        ON CONFLICT (k) DO UPDATE SET tags = excluded.tags
        """
      }
    let statement = "SET workload.operation = \(operation); \(change) RETURNING k"
    let sql =
      switch client.random(below: 4) {
      case 0: "BEGIN ISOLATION LEVEL REPEATABLE READ; \(statement); COMMIT"
      // What the triggers did behind the savepoint has to go.
      case 1:
        "SET workload.operation = \(operation); BEGIN; SAVEPOINT s; \(change); ROLLBACK TO s; \(statement); COMMIT"
      default: statement
      }
    state.withLock { _ = $0.unknown.insert(operation) }
    let reply = await run(sql, client)
    state.withLock { state in
      state.operations += 1
      switch reply {
      case .answer(let rows): state.changed[operation] = rows.map { Self.integers($0)[0] }.sorted()
      case .refused, .notSent: state.changed[operation] = []
      case .unknown: return
      }
      state.unknown.remove(operation)
    }
  }

  /// Each pair of columns has the rows that an index finds, and those that a scan finds.
  private static func comparison(_ tag: UInt64, _ other: UInt64) -> String {
    let conditions = [
      "tags @> '{\(tag), \(other)}'", "\(tag) = ANY (tags) AND \(other) = ANY (tags)",
      "facts @> '{\"first\": \(tag)}'", "tags[1] = \(tag)",
    ]
    return "SELECT "
      + conditions.map { "ARRAY(SELECT k FROM items WHERE \($0) ORDER BY k)::text" }.joined(separator: ", ")
  }

  private func search(_ client: SimulatedClient) async {
    let sql = Self.comparison(client.random(below: Self.tagCount), client.random(below: Self.tagCount))
    if case .answer(let rows) = await run(sql, client) { judge(rows, of: sql) }
    state.withLock { $0.operations += 1 }
  }

  private func judge(_ rows: [Row], of sql: String) {
    for row in rows where Datum.compare(row[0], row[1]) != 0 || Datum.compare(row[2], row[3]) != 0 {
      note("an index and a scan disagree: \(sql) yields \(row)")
    }
  }

  // MARK: Verdict

  private static func integers(_ row: Row) -> [Int64] { row.map { PairTable.integer($0) ?? -1 } }

  package func readAtEnd(of cluster: SimulatedCluster) throws {
    func rows(_ sql: String) throws -> [Row] {
      try cluster.run(on: cluster.members[0]) { try await $0.run(sql, timeout: "20s") }
    }
    for tag in 0..<Self.tagCount { judge(try rows(Self.comparison(tag, tag)), of: Self.comparison(tag, tag)) }
    let firings = try rows("SELECT operation, kind, k, turns FROM firings ORDER BY 1, 2, 3").map(Self.integers)
    let turns = """
      SELECT k, sum(turns)::int8 FROM (SELECT k, turns FROM items UNION ALL SELECT k, -turns FROM firings WHERE kind = 2) each
      GROUP BY k HAVING sum(turns) <> 0 ORDER BY k
      """
    if let row = try rows(turns).map(Self.integers).first {
      note("item \(row[0]) was changed \(row[1]) times more than its triggers say")
    }
    let counts = """
      SELECT k, sum(v)::int8 FROM (SELECT k, v FROM counts UNION ALL SELECT k % 3, -1 FROM items) each
      GROUP BY k HAVING sum(v) <> 0 ORDER BY k
      """
    if let row = try rows(counts).map(Self.integers).first { note("count \(row[0]) is wrong by \(row[1])") }
    judge(firings)
  }

  private func judge(_ firings: [[Int64]]) {
    let (changed, unknown) = state.withLock { ($0.changed, $0.unknown) }
    let logged = Dictionary(grouping: firings) { $0[0] }
    for operation in Set(logged.keys).union(changed.keys).sorted() {
      let own = logged[operation] ?? []
      let after = own.filter { $0[1] == 2 }.map { $0[2] }
      let keys = unknown.contains(operation) ? Set(after).sorted() : changed[operation] ?? []
      for (kind, name) in Self.kinds.sorted(by: { $0.key < $1.key }) {
        let fired = own.filter { $0[1] == kind }.map { $0[2] }
        // A new row fires no BEFORE trigger that logs.
        guard fired != (kind == 1 ? keys.filter(fired.contains) : keys) else { continue }
        note("operation \(operation) changed the items \(keys), and its \(name) trigger fired for \(fired)")
      }
    }
  }

  package func verdict(read: (String) throws -> [Row]?) throws -> String? { state.withLock { $0.problem } }

  package var tally: (operations: Int, unknown: Int) { state.withLock { ($0.operations, $0.unknown.count) } }
}
