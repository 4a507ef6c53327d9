import Keys
import Node
import Runtime
import Schema
import SessionRegistry
import SessionState
import Sessions
import Synchronization
import Upkeep
import Values

/// Starts the jobs that are due, in the databases whose table `cron.job` this node leads.
package actor CronScheduler: Duty {
  private struct Database {
    var name = ""
    var isLed = false
    var isOff = false
    /// Every node notes it, as any may be the scheduler when the jobs are turned on.
    var lastOff = 0
    var jobs: [Int: CronJob] = [:]
    var retries: [Int: Retries] = [:]
    /// When each job's last run began. Nil until this node, as the leader, has read the history.
    var lastRuns: [Int: Int]?
    /// Nil while `jobs` cannot be relied on.
    var loaded: (time: Int, changes: Int)?
    var failures = 0
    var error = ""
  }

  private struct Key: Hashable {
    let home: TableID
    let job: Int
    var task: String { "job \(home.rawValue) \(job)" }
  }

  private let upkeep: Upkeep
  private let reloadSeconds: Int
  /// By the id of the extension.
  private var databases: [TableID: Database] = [:]
  private var running: [Key] = []
  /// Those of them that only skip their due times, as the database in which they would run is off.
  private var skipping: Set<Key> = []

  private static let runningMax = 32

  /// - Parameter reloadSeconds: after how long it finds a change whose notification was lost.
  package init(_ upkeep: Upkeep, reloadSeconds: Int = 60) {
    self.upkeep = upkeep
    self.reloadSeconds = reloadSeconds
  }

  package nonisolated var unownedExecutor: UnownedSerialExecutor {
    upkeep.node.runtime.loops[0].asUnownedSerialExecutor()
  }

  package func tick() async {
    let catalog = upkeep.catalog
    databases = databases.filter { catalog.tables[$0.key] != nil }
    for object in catalog.tables.objects(.cron) {
      guard let table = catalog.table(schema: object.cronSchema ?? "", name: "job") else { continue }
      let isLed = await upkeep.leads(table)
      var database = databases[object.id] ?? Database()
      let isOff = upkeep.isOff(object.homeDatabase)
      if !isLed || isOff != database.isOff || database.name != object.homeDatabase { database.loaded = nil }
      if !isLed { database.lastRuns = nil }
      // A promoted standby goes on where its source has stopped.
      if isOff, !catalog.isStandby { database.lastOff = upkeep.now }
      database.name = object.homeDatabase
      database.isLed = isLed
      database.isOff = isOff
      databases[object.id] = database
      let changes = upkeep.sessions.registry.jobChanges.load(ordering: .relaxed)
      let isCurrent =
        database.loaded.map { $0.changes == changes && abs(upkeep.now - $0.time) < reloadSeconds } ?? false
      if !isCurrent, isLed || running.contains(where: { $0.home == object.id }) {
        upkeep.spawn("jobs \(object.id.rawValue)") { await self.load(object.id, changes: changes) }
      }
    }
    for key in running {
      let job = databases[key.home]?.isOff == false ? databases[key.home]?.jobs[key.job] : nil
      if job.map({ upkeep.isOff($0.database) && !skipping.contains(key) }) ?? true { upkeep.cancel(key.task) }
    }
    startDueJobs()
  }

  private func load(_ home: TableID, changes: Int) async {
    guard let database = databases[home] else { return }
    do throws(SQLError) {
      let (jobs, history) = try await JobTables.open(in: database.name, number: 0, upkeep) {
        [upkeep] tables throws(SQLError) -> ([CronJob], [Int: Int]?) in
        if !database.isOff, database.isLed {
          let isAlone = upkeep.catalog.tables.objects(.cron).allSatisfy { $0.id == home }
          try await tables.tidy(database.name, isAlone: isAlone, lastOff: database.lastOff, now: upkeep.now)
        }
        let history = database.isLed && database.lastRuns == nil ? try? await tables.lastRuns() : nil
        return (try await tables.jobs(), history)
      }
      guard databases[home]?.isOff == database.isOff, databases[home]?.isLed == database.isLed else { return }
      databases[home]?.jobs = Dictionary(jobs.map { ($0.id, $0) }) { $1 }
      let ids = Set(jobs.map(\.id))
      let retries = databases[home]?.retries.filter { ids.contains($0.key) } ?? [:]
      let lastRuns = (databases[home]?.lastRuns ?? history)?.filter { ids.contains($0.key) }
      databases[home]?.retries = retries
      databases[home]?.lastRuns = lastRuns
      databases[home]?.loaded = (upkeep.now, changes)
      databases[home]?.failures = 0
    } catch {
      if database.failures == 0, !Task.isCancelled {
        upkeep.note(error, of: "job", named: "cron.job", in: database.name)
      }
      databases[home]?.failures += 1
      databases[home]?.error = error.reported
    }
  }

  /// The oldest due time comes first, so that no job starves.
  private func startDueJobs() {
    var due: [(time: Int, key: Key)] = []
    for (home, database) in databases where database.isLed && !database.isOff && database.loaded != nil {
      for job in database.jobs.values where database.retries[job.id]?.notBefore ?? 0 <= upkeep.now {
        if let time = job.run == nil ? job.next : 0, time <= upkeep.now {
          due.append((time, Key(home: home, job: job.id)))
        }
      }
    }
    due.sort { ($0.time, $0.key.home, $0.key.job) < ($1.time, $1.key.home, $1.key.job) }
    for (_, key) in due where running.count < Self.runningMax && !running.contains(key) {
      if upkeep.spawn(key.task, { await self.run(key) }) { running.append(key) }
    }
  }

  private func run(_ key: Key) async {
    while let database = databases[key.home], database.isLed, !upkeep.isOff(database.name), !Task.isCancelled {
      if let job = database.jobs[key.job], upkeep.isOff(job.database) { skipping.insert(key) }
      defer { skipping.remove(key) }
      var retries = database.retries[key.job] ?? Retries()
      var result: (outcome: JobRun.Outcome, job: CronJob?)?
      do throws(SQLError) {
        result = try await JobTables.open(in: database.name, number: key.job, upkeep) {
          [upkeep, retries] tables throws(SQLError) in
          (
            try await JobRun(id: key.job, retries: retries, tables: tables, upkeep: upkeep).attempt(),
            try await tables.job(key.job)
          )
        }
        databases[key.home]?.jobs[key.job] = result?.job
      } catch {
        databases[key.home]?.jobs[key.job]?.failures += 1
        databases[key.home]?.jobs[key.job]?.error = error.reported
      }
      switch result?.outcome {
      case .ran(let began, let error)?:
        retries.noteRun(endingIn: error, at: upkeep.now)
        databases[key.home]?.retries[key.job] = retries
        databases[key.home]?.lastRuns?[key.job] = began
      case .tidied?: break
      case .waits?, nil: _ = await upkeep.node.runtime.sleep(nanoseconds: 1_000_000_000)
      }
      guard max(result?.job?.next ?? .max, retries.notBefore) <= upkeep.now, running.count < Self.runningMax else {
        break
      }
    }
    running.removeAll { $0 == key }
    startDueJobs()
  }

  package var reports: [ScheduleReport] {
    databases.filter(\.value.isLed).flatMap { home, database -> [ScheduleReport] in
      var report = ScheduleReport(
        node: upkeep.node.configuration.node, kind: "job", database: database.name, name: "cron.job")
      report.state = database.isOff ? "off" : "waiting"
      report.failures = database.failures
      report.error = database.error
      let own = database.failures > 0 ? [report] : []
      return own
        + database.jobs.values.map { job in
          let runs = running.contains(Key(home: home, job: job.id))
          report.name = job.name
          report.schedule = job.schedule
          report.state =
            database.isOff || upkeep.isOff(job.database)
            ? "off" : !job.isActive ? "paused" : runs ? "running" : "waiting"
          report.next = report.state == "off" ? nil : job.next
          report.last = database.lastRuns?[job.id]
          report.failures = job.failures
          report.error = job.error
          return report
        }
    }
  }
}
