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

/// One transaction, from a gateway's point of view. Calls come one after the other; only calls of `write` that belong to
/// one SQL statement may overlap.
///
/// Five verbs touch rows: `read`, `lock`, `write`, `ingest` and `ship`.
///
/// After an error of one of them or of the rows of a read, the transaction can only go back to a mark taken before that
/// statement, or be rolled back: the failed statement may have locked rows and written some.
/// Errors: 40001 where another transaction won, 40P01 for the victim of a deadlock, 55P03 for locks that were not to be
/// waited for or not for so long, 57014 when cancelled; after 40001 and 40P01 only `rollback()` helps.
package protocol Transaction: AnyObject, Sendable {
  var id: TransactionID { get }
  var options: TransactionOptions { get }

  /// The newest catalog that this node knows, with the transaction's own changes; never waits.
  var catalog: CatalogSnapshot { get }

  /// Whether `catalog` may have what other transactions do not see.
  func hasOwnCatalog(by cause: CatalogDifference) -> Bool

  /// The definitions at the time of the transaction's one snapshot, for the system catalogs. No plan may be made with them.
  /// - Returns: nil where it has no such snapshot, or has changed definitions itself.
  /// - Throws: 40001 or 72000 where this node does not have those of the scope, which is empty for the database of the transaction.
  func snapshotCatalog(for scope: ObjectHistory.Scope) async throws(SQLError) -> CatalogSnapshot?

  /// The same without a wait. It may also be nil where no definition is known to have changed since.
  var knownSnapshotCatalog: CatalogSnapshot? { get }

  /// Changes the catalog when the transaction commits; until then for the transaction alone. Others go on reading what it
  /// changes, and wait with writing to it.
  func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult

  // MARK: Statements and snapshots

  /// A statement begins: in `READ COMMITTED` it gets a new snapshot.
  /// - Parameter scope: the only keys that the snapshot has to be right for, or nil for all. It is called when the statement needs one.
  func beginStatement(reading scope: (@Sendable () -> [KeyRange])?)

  /// Other statements are about to run inside the current one.
  /// - Parameter holdingHistory: whether the history of its snapshot stays for as long as the result lives.
  /// - Returns: what gives the current statement its snapshot back.
  func suspendStatement(holdingHistory: Bool) -> @Sendable () -> Void

  /// Whether its reads are as of a time that is fixed already, also those of later statements.
  var hasSnapshot: Bool { get }

  @discardableResult
  func takeSnapshot(for use: SnapshotUse) async throws(SQLError) -> TakenSnapshot

  /// How long each request waits for a row lock from now on, in milliseconds; 0 is no limit.
  func setLockTimeout(milliseconds: UInt64)

  /// - Returns: whether the assumption holds.
  @discardableResult
  func confirm(_ assumption: TransactionAssumption, deadline: Deadline?) async throws(SQLError) -> Bool

  // MARK: Rows

  /// Opens a read. It sees the transaction's own writes. With `locking` the rows are locked before they are handed out,
  /// in their newest version (`READ COMMITTED`), and are those for which the filter still holds.
  func read(
    _ read: TableRead, seeing versions: ReadVersions, locking: RowLocking?, deadline: Deadline?
  ) async throws(SQLError) -> any RowBatches

  /// Locks the keys that have a row, until the transaction ends.
  /// - Returns: these rows, in any order.
  func lock(_ lock: KeyLock, deadline: Deadline?) async throws(SQLError) -> [LockedRow]

  /// The rows of each of some reads of single keys, from all their tablets at the same time. The relations belong to one table.
  /// - Throws: 40001 where a brief probe of a serializable transaction finds a row, and its reads of that table are out of date.
  func lock(_ reads: [TableRead], probing probe: KeyProbe, deadline: Deadline?) async throws(SQLError) -> [[Row]]

  /// Waits for a lock, and holds it until the transaction ends.
  /// - Returns: false where no tablet has taken it.
  @discardableResult
  func lock(_ lock: RowlessLock, deadline: Deadline?) async throws(SQLError) -> Bool

  /// A mutation of one relation's rows, in any number of tablets. Neither indexes nor foreign keys follow it.
  /// - Parameter early: the changes that it gets are not in the result.
  func write(_ mutation: TableMutation, early: EarlyChanges?, deadline: Deadline?) async throws(SQLError)
    -> MutationResult

  /// Several such mutations, in one request where their relations lie in one tablet.
  func write(inOrder mutations: [TableMutation], deadline: Deadline?) async throws(SQLError)

  /// Inserts rows into a table that the transaction has made or emptied, and that nobody else can see: they take no memory
  /// until the commit, however many they are. The transaction cannot go back to a mark before them any more.
  /// - Returns: nil, and nothing was done, where that is not so.
  func ingest(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult?

  /// As `DataPlane.ship`, for a query that is the whole statement. It sees the transaction's writes.
  func ship(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome

  /// Has a tablet's leader run a part of a query at the statement's snapshot.
  /// - Returns: nil where the caller has to run it.
  func ship(_ part: QueryPart, reading relations: [RelationUse], atLeaderOf tablet: TabletID, deadline: Deadline?) async
    -> PartAnswer?

  /// Has another node run a statement in this transaction.
  func ship(_ statement: HomeStatement) async throws(SQLError) -> HomeOutcome

  /// Has a tablet's leader execute a whole statement.
  /// - Returns: nil, with nothing done, where it takes several steps.
  func ship(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult?

  // MARK: Savepoints and the end

  /// Where `rollback(to:)` can go back to: before everything that comes after this call.
  func mark() -> SavepointMark

  /// Whether it may have written to a relation after a mark.
  func hasWritten(to relation: TableID, since mark: SavepointMark) -> Bool

  /// Whether the last write before a mark was rolled back.
  func hasUndone(before mark: SavepointMark) -> Bool

  /// Undoes the writes and the changes of the catalog since the mark.
  func rollback(to mark: SavepointMark) async throws(SQLError)

  /// - Throws: 40001 where it could not commit: nothing was written. 40003 where it may have.
  func commit(deadline: Deadline?) async throws(SQLError)

  /// Undoes everything and lets go of all locks. Never waits long, and never fails.
  func rollback() async
}

extension Transaction {
  package func write(_ mutation: TableMutation, deadline: Deadline?) async throws(SQLError) -> MutationResult {
    try await write(mutation, early: nil, deadline: deadline)
  }

  /// None of its snapshots is earlier.
  package var earliestRead: HybridTime { options.chosenTime ?? id.start }
}
