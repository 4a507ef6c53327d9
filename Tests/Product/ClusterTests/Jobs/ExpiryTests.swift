import Testing

extension ClusterTests {
  @Suite("Rows that expire")
  struct ExpiryTests {
    @Test("the options follow the table's changes")
    func options() throws {
      let shown = "; SELECT unnest(reloptions) FROM pg_class WHERE relname = 't'"
      func set(_ expression: String) -> String { "ALTER TABLE t SET (ttl_expiration_expression = '\(expression)')" }
      let steps: KeyValuePairs = [
        "CREATE TABLE t (k int) WITH (ttl_expiration_expression = 'e')": "42703",
        "CREATE TABLE t (k int, e timestamptz)": "",
        "ALTER TABLE t SET (ttl_pause)": "22023", set("k"): "22023", set("e) OR (true"): "42601",
        set("(SELECT now())"): "0A000",
        set("e::timestamp::timestamptz"): "22023", set("max(e)"): "42803", "SET ROLE jobs_ann; " + set("e"): "42501",
        "SET apus.jobs = off": "55P02",
        set("e") + "; ALTER TABLE t RENAME e TO \"E\"; ALTER TABLE t ADD PRIMARY KEY (k)" + shown:
          "ttl_expiration_expression=\"E\"",
        "ALTER TABLE t ALTER \"E\" TYPE date": "0A000", "SELECT count(*) FROM pg_policy": "0",
        "ALTER TABLE t SET (ttl_job_cron = 'often')": "22023",
        "ALTER TABLE t DROP \"E\"": "2BP01", "ALTER TABLE t DROP \"E\" CASCADE" + shown: "",
        "CREATE FUNCTION f(int) RETURNS timestamptz RETURN to_timestamp($1); " + set("f(k)") + shown:
          "ttl_expiration_expression=public.f(k)",
        "DROP FUNCTION f": "2BP01", "ALTER TABLE t RESET (ttl); DROP FUNCTION f" + shown: "",
      ]
      try JobDatabase.with { apus in
        for (sql, expected) in steps { #expect(apus.answer(sql) == expected, "\(sql)") }
      }
    }

    @Test("they go as by the owner's DELETE, past rows that are locked or needed")
    func deletion() throws {
      try JobDatabase.with { apus in
        try apus.run(
          """
          GRANT ALL ON SCHEMA public TO jobs_bob; SET ROLE jobs_bob;
          CREATE TABLE t (k int PRIMARY KEY, e timestamptz) WITH (ttl_expiration_expression = 'e', ttl_job_cron = '1 second');
          CREATE INDEX ON t (e); CREATE TABLE gone (who text);
          CREATE TABLE child (k int REFERENCES t ON DELETE CASCADE); CREATE TABLE needs (k int REFERENCES t);
          CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO gone VALUES (session_user); RETURN NULL; END$$;
          CREATE TRIGGER note AFTER DELETE ON t FOR EACH ROW EXECUTE FUNCTION note();
          ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; RESET ROLE
          """)
        try apus.run("ALTER DATABASE jobs SET apus.jobs = off")
        try apus.run(
          """
          INSERT INTO t SELECT n, CASE WHEN n > 1 THEN now() END FROM generate_series(1, 50) n;
          INSERT INTO child SELECT k FROM t; INSERT INTO needs VALUES (20)
          """)
        let writer = try apus.connect(to: "jobs")
        try writer.run("BEGIN; UPDATE t SET e = 'infinity' WHERE k = 30")
        try apus.run("ALTER DATABASE jobs RESET apus.jobs")
        try apus.wait(for: "SELECT k FROM child ORDER BY 1", "1 20 30")
        try writer.run("COMMIT")
        try apus.wait(for: "SELECT left(error, 5) FROM sys.schedules WHERE failures >= 3", "23503")
        try apus.run("DELETE FROM needs")
        try apus.wait(for: "SELECT k FROM t ORDER BY 1", "1 30")
        #expect(apus.answer("SELECT who, count(*) FROM gone GROUP BY 1") == "jobs_bob|48")
      }
    }

    @Test(
      "a row for which the expression fails is named, and keeps no other",
      arguments: [
        ("(k int, days int, tag text DEFAULT 'a', PRIMARY KEY (k, tag))", "(k, tag)=(1, a): "),
        ("(k int, days int)", "(ctid)=("),
        ("(k int PRIMARY KEY, days int) PARTITION BY RANGE (k); CREATE TABLE part PARTITION OF t DEFAULT", "(k)=(1): "),
      ])
    func badValue(definition: String, key: String) throws {
      try JobDatabase.with { apus in
        try apus.run(
          """
          CREATE TABLE t \(definition); INSERT INTO t VALUES (1, 2147483647), (2, 0), (3, 1000000), (4, 0);
          ALTER TABLE t SET (ttl_expiration_expression = $$to_timestamp(0) + days * interval '1 day'$$, ttl_job_cron = '1 second')
          """)
        try apus.wait(
          for: "SELECT backlog_rows, last_run IS NOT NULL, starts_with(error, '22008 row \(key)') FROM sys.schedules",
          "1|t|t")
        #expect(apus.answer("SELECT k FROM t ORDER BY 1") == "1 3")
        try apus.waitForLog(of: apus.answer("SELECT name FROM sys.schedules"), state: "22008")
        try apus.run("UPDATE t SET days = 0")
        try apus.wait(for: "SELECT backlog_rows, failures FROM sys.schedules", "0|0")
      }
    }

    @Test("a row for which a trigger fails keeps no other, whatever the error's code")
    func failingTrigger() throws {
      try JobDatabase.with { apus in
        try apus.run(
          """
          CREATE TABLE t (k int PRIMARY KEY, e timestamptz) WITH (ttl_expiration_expression = 'e', ttl_job_cron = '1 second');
          CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
            IF OLD.k = 1 THEN PERFORM FROM missing; END IF; IF OLD.k = 3 THEN RAISE serialization_failure; END IF; RETURN OLD; END$$;
          CREATE TRIGGER guard BEFORE DELETE ON t FOR EACH ROW EXECUTE FUNCTION guard();
          INSERT INTO t SELECT generate_series(1, 4), now()
          """)
        try apus.wait(for: "SELECT backlog_rows, error ~ ' row .k.=.[13].: ' FROM sys.schedules", "2|t")
        #expect(apus.answer("SELECT k FROM t ORDER BY 1") == "1 3")
      }
    }

    @Test("rows that refer to each other go in one pass, but for those that a live row needs")
    func chains() throws {
      try JobDatabase.with { apus in
        try apus.run(
          """
          CREATE TABLE t (k int PRIMARY KEY, up int REFERENCES t, e timestamptz DEFAULT now());
          INSERT INTO t SELECT n, nullif(n - 1, 0) FROM generate_series(1, 40) n;
          INSERT INTO t SELECT 100 + n, 100 + (n + 7) % 20 FROM generate_series(0, 19) n;
          ALTER TABLE t SET (ttl_expiration_expression = 'e')
          """)
        try apus.wait(for: "SELECT backlog_rows IS NOT NULL AND state = 'waiting' FROM sys.schedules")
        #expect(apus.answer("SELECT deleted_rows, failures FROM sys.schedules") == "60|0")
        try apus.run(
          """
          DROP TABLE t; CREATE TABLE u (k int PRIMARY KEY, up int REFERENCES u, e timestamptz);
          INSERT INTO u SELECT n, nullif(n - 1, 0), CASE WHEN n <> 3 THEN now() END FROM generate_series(1, 30) n;
          ALTER TABLE u SET (ttl_expiration_expression = 'e')
          """)
        try apus.wait(for: "SELECT left(error, 5) FROM sys.schedules", "23503")
        #expect(apus.answer("SELECT deleted_rows, backlog_rows, failures FROM sys.schedules") == "27|2|1")
      }
    }

    @Test("a partition follows the nearest expression")
    func partitions() throws {
      try JobDatabase.with { apus in
        try apus.run(
          """
          CREATE TABLE t (k int, e timestamptz) PARTITION BY LIST (k) WITH (ttl_expiration_expression = 'e', ttl_job_cron = '1 second');
          CREATE TABLE a PARTITION OF t FOR VALUES IN (1) WITH (ttl_expiration_expression = $$e + '1 day'$$);
          CREATE TABLE b PARTITION OF t FOR VALUES IN (2, 3) PARTITION BY LIST (k); CREATE TABLE c PARTITION OF b DEFAULT;
          CREATE TABLE d (e timestamptz, k int); ALTER TABLE t ATTACH PARTITION d DEFAULT; ALTER TABLE t RENAME e TO ends;
          CREATE TABLE gone (k int); GRANT INSERT ON gone TO jobs_bob; ALTER TABLE t OWNER TO jobs_bob;
          CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN INSERT INTO gone SELECT k FROM o; RETURN NULL; END$$;
          CREATE TRIGGER note AFTER DELETE ON t REFERENCING OLD TABLE o EXECUTE FUNCTION note();
          INSERT INTO t SELECT generate_series(1, 4), now()
          """)
        try apus.wait(for: "SELECT k FROM gone ORDER BY 1", "2 3 4")
        try apus.run("ALTER TABLE t SET (ttl_pause)")
        try apus.wait(for: "SELECT state FROM sys.schedules WHERE name = 'public.a'", "paused")
        try apus.run("ALTER TABLE t DETACH PARTITION a; ALTER TABLE t DETACH PARTITION d")
        #expect(apus.answer("SELECT relname FROM pg_class WHERE reloptions[1] ~ 'ends' ORDER BY 1") == "a t")
      }
    }
  }
}
