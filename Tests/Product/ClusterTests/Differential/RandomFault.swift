/// Makes statements with one part that may fail. With two, the order of evaluation would choose the error, and SQL leaves that open.
struct RandomFault {
  static let definition = [
    "CREATE TABLE parent (k int PRIMARY KEY)", "INSERT INTO parent VALUES (1), (2)",
    "CREATE TABLE t (k int PRIMARY KEY, u smallint UNIQUE, n numeric(3,1) NOT NULL DEFAULT 0, c int CHECK (c > 0),"
      + " p int REFERENCES parent, s varchar(3), d date)",
    "INSERT INTO t VALUES (1, 1, 1, 1, 1, 'a', '2024-01-01'), (2, 2, 2, 2, NULL, 'b', NULL)",
  ]

  private static let numbers = [
    "0", "1", "2", "(-1)", "100", "32767::int2", "(-32768)::int2", "2147483647", "(-2147483648)::int4",
    "9223372036854775807", "(-9223372036854775808)::int8", "0.0", "99.95", "1e308::float8", "0::float8", "3e38::float4",
    "'NaN'::numeric", "'Infinity'::float8", "NULL::int",
  ]
  private static let texts = [
    "''", "'x'", "'1'", "' 12 '", "'1.5'", "'99999999999'", "'2023-02-29'", "'2024-02-29'", "'25:00'", "'{1,2'",
    "'{1,2}'",
    "'{{a},{b,c}}'", "'[3,1)'", "'[1,3)'", "'10.0.0.256'", "'abcd'", "'('",
  ]
  private static let types = [
    "int2", "int4", "int8", "numeric(3,1)", "float4", "boolean", "date", "time", "uuid", "int[]", "int4range", "inet",
    "jsonb",
    "varchar(2)",
  ]
  private static let misuses = [
    "missing", "t.missing", "missing.k", "missing(1)", "abs(1, 2)", "1::missing", "t.d + t.d", "t.k || t.k", "NOT t.k",
    "sum(t.s)", "sum(sum(t.k))", "rank()", "abs(t.k) OVER ()", "sum(t.k) OVER missing", "(SELECT k FROM parent)",
    "(SELECT 1, 2)", "(SELECT 1 FROM missing)", "t.k IN (SELECT 1, 2)", "(1, 2) = (1, 2, 3)", "coalesce(t.k, t.d)",
    "CASE WHEN t.k THEN 1 END", "ARRAY[]", "t.k[1]", "t.k = ANY (1)", "(SELECT k FROM parent a, parent b)",
    "(SELECT 1 FROM parent a, parent a)", "(SELECT 1 UNION SELECT 1, 2)", "(SELECT 1 UNION SELECT t.d)",
    "(SELECT 1 ORDER BY 2)", "(SELECT 1 LIMIT -1)", "(SELECT 1 OFFSET -1)", "(SELECT a.u FROM t a GROUP BY a.c)",
    "(SELECT 1 FROM t a JOIN parent b USING (u))", "(SELECT DISTINCT a.k FROM t a ORDER BY a.u)",
    "(SELECT 1 FROM t a WHERE count(*) > 0)", "(SELECT ntile(0) OVER ())", "(SELECT generate_series(1, 2, 0))",
  ]

  private var random: SplitMix

  init(seed: UInt64) { random = SplitMix(state: seed) }

  mutating func next() -> RandomQuery.Query {
    if random.below(4) == 0 { return RandomQuery.Query(text: change(), then: ["SELECT * FROM t"]) }
    let value = "(\(expression()))"
    // In each of these places both servers have to compute the value.
    let places = [
      "SELECT \(value) AS v FROM t", "SELECT k FROM parent WHERE k::text IN (SELECT \(value)::text FROM t)",
      "SELECT k FROM t ORDER BY \(value)::text",
      "WITH w AS (SELECT \(value) AS v FROM t) SELECT * FROM w",
      "SELECT \(value) AS v FROM t JOIN parent ON p = parent.k",
    ]
    return RandomQuery.Query(text: random.pick(places))
  }

  private mutating func expression() -> String {
    let (a, b, text) = (random.pick(Self.numbers), random.pick(Self.numbers + ["t.k", "t.u"]), random.pick(Self.texts))
    switch random.below(6) {
    case 0...1: return "\(a) \(random.pick(["+", "-", "*", "/", "%"])) \(b)"
    case 2: return "\(random.pick([a, text, text]))::\(random.pick(Self.types))"
    case 3:
      return random.pick([
        "abs(\(a))", "- \(a)", "sqrt(\(a))", "ln(\(a)) > 0", "substr(t.s, 1, \(a))", "chr(\(a))",
        "make_date(2024, \(a), 30)",
        "t.d + \(a)", "t.s ~ \(text)", "decode(\(text), 'hex')", "int4range(\(a), 1)", "date_trunc(\(text), t.d)",
      ])
    default: return random.pick(Self.misuses)
    }
  }

  /// A change that may violate one constraint, or give one column a value that it cannot hold.
  private mutating func change() -> String {
    let column = random.pick(["u", "n", "c", "p", "s", "d", "missing"])
    let value = random.pick(Self.numbers + ["'x'", "'abcd'", "'2023-02-29'", "NULL", "1", "2"])
    return random.pick([
      "INSERT INTO t (k, \(column)) VALUES (3, \(value))", "INSERT INTO t (k) VALUES (\(value))",
      "UPDATE t SET \(column) = \(value) WHERE k = 2", "UPDATE parent SET k = \(value) WHERE k = 2",
      "INSERT INTO t (k) VALUES (2) ON CONFLICT (k) DO UPDATE SET \(column) = \(value)",
      "DELETE FROM parent WHERE k = \(value)",
    ])
  }
}
