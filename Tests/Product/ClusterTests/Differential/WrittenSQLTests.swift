import Foundation
import PostgresClient
import Testing

extension ClusterTests {
  /// Stored SQL keeps its meaning, and the SQL that the catalog shows has that meaning: here, and for PostgreSQL 15.
  /// `SEED=n` plays one seed.
  @Suite("Stored and shown SQL")
  struct WrittenSQLTests {
    private static let seeds: [UInt64] =
      ProcessInfo.processInfo.environment["SEED"].flatMap { UInt64($0) }.map { [$0] } ?? Array(1...4)

    /// Their meaning depends on which columns the tables have.
    private static let delicate = [
      "SELECT * FROM f1 NATURAL JOIN f4", "SELECT * FROM f3 NATURAL LEFT JOIN f4",
      "SELECT a, c, z FROM f2 FULL JOIN f4 USING (a), f3", "SELECT c2, c4 FROM (f4 CROSS JOIN f3) j (c1, c2, c3, c4)",
      "SELECT z FROM f3 WHERE EXISTS (SELECT * FROM f2 WHERE c = z)", "SELECT q FROM f5 w (p, o, q)",
      "SELECT j.z FROM (f3 JOIN f2 ON k = c) j", "SELECT c + 1 AS z FROM f2 GROUP BY z",
      "SELECT (SELECT max(c + z) FROM f2 f3) FROM f3", "SELECT ROW(f3.*)::text, (f3).z FROM f3",
      "SELECT * FROM f3, json_to_record(json_build_object('n', z)) r (n int, s text[])",
      "SELECT u.a, r FROM f7a JOIN f2 USING (a) AS u", "SELECT count(f3) FROM f1 LEFT JOIN f3 ON k = a",
    ]

    @Test("Views and functions mean the same after their tables have changed")
    func queries() throws {
      let trial = try Trial(schema: "written_queries")
      defer { trial.end() }
      var compared = 0
      for seed in Self.seeds {
        var (queries, random) = (RandomQuery(seed: seed), SplitMix(state: seed))
        try trial.begin(with: queries.definition())
        let made = (0..<25).map { _ in queries.next() }.filter {
          $0.then.isEmpty && $0.parameters.isEmpty && !$0.text.hasPrefix("INSERT")
        }
        var views: [(name: String, text: String)] = []
        for (number, text) in (Self.delicate + made.map(\.text)).enumerated() {
          guard let width = (try? trial.servers.reference.execute(text))?.columns.count else { continue }
          let columns = (0..<width).map { "o\($0)" }.joined(separator: ", ")
          try trial.execute(["CREATE VIEW w\(number) (\(columns)) AS \(text)"])
          views.append(("w\(number)", text))
          guard number < Self.delicate.count else { continue }
          let body = "SELECT count(*) FROM (\(text)) q"
          try trial.execute(["CREATE FUNCTION n\(number)() RETURNS bigint LANGUAGE sql BEGIN ATOMIC \(body); END"])
        }
        let changes = Self.changes(using: &random).filter { change in
          // A change may fail on both, as that of a column which is read.
          let answers = trial.ask(RandomQuery.Query(text: change))
          if answers.differ { Issue.record("SEED=\(seed)\n\(change)\n\(answers)") }
          return !answers.ours.hasPrefix("ERROR")
        }
        for (number, view) in views.enumerated() {
          let story = "SEED=\(seed)\n\(view.text)\n\(changes.joined(separator: "; "))"
          let shown = "SELECT pg_get_viewdef('\(view.name)', \(number.isMultiple(of: 2)))"
          try Self.expectSame("TABLE \(view.name)", try trial.ourText(shown), trial, story)
          compared += 1
          guard Self.delicate.contains(view.text) else { continue }
          let function = "n" + view.name.dropFirst()
          let before = trial.ask(RandomQuery.Query(text: "SELECT \(function)()"))
          try trial.execute([try trial.ourText("SELECT pg_get_functiondef('\(function)'::regproc)")])
          let after = trial.ask(RandomQuery.Query(text: "SELECT \(function)()"))
          #expect([before.ours, after.ours, after.reference].allSatisfy { $0 == before.reference }, "\(story)")
        }
      }
      #expect(compared > Self.seeds.count * 20)
    }

    private static func expectSame(_ query: String, _ shown: String, _ trial: Trial, _ story: String) throws {
      let (stored, again) = (trial.ask(RandomQuery.Query(text: query)), trial.ask(RandomQuery.Query(text: shown)))
      if stored.differ { Issue.record("\(story)\n\(stored)") }
      if again.differ || again.reference != stored.reference {
        Issue.record("\(story)\n\(shown)\n\(again)\nexpected: \(stored.reference.prefix(400))")
      }
    }

    /// New names are those that other tables, aliases and output columns have.
    private static func changes(using random: inout SplitMix) -> [String] {
      let names = ["a", "b", "c", "k", "z", "t", "x", "r", "e0", "e1", "c2", "f3", "o0", "v"]
      let changes = (0..<40).map { _ in
        let (table, name, other) = ("f\(1 + random.below(7))", random.pick(names), random.pick(names))
        let action = random.pick([
          "ADD \(name) int DEFAULT 3", "ADD \(name) int DEFAULT 1", "RENAME \(name) TO \(other)", "DROP \(name)",
        ])
        return "ALTER TABLE \(table) \(table == "f7" && action.hasPrefix("DROP") ? "ADD \(name) int" : action)"
      }
      return changes + ["ALTER TABLE f1 RENAME TO w", "ALTER TABLE f2 RENAME TO f1", "CREATE TABLE f2 (a int)"]
    }

    // MARK: - Expressions

    private static let objects = [
      "CREATE TYPE mood AS ENUM ('it''\u{301}s', 'b c', 'z')", "CREATE DOMAIN small AS int CHECK (VALUE < 1000)",
      "CREATE FUNCTION twice(numeric) RETURNS numeric LANGUAGE sql IMMUTABLE RETURN $1 * 2",
    ]
    private static let columns =
      #"i int, "T""x" text, v varchar(9), c char(3), n numeric, d date, m mood, g int[], j jsonb"#
    private static let rows = #"""
      (1, 'x', 'y', 'z', 1.50, '2020-02-03', 'z', '{1,2}', '{"a": 1}'), (-3, ' (a)::', 'Ab', 'a', -2, '2021-01-01', 'b c',
      '{3}', '[1]'), (NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)
      """#

    @Test("Checks, generated columns, defaults and indexes are shown as what they compute")
    func expressions() throws {
      let trial = try Trial(schema: "written_expressions")
      defer { trial.end() }
      for seed in Self.seeds {
        var random = RandomExpression(random: SplitMix(state: seed))
        try trial.begin(with: Self.objects + ["CREATE TABLE t (\(Self.columns))", "INSERT INTO t VALUES \(Self.rows)"])
        for round in 0..<15 {
          let (test, key, value) = (random.condition(2), random.any(2), random.text(2))
          random.readsColumns = false
          let constant = random.text(2)
          random.readsColumns = true
          let definitions = [
            "BEGIN", "CREATE TABLE e (\(Self.columns), x text GENERATED ALWAYS AS (\(value)) STORED, CHECK (\(test)))",
            "ALTER TABLE e ADD y text DEFAULT \(constant)", "CREATE INDEX ON e ((\(key))) WHERE \(test)",
          ]
          for definition in definitions { try trial.servers.ours.execute(definition) }
          let isPretty = round.isMultiple(of: 2)
          let defaults = "SELECT pg_get_expr(adbin, adrelid, \(isPretty)) FROM pg_attrdef WHERE adrelid = 'e'::regclass"
          let index = "FROM pg_index WHERE indrelid = 'e'::regclass"
          let pairs = [
            (value, "\(defaults) ORDER BY adnum LIMIT 1"), (constant, "\(defaults) ORDER BY adnum DESC LIMIT 1"),
            (
              test,
              "SELECT substr(pg_get_constraintdef(oid, \(isPretty)), 7) FROM pg_constraint WHERE conrelid = 'e'::regclass"
            ),
            (test, "SELECT pg_get_expr(indpred, indrelid, \(isPretty)) \(index)"),
            (key, "SELECT pg_get_indexdef(indexrelid, 1, \(isPretty)) \(index)"),
          ]
          let shown = try pairs.map { try trial.ourText($0.1) }
          let definition = try trial.ourText("SELECT pg_get_indexdef(indexrelid, 0, \(isPretty)) \(index)")
          try trial.servers.ours.execute("ROLLBACK")
          for (pair, text) in zip(pairs, shown) {
            let queries = [pair.0, text].map { "SELECT (\($0))::text AS r FROM t" }
            try Self.expectSame(queries[0], queries[1], trial, "SEED=\(seed)\n\(pair.0)")
          }
          try trial.execute(["BEGIN", "CREATE TABLE e (\(Self.columns))", definition, "ROLLBACK"])
        }
      }
    }
  }
}

extension Trial {
  /// The one value that Apus answers.
  fileprivate func ourText(_ query: String) throws -> String {
    try #require(try servers.ours.execute(query).rows.first?.first ?? nil, "\(query)")
  }
}

/// Immutable expressions. In a form, `#` stands for a number, `§` for a text and `¶` for a condition.
private struct RandomExpression {
  var random: SplitMix
  var readsColumns = true

  mutating func any(_ depth: Int) -> String { random.below(2) == 0 ? number(depth) : text(depth) }

  mutating func number(_ depth: Int) -> String {
    make(
      depth, ["1", "(-2)", "1.50", "(-0.5)", "3000000000", "2::smallint", "1e2", "4::small", "1.234::numeric(5, 1)"],
      ["i", "n", "g[1]", "(d - '2020-01-31')", "extract(year FROM d)", "cardinality(g[:1])", "i::small"],
      [
        "(# + #)", "(# * #)", "(- #)", "(@ #)", "abs(#)", "twice(#)", "nullif(#, #)", "coalesce(#, #)", "length(§)",
        "CASE WHEN ¶ THEN # END", "CASE # WHEN # THEN # ELSE # END", "greatest(#, #)", "(ARRAY[#, #])[2]",
        "position(§ IN §)", "(#)::numeric(30, 1)", "num_nulls(#, #)",
      ])
  }

  mutating func text(_ depth: Int) -> String {
    make(
      depth,
      [
        "'x'::text", "'it''\u{301}s'::text", "' (a)::'::text", #"E'\\\r\n'::text"#, "'\"#16384\"'::text",
        "'abc'::char(2)",
      ],
      [#""T""x""#, "v", "c", "(j ->> 'a')", "(j #>> '{0}')", "j['a']::text"],
      [
        "(§ || §)", "lower(§)", "(#)::text", "(§)::varchar(2)", "substring(§ FROM 2)", "trim(BOTH 'x' FROM §)",
        "coalesce(§, §)", "(§ COLLATE \"C\")", "CASE WHEN ¶ THEN § ELSE § END", "overlay(§ PLACING § FROM 1)",
      ])
  }

  mutating func condition(_ depth: Int) -> String {
    make(
      depth, ["true", "(1 < 2)"],
      [
        "(m > 'b c')", "(m IN ('z', 'it''\u{301}s'))", "(m = ANY ('{z,\"b c\"}'))", "(g @> '{1}')",
        "(d < '2020-06-01')",
      ],
      [
        "(# < #)", "(§ = §)", "(¶ AND ¶)", "(¶ OR NOT ¶)", "(# IS NULL)", "(¶ IS NOT TRUE)", "(# BETWEEN # AND #)",
        "(# IN (#, #))", "(§ NOT IN ('x', 'y'))", "(§ LIKE 'x%')", "(§ ILIKE 'a!%' ESCAPE '!')", "(§ ~* 'a')",
        "(# IS DISTINCT FROM #)", "((#, §) < (#, §))", "(# > ALL (ARRAY[#, #]))", "(§ SIMILAR TO 'x|y')",
      ])
  }

  private mutating func make(_ depth: Int, _ constants: [String], _ columns: [String], _ forms: [String]) -> String {
    guard depth > 0 else { return random.pick(readsColumns && random.below(3) > 0 ? columns : constants) }
    var text = ""
    for character in random.pick(forms) {
      let inner = random.below(depth)
      switch character {
      case "#": text += number(inner)
      case "§": text += self.text(inner)
      case "¶": text += condition(inner)
      default: text.append(character)
      }
    }
    return text
  }
}
