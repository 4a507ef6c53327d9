import Simulation
import Testing
import UserScripts

@Suite("A user's scripts under faults")
struct ScriptTrialTests {
  private static let schema = """
    CREATE TABLE accounts (id int PRIMARY KEY, balance int);
    INSERT INTO accounts VALUES (1, 100), (2, 100);
    CREATE TABLE charges (id serial PRIMARY KEY, request int, amount int);
    """

  private func trial(_ script: String, check: String, schema: String = schema) throws -> ScriptTrial {
    var trial = ScriptTrial(
      schema: try ScriptFile(schema, named: "schema.sql").statements(),
      scripts: [try BenchScript(ScriptFile(script, named: "pay.sql"))],
      checks: try ScriptFile(check, named: "check.sql").statements())
    trial.requestsPerClient = 4
    return trial
  }

  /// - Returns: the shortest history of the first seed that breaks the check.
  private func violation(_ wrong: String, mended: String, check: String) throws -> ScriptTrial.Violation {
    for seed in UInt64(1)...3 {
      #expect(try trial(mended, check: check).run(seed: seed).outcomes[ScriptTrial.completed] != nil)
    }
    let error = #expect(throws: ScriptTrial.Violation.self) {
      for seed in UInt64(1)...100 { _ = try trial(wrong, check: check).run(seed: seed) }
    }
    return try #require(error)
  }

  @Test("have a lost update between two requests")
  func lostUpdate() throws {
    func script(lock: String) -> String {
      #"""
      \set amount random(1, 9)
      BEGIN;
      SELECT balance FROM accounts WHERE id = 1 \#(lock) \gset
      UPDATE accounts SET balance = :balance - :amount WHERE id = 1;
      INSERT INTO charges (amount) VALUES (:amount);
      END;
      """#
    }
    let check = "SELECT balance FROM accounts WHERE id = 1 AND balance + (SELECT sum(amount) FROM charges) <> 100"
    let found = try violation(script(lock: ""), mended: script(lock: "FOR UPDATE"), check: check)
    #expect(found.requestCount == 2 && found.description.matches(of: /-- balance = 100/).count == 2)
  }

  @Test("have a write skew between two requests")
  func writeSkew() throws {
    func script(level: String) -> String {
      #"""
      \set id 1 + :client_id % 2
      BEGIN ISOLATION LEVEL \#(level);
      SELECT sum(balance) AS total FROM accounts \gset
      \if :total >= 150
        UPDATE accounts SET balance = balance - 150 WHERE id = :id;
      \else
        UPDATE accounts SET balance = balance + 150 WHERE balance < 0;
      \endif
      COMMIT;
      """#
    }
    let check = "SELECT sum(balance) FROM accounts HAVING sum(balance) < 0"
    #expect(
      try violation(script(level: "REPEATABLE READ"), mended: script(level: "SERIALIZABLE"), check: check).requestCount
        == 2)
  }

  @Test("have one request charged twice by its retry")
  func unsafeRetry() throws {
    let found = try violation(
      "INSERT INTO charges (request) VALUES (:request_id)",
      mended: "INSERT INTO charges (id, request) VALUES (:request_id, :request_id) ON CONFLICT DO NOTHING",
      check: "-- Each request is charged once.\nSELECT request FROM charges GROUP BY 1 HAVING count(*) > 1;")
    #expect(
      found.requestCount == 1 && found.place == "check.sql, line 2" && found.description.contains("retries pay.sql"))
  }

  @Test("get the values that pgbench computes")
  func expressions() throws {
    let values = [
      ("1 + 2 * 3 - -4 / 2", "9"), ("7 % 4 | 8 << 1", "22"), ("~1 & 7", "6"), ("int(2.5 * 3) + abs(-2)", "10"),
      ("CASE WHEN 1 > 2 OR NOT TRUE THEN 1 WHEN NULL IS NULL THEN 2 ELSE 3 END", "2"), ("least(3, 1.5, 2) * 2", "3"),
      ("hash_murmur2(10, 5432)", "-5817877081768721676"), ("hash_fnv1a(10, 5432)", "-7793829335365542153"),
      ("random_zipfian(4, 4, 1.5) + random_gaussian(1, 1, 2) + random_exponential(2, 2, 3.0)", "7"),
      ("0 AND 1 / 0", "false"),
    ]
    let script = values.map { "\\set v \($0)\nINSERT INTO wrong SELECT '\($0)' WHERE :v <> \($1);" }.joined(
      separator: "\n")
    var own = try trial(script, check: "TABLE wrong", schema: "CREATE TABLE wrong (expression text)")
    own.clientCount = 1
    own.families = []
    #expect(try own.run(seed: 1).outcomes == [ScriptTrial.completed: 4])
  }

  @Test("may come with other line ends and the rows of a dump", arguments: ["\r\n", "\r"])
  func savedFiles(end: String) throws {
    func saved(_ lines: String...) -> String { lines.joined(separator: end) + end }
    let own = try trial(
      saved(
        #"\set a 1 + \"#, " 1", "SELECT v FROM t -- it's one row", #"WHERE k = :a::int \gset t_"#,
        "SELECT 1 / (':t_v' = 'x')::int"),
      check: saved("TABLE t LIMIT 0"),
      schema: saved(#"\restrict key"#, "CREATE TABLE t (k int, v text);", "COPY t FROM stdin;", "2\tx", #"\."#))
    #expect(try own.run(seed: 1).outcomes == [ScriptTrial.completed: 16])
  }

  @Test(
    "name the file and the line of a mistake",
    arguments: [
      ("SELECT 1;\n\\set a 1 +", "pay.sql, line 2: the expression is incomplete"),
      ("\\if 1\nSELECT 1;", "pay.sql, line 1: this branch has no \\endif"),
      ("\n\\shell ls", "pay.sql, line 2: \\shell is not supported"),
      (
        "SELECT 1;\nSELECT 'a;\n", "pay.sql, line 2: a quote, a parenthesis or a comment of this statement does not end"
      ),
      ("\\set a :b", "pay.sql, line 1: there is no variable \"b\""),
      ("SELECT 1;\n\nSELECT\ngone FROM accounts", "pay.sql, line 3: ERROR 42703: column \"gone\" does not exist"),
      ("TABLE accounts \\gset", "pay.sql, line 1: \\gset needs one row, and has got 2"),
      ("BEGIN", "pay.sql: the script ends within a transaction"),
    ])
  func mistakes(script: String, message: String) throws {
    let error = #expect(throws: ScriptError.self) { try trial(script, check: "TABLE charges").run(seed: 1) }
    #expect(error?.description == message)
  }
}
