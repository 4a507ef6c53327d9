import Keys
import Operations
import Runtime
import Scheduling
import Schema
import Traces
import Values

/// Decides how the requests of one loop's clients run: in a batch at their leaders, or in a transaction of their own.
/// It repeats what has surely not happened, and nothing else.
final class Dispatcher: Sendable {
  /// Some first requests, which are committed together.
  private struct Round {
    var count = 0
    var writes = false
    /// Whether it has a script of a role that may not lock.
    var hasReadersScript = false
    /// Nil for a transaction.
    var place: Place?
    /// Whether the requests are for further tablets than that of the place.
    var isSpread = false
    var keyCount = 0
    var byteCount = 0
  }

  private struct Place {
    let table: KeyTable
    let tablet: TabletID
  }

  let loop: any Loop
  private let services: RedisServices
  private let sender: BatchSender
  private let lanes: Lanes

  /// So often a leader may lack something for a request. A transaction gets it in the end, and is slower.
  private static var busyCountMax: Int { 6 }
  private static var retryNanoseconds: UInt64 { 30_000_000_000 }

  init(_ services: RedisServices, on loop: any Loop) {
    self.services = services
    self.loop = loop
    sender = BatchSender(services, on: loop)
    lanes = Lanes(services, sender, on: loop)
  }

  /// As `run`, once the loop has time for a client's requests. A full queue refuses them all.
  nonisolated(nonsending) func admitAndRun(
    _ requests: ArraySlice<Request>, as caller: Caller, after stop: Outcome.Stop = .none, rank: AdmissionQueue.Rank,
    _ monitor: ClientMonitor?
  ) async -> Outcome {
    let first = requests[requests.startIndex]
    let span = monitor?.begin(first)
    let outcome: Outcome
    if await !services.scheduler.queue(of: .redis(database: first.calls[0].database), on: loop).admits(rank) {
      let refusal = Reply.error("TRYAGAIN too many commands wait on this node; nothing was changed")
      outcome = Outcome(replies: Array(repeating: refusal, count: requests.count))
    } else if let span {
      outcome = await span.whileCurrent { await run(requests, as: caller, after: stop, rank: rank) }
    } else {
      outcome = await run(requests, as: caller, after: stop, rank: rank)
    }
    monitor?.end(requests, with: outcome.replies)
    return outcome
  }

  /// Runs some first requests, at least one. The caller runs on the dispatcher's loop.
  /// A blocking pop whose task is cancelled before its commit takes nothing, and replies as after its timeout.
  /// - Parameter stop: why the outcome before has ended at the first of them.
  /// - Parameter rank: a full queue on the way to their leader refuses new requests, and then all of them.
  nonisolated(nonsending) func run(
    _ requests: ArraySlice<Request>, as caller: Caller, after stop: Outcome.Stop = .none,
    rank: AdmissionQueue.Rank = .continuing
  ) async -> Outcome {
    let allCount = requests.count
    var (requests, stop, busyCount) = (requests, stop, 0)
    var (giveUp, pause): (UInt64?, UInt64) = (nil, 1_000_000)
    let running = caller.running
    let number = running?.begin() ?? 0
    let timer =
      caller.requestTimeout == 0
      ? nil : loop.schedule(after: caller.requestTimeout * 1_000_000) { running?.cancel(.timeout, number: number) }
    caller.cache?.willRun(requests)
    defer {
      timer?.cancel()
      _ = running?.end(number)
    }
    while true {
      var count = 1
      do {
        var round: Round
        if let found = try self.round(of: requests, as: caller) {
          round = found
        } else {
          let first = requests[requests.startIndex]
          let table = try await services.databases.table(
            first.calls[0].database, for: caller.role, needing: first.privileges)
          round = try self.round(of: requests, as: caller, checked: (table, first.privileges)) ?? Round(count: 1)
        }
        // Waiting for a key takes its lock, which a standby refuses.
        if stop == .busy, services.plane.catalog.isStandby { stop = .needsTransaction }
        if stop == .busy, round.hasReadersScript || !caller.mayWaitInBatch { stop = .needsTransaction }
        if stop == .needsTransaction { round = Round(count: 1) }
        if round.isSpread, stop == .busy || round.writes && !caller.mayWaitInBatch { round.place = nil }
        count = round.count
        let outcome = try await run(
          requests.prefix(count), round, as: caller, number: number, waits: stop == .busy, rank: rank)
        services.counters.add(outcome.tally)
        caller.cache?.note(outcome.sightings)
        for write in outcome.sightings where write.replaced != nil {
          services.followers[write.key.database].tell(of: write, by: caller.cache)
        }
        if !outcome.replies.isEmpty { return outcome }
        if outcome.stop == .busy || outcome.lack != nil {
          busyCount += 1
          services.counters.add(.reruns)
        }
        stop = busyCount > Self.busyCountMax ? .needsTransaction : outcome.stop
        guard let lack = outcome.lack else { continue }
        if try await !supply(lack, to: &requests[requests.startIndex]) { stop = .needsTransaction }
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
          var outcome = Outcome(replies: Array(repeating: services.reply(for: error), count: count))
          outcome.hasLockTimedOut = (error as? SQLError)?.state == .lockNotAvailable
          return outcome
        }
        await loop.sleep(nanoseconds: pause + services.runtime.random.next() % pause)
        pause = min(2 * pause, 100_000_000)
      }
    }
  }

  /// - Returns: false where no leader could run the request.
  private nonisolated(nonsending) func supply(_ lack: Outcome.Lack, to request: inout Request) async throws -> Bool {
    switch lack {
    case .lock(let key): request.busyKeys.append(key)
    case .audience(let channel):
      request.audiences.append((channel, try await services.channels.send(nil, on: channel, isShard: false)))
    case .script:
      var calls = request.calls
      for (place, call) in calls.enumerated() {
        guard let digest = call.scriptDigest else { continue }
        guard let script = try await services.scripts.find(digest) else { return false }
        let words = [Bytes(text: call.command.name.replacing("sha", with: "")), script.source] + call.arguments[2...]
        calls[place] = Call(try CommandTable.command(for: words), words, in: call.database)
      }
      request = Request(calls, mode: request.mode, guardCount: request.guardCount, scope: request.scope)
    }
    return true
  }

  /// - Parameter number: of the run, in the caller's `RunningStatement`.
  private nonisolated(nonsending) func run(
    _ requests: ArraySlice<Request>, _ round: Round, as caller: Caller, number: UInt64, waits: Bool,
    rank: AdmissionQueue.Rank
  ) async throws
    -> Outcome
  {
    guard let place = round.place, requests.count > 1 || requests.first?.isPop != true else {
      let pass = AdmissionPass(DatabaseTag(ofRedis: requests[requests.startIndex].calls[0].database), rank)
      defer { pass.endRefusals() }
      try Task.checkCancellation()
      let task = Task(executorPreference: loop) { [self] in
        try await AdmissionPass.$current.withValue(pass) {
          if let place = round.place { return try await sender.run(alone: requests, place.table, as: caller) }
          return try await TransactionRun.run(requests, as: caller, services, on: loop)
        }
      }
      caller.running?.started(number, cancelTask: task.cancel)
      do { return try await task.valueOrCancellation() } catch {
        guard task.isCancelled, (error as? SQLError)?.state != .statementCompletionUnknown else { throw error }
        throw caller.running?.end(number)?.error ?? error
      }
    }
    if round.isSpread {
      let job = Lanes.Job(requests: requests, keyCount: round.keyCount, byteCount: round.byteCount, rank: rank)
      let tablespace = place.table.tablespace(of: requests.first?.firstKey ?? [])
      let purpose = Lanes.Purpose.spread(writes: round.writes, tablespace: tablespace)
      let outcome = try await lanes.run(job, for: purpose, place.table, in: place.tablet)
      if !outcome.replies.isEmpty { return outcome }
      // In a transaction of their own, they wait for their locks without other clients.
      services.counters.add(.reruns)
      return try await run(requests, Round(count: round.count), as: caller, number: number, waits: waits, rank: rank)
    }
    // Both this node and the leader keep a script, so it outlives either.
    for request in requests where request.hasScript {
      for call in request.calls where call.isScript && !call.isFunction && call.scriptDigest == nil {
        _ = try? await services.scripts.load(call.arguments[1])
      }
    }
    var sent = requests
    if requests.contains(where: { $0.hasScript && $0.calls.contains(where: \.isFunction) }) {
      guard let pinned = try await FunctionStore(services: services, loop: loop).pinning(requests) else {
        return Outcome(stop: .needsTransaction)
      }
      sent = pinned
    }
    var purpose = Lanes.Purpose.reads
    if round.writes || waits {
      let key = requests.first?.firstKey ?? []
      let isScript = requests.first?.hasScript == true
      if isScript, waits { lanes.noteContention(for: key) }
      let isAwaited =
        caller.mayWaitInBatch && (isScript && lanes.isContended(key) || lanes.isAwaited(key, place.table, place.tablet))
      purpose = waits || isAwaited ? .writesAfterWaiting(for: key) : .writes
    }
    let job = Lanes.Job(requests: sent, keyCount: round.keyCount, byteCount: round.byteCount, rank: rank)
    return try await lanes.run(job, for: purpose, place.table, in: place.tablet)
  }

  /// The longest run of requests for one tablet. A pipeline that keeps changing tablets is one round instead: a spread one, or else a
  /// transaction of its own.
  /// - Returns: nil where the first request has to wait for its table.
  private func round(
    of requests: ArraySlice<Request>, as caller: Caller, checked: (table: KeyTable, privileges: Privileges)? = nil
  ) throws -> Round? {
    var (run, all, checked) = (Round(), Round(), checked)
    var hasScript = false
    for request in requests {
      let database = request.calls[0].database
      let privileges = request.privileges
      guard request.calls.allSatisfy({ $0.database == database && $0.mayRunAtLeader }) else { break }
      if checked?.table.database != database || checked?.privileges.isSuperset(of: privileges) != true {
        do {
          try caller.requireWritable(for: privileges)
          checked = try services.databases.tableAtOnce(database, for: caller.role, needing: privileges).map {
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
      if all.count > 0 && all.keyCount > Lanes.keysMax || all.byteCount > Lanes.bytesMax { break }
      let place = run.place ?? Place(table: table, tablet: tablet)
      let continuesRun = run.count == all.count && place.table.database == database && place.tablet == tablet
      // In a transaction, a script that reaches a limit would undo the other requests.
      if hasScript || request.hasScript, !continuesRun { break }
      if request.hasScript, !exchange(&hasScript, with: true) {
        all.hasReadersScript = !caller.mayLock(in: database, services)
      }
      all.count += 1
      all.writes = all.writes || request.writes && !(all.hasReadersScript && privileges == .select)
      guard continuesRun else { continue }
      run = all
      run.place = place
    }
    if run.count == 0 { return Round(count: 1) }
    if run.count >= 4 || all.count - run.count <= 2 { return run }
    all.isSpread = run.place.map { maySpread(requests.prefix(all.count), in: $0.table) } == true
    if all.isSpread { all.place = run.place }
    return all
  }

  /// Only a transaction of their own keeps the order of their messages. And other clients must not wait for a far region with them.
  private func maySpread(_ requests: ArraySlice<Request>, in table: KeyTable) -> Bool {
    let tablespace = table.tablespace(of: requests.first?.firstKey ?? [])
    return requests.allSatisfy { request in
      request.calls[0].database == table.database && !request.calls.contains(where: \.publishes)
        && (table.keyEvents == nil || !request.writes)
        && (!table.relation.isRegional || table.tablespace(of: request.firstKey ?? []) == tablespace)
    }
  }

  /// Nil where the request has keys of several tablets, or none by which to choose one.
  private func tablet(of request: Request, in table: KeyTable) throws -> (TabletID, keyCount: Int)? {
    var (sole, keyCount) = (table.soleTablet, 0)
    for call in request.calls {
      let keys = request.busyKeys.isEmpty ? call.keys : call.keys + request.busyKeys
      keyCount += keys.count
      if keyCount > TabletRows.rowsMax / 2 { return nil }
      if table.soleTablet != nil { continue }
      for key in keys {
        guard let tablet = table.tablets.tablet(of: try table.documentKey(of: key)), sole ?? tablet == tablet else {
          return nil
        }
        sole = tablet
      }
    }
    return keyCount == 0 && !request.hasScript ? nil : sole.map { ($0, max(1, keyCount)) }
  }
}

extension SQLError {
  /// Whether nothing has happened, and another attempt may succeed soon: after a conflict, or a change of the table.
  var isTransient: Bool { [.serializationFailure, .deadlockDetected, .undefinedTable, "55006"].contains(state) }
}
