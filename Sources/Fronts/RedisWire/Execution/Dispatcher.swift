import Keys
import Runtime
import Scheduling
import Schema
import Values

/// Decides how the requests of one loop's clients run: in a batch at one tablet's leader, or in a transaction.
/// It repeats what has surely not happened, and nothing else.
final class Dispatcher: Sendable {
  /// Some first requests, which are committed together.
  private struct Round {
    var count = 0
    var writes = false
    /// Nil for a transaction.
    var place: Place?
    var keyCount = 0
    var byteCount = 0
  }

  private struct Place {
    let table: KeyTable
    let tablet: TabletID
  }

  let loop: any Loop
  private let services: RedisServices
  private let lanes: Lanes

  /// A leader says `busy` of whatever keeps it from some rows. A transaction gets them in the end, and is slower.
  private static var busyCountMax: Int { 6 }
  private static var retryNanoseconds: UInt64 { 30_000_000_000 }

  init(_ services: RedisServices, on loop: any Loop) {
    (self.services, self.loop, lanes) = (services, loop, Lanes(services, on: loop))
  }

  /// Waits until the loop has time for a client's requests, of which this is the first. The caller runs on the dispatcher's loop.
  /// - Returns: the reply to all of them where the database's queue is full.
  nonisolated(nonsending) func admit(_ request: Request, as rank: AdmissionQueue.Rank) async -> Reply? {
    let queue = services.scheduler.queue(of: .redis(database: request.calls[0].database), on: loop)
    if await queue.admits(rank) { return nil }
    return .error("TRYAGAIN too many commands wait on this node; nothing was changed")
  }

  /// Runs some first requests, at least one. The caller runs on the dispatcher's loop.
  /// A blocking pop whose task is cancelled before its commit takes nothing, and replies as after its timeout.
  /// - Parameter stop: why the outcome before has ended at the first of them.
  /// - Parameter rank: a full queue on the way to their leader refuses new requests, and then all of them.
  nonisolated(nonsending) func run(
    _ requests: ArraySlice<Request>, as role: RoleID, after stop: Outcome.Stop = .none,
    rank: AdmissionQueue.Rank = .continuing
  ) async -> Outcome {
    let allCount = requests.count
    var (requests, stop, busyCount) = (requests, stop, 0)
    var (giveUp, pause): (UInt64?, UInt64) = (nil, 1_000_000)
    while true {
      var count = 1
      do {
        var round: Round
        if let found = try self.round(of: requests, as: role) {
          round = found
        } else {
          let first = requests[requests.startIndex]
          let table = try await services.databases.table(first.calls[0].database, for: role, needing: first.privileges)
          round = try self.round(of: requests, as: role, checked: (table, first.privileges)) ?? Round(count: 1)
        }
        // Waiting for a key takes its lock, which a standby refuses.
        if stop == .busy, services.plane.catalog.isStandby { stop = .needsTransaction }
        if stop == .needsTransaction { (round.count, round.place) = (1, nil) }
        count = round.count
        let outcome = try await run(requests.prefix(count), round, as: role, waits: stop == .busy, rank: rank)
        if !outcome.replies.isEmpty { return outcome }
        if outcome.stop == .busy { busyCount += 1 }
        stop = busyCount > Self.busyCountMax ? .needsTransaction : outcome.stop
      } catch let error as SQLError where error.state == .outOfMemory && count > 1 {
        requests = requests.prefix(1)
      } catch let error as SQLError where error.state == .insufficientResources && rank == .new {
        return Outcome(replies: Array(repeating: services.reply(for: error), count: allCount))
      } catch {
        if Task.isCancelled, requests.first?.isPop == true, (error as? SQLError)?.state != .statementCompletionUnknown {
          return Outcome(replies: [.nullArray])
        }
        let now = services.runtime.clock.monotonicNanoseconds()
        giveUp = giveUp ?? now + Self.retryNanoseconds
        guard (error as? SQLError)?.isTransient == true, now < giveUp ?? 0, !Task.isCancelled else {
          return Outcome(replies: Array(repeating: services.reply(for: error), count: count))
        }
        await loop.sleep(nanoseconds: pause + services.runtime.random.next() % pause)
        pause = min(2 * pause, 100_000_000)
      }
    }
  }

  private nonisolated(nonsending) func run(
    _ requests: ArraySlice<Request>, _ round: Round, as role: RoleID, waits: Bool, rank: AdmissionQueue.Rank
  ) async throws
    -> Outcome
  {
    guard let place = round.place, requests.count > 1 || requests.first?.isPop != true else {
      let pass = AdmissionPass(DatabaseTag(ofRedis: requests[requests.startIndex].calls[0].database), rank)
      defer { pass.endRefusals() }
      return try await AdmissionPass.$current.withValue(pass) {
        if let place = round.place { return try await lanes.run(alone: requests, place.table) }
        return try await TransactionRun.run(requests, as: role, services, on: loop)
      }
    }
    var purpose = Lanes.Purpose.reads
    if round.writes || waits {
      let key = requests.first?.firstKey ?? []
      purpose = waits || lanes.isAwaited(key, place.table, place.tablet) ? .writesAfterWaiting(for: key) : .writes
    }
    let job = Lanes.Job(requests: requests, keyCount: round.keyCount, byteCount: round.byteCount, rank: rank)
    return try await lanes.run(job, for: purpose, place.table, in: place.tablet)
  }

  /// The longest run of requests for one tablet. A pipeline that keeps changing tablets is one transaction instead: its requests
  /// must take effect in order, so the tablets' batches could not run side by side.
  /// - Returns: nil where the first request has to wait for its table.
  private func round(
    of requests: ArraySlice<Request>, as role: RoleID, checked: (table: KeyTable, privileges: Privileges)? = nil
  ) throws -> Round? {
    var (run, all, checked) = (Round(), Round(), checked)
    for request in requests {
      let database = request.calls[0].database
      let privileges = request.privileges
      guard request.calls.allSatisfy({ $0.database == database && !$0.isScript }) else { break }
      if checked?.table.database != database || checked?.privileges.isSuperset(of: privileges) != true {
        do {
          checked = try services.databases.tableAtOnce(database, for: role, needing: privileges).map {
            ($0, privileges)
          }
          if checked == nil, all.count == 0 { return nil }
        } catch {
          if all.count == 0 { throw error }
          break
        }
      }
      guard let table = checked?.table, let (tablet, keyCount) = try tablet(of: request, in: table) else { break }
      (all.keyCount, all.byteCount) = (all.keyCount + keyCount, all.byteCount + request.byteCount)
      if all.keyCount > Lanes.keysMax || all.byteCount > Lanes.bytesMax { break }
      let place = run.place ?? Place(table: table, tablet: tablet)
      let continuesRun = run.count == all.count && place.table.database == database && place.tablet == tablet
      (all.count, all.writes) = (all.count + 1, all.writes || request.writes)
      guard continuesRun else { continue }
      run = all
      run.place = place
    }
    if run.count == 0 { return Round(count: 1) }
    return run.count >= 4 || all.count - run.count <= 2 ? run : all
  }

  /// Nil where the request names no key, walks over all keys, or has keys of several tablets.
  private func tablet(of request: Request, in table: KeyTable) throws -> (TabletID, keyCount: Int)? {
    var (sole, keyCount) = (table.soleTablet, 0)
    for call in request.calls {
      let keys = call.keys
      keyCount += keys.count
      if keyCount > Lanes.keysMax || call.command.walksKeys { return nil }
      if table.soleTablet != nil { continue }
      for key in keys {
        guard let tablet = table.tablets.tablet(of: try table.documentKey(of: key)), sole ?? tablet == tablet else {
          return nil
        }
        sole = tablet
      }
    }
    return keyCount == 0 ? nil : sole.map { ($0, keyCount) }
  }
}

extension SQLError {
  /// Whether nothing has happened, and another attempt may succeed soon: after a conflict, or a change of the table.
  var isTransient: Bool { [.serializationFailure, .deadlockDetected, .undefinedTable, "55006"].contains(state) }
}
