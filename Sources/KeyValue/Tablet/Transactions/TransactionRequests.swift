import Keys
import MVCC
import Operations
import Runtime
import Schema
import Values

/// What a request within a transaction says of it.
package struct TransactionContext: Hashable, Sendable {
  package var id: TransactionID
  package var isolation: IsolationLevel
  /// The snapshot; nil in `READ COMMITTED` where one tablet alone answers.
  package var readTime: HybridTime?
  /// The statement's number: it can be undone together with those behind it.
  package var statement: UInt32
  /// The oldest one that is under way, this one or one that overlaps with it.
  package var oldestRunning: UInt32
  /// The last one that counts in this tablet; 0 for none. What others before `oldestRunning` wrote was taken back, also
  /// where the tablet had not heard of it then.
  package var lastKept: UInt32
  /// What the tablet's leader answered first; nil on the first request. A leader that does not know it has lost the
  /// transaction's locks and writes.
  package var epoch: UInt64?
  /// 0 is no limit of its own.
  package var lockTimeoutMilliseconds: UInt64
  /// Whether the tablet alone carries out the statement.
  package var isWhole = true
  /// The newest tablet that a split gave a part of the transaction to, as far as the gateway knows (I-SPLIT).
  package var knownSplit: TabletID?

  package init(
    id: TransactionID, isolation: IsolationLevel, readTime: HybridTime?, statement: UInt32, oldestRunning: UInt32,
    lastKept: UInt32, epoch: UInt64?, lockTimeoutMilliseconds: UInt64
  ) {
    self.oldestRunning = oldestRunning
    self.lastKept = lastKept
    self.id = id
    self.isolation = isolation
    self.readTime = readTime
    self.statement = statement
    self.epoch = epoch
    self.lockTimeoutMilliseconds = lockTimeoutMilliseconds
  }
}

/// A read by a transaction that has written to the tablet.
package struct TransactionReference: Hashable, Sendable {
  package var id: TransactionID
  package var epoch: UInt64
  package init(id: TransactionID, epoch: UInt64) {
    self.id = id
    self.epoch = epoch
  }
}

/// The answer to a mutation, with what the gateway has to know of a transaction's part here.
package struct MutateAnswer: Sendable {
  package var result: MutationResult
  /// 0 outside of transactions.
  package var epoch: UInt64
  /// Bytes that the transaction has written here so far.
  package var pendingBytes: Int
  /// Whether the transaction has locked rows here that it has not written.
  package var locksRows: Bool
  /// How many requests of others wanted the rows that it has locked: the tablet where most wait had better let go first.
  package var contenderCount: Int
  /// What is left of a statement that changes very many rows: the gateway asks for it next.
  package var rest: Rest?

  /// Whether the leader has left a whole statement to the gateway, and done nothing of it.
  package var isDeclined: Bool { rest == .whole }

  package struct Rest: Hashable, Sendable {
    /// No search has begun.
    static let whole = Rest(ranges: [], time: .zero)

    package var ranges: [KeyRange]
    /// The time as of which rows were looked for.
    package var time: HybridTime
    package init(ranges: [KeyRange], time: HybridTime) {
      self.ranges = ranges
      self.time = time
    }
  }

  package init(
    result: MutationResult, epoch: UInt64 = 0, pendingBytes: Int = 0, locksRows: Bool = false, contenderCount: Int = 0,
    rest: Rest? = nil
  ) {
    self.rest = rest
    self.locksRows = locksRows
    self.result = result
    self.epoch = epoch
    self.pendingBytes = pendingBytes
    self.contenderCount = contenderCount
  }
}

/// A step of a transaction as a whole, for one tablet.
package struct TransactionRequest: Sendable {
  package var tablet: TabletID
  package var transaction: TransactionID
  /// As in `TransactionContext`; steps that everybody may ask for do not look at it.
  package var epoch: UInt64
  package var step: TransactionStep
  /// As in `TransactionContext`.
  package var knownSplit: TabletID?

  package init(tablet: TabletID, transaction: TransactionID, epoch: UInt64, step: TransactionStep) {
    self.tablet = tablet
    self.transaction = transaction
    self.epoch = epoch
    self.step = step
  }
}

package enum TransactionStep: Sendable {
  /// Stages locks and the writes of the statements up to `lastKept`, so that they survive the leader. Answers the prepare
  /// time.
  case prepare(anchor: TabletID, lastKept: UInt32, binding: PrepareBinding? = nil)
  /// Commits: what is written here, and the transaction as a whole if there are `participants`. Answers the commit time.
  indirect case commit(CommitStep)
  /// Whether nobody else changed these rows after `after` and up to `through`. Nobody will, once it is answered.
  case validate([KeySelection], after: HybridTime, through: HybridTime)
  /// Takes back the writes of the statements after `statement`; refuses what is still on its way of those up to `through`.
  case rollBack(to: UInt32, through: UInt32)
  /// The gateway has not committed it and never will.
  case abort
  /// Commits what was staged, at a time.
  case resolve(commitTime: HybridTime)
  /// Every participant has resolved these.
  case forget([TransactionID])
  /// Whether this request was carried out here; if it was not, it never will be (`TabletLeader+Settlement`). One that waits
  /// for locks stops.
  case settle(RequestID)
  /// Whether no transaction needs this tablet any more, whose table was dropped.
  case drain
  /// A tablet that is to take this one over asks for what it has, behind a key of its store. The first time this ends what others
  /// do here.
  case surrender(to: TabletID, after: [UInt8])
  /// How large the tablet is, and how quiet.
  case use
  /// Asked of the anchor by who has something staged and does not hear of the transaction.
  case status
  /// The anchor asks a participant for its binding prepare. One that has not begun it lets go of the transaction.
  case inquire
}

/// What makes a prepare binding: the transaction is committed once all participants have logged such a one (I-BOUND).
package struct PrepareBinding: Hashable, Sendable {
  /// The prepare may be what commits, so it runs once (I-ONCE).
  package var id: RequestID
  package var floor: UInt64
  /// Sorted, with the anchor.
  package var participants: [TabletID]

  package init(id: RequestID, floor: UInt64, participants: [TabletID]) {
    self.id = id
    self.floor = floor
    self.participants = participants
  }
}

package struct CommitStep: Sendable {
  package var id: RequestID
  package var floor: UInt64
  /// The last statement that counts in this tablet.
  package var lastKept: UInt32
  /// The other tablets that have prepared, sorted; none for a transaction of one tablet.
  package var participants: [TabletID]
  /// The commit time is greater than this.
  package var after: HybridTime
  /// The commit time, where it is decided already: then this tablet has prepared, too.
  package var time: HybridTime?
  /// What a serializable transaction read here, and as of when, where nothing else is to be validated.
  package var readSet: ReadSet?
  /// What the transaction's only statement has yielded. Its gateway finds it in the retry table if the node is lost that ran it.
  package var answer: [UInt8]?
  /// What is to be written here besides, made for the commit time: the catalog's documents, by the catalog's leader for its
  /// own tablet. They never travel.
  package var documents: (@Sendable (_ commitTime: HybridTime) -> [DocumentWrite])?

  package struct ReadSet: Sendable {
    package var selections: [KeySelection]
    package var time: HybridTime
    package init(selections: [KeySelection], time: HybridTime) {
      self.selections = selections
      self.time = time
    }
  }

  package init(
    id: RequestID, floor: UInt64, lastKept: UInt32, participants: [TabletID], after: HybridTime,
    time: HybridTime? = nil, readSet: ReadSet? = nil
  ) {
    self.lastKept = lastKept
    self.id = id
    self.floor = floor
    self.participants = participants
    self.after = after
    self.time = time
    self.readSet = readSet
  }
}

package enum TransactionAnswer: Hashable, Sendable {
  case done
  /// The prepare time or the commit time.
  case time(HybridTime)
  case status(TransactionStatus)
  case prepareState(PrepareState)
  /// Whether the request has run; otherwise it never will.
  case settled(hasRun: Bool)
  case surrendered(SurrenderedRows)
  case use(TabletUse)
  /// A commit needs a prepare before it: some of what the transaction has written is in the store already. Nothing was
  /// done.
  case unprepared
  /// Splits gave parts of the transaction to these tablets, and the request does not know them. Nothing was done.
  case split([TabletID])
}

/// What the anchor of a transaction knows of it.
package enum TransactionStatus: Hashable, Sendable {
  case committed(HybridTime)
  /// It may still commit.
  case pending
  /// It was not committed, and nobody can commit it any more.
  case aborted
}

/// A transaction waits for others, as the tablet's leader sees it. Told to the waiting one's gateway.
package struct WaitReport: Hashable, Sendable {
  package var waiting: TransactionID
  /// The waiting statement's number in its transaction.
  package var statement: UInt32
  /// The transaction right before it in the wait queue, or else the holders. System views show these.
  package var blockers: [TransactionID]
  /// The transactions whose locks it waits for. The deadlock search follows these: a queue has another order after a leadership
  /// transfer, and edges from both orders would form cycles.
  package var holders: [TransactionID]
  package var tablet: TabletID
  package var table: TableID

  /// - Parameter holders: nil where the blockers hold what it waits for.
  package init(
    waiting: TransactionID, statement: UInt32, blockers: [TransactionID], holders: [TransactionID]? = nil,
    tablet: TabletID, table: TableID
  ) {
    self.holders = holders ?? blockers
    self.waiting = waiting
    self.statement = statement
    self.blockers = blockers
    self.tablet = tablet
    self.table = table
  }
}

extension SQLError {
  /// A write that was refused before anything of it was proposed.
  package static var diskFull: SQLError {
    SQLError(
      .diskFull, "could not write: no space left on device",
      detail: "The disk of the leading replica is full, and no other one takes the lead. Nothing was changed.",
      hint: "Free disk space, and writes go on by themselves.")
  }

  package static func tooManyLocks(_ count: Int) -> SQLError {
    SQLError(
      .outOfMemory, "out of memory for row locks",
      detail: "One transaction may lock \(count) rows of a tablet that it does not change.",
      hint: "Lock fewer rows at a time.")
  }

  package static func noMemory(for what: String, _ budget: MemoryBudget) -> SQLError {
    SQLError(
      .outOfMemory, "out of memory for \(what)",
      detail: "All that clients of \(budget.owner) have asked for may take \(budget.bytesMax >> 20) MiB.",
      hint: "Try again when others are done, or raise memory_mib.")
  }

  /// A leader does not know the transaction (any more): it expired, or the leader is a new one.
  package static var transactionLost: SQLError {
    SQLError(
      .serializationFailure, "could not serialize access: the transaction lost its locks",
      detail: "A tablet's leader changed, or the node that runs the transaction was silent for too long. "
        + "Nothing of the transaction was written.",
      hint: "Run the transaction again."
    ).with(.lostLocks)
  }

  package static func rowMoved(_ table: String) -> SQLError {
    var error = SQLError.concurrentUpdate(
      detail: "Another transaction has changed the key of a row of table \"\(table)\" that the statement found.",
      hint: "Run the transaction again.")
    error.table = table
    return error
  }

  package static func writeConflict(_ table: String) -> SQLError {
    var error = SQLError.concurrentUpdate(
      detail: "A row of table \"\(table)\" was changed by another transaction after this one's snapshot.",
      hint: "Run the transaction again.")
    error.table = table
    return error
  }

  /// PostgreSQL has no such error, so a session runs a block's first statement again.
  static func keyInSnapshot(_ table: String) -> SQLError {
    var error = writeConflict(table).with(nil)
    error.message = "could not serialize access: a new row has a key that was freed after the snapshot"
    return error
  }

  package static func readConflict(_ table: String) -> SQLError {
    var error = SQLError(
      .serializationFailure,
      "could not serialize access due to read/write dependencies among transactions",
      detail: "Rows of table \"\(table)\" that this transaction read were changed by another one.",
      hint: "Run the transaction again."
    ).with(.concurrentChange)
    error.table = table
    return error
  }
}

extension TabletID {
  /// In place of an anchor: the transaction only keeps locks, and whether it is over says its gateway.
  package static let ofGateway = TabletID(0)
}
