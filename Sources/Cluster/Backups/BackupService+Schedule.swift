import BackupFiles
import Keys
import Logging
import Runtime
import Schema
import Synchronization
import Tablet
import Transactions
import Values

/// The catalog holds the schedule, and its leader carries it out. So another node goes on where that one is lost.
extension BackupService {
  private static let lookNanoseconds: UInt64 = 1_000_000_000
  /// Between two looks for what has expired or was left over.
  private static let upkeepSeconds = 600
  /// Begins the failures that no increment mends.
  private static let upkeepFailure = "full backup or pruning: "

  package func start() {
    // A restore that a crash has ended may have left it.
    try? runtime.files.removeTree(spoolDirectory)
    scheduler.withLock { $0 = runtime.spawn { await self.keepSchedule() } }
  }

  package func stop() { scheduler.withLock { $0.take() }?.cancel() }

  func set(_ schedule: BackupSchedule?) async throws -> BackupStatus {
    try await withJob { job in
      var schedule = schedule
      if let name = schedule?.order.database {
        schedule?.order.database = database(named: name)?.name ?? DatabaseDescriptor.ownName
      }
      if let schedule {
        let times = [schedule.intervalSeconds, schedule.fullSeconds, schedule.keepSeconds]
        guard times.allSatisfy((1...3_650 * 86_400).contains) else {
          throw SQLError(.invalidParameterValue, "the times of a schedule are between a second and ten years")
        }
        if let database = schedule.order.database.flatMap(database(named:)),
          gateway.catalog.schema(named: database.prefix) == nil
        {
          throw SQLError(.invalidCatalogName, "database \"\(database.name)\" does not exist")
        }
        let repository = repository(schedule.order.access)
        _ = try await chain(for: schedule.order, in: repository, job)
        try await job.perform { try repository.requireWritable() }
      }
      let isElsewhere = schedule?.order.access.location != self.schedule?.order.access.location
      try await node.set(.schedule, to: try schedule?.json)
      try await note { ($0.scheduled, $0.failure) = (isElsewhere ? nil : $0.scheduled, nil) }
      return status
    }
  }

  private func keepSchedule() async {
    var hold: (time: UInt64, Gateway.Hold)?
    var running: (schedule: BackupSchedule, task: Task<Void, Never>)?
    repeat {
      let schedule = gateway.catalog.isStandby ? nil : schedule
      // Every node holds the history for the next increment, so the loss of one does not release it.
      if case let time = schedule == nil ? nil : record.scheduled, time != hold?.time {
        hold = time.map { ($0, gateway.holdHistory(from: HybridTime(rawValue: $0))) }
      }
      let own = schedule != nil ? await node.tablets.host(of: .catalog).isServing(.catalog) ? schedule : nil : nil
      if own != running?.schedule {
        running?.task.cancel()
        running = own.map { schedule in (schedule, runtime.spawn { await self.follow(schedule) }) }
      }
    } while await runtime.sleep(nanoseconds: runtime.loops[0].delay(every: Self.lookNanoseconds))
    running?.task.cancel()
  }

  /// Increments go on beside a full backup, which may take hours.
  private func follow(_ schedule: BackupSchedule) async {
    await withDiscardingTaskGroup { group in
      group.addTask {
        var end: ChainEnd?
        await self.repeating(every: schedule.intervalSeconds, failure: "") {
          end = try await self.increment(schedule, after: end.take())
        }
      }
      group.addTask {
        let seconds = min(
          Self.upkeepSeconds, max(schedule.intervalSeconds, min(schedule.fullSeconds, schedule.keepSeconds) / 10))
        await self.runtime.sleep(nanoseconds: UInt64(seconds) * 1_000_000_000)
        var check = ChainCheck()
        await self.repeating(every: seconds, failure: Self.upkeepFailure) {
          try await self.renew(schedule, check: &check)
          try await self.note { if $0.failure?.hasPrefix(Self.upkeepFailure) == true { $0.failure = nil } }
        }
      }
    }
  }

  /// - Parameter failure: how the status begins after an error.
  private func repeating(every seconds: Int, failure: String, _ work: () async throws -> Void) async {
    while !Task.isCancelled {
      let start = runtime.clock.monotonicNanoseconds()
      var pause = UInt64(seconds) * 1_000_000_000
      do { try await work() } catch {
        if Task.isCancelled { return }
        let message = failure + SQLError(wrapping: error).message
        logger.warning("a scheduled backup has failed", metadata: ["reason": "\(message)"])
        try? await note { $0.failure = message }
        pause = min(pause, 30_000_000_000)
      }
      await runtime.sleep(nanoseconds: pause - min(pause, runtime.clock.monotonicNanoseconds() - start))
    }
  }

  private func increment(_ schedule: BackupSchedule, after known: ChainEnd?) async throws -> ChainEnd? {
    let (made, end) = try await create(schedule.order, cleansUp: false, after: known)
    try await note { record in
      record.scheduled = made.time
      if record.failure?.hasPrefix(Self.upkeepFailure) == false { record.failure = nil }
    }
    return end
  }

  /// Begins a new chain where the newest is old, lacks a file, or its increments have outgrown it. Then deletes what has expired.
  private func renew(_ schedule: BackupSchedule, check: inout ChainCheck) async throws {
    let repository = repository(schedule.order.access)
    let now = node.clock.latest()
    let isDue: Bool
    (isDue, check) = try await withJob { [check] job in
      try await job.perform {
        var check = check
        let chains = try repository.names()
        guard let full = chains.newestFull, let tip = chains.tip else { return (false, check) }
        let bytes = try repository.manifest(tip).chainBytes
        let isDue =
          try full.time < now.subtracting(microseconds: UInt64(schedule.fullSeconds) * 1_000_000)
          || bytes.increments > max(4 * bytes.full, 1 << 30)
          || check.missingFile(in: try chains.chain(of: tip), of: repository) != nil
        return (isDue, check)
      }
    }
    if isDue {
      var order = schedule.order
      order.isFull = true
      // The first increment of the new chain begins where the full backup has begun.
      let hold = gateway.holdHistory(from: now)
      defer { extendLifetime(hold) }
      _ = try await create(order, cleansUp: false)
      _ = try await increment(schedule, after: nil)
    }
    try await withJob { [check] job in
      // This also refuses the backups of another cluster.
      guard try await chain(for: schedule.order, in: repository, job) != nil else { return }
      let start = now.subtracting(microseconds: UInt64(schedule.keepSeconds) * 1_000_000)
      try await job.perform {
        var check = check
        _ = try repository.prune(before: start, isDryRun: false, check: &check)
      }
      try await removeLeftovers(in: repository, job)
    }
  }
}
