import Testing

extension ClusterTests {
  @Test("Code that a token's bearer may have written keeps the token's limits, until its role is cleared")
  func codeOfBearers() throws {
    try JobDatabase.with { apus in
      try apus.run(
        """
        CREATE ROLE authenticator; GRANT jobs_bob TO authenticator; GRANT jobs_ann TO jobs_bob; ALTER ROLE jobs_ann CREATEROLE;
        CREATE PROCEDURE run(command text) SECURITY DEFINER LANGUAGE plpgsql AS 'BEGIN EXECUTE command; END';
        ALTER PROCEDURE run OWNER TO jobs_ann; CREATE EXTENSION pg_cron
        """)
      defer { _ = apus.answer("DROP ROLE IF EXISTS authenticator, jobs_made") }
      let takeClaim = "SET LOCAL request.jwt.claim.sub = 'bob'"
      let refused = [
        takeClaim, "ALTER ROLE jobs_ann PASSWORD 'x'", "CREATE USER jobs_made", "ALTER ROLE jobs_bob PASSWORD 'x'",
        "CREATE ROLE jobs_made IN ROLE jobs_ann",
      ]
      func answers() -> [String] {
        refused.map { command in
          defer { _ = apus.answer("ROLLBACK") }
          return apus.answer("BEGIN; CALL run($$\(command)$$)")
        }
      }
      #expect(answers() == refused.map { _ in "42501" })
      for ending in ["REVOKE jobs_ann FROM jobs_bob", "DROP ROLE authenticator"] {
        try apus.run("GRANT jobs_ann TO jobs_bob; ALTER ROLE jobs_ann RESET request.jwt.had_bearers")
        try apus.run(ending)
        #expect(answers() == refused.map { _ in "42501" }, "\(ending)")
      }
      try apus.run("SELECT cron.schedule_in_database('late', '1 second', $$\(takeClaim)$$, 'jobs', 'jobs_ann')")
      let ended = "FROM cron.job_run_details WHERE end_time IS NOT NULL"
      try apus.wait(for: "SELECT EXISTS (SELECT \(ended))")
      #expect(apus.answer("SELECT DISTINCT status \(ended)") == "failed")
      try apus.run("ALTER ROLE jobs_ann RESET request.jwt.had_bearers")
      #expect(answers() == refused.map { _ in "" })
    }
  }
}
