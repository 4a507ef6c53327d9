import DequeModule
import Keys
import MVCC
import Raft
import Runtime

/// What a replica has only while it leads: row locks, open transactions, and the requests that wait.
///
/// The replica makes one when it is elected and drops it when it steps down, so nothing of one term reaches the next.
///
/// Invariants:
/// - Hybrid times of writes grow with the log: they are drawn and proposed in one order.
/// - A row with a write that is proposed and not applied is locked, or the write is in `unapplied`, so an evaluation never
///   misses a version.
/// - A read is served at a time below every write that is not applied, and within the confirmed horizon.
final class TabletLeader {
  unowned let tablet: TabletReplica
  let id: TabletID
  let environment: TabletEnvironment
  let turns: TurnQueue
  /// When it was elected, in monotonic nanoseconds.
  let since: UInt64
  /// Whether it has locked the rows of the transactions that the ledger has.
  var hasAdoptedStaged = false
  /// Whether its predecessor has handed over, at a time in the log that is later than every read it served.
  var followsHandOver = false

  var locks = LockTable()
  /// For owners and requests of the lock table, and for epochs.
  var nextNumber: UInt64 = 1
  /// Writes outside of transactions, by request.
  var operations: [RequestID: WriteOperation] = [:]
  /// The keys of the runs among them.
  var ingesting: [RequestID: KeyRange] = [:]
  /// Requests that never run, as soon as the log says so.
  var settling: [RequestID: StepOperation] = [:]
  /// Writes that wait for a lock, by their request to the lock table.
  var waitingForLocks: [LockTable.RequestNumber: WriteOperation] = [:]

  var transactions: [TransactionID: OpenTransaction] = [:]
  /// By owner in the lock table.
  var transactionOwners: [LockTable.Owner: TransactionID] = [:]
  /// What large transactions bring to the store, on its way through the log.
  var spilling: [TransactionID: StepOperation] = [:]
  /// Whether open transactions take much of the node's memory (`TabletHost.tendTransactions`).
  var isCrowded = false
  /// Resolutions that are on their way through the log.
  var resolving: [TransactionID: StepOperation] = [:]
  /// Those of them that are still to be queued, since no request waits for them.
  var postponed: [StepOperation] = []
  /// When this leader first saw what may need recovery, in monotonic nanoseconds.
  var unresolvedSince: [TransactionID: UInt64] = [:]
  /// Transactions whose fate is being asked for.
  var recovering: Set<TransactionID> = []

  /// Statements of many rows, which are evaluated in slices.
  var slicing: [(WriteOperation, WriteTarget)] = []
  /// Evaluated, to be proposed at the end of the turn, or when `leaseHolders` allows it.
  var queue: [LoggedOperation] = []
  var leaseHolders: LeaseHolders?
  var inFlight: Deque<InFlightEntry> = []
  /// Rows whose locks were handed on with an entry that is in flight.
  var unapplied = UnappliedWrites()
  /// Answers that wait until an entry is applied with which their locks were handed on.
  var late: [(index: UInt64, operation: WriteOperation, answer: TabletAnswer<MutateAnswer>)] = []
  var readWaiters: [ReadWaiter] = []
  var spares = SpareFollowers()
  var lag = MemberLag()
  /// Ticks in a row at which its lease was over, transfers aside.
  var ticksWithoutLease = 0
  /// The time of the last record of `markDefinitions`.
  var lastMark = HybridTime.zero
  /// Since when each follower has answered without a break of its connection, in monotonic nanoseconds.
  var answersSince: [NodeID: UInt64] = [:]

  /// A cut that this leader is about to make.
  var splitting: Splitting?
  /// Since when only flushes have kept it from the wanted cut, in monotonic nanoseconds.
  var cutPossibleSince: UInt64?
  /// The cut that it was last asked for, and since when, in monotonic nanoseconds.
  var wantedCut: (cut: TabletCut, since: UInt64)?
  var handOver: HandOver?
  /// When it began its last hand-over, in monotonic nanoseconds.
  var preferenceTried: UInt64?
  /// Since when a fence that is ahead of this node's catalog has held up writes to a relation, in monotonic nanoseconds.
  var fencedSince: [TableID: UInt64] = [:]
  /// Those that the latest call of a `HeldTablet` has locked. An overloaded host samples them.
  var keysOfLastCall: [[UInt8]] = []
  /// What transactions have used since the last tick. Each target keeps a catalog alive, so it stays no longer.
  var recentTargets = SmallDictionary<
    TableID, (version: UInt32, held: TabletReplica.HeldRelation, target: WriteTarget)
  >()

  init(of tablet: TabletReplica) {
    self.tablet = tablet
    id = tablet.id
    environment = tablet.environment
    turns = tablet.turns
    since = tablet.now
  }

  var now: UInt64 { environment.runtime.clock.monotonicNanoseconds() }
  func probe(_ name: StaticString) { environment.runtime.faults.probe(name) }

  /// Answers the requests that wait for a write. A second answer reaches none.
  func answer(_ write: WriteOperation, _ answer: TabletAnswer<MutateAnswer>) {
    for token in write.tokens { turns.answer(token, .write(answer)) }
    write.tokens = []
    write.computing?.set()
  }

  /// Answers the requests that wait for a step. A second answer reaches none.
  func answer(_ step: StepOperation, _ answer: TabletAnswer<TransactionAnswer>) {
    for token in step.tokens { turns.answer(token, .step(answer)) }
    step.tokens = []
  }

  /// Answers every request that waits. What was proposed may or may not survive; the rest has had no effect.
  func resign() {
    if !inFlight.isEmpty { probe("leadership lost with writes in flight") }
    for operation in inFlight.flatMap(\.operations) {
      switch operation {
      case .write(let write): answer(write, .outcomeUnknown)
      case .step(let step): answer(step, .outcomeUnknown)
      }
    }
    let hint = tablet.leaderNode
    for case .step(let step) in queue { answer(step, .notLeader(hint: hint)) }
    for step in postponed { answer(step, .notLeader(hint: hint)) }
    for (_, write) in operations.sorted(by: { $0.key < $1.key }) { answer(write, .notLeader(hint: hint)) }
    for (_, transaction) in transactions.sorted(by: { $0.key < $1.key }) {
      for (_, write) in transaction.running.sorted(by: { $0.key < $1.key }) { answer(write, .notLeader(hint: hint)) }
      // The prepare of a transaction that spills is in no queue yet.
      if case .staging(let step) = transaction.state { answer(step, .notLeader(hint: hint)) }
      // Each operation refers back to its transaction.
      (transaction.running, transaction.heldBack) = ([:], [])
    }
    for read in readWaiters { turns.answer(read.token, .readTime(.notLeader(hint: hint))) }
  }
}
