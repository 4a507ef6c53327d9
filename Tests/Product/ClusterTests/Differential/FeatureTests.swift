import Foundation
import Testing

extension ClusterTests {
  /// The files of `Scripts`, with one statement on each line, on a PostgreSQL 15 and here. A statement that is meant to fail ends
  /// in `-- fails`, and one whose rows have to come in order in `-- ordered`.
  @Suite("Scripts of features")
  struct FeatureTests {
    @Test(
      "get PostgreSQL's answers",
      arguments: [
        "queries", "calls", "changes", "types", "definitions", "stages", "row_values", "functions", "upkeep",
        "values", "points", "prepared_queries", "migration_steps",
        "sessions", "session_values", "publications", "subscriptions",
        "row_security", "merge_and_views", "aggregates_and_options", "policies_with_routines",
        "text_search", "jsonpath", "inverted_indexes", "frequent_terms", "narrowed_reads", "merged_queries",
        "merged_views",
        "exclusion_constraints", "shown_expressions", "only_and_locks", "views_over_rows",
        "row_null_tests", "variable_collations", "call_collations", "own_calls", "relative_times", "far_times",
        "trigrams", "index_conditions", "documents", "other_spellings",
        "names_and_rows", "views", "names", "clauses", "cascades", "plpgsql", "triggers",
        "plpgsql_expressions", "kept_domains", "untouched_rows", "namesakes", "search_paths", "acting_roles",
        "local_roles", "implied_columns",
        "composites", "collations", "extensions", "bits_and_money", "migrations",
        "earlier_rows", "moved_rows", "stored_functions", "small_parts", "multiranges",
        "column_types", "partitions", "partition_parts", "partition_upkeep", "partition_keys", "partition_rules",
        "partition_storage", "partition_errors", "reads_behind_changes", "partial_indexes",
        "disabled_partitions", "disabled_keys", "reindex", "stored_values",
        "partition_writes", "catalog_in_rows", "replaced_functions", "call_forms", "inheritance", "inherited_access",
        "sequences", "constraints", "roles", "lookups", "reports", "rewritten_queries", "cached_plans",
        "search_objects", "own_operators", "own_ranges", "drivers", "key_definitions", "bytes",
        "unasked_subqueries", "function_habits", "own_statement", "rules_in_functions", "late_actions",
        "composed_functions", "system_information", "listed_objects", "rest_servers",
        "written_rows", "schema_habits", "write_order", "evaluation_order", "own_changes",
        "trigger_order", "join_methods", "programs", "function_settings", "earlier_calls", "restored_predicates",
        "skipped_values", "guarded_conditions", "spilled_windows", "recursions", "early_ends",
        "kept_plans", "plans_by_values", "statistics_objects", "locking_cursors", "catalog_in_definitions",
        "wrong_estimates", "ciphers", "phonetic_codes", "extension_operators", "what_programs_install",
        "comparisons_in_lists", "settings_in_statements", "system_rows", "changes_of_other_owners",
      ])
    func script(_ name: String) throws { try Self.play(name, on: try Trial(schema: "feature_\(name)")) }

    @Test(
      "get PostgreSQL's answers in a database with a locale",
      arguments: [
        "LOCALE 'C'", "LOCALE 'C.UTF-8'", "LOCALE_PROVIDER icu ICU_LOCALE 'en-US' LOCALE 'C.UTF-8'",
        "LOCALE_PROVIDER icu ICU_LOCALE 'sv' LOCALE 'C'",
      ])
    func locale(_ options: String) throws {
      let servers = try Comparison()
      try servers.prepare(["CREATE DATABASE localized TEMPLATE template0 \(options)"])
      defer { try? servers.prepare(["DROP DATABASE localized"]) }
      try Self.play("locales", on: try Trial(schema: "localized", database: "localized"))
      try Self.play("call_collations", on: try Trial(schema: "calls", database: "localized"))
    }

    @Test(
      "get PostgreSQL's answers where they concern a whole database",
      arguments: ["large_objects", "event_triggers", "maps"])
    func database(_ name: String) throws {
      let servers = try Comparison()
      try servers.prepare(["CREATE DATABASE \(name)"])
      defer { try? servers.prepare(["DROP DATABASE \(name)"]) }
      try Self.play(name, on: try Trial(schema: "feature", database: name))
    }

    @Test("CREATE TABLE AS takes a driver's parameters")
    func parametersOfNewTable() throws {
      let trial = try Trial(schema: "feature_parameters")
      defer { trial.end() }
      try trial.begin(with: [])
      var creation = RandomQuery.Query(
        text: "CREATE TABLE late AS SELECT n, $1::text FROM generate_series(1, 5) n WHERE n > $2", isOrdered: false)
      creation.parameters = ["egg", "3"]
      for query in [creation, RandomQuery.Query(text: "TABLE late", isOrdered: false)] {
        let answers = trial.ask(query)
        #expect(!answers.differ && !answers.reference.hasPrefix("ERROR"), "\(answers)")
      }
    }

    @Test("A trigger cannot leave a setting changed that a check or a default of COPY reads")
    func settingsOfWrites() throws {
      let trial = try Trial(schema: "feature_settings_of_writes")
      defer { trial.end() }
      try trial.begin(with: [
        "SET TimeZone = 'UTC'",
        "CREATE FUNCTION fly() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN SET LOCAL TimeZone = 9; RETURN NEW; END $$",
        "CREATE FUNCTION travel() RETURNS int LANGUAGE plpgsql AS $$ BEGIN SET LOCAL TimeZone = 9; RETURN 1; END $$",
        "CREATE TABLE trips (n int, at timestamptz CHECK (at::date = '2020-01-01'))",
        "CREATE TABLE dated (at timestamptz CHECK (at::date = '2020-01-01'))",
        "CREATE TABLE past (id int, at timestamptz DEFAULT now() CHECK (at <= now()), hour text DEFAULT to_char(now(), 'TZH'))",
        "CREATE TRIGGER fly BEFORE INSERT ON dated FOR EACH ROW EXECUTE FUNCTION fly()",
        "CREATE TRIGGER fly BEFORE INSERT ON past FOR EACH ROW EXECUTE FUNCTION fly()",
      ])
      func answer(_ text: String) -> Trial.Answers { trial.ask(RandomQuery.Query(text: text)) }
      #expect(answer("INSERT INTO dated VALUES ('2020-01-01 20:00Z')").ours == "ERROR 0A000")
      for source in [
        "VALUES (travel(), '2020-01-01 20:00Z')", "SELECT travel(), '2020-01-01 20:00Z' FROM generate_series(1, 2)",
      ] {
        #expect(answer("INSERT INTO trips \(source)").ours == "ERROR 0A000")
      }
      #expect(!answer("INSERT INTO trips VALUES (1, '2020-01-01 20:00Z')").differ)
      #expect(!answer("INSERT INTO past VALUES (1), (2) RETURNING hour").differ)
      #expect(try trial.servers.copy(["1", "2"], into: "past (id)").contains("0A000"))
      #expect(try trial.servers.copy(["1\t00", "2\t00"], into: "past (id, hour)") == [nil, nil])
    }

    @Test("A function that is too long to be searched is assumed to change a setting")
    func settingsOfLongFunction() throws {
      let trial = try Trial(schema: "feature_settings_of_long_function")
      defer { trial.end() }
      try trial.begin(with: ["CREATE TABLE moments (at timestamptz)"])
      // The tablet can compute the text of a time only if the time zone stays.
      func isFilteredByTablet(padding: Int) throws -> Bool {
        let body = "BEGIN RETURN 1; END" + String(repeating: " ", count: padding)
        try trial.servers.ours.execute("CREATE OR REPLACE FUNCTION one() RETURNS int LANGUAGE plpgsql AS '\(body)'")
        let plan = try trial.servers.ours.execute(
          "EXPLAIN (COSTS OFF) SELECT one() FROM (SELECT at::text FROM moments) texts WHERE at = 'a'")
        return plan.rows.description.contains("Storage Filter")
      }
      #expect(try isFilteredByTablet(padding: 0))
      #expect(try !isFilteredByTablet(padding: 128 << 10))
    }

    static func play(_ name: String, on trial: Trial) throws {
      let file = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Scripts/\(name).sql")
      defer { trial.end() }
      try trial.begin(with: ["SET statement_timeout = '180s'"])
      for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n") where !line.hasPrefix("--") {
        let answers = trial.ask(RandomQuery.Query(text: String(line), isOrdered: line.hasSuffix("-- ordered")))
        if answers.differ || answers.reference.hasPrefix("ERROR") != line.hasSuffix("-- fails") {
          Issue.record("\(line)\n\(answers)")
        }
      }
    }
  }
}
