import Keys
import MVCC
import Operations
import Schema
import Values

/// One write on its way through a leader: waits for locks, is evaluated, waits for consensus (outside of transactions),
/// is answered once.
final class WriteOperation {
  var request: MutateRequest
  /// Names it in the lock table: the transaction's owner, or its own.
  let owner: LockTable.Owner
  /// Nil outside of transactions.
  let transaction: OpenTransaction?
  /// Names its request in the lock table.
  let lockRequest: LockTable.RequestNumber
  /// The rows that it looks at, sorted, each once.
  var keys: [[UInt8]] = []
  /// Monotonic nanoseconds after which it no longer waits for locks.
  var lockDeadline: UInt64
  /// When its rows were found, where that is known.
  var foundAt: HybridTime?
  /// When it began to wait for rows that it names. It would have found them then.
  var waitsSince: HybridTime?
  /// Where it does not see the newest version of rows that it has locked: as of when.
  var readTime: HybridTime?
  /// Rows that its next evaluation has to look at in the snapshot.
  var changedRows: RowEvaluation.ChangedRows?
  /// While a thread evaluates it: what stops that thread.
  var computing: CancellationMark?
  /// The thread's result, and the `changeCount` of the transaction for which it is right.
  var computed: (result: Result<EvaluatedMutation, MVCCError>, changeCount: Int?)?
  /// Whether it had to wait for a transaction that was still open. After a wait for a commit it is as if it had begun behind that.
  var hasWaitedForOpen = false
  /// When its last wait began, in monotonic nanoseconds.
  var waitBegan: UInt64 = 0
  /// Requests of others that wanted its rows: those for which it waited itself, and those that wait for it.
  var contenderCount = 0
  /// Where there may be more rows than those that were found at first.
  var rest: MutateAnswer.Rest?
  /// How many of its keys are evaluated, where there are many.
  var evaluatedCount = 0
  /// Those of the slice that was evaluated last.
  var evaluatedKeys: [[UInt8]] = []
  /// Keys that its program has locked. They stay locked also where its step has no use for them.
  var lockedByProgram: [[UInt8]] = []
  /// The last entry of the log with which one of its locks was handed on to it: its answer waits until that is applied.
  var answeredAfter: UInt64 = 0
  /// Where the rows lie that it writes; set when it is evaluated, as what follows.
  var storage: StorageID?
  var time = HybridTime.zero
  var result: MutationResult?
  private(set) var resultBytes = 0
  var documents: [DocumentWrite] = []
  /// What a bulk write commits, in the place of `documents`.
  var run: SortedRun?
  /// The requests that wait for its answer.
  var tokens: [RequestToken]

  init(
    request: MutateRequest, owner: LockTable.Owner, transaction: OpenTransaction?,
    lockRequest: LockTable.RequestNumber, lockDeadline: UInt64,
    token: RequestToken
  ) {
    self.request = request
    self.owner = owner
    self.transaction = transaction
    self.lockRequest = lockRequest
    self.lockDeadline = lockDeadline
    tokens = [token]
  }

  var isInsert: Bool {
    if case .rows(let mutation) = request.payload, case .insert = mutation.mutation { true } else { false }
  }

  var isLockingRead: Bool { if case .lock = request.payload { true } else { false } }

  /// Set for a brief `KeyProbe`.
  var probeMilliseconds: UInt32? {
    if case .lock(_, let locking) = request.payload { locking.probe?.milliseconds } else { nil }
  }

  var onlyHolds: Bool { if case .hold = request.payload { true } else { false } }

  var isBlind: Bool { if case .rows(let mutation) = request.payload { mutation.isBlind } else { false } }

  /// Whether it changes the rows to which an index has led.
  var hasFoundKeys: Bool { if case .rows(let mutation) = request.payload { mutation.hasFoundKeys } else { false } }

  var followsRows: Bool {
    switch request.payload {
    case .rows(let mutation): mutation.followsRows
    case .lock(_, let locking): locking.followsRows
    case .hold, .documents, .entries, .run: false
    }
  }

  /// Whether it changes rows by their keys, and may find that they are not there, or that its condition is not true.
  var namesRows: Bool {
    guard case .rows(let mutation) = request.payload, !mutation.hasFoundKeys, !mutation.isBlind else { return false }
    return switch mutation.mutation {
    case .update(.points, _, _), .delete(.points, _): true
    case .insert, .update, .delete: false
    }
  }

  /// Whether its whole statement names a single key.
  var namesOneRow: Bool {
    guard namesRows, hasOneView, case .rows(let mutation) = request.payload else { return false }
    return switch mutation.mutation {
    case .update(.points(let keys), _, _), .delete(.points(let keys), _): keys.count == 1
    case .insert, .update, .delete: false
    }
  }

  /// Whether all tablets of its statement would say the same of a row that is not there: one alone is asked, or there is a
  /// snapshot. Otherwise a lock keeps a row from coming here that the statement meets elsewhere.
  var hasOneView: Bool { request.transaction.map { $0.isWhole || $0.isolation > .readCommitted } ?? true }

  /// Whether it waits for rows and then leaves all of them unlocked.
  var onlyWaits: Bool {
    switch request.payload {
    case .lock(_, let locking): locking.policy == .waitOnly
    case .hold(let held): held.locking.policy == .waitOnly
    case .rows, .documents, .entries, .run: false
    }
  }

  /// The rows that were looked at last and that it leaves alone, with no reason to keep others from them.
  var untouchedKeys: Set<[UInt8]> {
    if onlyWaits { return Set(evaluatedKeys) }
    guard case .rows(let mutation) = request.payload, documents.count < evaluatedKeys.count,
      request.transaction?.isolation != .serializable
    else { return [] }
    switch mutation.mutation {
    // Rows of a range were found: the condition was true of them a moment ago, and PostgreSQL locks such rows, too.
    case .update(.ranges, _, _), .delete(.ranges, _), .insert(_, .update), .insert(_, .fail): return []
    case .update(.points, _, _), .delete(.points, _):
      if !hasOneView || hasWaitedForOpen || mutation.hasFoundKeys { return [] }
    case .insert(_, .doNothing): break
    }
    return Set(evaluatedKeys).subtracting(documents.map(\.documentKey)).subtracting(lockedByProgram)
  }

  /// What one slice of it has come to.
  func add(_ part: MutationResult) {
    resultBytes += part.sizeEstimate
    if result == nil { result = part } else { result?.add(part) }
  }

  /// Ends a change of ranges behind the rows that are evaluated. The gateway asks for the rest.
  func leaveRest() {
    guard evaluatedCount < keys.count, case .rows = request.payload,
      case .ranges(let ranges)? = request.searchedSelection,
      let foundAt, let upper = ranges.last?.upper
    else { return }
    rest = MutateAnswer.Rest(
      ranges: ranges.intersection(KeyRange(lower: keys[evaluatedCount], upper: upper)), time: foundAt)
    keys.removeLast(keys.count - evaluatedCount)
  }

  /// The same request came again while this one runs: both get the one answer.
  func join(_ token: RequestToken) { tokens.append(token) }

  var effect: LoggedEffect { run.map { .ingest($0) } ?? .write(documents) }

  var record: LoggedWrite {
    LoggedWrite(id: request.id, floor: request.floor, time: time, result: encodedResult, effect: effect)
  }
}

/// One step of a transaction on its way through the log.
final class StepOperation {
  enum Kind {
    /// A piece of what the transaction stages.
    case stage
    /// Some of what it has written, for the store's intents.
    case spill([IntentWrite])
    /// The commit, at this time.
    case commit(HybridTime)
    case resolve(HybridTime?)
    case forget
    /// The request with the step's id never runs.
    case settle
    /// The tablet is cut in two, or taken over.
    case split
    /// It takes others over, or goes on where it was to be taken over.
    case merge
    /// The holders of read leases change.
    case roll
  }
  let transaction: TransactionID
  private(set) var kind: Kind
  let id: RequestID
  let floor: UInt64
  private(set) var effect: LoggedEffect
  /// Drawn when it is queued.
  var time: HybridTime
  /// That of a `CommitStep`.
  var answer: [UInt8]?
  /// The requests that wait for its answer.
  var tokens: [RequestToken] = []

  init(
    _ transaction: TransactionID, _ kind: Kind, _ effect: LoggedEffect, time: HybridTime,
    id: RequestID = LoggedWrite.nobody, floor: UInt64 = 0
  ) {
    self.transaction = transaction
    self.kind = kind
    self.effect = effect
    self.time = time
    self.id = id
    self.floor = floor
  }

  func join(_ token: RequestToken) { tokens.append(token) }

  /// A commit whose time this leader has drawn commits at the new time.
  fileprivate func move(to later: HybridTime) {
    if case .commit(time) = kind {
      kind = .commit(later)
      if case .decide(var decision, let documents) = effect {
        decision.commitTime = later
        effect = .decide(decision, documents)
      }
    }
    time = later
  }

  /// Hands its tokens over to the step that goes on where this one ended.
  func handOver(to next: StepOperation) {
    next.tokens.append(contentsOf: tokens)
    tokens = []
  }

  var record: LoggedWrite {
    LoggedWrite(id: id, floor: floor, time: time, result: result, effect: effect)
  }

  private var result: [UInt8] {
    switch kind {
    case .commit(let time): CommitResult.encoded(time: time, answer: answer)
    case .settle: RetryTable.refusal
    case .stage where id != LoggedWrite.nobody: CommitResult.encoded(time: time)
    case .stage, .spill, .resolve, .forget, .split, .merge, .roll: CommitResult.encoded(time: nil)
    }
  }
}

/// What waits at a leader for consensus.
enum LoggedOperation {
  case write(WriteOperation)
  case step(StepOperation)

  var time: HybridTime {
    switch self {
    case .write(let write): write.time
    case .step(let step): step.time
    }
  }

  /// Gives it another time, before it is proposed.
  func move(to later: HybridTime) {
    switch self {
    case .write(let write): write.time = later
    case .step(let step): step.move(to: later)
    }
  }

  var effect: LoggedEffect {
    switch self {
    case .write(let write): write.effect
    case .step(let step): step.effect
    }
  }

  var byteCount: Int {
    switch self {
    case .write(let write):
      write.documents.reduce(64 + write.resultBytes + (write.run?.byteCount ?? 0)) { $0 + $1.byteCount }
    case .step(let step): step.effect.approximateByteCount
    }
  }

  var record: LoggedWrite {
    switch self {
    case .write(let write): write.record
    case .step(let step): step.record
    }
  }
}

/// A Raft entry that this leader proposed and that is not applied yet.
struct InFlightEntry {
  var index: UInt64
  var term: UInt64
  var operations: [LoggedOperation]
  /// What the entry's bytes say.
  var command: LogCommand
  var firstTime: HybridTime { operations[0].time }
}

/// A read that waits for its time to become safe, and for transactions that may have written what it reads.
struct ReadWaiter {
  var time: HybridTime?
  var selection: KeySelection
  var transaction: TransactionID?
  /// Monotonic nanoseconds after which it is told to come again.
  var deadline: UInt64
  var token: RequestToken
}
