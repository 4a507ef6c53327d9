import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// One transaction, run by this node's gateway: what it reads at which time, which tablets it has touched, and how it
/// ends.
///
/// Its writes and locks are in the memory of the tablets' leaders until it commits. Each call is a statement with a
/// number of its own, so that it can be undone alone.
package final class GatewayTransaction: Transaction {
  /// Each part keeps its own invariants. One lock covers all, so a statement changes them together.
  struct State {
    private(set) var isActive = true
    var participants = Participants()
    var statements = StatementSequence()
    var snapshot: SnapshotState
    var reads = SerializableReads()
    var relations = RelationUses()
    var schema = OwnSchema()
    var lockTimeoutMilliseconds: UInt64
    /// The time of its last read, for checkers.
    var lastRead: HybridTime?
    /// Since when a table that it has written to has a newer version; monotonic nanoseconds.
    var olderSince: UInt64?
    var queue = QueuePlace()
    /// Whether indexes are following a part of a large statement (`EarlyChanges`).
    var handsChanges = false
    /// Tables for which it sorts rows, or has done so.
    var loading: Set<TableID> = []
    /// Whether its locks hold without it (`keepLocks`), and whether they are gone all the same.
    var keepsLocks = false
    var hasLostLocks = false

    mutating func end() { isActive = false }

    /// A statement locks or writes rows of a relation in a tablet, or may do so.
    mutating func note(using relation: TableID, writes: Bool, in tablet: TabletDescriptor, by statement: UInt32) {
      participants.touch(relation, writes: writes, in: tablet)
      relations.note(using: relation, writes: writes, by: statement)
    }
  }

  package let id: TransactionID
  package let options: TransactionOptions
  /// Whether no snapshot limits what it sees of the catalog.
  let followsNewestCatalog: Bool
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
    followsNewestCatalog = options.isolation == .readCommitted && options.chosenTime == nil
    self.gateway = gateway
    started = gateway.router.now
    firstCatalogVersion = options.isolation > .readCommitted && options.snapshot == nil ? gateway.catalog.version : 0
    if let imported = options.snapshot { gateway.clock.raise(to: imported) }
    state = Mutex(
      State(snapshot: SnapshotState(at: options.snapshot), lockTimeoutMilliseconds: options.lockTimeoutMilliseconds))
  }

  var router: Router { gateway.router }

  /// Names the requests of its statements.
  var ids: RequestIDSource { borrowing?.ids ?? router.ids }

  package func setLockTimeout(milliseconds: UInt64) { state.withLock { $0.lockTimeoutMilliseconds = milliseconds } }

  package func mark() -> SavepointMark { SavepointMark(sequence: state.withLock { $0.statements.last }) }

  func requireActive() throws(SQLError) {
    guard state.withLock({ $0.isActive }) else { throw SQLError(.internalError, "the transaction is over") }
    try borrowing?.requireNumbers(after: mark().sequence)
  }

  // MARK: Reads

  /// - Parameter time: for a read without locks, in the place of the snapshot's.
  func request(
    _ read: TableRead, locking: RowLocking?, at time: HybridTime?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    try requireActive()
    if locking != nil { try await gateway.awaitWritable(read.table, for: self, deadline: deadline) }
    var read = continued(read, locks: locking != nil)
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
    let isOwn = catalog.pending[relation.id]?.owner == id
    let replaced = isOwn ? gateway.catalog.tables[relation.id] : nil
    state.withLock { $0.reads.add(shares, of: relation, replacing: replaced, in: catalog) }
  }

  /// The transaction's name and epoch for reads of a tablet in which it has something.
  func reference(in tablet: TabletID) -> TransactionReference? {
    state.withLock { $0.participants.epoch(in: tablet) }.map { TransactionReference(id: id, epoch: $0) }
  }

  func requestNewest(_ read: TableRead, _ locking: RowLocking, deadline: Deadline?) async throws(SQLError)
    -> any RowBatches
  {
    let table = try await newestTable(of: read, deadline: deadline)
    let shares = TabletShares(of: table, in: catalog).shares(of: read.selection)
    return try await lock(read, locking, table, shares, isNewest: true, deadline: deadline)
  }

  func requestNewest(_ read: TableRead, at time: HybridTime?, deadline: Deadline?) async throws(SQLError)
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
    let answers = try await TabletStatement.run(
      shares.map { share in
        var part = read
        part.selection = share.selection
        return (share.tablet, .lock(part, locking))
      }, of: table, in: self, searches: true, isNewest: isNewest, deadline: deadline)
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
    state.withLock { $0.statements.isUndone(mark.sequence) }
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
    state.withLock { $0.relations.note(writing: table, by: $0.statements.last + 1) }
    let shares = TabletShares(of: table, in: catalog)
    switch mutation.mutation {
    case .insert(let rows, _) where rows.count > Self.insertedRowsMax:
      var result = MutationResult.none
      for start in stride(from: 0, to: rows.count, by: Self.insertedRowsMax) {
        let part = mutation.part(Array(start..<min(start + Self.insertedRowsMax, rows.count)))
        result.add(try await write(part, deadline: deadline))
      }
      return result
    case .insert(let rows, _):
      let cut = try InsertShares(rows, of: table, shares: shares)
      let answers = try await TabletStatement.run(
        cut.shares.map { ($0.tablet, .rows(mutation.part($0.positions))) }, of: table, in: self, searches: false,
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
    let answers = try await TabletStatement.run(
      shares.map { share in
        var part = mutation
        part.mutation = make(share.selection)
        return (share.tablet, .rows(part))
      }, of: table, in: self, searches: searches || mutation.hasFoundKeys, early: early, deadline: deadline)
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
  var readyRows: [Row]? { rows.withLock { $0 } }
  func next() async throws(SQLError) -> [Row]? {
    rows.withLock { rows in
      if rows.isEmpty { return nil }
      defer { rows = [] }
      return rows
    }
  }
}
