import DequeModule
import KeyValueLayer
import Keys
import Operations
import Runtime
import Scheduling
import Schema
import Traces
import Values

/// Gathers the requests of one loop's clients into batches for the tablets' leaders.
///
/// A lane has few batches under way. What comes meanwhile waits and leaves together, so batches grow with the load and a lone
/// request waits for nothing. So the clients of an overloaded leader wait here, and here new ones are refused.
final class Lanes: @unchecked Sendable {
  // `@unchecked`: confined to its loop.

  enum Purpose: Hashable {
    case reads
    /// It waits for no lock, so a key that a transaction holds delays no other client.
    case writes
    /// It waits for the locks of all its keys. Requests for one busy key share it.
    case writesAfterWaiting(for: Bytes)

    var waits: Bool { if case .writesAfterWaiting = self { true } else { false } }
  }

  struct Job {
    let requests: ArraySlice<Request>
    let keyCount: Int
    let byteCount: Int
    let rank: AdmissionQueue.Rank
    let span = TraceSpan.current
  }

  /// Of a job, and of a batch. A single request may have more keys, and then waits only for so many.
  static var keysMax: Int { LeaderWrite.rowsMax }
  static var bytesMax: Int { 512 << 10 }

  private struct Name: Hashable {
    let tablet: TabletID
    let table: TableID
    let version: UInt32
    let purpose: Purpose

    func hash(into hasher: inout Hasher) {
      hasher.combine(tablet)
      if case .writesAfterWaiting(let key) = purpose { hasher.combine(key) }
    }
  }

  private final class Lane: @unchecked Sendable {
    // `@unchecked`: confined to the loop of its `Lanes`.
    let table: KeyTable
    var waiting: Deque<(job: Job, done: UnsafeContinuation<Result<Outcome, any Error>, Never>)> = []
    var senderCount = 0
    var isSenderStarting = false
    /// When its last batch has left.
    var sentNanoseconds: UInt64?
    init(_ table: KeyTable) { self.table = table }
  }

  private let services: RedisServices
  private let loop: any Loop
  private var lanes: [Name: Lane] = [:]
  private var waitingLaneCount = 0
  /// The first keys of scripts that have met a lock, and until when their like wait from the start. That spares them a second run.
  private var contended: [Bytes: UInt64] = [:]
  private var plans: [Int: ReadBatchPlan] = [:]

  /// A second batch keeps the leader busy while the first is replicated. More would only make each smaller.
  private static var sendersMax: Int { 2 }

  /// A lane whose batches leave more often keeps up with its clients, however many they are.
  private static var slowNanoseconds: UInt64 { 100_000_000 }

  init(_ services: RedisServices, on loop: any Loop) { (self.services, self.loop) = (services, loop) }

  private func name(_ purpose: Purpose, _ table: KeyTable, _ tablet: TabletID) -> Name {
    Name(tablet: tablet, table: table.relation.id, version: table.relation.version, purpose: purpose)
  }

  /// Whether other requests wait for this key.
  func isAwaited(_ key: Bytes, _ table: KeyTable, _ tablet: TabletID) -> Bool {
    waitingLaneCount > 0 && lanes[name(.writesAfterWaiting(for: key), table, tablet)] != nil
  }

  func isContended(_ key: Bytes) -> Bool { contended[key] ?? 0 > services.runtime.clock.monotonicNanoseconds() }

  func noteContention(for key: Bytes) {
    if contended.count >= 256 { contended = [:] }
    contended[key] = services.runtime.clock.monotonicNanoseconds() + 5_000_000_000
  }

  nonisolated(nonsending) func run(_ job: Job, for purpose: Purpose, _ table: KeyTable, in tablet: TabletID)
    async throws -> Outcome
  {
    let name = name(purpose, table, tablet)
    let lane = lanes[name] ?? Lane(table)
    if job.rank == .new, !purpose.waits, isFull(lane) {
      services.scheduler.queue(of: .redis(database: table.database), on: loop).countRefusal()
      throw SQLError(.insufficientResources, "too many commands wait on this node for their leader")
    }
    if lane.senderCount == 0 {
      lanes[name] = lane
      if purpose.waits { waitingLaneCount += 1 }
    }
    return try await withUnsafeContinuation { done in
      lane.waiting.append((job, done))
      guard !lane.isSenderStarting, lane.senderCount < Self.sendersMax else { return }
      (lane.senderCount, lane.isSenderStarting) = (lane.senderCount + 1, true)
      // The task starts behind the other clients that this turn of the loop has woken.
      loop.spawn {
        let pass = AdmissionPass(DatabaseTag(ofRedis: table.database), .continuing)
        await AdmissionPass.$current.withValue(pass) { await self.drain(lane, name) }
      }
    }.get()
  }

  private func isFull(_ lane: Lane) -> Bool {
    guard lane.waiting.count >= services.scheduler.queueLengthMax, let sent = lane.sentNanoseconds else { return false }
    return services.runtime.clock.monotonicNanoseconds() >= sent + Self.slowNanoseconds
  }

  private func drain(_ lane: Lane, _ name: Name) async {
    lane.isSenderStarting = false
    while !lane.waiting.isEmpty {
      var (count, keyCount, byteCount) = (0, 0, 0)
      for (job, _) in lane.waiting {
        (keyCount, byteCount) = (keyCount + job.keyCount, byteCount + job.byteCount)
        if count > 0, keyCount > Self.keysMax || byteCount > Self.bytesMax { break }
        count += 1
      }
      let taken = Array(lane.waiting.prefix(count))
      lane.waiting.removeFirst(count)
      lane.sentNanoseconds = services.runtime.clock.monotonicNanoseconds()
      do {
        let outcomes = try await TraceSpan.$current.withValue(taken.first { $0.job.span != nil }?.job.span) {
          try await send(LeaderBatch(jobs: taken.map { $0.job.requests }), lane.table, name)
        }
        for (entry, outcome) in zip(taken, outcomes) where outcome.messages.isEmpty {
          entry.done.resume(returning: .success(outcome))
        }
        if outcomes.allSatisfy(\.messages.isEmpty) { continue }
        loop.spawn { [self] in
          for (entry, outcome) in zip(taken, await services.order.publish(outcomes, in: [lane.table], on: loop))
          where !outcome.messages.isEmpty {
            entry.done.resume(returning: .success(outcome))
          }
        }
      } catch {
        for entry in taken { entry.done.resume(returning: .failure(error)) }
      }
    }
    lane.senderCount -= 1
    guard lane.senderCount == 0 else { return }
    lanes[name] = nil
    if name.purpose.waits { waitingLaneCount -= 1 }
  }

  private func send(_ batch: LeaderBatch, _ table: KeyTable, _ name: Name) async throws -> [Outcome] {
    services.counters.add(.batches)
    guard name.purpose == .reads else {
      let write = try write(batch, table, waits: name.purpose.waits)
      return try outcomes(in: try await services.plane.run(write, deadline: nil)?.returned, of: batch, table)
    }
    var answer = services.plane.run(plan(for: table).read(batch, in: name.tablet), deadline: nil)
    if case .waits(let later) = answer { answer = try await later() }
    guard case .rows(let rows) = answer else { return try outcomes(in: nil, of: batch, table) }
    return try outcomes(in: rows, of: batch, table)
  }

  /// Runs a blocking pop as a batch in a transaction of its own. Its caller can cancel that while it waits for a lock or a leader.
  func run(alone requests: ArraySlice<Request>, _ table: KeyTable, as caller: Caller) async throws -> Outcome {
    services.counters.add(.batches)
    let batch = LeaderBatch(jobs: [requests])
    let transaction = services.plane.begin(caller.options)
    var turn: MessageOrder.Turn?
    do {
      let result = try await transaction.run(try write(batch, table, waits: true), deadline: nil)
      let outcome = try outcomes(in: result?.returned, of: batch, table)[0]
      turn = outcome.turn
      if outcome.replies.allSatisfy(\.isBlocked), outcome.messages.isEmpty {
        await transaction.rollback()
      } else {
        try await transaction.commitUnlessCancelled(on: loop)
      }
      return await services.order.publish([outcome], in: [table], on: loop)[0]
    } catch {
      if let turn { services.order.abandon(turn) }
      await transaction.rollback()
      throw error
    }
  }

  private func write(_ batch: LeaderBatch, _ table: KeyTable, waits: Bool) throws -> LeaderWrite {
    var write = LeaderWrite(holding: try heldKeys(of: batch, table, waits: waits), in: table)
    write.program = WriteBatchProgram(target: BatchTarget(table), batch: batch, services: services)
    return write
  }

  /// - Parameter rows: nil where the leader has declined.
  private func outcomes(in rows: [Row]?, of batch: LeaderBatch, _ table: KeyTable) throws -> [Outcome] {
    guard let rows else { return batch.jobs.map { _ in Outcome(stop: .needsTransaction) } }
    guard rows.count == batch.jobs.count else { throw Outcome.malformed }
    return try rows.map { try Outcome($0, database: table.database) }
  }

  /// A request finds its tablet by the keys that it holds. One that must not wait holds a key that no other request names.
  private func heldKeys(of batch: LeaderBatch, _ table: KeyTable, waits: Bool) throws -> [Bytes] {
    if waits {
      let keys = batch.jobs.joined().flatMap { $0.busyKeys + $0.calls.flatMap(\.keys) }.prefix(Self.keysMax)
      if !keys.isEmpty { return try keys.map { try table.documentKey(of: $0) }.sortedOnce }
    }
    var unique = Bytes()
    unique.append(bigEndian: services.runtime.random.next())
    return [try table.documentKey(of: batch.jobs[0].first?.firstKey ?? [], member: unique)]
  }

  private func plan(for table: KeyTable) -> ReadBatchPlan {
    if let plan = plans[table.database], plan.table === table { return plan }
    let plan = ReadBatchPlan(table, services)
    plans[table.database] = plan
    return plan
  }
}
