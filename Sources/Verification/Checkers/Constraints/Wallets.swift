/// A table with skewed values, whose writers keep its counts and sums.
///
/// One row has `state` 0, one has 2, and all others have 1. So a plan that was made for a rare value goes through an index, and then
/// meets the common one. Writers move coins between *payers* at both ends of the table, and change their keys and index entries. They
/// also exchange the states of the last two rows. All of these rows are in `team` 0, and half of the table has a team for each row.
struct Wallets: Sendable {
  static let name = "workload_wallets"

  private let count: Int
  private let hasUniqueOwners: Bool
  /// The statements that create and fill it.
  private(set) var definition: [String]

  private static let coinsEach = 100

  private var name: String { Self.name }

  init(count: Int, maySplit: Bool, _ random: inout SeededGenerator) {
    let name = Self.name
    let isPartitioned = random.oneIn(5)
    func split(at value: Int) -> String {
      maySplit && !isPartitioned && random.oneIn(2) ? " SPLIT AT VALUES ((\(value)))" : ""
    }
    self.count = count
    hasUniqueOwners = !isPartitioned && random.oneIn(2)
    definition = [
      "CREATE TABLE \(name) (id int PRIMARY KEY, owner int, note int, state int, team int, coins int)"
        + (isPartitioned ? " PARTITION BY RANGE (id)" : split(at: count / 2))
    ]
    if isPartitioned {
      definition.append("CREATE TABLE \(name)_low PARTITION OF \(name) FOR VALUES FROM (0) TO (\(count / 2))")
      definition.append("CREATE TABLE \(name)_high PARTITION OF \(name) DEFAULT")
    }
    definition += [
      hasUniqueOwners
        ? "CREATE UNIQUE INDEX ON \(name) (owner) INCLUDE (note)" : "CREATE INDEX ON \(name) (owner, note)",
      "CREATE INDEX ON \(name) (state)\(split(at: 2))", "CREATE INDEX ON \(name) (team)\(split(at: 1))",
      """
      INSERT INTO \(name) SELECT g, g, 0, CASE g WHEN 1 THEN 0 WHEN \(count) THEN 2 ELSE 1 END,
        CASE WHEN g - 3 BETWEEN 1 AND \(count / 2) THEN g ELSE 0 END, \(Self.coinsEach) FROM generate_series(1, \(count)) g
      """, "ANALYZE \(name)",
      // The loop is a cursor over a prepared statement, beside which other statements take newer snapshots.
      """
      CREATE OR REPLACE FUNCTION \(name)_walk(wanted int, OUT seen int, OUT total int) LANGUAGE plpgsql AS $$
      DECLARE amount int;
      BEGIN
        seen := 0;
        total := 0;
        FOR amount IN SELECT coins FROM \(name) WHERE state = wanted LOOP
          IF seen = 1 THEN PERFORM pg_sleep(0.02) FROM \(name) WHERE id = 1; END IF;
          seen := seen + 1;
          total := total + amount;
        END LOOP;
      END $$
      """,
    ]
  }

  // MARK: Writers

  func exchange(_ random: inout SeededGenerator) -> SessionScript {
    var script = SessionScript()
    let last = "\(random.pick("id", "owner")) IN (\(count - 1), \(count))"
    script.add("UPDATE \(name) SET state = 3 - state WHERE \(last) RETURNING 1", expecting: [[1], [1]])
    return script
  }

  func transfer(_ random: inout SeededGenerator) -> SessionScript {
    var script = SessionScript()
    let amount = random.below(19) - 9
    script.add(random.begin())
    pay(amount, to: 2 + random.below(2), &script, &random)
    if random.oneIn(2) { script.add(random.pause()) }
    pay(-amount, to: count - 2 - random.below(2), &script, &random)
    script.add("COMMIT")
    return script
  }

  /// An owner always has one row, so each statement has to find it, wherever it moves during a wait.
  private func pay(_ amount: Int, to owner: Int, _ script: inout SessionScript, _ random: inout SeededGenerator) {
    let target = "\(name) AS w"
    let change = "coins = w.coins + \(amount)" + random.pick("", ", note = w.note + 1", ", id = -w.id")
    if random.oneIn(4) {
      let lock = random.pick(
        "FOR UPDATE", "FOR NO KEY UPDATE", "LIMIT 1 FOR UPDATE", "ORDER BY note LIMIT 1 FOR UPDATE")
      script.add("SELECT owner FROM \(name) WHERE owner = \(owner) \(lock)", expecting: [[owner]])
    }
    let source = "(VALUES (\(owner))) s (owner)"
    let sql: String
    switch random.below(5) {
    case 0:
      return script.add(
        "MERGE INTO \(target) USING \(source) ON w.owner = s.owner WHEN MATCHED THEN UPDATE SET \(change)")
    case 1 where hasUniqueOwners:
      sql =
        "INSERT INTO \(target) (id, owner) VALUES (\(count + owner), \(owner)) ON CONFLICT (owner) DO UPDATE SET \(change)"
    case 2: sql = "UPDATE \(target) SET \(change) FROM \(source) WHERE w.owner = s.owner"
    default: sql = "UPDATE \(target) SET \(change) WHERE owner = \(owner)"
    }
    script.add("\(sql) RETURNING w.owner", expecting: [[owner]])
  }

  // MARK: Readers

  private func totals(ofRows count: Int) -> SessionScript.Rows { [[count, count * Self.coinsEach]] }

  func addAudit(to script: inout SessionScript) {
    script.add("SELECT count(*), sum(coins) FROM \(name)", expecting: totals(ofRows: count))
  }

  func reader(_ random: inout SeededGenerator) -> SessionScript {
    var script = SessionScript()
    let form = random.below(6)
    let isBlock = form == 0 || random.oneIn(2)
    if isBlock { script.add(random.begin()) }
    switch form {
    case 0:
      let expected = totals(ofRows: count - 2)
      script.add(
        "DECLARE coins CURSOR FOR SELECT coins FROM \(name) WHERE state = 1\(random.pick("", " ORDER BY owner"))")
      script.add(["FETCH 3 coins", "SELECT FROM \(name) WHERE id = 0", "FETCH ALL coins"]) { rows in
        let found = [[rows.count, rows.reduce(0) { $0 + ($1[0] ?? 0) }]]
        return found == expected
          ? nil : "a cursor yields \(SessionScript.text(found)), and not \(SessionScript.text(expected))"
      }
    case 1:
      for _ in 0..<2 { script.add("SELECT * FROM \(name)_walk(0)", expecting: totals(ofRows: 1)) }
      script.add("SELECT * FROM \(name)_walk(1)", expecting: totals(ofRows: count - 2))
    case 2: addAudit(to: &script)
    default:
      // A new text gets a new plan. Without their values, the team looks more selective than the state.
      let query = "SELECT count(*), sum(coins) AS sum\(random.below(1_000_000)) FROM \(name)"
      script.add("DEALLOCATE ALL", "PREPARE totals (int, int) AS \(query) WHERE state = $1 AND team = $2")
      for state in [0, 1, 2] {
        script.add("EXECUTE totals (\(state), 0)", expecting: totals(ofRows: state == 1 ? count - count / 2 - 2 : 1))
      }
    }
    if isBlock { script.add("COMMIT") }
    return script
  }
}
