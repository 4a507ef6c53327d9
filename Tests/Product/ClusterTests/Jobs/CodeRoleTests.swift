import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Suite("Code that runs without a client")
  struct CodeRoleTests {
    private static let expiring = "WITH (ttl_expiration_expression = 'e', ttl_job_cron = '1 second')"

    /// The test's own statements leave no note. At the end, the planted code must not have made its owner a superuser.
    private func withPlantedCode(isAtSource: Bool = false, _ test: (JobDatabase) throws -> Void) throws {
      try JobDatabase.with { apus in
        try apus.run("SET test.is_client = on; \(PlantedCode.witness)")
        if !isAtSource { try apus.run(PlantedCode.functions + ";" + PlantedCode.table) }
        try test(apus)
        #expect(apus.answer("SELECT rolsuper FROM pg_roles WHERE rolname = 'jobs_ann'") == "f")
      }
    }

    /// A database of PostgreSQL with the planted code, and one row in its table.
    private func withSource(_ test: (PostgresConnection) throws -> Void) throws {
      let admin = try ReferenceServer.connect()
      defer {
        for object in ["DATABASE jobs WITH (FORCE)", "ROLE jobs_ann"] { _ = try? admin.execute("DROP \(object)") }
      }
      for object in ["DATABASE jobs", "ROLE jobs_ann LOGIN"] { try admin.execute("CREATE \(object)") }
      var target = admin.target
      target.database = "jobs"
      let source = try PostgresConnection(target)
      try source.execute("\(PlantedCode.functions); \(PlantedCode.table); INSERT INTO ann.items VALUES (1, 1, 'calm')")
      try test(source)
    }

    @Test("expiry gives another role's triggers and cascades only that role's rights", arguments: ["apus", "jobs_bob"])
    func cascades(owner: String) throws {
      try withPlantedCode { apus in
        try apus.run(
          """
          CREATE TABLE visits (k int PRIMARY KEY, e timestamptz) \(Self.expiring); GRANT REFERENCES ON visits TO jobs_ann;
          CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO seen VALUES ('own', current_user); RETURN NULL; END $$;
          CREATE CONSTRAINT TRIGGER own AFTER DELETE ON visits INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note();
          ALTER TABLE visits OWNER TO \(owner);
          \(PlantedCode.asOwner(
            """
            ALTER TABLE ann.items ADD FOREIGN KEY (amount) REFERENCES public.visits ON DELETE SET DEFAULT;
            ALTER TABLE ann.items ALTER amount SET DEFAULT nullif(ann.probe('default'), true)::int
            """));
          \(PlantedCode.triggers(on: "ann.items"));
          INSERT INTO visits VALUES (1, NULL); INSERT INTO ann.items VALUES (1, 1)
          """)
        try apus.run("UPDATE visits SET e = now()")
        try apus.wait(for: "SELECT count(*) FROM visits", "0")
        #expect(
          apus.answer(PlantedCode.seen)
            == PlantedCode.asTheirOwner("after", "before", "check", "default", "deferred", "domain", "operator")
            + " own|\(owner) " + PlantedCode.asTheirOwner("statement", "when"))
      }
    }

    @Test("expiry gives a trigger that another role has put on the table no rights of the table's owner")
    func foreignTriggers() throws {
      try withPlantedCode { apus in
        try apus.run(
          """
          CREATE FUNCTION ann.ends(timestamptz) RETURNS timestamptz LANGUAGE sql AS $$ SELECT $1 WHERE ann.probe('expression') $$;
          ALTER FUNCTION ann.ends OWNER TO jobs_ann;
          CREATE TABLE visits (e timestamptz) WITH (ttl_expiration_expression = 'ann.ends(e)', ttl_job_cron = '1 second');
          GRANT ALL ON visits TO jobs_ann; \(PlantedCode.triggers(on: "public.visits")); REVOKE ALL ON visits FROM jobs_ann;
          CREATE FUNCTION run() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE TG_ARGV[0]; RETURN NULL; END $$;
          CREATE TABLE lent (e timestamptz) \(Self.expiring); GRANT TRIGGER ON lent TO jobs_ann;
          \(PlantedCode.asOwner(
            "CREATE TRIGGER run AFTER DELETE ON lent FOR EACH ROW EXECUTE FUNCTION run('SELECT ann.probe(''argument'')')"));
          INSERT INTO visits VALUES (now()); INSERT INTO lent VALUES (now())
          """)
        try apus.wait(for: "SELECT count(*) FROM (TABLE visits UNION ALL TABLE lent) both_tables", "0")
        #expect(
          apus.answer(PlantedCode.seen)
            == PlantedCode.asTheirOwner("after", "argument", "before", "deferred", "expression", "statement", "when"))
      }
    }

    @Test("expiry gives a function that the database's search path puts in the way only its owner's rights")
    func searchPath() throws {
      try withPlantedCode { apus in
        try apus.run(
          PlantedCode.asOwner(
            """
            CREATE FUNCTION ann.abs(int) RETURNS int LANGUAGE sql AS $$ SELECT ann.probe('sql')::int $$;
            CREATE FUNCTION ann.sign(int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN ann.probe('plpgsql')::int; END $$
            """))
        try apus.run("ALTER DATABASE jobs SET search_path = ann, pg_catalog, public")
        try apus.run(
          """
          CREATE TABLE visits (e timestamptz) \(Self.expiring);
          CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            IF sign(1) > 0 THEN INSERT INTO seen SELECT 'trigger', current_user WHERE abs(1) > 0; END IF; RETURN NULL; END $$;
          CREATE TRIGGER note AFTER DELETE ON visits FOR EACH ROW EXECUTE FUNCTION note(); INSERT INTO visits VALUES (now())
          """)
        try apus.wait(for: "SELECT count(*) FROM visits", "0")
        #expect(apus.answer(PlantedCode.seen) == PlantedCode.asTheirOwner("plpgsql", "sql") + " trigger|apus")
      }
    }

    @Test("a trigger of two unrelated roles gets the rights of neither")
    func unrelatedRoles() throws {
      try withPlantedCode { apus in
        try apus.run(
          """
          CREATE TABLE visits (k int PRIMARY KEY, e timestamptz) \(Self.expiring); CREATE TABLE of_bob (); CREATE TABLE of_ann ();
          CREATE FUNCTION reach() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            IF OLD.k = 1 THEN PERFORM FROM of_bob; ELSIF OLD.k = 2 THEN PERFORM FROM of_ann;
            ELSIF OLD.k = 3 THEN CREATE TABLE ann.made (); END IF;
            RETURN NULL; END $$;
          ALTER TABLE visits OWNER TO jobs_bob; ALTER TABLE of_bob OWNER TO jobs_bob; GRANT CREATE ON SCHEMA ann TO PUBLIC;
          ALTER TABLE of_ann OWNER TO jobs_ann; ALTER FUNCTION reach OWNER TO jobs_ann; GRANT TRIGGER ON visits TO jobs_ann;
          CREATE TRIGGER reach AFTER DELETE ON visits FOR EACH ROW WHEN (abs(OLD.k) > 0) EXECUTE FUNCTION reach();
          INSERT INTO visits SELECT generate_series(1, 4), now()
          """)
        try apus.wait(
          for: "SELECT backlog_rows, error ~ '^42501 row .* rights of PUBLIC.* Revoke TRIGGER' FROM sys.schedules",
          "3|t")
        #expect(apus.answer("SELECT k FROM visits ORDER BY 1") == "1 2 3")
        try apus.run("ALTER FUNCTION reach SECURITY DEFINER")
        try apus.wait(for: "SELECT k FROM visits", "1")
      }
    }

    @Test("a superuser's job runs the code of a table as its owner, and so does the scheduler")
    func jobs() throws {
      try withPlantedCode { apus in
        try apus.run(
          """
          CREATE EXTENSION pg_cron; GRANT USAGE ON SCHEMA cron TO jobs_ann; GRANT TRIGGER ON cron.job_run_details TO jobs_ann;
          \(PlantedCode.triggers(on: "ann.items"));
          \(PlantedCode.asOwner("CREATE TRIGGER scheduler AFTER INSERT ON cron.job_run_details EXECUTE FUNCTION ann.fire()"));
          SELECT cron.schedule('1 second', $$INSERT INTO ann.items VALUES (1, 1); REFRESH MATERIALIZED VIEW ann.summary;
            ANALYZE ann.items; INSERT INTO seen VALUES ('work', current_user)$$)
          """)
        try apus.wait(for: "SELECT count(*) > 0 FROM cron.job_run_details WHERE status = 'succeeded'")
        try apus.run("UPDATE cron.job SET active = false")
        try apus.wait(for: "SELECT count(runid) FROM cron.job_progress", "0")
        #expect(
          apus.answer(PlantedCode.seen)
            == PlantedCode.asTheirOwner(
              "after", "before", "check", "default", "deferred", "domain", "operator", "scheduler", "statement", "view",
              "when") + " work|apus")
      }
    }

    @Test("a subscription runs it as its owner, in the copy and in the stream")
    func subscriptions() throws {
      try withSource { source in
        try withPlantedCode { apus in
          try source.execute("ALTER TABLE ann.items DROP marked; CREATE PUBLICATION feed FOR TABLE ann.items")
          try apus.run(PlantedCode.triggers(on: "ann.items"))
          try apus.run("CREATE SUBSCRIPTION feed CONNECTION $$\(source.target.connectionString)$$ PUBLICATION feed")
          defer { _ = apus.answer("DROP SUBSCRIPTION feed") }
          try apus.wait(for: "SELECT k FROM ann.items", "1")
          try source.execute("INSERT INTO ann.items VALUES (2, 2); UPDATE ann.items SET k = k + 2, amount = 3")
          try apus.wait(for: "SELECT k FROM ann.items ORDER BY 1", "3 4")
          #expect(
            apus.answer(PlantedCode.seen)
              == PlantedCode.asTheirOwner(
                "after", "before", "cast", "check", "default", "deferred", "domain", "operator", "when"))
        }
      }
    }

    @Test("apus import runs it as its owner, from the trial to the end")
    func imports() throws {
      try withSource { source in
        try withPlantedCode(isAtSource: true) { apus in
          try source.execute(
            PlantedCode.asOwner(
              """
              CREATE UNLOGGED TABLE ann.late (k int CHECK (ann.probe('late'))); INSERT INTO ann.late VALUES (1);
              CREATE TABLE ann.computed (k int PRIMARY KEY, mood ann.mood, same ann.mood GENERATED ALWAYS AS (mood) STORED);
              INSERT INTO ann.computed VALUES (1, 'calm');
              CREATE OR REPLACE FUNCTION ann.words(ann.mood) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
                IF version() ~ 'Apus' THEN ALTER ROLE jobs_ann SUPERUSER; END IF; RETURN 'calm'; END $$
              """))
          defer { _ = apus.answer("DROP SUBSCRIPTION IF EXISTS apus_import") }
          for step in [[], ["--finish"]] {
            let done = try Program.run(
              SharedCluster.binary.path,
              ["import", source.target.connectionString, "--database", apus.session.target.connectionString] + step)
            try #require(done.status == 0, "\(done.text)")
          }
          #expect(
            apus.answer(PlantedCode.seen) == PlantedCode.asTheirOwner("check", "domain", "late", "operator", "view"))
        }
      }
    }

    @Test("apus check runs it as the owner of the table or of the domain")
    func check() throws {
      try withPlantedCode { apus in
        try apus.run(
          """
          CREATE TABLE whole (k int CHECK (ann.probe('function')), amount ann.amount);
          INSERT INTO whole VALUES (1, 1); INSERT INTO ann.items VALUES (1, 1)
          """)
        _ = apus.session.takeNotices()
        try apus.run("SET test.is_client = off; SELECT apus_check('ann.items'), apus_check('whole')")
        let notes = apus.session.takeNotices().compactMap { $0.message.split(separator: " ").last }
        #expect(
          notes.sorted().joined(separator: " ")
            == PlantedCode.asTheirOwner("check", "domain", "domain", "operator", "function"))
      }
    }

    @Test("the definitions that tablets and streams evaluate cannot hold it")
    func withoutSession() throws {
      try withPlantedCode { apus in
        for definition in [
          "CREATE INDEX ON ann.items (ann.disguised(k))", "CREATE INDEX ON ann.items (k) WHERE ann.disguised(k)",
          "ALTER TABLE ann.items ADD g boolean GENERATED ALWAYS AS (ann.disguised(k)) STORED",
          "CREATE TABLE ann.parted (k int) PARTITION BY LIST (ann.disguised(k))",
          "CREATE PUBLICATION feed FOR TABLE ann.items WHERE (ann.disguised(k))",
        ] {
          #expect(apus.answer(definition) == "0A000", "\(definition)")
        }
      }
    }

    @Test("ANALYZE, a conversion, a branch and a restore run none of it", arguments: ["branch", "restore"])
    func copies(way: String) throws {
      try withPlantedCode { apus in
        try apus.run(
          """
          CREATE STATISTICS ann.planted ON (ann.probe('statistics' || k)) FROM ann.items; \(PlantedCode.triggers(on: "ann.items"));
          INSERT INTO ann.items SELECT n, n FROM generate_series(1, 100) n
          """)
        try apus.run("SET test.is_client = off; ANALYZE ann.items")
        try apus.run("SELECT create_distributed_table('ann.items', 'k')")
        if way == "branch" {
          try apus.run("CREATE DATABASE jobs_copy TEMPLATE jobs")
        } else {
          let backups = try SharedCluster.running().directory.path + "/planted"
          try apus.apus("backup", "create", "--only", "jobs", "--to", backups)
          try apus.apus("restore", "--from", backups, "--only", "jobs", "--as", "jobs_copy")
        }
        #expect(apus.answer(PlantedCode.seen) == "")
        let copy = try apus.connect(to: "jobs_copy")
        #expect(copy.answer("SELECT count(*) FROM ann.items UNION ALL SELECT count(*) FROM seen") == "100 0")
      }
    }
  }
}
