import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// One transaction, run by this node's gateway: what it reads at which time, which tablets it has touched, and how it
/// ends (`GatewayTransaction+Commit`).
///
/// Its writes and locks are in the memory of the tablets' leaders until it commits. Each call is a statement with a
/// number of its own, so that it can be undone alone.
package final class GatewayTransaction: Transaction {
  /// One tablet that the transaction has locks or writes in.
  struct Participant {
    var tablet: TabletDescriptor
    /// Nil until a request was answered.
    var epoch: UInt64?
    /// The last statement that was answered and not taken back since.
    var lastKept: UInt32 = 0
    /// The most that it has had there; some of it may have been taken back since.
    var pendingBytes = 0
    /// Whether it has had locks there on rows that it had not written.
    var locksRows = false
    /// How many others wanted the rows of one of its statements.
    var contenderCount = 0
    /// Relations of which it has rows there, and whether it has written to them, or tried to; otherwise it has only locked
    /// rows.
    var relations: [TableID: Bool] = [:]
    /// The tablets that splits gave parts of the transaction to, as the leader lists them (`OpenTransaction.splits`).
    var splits: [TabletID] = []

    /// Most transactions use no more relations, and each growth of a dictionary hashes its keys again.
    private static let firstRoom = 6

    /// Whether the tablet was split or merged since the gateway last asked it.
    func isReshaped(in catalog: CatalogSnapshot) -> Bool {
      if let current = catalog.tablets[tablet.id] { return current.upper != tablet.upper }
      return epoch != nil && tablet.id != .catalog && catalog.isCurrent(tablet)
    }

    /// False where its requests have left neither a lock nor a write.
    var mayHoldRows: Bool { epoch == nil || locksRows || pendingBytes > 0 }

    mutating func note(_ done: MutateAnswer, of statement: UInt32) {
      epoch = done.epoch
      lastKept = max(lastKept, statement)
      // Answers of one tablet may overtake each other, and the older one knows less. Where a part of a transaction has written,
      // it takes part in the commit, even if it went back since.
      pendingBytes = max(pendingBytes, done.pendingBytes)
      locksRows = locksRows || done.locksRows
      contenderCount = max(contenderCount, done.contenderCount)
    }

    mutating func touch(_ relation: TableID, writes: Bool) {
      if relations.isEmpty { relations.reserveCapacity(Self.firstRoom) }
      if case let known = relations[relation], known == nil || writes && known == false { relations[relation] = writes }
    }
  }

  enum Phase {
    case active
    case ended
  }

  struct State {
    var phase = Phase.active
    var participants: [TabletID: Participant] = [:]
    /// Of the last call that locks or writes.
    var statement: UInt32 = 0
    /// Those that are under way (`begin`): COPY writes several batches at a time.
    var running: Set<UInt32> = []
    /// For each running batch, by its statement: the last split of each tablet that the gateway knew at its first request there.
    var splitsKnownToBatches: [UInt32: [TabletID: TabletID?]] = [:]
    /// The time of the snapshot: of the statement in `READ COMMITTED`, otherwise of the transaction.
    var snapshot: HybridTime?
    /// The keys that the snapshot is right for; nil for all keys.
    var snapshotScope: [KeyRange]?
    /// Set where the snapshot also serves keys outside of its scope.
    var snapshotProof: SnapshotProof?
    /// The keys that the running `READ COMMITTED` statement can read; nil where they are not known.
    var statementScope: (@Sendable () -> [KeyRange])?
    var lastRead: HybridTime?
    /// What a serializable transaction has read, to be validated when it commits.
    var readSet: [TabletID: ReadSelections] = [:]
    /// The partitions that those relations had when it first read them.
    var readPartitions: [TableID: Set<StorageID>] = [:]
    /// Why the running statements have to fail.
    var interruption: SQLError?
    var relations = RelationUses()
    /// With a snapshot of its own: the tables that it has used, by schema and name.
    var names: [[[UInt8]]: TableID] = [:]
    /// Since when one of them is not the newest any more; monotonic nanoseconds.
    var olderSince: UInt64?
    var lockTimeoutMilliseconds: UInt64
    /// Whether it changes the catalog, whose tablet then decides.
    var changesSchema = false
    /// The last statement that has sent a change of the catalog, and the last one whose change may still be on its way there.
    var lastChange: UInt32 = 0
    var unsettledChange: UInt32 = 0
    /// The catalog with its changes; nil, or of an older version, until somebody asks.
    var view: CatalogSnapshot?
    /// The last statement whose rows cannot be taken back (`load`).
    var loaded: UInt32 = 0
    /// Whether indexes are following a part of a large statement (`EarlyChanges`).
    var handsChanges = false
    /// Tables for which it sorts rows, or has done so.
    var loading: Set<TableID> = []
    /// Tables that it changes, and whose tablets know.
    var fenced: Set<TableID> = []
    /// Those of them of which its snapshot has all rows: it changed them before, or no other transaction has written to them since.
    var fencedAtSnapshot: Set<TableID> = []
    /// Those of them that another transaction has written to since its snapshot.
    var outdated: Set<TableID> = []
    /// What its statements wait for, as each leader said last.
    var waits: [Wait] = []
    /// When the oldest of the running statements began that look for their rows.
    var searchingSince: HybridTime?
    /// Whether its locks hold without it (`keepLocks`), and whether they are gone all the same.
    var keepsLocks = false
    var hasLostLocks = false
    /// The statements that were rolled back, ascending.
    var undone: [ClosedRange<UInt32>] = []
    /// Set while another node runs a statement of it.
    var lending: Lending.Mark?
  }

  struct Wait {
    var report: WaitReport
    /// When the first report of it came, and the last; monotonic nanoseconds.
    var since: UInt64
    var reported: UInt64
  }

  package let id: TransactionID
  package let options: TransactionOptions
  let gateway: Gateway
  /// Monotonic nanoseconds.
  let started: UInt64
  /// Of the catalog when it began. Its snapshot can read all indexes of that one, unless it is of the past. Zero
  /// with an imported snapshot.
  let firstCatalogVersion: UInt64
  let state: Mutex<State>
  /// Set where it is another node's, and this one runs a statement of it.
  let borrowing: Borrowing?

  init(id: TransactionID, options: TransactionOptions, gateway: Gateway, borrowing: Borrowing? = nil) {
    self.borrowing = borrowing
    self.id = id
    self.options = options
    self.gateway = gateway
    started = gateway.router.now
    firstCatalogVersion = options.isolation > .readCommitted && options.snapshot == nil ? gateway.catalog.version : 0
    if let imported = options.snapshot { gateway.clock.raise(to: imported) }
    state = Mutex(State(snapshot: options.snapshot, lockTimeoutMilliseconds: options.lockTimeoutMilliseconds))
  }

  var router: Router { gateway.router }

  /// Names the requests of its statements.
  var ids: RequestIDSource { borrowing?.ids ?? router.ids }

  package func setLockTimeout(milliseconds: UInt64) { state.withLock { $0.lockTimeoutMilliseconds = milliseconds } }

  package func mark() -> SavepointMark { SavepointMark(sequence: state.withLock { $0.statement }) }

  func requireActive() throws(SQLError) {
    guard state.withLock({ $0.phase }) == .active else {
      throw SQLError(.internalError, "the transaction is over")
    }
    try borrowing?.requireNumbers(after: mark().sequence)
  }

  // MARK: Reads

  package func read(
    _ read: TableRead, locking: RowLocking?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    if let locking, let locked = LeaderCall.lock(read, locking, in: self) { return ListedBatches(locked.returned) }
    return try await self.read(read, locking: locking, at: nil, deadline: deadline)
  }

  /// - Parameter time: for a read without locks, in the place of the snapshot's.
  func read(
    _ read: TableRead, locking: RowLocking?, at time: HybridTime?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    try requireActive()
    if locking != nil { try await gateway.awaitWritable(read.table, for: self, deadline: deadline) }
    var read = locking == nil ? continued(read) : read
    let table = if locking == nil, let old = formerRelation(of: read) { old } else { try table(of: read) }
    read.schemaVersion = table.version
    guard !read.needsCatalog else { throw .catalogAtTablet }
    let shares = TabletShares(of: table, in: catalog).shares(of: read.selection)
    if let locking, let references = LockedReferences(of: read, locking, in: table, by: self) {
      let rows = try await lock(references.read, locking, table, shares, deadline: deadline).next() ?? []
      return ListedBatches(try await references.exclude(rows, deadline: deadline))
    }
    if let locking { return try await lock(read, locking, table, shares, deadline: deadline) }
    try requireReadableAtHome(shares.lazy.map(\.tablet), of: table)
    // A read beyond the snapshot serves a definition, and tells the client nothing that a newer row could outdate.
    if time == nil { note(reading: shares, of: table) }
    return TableReader(
      gateway: gateway, table: table, read: read, shares: shares, deadline: deadline, transaction: self, time: time)
  }

  /// Remembers what a serializable transaction looks at.
  func note(
    reading shares: [(tablet: TabletDescriptor, selection: KeySelection)], of relation: TableDescriptor
  ) {
    guard options.isolation == .serializable, !options.isReadOnly else { return }
    let catalog = catalog
    let (parts, isPartitioned) = (catalog.parts(of: relation), catalog.isPartitioned(relation))
    state.withLock { state in
      if isPartitioned, state.readPartitions[relation.id] == nil {
        state.readPartitions[relation.id] = Set(relation.storages)
      }
      Self.add(shares, of: relation, in: parts.map { ($0.tablet.id, $0.range) }, to: &state.readSet)
    }
  }

  /// - Parameter parts: the keys that each tablet has of the relation.
  static func add(
    _ shares: [(tablet: TabletDescriptor, selection: KeySelection)], of relation: TableDescriptor,
    in parts: [(tablet: TabletID, range: KeyRange)], to readSet: inout [TabletID: ReadSelections]
  ) {
    for share in shares {
      // Of a relation with partitions, a tablet may have several parts.
      let part = parts.first { part in
        part.tablet == share.tablet.id && share.selection.firstKey.map { part.range.contains($0) } ?? true
      }
      guard let part else { continue }
      guard relation.hasPartitionStorages else {
        readSet[share.tablet.id, default: ReadSelections()].add(share.selection, within: part.range)
        continue
      }
      // Many reads count as one of a whole storage. Keys of other relations lie between the storages.
      for (storage, selection) in share.selection.byStorage {
        readSet[share.tablet.id, default: ReadSelections()]
          .add(selection, within: storage.wholeRange.intersection(part.range))
      }
    }
  }

  /// The transaction's name and epoch for reads of a tablet in which it has something.
  func reference(in tablet: TabletID) -> TransactionReference? {
    state.withLock { state in
      state.participants[tablet]?.epoch.map { TransactionReference(id: id, epoch: $0) }
    }
  }

  package func readNewest(
    _ read: TableRead, locking: RowLocking, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    if let locked = LeaderCall.lock(read, locking, isNewest: true, in: self) { return ListedBatches(locked.returned) }
    let table = try await newestTable(of: read, deadline: deadline)
    let shares = TabletShares(of: table, in: catalog).shares(of: read.selection)
    return try await lock(read, locking, table, shares, isNewest: true, deadline: deadline)
  }

  package func readNewest(_ read: TableRead, at time: HybridTime?, deadline: Deadline?) async throws(SQLError)
    -> any RowBatches
  {
    let table = try await newestTable(of: read, deadline: deadline)
    // The snapshot's catalog may have a relation that was emptied or dropped since, and its tablets would still serve a read.
    guard gateway.catalog.table(table.id, version: table.version) != nil else { throw await gateway.changed(table) }
    let shares = TabletShares(of: table, in: catalog).shares(of: read.selection)
    try requireReadableAtHome(shares.lazy.map(\.tablet), of: table)
    note(reading: shares, of: table)
    return TableReader(
      gateway: gateway, table: table, read: read, shares: shares, deadline: deadline, transaction: self, time: time,
      isNewest: true)
  }

  package func newestTime(of keys: [KeyRange]) async throws(SQLError) -> HybridTime {
    try await gateway.snapshotTime(of: keys)
  }

  func newestTable(of read: TableRead, deadline: Deadline?) async throws(SQLError) -> TableDescriptor {
    try requireActive()
    try await gateway.awaitWritable(read.table, for: self, deadline: deadline)
    let table = try table(of: read)
    // The snapshot's catalog lacks a partition that was attached since, and a constraint holds for its rows, too.
    try requireAttachedRows(of: table, readsNewest: true)
    return table
  }

  private func lock(
    _ read: TableRead, _ locking: RowLocking, _ table: TableDescriptor,
    _ shares: [(tablet: TabletDescriptor, selection: KeySelection)], isNewest: Bool = false, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    if !locking.onlyLooks(at: read.selection, isNewest: isNewest) { note(reading: shares, of: table) }
    var locking = locking
    if catalog.clusterVersion < ClusterVersion.rowVersions {
      (locking.tellsVersionsSince, locking.followsRows) = (nil, false)
    }
    let answers = try await statement(
      on: shares.map { share in
        var part = read
        part.selection = share.selection
        return (share.tablet, .lock(part, locking))
      }, searches: true, isNewest: isNewest, table: table, deadline: deadline)
    if locking.keptKey != nil {
      state.withLock { $0.keepsLocks = true }
      // This node may have been cut off while the answer was on its way, and the lock given to another.
      if router.now - started > 1_000_000_000 { try await keepLocks(deadline: deadline) }
    }
    var rows = answers.count == 1 ? answers[0].returned : answers.flatMap(\.returned)
    if let limit = read.rowLimit, rows.count > limit { rows.removeLast(rows.count - limit) }
    return ListedBatches(rows)
  }

  // MARK: Writes

  package func hasWritten(to relation: TableID, since mark: SavepointMark) -> Bool {
    // A home does not know which relations the statements before its loan have written.
    if let loan = borrowing?.loan, mark.sequence < loan.statement { return true }
    return state.withLock { $0.relations.hasWritten(to: relation, after: mark.sequence) }
  }

  package func hasUndone(before mark: SavepointMark) -> Bool {
    state.withLock { $0.undone.last { $0.lowerBound <= mark.sequence }?.contains(mark.sequence) ?? false }
  }

  package func mutateAlone(
    _ mutation: TableMutation, early: EarlyChanges?, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult {
    if let result = LeaderCall.write(mutation, in: self) { return result }
    return try await request(mutation, early: early, deadline: deadline)
  }

  /// Sends each tablet its share of a mutation.
  func request(_ given: TableMutation, early: EarlyChanges?, deadline: Deadline?) async throws(SQLError)
    -> MutationResult
  {
    try requireActive()
    try await gateway.awaitWritable(given.table, for: self, deadline: deadline)
    let table = try table(of: given)
    let mutation = gateway.sendable(given, of: table)
    guard !mutation.needsCatalog else { throw .catalogAtTablet }
    state.withLock { $0.relations.note(writing: table, by: $0.statement + 1) }
    let shares = TabletShares(of: table, in: catalog)
    switch mutation.mutation {
    case .insert(let rows, _) where rows.count > Self.insertedRowsMax:
      var result = MutationResult.none
      for start in stride(from: 0, to: rows.count, by: Self.insertedRowsMax) {
        let part = mutation.part(Array(start..<min(start + Self.insertedRowsMax, rows.count)))
        result.add(try await mutateAlone(part, deadline: deadline))
      }
      return result
    case .insert(let rows, _):
      let cut = try InsertShares(rows, of: table, shares: shares)
      let answers = try await statement(
        on: cut.shares.map { ($0.tablet, .rows(mutation.part($0.positions))) }, searches: false, table: table,
        deadline: deadline)
      return cut.merged(answers)
    case .update(let selection, let filter, let assignments):
      return try await change(selection, mutation, table, shares, early, deadline: deadline) {
        .update($0, filter: filter, assignments)
      }
    case .delete(let selection, let filter):
      return try await change(selection, mutation, table, shares, early, deadline: deadline) {
        .delete($0, filter: filter)
      }
    }
  }

  private func change(
    _ selection: KeySelection, _ mutation: TableMutation, _ table: TableDescriptor, _ tablets: TabletShares,
    _ early: EarlyChanges?, deadline: Deadline?, _ make: (KeySelection) -> Mutation
  ) async throws(SQLError) -> MutationResult {
    var shares = tablets.shares(of: selection)
    var searches = if case .ranges = selection { true } else { false }
    // Several tablets agree on which of the keys have a row only at a snapshot. So they search, as in ranges.
    if !searches, shares.count > 1, options.isolation == .readCommitted, mutation.followsRows, !mutation.hasFoundKeys {
      (shares, searches) = (shares.map { ($0.tablet, $0.selection.asDocumentRanges) }, true)
    }
    if searches { note(reading: shares, of: table) }
    let answers = try await statement(
      on: shares.map { share in
        var part = mutation
        part.mutation = make(share.selection)
        return (share.tablet, .rows(part))
      }, searches: searches || mutation.hasFoundKeys, table: table, early: early, deadline: deadline)
    return answers.count == 1 ? answers[0] : answers.reduce(into: .none) { $0.add($1) }
  }

  /// Rows of an insert that are sent at a time: a leader evaluates them in one turn.
  static var insertedRowsMax: Int { 4_000 }
}

extension KeySelection {
  /// The same rows, with a range for each key.
  fileprivate var asDocumentRanges: KeySelection {
    guard case .points(let keys) = self else { return self }
    return .ranges(
      keys.map { KeyRange(lower: $0, upper: KeyRange.successor(ofPrefix: $0) ?? KeyRange.everything.upper) })
  }
}

/// Rows that are all there.
final class ListedBatches: RowBatches {
  private let rows: Mutex<[Row]>
  init(_ rows: [Row]) { self.rows = Mutex(rows) }
  func next() async throws(SQLError) -> [Row]? {
    rows.withLock { rows in
      if rows.isEmpty { return nil }
      defer { rows = [] }
      return rows
    }
  }
}
