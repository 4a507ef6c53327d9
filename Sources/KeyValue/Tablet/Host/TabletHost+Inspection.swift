import Coding
import Keys
import Raft
import Storage

/// What a simulation looks at inside a node; nothing in production calls it.
extension TabletHost {
  /// One replica at one instant.
  package struct ReplicaView: Sendable {
    package var tablet: TabletID
    package var replica: UInt64
    package var isServing: Bool
    package var hasLease: Bool
    /// What the replica is and has, in words, for a failure's message.
    package var summary: String { state.description }
    fileprivate var state: ReplicaState
    package var term: UInt64
    package var commitIndex: UInt64
    package var appliedIndex: UInt64
    package var servedLast: Served
    /// The greatest horizon that the replica may have confirmed.
    package var horizon: HybridTime
    /// The replicas that vote, as this one knows; two lists while they change, and an election takes a majority of each.
    package var voters: [[UInt64]]
    /// What transactions have left behind: staged and decided in the ledger, open and locked in memory.
    package var unresolvedCount: Int
    package var openCount: Int
    package var lockedCount: Int
    /// Applied entries behind the index that the caller had seen, as far as they are still in memory.
    package var entries: [Entry]
  }

  /// This node's replicas, in order. `seen` says up to which index the caller knows a tablet's log of this node.
  package func views(seen: (TabletID) -> UInt64) -> [ReplicaView] {
    replicas.values.sorted { $0.id < $1.id }.map { replica in
      let first = max(LogIndex(seen(replica.id)).next, replica.raft.basePosition.index.next)
      return ReplicaView(
        tablet: replica.id, replica: replica.replica.raw, isServing: isServing(replica.id),
        hasLease: replica.raft.leaseIsValid(now: replica.now),
        state: ReplicaState(of: replica), term: replica.raft.term.raw,
        commitIndex: replica.raft.commitIndex.raw, appliedIndex: replica.raft.appliedIndex.raw,
        servedLast: replica.servedLast,
        horizon: HybridTime(rawValue: replica.raft.knownHorizon),
        voters: [replica.raft.configuration.voters, replica.raft.configuration.outgoing].filter { !$0.isEmpty }.map {
          $0.map(\.raw)
        },
        unresolvedCount: replica.ledger.staged.count + replica.ledger.decisions.count,
        openCount: replica.leader?.transactions.count ?? 0, lockedCount: replica.leader?.locks.lockedCount ?? 0,
        entries: first <= replica.raft.appliedIndex
          ? replica.raft.entries(from: first, through: replica.raft.appliedIndex) : [])
    }
  }

  /// Everything that the store of a replica holds of its documents: each version's key and value, in key order.
  package func versions(of tablet: TabletID) throws -> [(key: [UInt8], value: [UInt8])] {
    guard let store = replicas[tablet]?.store else { return [] }
    var versions: [(key: [UInt8], value: [UInt8])] = []
    var cursor = try store.cursor(.regular, lower: [], upper: nil, pointPrefix: nil)
    while cursor.isValid {
      if !VersionedKey.isReserved(cursor.key.span) { versions.append((cursor.key, cursor.value)) }
      try cursor.next()
    }
    return versions
  }

  /// How many intents the store of a replica holds.
  package func intentCount(of tablet: TabletID) throws -> Int {
    guard let store = replicas[tablet]?.store else { return 0 }
    var count = 0
    var cursor = try store.cursor(.intents, lower: [], upper: nil, pointPrefix: nil)
    while cursor.isValid {
      count += 1
      try cursor.next()
    }
    return count
  }

  /// Reads before it are refused. The catalog keeps no history for readers.
  package func historyCutoff(of tablet: TabletID) -> HybridTime {
    replicas[tablet].map { tablet == .catalog ? $0.appliedTime : $0.historyCutoff } ?? .zero
  }

  /// How many answers a leader keeps for the retries of open transactions.
  package func answerCount(of tablet: TabletID) -> Int {
    replicas[tablet]?.leader?.transactions.values.reduce(0) { $0 + $1.answerCount } ?? 0
  }

  /// The requests that a replica remembers, as its meta record would hold them. Rows are left out: each replica erases
  /// those in its own time.
  package func rememberedRequests(of tablet: TabletID) -> [UInt8] {
    var writer = ByteWriter()
    guard var retries = replicas[tablet]?.retries else { return [] }
    retries.eraseRows(of: retries.answersWithRows)
    retries.write(to: &writer)
    return writer.bytes
  }
}

/// What a failure's message says of a replica. A simulation takes fifty views a second, and only a failure needs the words.
private struct ReplicaState: Sendable, CustomStringConvertible {
  let node: NodeID
  let role: Role
  let term: Term
  let leader: NodeID?
  let log: (base: LogPosition, last: LogPosition, durable: LogIndex, committed: LogIndex, applied: LogIndex)
  let hasLease: Bool
  let hasStore: Bool
  let isInstalling: Bool

  init(of replica: TabletReplica) {
    node = replica.environment.node
    role = replica.raft.role
    term = replica.raft.term
    leader = replica.leaderNode
    log = (
      replica.raft.basePosition, replica.raft.lastPosition, replica.raft.persistedIndex, replica.raft.commitIndex,
      replica.raft.appliedIndex
    )
    hasLease = replica.raft.leaseIsValid(now: replica.now)
    hasStore = replica.store != nil
    isInstalling = replica.isInstalling
  }

  var description: String {
    "\(node) \(role) of term \(term), leader \(leader?.description ?? "none"), log \(log.base)…\(log.last), durable "
      + "\(log.durable), committed \(log.committed), applied \(log.applied), \(hasLease ? "lease" : "no lease"), "
      + "\(hasStore ? "store" : "no store")\(isInstalling ? ", installing" : "")"
  }
}
