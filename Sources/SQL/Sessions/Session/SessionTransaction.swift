import Executor
import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionRegistry
import SessionState
import Values

/// A transaction as its session knows it (PostgreSQL manual, 55.2.2.1 and 55.2.4).
///
/// ```
///          a statement                    BEGIN
/// nothing ------------> implicit -------------------> block <---- ROLLBACK TO ----+
///    ^                     |                           |  |                       |
///    |  end of the query,  |      COMMIT, ROLLBACK     |  +------ error -----> failed
///    |  Sync, error        |                           |                          |
///    +---------------------+---------------------------+------ COMMIT, ROLLBACK --+
/// ```
///
/// A single statement between transactions also has an implicit one, but needs nothing of the data plane for it: `data`
/// stays nil, and its read or write is a transaction of its own.
///
/// Lives on its session's loop. It is a class because statements ask it many small questions, and copying it costs more than
/// they do.
final class SessionTransaction {
  enum Phase {
    case implicit
    case block
    case failed
  }

  struct Savepoint {
    let name: String
    fileprivate(set) var session: SessionMark
    /// Nil while the transaction has asked nothing of the data plane; then it is the beginning of `data`.
    fileprivate(set) var mark: SavepointMark?
    fileprivate let channels: ChannelChanges.Mark
    fileprivate let droppedAtCommit: [TableID]
    /// Of the transaction, before this one.
    fileprivate let savepointBytes: Int
    fileprivate let deferred: DeferredEvents.Mark
    fileprivate let statistics: OwnStatistics?
  }

  /// What a savepoint restores outside of the transaction.
  struct SessionMark {
    /// Of `AdvisoryLocks`.
    var locksTaken: Int
    var tableLockCount: Int
    var settings: Settings
    /// Portals from this number on were made behind it.
    var portalNumber: UInt64
  }

  private(set) var phase = Phase.implicit
  /// What `now()` is: microseconds since 2000-01-01 UTC.
  let startTime: Int64
  /// By the monotonic clock, for `transaction_timeout`.
  let startNanoseconds: UInt64
  /// What a rollback brings back.
  let settingsBefore: Settings
  /// What `AND CHAIN` began it with. A failure goes back to these, not to the session's defaults.
  private(set) var chained: TransactionCharacteristics?
  /// Begun with the first statement that needs it.
  private(set) var data: (any Transaction)?
  /// `AS OF SYSTEM TIME`, as it was written.
  private(set) var readTime: String?
  /// The same time, where it is that of another transaction's snapshot. It may be later than this one's start.
  private(set) var importedSnapshot: HybridTime?
  /// Whether `data` reads as of a time that `apus.read_staleness` has chosen.
  private(set) var isStale = false
  /// A table is newer than that time, or a query has read the newest rows before there was `data`.
  private(set) var wantsNewest = false
  /// Whether it is too late to choose an isolation level.
  private(set) var hasQueried = false
  /// Statements of `data` that succeeded. Until there is one, `data` may begin anew.
  private(set) var statementCount = 0
  /// The innermost last.
  private(set) var savepoints: [Savepoint] = []
  /// What savepoints take, with the settings that they keep.
  private(set) var savepointBytes = 0
  static let bytesPerSavepoint = 1_000
  /// Its attempts to write, and how many of them have found no row to change.
  private var writes = (begun: 0, idle: 0)
  private var rowLockFlag: RowLockFlag?
  /// Whether a statement has asked for its id, or it had one at a rollback to a savepoint.
  private var hasShownID = false
  /// Whether it has begun a definition, which may have found nothing to do.
  private var hasDefined = false

  /// Set where a replay has failed. No savepoint is left to go back to.
  private(set) var loss: SQLError?

  // What its statements leave for its commit.

  /// Temporary tables that it made `ON COMMIT DROP`.
  var droppedAtCommit: [TableID] = []
  var lockedNames = LockedNames()
  var channels = ChannelChanges()
  /// Set from its commit on, if it has messages.
  var notificationTurn: (any NotificationTurn)?
  /// Made by the first statement that may defer an event, with the sink for the notices of their triggers.
  var deferred: (events: DeferredEvents, sink: any ResultSink)?
  /// Rows that it has written or deleted, for the tables' statistics.
  var rowsChanged: SmallDictionary<TableID, RowChanges> = [:]
  var statistics: OwnStatistics?
  /// Made by its first call of a function of large objects.
  var largeObjects: OpenLargeObjects?

  init(startTime: Int64, startNanoseconds: UInt64, settingsBefore: Settings) {
    self.startTime = startTime
    self.startNanoseconds = startNanoseconds
    self.settingsBefore = settingsBefore
  }

  /// The start of another one, for its replay.
  convenience init(again first: SessionTransaction) {
    self.init(
      startTime: first.startTime, startNanoseconds: first.startNanoseconds, settingsBefore: first.settingsBefore)
    if let chained = first.chained { openBlock(chaining: chained) }
  }

  // MARK: Phases

  /// `BEGIN`, also within a block.
  /// - Parameter characteristics: those that `AND CHAIN` passes on.
  func openBlock(chaining characteristics: TransactionCharacteristics? = nil) {
    precondition(phase != .failed, "BEGIN has revived a failed block")
    phase = .block
    chained = characteristics ?? chained
  }

  func fail() {
    precondition(phase == .block, "a transaction that is \(phase) waits for its ROLLBACK")
    phase = .failed
    largeObjects?.unwritten = nil
  }

  /// A commit has failed. That ends a block, so the error rolls all of it back.
  func failCommit() { phase = .implicit }

  func lose(with error: SQLError) {
    precondition(data == nil, "a lost transaction keeps \(String(describing: data?.id)) open")
    loss = error
  }

  /// Goes on with the transaction of another session. As the later statements of a block, its own neither commit that nor begin it anew.
  func join(_ other: any Transaction) {
    openBlock()
    begin(other, isStale: false)
    noteQuery()
    noteStatement()
  }

  // MARK: The data plane's transaction

  func begin(_ new: any Transaction, isStale: Bool) {
    precondition(data == nil, "a session would forget the transaction \(String(describing: data?.id))")
    data = new
    self.isStale = isStale
    statementCount = 0
    for index in savepoints.indices where savepoints[index].mark == nil { savepoints[index].mark = new.mark() }
  }

  /// The caller ends it, or knows that it has ended.
  @discardableResult
  func takeData() -> (any Transaction)? { data.take() }

  /// The caller rolls `data` back, and runs its only statement again.
  func beginAnew() {
    precondition(statementCount == 0 && savepoints.isEmpty, "a restart would undo an earlier statement")
    data = nil
    wantsNewest = isStale
  }

  func read(asOf text: String, imported time: HybridTime? = nil) {
    precondition(data == nil && !hasQueried, "a transaction gets its time after its first query")
    readTime = text
    importedSnapshot = time
  }

  // MARK: Statements

  func noteQuery() { hasQueried = true }

  /// No setting takes the transaction into the past behind such a query.
  func noteQueryOfNewestRows() { wantsNewest = true }

  func noteStatement() { statementCount += 1 }

  /// The later ones were undone, or were part of a statement that has yet to succeed.
  func forgetStatements(after count: Int) { statementCount = count }

  func noteAttemptToWrite() { writes.begun += 1 }

  func noteDefinition() { hasDefined = true }

  func noteShownID() { hasShownID = true }

  var hasDeferredEvents: Bool { deferred?.events.isEmpty == false }
  var hasUnwrittenBytes: Bool { largeObjects?.unwritten != nil }
  var mayHaveWritten: Bool { writes.begun > 0 }

  // MARK: Savepoints

  /// - Returns: its place among the savepoints.
  func addSavepoint(_ name: String, at session: SessionMark) -> Int {
    savepoints.append(
      Savepoint(
        name: name, session: session, mark: data?.mark(), channels: channels.mark, droppedAtCommit: droppedAtCommit,
        savepointBytes: savepointBytes, deferred: deferred?.events.mark ?? DeferredEvents.Mark(), statistics: statistics
      ))
    savepointBytes += Self.bytesPerSavepoint
    return savepoints.count - 1
  }

  /// After a replay: the session has kept the locks of the first run, so each savepoint releases the same ones as there.
  func takeLockCounts(ofSavepointsOf first: SessionTransaction, withTables: Bool) {
    for (index, former) in zip(savepoints.indices, first.savepoints) {
      savepoints[index].session.locksTaken = former.session.locksTaken
      if withTables { savepoints[index].session.tableLockCount = former.session.tableLockCount }
    }
  }

  /// A setting has a new value of this size. A savepoint keeps the one that was there before.
  func noteSetting(bytes: Int) { if !savepoints.isEmpty { savepointBytes += bytes } }

  func release(savepoint index: Int) {
    savepointBytes = savepoints[index].savepointBytes
    savepoints.removeSubrange(index...)
    largeObjects?.release(savepoint: index)
  }

  /// Comes after the rollback of `data`. The savepoint stays.
  func rollBack(toSavepoint index: Int) {
    let savepoint = savepoints[index]
    savepoints.removeSubrange((index + 1)...)
    savepointBytes = savepoint.savepointBytes + Self.bytesPerSavepoint
    if phase == .failed { phase = .block }
    channels.rollBack(to: savepoint.channels)
    statistics = savepoint.statistics
    droppedAtCommit = savepoint.droppedAtCommit
    deferred?.events.rollBack(to: savepoint.deferred)
    largeObjects?.rollBack(toSavepoint: index)
  }

  // MARK: Its id

  /// Whether PostgreSQL would have given it an id.
  var hasID: Bool {
    if hasShownID || writes.begun > writes.idle || rowLockFlag?.isSet == true { return true }
    guard hasDefined, let data else { return false }
    return data.catalog.pending.values.contains { $0.owner == data.id }
  }

  /// Before a rollback to a savepoint, which may undo all of its definitions.
  func keepID() { if hasDefined { hasShownID = hasID } }

  /// Has a statement report the rows that its queries lock.
  func watchLocks(of executor: inout Executor) {
    rowLockFlag = rowLockFlag ?? RowLockFlag()
    executor.rowLockFlag = rowLockFlag
  }

  /// Notes the end of a statement that has written or locked no other rows than it counts.
  func noteWrite(of count: Int) {
    if count == 0 { writes.idle += 1 }
  }

  /// Notes the end of a statement that changes or locks rows.
  /// - Parameter inWith: the rows that the changes of WITH have changed.
  func noteWrite(of count: Int, inWith: Int = 0, by plan: PhysicalStatement) {
    let onlyReads = if case .select(let query) = plan.body { query.bound.innermostLocking == nil } else { false }
    guard count == 0 || onlyReads, inWith == 0 else { return }
    if !plan.parts.contains(where: \.mayLockUncountedRows) { noteWrite(of: 0) }
  }
}

extension PhysicalStatement.Body {
  /// Whether a trigger, or the condition of `DO UPDATE`, may keep it from changing a row that it has locked.
  fileprivate var mayLockUncountedRows: Bool {
    if case .insert(let plan) = self {
      guard case .update(_, let filter) = plan.onConflict else { return false }
      if filter != nil { return true }
    }
    return changedTable?.triggers.contains { $0.timing == .before && $0.isForEachRow } ?? false
  }
}

/// Where a statement stands among those that came with it.
struct StatementPlace {
  /// It belongs to no transaction of several statements, as far as can be seen.
  var isAlone = true
  /// No other statement can follow in its implicit transaction, so it may commit at once.
  var isLast = true
  /// Whether a definition runs it as one of its steps.
  var isPart = false
  /// Such a step has a superuser's rights. The functions that it calls keep these, of the definition.
  var callerOfPart: FunctionContext?
}
