import CatalogChanges
import Coding
import KeyValueLayer
import Keys
import Operations
import Schema
import Synchronization
import Values

extension MemoryDataPlane {
  func begin(_ options: TransactionOptions) -> any Transaction {
    state.withLock { $0.begun.append(options) }
    return MemoryTransaction(on: self, options)
  }

  func keepLock(of read: TableRead, _ locking: RowLocking, options: TransactionOptions, deadline: Deadline?)
    async throws(SQLError) -> any KeptLock
  {
    state.withLock { $0.begun.append(options) }
    let transaction = MemoryTransaction(on: self, options)
    do throws(SQLError) {
      transaction.beginStatement(reading: nil)
      _ = try await transaction.read(read, seeing: .snapshot, locking: locking, deadline: deadline)
      return transaction
    } catch {
      await transaction.rollback()
      throw error
    }
  }

  /// As a leader, it takes a statement from which nothing follows.
  func ship(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult? {
    guard case .change(let mutation) = write.step, write.keySource == nil, write.program == nil, !mutation.needsCatalog
    else { return nil }
    note("plain mutate")
    try failIfAsked(.mutate)
    return try await self.write(mutation, deadline: deadline)
  }

  /// Fails with 40001 if a test asked for it.
  func failIfAsked(_ call: Call) throws(SQLError) {
    let fails = state.withLock { state in
      guard let count = state.failures[call], count > 0 else { return false }
      state.failures[call] = count - 1
      return true
    }
    if fails { throw SQLError(.serializationFailure, "could not serialize access: the test says so") }
  }

  /// Lets the next calls of a kind fail.
  func fail(_ call: Call, times: Int = 1) { state.withLock { $0.failures[call] = times } }
}

/// A transaction in the plainest way: a copy of all rows at its beginning (in `READ COMMITTED`, at that of each
/// statement, with its own writes done again), and at the commit its writes are done to the real rows.
final class MemoryTransaction: Transaction {
  private struct State {
    var rows: [StorageID: [[UInt8]: Row]]
    /// Rows as they are after its writes; nil for those that it deleted.
    var writes: [StorageID: [[UInt8]: Row?]] = [:]
    /// Rows that it wrote, as they were committed when it did.
    var originals: [StorageID: [[UInt8]: Row?]] = [:]
    var marks: [(rows: [StorageID: [[UInt8]: Row]], writes: [StorageID: [[UInt8]: Row?]], plane: Stored)] = []
    /// What was stored before its first change of the catalog: nobody else looks meanwhile.
    var before: Stored?
    var left: [StorageID: LeftRows] = [:]
    var isOver = false
    var undone: [Range<Int>] = []
    /// How many marks there were at the last write to each relation.
    var lastWrites: [TableID: Int] = [:]
    var lockTimeoutMilliseconds: UInt64 = 0
  }

  private struct Stored {
    var catalog: CatalogSnapshot
    var rows: [StorageID: [[UInt8]: Row]]
  }

  let id: TransactionID
  let options: TransactionOptions
  let plane: MemoryDataPlane
  private let state: Mutex<State>

  init(on plane: MemoryDataPlane, _ options: TransactionOptions) {
    self.plane = plane
    self.options = options
    id = TransactionID(start: HybridTime(rawValue: 1), client: 1, gateway: NodeID(1))
    state = Mutex(
      State(rows: plane.state.withLock { $0.rows }, lockTimeoutMilliseconds: options.lockTimeoutMilliseconds))
    // Mark 0 is a transaction's beginning.
    _ = mark()
  }

  var catalog: CatalogSnapshot { plane.catalog }
  func hasOwnCatalog(by cause: CatalogDifference) -> Bool { state.withLock { $0.before != nil } }
  var knownSnapshotCatalog: CatalogSnapshot? { nil }
  func snapshotCatalog(for scope: ObjectHistory.Scope) -> CatalogSnapshot? { nil }

  var hasSnapshot: Bool { options.isolation > .readCommitted }

  func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult {
    plane.note("change")
    guard !state.withLock({ $0.isOver }) else { throw SQLError(.internalError, "the transaction is over") }
    let stored = stored
    look()
    state.withLock { if $0.before == nil { $0.before = stored } }
    let result = try await plane.change(change, deadline: deadline)
    let catalog = plane.catalog
    state.withLock { state in
      for old in stored.catalog.tables.values where old.isStored {
        for storage in old.storages where catalog.tables[old.id]?.holds(storage) != true {
          let rows = state.rows[old.storage]?.filter { StorageID(startOf: $0.key) == storage }
          state.left[storage] = LeftRows(relation: old, storage: storage, rows: rows ?? [:])
        }
      }
      // Its writes to a table that it has attached are among the rows of the partition.
      let current = Set(catalog.tables.values.map(\.storage))
      state.writes = state.writes.filter { current.contains($0.key) }
      state.originals = state.originals.filter { current.contains($0.key) }
      for table in catalog.tables.values {
        guard let old = stored.catalog.tables[table.id], old.storage == table.storage else { continue }
        let place = table.storage
        state.writes[place] = state.writes[place]?.filter { table.holds($0.key) }.mapValues {
          $0.map { table.row(from: $0, of: old) }
        }
        state.originals[place] = state.originals[place]?.filter { table.holds($0.key) }.mapValues {
          $0.map { table.row(from: $0, of: old) }
        }
      }
      guard case .transferStorage(let transfers) = change.unwrapped else { return }
      for transfer in transfers {
        guard let target = catalog.tables[transfer.target], let left = state.left[transfer.storage.id] else { continue }
        state.writes[target.storage, default: [:]].merge(left.rows(in: target).mapValues { $0 }) { $1 }
        state.originals[target.storage] = state.originals[target.storage]?.filter { left.rows[$0.key] == nil }
      }
    }
    look()
    return result
  }

  private var stored: Stored { plane.state.withLock { Stored(catalog: $0.catalog, rows: $0.rows) } }

  private func restore(_ stored: Stored) {
    plane.state.withLock { state in
      state.catalog = stored.catalog
      state.rows = stored.rows
    }
  }

  func suspendStatement(holdingHistory: Bool) -> @Sendable () -> Void { {} }

  func beginStatement(reading scope: (@Sendable () -> [KeyRange])?) {
    plane.note("statement")
    if options.isolation == .readCommitted { look() }
  }

  /// From here on it sees what is stored now.
  private func look() {
    let newest = plane.state.withLock { $0.rows }
    state.withLock { state in
      state.rows = newest
      for (place, rows) in state.writes {
        for (key, row) in rows { state.rows[place, default: [:]][key] = row }
      }
    }
  }

  /// The copy of the rows is its snapshot.
  func takeSnapshot(for use: SnapshotUse) throws(SQLError) -> TakenSnapshot {
    if case .export = use { throw SQLError(.featureNotSupported, "this snapshot cannot be exported") }
    return TakenSnapshot(at: .max)
  }

  func confirm(_ assumption: TransactionAssumption, deadline: Deadline?) -> Bool {
    if case .snapshot = assumption { !hasSnapshot } else { true }
  }

  func setLockTimeout(milliseconds: UInt64) {
    let isNew = state.withLock { state in
      defer { state.lockTimeoutMilliseconds = milliseconds }
      return state.lockTimeoutMilliseconds != milliseconds
    }
    if isNew { plane.note("lock timeout \(milliseconds)") }
  }

  /// A plane of its own over this transaction's rows.
  var view: MemoryDataPlane { view(at: nil) }

  private func view(at mark: SavepointMark?) -> MemoryDataPlane {
    let view = MemoryDataPlane()
    let catalog = plane.catalog
    let rows = state.withLock { state in mark.map { state.marks[Int($0.sequence)].rows } ?? state.rows }
    view.state.withLock { state in
      state.catalog = catalog
      state.rows = rows
    }
    return view
  }

  func read(
    _ read: TableRead, seeing versions: ReadVersions, locking: RowLocking?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    switch versions {
    case .snapshot: break
    case .current: beginStatement(reading: nil)
    case .newest: return try await readNewest(read, locking: locking, deadline: deadline)
    }
    plane.note(locking.map { "read locking \($0.strength) \($0.policy)" } ?? "read")
    try plane.failIfAsked(.read)
    var read = read
    let others = plane.state.withLock { $0.lockedElsewhere }
    if let order = locking?.order, !order.isEmpty, case .rows(_, let limit?) = read.pipeline.output {
      // A leader tries the keys in this order until it has enough rows.
      var (tried, found): ([[UInt8]], Int) = ([], 0)
      for key in order where found < limit {
        tried.append(key)
        read.selection = .points([key])
        if !others.contains(key), try await view.read(read, deadline: deadline).next() != nil { found += 1 }
      }
      read.selection = .points(tried)
    }
    if let locking { plane.state.withLock { [read] in $0.locks.append((read.selection, locking)) } }
    if let locking, !others.isEmpty, case .points(let keys) = read.selection {
      if locking.policy == .noWait, keys.contains(where: others.contains) {
        throw SQLError(.lockNotAvailable, "could not obtain lock on row")
      }
      if locking.policy == .skipLocked { read.selection = .points(keys.filter { !others.contains($0) }) }
    }
    if let mark = locking?.tellsVersionsSince { return try await rowsWithVersions(read, of: view, since: mark) }
    return try await view(at: locking == nil ? read.ownWritesThrough : nil).read(read, deadline: deadline)
  }

  /// It takes a row for its own write where the values differ from those at the mark.
  private func rowsWithVersions(_ read: TableRead, of view: MemoryDataPlane, since mark: SavepointMark)
    async throws(SQLError) -> any RowBatches
  {
    let table = try plane.table(read.table)
    let (then, now) = state.withLock { ($0.marks[Int(mark.sequence)].writes[table.storage], $0.writes[table.storage]) }
    var rows = try await view.read(read, deadline: nil).all()
    for (place, row) in rows.enumerated() {
      let key = try table.documentKey(for: row)
      let isOwn = then?[key]?.map(Self.bytes) != now?[key]?.map(Self.bytes)
      rows[place].append(.int2((isOwn ? RowVersion.own : .seen).rawValue))
    }
    return MemoryDataPlane.ListedBatches([rows])
  }

  func ingest(_ mutation: TableMutation, deadline: Deadline?) -> MutationResult? { nil }
  func ship(_ write: LeaderWrite, deadline: Deadline?) -> MutationResult? { nil }
  func ship(_ statement: HomeStatement) -> HomeOutcome { .missed }

  func ship(_ part: QueryPart, reading relations: [RelationUse], atLeaderOf tablet: TabletID, deadline: Deadline?)
    -> PartAnswer?
  { nil }

  func write(
    _ mutation: TableMutation, early: EarlyChanges?, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult {
    plane.note("mutate")
    let result = try await apply(mutation, deadline: deadline)
    // Behind the writes, so that what undoes the statement has something to undo.
    try plane.failIfAsked(.mutate)
    return result
  }

  func write(inOrder mutations: [TableMutation], deadline: Deadline?) async throws(SQLError) {
    plane.note("mutate")
    for mutation in mutations { _ = try await apply(mutation, deadline: deadline) }
    try plane.failIfAsked(.mutate)
  }

  func hasWritten(to relation: TableID, since mark: SavepointMark) -> Bool {
    state.withLock { $0.lastWrites[relation] ?? 0 > mark.sequence }
  }

  func hasUndone(before mark: SavepointMark) -> Bool {
    state.withLock { $0.undone.contains { $0.contains(Int(mark.sequence)) } }
  }

  private func apply(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult {
    state.withLock { $0.lastWrites[mutation.table] = $0.marks.count }
    let view = self.view
    var reported = mutation
    reported.wantsChanges = true
    var result = try await view.write(reported, deadline: deadline)
    let after = view.state.withLock { $0.rows }
    let table = try plane.table(mutation.table)
    let committed = plane.state.withLock { $0.rows }
    let place = table.storage
    let keys = try result.changes.compactMap { $0.old ?? $0.new }.map { row throws(SQLError) in
      try table.documentKey(for: row)
    }
    if !mutation.wantsChanges { result.changes = [] }
    state.withLock { state in
      let (old, new) = (state.rows[place] ?? [:], after[place] ?? [:])
      for key in keys where old[key].map(Self.bytes) != new[key].map(Self.bytes) {
        state.writes[place, default: [:]][key] = .some(new[key])
        if state.originals[place]?[key] == nil {
          state.originals[place, default: [:]][key] = .some(committed[place]?[key])
        }
      }
      state.rows = after
    }
    return result
  }

  func lock(_ lock: KeyLock, deadline: Deadline?) async throws(SQLError) -> [LockedRow] {
    try await lock.rows(
      in: read(lock.read, seeing: lock.isNewest ? .newest() : .snapshot, locking: lock.locking, deadline: deadline))
  }

  /// No tablet takes the locks of proxies.
  func lock(_ lock: RowlessLock, deadline: Deadline?) -> Bool { if case .table = lock { true } else { false } }

  private func readNewest(
    _ read: TableRead, locking: RowLocking?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches {
    let newest = MemoryTransaction(on: plane, TransactionOptions())
    let writes = state.withLock { $0.writes }
    newest.state.withLock { state in
      state.writes = writes
      for (place, rows) in writes { for (key, row) in rows { state.rows[place, default: [:]][key] = row } }
    }
    if let mark = locking?.tellsVersionsSince { return try await rowsWithVersions(read, of: newest.view, since: mark) }
    return try await newest.view.read(read, deadline: deadline)
  }

  func lock(_ reads: [TableRead], probing probe: KeyProbe, deadline: Deadline?) async throws(SQLError) -> [[Row]] {
    var found = [[Row]](repeating: [], count: reads.count)
    for (place, read) in reads.enumerated() {
      let batches = try await readNewest(read, locking: probe.locking, deadline: deadline)
      while let rows = try await batches.next() { found[place] += rows }
    }
    return found
  }

  private static func bytes(_ row: Row) -> [UInt8] {
    var writer = ByteWriter()
    for value in row { writer.write(value) }
    return writer.bytes
  }

  func mark() -> SavepointMark {
    let stored = stored
    return state.withLock { state in
      state.marks.append((state.rows, state.writes, stored))
      return SavepointMark(sequence: UInt32(state.marks.count - 1))
    }
  }

  func rollback(to mark: SavepointMark) async throws(SQLError) {
    plane.note("rollback to")
    try plane.failIfAsked(.rollbackTo)
    let (kept, changesSchema) = state.withLock { state in
      let kept = state.marks[Int(mark.sequence)]
      (state.rows, state.writes) = (kept.rows, kept.writes)
      state.undone.append(Int(mark.sequence) + 1..<state.marks.count)
      return (kept.plane, state.before != nil)
    }
    if changesSchema { restore(kept) }
  }

  func commit(deadline: Deadline?) async throws(SQLError) {
    plane.note("commit")
    try plane.failIfAsked(.commit)
    let (writes, originals) = state.withLock { state in
      precondition(!state.isOver, "a transaction ends once")
      state.isOver = true
      return (state.writes, state.originals)
    }
    let isFirst = plane.state.withLock { state in
      // Of relations that were dropped or emptied since nothing is left.
      let current = Set(state.catalog.tables.values.map(\.storage))
      for (place, rows) in originals where current.contains(place) {
        for (key, row) in rows where row.map(Self.bytes) != state.rows[place]?[key].map(Self.bytes) { return false }
      }
      for (place, rows) in writes where current.contains(place) {
        for (key, row) in rows { state.rows[place, default: [:]][key] = row }
      }
      return true
    }
    guard isFirst else { throw SQLError(.serializationFailure, "another transaction was first") }
  }

  func rollback() async {
    plane.note("rollback")
    let before = state.withLock { state in
      state.isOver = true
      return state.before
    }
    if let before { restore(before) }
  }
}

extension MemoryTransaction: KeptLock {
  var isLost: Bool { false }
  func release() async { await rollback() }
}
