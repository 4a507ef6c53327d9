import Node
import Runtime
import Schema
import SessionState
import Sessions
import Transactions
import Upkeep
import Values

/// One attempt at the next due time of a job.
struct JobRun: Sendable {
  enum Outcome {
    /// Nothing was due, or another run is in the way.
    case waits
    /// It has skipped due times, or ended a run that had lost its session.
    case tidied
    /// `began` is in seconds since the Unix epoch.
    case ran(began: Int, error: SQLError?)
  }

  let id: Int
  let retries: Retries
  let tables: JobTables
  let upkeep: Upkeep

  func attempt() async throws(SQLError) -> Outcome {
    _ = try await tables.lock(id)
    guard let job = try await tables.job(id) else { return .waits }
    if let former = job.run { return try await settle(former, of: job) }
    guard let due = job.next, due <= upkeep.now else { return .waits }
    if upkeep.isOff(job.database) {
      try await tables.skip(id, through: upkeep.now)
      return .tidied
    }
    let run = try await tables.begin(job)
    let began = upkeep.now
    let outcome = await execute(job, as: run, due: due)
    let error: SQLError? = if case .failure(let error) = outcome { error } else { nil }
    let isRepeated = error.map { retries.repeats(after: $0) } ?? false
    if upkeep.isStopped { return .waits }
    if let error { upkeep.note(error, of: "job", named: job.name, in: job.database) }
    // This task may be cancelled. If the end is not recorded, the next attempt settles the run.
    await upkeep.node.runtime.loops[0].spawn {
      guard let locked = try? await tables.lock(id), locked.run == run else { return }
      let known = locked.isWhole == true ? .success((try? outcome.get()) ?? "COMMIT") : outcome
      try? await tables.end(
        run, of: id, due: isRepeated ? nil : due, known.mapError { tables.storable($0, of: job, in: upkeep.catalog) })
    }.value
    return .ran(began: began, error: error)
  }

  /// Ends a run that has lost its session. One that lives goes on when another node becomes the scheduler.
  private func settle(_ run: Int, of job: CronJob) async throws(SQLError) -> Outcome {
    // The search must not hold up that run's commit.
    try await tables.session.run("ROLLBACK")
    let lives = await upkeep.node.gateway.otherSessions().contains {
      Int($0.processID) == job.processID && $0.applicationName == JobTables.applicationName
    }
    if lives { return .waits }
    let locked = try await tables.lock(id)
    guard locked.run == run else { return .waits }
    let lost = SQLError(.adminShutdown, "server restarted")
    let stored = tables.storable(lost, of: job, in: upkeep.catalog)
    try await tables.end(run, of: id, due: nil, locked.isWhole == true ? .success("COMMIT") : .failure(stored))
    if locked.isWhole != true { upkeep.note(lost, of: "job", named: job.name, in: job.database) }
    return .tidied
  }

  private func execute(_ job: CronJob, as run: Int, due: Int) async -> Result<String, SQLError> {
    let time = Datum.timestampTZ(Int64(due) * 1_000_000 - SystemTime.epochMicroseconds)
    let settings = [
      "cron.due_time": TextFormat.text(time, as: .timestampTZ, settings: FormatSettings()),
      "apus.home_region_only": "off",
    ]
    let sink = RowSink(keepsRows: false) { () throws(SQLError) in throw .unsupported("COPY FROM STDIN in a job") }
    do throws(SQLError) {
      try await upkeep.withSession(
        of: job.user, in: job.database, named: "pg_cron", settings: settings, number: id, author: .job
      ) {
        own throws(SQLError) in
        try? await tables.note(processID: own.processID, of: run)
        await own.session.guardFirstCommit(by: tables.commitGuard(of: run, job))
        try await own.run(job.command, sink: sink)
        guard await own.session.ready().status == .idle else {
          throw SQLError(.activeTransaction, "the command has left its transaction open")
        }
      }
    } catch { return .failure(error) }
    guard sink.tag.hasPrefix("SELECT") else { return .success(sink.tag) }
    let count = CommandTag.count(in: sink.tag)
    return .success(count == 1 ? "1 row" : "\(count) rows")
  }
}
