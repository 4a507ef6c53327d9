import PostgresClient
import Testing

extension ClusterTests {
  @Test(
    "DROP DATABASE refuses a database with a session on another node, and FORCE ends the sessions that its role may end"
  )
  func databaseInUse() throws {
    let cluster = try SharedCluster.running()
    let admin = try PostgresConnection(cluster.targets[0])
    try admin.execute("CREATE ROLE in_use_owner")
    try admin.execute("CREATE DATABASE in_use OWNER in_use_owner")
    defer {
      for sql in ["RESET ROLE", "DROP DATABASE IF EXISTS in_use WITH (FORCE)", "DROP ROLE in_use_owner"] {
        _ = try? admin.execute(sql)
      }
    }
    var target = cluster.targets[1]
    target.database = "in_use"
    let session = try PostgresConnection(target)
    try session.execute("CREATE TABLE t (k int PRIMARY KEY)")
    try session.execute("BEGIN; INSERT INTO t VALUES (1)")

    let refusal = #expect(throws: PostgresError.self) { try admin.execute("DROP DATABASE in_use") }
    #expect(refusal?.sqlState == "55006")
    #expect(refusal?.detail == "There is 1 other session using the database.")
    try admin.execute("SET ROLE in_use_owner")
    let denial = #expect(throws: PostgresError.self) { try admin.execute("DROP DATABASE in_use WITH (FORCE)") }
    #expect(denial?.sqlState == "42501")
    #expect(try session.execute("SELECT k FROM t").rows == [["1"]])

    try admin.execute("RESET ROLE")
    try admin.execute("DROP DATABASE in_use WITH (FORCE)")
    try Wait.until("the session has ended") {
      try admin.execute("SELECT FROM pg_stat_activity WHERE datname = 'in_use'").rows.isEmpty
    }
    #expect(throws: PostgresError.self) { try session.execute("COMMIT") }
  }

  @Test("DROP DATABASE minds a job whatever it calls itself, and not the scheduler")
  func databaseWithJob() throws {
    try JobDatabase.with { apus in
      try apus.run("CREATE DATABASE jobs_copy OWNER jobs_ann")
      try apus.connect(to: "jobs_copy").run(
        """
        CREATE EXTENSION pg_cron; GRANT USAGE ON SCHEMA cron TO jobs_ann; SET ROLE jobs_ann;
        SELECT cron.schedule('1 second', $$SET application_name = 'apus expiry'; SELECT pg_sleep(600)$$)
        """)
      try apus.wait(
        for:
          "SELECT count(*) FILTER (WHERE query ~ 'sleep.600'), count(*) FROM pg_stat_activity WHERE datname = 'jobs_copy'",
        "1|2")
      try apus.run("SET ROLE jobs_ann")
      let refusal = #expect(throws: PostgresError.self) { try apus.session.execute("DROP DATABASE jobs_copy") }
      #expect(refusal?.detail == "There is 1 other session using the database.")
      #expect(apus.answer("DROP DATABASE jobs_copy WITH (FORCE)") == "")
    }
  }
}
