import Node
import Runtime
import SQL
import Schema
import SessionState
import Transactions
import Upkeep
import Values

/// One attempt at the next due time of a job.
struct JobRun: Sendable {
  let id: Int
  let tables: JobTables
  let upkeep: Upkeep

  /// - Returns: whether another attempt may follow at once.
  func attempt() async throws(SQLError) -> Bool {
    _ = try await tables.lock(id)
    guard let job = try await tables.job(id) else { return false }
    if let former = job.run { return try await settle(former, of: job) }
    guard let due = job.next, due <= upkeep.now else { return false }
    if upkeep.isOff(job.database) {
      try await tables.skip(id, through: upkeep.now)
      return true
    }
    let run = try await tables.begin(job)
    let outcome = await execute(job, as: run, due: due)
    var isRepeated = false
    if case .failure(let error) = outcome { isRepeated = error.isPassing }
    if upkeep.isStopped { return false }
    // This task may be cancelled. If the end is not recorded, the next attempt settles the run.
    await upkeep.node.runtime.loops[0].spawn { [isRepeated] in
      guard let locked = try? await tables.lock(id), locked.run == run else { return }
      let known = locked.isWhole == true ? .success((try? outcome.get()) ?? "COMMIT") : outcome
      try? await tables.end(run, of: id, due: isRepeated ? nil : due, known)
    }.value
    return !isRepeated
  }

  /// Ends a run that has lost its session. One that lives goes on when another node becomes the scheduler.
  private func settle(_ run: Int, of job: Job) async throws(SQLError) -> Bool {
    // The search must not hold up that run's commit.
    try await tables.session.run("ROLLBACK")
    let lives = await upkeep.node.gateway.otherSessions().contains {
      Int($0.processID) == job.processID && $0.applicationName == JobTables.applicationName
    }
    if lives { return false }
    let locked = try await tables.lock(id)
    guard locked.run == run else { return false }
    let lost = SQLError(.adminShutdown, "server restarted")
    try await tables.end(run, of: id, due: nil, locked.isWhole == true ? .success("COMMIT") : .failure(lost))
    return true
  }

  private func execute(_ job: Job, as run: Int, due: Int) async -> Result<String, SQLError> {
    let time = Datum.timestampTZ(Int64(due) * 1_000_000 - SystemTime.epochMicroseconds)
    let settings = [
      "cron.due_time": TextFormat.text(time, as: .timestampTZ, settings: FormatSettings()),
      "apus.home_region_only": "off",
    ]
    let sink = RowSink(keepsRows: false) { () throws(SQLError) in throw .unsupported("COPY FROM STDIN in a job") }
    do throws(SQLError) {
      try await upkeep.withSession(of: job.user, in: job.database, named: "pg_cron", settings: settings, number: id) {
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
