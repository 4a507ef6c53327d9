import DequeModule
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
    /// Each job has requests for several tablets of one tablespace. Such jobs share a lane, whatever tablet they name.
    case spread(writes: Bool, tablespace: TableID)

    var waits: Bool { if case .writesAfterWaiting = self { true } else { false } }
    var isSpread: Bool { if case .spread = self { true } else { false } }

    /// A second batch keeps the leader busy while the first is replicated. More would only make each smaller. A spread one costs
    /// something in each tablet, and keeps its locks until its commit.
    fileprivate var sendersMax: Int { isSpread ? 1 : 2 }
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
  private let sender: BatchSender
  private var lanes: [Name: Lane] = [:]
  private var waitingLaneCount = 0
  /// The first keys of scripts that have met a lock, and until when their like wait from the start. That spares them a second run.
  private var contended: [Bytes: UInt64] = [:]

  /// A lane whose batches leave more often keeps up with its clients, however many they are.
  private static var slowNanoseconds: UInt64 { 100_000_000 }

  init(_ services: RedisServices, _ sender: BatchSender, on loop: any Loop) {
    self.services = services
    self.sender = sender
    self.loop = loop
  }

  private func name(_ purpose: Purpose, _ table: KeyTable, _ tablet: TabletID) -> Name {
    Name(
      tablet: purpose.isSpread ? .catalog : tablet, table: table.relation.id, version: table.relation.version,
      purpose: purpose)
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
      guard !lane.isSenderStarting, lane.senderCount < purpose.sendersMax else { return }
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
    switch name.purpose {
    case .reads: try await sender.read(batch, table, at: name.tablet)
    case .writes, .writesAfterWaiting: try await sender.write(batch, table, waits: name.purpose.waits)
    case .spread(writes: false, _): try await sender.read(spread: batch, table)
    case .spread(writes: true, _): try await sender.write(spread: batch, table)
    }
  }
}
