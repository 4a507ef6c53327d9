import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// One statement of a transaction that locks or writes. It sends its parts to their tablets at the same time; those of a batch go in order.
struct TabletStatement: Sendable {
  typealias Part = (tablet: TabletDescriptor, payload: MutateRequest.Payload)
  typealias Answer = Result<TabletAnswer<MutateAnswer>, SQLError>

  let transaction: GatewayTransaction
  let number: UInt32
  /// Nil where the leader chooses it.
  private(set) var readTime: HybridTime?
  private let isolation: IsolationLevel
  private let early: EarlyChanges?
  private let deadline: Deadline?

  /// Rows to be changed by their keys that are sent at a time.
  private static let changedKeysMax = 5_000

  private var router: Router { transaction.router }

  /// The same statement, which reads at a time unless it has one.
  func reading(at time: HybridTime?) -> TabletStatement {
    var fixed = self
    fixed.readTime = readTime ?? time
    return fixed
  }

  // MARK: Kinds of statements

  /// - Parameters:
  ///   - searches: whether tablets have to look for its rows.
  ///   - isNewest: it sees what is committed now, whatever the transaction's snapshot is.
  static func run(
    _ parts: [Part], of table: TableDescriptor, in transaction: GatewayTransaction, searches: Bool,
    isNewest: Bool = false, early: EarlyChanges? = nil, deadline: Deadline?
  ) async throws(SQLError) -> [MutationResult] {
    if parts.isEmpty { return [] }
    try transaction.requireAtHome(parts.lazy.map(\.tablet), of: table)
    let isolation = isNewest ? .readCommitted : transaction.options.isolation
    var readTime: HybridTime?
    if isNewest {
      if parts.count > 1, parts[0].payload.proxyLocks == nil {
        let keys = selections(of: parts, of: table, in: transaction.catalog).compactMap(\.hull)
        readTime = try await transaction.gateway.snapshotTime(of: keys)
      }
    } else if searches || isolation > .readCommitted {
      // An insert looks at the newest versions of its keys, whatever the snapshot has.
      let reading = searches ? parts : parts.filter { $0.payload.selection != nil }
      readTime = try await transaction.readTime(of: selections(of: reading, of: table, in: transaction.catalog))
      if let readTime { transaction.hasRead(at: readTime) }
    }
    // A later piece could not tell its rows from those that have come while an earlier one waited.
    if readTime == nil, parts.contains(where: { $0.payload.followsRows(beyond: changedKeysMax) }) {
      let keys = selections(of: parts, of: table, in: transaction.catalog).compactMap(\.hull)
      readTime = try await transaction.gateway.snapshotTime(of: keys)
    }
    return try await run(
      parts, of: table, in: transaction, searches: searches, at: readTime, isolation, early: early, deadline: deadline)
  }

  /// The same at a given time.
  static func run(
    _ parts: [Part], of table: TableDescriptor, in transaction: GatewayTransaction, searches: Bool,
    at readTime: HybridTime?, _ isolation: IsolationLevel, early: EarlyChanges? = nil, deadline: Deadline?
  ) async throws(SQLError) -> [MutationResult] {
    let number = transaction.state.withLock { state in
      let number = state.statements.begin(searchingAt: searches ? transaction.gateway.clock.latest() : nil)
      // A batch has noted its relations.
      for (tablet, payload) in parts where !payload.isBatch {
        let relation = if case .lock(let read, _) = payload { read.table } else { table.id }
        state.note(using: relation, writes: payload.writesRows, in: tablet, by: number)
      }
      return number
    }
    let statement = TabletStatement(
      transaction: transaction, number: number, readTime: readTime, isolation: isolation, early: early,
      deadline: deadline)
    let answers = try await statement.untilEnd { await statement.answers(to: parts) }
    var results: [MutationResult] = []
    for (part, answer) in zip(parts, answers) {
      guard let done = try await statement.value(of: answer, to: part, of: table) else {
        throw await transaction.gateway.moved(table, from: part.tablet)
      }
      results.append(done.result)
    }
    return results
  }

  /// A statement that the leader of one tablet carries out whole.
  /// - Returns: nil, with nothing done, where it takes several steps.
  static func run(
    _ route: WriteRoute, in tablet: TabletDescriptor, of transaction: GatewayTransaction, searches: Bool,
    at readTime: HybridTime?, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult? {
    let number = transaction.state.withLock { state in
      let number = state.statements.begin(searchingAt: searches ? transaction.gateway.clock.latest() : nil)
      func note(_ relation: TableDescriptor, writes: Bool) {
        if writes { state.relations.note(writing: relation, by: number) }
        state.note(using: relation.id, writes: writes, in: tablet, by: number)
      }
      if case .lock = route.payload { note(route.table, writes: false) } else { note(route.table, writes: true) }
      for use in route.uses { note(use.relation, writes: use.writes) }
      return number
    }
    let statement = TabletStatement(
      transaction: transaction, number: number, readTime: readTime, isolation: transaction.options.isolation,
      early: nil, deadline: deadline)
    let part = (tablet, route.payload)
    let answer = try await statement.untilEnd { await statement.request(part, whole: route.whole, isWhole: true) }
    let done = try await statement.value(of: answer, to: part, of: route.table)
    return done?.isDeclined == false ? done?.result : nil
  }

  /// Makes a transaction known to the catalog's leader, where it will be decided. A leader that forgets it has decided that it never
  /// commits.
  static func joinCatalog(_ transaction: GatewayTransaction, deadline: Deadline?) async throws(SQLError) {
    if transaction.reference(in: .catalog) != nil { return }
    let tablet = transaction.gateway.catalogTablet
    let number = transaction.state.withLock { state in
      state.schema.beginChanges()
      state.participants.add(catalog: tablet)
      return state.statements.draw()
    }
    let statement = TabletStatement(
      transaction: transaction, number: number, readTime: nil, isolation: .readCommitted, early: nil, deadline: deadline
    )
    guard case .done = try await statement.answer(to: (tablet, .documents([])), isWhole: true).get() else {
      throw .transactionLost
    }
  }

  /// The keys that each part looks at; for new rows, all that its tablet has of the table.
  private static func selections(of parts: [Part], of table: TableDescriptor, in catalog: CatalogSnapshot)
    -> [KeySelection]
  {
    parts.map { tablet, payload in
      var relation = table
      if case .entries(let changes) = payload, let first = catalog.tables[changes[0].mutation.table] {
        relation = first
      }
      return payload.selection ?? .ranges(catalog.ranges(of: relation, in: tablet.id))
    }
  }

  // MARK: Requests

  /// Runs the statement's requests, which a cancel interrupts, and ends it.
  private func untilEnd<Answers>(_ requests: () async -> Answers) async throws(SQLError) -> Answers {
    let answers = await withTaskCancellationHandler {
      await requests()
    } onCancel: { [transaction] in
      transaction.interrupt(SQLError(.queryCanceled, "canceling statement due to user request"))
    }
    if let interruption = transaction.state.withLock({ $0.statements.end(number) }) { throw interruption }
    return answers
  }

  /// - Returns: nil where the rows have moved to another tablet.
  private func value(of answer: Answer, to part: Part, of table: TableDescriptor) async throws(SQLError)
    -> MutateAnswer?
  {
    switch try answer.get() {
    case .done(let done): return done
    case .moved: return nil
    case .failed(let error):
      throw await ReadValidation.reported(error, of: table, by: part, in: transaction, deadline: deadline)
    case .schemaMismatch, .unknownTablet: throw await transaction.gateway.changed(table)
    case .notLeader, .notReady, .noRoom, .outcomeUnknown:
      throw SQLError(.internalError, "the router passed on an answer that it must handle")
    }
  }

  private func answers(to parts: [Part]) async -> [Answer] {
    // Parts for different tablets that wait for no lock need no order.
    if parts[0].payload.isBatch,
      transaction.state.withLock({ $0.lockTimeoutMilliseconds != 1 }) || Set(parts.map(\.tablet.id)).count < parts.count
    {
      return await answers(inOrderTo: parts)
    }
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    return await parts.mapConcurrently { await answer(to: $0, isWhole: parts.count == 1) }
  }

  /// Up to the first answer that is not done.
  private func answers(inOrderTo parts: [Part]) async -> [Answer] {
    var answers: [Answer] = []
    for part in parts {
      if let interruption = transaction.interruption { return answers + [.failure(interruption)] }
      answers.append(await answer(to: part, isWhole: true))
      guard case .success(.done)? = answers.last else { break }
    }
    return answers
  }

  /// What one tablet says to its part. A part that changes very many rows goes there in pieces, one after the other: so nobody has
  /// all of its keys in memory, and each answer comes soon.
  func answer(to part: Part, isWhole: Bool) async -> Answer {
    var statement = self
    var pieces = part.payload.pieces(keysMax: Self.changedKeysMax)[...]
    var piece: Part = (part.tablet, pieces.removeFirst())
    var all: MutateAnswer?
    var heldBytes = 0
    let held = HeldRows(in: router.runtime.memory)
    while true {
      var answer = await statement.request(piece, isWhole: isWhole)
      if case .success(.moved) = answer { answer = await statement.answer(toMoved: piece) }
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
        statement = statement.reading(at: rest.time)
        piece.payload = piece.payload.restricted(to: .ranges(rest.ranges))
      } else if let next = pieces.popFirst() {
        piece.payload = next
      } else {
        return .success(.done(done))
      }
    }
  }

  /// One part at a time: of two writes to one index entry, the later one must have the greater statement number.
  private func hand(_ changes: [RowChange], to early: EarlyChanges) async throws(SQLError) {
    while transaction.state.withLock({ exchange(&$0.handsChanges, with: true) }) {
      guard await router.loop.sleep(nanoseconds: 2_000_000) else {
        throw SQLError(.queryCanceled, "canceling statement due to user request")
      }
    }
    defer { transaction.state.withLock { $0.handsChanges = false } }
    try await early.take(changes)
  }

  private func request(_ part: Part, whole: MutateRequest.Whole? = nil, isWhole: Bool) async -> Answer {
    let borrowing = transaction.borrowing
    do throws(SQLError) {
      try borrowing?.requireNumbers(after: number)
      try await transaction.confirmReshapedParticipants()
      var context = context(for: part)
      context.isWhole = isWhole
      let answer = try await router.mutate(
        part.tablet, part.payload, whole: whole, transaction: context, ids: transaction.ids, deadline: deadline
      ) {
        transaction.state.withLock { $0.statements.waits }.contains { router.now < $0.reported + 2_000_000_000 }
      }
      guard case .done(let done) = answer else { return .success(answer) }
      if done.contenderCount > 0 { borrowing?.noteWait() }
      if transaction.state.withLock({ [context] in $0.participants.note(done, to: context, in: part.tablet.id) }) {
        return .success(answer)
      }
      // Requests that overlap at the beginning name no epoch. If the tablet's leader was lost in between, the next one has taken the
      // transaction for a new one, and what the others wrote is gone.
      router.runtime.faults.probe("a transaction has two epochs in one tablet")
      return .failure(.transactionLost)
    } catch {
      // Only the gateway hears that the request waits for a lock, and so may take any time.
      if let borrowing, error.state == .cannotConnectNow { return .failure(borrowing.decline()) }
      return .failure(error)
    }
  }

  private func context(for part: Part) -> TransactionContext {
    transaction.state.withLock { state in
      var context = TransactionContext(
        id: transaction.id, isolation: isolation, readTime: readTime, statement: number,
        oldestRunning: state.statements.oldestRunning(with: number), lastKept: 0, epoch: nil,
        lockTimeoutMilliseconds: state.lockTimeoutMilliseconds)
      state.participants.address(&context, to: part.tablet.id)
      if part.payload.isBatch {
        context.knownSplit = state.statements.split(knownTo: number, in: part.tablet.id, latest: context.knownSplit)
      }
      return context
    }
  }
}

extension MutateRequest.Payload {
  fileprivate var isBatch: Bool { if case .entries = self { true } else { false } }

  var writesRows: Bool { if case .rows = self { true } else { false } }

  var selection: KeySelection? {
    switch self {
    case .lock(let read, _): read.selection
    case .hold(let held): .points(held.keys)
    case .rows(let mutation): mutation.selection
    case .documents, .entries, .run: nil
    }
  }

  /// Whether it follows more than so many rows, which it names by their keys.
  fileprivate func followsRows(beyond count: Int) -> Bool {
    guard case .rows(let mutation) = self, mutation.followsRows, case .points(let keys)? = selection else {
      return false
    }
    return keys.count > count
  }

  /// A change of rows that are named by their keys, in one or more pieces.
  fileprivate func pieces(keysMax: Int) -> [Self] {
    guard case .rows = self, case .points(let keys)? = selection, keys.count > keysMax else { return [self] }
    return stride(from: 0, to: keys.count, by: keysMax).map {
      restricted(to: .points(Array(keys[$0...].prefix(keysMax))))
    }
  }
}
