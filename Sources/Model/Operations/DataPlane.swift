import Batches
import CatalogChanges
import Keys
import PlacementRules
import Schema
import Values

/// What the SQL front asks of the cluster. The gateway of a node implements it; tests have one in memory.
///
/// Every call may throw `SQLError`: with 40003 where the outcome cannot be known, 57014 when the statement was cancelled
/// or its deadline passed before anything was written.
package protocol DataPlane: AnyObject, Sendable {
  /// The newest catalog that this node knows; never waits.
  var catalog: CatalogSnapshot { get }

  /// Whether `catalog` has every change that any client was told of, through whichever node; never waits.
  var catalogIsCurrent: Bool { get }

  /// Waits, for a while, until it is.
  /// - Throws: 57P03 where this node does not hear from the catalog; 57014 where the task was cancelled.
  func requireCurrentCatalog(deadline: Deadline?) async throws(SQLError)

  /// Opens a read at one consistent time over all its tablets; rows come in batches, with back-pressure.
  /// For a `.groups` pipeline the batches hold partial groups, to be merged by the caller.
  func read(_ read: TableRead, deadline: Deadline?) async throws(SQLError) -> any RowBatches

  /// Runs a query at its tablet's leader.
  func ship(_ read: LeaderRead, deadline: Deadline?) -> LeaderOutcome

  /// Whether this node leads a tablet, as far as it knows.
  func leads(_ tablet: TabletID) -> Bool

  /// A transaction of several statements. Nothing is sent anywhere before its first one.
  func begin(_ options: TransactionOptions) -> any Transaction

  /// Locks the key of a read, with or without a row, outside of any other transaction.
  /// - Parameter locking: names that key as its `keptKey`.
  func keepLock(of read: TableRead, _ locking: RowLocking, options: TransactionOptions, deadline: Deadline?)
    async throws(SQLError) -> any KeptLock

  /// How many tablets hold rows of this selection.
  func tabletCount(of selection: KeySelection, in table: TableDescriptor) -> Int

  /// Makes a statement's change when no transaction has written to the tables that it is about, or locked their rows. Others that
  /// come later wait for the change.
  /// - Parameter options: of the transaction that waits. Its lock timeout limits each wait for another transaction.
  func change(
    _ change: CatalogChange, options: TransactionOptions, deadline: Deadline?
  ) async throws(SQLError) -> CatalogChangeResult

  /// Changes the catalog; returns when every node that serves has the change. Transactions that use its tables have a few
  /// seconds left.
  func change(_ change: CatalogChange, deadline: Deadline?) async throws(SQLError) -> CatalogChangeResult

  /// Says that a statement of this node begins, or ends, its work on an index or a table that is not finished. What no node
  /// works on is taken back by the catalog's leader after a while: its node has stopped.
  func works(on relation: TableID, _ isWorking: Bool)

  /// Takes the next values of a sequence from this node's cached range, or fetches a new range. Waits for another transaction
  /// that has restarted the sequence or changed its options.
  func nextValues(of sequence: TableID, count: Int, for user: SequenceUser) async throws(SQLError) -> [Int64]

  /// The same if this node has them all; nil, with none taken, if not.
  func cachedValues(of sequence: TableID, count: Int, in transaction: TransactionID?) -> [Int64]?

  /// As `Transaction.ship`, for a change that is a `READ COMMITTED` transaction of its own.
  /// - Returns: nil where the leader declines.
  func ship(_ write: LeaderWrite, deadline: Deadline?) async throws(SQLError) -> MutationResult?

  /// The position of a sequence, or a later one: other nodes may have values that they have not used.
  func position(of sequence: TableID, in transaction: TransactionID?) async throws(SQLError) -> SequencePosition

  /// Gives back the values that this node has taken and not used. They become a gap where another node has taken later ones.
  func returnValues(of sequence: TableID, in transaction: TransactionID?) async throws(SQLError)

  /// Facts for the views of schema `sys`; asks all live nodes, skips those that do not answer in time.
  func clusterStatus() async -> ClusterStatus

  /// How many bytes the rows of each table, partition and index take, about; asks all live nodes.
  func relationSizes() async -> [TableID: UInt64]

  /// From now on the statements of all nodes mind the table locks of this session.
  func mind(_ locks: SessionLocks)

  /// Whether a migration has a table, or waits for one, at which PostgreSQL's queries would wait.
  var excludesReaders: Bool { get }

  /// First waits for the migrations whose tables the session has read since they claimed them.
  /// Returns when the other sessions' present locks on some tables have ended, as far as they cross the mode of a session's statement.
  /// - Parameter transaction: that of the waiting statement, if it has begun. In the strongest mode, later writers queue behind it.
  func awaitLocks(
    on tables: [TableID], upTo origin: SessionLocks.Origin, before session: SessionLocks,
    in transaction: TransactionID?, options: TransactionOptions,
    deadline: Deadline?
  ) async throws(SQLError)

  /// The transactions that all live nodes' gateways have open, oldest first; skips nodes that do not answer in time.
  func openTransactions() async -> [TransactionActivity]
  /// The readers of all nodes that keep history from being collected, oldest first.
  func historyHolds() async -> [HistoryHold]

  /// By name, with every change that any client was told of. Where the catalog's leader is silent, as this node knows them.
  func replicationSlots() async -> [ReplicationSlot]

  /// What differs, as of one snapshot, between a table and its indexes, and between the replicas of each: a sentence for each finding.
  /// - Throws: 40001 where the table's definition changes meanwhile.
  func inconsistencies(of table: TableID, deadline: Deadline?) async throws(SQLError) -> [String]

  /// The sessions of all other live nodes, by process id.
  func otherSessions() async -> [SessionStatus]

  /// For a transaction with messages that is about to commit; nil where their order needs no care.
  func beginNotificationTurn() -> (any NotificationTurn)?

  /// Brings messages of channels to the sessions of all other live nodes.
  func tell(_ messages: [ChannelMessage]) async

  /// Sends a signal to a session of another node.
  /// - Returns: whether there is such a session.
  func signal(_ signal: SessionSignal, to processID: Int32) async -> Bool
}

/// Rows of a read, pulled batch by batch. Dropping it ends the read.
package protocol RowBatches: AnyObject, Sendable {
  /// The next rows, at least one, or nil at the end.
  func next() async throws(SQLError) -> [Row]?

  /// The same in the form in which they are there.
  func nextBlock() async throws(SQLError) -> RowBlock?

  /// All rows that are left, if they are there already. A reader takes either these or the batches.
  var readyRows: [Row]? { get }
}

extension RowBatches {
  package var readyRows: [Row]? { nil }
  package func nextBlock() async throws(SQLError) -> RowBlock? { try await next().map { .rows($0) } }
}

package enum RowBlock: Sendable {
  case rows([Row])
  /// Each column of the read's projection at its place.
  case columns([Batch])

  /// - Parameter types: of the read's projection.
  package func rows(types: [TypeKind]) -> [Row] {
    switch self {
    case .rows(let rows): rows
    case .columns(let batches): batches.flatMap { $0.rows(types: types) }
    }
  }

  package var count: Int {
    switch self {
    case .rows(let rows): rows.count
    case .columns(let batches): batches.reduce(0) { $0 + $1.count }
    }
  }
}

/// What `sys.nodes`, `sys.tables`, `sys.tablets` and `/status` show.
package struct ClusterStatus: Sendable {
  package var nodes: [NodeStatus]
  package var tablets: [TabletStatus]
  /// The cluster's id, as the setting of a node has it.
  package var cluster: String
  package init(nodes: [NodeStatus], tablets: [TabletStatus], cluster: String = "") {
    self.nodes = nodes
    self.tablets = tablets
    self.cluster = cluster
  }
}

package struct NodeStatus: Sendable {
  package var node: NodeDescriptor
  package var isLive: Bool
  /// Microseconds since the connection to the node was lost; 0 while there is one, and for this node.
  package var silentMicroseconds: UInt64
  /// Tablets it leads, and replicas it holds.
  package var leaderCount: Int
  package var replicaCount: Int
  package var catalogVersion: UInt64
  /// Replicas that lost data and wait to be rebuilt; not among those that it holds.
  package var damagedCount: Int
  package var load: NodeLoad
  /// The node that asks works these two out from its own catalog; they do not travel.
  package var votesOnCatalog = false
  /// Of a drained node: what keeps it from leaving (`NodeDrain`).
  package var drainWaitsFor: [String] = []
  package init(
    node: NodeDescriptor, isLive: Bool, silentMicroseconds: UInt64, leaderCount: Int, replicaCount: Int,
    catalogVersion: UInt64, damagedCount: Int = 0, load: NodeLoad = NodeLoad()
  ) {
    self.node = node
    self.isLive = isLive
    self.silentMicroseconds = silentMicroseconds
    self.leaderCount = leaderCount
    self.replicaCount = replicaCount
    self.catalogVersion = catalogVersion
    self.damagedCount = damagedCount
    self.load = load
  }
}

package struct TabletStatus: Sendable {
  package var tablet: TabletDescriptor
  /// Nil while there is none, or none that answers.
  package var leader: NodeID?
  package var term: UInt64
  package var commitIndex: UInt64
  /// By replica: the last log index that it is known to hold, 0 where unknown.
  package var matchIndexes: [NodeID: UInt64]
  /// Bytes of the leader's store on disk and in memory.
  package var sizeBytes: UInt64
  /// Of new replicas that fetch a checkpoint.
  package var copies: [NodeID: CopyProgress] = [:]
  package var load = TabletLoad()
  package init(
    tablet: TabletDescriptor, leader: NodeID?, term: UInt64, commitIndex: UInt64, matchIndexes: [NodeID: UInt64],
    sizeBytes: UInt64
  ) {
    self.tablet = tablet
    self.leader = leader
    self.term = term
    self.commitIndex = commitIndex
    self.matchIndexes = matchIndexes
    self.sizeBytes = sizeBytes
  }
}
