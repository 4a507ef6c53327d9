import Foundation
import Testing

extension ClusterTests {
  /// Constants in random spellings, in every place that takes one, on a PostgreSQL 15 and here. `SEED=n` plays one seed.
  @Suite("Constants")
  struct ConstantTests {
    private static let seeds: [UInt64] =
      ProcessInfo.processInfo.environment["SEED"].flatMap { UInt64($0) }.map { [$0] } ?? Array(1...12)

    /// Each place is statements, of which the last shows the constant. `@i` is an integer expression, `@n` any number,
    /// `@s` a signed integer, `@d` one of a single digit, `@p` a small positive expression, and `@t` a string.
    private static let places: [[String]] = [
      ["SELECT @i, @n, @t, pg_typeof(@n)::text"],
      ["SELECT x FROM generate_series(-200, 200, 7) x WHERE x < @i OR x IN (@i, @i) OR x BETWEEN @i AND @i"],
      ["SELECT 7 - @i::numeric, 7.0*@n, ARRAY[@i, @i], CASE WHEN @i > @i THEN @t ELSE @t END"],
      ["SELECT (SELECT @i) AS a FROM generate_series(1, 2) GROUP BY (SELECT @i), 1 ORDER BY (SELECT @i)"],
      ["SELECT ('[-9:-8]={1,2}'::int[])[@i], 12345.678::numeric(9, @d), 'abcdefghijk'::pg_catalog.varchar(@p)"],
      ["SELECT x FROM generate_series(1, 20) x ORDER BY x LIMIT @i OFFSET @p"],
      ["SELECT x FROM generate_series(1, 20) x ORDER BY x FETCH FIRST @s ROWS ONLY"],
      ["SELECT sum(x) OVER (ORDER BY x ROWS @i PRECEDING) FROM generate_series(1, 5) x"],
      ["VALUES (@i, @t), (@n, @t)"],
      [
        "CREATE SEQUENCE s AS bigint INCREMENT BY @s MINVALUE -9999999999 MAXVALUE 9999999999 START WITH @s",
        "SELECT nextval('s'), nextval('s')",
      ],
      ["CREATE SEQUENCE s MINVALUE -9999999999", "ALTER SEQUENCE s RESTART @s", "SELECT nextval('s')"],
      [
        "CREATE TABLE c (k bigint GENERATED ALWAYS AS IDENTITY (MINVALUE -9999999999 START @s))",
        "INSERT INTO c DEFAULT VALUES RETURNING k",
      ],
      ["CREATE TABLE c (a numeric DEFAULT @n, b text DEFAULT @t)", "INSERT INTO c DEFAULT VALUES RETURNING *"],
      ["CREATE TABLE c (a numeric(9, @d) CHECK (a > @i))", "INSERT INTO c VALUES (12.5), (1234.5) RETURNING a"],
      ["CREATE TABLE c (a int) WITH (fillfactor=@s)"],
      ["SET LOCAL my.value=@s", "SELECT current_setting('my.value')"],
      ["SET LOCAL my.value TO @t", "SELECT current_setting('my.value')"],
      ["SET LOCAL TIME ZONE @d", "SELECT '2020-01-01 00:00+00'::timestamptz::timestamp"],
      [
        "DECLARE c SCROLL CURSOR FOR SELECT generate_series(1, 30) ORDER BY 1", "MOVE ABSOLUTE 15 IN c",
        "FETCH RELATIVE @d FROM c",
      ],
      [
        "CREATE TABLE c (a bigint) PARTITION BY RANGE (a)",
        "CREATE TABLE c1 PARTITION OF c FOR VALUES FROM (@i) TO (MAXVALUE)", "CREATE TABLE c2 PARTITION OF c DEFAULT",
        "INSERT INTO c SELECT generate_series(-120, 120, 10)", "SELECT count(*) FROM c1",
      ],
      ["CREATE FUNCTION f(a bigint DEFAULT @i) RETURNS numeric LANGUAGE sql RETURN a + @n", "SELECT f()"],
      ["CREATE FUNCTION f() RETURNS text LANGUAGE sql BEGIN ATOMIC SELECT @t || @i; END", "SELECT f()"],
      ["CREATE FUNCTION f() RETURNS bigint LANGUAGE sql AS $f$ SELECT 'é' IS NULL; SELECT @i $f$", "SELECT f()"],
      ["CREATE VIEW v AS SELECT @i AS a, @n AS b, @t AS c", "SELECT * FROM v"],
    ]

    @Test("arrive as they do in PostgreSQL")
    func constants() throws {
      let trial = try Trial(schema: "constants")
      defer { trial.end() }
      try trial.begin(with: [])
      var answered: Set<Int> = []
      for seed in Self.seeds {
        var random = RandomConstant(random: SplitMix(state: seed))
        for (number, place) in Self.places.enumerated() {
          let texts = place.map { random.filling($0) }
          try trial.execute(["BEGIN"])
          let answers = trial.ask(RandomQuery.Query(text: texts[0], then: Array(texts.dropFirst())))
          try trial.execute(["ROLLBACK"])
          if !answers.reference.hasPrefix("ERROR") { answered.insert(number) }
          if answers.differ { Issue.record("SEED=\(seed)\n\(texts.joined(separator: ";\n"))\n\(answers)") }
        }
      }
      // A place that always fails shows no constant.
      if Self.seeds.count > 1 { #expect(Set(Self.places.indices).subtracting(answered) == []) }
    }
  }
}

private struct RandomConstant {
  var random: SplitMix

  mutating func filling(_ template: String) -> String {
    let parts = template.components(separatedBy: "@")
    var text = gap() + parts[0]
    for part in parts.dropFirst() {
      switch part.first {
      case "i": text += expression(digits(), depth: random.below(4))
      case "n": text += expression(number(), depth: random.below(4))
      case "s": text += signed(digits())
      case "d": text += random.pick(["", "-"]) + gap() + "\(random.below(4))"
      case "p": text += "-\(gap())(\(gap())-\(gap())\(1 + random.below(9)))"
      default: text += string()
      }
      text += part.dropFirst()
    }
    return text
  }

  private mutating func gap() -> String {
    random.pick(["", "", "", " ", "\n", "\r\n", " /* -7 é😀 /* ' */ */ ", " -- 8 ü'\n"])
  }

  private mutating func digits() -> String { random.pick(["0", "00", "1", "7", "015", "50", "100", "2147483647"]) }

  private mutating func number() -> String {
    let integer = digits()
    return random.pick([
      integer, "2147483648", "9223372036854775808", "0.0", ".5", "5.", "1e3", "1.5E-2", "0e0",
      "99999999999999999999.01",
    ])
  }

  private mutating func signed(_ digits: String) -> String { random.pick(["", "-", "-", "+"]) + gap() + digits }

  private mutating func expression(_ digits: String, depth: Int) -> String {
    if depth == 0 { return digits }
    let inner = expression(digits, depth: depth - 1)
    switch random.below(5) {
    case 0: return "(\(gap())\(inner)\(gap()))"
    case 1: return " - \(gap())\(inner)"
    case 2: return " + \(gap())\(inner)"
    default: return " -\(gap())(\(inner))"
    }
  }

  private mutating func string() -> String {
    let pieces = [
      "a", "-1", "é", "e\u{301}", "\u{301}", "😀", "''", "\"", "<", "--", "/*", "$", "\r\n", "\t", "#", ":", "}",
    ]
    let text = (0..<random.below(5)).map { _ in random.pick(pieces) }.joined()
    let escape = random.pick([#"\'"#, #"\\"#, #"\n"#, #"\x41"#, #"\101"#, #"\u00e9"#, #"\U0001F600"#, #"\b"#])
    return random.pick([
      "'\(text)'", "'\(text)\\'", "E'\(text)\(escape)'", "$q$\(text)$q$", "U&'\(text)\\0301'",
      "U&'!0041\(text)' UESCAPE '!'", "'\(text)' -- '\n'\(text)'", "E'\(text)'\n'\(escape)-- /*\(text)'",
    ])
  }
}
