import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// How a statement that locks or writes reaches its tablets, all at the same time.
extension GatewayTransaction {
  /// Rows to be changed by their keys that are sent at a time.
  private static var changedKeysMax: Int { 5_000 }

  /// One statement that locks or writes, on all its tablets at the same time. The parts of a batch run in order.
  /// - Parameters:
  ///   - searches: whether tablets have to look for its rows.
  ///   - isNewest: it sees what is committed now, whatever the transaction's snapshot is.
  func statement(
    on parts: [(tablet: TabletDescriptor, payload: MutateRequest.Payload)], searches: Bool, isNewest: Bool = false,
    table: TableDescriptor, early: EarlyChanges? = nil, deadline: Deadline?
  ) async throws(SQLError) -> [MutationResult] {
    if parts.isEmpty { return [] }
    try requireAtHome(parts.lazy.map(\.tablet), of: table)
    let isolation = isNewest ? .readCommitted : options.isolation
    var readTime: HybridTime?
    if isNewest {
      if parts.count > 1, parts[0].payload.proxyLocks == nil {
        readTime = try await gateway.snapshotTime(of: selections(of: parts, in: table).compactMap(\.hull))
      }
    } else if searches || isolation > .readCommitted {
      // An insert looks at the newest versions of its keys, whatever the snapshot has.
      let reading = searches ? parts : parts.filter { $0.payload.selection != nil }
      readTime = try await self.readTime(of: selections(of: reading, in: table))
      if let readTime { hasRead(at: readTime) }
    }
    return try await send(
      parts, searches: searches, table: table, readTime: readTime, isolation: isolation, early: early,
      deadline: deadline)
  }

  func send(
    _ parts: [Part], searches: Bool, table: TableDescriptor, readTime: HybridTime?, isolation: IsolationLevel,
    early: EarlyChanges?,
    deadline: Deadline?
  ) async throws(SQLError) -> [MutationResult] {
    let statement = state.withLock { state in
      state.statement += 1
      // A batch has noted its relations.
      for part in parts where !part.payload.isBatch { state.note(part, of: table.id) }
      state.begin(state.statement)
      if searches, state.searchingSince == nil { state.searchingSince = gateway.clock.latest() }
      return state.statement
    }
    let received = await withTaskCancellationHandler {
      await self.answers(
        of: parts, statement: statement, readTime: readTime, isolation: isolation, early: early, deadline: deadline)
    } onCancel: {
      interrupt(SQLError(.queryCanceled, "canceling statement due to user request"))
    }
    if let interruption = state.withLock({ $0.end(statement) }) { throw interruption }
    var results: [MutationResult] = []
    for (part, answer) in zip(parts, received) {
      switch try answer.get() {
      case .done(let done): results.append(done.result)
      case .failed(let error):
        throw await reported(error, of: table, by: part.payload, in: part.tablet.id, deadline: deadline)
      case .schemaMismatch, .unknownTablet: throw await gateway.changed(table)
      case .moved: throw await gateway.moved(table, from: part.tablet)
      case .notLeader, .notReady, .noRoom, .outcomeUnknown:
        throw SQLError(.internalError, "the router passed on an answer that it must handle")
      }
    }
    return results
  }

  /// The keys that each part looks at; for new rows, all that its tablet has of the table.
  private func selections(
    of parts: [(tablet: TabletDescriptor, payload: MutateRequest.Payload)], in table: TableDescriptor
  ) -> [KeySelection] {
    parts.map { tablet, payload in
      var relation = table
      if case .entries(let changes) = payload, let first = catalog.tables[changes[0].mutation.table] {
        relation = first
      }
      return payload.selection ?? .ranges(catalog.ranges(of: relation, in: tablet.id))
    }
  }

  func answers(
    of parts: [(tablet: TabletDescriptor, payload: MutateRequest.Payload)], statement: UInt32, readTime: HybridTime?,
    isolation: IsolationLevel, early: EarlyChanges? = nil, deadline: Deadline?
  ) async -> [Result<TabletAnswer<MutateAnswer>, SQLError>] {
    // Parts for different tablets that wait for no lock need no order.
    if parts[0].payload.isBatch,
      state.withLock({ $0.lockTimeoutMilliseconds != 1 }) || Set(parts.map(\.tablet.id)).count < parts.count
    {
      return await answers(inOrder: parts, statement: statement, readTime: readTime, deadline: deadline)
    }
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    return await parts.mapConcurrently {
      await self.answer(
        of: $0, isWhole: parts.count == 1, statement: statement, readTime: readTime, isolation: isolation, early: early,
        deadline: deadline)
    }
  }

  /// What one tablet says to its part of a statement. A part that changes very many rows goes there in pieces, one after the
  /// other: so nobody has all of its keys in memory, and each answer comes soon.
  func answer(
    of part: (tablet: TabletDescriptor, payload: MutateRequest.Payload), isWhole: Bool, statement: UInt32,
    readTime: HybridTime?, isolation: IsolationLevel, early: EarlyChanges? = nil, deadline: Deadline?
  ) async -> Result<TabletAnswer<MutateAnswer>, SQLError> {
    var readTime = readTime
    var pieces = part.payload.pieces(keysMax: Self.changedKeysMax)[...]
    var payload = pieces.removeFirst()
    var all: MutateAnswer?
    var heldBytes = 0
    let held = HeldRows(in: router.runtime.memory)
    while true {
      var answer = await self.answer(
        to: payload, in: part.tablet, isWhole: isWhole, statement: statement, readTime: readTime,
        isolation: isolation, deadline: deadline)
      if case .success(.moved) = answer {
        answer = await self.answer(
          toMoved: payload, from: part.tablet, statement: statement, readTime: readTime, isolation: isolation,
          early: early, deadline: deadline)
      }
      guard case .success(.done(var done)) = answer else { return answer }
      if var before = all.take() {
        heldBytes += done.result.sizeEstimate
        before.result.add(done.result)
        done.result = before.result
      }
      do throws(SQLError) {
        if let early, done.result.changes.count >= early.rowCount || heldBytes > HeldRows.grantedBytes / 2 {
          try await hand(done.result.changes, to: early)
          done.result.changes = []
          heldBytes = done.result.returned.isEmpty ? 0 : done.result.sizeEstimate
        }
        try held.hold(
          count: max(done.result.changes.count, done.result.returned.count), bytes: heldBytes,
          for: "the rows that a statement changes")
      } catch { return .failure(error) }
      all = done
      if let rest = done.rest {
        // As of the time of the first piece.
        readTime = readTime ?? rest.time
        payload = payload.restricted(to: .ranges(rest.ranges))
      } else if let next = pieces.popFirst() {
        payload = next
      } else {
        return .success(.done(done))
      }
    }
  }

  /// One part at a time: of two writes to one index entry, the later one must have the greater statement number.
  private func hand(_ changes: [RowChange], to early: EarlyChanges) async throws(SQLError) {
    while state.withLock({ exchange(&$0.handsChanges, with: true) }) {
      guard await router.loop.sleep(nanoseconds: 2_000_000) else {
        throw SQLError(.queryCanceled, "canceling statement due to user request")
      }
    }
    defer { state.withLock { $0.handsChanges = false } }
    try await early.take(changes)
  }

  func answer(
    to payload: MutateRequest.Payload, whole: MutateRequest.Whole? = nil, in tablet: TabletDescriptor, isWhole: Bool,
    statement: UInt32, readTime: HybridTime?, isolation: IsolationLevel, deadline: Deadline?
  ) async -> Result<TabletAnswer<MutateAnswer>, SQLError> {
    do throws(SQLError) {
      try borrowing?.requireNumbers(after: statement)
      try await confirmReshapedParticipants()
      var context = context(
        of: statement, in: tablet.id, isBatch: payload.isBatch, readTime: readTime, isolation: isolation)
      context.isWhole = isWhole
      let answer = try await router.mutate(
        tablet, payload, whole: whole, transaction: context, ids: ids, deadline: deadline
      ) {
        state.withLock { $0.waits }.contains { router.now < $0.reported + 2_000_000_000 }
      }
      if case .done(let done) = answer, !note(done, to: context, in: tablet.id) { return .failure(.transactionLost) }
      return .success(answer)
    } catch {
      // Only the gateway hears that the request waits for a lock, and so may take any time.
      if let borrowing, error.state == .cannotConnectNow { return .failure(borrowing.decline()) }
      return .failure(error)
    }
  }

  /// - Parameter isBatch: a batch repeats its changes in new requests, and a tablet answers from memory for those that it has run. Their
  ///   rows may lie in the tablet of a later split by then, so each request names only the splits that the first one did.
  func context(
    of statement: UInt32, in tablet: TabletID, isBatch: Bool, readTime: HybridTime?, isolation: IsolationLevel
  ) -> TransactionContext {
    state.withLock { state in
      let participant = state.participants[tablet]
      var context = TransactionContext(
        id: id, isolation: isolation, readTime: readTime, statement: statement,
        oldestRunning: min(state.running.min() ?? statement, statement), lastKept: participant?.lastKept ?? 0,
        epoch: participant?.epoch, lockTimeoutMilliseconds: state.lockTimeoutMilliseconds)
      context.knownSplit = participant?.splits.last
      guard isBatch else { return context }
      if let first = state.splitsKnownToBatches[statement]?[tablet] { context.knownSplit = first }
      state.splitsKnownToBatches[statement, default: [:]].updateValue(context.knownSplit, forKey: tablet)
      return context
    }
  }

  /// Requests that overlap at the beginning name no epoch. If the tablet's leader was lost in between, the next one has taken the
  /// transaction for a new one, and what the others wrote is gone.
  /// - Returns: false in that case.
  func note(_ done: MutateAnswer, to context: TransactionContext, in tablet: TabletID) -> Bool {
    let isKnown = state.withLock { $0.note(done, to: context, in: tablet) }
    if done.contenderCount > 0 { borrowing?.noteWait() }
    if !isKnown { router.runtime.faults.probe("a transaction has two epochs in one tablet") }
    return isKnown
  }
}

extension GatewayTransaction.State {
  fileprivate mutating func note(_ part: GatewayTransaction.Part, of table: TableID) {
    let writes = if case .rows = part.payload { true } else { false }
    let relation = if case .lock(let read, _) = part.payload { read.table } else { table }
    participants[part.tablet.id, default: Participant(tablet: part.tablet)].touch(relation, writes: writes)
    relations.note(using: relation, writes: writes, by: statement)
  }
}

extension MutateRequest.Payload {
  var isBatch: Bool { if case .entries = self { true } else { false } }

  var selection: KeySelection? {
    switch self {
    case .lock(let read, _): read.selection
    case .hold(let held): .points(held.keys)
    case .rows(let mutation): mutation.selection
    case .documents, .entries, .run: nil
    }
  }

  /// A change of rows that are named by their keys, in one or more pieces.
  fileprivate func pieces(keysMax: Int) -> [Self] {
    guard case .rows = self, case .points(let keys)? = selection, keys.count > keysMax else { return [self] }
    return stride(from: 0, to: keys.count, by: keysMax).map {
      restricted(to: .points(Array(keys[$0...].prefix(keysMax))))
    }
  }
}
