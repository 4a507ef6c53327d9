import Operations
import Schema
import SessionRegistry
import SessionState
import Sessions
import Upkeep
import Values

/// A row of `cron.job`, with its progress.
struct CronJob: Sendable {
  let id: Int
  let name: String
  let schedule: String
  let command: String
  let database: String
  let user: String
  let isActive: Bool
  /// The run that may commit.
  let run: Int?
  let processID: Int?
  var failures: Int
  var error: String
  /// The first due time that has had no run.
  var next: Int?

  fileprivate static let query = """
    SELECT jobid, coalesce(jobname, jobid::text), schedule, command, database, username, active AND home <> '', runid, pid::int8,
      failures, error, due
    FROM cron.job JOIN cron.job_progress USING (jobid)
    """

  fileprivate init(_ row: Row) {
    id = row[0].count ?? 0
    name = row[1].string
    schedule = row[2].string
    command = row[3].string
    database = row[4].string
    user = row[5].string
    isActive = row[6].flag == true
    run = row[7].count
    processID = row[8].count
    failures = max(0, row[9].count ?? 0)
    error = row[10].string
    guard isActive else { return }
    do throws(SQLError) {
      next = try CronSchedule(schedule).next(after: Int(UInt32(clamping: row[11].count ?? 0)))
    } catch {
      // An INSERT or a dump has brought this schedule.
      failures = ScheduleReport.alarmingFailures
      self.error = error.reported
    }
  }
}

/// The scheduler's statements on the tables of the schema `cron`, in a session of the superuser.
struct JobTables: Sendable {
  let session: UpkeepSession
  let database: String

  static let applicationName = "pg_cron scheduler"

  static func open<Value: Sendable>(
    in database: String, number: Int, _ upkeep: Upkeep, _ body: (JobTables) async throws(SQLError) -> Value
  ) async throws(SQLError) -> Value {
    let user = upkeep.catalog.roleObject(.superuser)?.name ?? ""
    let settings = UpkeepSession.settings.merging(["search_path": "pg_catalog", "role": user]) { $1 }
    return try await upkeep.withSession(
      of: user, in: database, named: applicationName, settings: settings, number: number, author: .apus
    ) {
      session throws(SQLError) in try await body(JobTables(session: session, database: database))
    }
  }

  func jobs() async throws(SQLError) -> [CronJob] { try await session.run(CronJob.query).map(CronJob.init) }

  func job(_ id: Int) async throws(SQLError) -> CronJob? {
    try await session.run("\(CronJob.query) WHERE jobid = \(id)").first.map(CronJob.init)
  }

  /// When the last run of each job began, as far as the newest part of the history tells.
  func lastRuns() async throws(SQLError) -> [Int: Int] {
    let rows = try await session.run(
      """
      SELECT jobid, floor(date_part('epoch', max(start_time)))::int8
      FROM (SELECT jobid, start_time FROM cron.job_run_details ORDER BY runid DESC LIMIT 10000) newest
      WHERE start_time BETWEEN 'epoch' AND now() GROUP BY jobid
      """)
    return rows.reduce(into: [:]) { $0[$1[0].count ?? 0] = $1[1].count }
  }

  /// Gives each job its progress, and keeps the jobs of a copied database away from the original.
  /// - Parameters:
  ///   - isAlone: whether no other database has jobs, so that a loaded dump can be the copy of none.
  ///   - lastOff: due times up to this one are skipped.
  func tidy(_ database: String, isAlone: Bool, lastOff: Int, now: Int) async throws(SQLError) {
    let ownNames = Upkeep.ownNames.map(SQLText.literal).joined(separator: ", ")
    let here = database == DatabaseDescriptor.ownName ? ownNames : SQLText.literal(database)
    let isLocal = "(database IN (home, \(here)) OR database IN (\(ownNames)) AND home IN (\(ownNames)))"
    try await session.run(
      """
      INSERT INTO cron.job_progress (jobid, home)
      SELECT jobid, '' FROM cron.job WHERE jobid NOT IN (SELECT jobid FROM cron.job_progress) ON CONFLICT DO NOTHING;
      DELETE FROM cron.job_progress WHERE runid IS NULL AND jobid NOT IN (SELECT jobid FROM cron.job);
      WITH loaded AS (UPDATE cron.job_progress SET home = current_database() WHERE home = '' RETURNING jobid)
      UPDATE cron.job SET active = false WHERE jobid IN (SELECT jobid FROM loaded) AND NOT \(isAlone) AND database NOT IN (\(here));
      UPDATE cron.job j SET database = CASE WHEN \(isLocal) THEN current_database() ELSE database END, active = active AND \(isLocal)
      FROM cron.job_progress p WHERE p.jobid = j.jobid AND home NOT IN ('', \(here));
      UPDATE cron.job_progress SET home = current_database(), due = greatest(due, \(now)), pid = NULL WHERE home NOT IN ('', \(here));
      UPDATE cron.job_progress SET due = \(lastOff) WHERE due < \(lastOff)
      """)
  }

  /// Begins a transaction. It waits for a run whose commit is under way.
  func lock(_ id: Int) async throws(SQLError) -> (run: Int?, isWhole: Bool?) {
    let row = try await session.run(
      "BEGIN; SELECT runid, is_whole FROM cron.job_progress WHERE jobid = \(id) FOR UPDATE"
    ).first
    return (row?[0].count, row?[1].flag)
  }

  /// Commits that a locked job has no run for the due times up to this one.
  func skip(_ id: Int, through time: Int) async throws(SQLError) {
    try await session.run("UPDATE cron.job_progress SET due = \(time) WHERE jobid = \(id); COMMIT")
  }

  /// Commits a new run, and returns its id.
  func begin(_ job: CronJob) async throws(SQLError) -> Int {
    let texts = [job.database, job.user, job.command].map(SQLText.literal).joined(separator: ", ")
    let run =
      try await session.run(
        """
        INSERT INTO cron.job_run_details (jobid, database, username, command, status, start_time)
        VALUES (\(job.id), \(texts), 'starting', clock_timestamp()) RETURNING runid
        """
      ).first?[0].count ?? 0
    try await session.run(
      "UPDATE cron.job_progress SET runid = \(run), pid = \(session.processID) WHERE jobid = \(job.id); COMMIT")
    return run
  }

  func note(processID: Int32, of run: Int) async throws(SQLError) {
    try await session.run(
      "UPDATE cron.job_run_details SET job_pid = \(processID), status = 'running' WHERE runid = \(run) AND status = 'starting'"
    )
  }

  /// Has a run's own transaction record its due time, unless another run has taken its place.
  func commitGuard(of run: Int, _ job: CronJob) -> CommitGuard {
    { transaction, isLast throws(SQLError) in
      let sink = RowSink()
      // A failure here is not the fault of the command, which has to run again.
      try? await session.session.run(
        "UPDATE cron.job_progress SET due = greatest(due, \(job.next ?? 0)), is_whole = \(isLast) WHERE jobid = \(job.id) AND runid = \(run)",
        within: transaction, sink: sink)
      guard CommandTag.count(in: sink.tag) == 1 else {
        throw SQLError(.serializationFailure, "the run could not be recorded, or another one has its place")
      }
    }
  }

  /// An error of a job, as far as the rules of the job's database allow it in these tables.
  func storable(_ error: SQLError, of job: CronJob, in catalog: CatalogSnapshot) -> StorableError {
    func stored(_ database: String) -> String? { Upkeep.ownNames.contains(database) ? nil : database }
    let schema = stored(database).map { DatabaseName(name: $0).outer(CronObjects.schema) } ?? CronObjects.schema
    let tables = ["job_progress", "job_run_details"].map { catalog.table(schema: schema, name: $0) }
    return StorableError(error, of: stored(job.database), for: tables, in: catalog)
  }

  /// Commits the end of a run, whose job is locked.
  /// - Parameter due: nil leaves the due time to another run, if this one has not committed.
  func end(_ run: Int, of id: Int, due: Int?, _ outcome: Result<String, StorableError>) async throws(SQLError) {
    let progress: String
    let details: String
    switch outcome {
    case .success(let message):
      progress = "failures = 0, error = NULL"
      details = "status = 'succeeded', return_message = \(SQLText.literal(message))"
    case .failure(let error):
      let reported = SQLError(error.state, error.message, hint: error.hint).reported
      progress = "failures = failures + 1, error = \(SQLText.literal(reported))"
      details = "status = 'failed', return_message = \(SQLText.literal("ERROR:  \(error.message.prefix(10_000))"))"
    }
    try await session.run(
      """
      UPDATE cron.job_progress SET runid = NULL, pid = NULL, is_whole = NULL, due = greatest(due, \(due ?? 0)), \(progress) WHERE jobid = \(id);
      UPDATE cron.job_run_details SET \(details), end_time = clock_timestamp() WHERE runid = \(run); COMMIT
      """)
  }
}
