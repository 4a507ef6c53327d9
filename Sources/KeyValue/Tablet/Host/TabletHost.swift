import Keys
import Logging
import MVCC
import Operations
import PlacementRules
import Raft
import Runtime
import Schema
import Storage
import Values
import WriteAheadLog

/// The tablets of one loop. Everything they do happens here, on that loop, turn by turn: what arrived during a turn is
/// stepped, then one append goes to the log and one frame to each node.
package actor TabletHost: LoopActor {
  nonisolated package let loop: any Loop
  nonisolated package var counters: TabletCounters.Values { environment.counters.values }
  nonisolated package let unownedExecutor: UnownedSerialExecutor

  nonisolated let environment: TabletEnvironment
  /// The node's hybrid time: what is proposed here next is later.
  nonisolated package var hybridTime: HybridTime { environment.clock.now() }
  /// How long versions that are superseded stay readable.
  nonisolated package var historyMicroseconds: UInt64 { environment.settings.historyMicroseconds }
  nonisolated package var historyHoldMicroseconds: UInt64 { environment.settings.historyHoldMicroseconds }
  private(set) var replicas: [TabletID: TabletReplica] = [:]
  /// Tablets that are being opened or removed, and what arrived for them meanwhile.
  var opening: Set<TabletID> = []
  /// Tablets whose first store is being linked to the files of another one.
  var linking: Set<TabletID> = []
  var early: [TabletID: [TurnOutput.Envelope]] = [:]
  let turns: TurnQueue
  /// The tasks that wait for answers of replicas.
  var waiting: [RequestToken: UnsafeContinuation<ReplicaAnswer, Never>] = [:]
  var lastToken = RequestToken(0)
  /// Flushes and checkpoints, one after the other.
  let flusher: any BlockingWorker
  /// Reads that may meet many rows, and costly expressions.
  var readers: ReaderPool
  var openers = StoreOpeners()
  var dropped = DroppedRelations()
  var definitions = SeenDefinitions()
  var scrub = Scrub()
  private(set) var rota: Rota
  var rest = RestRule()
  /// The replica whose store is being rewritten.
  var compacting: TabletReplica?
  /// The tasks that remove its files once that is over.
  var compactionWaiters: [CheckedContinuation<Void, Never>] = []
  /// Since when the disk has been full, in monotonic nanoseconds.
  var fullSince: UInt64?
  /// What the tablets have of the node's memory for others, as of the last tick.
  let memoryShare: MemoryShare
  /// Memtables, and runs since the last flush.
  var unflushedBytes = ReplicaBytes()
  /// Logs in memory, and lock tables.
  var heldBytes = ReplicaBytes()
  private(set) var ticks: UInt64 = 0
  /// When the host was made, in monotonic nanoseconds.
  let startTime: UInt64
  var isStopped = false
  /// The node is about to stop, and leads nothing any more.
  var isLeaving = false
  private var ticksToPreference = 0
  private var ticksToFlush = 0
  private var ticksToDrop = 0
  var checkpoints: [CheckpointKey: OutgoingCheckpoint] = [:]
  var backlogs = HostBacklogs()
  /// Checkpoints that are being fetched.
  var fetches: [TabletID: CheckpointFetch] = [:]
  /// When the next piece of a checkpoint may travel, in monotonic nanoseconds.
  var nextChunkTime: UInt64 = 0
  /// Damaged replicas: none of them is in `replicas`, so they hear no message and answer none.
  var rebuilds: [TabletID: Rebuild] = [:]
  /// New tablets that the catalog is being told of.
  var publishing: Set<TabletID> = []
  var isSeekingSplits = false
  /// Tablets that are taking over others.
  var takingOver: Set<TabletID> = []
  var isSeekingMerge = false
  var load = HostLoad()
  var erasure = HostErasure()
  /// Replicas that were tended since the last search for splits. No other one has grown.
  private var splitCandidates: Set<TabletID> = []
  /// Replicas that were tended since the last search for preferred leaders, and the leaders that were not preferred then.
  private var preferenceCandidates: Set<TabletID> = []

  package init(environment: TabletEnvironment, name: String) {
    self.environment = environment
    startTime = environment.runtime.clock.monotonicNanoseconds()
    loop = environment.loop
    unownedExecutor = environment.loop.asUnownedSerialExecutor()
    rota = Rota(loopCount: environment.runtime.loops.count)
    memoryShare = MemoryShare(of: environment.runtime.memory)
    flusher = environment.runtime.blocking.makeWorker(named: "flush-\(name)")
    readers = ReaderPool(runtime: environment.runtime, name: name, scanThreads: environment.settings.scanThreads)
    let loop = environment.loop
    let relay = HostRelay()
    let delay = environment.settings.delayNanoseconds
    turns = TurnQueue {
      loop.execute { relay.host?.onOwnLoop(with: ()) { host, _ in host.endTurn() } }
    } later: {
      loop.schedule(after: delay) { relay.host?.assumeIsolated { $0.turns.endDelay() } }
    }
    relay.host = self
  }

  /// Starts the ticks. Call once.
  package func start() {
    tendFullDisk()
    measureLoop()
    scheduleTick()
  }

  package func stop() {
    isStopped = true
    for replica in replicas.values {
      replica.close()
      replica.store?.close()
    }
    flusher.shutdown()
    readers.shutdown()
  }

  private func scheduleTick() {
    if isStopped { return }
    loop.schedule(after: loop.delay(every: environment.settings.tickNanoseconds)) { [weak self] in
      self?.assumeIsolated { host in
        host.tick()
        host.scheduleTick()
      }
    }
  }

  func register(_ replica: TabletReplica) {
    replicas[replica.id] = replica
    turns.ticking.insert(replica.id)
  }

  @discardableResult
  func unregister(_ tablet: TabletID) -> TabletReplica? {
    unflushedBytes.set(0, for: tablet)
    heldBytes.set(0, for: tablet)
    turns.ticking.remove(tablet)
    return replicas.removeValue(forKey: tablet)
  }

  /// The replicas that need each tick, and the resting ones that have their turn; in order. It touches no replica.
  var tendedTablets: [TabletID] {
    let rota = rota
    return (replicas.keys.filter { rota.includes($0) } + turns.ticking.lazy.filter { !rota.includes($0) }).sorted()
  }

  private func tick() {
    ticks += 1
    ticksToFlush -= 1
    if ticksToFlush <= 0 {
      rota.advance(replicaCount: replicas.count, catalogVersion: environment.catalog.current.version)
    }
    let tended = ticksToFlush <= 0 || !rota.isCrowded ? tendedTablets : turns.ticking.sorted()
    splitCandidates.formUnion(tended)
    preferenceCandidates.formUnion(tended)
    turns.ticking = turns.ticking.filter { replicas[$0]?.needsEachTick == true }
    rest.awakeCount = tended.count { replicas[$0]?.isResting == false }
    for id in tended { replicas[id]?.tick(mayCampaign: false, rest: rest) }
    if ticks % UInt64(environment.settings.closeTicks) == 0 { closeTimes(among: tended) }
    if ticks % UInt64(environment.settings.readerRefreshTicks) == 0 { refreshDistantReaders() }
    beginDueCampaigns(among: tended)
    tendTransactions(among: tended)
    tendFullDisk()
    if ticksToFlush <= 0 {
      ticksToFlush = environment.settings.flushTicks
      flushWhatIsDue(among: tended)
      tendBacklogs(among: isDiskFull ? replicas.keys.sorted() : tended)
      compactWhatIsDue(among: tended)
      eraseWhatIsDue(among: tended)
      acquireReadLeases(among: tended)
      dropRelationsFromNextStore(among: tended)
    }
    ticksToDrop -= 1
    if ticksToDrop <= 0 {
      ticksToDrop = environment.settings.dropTicks
      findDroppedRelations()
    }
    continueScrub()
    preferLeaders()
    turnUserSamples()
    if ticks % UInt64(environment.settings.workTicks) == 0 {
      measureLoad()
      followWork()
      for replica in replicas.values { replica.origins.endWindow(leads: replica.leads) }
      seekMerge()
    }
    tendSplits(among: tended)
    if ticks % UInt64(environment.settings.splitTicks) == 0 {
      let candidates = splitCandidates.sorted()
      if candidates.contains(where: { replicas[$0]?.boundsToTrimTo != nil }) { trimStores() }
      // A search that cannot begin leaves its candidates to the next one.
      if !isSeekingSplits, !isDiskFull { splitCandidates = [] }
      seekSplits(among: candidates)
    }
  }

  /// A node that has lost a peer may have thousands of elections due. All at once they would outlast their timeouts, and begin again.
  /// The catalog never waits. Then the longest overdue come first, so groups without a quorum cannot keep the others waiting.
  private func beginDueCampaigns(among tablets: [TabletID]) {
    var due: [(ticks: Int, replica: TabletReplica)] = []
    for id in tablets {
      guard let replica = replicas[id], !replica.isResting else { continue }
      if let ticks = replica.raft.overdueTicks { due.append((replica.id == .catalog ? .max : ticks, replica)) }
    }
    due.sort { ($1.ticks, $0.replica.id) < ($0.ticks, $1.replica.id) }
    let countMax = environment.settings.campaignsPerTick
    if due.count > countMax { environment.runtime.faults.probe("an election waits for its turn") }
    for (_, replica) in due.prefix(countMax) {
      environment.counters.electionTimedOut()
      replica.campaign()
    }
  }

  /// Leaders that moved away in a failure go back, a few at a time.
  private func preferLeaders() {
    ticksToPreference -= 1
    guard ticksToPreference <= 0 else { return }
    ticksToPreference = environment.settings.preferenceTicks
    var begun = 0
    // A leader stays while a follower gets its checkpoint or its backlog: the next one might have to send a checkpoint.
    let copied = backlogs.tabletsInUse.union(checkpoints.filter { $0.value.lastRead != nil }.keys.map(\.tablet))
    preferenceCandidates = preferenceCandidates.filter { replicas[$0]?.leader?.preferred.isEmpty == false }
    for id in preferenceCandidates.sorted() where begun < environment.settings.transfersAtOnce && !copied.contains(id) {
      if replicas[id]?.leader?.preferLeader() == true { begun += 1 }
    }
  }

  // MARK: Turns

  func endTurn() {
    let output = turns.runTurn()
    if !output.records.isEmpty, !isStopped {
      let persisted = output.persisted
      environment.log.append(output.records, on: loop) { [weak self] in
        self?.onOwnLoop(with: persisted) { host, persisted in
          for report in persisted { host.replicas[report.tablet]?.persisted(report) }
        }
      }
    }
    for (node, envelopes) in output.messages.sorted(by: { $0.key < $1.key }) where !isStopped {
      let bytesMax = environment.settings.frameBytesMax
      RaftFrame.cut(envelopes, bytesMax: bytesMax) { part in
        let frame = RaftFrame.encode(part)
        if frame.count > bytesMax, environment.runtime.faults.perturb("drop a frame above its limit") { return }
        environment.counters.sent(messages: part.count)
        environment.post(node, frame)
      }
    }
    for effect in output.effects {
      switch effect {
      case .answer(let token, let answer): waiting.removeValue(forKey: token)?.resume(returning: answer)
      case _ where isStopped: break
      case .serveLagging(let tablet, let follower): serveLagging(follower, of: tablet)
      case .repair(let replica, let reason): repair(replica, because: reason)
      case .fork(let replica): fork(replica)
      case .ingest(let replica): ingestRuns(of: replica)
      case .prepare(let replica): prepareEntry(of: replica)
      case .evaluate(let costly): evaluate(costly)
      case .notify(let node, let notice): loop.spawn { await self.notify(node, of: notice) }
      case .revoke(let node, let epoch, let tablet):
        loop.spawn { await self.revokeReadLeases(of: node, epoch: epoch, for: tablet) }
      }
    }
  }

  /// Raft messages arrived from another node.
  func receive(_ envelopes: [TurnOutput.Envelope]) {
    if isStopped { return }
    for envelope in envelopes {
      if let replica = replicas[envelope.tablet] {
        guard replica.replica == envelope.to, !mustDecline(envelope.message, to: replica) else { continue }
        replica.receive(envelope)
      } else if rebuilds[envelope.tablet] == nil {
        keepEarly(envelope)
      }
    }
  }

  /// A new tablet's first messages may come before this node's catalog knows it.
  private func keepEarly(_ envelope: TurnOutput.Envelope) {
    guard early.count < 1024 else { return early.removeAll() }
    var kept = early[envelope.tablet] ?? []
    guard kept.count < 16 else { return }
    kept.append(envelope)
    early[envelope.tablet] = kept
  }

  // MARK: Requests

  /// Returns whether this node's replica has applied all that was committed when this was called; false where the leader
  /// cannot be asked now.
  package func catchUp(_ tablet: TabletID) async -> Bool {
    guard let replica = replicas[tablet], replica.store != nil else { return false }
    return await hasCaughtUp { token in
      replica.catchUps.begin(token)
      replica.raft.requestReadIndex(context: token.number, now: replica.now, effects: &replica.effects)
      turns.mark(replica)
    }
  }

  /// Whether a request was carried out here before; only a leader that can serve knows.
  package func fate(of id: RequestID, in tablet: TabletID) -> TabletAnswer<Bool> {
    guard let replica = replicas[tablet] else { return absent(tablet) }
    if let refusal = replica.refusal(Bool.self) { return refusal }
    switch replica.leader?.lookUp(id) {
    case nil: return .notReady
    case .new: return .done(false)
    case .refused: return .failed(.withdrawn)
    case .done: return .done(true)
    case .forgotten: return .outcomeUnknown
    }
  }

  func absent<Value>(_ tablet: TabletID) -> TabletAnswer<Value> {
    opening.contains(tablet) ? .notReady : .unknownTablet
  }

  // MARK: Status

  /// What this node knows of its replicas, in order.
  package func status() -> [ReplicaStatus] {
    replicas.values.sorted { $0.id < $1.id }.map { replica in
      var matches: [NodeID: UInt64] = [:]
      for progress in replica.raft.progress() {
        matches[progress.id.node] = progress.match.raw
      }
      matches[environment.node] = replica.raft.lastPosition.index.raw
      return ReplicaStatus(
        tablet: replica.id, isLeader: replica.raft.role == .leader, leader: replica.leaderNode,
        term: replica.raft.term.raw, commitIndex: replica.raft.commitIndex.raw,
        appliedIndex: replica.raft.appliedIndex.raw, matchIndexes: replica.raft.role == .leader ? matches : [:],
        sizeBytes: UInt64((replica.store?.approximateSize ?? 0) + (replica.store?.memtableBytes ?? 0)),
        copy: fetches[replica.id]?.progress(now: environment.runtime.clock.monotonicNanoseconds()),
        load: load.tablets[replica.id] ?? TabletLoad())
    }
  }

  /// Where this host's memory is, in bytes.
  package var memory: TabletMemory {
    replicas.values.reduce(into: TabletMemory()) { memory, replica in
      memory.logs += replica.raft.logByteCount
      memory.memtables += replica.store?.memtableBytes ?? 0
      memory.transactions += replica.leader.map { $0.overlayBytes + $0.locks.memoryEstimate } ?? 0
    }
  }

  /// Whether this node's replica of the tablet leads, and can serve or rests.
  package func isServing(_ tablet: TabletID) -> Bool {
    replicas[tablet].map { $0.isResting && $0.leads || $0.obstacle(Void.self) == nil } ?? false
  }

  /// Whether this node hears a leader of one of these tablets, or copies from one.
  package func hasLeader(ofAnyOf tablets: Set<TabletID>) -> Bool {
    tablets.contains { replicas[$0]?.leaderNode != nil || fetches[$0]?.isInterrupted == false }
  }

  /// When this node's replica began to lead the tablet, in monotonic nanoseconds; nil where it does not lead.
  package func leadingSince(_ tablet: TabletID) -> UInt64? { replicas[tablet]?.leader?.since }
}

/// Lets the turn queue reach its host, which is made after it.
private final class HostRelay: @unchecked Sendable {
  // `@unchecked`: set once in the host's initializer, before anything can schedule a turn; read on the host's loop.
  weak var host: TabletHost?
}

/// What tablets keep in memory, in bytes.
package struct TabletMemory: Sendable {
  /// Entries of logs, for followers that are a little behind.
  package var logs = 0
  /// What stores have not flushed.
  package var memtables = 0
  /// What open transactions have written and locked.
  package var transactions = 0
}

/// One replica as its node sees it.
package struct ReplicaStatus: Sendable {
  package var tablet: TabletID
  package var isLeader: Bool
  package var leader: NodeID?
  package var term: UInt64
  package var commitIndex: UInt64
  package var appliedIndex: UInt64
  /// Only at the leader: how far each node's log is known to go.
  package var matchIndexes: [NodeID: UInt64]
  package var sizeBytes: UInt64
  /// While it fetches a checkpoint.
  package var copy: CopyProgress?
  package var load: TabletLoad
}
