import Executor
import Expressions
import Keys
import Operations
import Plan
import Schema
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
    var name: String
    /// Nil while the transaction has asked nothing of the data plane; then it is the beginning of `data`.
    var mark: SavepointMark?
    /// Of `AdvisoryLocks`.
    var locksTaken: Int
    var tableLockCount: Int
    var settings: Settings
    /// Portals from this number on were made behind it.
    var portalNumber: UInt64
    var channels: ChannelChanges
    var droppedAtCommit: [TableID]
    /// Of the transaction, before this one.
    var savepointBytes: Int
    var deferred: DeferredEvents.Mark
    var statistics: OwnStatistics?
  }

  var phase = Phase.implicit
  /// What `now()` is: microseconds since 2000-01-01 UTC.
  let startTime: Int64
  /// By the monotonic clock, for `transaction_timeout`.
  let startNanoseconds: UInt64
  /// What a rollback brings back.
  let settingsBefore: Settings
  /// What `AND CHAIN` began it with. A failure goes back to these, not to the session's defaults.
  var chained: TransactionCharacteristics?
  /// Begun with the first statement that needs it.
  var data: (any Transaction)?
  /// `AS OF SYSTEM TIME`, as it was written.
  var readTime: String?
  /// The same time, where it is that of another transaction's snapshot. It may be later than this one's start.
  var importedSnapshot: HybridTime?
  /// Whether `data` reads as of a time that `apus.read_staleness` has chosen.
  var isStale = false
  /// A table is newer than that time.
  var wantsNewest = false
  /// Whether it is too late to choose an isolation level.
  var hasQueried = false
  /// Statements of `data` that succeeded.
  var statementCount = 0
  /// Temporary tables that it made `ON COMMIT DROP`.
  var droppedAtCommit: [TableID] = []
  /// Its attempts to write, and how many of them have found no row to change.
  var writes = (begun: 0, idle: 0)
  private var rowLockFlag: RowLockFlag?
  var mayHaveWritten: Bool { writes.begun > 0 }
  /// Whether a statement has asked for its id, or it had one at a rollback to a savepoint.
  var hasShownID = false
  /// Whether it has begun a definition, which may have found nothing to do.
  var hasDefined = false
  var lockedNames = LockedNames()
  /// The innermost last.
  var savepoints: [Savepoint] = []
  /// What savepoints take, with the settings that they keep.
  var savepointBytes = 0
  static let bytesPerSavepoint = 1_000
  var channels = ChannelChanges()
  /// Set from its commit on, if it has messages.
  var notificationTurn: (any NotificationTurn)?
  /// Made by the first statement that may defer an event, with the sink for the notices of their triggers.
  var deferred: (events: DeferredEvents, sink: any ResultSink)?
  /// Rows that it has written or deleted, for the tables' statistics.
  var rowsChanged: [TableID: RowChanges] = [:]
  var statistics: OwnStatistics?

  init(startTime: Int64, startNanoseconds: UInt64, settingsBefore: Settings) {
    self.startTime = startTime
    self.startNanoseconds = startNanoseconds
    self.settingsBefore = settingsBefore
  }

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
  func noteWrite(of count: Int, inWith: Int = 0, by plan: StatementPlan) {
    let onlyReads = if case .select(let query) = plan.body { query.innermostLocking == nil } else { false }
    guard count == 0 || onlyReads, inWith == 0 else { return }
    if !plan.parts.contains(where: \.mayLockUncountedRows) { noteWrite(of: 0) }
  }
}

extension StatementPlan.Body {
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
