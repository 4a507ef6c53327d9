import Keys
import Logging
import Operations
import Raft
import Runtime
import Schema
import Storage
import WriteAheadLog

/// What the tablets of one loop share with their node.
package final class TabletEnvironment: Sendable {
  package let node: NodeID
  package let runtime: Runtime
  package let loop: any Loop
  package let clock: HybridClock
  package let log: WriteAheadLog
  package let reachedTime: ReachedTime
  package let engine: any StorageEngine
  /// Rewrites stores that hold much garbage; one for the whole node.
  package let compactor: Compactor
  /// The directory that holds a directory for each tablet.
  package let directory: String
  package let catalog: CatalogBox
  package let settings: TabletSettings
  package let logger: Logger
  /// Ends the node: a disk failed, or a state that must not be went to disk. Under simulation it crashes the node.
  package let fatal: @Sendable (String) -> Void
  /// Hands one frame of Raft messages to a node; may drop it.
  package let post: @Sendable (NodeID, [UInt8]) -> Void
  /// Asks another node, with a time limit in nanoseconds.
  package let call: @Sendable (NodeID, NodeService, [UInt8], UInt64) async throws -> [UInt8]
  /// The way to transactions' other tablets and to their gateways.
  package let peers: TransactionPeers
  /// All nodes of the cluster that this one knows: any of them may lead the catalog's tablet.
  package let nodes: @Sendable () -> [NodeID]
  /// Asked on the loop.
  package let processorTimes: @Sendable () -> ProcessorTimes
  package let counters = TabletCounters()
  let history = NeededHistoryBox()
  let offers = ReadOffers()
  let evaluator: any Evaluator
  let backlogFiles: BacklogFiles

  package init(
    node: NodeID, runtime: Runtime, loop: any Loop, clock: HybridClock, log: WriteAheadLog, reachedTime: ReachedTime,
    engine: any StorageEngine, compactor: Compactor, directory: String, catalog: CatalogBox, settings: TabletSettings,
    evaluator: any Evaluator, encryptedFiles: StoreFiles? = nil, logger: Logger,
    fatal: @escaping @Sendable (String) -> Void, post: @escaping @Sendable (NodeID, [UInt8]) -> Void,
    call: @escaping @Sendable (NodeID, NodeService, [UInt8], UInt64) async throws -> [UInt8], peers: TransactionPeers,
    nodes: @escaping @Sendable () -> [NodeID], processorTimes: @escaping @Sendable () -> ProcessorTimes
  ) {
    self.processorTimes = processorTimes
    self.nodes = nodes
    self.peers = peers
    self.node = node
    self.runtime = runtime
    self.loop = loop
    self.clock = clock
    self.log = log
    self.reachedTime = reachedTime
    self.engine = engine
    self.compactor = compactor
    self.directory = directory
    self.catalog = catalog
    self.settings = settings
    self.logger = logger
    self.fatal = fatal
    self.post = post
    self.call = call
    self.evaluator = evaluator
    backlogFiles = BacklogFiles(runtime.files, encrypted: encryptedFiles)
  }
}

/// Numbers that tests and simulations turn.
package struct TabletSettings: Sendable {
  /// Nanoseconds between two ticks of the Raft groups. Every tick wakes the node up: one for each heartbeat is enough,
  /// and elections after 1 to 2 seconds need no finer ones.
  package var tickNanoseconds: UInt64 = 200_000_000
  package var raft: RaftSettings
  /// How far ahead of the clock a leader asks its followers to confirm its horizon, in microseconds: reads are served
  /// up to the confirmed horizon, and a new leader's writes start behind it.
  package var horizonMicroseconds: UInt64 = 400_000
  /// Ticks without a request after which a leader lets its horizon rest; the next read waits for a round of its own.
  package var horizonIdleTicks = 10
  /// Ticks between two times that a leader closes for its followers, and between two that a distant read replica asks for.
  package var closeTicks = 5
  package var readerRefreshTicks = 25
  /// Ticks without a request after which the whole group rests.
  package var restTicks = 150
  /// While more replicas of a loop are awake, its groups rest after `horizonIdleTicks`.
  package var awakeReplicasMax = 256
  /// Ticks between two looks at the sizes of memtables; asking the engine costs microseconds for each tablet.
  package var flushTicks = 2
  /// Ticks between two looks for documents of relations that were dropped.
  package var dropTicks = 300
  /// Ticks between two looks for tablets whose preferred leader is well again.
  package var preferenceTicks = 15
  /// Ticks over which a leader counts its requests, and measures its load.
  package var workTicks = 150
  /// How long a preferred replica that did not take the lead is left alone, in nanoseconds.
  package var preferencePauseNanoseconds: UInt64 = 60_000_000_000
  /// How long a leader that cuts its tablet keeps new statements waiting at first, in nanoseconds (`cutTimeout`).
  package var handOverNanoseconds: UInt64 = 300_000_000
  /// How long a leader that hands over waits for running statements, and for large transactions to spill, in nanoseconds.
  package var drainNanoseconds: UInt64 = 3_000_000_000
  /// Bytes of writes and locks that a leader hands over through the log.
  package var handedOverBytesMax = 8 << 20
  /// How long a node that stops waits for an heir to take the lead of a tablet, in nanoseconds.
  package var heirTimeoutNanoseconds: UInt64 = 500_000_000
  /// Elections that the replicas of a loop begin in one tick, beside the catalog's.
  package var campaignsPerTick = 64
  /// Leaders that are handed over in one look for preferred leaders.
  package var transfersAtOnce = 16
  /// Bytes of memtables of all tablets of this loop above which the largest is flushed.
  package var memtableBytesMax = 64 << 20
  /// A tablet with this many bytes in its memtable is flushed.
  package var tabletMemtableBytesMax = 24 << 20
  /// Log segments above which the tablets that need the oldest one are flushed.
  package var logSegmentsMax = 3
  /// Bytes of log entries kept in memory behind a flush, for followers that are a little behind.
  package var logTailBytes = 8 << 20
  /// The same for all tablets of this loop together: where there are many, each keeps less.
  package var logTailsBytesMax = 64 << 20
  /// How long a replica keeps entries in its `Backlog` for a member that is away, in nanoseconds. With 0 it keeps only those behind
  /// a checkpoint that is on its way.
  package var backlogNanoseconds: UInt64 = 900_000_000_000
  /// A backlog may grow to the size of its tablet's store, and to so many bytes in any case.
  package var backlogBytesMin = 16 << 20
  /// Bytes of checkpoints that the node sends and fetches in a second, together,
  package var copyBytesPerSecond = 64 << 20
  /// in pieces of this size.
  package var chunkBytes = 1 << 20
  /// Writes that may wait at a leader, for locks or for consensus; above it, requests are told to come again.
  package var operationsMax = 20_000
  /// How long a leader tries to hand over what a full disk keeps it from writing before it refuses writes, in nanoseconds.
  package var fullDiskTimeoutNanoseconds: UInt64 = 3_000_000_000
  /// How long the log waits for a sync before the disk counts as stalled, in nanoseconds.
  package var stallNanoseconds: UInt64 = 2_000_000_000
  /// The same before a leader goes whose followers have synced: as long as they would wait for a silent one.
  package var leaderStallNanoseconds: UInt64 = 1_000_000_000
  /// Bytes of its stores that a node reads in a second, to find damage.
  package var scrubBytesPerSecond = 4 << 20
  /// Ticks before the first pass over all stores, and between two passes.
  package var scrubTicks = (first: 3_000, later: 432_000)
  /// Ticks between two attempts to flush a store that found no room.
  package var fullFlushTicks = 10
  /// Ticks between two attempts to hand over to somebody who shows that there is room, and to somebody who does not.
  package var handOverTicks = 10
  package var blindHandOverTicks = 150
  /// How long a write outside of transactions waits for row locks, in nanoseconds. Its gateway then runs it in a transaction,
  /// which system views show and the deadlock search follows.
  package var lockWaitNanoseconds: UInt64 = 500_000_000
  /// How long versions that are superseded stay readable, in microseconds.
  package var historyMicroseconds: UInt64 = 900_000_000
  /// The age up to which a snapshot or a statement keeps its history beyond that, in microseconds.
  package var historyHoldMicroseconds: UInt64 = 86_400_000_000
  /// Bytes of garbage that a store must hold to be worth a compaction.
  package var garbageBytesMin = 8 << 20
  /// A store is compacted when this share of it may be garbage.
  package var garbageShareMax = 0.5
  /// Threads of a host that run scans,
  package var scanThreads = 2
  /// and the least bytes on disk that one of them takes of a scan that runs on several.
  package var scanPartBytesMin = 1 << 20
  /// Rows that one request changes in a turn of its own; a larger statement runs in a transaction.
  package var evaluatedKeysMax = 2_000
  /// A write of so many rows takes one lock for all of them, where no other request has or wants one.
  package var rangeLockKeysMin = 8
  /// A statement of a transaction finds and locks so many rows of a tablet at a time,
  package var searchedKeysMax = 1_000
  /// and evaluates so many of them in one turn of the loop.
  package var slicedKeysMax = 100
  /// It leaves the rest of them to another request once its answer has so many bytes.
  package var answerBytes = 8 << 20
  /// What one transaction has written to one tablet goes to the store where it takes more memory than this, in bytes;
  /// beyond twice as much, its statements wait for that.
  package var spillBytes = 16 << 20
  /// And than this, while all transactions of the loop's tablets together take more than `overlayBytesMax`.
  package var crowdedSpillBytes = 4 << 20
  package var overlayBytesMax = 256 << 20
  /// Rows that one transaction may lock in one tablet without changing them: these locks are in its leader's memory.
  package var rowLocksMax = 500_000
  /// What one transaction may write to the catalog before it commits, in bytes: it is in its leader's memory.
  package var transactionBytesMax = 256 << 20
  /// A piece of a transaction that is staged in one entry of the log, in bytes.
  package var stagedPieceBytesMax = 1 << 20
  /// Keys of rows that it has locked and not changed, in bytes: they are staged in one entry.
  package var stagedLockBytesMax = 24 << 20
  /// A piece of what it spills, in one entry of the log, in bytes: other requests wait while a replica applies it.
  package var spilledPieceBytesMax = 128 << 10
  /// Staged documents that one entry of the log commits.
  package var resolvedDocumentsMax = 8192
  /// Documents, and bytes of them, that one entry of the log takes out of a large transaction's intents.
  package var resolvedIntentsMax = 1_000
  package var resolvedIntentBytesMax = 1 << 20
  /// Batches that a replica writes to its store in one turn: a follower that was away may have very much to apply.
  package var appliedBatchesMax = 32
  /// How long work that no request waits for may wait for more of its kind, in nanoseconds: resolutions, appends for spare
  /// followers, and a follower's writes to its store.
  package var delayNanoseconds: UInt64 = 10_000_000
  /// A transaction whose gateway was not heard of for so long is given up, in nanoseconds.
  package var transactionExpiryNanoseconds: UInt64 = 4_000_000_000
  /// The same where the connection to the gateway's node broke, counted from then; longer than its heartbeats are apart.
  package var lostGatewayNanoseconds: UInt64 = 1_000_000_000
  /// What is staged and not resolved for so long is asked for, in nanoseconds.
  package var recoveryNanoseconds: UInt64 = 1_000_000_000
  /// A decision that is not forgotten for so long is brought to the participants by its tablet, in nanoseconds.
  package var decisionNanoseconds: UInt64 = 3_000_000_000
  /// A tablet with so many bytes on the disk is cut in two; 0 for none.
  package var splitBytes = 512 << 20
  /// Ticks between two looks for such tablets, and for stores that still have rows of other tablets.
  package var splitTicks = 50
  /// A tablet that is to be cut is flushed before if so much of it is in memory.
  package var splitMemtableBytesMax = 4 << 20
  /// How long a tablet that was too busy to be cut is left alone, in nanoseconds.
  package var splitPauseNanoseconds: UInt64 = 5_000_000_000
  /// Neighbours are merged by themselves if they have no more than this together, in bytes; 0 for none.
  package var mergeBytes = 4 << 20
  /// And if its leader has had few requests for so many times `workTicks`.
  package var mergeQuietLooks: UInt64 = 20
  /// A tablet is taken over by another one if it has no more than this, in bytes: its rows go through that one's log,
  package var mergedBytesMax = 16 << 20
  /// so many bytes at a time.
  package var takenBytesMax = 512 << 10
  /// A command takes writes up to about this many bytes; the rest goes into the next entry.
  package var commandBytesMax = 1 << 20
  /// A sorted run of so many bytes becomes a file of its own.
  package var filedRunBytesMin = 256 << 10
  /// Bytes of entries in one frame to another node.
  package var frameBytesMax = 1 << 20

  package init() {
    raft = RaftSettings()
    raft.electionTicks = 5
    raft.heartbeatTicks = 1
    raft.namesSuccessor = true
    raft.horizonReserve = 400_000 << HybridTime.logicalBits
  }
}

extension TabletSettings {
  package var ticksPerSecond: Int { Int(1_000_000_000 / tickNanoseconds) }

  /// The length of a window in which load is measured.
  package var windowNanoseconds: UInt64 { UInt64(workTicks) * tickNanoseconds }

  /// Lets memtables and log grow with the memory for the node's clients. A start replays the log, which bounds both.
  package mutating func scale(toMemoryBytes bytes: Int, logSegmentBytes: Int) {
    let more = min(max(bytes / 16, memtableBytesMax), 512 << 20) - memtableBytesMax
    memtableBytesMax += more
    logSegmentsMax += more / logSegmentBytes
  }

  /// Divides the memory that each loop would take alone among a node's loops. Each keeps enough for one busy tablet.
  package mutating func share(amongLoops count: Int) {
    memtableBytesMax = max(memtableBytesMax / count, tabletMemtableBytesMax)
    logTailsBytesMax = max(logTailsBytesMax / count, logTailBytes)
    overlayBytesMax = max(overlayBytesMax / count, 2 * spillBytes)
    scanThreads = min(max(2, count), 16)
  }
}

/// The requests that nodes answer each other; the raw value travels in the frame.
package enum NodeService: UInt8, Sendable, CaseIterable {
  case mutate = 1
  case read = 2
  case installCheckpoint = 3
  case readCheckpoint = 4
  /// The replicas of a node (`ReplicaStatus`) and its catalog version.
  case status = 5
  /// A catalog change, for the catalog's leader.
  case changeCatalog = 6
  /// A range of sequence values, from the catalog's leader.
  case takeSequence = 7
  /// Answers when the node's catalog has reached a version.
  case awaitCatalog = 8
  /// A node says who and where it is, to the catalog's leader.
  case registerNode = 9
  /// A step of a transaction, for a tablet's leader.
  case transaction = 10
  /// A gateway's transactions are alive.
  case heartbeat = 11
  /// The hybrid time of a node.
  case clock = 12
  /// Tablets say which transactions of a gateway wait, and for whom.
  case waitReports = 15
  /// A probe along the edges of who waits for whom.
  case deadlockProbe = 13
  /// A transaction has to give up, to break a deadlock.
  case deadlockVictim = 14
  /// A damaged replica asks the leader for a checkpoint to begin anew from.
  case rebuildReplica = 16
  /// A node asks the catalog's leader for a catalog lease.
  case renewCatalogLease = 17
  /// The transactions that a node's gateway has open.
  case openTransactions = 20
  /// The sessions of a node's SQL front.
  case sessions = 21
  /// A signal for a session of the node (`pg_cancel_backend`, `pg_terminate_backend`).
  case signalSession = 22
  /// A client's cancel request, which came to another node than its session's.
  case cancelRequest = 23
  /// What a node says of its data folder.
  case folder = 24
  /// How far a node has encrypted its files.
  case encryptionStatus = 38
  /// Has a node make a new key for its files.
  case rotateKey = 39
  /// The members of a tablet's group, and changes of them, for its leader.
  case membership = 25
  /// A read as of a past time, for any replica of a tablet.
  case readPast = 26
  /// A time up to which a tablet's past does not change any more, from its leader.
  case closedTime = 27
  /// A replica of a global table asks its leader for a read lease.
  case readLease = 90
  /// A leader tells a holder of a read lease which keys it writes.
  case writeNotice = 91
  /// A node that stops asks a leader to end its read lease.
  case returnReadLease = 92
  /// Whether a replica has made one of a new tablet.
  case hasForked = 28
  /// Whether a gateway still has a transaction whose locks are kept.
  case keepsLocks = 29
  /// How many bytes each relation has in the tablets that a node leads.
  case relationSizes = 30
  /// Messages for the sessions that listen to their channels.
  case channelMessages = 31
  /// Which transactions of a gateway have written to tables, or locked rows of them.
  case tableUsers = 32
  /// Answers when the earlier commits of a node have published their notifications.
  case notificationTurns = 33
  /// Steps of transactions for several tablets that one node leads.
  case transactionSteps = 34
  /// The history that the snapshots and statements of a node hold.
  case historyHolds = 40
  /// A time for a snapshot of some keys, from their tablet's leader.
  case snapshotTime = 45
  /// A whole query, for its tablet's leader.
  case leaderRead = 46
  /// The work of a query on one range of hashes, for the leader of that range.
  case queryPart = 47
  /// A statement, for the node that leads its rows.
  case homeStatement = 48
  /// That node asks the statement's gateway for values of a sequence.
  case homeValues = 49
  /// Values of a sequence, from the leader that holds it.
  case heldValues = 110
  /// What a node has left of a sequence's newest range.
  case leftValues = 111
  /// The rows of `pg_stat_statements` that a node has counted.
  case statements = 50
  /// `pg_stat_statements_reset`.
  case resetStatements = 51
  /// The figures of a node's last hour, for `/activity`.
  case recentActivity = 52
  /// A node's alarms about its disk, its clock and its certificates, and its repairs.
  case alarms = 53
  /// What a node has measured of itself, for the views of schema `sys`.
  case monitor = 57
  /// Stored versions of some keys, from their tablet's leader.
  case export = 60
  /// A part of a backup or a restore, for a node that may hold its rows.
  case backupTask = 61
  /// Has a node write the index entries of the rows that it leads.
  case indexShare = 77
  /// Has a node make its replica of a branch's tablet out of the files of another one.
  case link = 62
  /// Answers when one of some tablets has a write, for an idle stream of changes.
  case writeWatch = 63
  /// What a tablet's leader is busy with (`LeaderActivity`).
  case leaderActivity = 78
}

/// The one-way messages between nodes.
package enum NodeChannel: UInt8, Sendable {
  case raft = 1
  /// Every node has a version of the catalog, or no lease for an earlier one.
  case catalogSpread = 8
}
