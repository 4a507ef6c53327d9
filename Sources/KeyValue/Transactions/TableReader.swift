import Batches
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// The rows of one read, batch by batch, at one time for all its tablets: the snapshot's, or of a read of one tablet the
/// time that its leader chose (see "Snapshots" on the module's page).
actor TableReader: RowBatches {
  private struct Share {
    var tablet: TabletDescriptor
    var selection: KeySelection
    var resume: [UInt8]?
    var isFinished = false
  }

  private let gateway: Gateway
  /// Both follow the relation to later versions that yield the same rows.
  private var table: TableDescriptor
  private var read: TableRead
  private let deadline: Deadline?
  /// Whose read it is; nil for one that stands alone.
  private let transaction: GatewayTransaction?
  /// Whether it reads what is committed now, and not the transaction's snapshot.
  private let isNewest: Bool
  /// Of a partitioned table or its index: the table's `readableFrom` when the read began.
  private let partitionsKnownFrom: HybridTime?
  private var shares: [Share]
  private var fanOut: OrderedFanOut
  private var time: HybridTime?
  private var hasBegun = false
  /// Since when a tablet has refused the relation's version.
  private var refusedSince: UInt64?
  /// Keeps the history of its time while it has more to read.
  private var hold: HistoryRegistry.Registration?
  /// Rows that a `limit` still allows.
  private var left: Int
  /// What the tablets have looked at, and have had of that in their column caches.
  private var (rowsRead, rowsCached) = (0, 0)
  /// Those that tablets have sent, and that nobody has taken yet.
  private var ready: ArraySlice<RowBlock> = []

  private typealias Answers = [Result<TabletAnswer<ReadAnswer>, SQLError>]
  /// The next requests to these shares, under way while the caller works on the rows before them.
  private var ahead: (shares: [Int], answers: Task<Answers, Never>)?

  private static let parallelMax = 16
  /// Nanoseconds in which this node and a tablet's leader come to know the same version.
  private static let definitionTimeout: UInt64 = 3_000_000_000

  nonisolated var unownedExecutor: UnownedSerialExecutor { gateway.router.loop.asUnownedSerialExecutor() }

  init(
    gateway: Gateway, table: TableDescriptor, read: TableRead,
    shares: [(tablet: TabletDescriptor, selection: KeySelection)], deadline: Deadline?,
    transaction: GatewayTransaction? = nil, time: HybridTime? = nil, isNewest: Bool = false
  ) {
    self.isNewest = isNewest
    self.time = time
    self.transaction = transaction
    self.gateway = gateway
    self.table = table
    self.read = read
    self.deadline = deadline
    let base = table.indexedTable.flatMap { gateway.catalog.tables[$0] } ?? table
    partitionsKnownFrom = base.partitioning == nil ? nil : base.readableFrom
    self.shares = shares.map { Share(tablet: $0.tablet, selection: $0.selection) }
    left = read.rowLimit ?? .max
    fanOut = OrderedFanOut(of: read, countMax: Self.parallelMax)
  }

  deinit { ahead?.answers.cancel() }

  func next() async throws(SQLError) -> [Row]? {
    switch try await nextBlock() {
    case .rows(let rows): return rows
    case let block?: return read.rowTypes.map { block.rows(types: $0) } ?? []
    case nil: return nil
    }
  }

  func nextBlock() async throws(SQLError) -> RowBlock? {
    while true {
      if let block = ready.popFirst() { return block }
      guard left > 0, shares.contains(where: { !$0.isFinished }) else {
        hold = nil
        noteColumnCache()
        return nil
      }
      var rows = try await nextBatches()
      if rows.isEmpty { continue }
      if rows.count > left { rows.removeLast(rows.count - left) }
      left -= rows.count
      ready.append(.rows(rows))
    }
  }

  /// A scan of most of a table shows the planner what the next one will cost.
  private func noteColumnCache() {
    guard read.usesColumnCache, rowsRead >= Batch.usualCount, let known = gateway.catalog.statistics(of: table),
      2 * Double(rowsRead) > known.rowCount
    else { return }
    known.local.isInColumnCache.store(2 * rowsCached > rowsRead, ordering: .relaxed)
  }

  private func begin() async throws(SQLError) {
    if hasBegun { return }
    hasBegun = true
    if time != nil { return holdHistory() }
    if let transaction, !isNewest {
      time = try await transaction.readTime(of: shares.map(\.selection))
    } else if shares.count > 1 {
      time = try await gateway.snapshotTime(of: shares.compactMap(\.selection.hull))
    }
    holdHistory()
  }

  private func holdHistory() {
    guard transaction?.hasFixedSnapshot != true, shares.contains(where: { !$0.isFinished }) else { return hold = nil }
    hold = gateway.history.register(
      HistoryRegistry.Scan(
        time: time ?? gateway.clock.latest().subtracting(microseconds: NeededHistory.marginMicroseconds),
        processID: transaction?.options.processID ?? read.processID, transaction: transaction?.id))
  }

  private func request(for share: Share) -> ReadRequest {
    var part = read
    part.selection = share.selection
    // Columns take little room, and each request compiles the pipeline anew.
    let settings = gateway.router.settings
    // A tablet filters on several threads only as long as all that passes fits into its first answer.
    let isReport = read.wantsColumns && read.usesColumnCache && read.filter != nil
    let rowsMax = min(
      settings.batchRowsMax * (isReport ? 64 : read.wantsColumns ? 8 : 1), left, read.expectedRows ?? .max)
    return ReadRequest(
      tablet: share.tablet.id, read: part, time: time, resume: share.resume, maxRows: rowsMax,
      maxBytes: settings.batchBytesMax * (isReport ? max(2, 8 / shares.count) : 1),
      transaction: transaction?.reference(in: share.tablet.id))
  }

  /// Those that are asked next, all at the same time.
  private var openShares: [Int] {
    let open = shares.indices.filter { !shares[$0].isFinished }
    if read.isBackward { return open.suffix(fanOut.count).reversed() }
    return Array(open.prefix(read.isOrdered ? fanOut.count : Self.parallelMax))
  }

  /// The next batch of each open share.
  private func nextBatches() async throws(SQLError) -> [Row] {
    try await begin()
    if let transaction, shares.contains(where: { transaction.reference(in: $0.tablet.id) == nil }) {
      try await transaction.confirmReshapedParticipants()
    }
    let (open, answers) = await nextAnswers()
    read.meter?.countRoundTrip()
    read.expectedRows = read.expectedRows.flatMap { $0 < 1 << 20 ? 4 * $0 : nil }
    var rows: [Row] = []
    var moved: [Int] = []
    var isRefused = false
    let usableCount =
      read.isOrdered || read.isBackward
      ? fanOut.usableCount(of: answers, isResumed: shares[open[0]].resume != nil) : open.count
    for (index, answer) in zip(open.prefix(usableCount), answers) {
      if case .success(.schemaMismatch) = answer {
        isRefused = true
        continue
      }
      if case .success(.moved) = answer {
        moved.append(index)
        continue
      }
      let batch = try await understood(answer.get())
      batch.count(in: read.meter)
      // Later batches of this read see the same state.
      time = batch.time
      shares[index].resume = batch.resume
      shares[index].isFinished = batch.resume == nil
      if rows.isEmpty { rows = batch.rows } else { rows.append(contentsOf: batch.rows) }
      var wanted: [Batch] = []
      for columns in batch.columns where left > 0 {
        wanted.append(columns.taking(0..<min(left, columns.count)))
        left -= min(left, columns.count)
      }
      if !wanted.isEmpty { ready.append(.columns(wanted)) }
      (rowsRead, rowsCached) = (rowsRead &+ batch.rowsRead, rowsCached &+ batch.rowsCached)
    }
    if isRefused { try await followDefinition() } else { refusedSince = nil }
    for index in moved.reversed() { try await follow(index) }
    if !moved.isEmpty { try await transaction?.confirmReshapedParticipants() }
    if let time, let partitionsKnownFrom {
      try await gateway.requirePartitions(
        of: table, knownFrom: partitionsKnownFrom, at: time, for: transaction?.id, deadline: deadline)
    }
    if let time, !isNewest { transaction?.hasRead(at: time) }
    holdHistory()
    // Who wants columns wants them all, and has work to do with them.
    if read.wantsColumns, left > 0, !openShares.isEmpty { askAhead() }
    return rows
  }

  /// A tablet's leader knows another version of the relation. A read that has its time asks again, under the newest version that
  /// yields the same rows. Any other one has yielded nothing, so its statement can run again.
  private func followDefinition() async throws(SQLError) {
    let (catalog, now) = (gateway.catalog, gateway.router.now)
    let since = refusedSince ?? now
    refusedSince = since
    let isOwnChange = transaction.map { catalog.pending[table.id]?.owner == $0.id } ?? false
    guard let time, !isOwnChange, now < since + Self.definitionTimeout,
      let later = catalog.continuation(of: table, at: time)
    else { throw await gateway.changed(table) }
    if later.version == table.version {
      guard await gateway.router.loop.sleep(nanoseconds: 10_000_000) else { throw Gateway.changed(table.name) }
    } else {
      gateway.router.runtime.faults.probe("a read goes on under a later version of its table")
      (table, read.schemaVersion) = (later, later.version)
    }
  }

  /// A tablet was cut in two. Both have all rows up to then, so the read goes on in both where it stopped.
  private func follow(_ index: Int) async throws(SQLError) {
    let share = shares[index]
    await gateway.awaitMove(from: share.tablet)
    let catalog = transaction?.catalog ?? gateway.catalog
    // Groups and first rows are made of a share as a whole, so these can only begin anew.
    let canGoOn = share.resume == nil || read.rowTypes != nil
    guard canGoOn, let newest = catalog.tables[table.id],
      table.readsAlike(in: newest)
        || time.map({ gateway.catalog.letsRead(newest, plannedAt: table.version, asOf: $0) }) == true
          && gateway.catalog.tables[table.id]?.version == newest.version,
      catalog.tablets[share.tablet.id]?.upper != share.tablet.upper
    else { throw Gateway.changed(table.name) }
    gateway.router.runtime.faults.probe("a read follows rows to a new tablet")
    let parts = TabletShares(of: table, in: catalog).shares(of: share.selection)
    shares.replaceSubrange(
      index...index, with: parts.map { Share(tablet: $0.tablet, selection: $0.selection, resume: share.resume) })
    if time == nil, shares.count > 1 {
      if let transaction, !isNewest {
        time = try await transaction.readTime(of: shares.map(\.selection))
      } else {
        time = try await gateway.snapshotTime(of: shares.compactMap(\.selection.hull))
      }
    }
  }

  private func askAhead() {
    let open = openShares
    let ask = asking(open)
    ahead = (open, Task(executorPreference: gateway.router.loop) { await ask() })
  }

  private func nextAnswers() async -> (shares: [Int], answers: Answers) {
    let trip = RoundTripMeter.begun()
    defer { trip?.end() }
    guard let ahead else {
      let open = openShares
      return (open, await asking(open)())
    }
    self.ahead = nil
    let answers = ahead.answers
    return (
      ahead.shares,
      await withTaskCancellationHandler {
        await answers.value
      } onCancel: {
        answers.cancel()
      }
    )
  }

  /// What asks these shares for their next batches. It does not hold the reader: letting go of that ends the read.
  private func asking(_ open: [Int]) -> @Sendable () async -> Answers {
    let requests = open.map { (shares[$0].tablet, request(for: shares[$0])) }
    let (router, deadline, isPast) = (gateway.router, deadline, transaction?.options.readTime != nil)
    return { await Self.answers(to: requests, by: router, deadline: deadline, isPast: isPast) }
  }

  private static func answers(
    to requests: [(tablet: TabletDescriptor, request: ReadRequest)], by router: Router, deadline: Deadline?,
    isPast: Bool
  ) async -> Answers {
    @Sendable func answer(to place: Int) async -> Result<TabletAnswer<ReadAnswer>, SQLError> {
      let (tablet, request) = requests[place]
      do throws(SQLError) {
        return .success(
          isPast
            ? try await router.readPast(tablet, request, deadline: deadline)
            : try await router.read(tablet, request, deadline: deadline))
      } catch {
        return .failure(error)
      }
    }
    if requests.count == 1 { return [await answer(to: 0)] }
    return await withTaskGroup(of: (Int, Result<TabletAnswer<ReadAnswer>, SQLError>).self) { group in
      for place in requests.indices { group.addTask { (place, await answer(to: place)) } }
      var all = [Result<TabletAnswer<ReadAnswer>, SQLError>?](repeating: nil, count: requests.count)
      for await (place, answer) in group { all[place] = answer }
      return all.compactMap { $0 }
    }
  }

  private func understood(_ answer: TabletAnswer<ReadAnswer>) async throws(SQLError) -> ReadAnswer {
    switch answer {
    case .done(let batch): return batch
    case .failed(let error): throw error
    case .schemaMismatch, .unknownTablet, .moved: throw await gateway.changed(table)
    case .notLeader, .notReady, .noRoom, .outcomeUnknown:
      throw SQLError(.internalError, "the router passed on an answer that it must handle")
    }
  }
}
