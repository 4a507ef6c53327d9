import Keys
import MVCC
import Mutants
import Raft
import Schema

/// A leader's side of read leases. It keeps each write in the leader's queue until all holders know its keys (I-NOTICE).
///
/// A leader has one from its first holder on. An operation then gets its time when it leaves the queue.
final class LeaseHolders {
  private struct Holder {
    var epoch: UInt64
    /// The last notice that it has confirmed, and the last one that it was sent.
    var confirmed: UInt64 = 0
    var sent: UInt64 = 0
    /// In monotonic nanoseconds: when that was sent, and since when it owes an answer.
    var sentAt: UInt64 = 0
    var silentSince: UInt64?
    /// The first notice that tells it to give its lease up.
    var firstEnd: UInt64?
    /// Whether the catalog is being asked to end its epoch.
    var isBeingRevoked = false
  }

  private unowned let leader: TabletLeader
  private var holders: [NodeID: Holder]
  private(set) var notice: WriteNotice
  /// How many operations have keys in the notice; nil before the first one.
  private var noticedCount: Int?
  /// For each of the first operations of the queue, the notice that all holders have to confirm; 0 for none.
  private var awaited: [UInt64] = []
  /// Whether the roll in the log names a node that holds no lease any more.
  private var hasOutdatedRoll = false

  private static let repeatNanoseconds: UInt64 = 400_000_000
  private static let timeoutNanoseconds: UInt64 = 1_000_000_000
  /// Beyond so many, a notice names all keys of the relations.
  private static let keysMax = 256

  init(_ roll: LeaseRoll, of leader: TabletLeader) {
    self.leader = leader
    holders = roll.epochs.mapValues { Holder(epoch: $0) }
    notice = WriteNotice(
      tablet: leader.id, stamp: .init(term: leader.tablet.raft.term.raw, number: 0), applied: .zero, keys: [])
  }

  /// Whether all holders know that no write is under way.
  var isSettled: Bool { noticedCount == 0 && holders.values.allSatisfy { $0.confirmed == notice.stamp.number } }

  // MARK: Holders

  /// Adds a holder, and answers when the log has it.
  func enroll(_ node: NodeID, epoch: UInt64, token: RequestToken) {
    let known = holders[node, default: Holder(epoch: epoch)]
    guard known.firstEnd == nil else { return leader.turns.answer(token, .step(.notReady)) }
    holders[node] = epoch > known.epoch ? Holder(epoch: epoch) : known
    queueRoll().join(token)
  }

  /// The notice with which an enrolled node's lease begins; nil where it is no holder any more.
  func grant(to node: NodeID, epoch: UInt64) -> WriteNotice? {
    guard let holder = holders[node], holder.epoch >= epoch, holder.firstEnd == nil else { return nil }
    // It has to be later than a notice that has ended an earlier lease.
    renewNotice()
    leader.turns.mark(leader.tablet)
    return holders[node]?.firstEnd == nil ? notice : nil
  }

  /// Ends a lease by the next notice. A request that comes late costs a restarted node its new lease, and nothing else.
  func dismiss(_ node: NodeID) {
    guard let holder = holders[node], holder.firstEnd == nil else { return }
    renewNotice()
    holders[node]?.firstEnd = notice.stamp.number
    leader.turns.mark(leader.tablet)
  }

  /// Whether this leader or a later one may still take the node for a holder.
  func mayAwait(_ node: NodeID) -> Bool {
    if holders[node] != nil || hasOutdatedRoll { return true }
    return (leader.inFlight.flatMap(\.operations) + leader.queue).contains { operation in
      if case .step(let step) = operation, case .roll = step.kind { true } else { false }
    }
  }

  func confirmed(_ stamp: WriteNotice.Stamp, by node: NodeID) {
    guard stamp.term == notice.stamp.term, var holder = holders[node], stamp.number > holder.confirmed else { return }
    if stamp.number >= holder.firstEnd ?? .max { return remove(node) }
    holder.confirmed = stamp.number
    holder.silentSince = nil
    holders[node] = holder
    leader.turns.mark(leader.tablet)
  }

  /// - Parameter isDone: whether the node surely reads no more under a lease of that epoch.
  func revoked(_ node: NodeID, epoch: UInt64, isDone: Bool) {
    guard holders[node]?.epoch == epoch else { return }
    if isDone { remove(node) } else { holders[node]?.isBeingRevoked = false }
  }

  private func remove(_ node: NodeID) {
    holders[node] = nil
    hasOutdatedRoll = true
    leader.turns.mark(leader.tablet)
  }

  @discardableResult
  private func queueRoll() -> StepOperation {
    hasOutdatedRoll = false
    let roll = LeaseRoll(epochs: holders.mapValues(\.epoch))
    let step = StepOperation(leader.noTransaction, .roll, .write([roll.document]), time: leader.environment.clock.now())
    leader.queue(step)
    return step
  }

  // MARK: The queue

  /// Tells the holders what has changed. Comes with every turn.
  /// - Returns: how many operations of the queue the leader may propose.
  func advance() -> Int {
    if hasOutdatedRoll, leader.mayChangeRoll { queueRoll() }
    let fresh = leader.queue[awaited.count...].map { reach(of: $0) != nil }
    if fresh.contains(true) || unapplied.count != noticedCount { renewNotice() }
    awaited += fresh.map { $0 ? notice.stamp.number : 0 }
    for node in holders.keys.sorted() { remind(node) }
    // A sealed leader refuses them.
    if leader.isSealed || !Rule.writesAwaitHolders.holds { return awaited.count }
    let confirmed = holders.values.map(\.confirmed).min() ?? .max
    return awaited.firstIndex { $0 > confirmed } ?? awaited.count
  }

  /// The first operations have left the queue. The holders' answers have moved the clock past all reads that did not know of them.
  func release(_ operations: [LoggedOperation]) {
    awaited.removeFirst(operations.count)
    for operation in operations { operation.move(to: leader.environment.clock.now()) }
  }

  // MARK: Notices

  private func remind(_ node: NodeID) {
    guard var holder = holders[node], holder.confirmed < notice.stamp.number else { return }
    let now = leader.now
    let silentSince = holder.silentSince ?? now
    holder.silentSince = silentSince
    if holder.sent < notice.stamp.number || now >= holder.sentAt + Self.repeatNanoseconds {
      holder.sent = notice.stamp.number
      holder.sentAt = now
      var own = notice
      own.endsLease = holder.firstEnd != nil
      // The placement rule may forbid the node by now.
      if own.endsLease { own.keys = [.everything] }
      leader.turns.add(.notify(node, own))
    }
    if now >= silentSince + Self.timeoutNanoseconds, !holder.isBeingRevoked {
      holder.isBeingRevoked = true
      leader.turns.add(.revoke(node, epoch: holder.epoch, in: leader.id))
    }
    holders[node] = holder
  }

  private func renewNotice() {
    let reaches = unapplied
    noticedCount = reaches.count
    notice.stamp.number += 1
    notice.applied = leader.tablet.raft.appliedIndex
    notice.keys = Self.keys(of: reaches)
    for (node, holder) in holders where holder.firstEnd == nil && !leader.mayLease(to: node) {
      holders[node]?.firstEnd = notice.stamp.number
    }
  }

  /// The rows that an operation changes for readers.
  private enum Reach {
    case documents([DocumentWrite])
    case range(KeyRange)
  }

  private var unapplied: [Reach] { (leader.inFlight.flatMap(\.operations) + leader.queue).compactMap(reach) }

  private func reach(of operation: LoggedOperation) -> Reach? {
    func rows(_ documents: [DocumentWrite]) -> Reach? {
      documents.allSatisfy { KeyRange.isLess($0.documentKey, KeyRange.firstRow) } ? nil : .documents(documents)
    }
    switch operation.effect {
    case .write(let documents), .decide(_, let documents): return rows(documents)
    case .stage(let piece):
      guard piece.isLast else { return nil }
      // The last piece also prepares what came before it.
      return leader.tablet.ledger.staged[piece.transaction] == nil ? rows(piece.documents) : .range(.everything)
    case .ingest(let run): return .range(run.span)
    case .split, .surrender, .takeOver: return .range(.everything)
    // From a prepare to its resolution, the holder's own ledger keeps it from reading the rows.
    case .resolve, .resolveSpilled, .spill, .forget, .resume, .handOver: return nil
    }
  }

  private static func keys(of reaches: [Reach]) -> [KeyRange] {
    var ranges: [KeyRange] = []
    for reach in reaches {
      switch reach {
      case .range(let range): ranges.append(range)
      case .documents(let documents) where ranges.count + documents.count > keysMax:
        ranges += Set(documents.map { StorageID(startOf: $0.documentKey) }).sorted().map(\.wholeRange)
      case .documents(let documents):
        ranges += documents.map { KeyRange(lower: $0.documentKey, upper: $0.documentKey + [0]) }
      }
    }
    return ranges.merged
  }
}

extension TabletLeader {
  func mayLease(to node: NodeID) -> Bool {
    let catalog = environment.catalog.current
    return catalog.isGlobal(id) && catalog.tablets[id]?.replicas.contains { $0.node == node } == true
  }

  var mayChangeRoll: Bool {
    splitting == nil && handOver == nil && !tablet.refusesWrites && tablet.obstacle(Void.self) == nil
  }

  /// Takes over the holders that earlier leaders have enrolled.
  /// - Returns: false where the store cannot be read.
  func adoptLeaseHolders() -> Bool {
    guard id != .catalog, let store = tablet.store, Rule.leadersAdoptHolders.holds else { return true }
    do {
      let roll = try LeaseRoll(in: store)
      if roll.epochs.isEmpty { return true }
      probe("a new leader adopts holders of read leases")
      leaseHolders = LeaseHolders(roll, of: self)
      return true
    } catch {
      tablet.storeFailed(error, "cannot read its store")
      return false
    }
  }
}
