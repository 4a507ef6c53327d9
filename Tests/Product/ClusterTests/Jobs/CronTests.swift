import Foundation
import LiveWorkloads
import PostgresClient
import Testing

extension ClusterTests {
  @Suite("Jobs")
  struct CronTests {
    private static let schedules = """
      |* * * *|* * * * * *|60 * * * *|* 24 * * *|* * 0 * *|* * 32 * *|* * * 13 *|* * * * 8|*/0 * * * *|5/2 * * * *|1- * * * *|-1 * * * *\
      |1,,2 * * * *|1, * * * *|* * * january *|* * * mon *|* * ? * *|* * L * *|* * * * 1#2|@HOURLY|@hourly|@daily|@weekly|@monthly|@often\
      |  * * * * *|*/2 * * * *|1-59/2 * * * *|*/100 * * * *|50-10 * * * *|0-29 * * * *|30-59 * * * *|* 0-11 * * *|* 12-23 * * *\
      |* * * JAN-jun *|* * * jul-dec *|* * * * mon-fri|* * * * 6-7|* * * * sat,0|* * * * sat-sun|* * 1-15 * 0-3|* * 1-15 * 4-6\
      |* * 16-31 * 0-3|* * 16-31 * 4-6|* * */2 * 0-3|* * */2 * 4-6|* * 1-15 * */2|* * 16-31 * */2|* * 30 2 *|*-5 * * * *|60 seconds
      """

    private static let calls = """
      CREATE EXTENSION pg_cron; CREATE SCHEMA app AUTHORIZATION jobs_ann; GRANT USAGE ON SCHEMA app TO public
      SELECT cron.schedule('0 0 30 2 *', 'SELECT 1'), cron.schedule('a', '0 0 30 2 *', 'SELECT 2'), cron.schedule(NULL, '')
      SELECT cron.schedule(job_name => 'a', command => 'SELECT 3', schedule => '1 0 30 2 *')
      SELECT cron.schedule(NULL, '* * * * *', '')
      SELECT cron.schedule('b', '* * * * *', NULL)
      SELECT cron.schedule_in_database('b', '* * * * *', '', 'missing')
      SELECT cron.schedule_in_database('b', '* * * * *', '', 'jobs', 'missing')
      SELECT cron.schedule_in_database('b', '* * * * *', '', 'jobs', 'jobs_bob')
      SELECT cron.schedule_in_database('b', '* * * * *', '', 'postgres', 'jobs_ann', false)
      SELECT cron.alter_job(1)
      SELECT cron.alter_job(1, 'bad')
      SELECT cron.alter_job(99, active => false)
      SELECT cron.alter_job(1, active => false)
      BEGIN; SELECT cron.unschedule(1); ROLLBACK
      SET ROLE jobs_ann; SELECT cron.schedule('* * * * *', '')
      GRANT USAGE ON SCHEMA cron TO jobs_ann; SET ROLE jobs_ann
      SELECT cron.schedule('c', '0 0 30 2 *', '')
      SELECT jobid FROM cron.job ORDER BY 1
      UPDATE cron.job SET username = 'apus'
      SELECT cron.unschedule(1)
      SELECT cron.unschedule('a')
      SELECT cron.unschedule(99)
      SELECT cron.alter_job(4, active => true)
      SELECT cron.schedule_in_database('d', '* * * * *', '', 'jobs')
      CREATE FUNCTION app.f() RETURNS int8 SECURITY DEFINER LANGUAGE sql AS $$SELECT cron.schedule('f', '0 0 30 2 *', '')$$
      CREATE FUNCTION app.g() RETURNS int8 SECURITY DEFINER LANGUAGE plpgsql AS $$BEGIN RETURN cron.schedule('g', '0 0 30 2 *', ''); END$$
      RESET ROLE; SELECT app.f(), app.g()
      GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA cron TO jobs_ann; SET ROLE jobs_ann
      SELECT cron.alter_job(4, username => 'apus')
      SELECT cron.alter_job(1, command => '')
      SELECT cron.schedule_in_database('d', '* * * * *', '', 'jobs', 'apus')
      SELECT cron.alter_job(4, command => 'SELECT 4'), cron.unschedule('c')
      RESET ROLE; SELECT jobid, schedule, command, database, username, active, jobname FROM cron.job ORDER BY 1
      """

    private static let removal = """
      DROP TABLE cron.job
      DROP SCHEMA cron
      DROP EXTENSION pg_cron; SELECT to_regnamespace('cron')
      SET ROLE jobs_ann; CREATE EXTENSION pg_cron
      CREATE EXTENSION pg_cron; SHOW search_path
      """

    @Test("functions, rights and schedules agree with pg_cron")
    func comparison() throws {
      let settings = [
        "shared_preload_libraries=pg_cron", "cron.database_name=jobs",
        "cron.host='\(ReferenceServer.directory(of: "cron"))'",
      ]
      let reference = try JobDatabase(
        session: PostgresConnection(ReferenceServer.start(name: "cron", settings: settings))
      ).create()
      try JobDatabase.with { apus in
        let schedules = Self.schedules.components(separatedBy: "|").map { "SELECT cron.schedule('\($0)', 'SELECT 1')" }
        func compare(_ statements: [String]) {
          for sql in statements {
            #expect(apus.answer(sql) == reference.answer(sql), "\(sql)")
          }
        }
        compare(Self.calls.components(separatedBy: "\n") + schedules)
        let minute = "'\(reference.answer("SELECT date_trunc('minute', now() + '63 s')"))'::timestamptz"
        let due = apus.answer(
          "SELECT jobid FROM cron.job WHERE active AND apus_next_run(schedule, \(minute) - interval '1 s') = \(minute) ORDER BY 1"
        )
        try #require(!due.isEmpty)
        try reference.wait(for: "SELECT now() > \(minute) + '3 s'")
        for server in [reference, apus] {
          try server.wait(
            for: "SELECT jobid FROM cron.job_run_details WHERE date_trunc('minute', start_time) = \(minute) ORDER BY 1",
            due)
        }
        compare(Self.removal.components(separatedBy: "\n"))
        for (schedule, day) in ["0 0 $ 2 *": "2024-02-29", "0 0 29 2 */7": "2032-02-29", "@weekly": "2024-01-07"] {
          #expect(apus.answer("SELECT apus_next_run('\(schedule)', '2024-01-01Z')::date") == day)
        }
      }
    }

    @Test("commands of each kind run with their role's present rights")
    func commands() throws {
      try JobDatabase.with { apus in
        try apus.run("CREATE DATABASE jobs_copy")
        let other = try apus.connect(to: "jobs_copy")
        try other.run("CREATE TABLE t (who text); GRANT INSERT ON t TO jobs_ann")
        try apus.run(
          """
          CREATE EXTENSION pg_cron; CREATE TABLE t (n int);
          CREATE PROCEDURE p() LANGUAGE plpgsql AS $$BEGIN INSERT INTO t VALUES (1); COMMIT; INSERT INTO t VALUES (1); END$$;
          SELECT cron.schedule('call', '2 seconds', 'CALL p()'), cron.schedule('vacuum', '2 seconds', 'VACUUM t'),
            cron.schedule('once', '1 second', $$CREATE TABLE made (); SELECT cron.unschedule('once')$$),
            cron.schedule_in_database('other', '1 second', 'RESET ROLE; INSERT INTO t VALUES (current_user)', 'jobs_copy', 'jobs_ann'),
            cron.schedule('long', '1 second', 'SELECT pg_sleep(600)')
          """)
        try apus.wait(
          for:
            "SELECT DISTINCT jobid, return_message FROM cron.job_run_details WHERE status = 'succeeded' AND jobid <> 3 ORDER BY 1",
          "1|CALL 2|VACUUM 4|INSERT 0 1")
        try apus.wait(for: "SELECT count(*) FROM cron.job_run_details WHERE jobid = 3 AND status = 'succeeded'", "1")
        #expect(other.answer("SELECT DISTINCT who FROM t") == "jobs_ann")
        try apus.run("SELECT cron.unschedule('long')")
        try apus.wait(for: "SELECT status FROM cron.job_run_details WHERE jobid = 5", "failed")
        try apus.run("ALTER DATABASE jobs_copy SET apus.jobs = off")
        let due = "FROM cron.job_progress WHERE jobid = 4 AND runid IS NULL"
        let time = apus.answer("SELECT extract(epoch FROM now()) + 1")
        try apus.wait(for: "SELECT due > \(time) + 1 \(due)")
        #expect(
          apus.answer("SELECT runid FROM cron.job_run_details WHERE jobid = 4 AND start_time > to_timestamp(\(time))")
            == "")
        try apus.run("ALTER DATABASE jobs_copy RESET apus.jobs")
        try other.run("REVOKE ALL ON t FROM jobs_ann")
        try apus.wait(for: "SELECT name, left(error, 5) FROM sys.schedules WHERE failures >= 3", "other|42501")
        #expect(try apus.apus("status").contains("job other of database jobs keeps failing"))
        try apus.run("DROP ROLE jobs_ann")
        try apus.wait(for: "SELECT left(error, 5) FROM sys.schedules WHERE name = 'other'", "28000")
      }
    }

    @Test("one that keeps getting conflicts waits longer each time, and one that raises their code is not repeated")
    func retries() throws {
      try JobDatabase.with { apus in
        let before = apus.answer("SELECT pg_export_snapshot()")
        try apus.run(
          """
          CREATE EXTENSION pg_cron; CREATE TABLE emptied (n int); TRUNCATE emptied;
          CREATE PROCEDURE p() LANGUAGE plpgsql AS $$BEGIN RAISE serialization_failure USING MESSAGE = current_setting('cron.due_time'); END$$;
          SELECT cron.schedule('too_early', '1 second', $$SELECT * FROM emptied AS OF SYSTEM TIME \(before)$$), cron.schedule('raises', '1 second', 'CALL p()')
          """)
        let runs = "FROM cron.job_run_details WHERE status = 'failed' AND jobid ="
        try apus.wait(for: "SELECT count(*) >= 5 \(runs) 1")
        // The fourth delay is 8 seconds, counted from a whole second.
        let times = "(array_agg(start_time ORDER BY runid))"
        #expect(apus.answer("SELECT \(times)[5] - \(times)[4] > '7 s' \(runs) 1") == "t")
        try apus.wait(for: "SELECT count(*) >= 2 \(runs) 2")
        #expect(apus.answer("SELECT count(*) = count(DISTINCT return_message) \(runs) 2") == "t")
        try apus.wait(
          for: "SELECT next_run < last_run AND error ~ '^40001' FROM sys.schedules WHERE name = 'too_early'")
        try apus.waitForLog(of: "too_early", state: "40001")
      }
    }

    @Test("a dump that is loaded beside its original runs none there")
    func loadedDump() throws {
      try JobDatabase.with { apus in
        try apus.run("CREATE DATABASE jobs_copy")
        try apus.run(
          """
          CREATE EXTENSION pg_cron;
          SELECT cron.schedule('own', '0 0 30 2 *', ''), cron.schedule_in_database('other', '0 0 30 2 *', '', 'apus')
          """)
        let server = "-h 127.0.0.1 -p \(apus.session.target.port) -U apus"
        let load = "pg_dump \(server) jobs | psql -v ON_ERROR_STOP=1 \(server) jobs_copy"
        let output = try Program.run("/bin/sh", ["-c", load])
        #expect(output.status == 0, "\(output.text)")
        let copy = try apus.connect(to: "jobs_copy")
        try copy.run("SELECT cron.schedule_in_database('meant', '0 0 30 2 *', '', 'jobs')")
        try copy.wait(for: "SELECT count(*) FROM cron.job_progress WHERE home = 'jobs_copy'", "3")
        #expect(copy.answer("SELECT jobname FROM cron.job WHERE active") == "meant")
        #expect(apus.answer("SELECT count(*) FROM cron.job WHERE active") == "2")
      }
    }

    @Test("a copy has them off, and then keeps to itself", arguments: ["branch", "restore", "dump"])
    func copies(way: String) throws {
      try JobDatabase.with { apus in
        try apus.run(
          """
          CREATE EXTENSION pg_cron; CREATE TABLE log (n int); CREATE TABLE t (e timestamptz) WITH (ttl_expiration_expression = 'e');
          SELECT cron.schedule('log', '1 second', 'INSERT INTO log VALUES (1)')
          """)
        let backups = try SharedCluster.running().directory.path + "/jobs"
        switch way {
        case "branch": try apus.run("CREATE DATABASE jobs_copy TEMPLATE jobs")
        case "restore":
          try apus.apus("backup", "create", "--only", "jobs", "--to", backups)
          try apus.apus("restore", "--from", backups, "--only", "jobs", "--as", "jobs_copy")
        default:
          try apus.run("CREATE DATABASE jobs_copy")
          try apus.run("ALTER DATABASE jobs_copy SET apus.jobs = off")
          let server = "-h 127.0.0.1 -p \(apus.session.target.port) -U apus"
          let load =
            "pg_dump \(server) jobs | psql -v ON_ERROR_STOP=1 \(server) jobs_copy -f - -c \"UPDATE cron.job SET database = 'jobs_copy'\""
          let output = try Program.run("/bin/sh", ["-c", load])
          #expect(output.status == 0, "\(output.text)")
        }
        let copy = try apus.connect(to: "jobs_copy")
        try copy.run("DELETE FROM log; INSERT INTO t VALUES ('2000-01-01')")
        try copy.wait(for: "SELECT state FROM sys.schedules WHERE database = 'jobs_copy'", "off off off")
        try apus.wait(for: "SELECT count(*) > \(apus.answer("SELECT count(*) + 1 FROM log")) FROM log")
        let facts = "SELECT EXISTS (TABLE log), EXISTS (TABLE t)"
        #expect(copy.answer(facts) == "f|t")
        try copy.run("ALTER DATABASE jobs_copy RESET apus.jobs")
        try copy.wait(for: facts, "t|f")
      }
    }
  }
}
