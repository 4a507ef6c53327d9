import KeyValueLayer
import Keys
import Operations
import Runtime
import Schema
import Values

/// Brings the batches of one loop to their leaders, and returns an outcome for each job.
final class BatchSender: @unchecked Sendable {
  // `@unchecked`: confined to its loop.

  private let services: RedisServices
  private let loop: any Loop
  private var plans: [Int: ReadBatchPlan] = [:]

  /// All clients of a spread batch wait for the locks of one. So it waits for little more than another batch's commit.
  private static var spreadLockMilliseconds: UInt64 { 200 }
  /// So long they wait for one leader.
  private static var spreadNanoseconds: UInt64 { 500_000_000 }

  init(_ services: RedisServices, on loop: any Loop) {
    self.services = services
    self.loop = loop
  }

  // MARK: One tablet

  nonisolated(nonsending) func read(_ batch: LeaderBatch, _ table: KeyTable, at tablet: TabletID) async throws
    -> [Outcome]
  {
    services.counters.add(.batches)
    let answer = services.plane.ship(plan(for: table).read(batch, in: tablet), deadline: nil)
    return try outcomes(in: try await answer.awaitedRows, of: batch, table)
  }

  nonisolated(nonsending) func write(_ batch: LeaderBatch, _ table: KeyTable, waits: Bool) async throws -> [Outcome] {
    services.counters.add(.batches)
    let result = try await services.plane.ship(try request(for: batch, table, waits: waits), deadline: nil)
    return try outcomes(in: result?.returned, of: batch, table)
  }

  /// Runs a blocking pop as a batch in a transaction of its own. Its caller can cancel that while it waits for a lock or a leader.
  func run(alone requests: ArraySlice<Request>, _ table: KeyTable, as caller: Caller) async throws -> Outcome {
    services.counters.add(.batches)
    let batch = LeaderBatch(jobs: [requests])
    let transaction = services.plane.begin(caller.options)
    var turn: MessageOrder.Turn?
    do {
      let result = try await transaction.ship(try request(for: batch, table, waits: true), deadline: nil)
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

  // MARK: Several tablets

  /// Each node that leads some of the tablets gets one part, and all read as of one time.
  /// - Returns: no replies at all where that takes long, as behind a large commit.
  nonisolated(nonsending) func read(spread batch: LeaderBatch, _ table: KeyTable) async throws -> [Outcome] {
    let tablets = table.tablets.parts(of: table.relation.wholeRange).map(\.tablet)
    let rest: @Sendable () async throws -> [Outcome]
    if let first = tablets.first, Set(tablets.map(leader)).count == 1 {
      let answer = services.plane.ship(read(batch, table, spreadFrom: first), deadline: nil)
      rest = { [self] in try outcomes(in: try await answer.awaitedRows, of: batch, table) }
      guard case .waits = answer else { return try await rest() }
    } else {
      rest = { [self] in try await readAtSnapshot(batch, table) }
    }
    return await loop.value(within: Self.spreadNanoseconds, of: rest) ?? batch.jobs.map { _ in Outcome() }
  }

  private func leader(of tablet: TabletID) -> NodeID? {
    services.plane.catalog.tablets[tablet].flatMap(services.likelyLeader)
  }

  private func readAtSnapshot(_ batch: LeaderBatch, _ table: KeyTable) async throws -> [Outcome] {
    let snapshot = services.plane.begin(TransactionOptions(isolation: .repeatableRead, isReadOnly: true))
    defer { loop.spawn { await snapshot.rollback() } }
    let firstReads = { @Sendable in table.ranges(around: batch.jobs.joined().compactMap(\.firstKey)) }
    let isRegional = try await snapshot.takeSnapshot(for: .transactionNear(firstReads)).isRegional
    // With such a snapshot, a request reads only one tablet.
    let tablets = services.plane.catalog.map
    let spread =
      isRegional
      ? try SpreadBatch(batch, in: table, tablets) { $0 } : try SpreadBatch(batch, in: table, tablets, by: leader)
    let tasks = spread.parts.map { part in
      let answer = snapshot.ship(read(part.batch, table, spreadFrom: part.tablet), deadline: nil)
      return Task(executorPreference: loop) { try await answer.awaitedRows }
    }
    var all: [[Outcome]] = []
    for (task, part) in zip(tasks, spread.parts) {
      all.append(try outcomes(in: try? await task.valueOrCancellation(), of: part.batch, table))
    }
    return spread.merged(all)
  }

  private func read(_ batch: LeaderBatch, _ table: KeyTable, spreadFrom tablet: TabletID) -> LeaderRead {
    services.counters.add(.batches)
    return plan(for: table).read(batch, in: tablet, isSpread: true)
  }

  /// The parts are one transaction, so no client sees a later request of a job without an earlier one. They take their locks in key
  /// order, as all transactions of commands do, and commit side by side.
  /// - Returns: no replies at all, with nothing changed, unless every request could run.
  nonisolated(nonsending) func write(spread batch: LeaderBatch, _ table: KeyTable) async throws -> [Outcome] {
    let spread = try SpreadBatch(batch, in: table, services.plane.catalog.map) { $0 }
    let transaction = services.plane.begin(TransactionOptions(lockTimeoutMilliseconds: Self.spreadLockMilliseconds))
    do {
      var all: [[Outcome]] = []
      for part in spread.parts {
        services.counters.add(.batches)
        transaction.beginStatement(reading: nil)
        let write = try request(for: part.batch, table, waits: true, commitsLater: true)
        let soon = Deadline(nanoseconds: services.runtime.clock.monotonicNanoseconds() + Self.spreadNanoseconds)
        let own = try outcomes(in: try await transaction.ship(write, deadline: soon)?.returned, of: part.batch, table)
        // Keyspace events may have been turned on since the requests were admitted.
        if let turn = own.lazy.compactMap(\.turn).first { services.order.abandon(turn) }
        guard zip(own, part.batch.jobs).allSatisfy({ $0.replies.count == $1.count && $0.messages.isEmpty }) else {
          throw SQLError.needsSteps
        }
        all.append(own)
      }
      try await transaction.commit(deadline: nil)
      return spread.merged(all)
    } catch {
      // A tablet that has not answered may hold up the rollback, too.
      loop.spawn { await transaction.rollback() }
      guard [.lockNotAvailable, .queryCanceled].contains((error as? SQLError)?.state) else { throw error }
      return batch.jobs.map { _ in Outcome() }
    }
  }

  // MARK: Requests and answers

  private func request(for batch: LeaderBatch, _ table: KeyTable, waits: Bool, commitsLater: Bool = false) throws
    -> LeaderWrite
  {
    var write = LeaderWrite(holding: try heldKeys(of: batch, table, waits: waits), in: table)
    write.program = WriteBatchProgram(
      target: BatchTarget(table), batch: batch, commitsLater: commitsLater, services: services)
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
      let keys = batch.jobs.joined().flatMap { $0.busyKeys + $0.calls.flatMap(\.keys) }.prefix(Lanes.keysMax)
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

extension LeaderOutcome {
  /// Nil where the leader has declined.
  fileprivate nonisolated(nonsending) var awaitedRows: [Row]? {
    get async throws {
      var answer = self
      if case .waits(let later) = answer { answer = try await later() }
      return if case .rows(let rows) = answer { rows } else { nil }
    }
  }
}
