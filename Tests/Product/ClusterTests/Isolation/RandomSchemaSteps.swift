import TestSupport

/// Draws schema changes and writes on one table, at `READ COMMITTED`. It leaves out what is meant to differ: queries, which
/// neither wait for a schema change nor hold one up.
struct RandomSchemaSteps: StepSource {
  static let setup = [
    "DROP TABLE IF EXISTS items, former", "DROP SEQUENCE IF EXISTS counter", "CREATE SEQUENCE counter",
    "CREATE TABLE items (id int PRIMARY KEY, v int, w int DEFAULT 1)", "INSERT INTO items VALUES (1, 1, 1), (2, 2, 2)",
  ]
  static let equalPercentMin = 50
  private var left = 10
  private var inBlock: [String: Bool]
  /// Each name and value is new.
  private var number = 10
  private var queries = [
    "SELECT * FROM items ORDER BY id", "SELECT * FROM former ORDER BY id",
    """
    SELECT table_name, column_name, data_type, is_nullable, column_default FROM information_schema.columns \
    WHERE table_schema = 'public' ORDER BY table_name, ordinal_position
    """,
    "SELECT conname FROM pg_constraint WHERE conname LIKE 'rule%' ORDER BY 1",
    "SELECT tablename, indexname FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1, 2",
    "SELECT increment_by, max_value FROM pg_sequences",
  ]

  init(at level: String, _ random: inout Seed) {
    let count = Int.random(in: 0..<3, using: &random) == 0 ? 3 : 2
    inBlock = Dictionary(uniqueKeysWithValues: ["a", "b", "c"].prefix(count).map { ($0, false) })
  }

  mutating func next(isWaiting: (String) -> Bool, _ random: inout Seed) -> IsolationScript.Step? {
    let free = inBlock.keys.sorted().filter { !isWaiting($0) }
    left -= 1
    guard let session = left < 0 ? free.first(where: { inBlock[$0] == true }) : free.randomElement(using: &random)
    else {
      return queries.popLast().map { IsolationScript.Step(session: "z", statement: $0) }
    }
    let isInBlock = inBlock[session] == true
    guard left < 0 || Int.random(in: 0..<12, using: &random) < (isInBlock ? 3 : 7) else {
      return IsolationScript.Step(session: session, statement: statement(of: session, &random))
    }
    if isInBlock, left >= 0, Bool.random(using: &random) {
      let command = Int.random(in: 0..<3, using: &random) == 0 ? "SAVEPOINT s" : "ROLLBACK TO s"
      return IsolationScript.Step(session: session, statement: command)
    }
    inBlock[session] = !isInBlock
    let end = Int.random(in: 0..<4, using: &random) == 0 ? "ROLLBACK" : "COMMIT"
    return IsolationScript.Step(session: session, statement: isInBlock ? end : "BEGIN; SAVEPOINT s")
  }

  private mutating func statement(of session: String, _ random: inout Seed) -> String {
    number += 1
    func any(_ choices: String...) -> String { choices[Int.random(in: choices.indices, using: &random)] }
    let (column, name) = (any("x", "y"), any("1", "2"))
    let writes = [
      "INSERT INTO items (id, v) VALUES (\(number), \(number))",
      "INSERT INTO items (id, v) VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET v = items.v + \(number)",
    ]
    var changes = [
      "ALTER TABLE items ADD \(column) int DEFAULT \(number)", "ALTER TABLE items ADD \(column) text",
      "ALTER TABLE items ADD \(column) int GENERATED ALWAYS AS (id * 2) STORED",
      "ALTER TABLE items DROP \(any(column, "w"))", "ALTER TABLE items RENAME w TO \(column)",
      "ALTER TABLE items ALTER \(any("v", "w")) SET DEFAULT \(number)",
      "ALTER TABLE items ALTER v SET DEFAULT \(number), ALTER w \(any("SET", "DROP")) NOT NULL",
      "ALTER TABLE items ALTER \(any("id", "v", "w")) TYPE \(any("bigint", "numeric", "smallint"))",
      "ALTER TABLE items ADD CONSTRAINT rule\(name) CHECK (v < \(any("2", "20", "999")))",
      "ALTER TABLE items ADD CONSTRAINT rule\(name) UNIQUE (v)", "ALTER TABLE items DROP CONSTRAINT rule\(name)",
      "DROP INDEX by_v", "TRUNCATE items",
      any("ALTER TABLE items RENAME TO former", "ALTER TABLE former RENAME TO items"),
      "DROP TABLE items; CREATE TABLE items (id int PRIMARY KEY, v int, w int DEFAULT \(number))",
      "ALTER SEQUENCE counter \(any("INCREMENT", "MAXVALUE")) \(number)",
    ]
    // PostgreSQL lets two transactions build indexes of one table at the same time.
    if session == "a" { changes.append("CREATE INDEX by_v ON items (v)") }
    let choices = Int.random(in: 0..<3, using: &random) == 0 ? writes : changes
    return choices[Int.random(in: choices.indices, using: &random)]
  }

  /// - Which of two waiting statements goes on first is not said.
  /// - A statement that the definitions refuse as they are may say so at once, where PostgreSQL first waits for the table.
  static func mayDiffer(_ ours: [String], _ theirs: [String], at place: Int, level: String) -> Bool {
    if theirs[place] == "  waits", ours[place].hasPrefix("  ERROR: 42") { return true }
    var waitingCount = 0
    for line in theirs[...place] {
      if line == "  waits" { waitingCount += 1 }
      if waitingCount > 1 { return true }
      if line.hasPrefix("  "), line.dropFirst(3).hasPrefix(": ") { waitingCount = 0 }
    }
    return false
  }
}
