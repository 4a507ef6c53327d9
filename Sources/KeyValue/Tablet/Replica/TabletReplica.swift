import Keys
import Logging
import MVCC
import Raft
import Runtime
import Schema
import Storage
import Values
import WriteAheadLog

/// One replica of one tablet: its Raft group, its store, and while it leads a `TabletLeader`.
///
/// It belongs to the `TabletHost` of its loop and is touched only there, so everything in it is synchronous. Inputs leave
/// effects behind; the host's turn carries them out (`TabletReplica+Turn`).
package final class TabletReplica {
  let descriptor: TabletDescriptor
  let id: TabletID
  let replica: ReplicaID
  let environment: TabletEnvironment
  let turns: TurnQueue
  /// Gets what was applied, for state that is kept beside the store (the catalog).
  let observer: (any ApplyObserver)?

  var raft: RaftGroup
  var effects: [Effect] = []
  /// From its election until it steps down.
  var leader: TabletLeader?
  /// The transactions that a leader has handed over, while that record is the last one applied.
  var handedOver: (index: LogIndex, transactions: [UInt8])?
  /// Nil until it is open; what is committed until then waits in the log.
  var store: (any Store)?
  /// Where the open store lies, below the tablet's directory.
  var storeName: String
  var isRemoved = false
  /// Its store is damaged, and its log is not. It votes and acknowledges, and applies nothing until it has a checkpoint.
  var isDamaged = false
  /// Whether it is in the turn queue.
  var isMarked = false
  /// Whether it waits for the end of a delay, and whether that has come (`TurnQueue.markLater`).
  var isDelayed = false
  var isDue = false

  var appliedTime: HybridTime
  /// When the definition of one of its relations changed last (I-DEFINED).
  var definedAt = HybridTime.zero
  var retries: RetryTable
  /// What the log says of transactions that are not over.
  var ledger: TransactionLedger
  /// What the log says of where the tablet was cut in two.
  var cuts: [TabletCut]
  /// As many of them are on the disk, beside what the new tablets have of this replica.
  var durableCutCount: Int
  /// How often the store has begun to let go of rows that another tablet has now.
  var trimCount = 0
  /// The bounds outside of which its store has dropped whole files.
  var filesTrimmedTo: TabletSpan?
  /// The store and the bounds of a colocation group's tablet when it was last found to have no foreign rows.
  var foundTrimmed: (storeName: String, bounds: TabletSpan)?
  /// New tablets that were never used, and whose files can go.
  var forksGivenUp: [TabletID] = []
  /// A cut that comes next in the log, and waits for this replica to make one of the new tablet.
  var dueFork: DueFork?
  var dueRuns: DueRuns?
  var observed: ObservedEntry?
  /// Bytes of runs that were applied since the last flush. The log keeps them until the next one.
  var unflushedRunBytes = 0
  /// When it tried last to cut the tablet, in monotonic nanoseconds.
  var splitTried: UInt64 = 0
  /// The new tablet of the last planned split for which it has flushed as a follower.
  var flushedForSplit: TabletID?
  /// The commit index that Raft announced last.
  var announced: LogIndex

  /// The latest read that this replica let through, for those who check.
  var servedLast = Served(time: .zero, applied: .zero)
  /// Where the requests come from that this leader gets.
  var origins = RequestOrigins()
  /// Up to when it may serve reads while another replica leads.
  var closedTimes = ClosedTimes()
  var readLease = ReadLease()
  /// Those who wait to have caught up: first for the leader's word, then until this index is applied here.
  var catchUps: CatchUps

  /// What `SchemaFence` says of each relation, once it was read.
  var requiredVersions: [TableID: UInt32]?
  /// Of each relation, the version that was asked for last.
  var relations: [TableID: HeldRelation] = [:]

  /// Reads below it are refused: compaction may have taken what they would need.
  var historyCutoff = HybridTime.zero
  var recentWrites: RecentWrites?
  var watchers: [WriteWatcher] = []
  /// What a compaction of the store could collect.
  var garbage = GarbageMeter()
  /// `DroppedRelations.generation` when its store last let go of dropped relations.
  var droppedThrough = 0
  /// Committed entries that the store had no room for. They come first, before anything else is written to it.
  var unwritten: AppliedEntries?
  /// More is committed than one turn should apply; the next one goes on. Until then it does not serve.
  var isBehind = false
  /// A flush or a write found no room, and none has succeeded since.
  var storeIsFull = false {
    didSet { if storeIsFull { turns.ticking.insert(id) } }
  }
  /// Writes are refused: the disk has been full for a while, and nobody has taken the lead.
  var refusesWrites = false
  /// Ticks with a full disk, and where they and the heir's log stood when this leader tried last to hand over.
  var ticksFull = 0
  var handOverTried: (tick: Int, match: LogIndex)?
  /// Where the last checkpoint ends that each replica was sent.
  var checkpoints: [ReplicaID: LogIndex] = [:]
  var backlog = Backlog()
  var hasReadOffer = false
  var isFlushing = false
  var isCompacting = false
  /// Ticks since this replica was last asked for a read or a write.
  var ticksUnused = 0
  /// Ticks since it was last needed for anything, and whether its Raft group gets none any more.
  var ticksAwake = 0
  var isResting = false {
    didSet { if oldValue, !isResting { turns.ticking.insert(id) } }
  }
  /// Whether a checkpoint is being copied to this node. The replica goes on meanwhile, as far as its log takes it: it may even be
  /// elected.
  var isCopying = false
  /// Whether the copy is taking the place of the store; nothing is applied meanwhile.
  var isInstalling = false

  package init(
    descriptor: TabletDescriptor, replica: ReplicaID, environment: TabletEnvironment, turns: TurnQueue,
    observer: (any ApplyObserver)?, raft: RaftGroup, store: (any Store)?, storeName: String, appliedTime: HybridTime,
    retries: RetryTable, ledger: TransactionLedger, cuts: [TabletCut] = []
  ) {
    self.ledger = ledger
    self.cuts = cuts
    durableCutCount = cuts.count
    self.descriptor = descriptor
    id = descriptor.id
    self.replica = replica
    self.environment = environment
    self.turns = turns
    catchUps = CatchUps(answering: turns)
    self.observer = observer
    self.raft = raft
    self.store = store
    self.storeName = storeName
    self.appliedTime = appliedTime
    self.retries = retries
    announced = raft.appliedIndex
  }

  /// Takes from the meta record of a store that it begins with: the history cutoff, and transactions for the next leader.
  func resume(from meta: TabletMeta) {
    historyCutoff = max(historyCutoff, meta.historyCutoff)
    handedOver = meta.handedOver.map { (meta.position.index, $0) }
  }

  /// Says that something rare happened, for tests that want to be sure that it does.
  func probe(_ name: StaticString) { environment.runtime.faults.probe(name) }

  var now: UInt64 { environment.runtime.clock.monotonicNanoseconds() }
  var leaderNode: NodeID? { raft.leader?.node }
  /// Of its log in memory, and of its lock table.
  var heldByteCount: Int { raft.logByteCount + (leader?.locks.memoryEstimate ?? 0) }
  var needsEachTick: Bool { !isResting || storeIsFull }
  package var leads: Bool { raft.role == .leader }

  /// Why this replica cannot serve as leader now; nil if it can. Nothing of what it refuses has any effect.
  func refusal<Value>(_ type: Value.Type = Value.self) -> TabletAnswer<Value>? {
    wake()
    return obstacle(type)
  }

  /// The same for an observer: a replica that rests goes on resting.
  func obstacle<Value>(_ type: Value.Type) -> TabletAnswer<Value>? {
    if isRemoved { return .unknownTablet }
    guard let standing = raft.standing(now: now) else {
      return refusesWrites && leaderNode == nil ? .noRoom : .notLeader(hint: leaderNode)
    }
    // Where the store had no room for what is committed, the ledger is ahead of it: it would let reads through that miss
    // what was just resolved.
    guard let leader, !leader.isSealed, store != nil, !isDamaged, unwritten == nil, !isBehind, !isBeingCut,
      !awaitsEarlierRuns, !awaitsEarlierEntry, standing.hasLease
    else {
      return refusesWrites ? .noRoom : .notReady
    }
    // A predecessor may have served reads up to the inherited horizon: nothing is written at or below it.
    let inherited = HybridTime(rawValue: standing.inheritedHorizon)
    if !leader.followsHandOver, !environment.clock.hasPassed(inherited) {
      guard inherited.microseconds < environment.clock.latest().microseconds + environment.clock.maxSkewMicroseconds / 2
      else { return .notReady }
      environment.clock.raise(to: inherited)
    }
    if !leader.hasAdoptedStaged {
      guard leader.adoptLeaseHolders() else { return .notReady }
      leader.adoptStaged()
    }
    return nil
  }

  /// The leader, if it can serve now.
  var servingLeader: TabletLeader? { refusal(Void.self) == nil ? leader : nil }

  /// Takes the replica out of service for good, and answers every request that waits.
  func close() {
    isRemoved = true
    withdrawReadOffer()
    leader.take()?.resign()
    catchUps.refuseAll()
  }

  package func receive(_ envelope: TurnOutput.Envelope) {
    let (message, sender) = (envelope.message, envelope.from)
    switch message.body {
    case .appendReply(let reply):
      leader?.spares.acknowledged(reply.match, by: sender, in: raft.configuration)
      if let leader, leader.answersSince[sender.node] == nil { leader.answersSince[sender.node] = now }
    case .append(let append) where isOutOfReach(append.horizon): return
    case .heartbeat(let heartbeat) where isOutOfReach(heartbeat.horizon): return
    case .voteReply(let reply) where isOutOfReach(reply.horizon): return
    default: break
    }
    raft.receive(message, from: sender, now: now, effects: &effects)
    backlog.learn(commonIndex: envelope.commonIndex)
    if let closed = envelope.closed { closedTimes.heard(closed, applied: raft.appliedIndex) }
    heard(from: sender, whichRests: envelope.senderRests)
    turns.mark(self)
  }

  /// No leader writes below a horizon, so one that is a year ahead would close the tablet for good.
  private func isOutOfReach(_ horizon: UInt64) -> Bool {
    horizon > raft.knownHorizon
      && HybridTime(rawValue: horizon).microseconds > environment.clock.latest().microseconds + 365 * 86_400_000_000
  }

  /// - Parameter mayCampaign: false where the host paces elections.
  package func tick(mayCampaign: Bool = true, rest: RestRule = RestRule()) {
    if unwritten != nil || dueFork != nil || dueRuns != nil {
      applyCommitted()
      turns.mark(self)
    }
    if isResting { return }
    isResting = mayRest(by: rest)
    ticksAwake += 1
    origins.tick()
    recentWrites?.idleTicks += 1
    if recentWrites?.idleTicks == RecentWrites.idleTicksMax { recentWrites = nil }
    leader?.spares.raceAgain()
    leader?.recentTargets = [:]
    let time = now
    if raft.role == .leader {
      if ticksUnused < environment.settings.horizonIdleTicks { refreshHorizon() }
      ticksUnused += 1
    }
    raft.tick(now: time, mayCampaign: mayCampaign, effects: &effects)
    leader?.expireWaiters(now: time)
    if leads { leaveIfUnfit() }
    turns.mark(self)
  }

  /// Asks for a horizon ahead of the clock. Each step of the horizon costs a write to every replica's log. So an idle leader does
  /// not ask, and one with a full disk asks only for a read that waits.
  func refreshHorizon(isAwaited: Bool = false) {
    if refusesWrites, !isAwaited { return }
    let horizon = environment.clock.latest().adding(microseconds: environment.settings.horizonMicroseconds)
    raft.setHorizon(horizon.rawValue)
  }

  package func campaign() {
    raft.campaign(now: now, effects: &effects)
    turns.mark(self)
  }
}

/// The documents of one write, and the time at which it was committed.
package typealias AppliedWrite = (documents: [DocumentWrite], time: HybridTime)

/// Told of every write when it is applied, in log order, on every replica, and again after a restart.
package protocol ApplyObserver: AnyObject, Sendable {
  /// Announces large writes that are probably applied next, so that `applied` can be quick. Runs off the loop, and changes nothing
  /// that others see.
  func prepare(_ batches: [AppliedWrite])
  func applied(_ batches: [AppliedWrite])
  /// The store was replaced by a checkpoint, or opened at start: read everything anew.
  func reloaded(from store: any Store) throws(StorageError)
  /// The earliest position of a valid replication slot, as of what was applied; `.max` for none.
  var slotStart: HybridTime { get }
}
