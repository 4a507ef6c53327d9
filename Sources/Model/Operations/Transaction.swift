import CatalogChanges
import Keys
import Schema
import Values

package struct TransactionOptions: Hashable, Sendable {
  package var isolation: IsolationLevel
  package var isReadOnly: Bool
  /// How long one request waits for a row lock, in milliseconds (`lock_timeout`); 0 is no limit. A transaction may
  /// change it later (`setLockTimeout`).
  package var lockTimeoutMilliseconds: UInt64
  /// Reads see the database as of this time (`AS OF SYSTEM TIME`); read-only transactions only.
  package var readTime: HybridTime?
  /// The snapshot of a transaction that has imported one, and may write.
  package var snapshot: HybridTime?
  /// The time that the client has named for its reads. It gets no rows that it could not have read then.
  package var chosenTime: HybridTime? { readTime ?? snapshot }
  /// The session that runs it, for those who ask who waits for whom; nil where it is no client's.
  package var processID: Int32?
  /// Whether it may only touch tablets whose voters are all in its coordinator's region (`apus.home_region_only`).
  package var isHomeRegionOnly = false

  package init(
    isolation: IsolationLevel = .readCommitted, isReadOnly: Bool = false, lockTimeoutMilliseconds: UInt64 = 0,
    readTime: HybridTime? = nil, processID: Int32? = nil
  ) {
    self.isolation = isolation
    self.isReadOnly = isReadOnly
    self.lockTimeoutMilliseconds = lockTimeoutMilliseconds
    self.readTime = readTime
    self.processID = processID
  }
}

/// A foreign key or a UNIQUE constraint, by its table and its name.
package struct DeferrableConstraint: Hashable, Sendable {
  package var table: TableID
  package var name: String
  package init(table: TableID, name: String) {
    self.table = table
    self.name = name
  }
}

/// One transaction, from a gateway's point of view. Calls come one after the other; only calls of `mutateAlone` that belong to
/// one SQL statement may overlap.
///
/// After an error of `read`, `mutateAlone` or the rows of a read, the transaction can only go back to a mark taken before that
/// statement, or be rolled back: the failed statement may have locked rows and written some.
/// Errors: 40001 where another transaction won, 40P01 for the victim of a deadlock, 55P03 for locks that were not to be
/// waited for or not for so long, 57014 when cancelled; after 40001 and 40P01 only `rollback()` helps.
package protocol Transaction: AnyObject, Sendable {
  var id: TransactionID { get }
  var options: TransactionOptions { get }

  /// The newest catalog that this node knows, with the transaction's own changes; never waits.
  var catalog: CatalogSnapshot { get }

  /// Whether it has changed the catalog, or tried to.
  var changesSchema: Bool { get }

  /// Whether `catalog` may have what others do not see: own changes, or relations that were dropped after its snapshot.
  var seesOwnCatalog: Bool { get }

  /// The definitions at the time of the transaction's one snapshot, for the system catalogs. No plan may be made with them.
  /// - Returns: nil where it has no such snapshot, or has changed definitions itself.
  /// - Throws: 40001 or 72000 where this node does not have those of the scope, which is empty for the database of the transaction.
  func snapshotCatalog(for scope: ObjectHistory.Scope) async throws(SQLError) -> CatalogSnapshot?

  /// The same without a wait. It may also be nil where no definition is known to have changed since.
  var knownSnapshotCatalog: CatalogSnapshot? { get }

  /// Whether its reads are as of a time that is fixed already, also those of later statements.
  var hasSnapshot: Bool { get }

  /// Whether a table may have rows that are newer than the snapshot: not where the transaction kept others from writing to it
  /// before its snapshot was taken.
  func mayMissRows(of table: TableID) -> Bool

  /// Whether no other transaction has written to a table since the snapshot. If one has, no later plan reads the table's indexes,
  /// since one that is built now has the entries of the newest rows.
  /// - Precondition: the transaction keeps others from writing to the table.
  func confirmSnapshot(of table: TableID, deadline: Deadline?) async throws(SQLError) -> Bool

  /// Opens a read of the rows as they are committed now, with the transaction's own writes. It takes no locks.
  func readCurrent(_ read: TableRead, deadline: Deadline?) async throws(SQLError) -> any RowBatches

  /// Changes the catalog when the transaction commits; until then for the transaction alone. Others go on reading what it
  /// changes, and wait with writing to it.
  func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult

  /// A statement begins: in `READ COMMITTED` it gets a new snapshot.
  func beginStatement()

  /// The same for a statement whose snapshot has to be right for these keys only.
  /// - Parameter scope: called when the statement needs a snapshot.
  func beginStatement(reading scope: @escaping @Sendable () -> [KeyRange])

  /// Other statements are about to run inside the current one.
  /// - Returns: what gives the current statement its snapshot back.
  func suspendStatement() -> @Sendable () -> Void

  /// Above `READ COMMITTED`: all reads are as of now, or as of when it was called first.
  func fixSnapshot() async throws(SQLError)

  /// The statement will read more than once: all its reads are as of one time from now on.
  func takeSnapshot() async throws(SQLError)

  /// Takes the snapshot without asking other regions, if there is none yet and its keys lie in this one.
  /// - Returns: whether it has.
  func takeRegionalSnapshot(_ reach: @Sendable () -> SnapshotReach) async throws(SQLError) -> Bool

  /// The time of the snapshot, at which other transactions can read, too.
  func exportSnapshot() async throws(SQLError) -> HybridTime

  /// How long each request waits for a row lock from now on, in milliseconds; 0 is no limit.
  func setLockTimeout(milliseconds: UInt64)

  /// Opens a read. It sees the transaction's own writes. With `locking` the rows are locked before they are handed out,
  /// in their newest version (`READ COMMITTED`), and are those for which the filter still holds.
  func read(
    _ read: TableRead, locking: RowLocking?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches

  /// As `DataPlane.run`, for a query that is the whole statement. It sees the transaction's writes.
  func run(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome

  /// Has a tablet's leader run a part of a query at the statement's snapshot.
  /// - Returns: nil where the caller has to run it.
  func run(_ part: QueryPart, reading relations: [RelationUse], atLeaderOf tablet: TabletID, deadline: Deadline?) async
    -> PartAnswer?

  /// Has another node run a statement in this transaction.
  func run(_ statement: HomeStatement) async throws(SQLError) -> HomeOutcome

  /// Carries a statement out in one call of its tablet's leader.
  /// - Returns: nil, with nothing done, where it takes several steps.
  func run(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult?

  /// A mutation of one relation's rows, in any number of tablets. Neither indexes nor foreign keys follow it.
  /// - Parameter early: the changes that it gets are not in the result.
  func mutateAlone(
    _ mutation: TableMutation, early: EarlyChanges?, deadline: Deadline?
  ) async throws(SQLError) -> MutationResult

  /// Several such mutations, in one request where their relations lie in one tablet.
  func mutateAlone(inOrder mutations: [TableMutation], deadline: Deadline?) async throws(SQLError)

  /// Whether it may have written to a relation after a mark.
  func hasWritten(to relation: TableID, since mark: SavepointMark) -> Bool

  /// Whether the last write before a mark was rolled back.
  func hasUndone(before mark: SavepointMark) -> Bool

  /// Locks the keys that have a row, until the transaction ends.
  /// - Returns: these rows, in any order.
  func lock(_ lock: KeyLock, deadline: Deadline?) async throws(SQLError) -> [LockedRow]

  /// Locks and yields the rows as they are committed now, whatever the snapshot is.
  func readNewest(
    _ read: TableRead, locking: RowLocking, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches

  /// The same without locks, and so as of one time.
  /// - Parameter time: from `newestTime`, where several reads have to agree.
  func readNewest(_ read: TableRead, at time: HybridTime?, deadline: Deadline?) async throws(SQLError) -> any RowBatches

  /// Waits for the locks, and holds them until the transaction ends.
  /// - Returns: false where no tablet has taken them.
  func take(_ locks: ProxyLocks, deadline: Deadline?) async throws(SQLError) -> Bool

  /// The rows of each of some reads of single keys, from all their tablets at the same time. The relations belong to one table.
  /// - Throws: 40001 where a brief probe of a serializable transaction finds a row, and its reads of that table are out of date.
  func probe(_ reads: [TableRead], _ probe: KeyProbe, deadline: Deadline?) async throws(SQLError) -> [[Row]]

  /// A time at which these keys have all that is committed now.
  func newestTime(of keys: [KeyRange]) async throws(SQLError) -> HybridTime

  /// Inserts rows into a table that the transaction has made or emptied, and that nobody else can see: they take no memory
  /// until the commit, however many they are. The transaction cannot go back to a mark before them any more.
  /// - Returns: nil, and nothing was done, where that is not so.
  func load(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult?

  /// Where `rollback(to:)` can go back to: before everything that comes after this call.
  func mark() -> SavepointMark
  /// Undoes the writes and the changes of the catalog since the mark.
  func rollback(to mark: SavepointMark) async throws(SQLError)

  /// From here on it only keeps its locks, until it is rolled back or this node is gone: also where other nodes are lost.
  func keepLocks(deadline: Deadline?) async throws(SQLError)
  /// Whether locks that it was to keep are gone, as this node was cut off from the others for too long.
  var hasLostLocks: Bool { get }

  /// - Throws: 40001 where it could not commit: nothing was written. 40003 where it may have.
  func commit(deadline: Deadline?) async throws(SQLError)
  /// Undoes everything and lets go of all locks. Never waits long, and never fails.
  func rollback() async

  /// Keeps the history of the statement's snapshot for as long as the result lives, also under later statements.
  func holdSnapshot() -> (any AnyObject & Sendable)?

  /// Waits for a change of a table as a lock of its rows does, and keeps later changes waiting. It locks no row.
  /// - Throws: 40001 where the table has another version by then.
  func willLock(_ table: TableDescriptor, deadline: Deadline?) async throws(SQLError)

  /// - Throws: 40001 where one of its tablets has lost its locks, while another one has gone on answering.
  func confirmLocks() async throws(SQLError)
}

extension Transaction {
  package func snapshotCatalog() async throws(SQLError) -> CatalogSnapshot? { try await snapshotCatalog(for: []) }
  package var seesOwnCatalog: Bool { changesSchema }
  package func take(_ locks: ProxyLocks, deadline: Deadline?) async throws(SQLError) -> Bool { false }
  package func suspendStatement() -> @Sendable () -> Void { {} }
  package func holdSnapshot() -> (any AnyObject & Sendable)? { nil }
  package func willLock(_ table: TableDescriptor, deadline: Deadline?) async throws(SQLError) {}
  package func confirmLocks() async throws(SQLError) {}
  package func mayMissRows(of table: TableID) -> Bool { hasSnapshot }
  package func confirmSnapshot(of table: TableID, deadline: Deadline?) async throws(SQLError) -> Bool {
    !mayMissRows(of: table)
  }
  package func readCurrent(_ read: TableRead, deadline: Deadline?) async throws(SQLError) -> any RowBatches {
    beginStatement()
    return try await self.read(read, locking: nil, deadline: deadline)
  }
  package func takeRegionalSnapshot(_ reach: @Sendable () -> SnapshotReach) async throws(SQLError) -> Bool { false }
  package func exportSnapshot() async throws(SQLError) -> HybridTime {
    throw SQLError(.featureNotSupported, "this snapshot cannot be exported")
  }
  package func beginStatement(reading scope: @escaping @Sendable () -> [KeyRange]) { beginStatement() }
  package func run(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome { .declined }
  package func run(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult? { nil }
  package func run(
    _ part: QueryPart, reading relations: [RelationUse], atLeaderOf tablet: TabletID, deadline: Deadline?
  )
    async -> PartAnswer?
  { nil }
  package func run(_ statement: HomeStatement) async throws(SQLError) -> HomeOutcome { .missed }

  package func mutateAlone(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult {
    try await mutateAlone(mutation, early: nil, deadline: deadline)
  }
}

extension Transaction {
  /// None of its snapshots is earlier.
  package var earliestRead: HybridTime { options.chosenTime ?? id.start }
}
