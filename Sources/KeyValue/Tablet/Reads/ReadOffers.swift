import Keys
import MVCC
import Operations
import Raft
import Runtime
import Schema
import Storage
import Synchronization
import Traces
import Values

/// A leader's permission for other loops to read its store ("Reads on other loops" on the module's page).
struct ReadOffer: Sendable {
  var store: any Store
  /// A safe time, at or after every applied write.
  var time: HybridTime
  /// No applied write is later.
  var appliedTime: HybridTime
  /// The transactions that are prepared. Reads of their rows have to wait on the tablet's loop.
  var prepared: [TransactionLedger.Staged]
  /// The end of the leader's lease, in monotonic nanoseconds.
  var leaseEnd: UInt64
  /// `TabletLeader.since`.
  var tenure: UInt64
  var historyCutoff: HybridTime
  /// Keys from here on belong to another tablet.
  var end: [UInt8]?
  var relations: [TableID: TabletReplica.HeldRelation]

  func has(_ selection: KeySelection) -> Bool {
    end.map(selection.reaches) != true && !prepared.contains { $0.writes(in: selection) { _ in true } }
  }
}

/// The read offers of one host's leaders.
final class ReadOffers: Sendable {
  private struct Entry {
    var offer: ReadOffer?
    /// The uses of the offer since it was published, by the node that asked.
    var uses: [NodeID: Int] = [:]
  }

  private let entries = Mutex<[TabletID: Entry]>([:])
  private let rewrites = Atomic<UInt64>(0)

  /// Changes before a compaction can drop the rows that a split has given away.
  var rewriteCount: UInt64 { rewrites.load(ordering: .sequentiallyConsistent) }

  func beginRewrite() { rewrites.add(1, ordering: .sequentiallyConsistent) }

  /// - Returns: the uses of the previous offer.
  func replace(_ tablet: TabletID, with offer: ReadOffer?) -> [NodeID: Int] {
    entries.withLock { entries in
      let old =
        if let offer { entries.updateValue(Entry(offer: offer), forKey: tablet) } else {
          entries.removeValue(forKey: tablet)
        }
      return old?.uses ?? [:]
    }
  }

  func offer(of tablet: TabletID) -> ReadOffer? { entries.withLock { $0[tablet]?.offer } }

  func use(_ tablet: TabletID, for origin: NodeID) -> ReadOffer? {
    entries.withLock { entries in
      entries[tablet]?.uses[origin, default: 0] += 1
      return entries[tablet]?.offer
    }
  }
}

extension TabletReplica {
  /// Called at the end of each turn, before its messages and answers leave.
  func publishReadOffer() {
    guard environment.runtime.loops.count > 1 else { return }
    guard let leader, leader.hasAdoptedStaged, !hasIntents, obstacle(Void.self) == nil, let store,
      let leaseEnd = raft.leaseEnd, let time = leader.unwrittenTime(wanted: nil)
    else { return replaceReadOffer(with: nil) }
    servedLast = max(servedLast, Served(time: time, applied: raft.appliedIndex))
    replaceReadOffer(
      with: ReadOffer(
        store: store, time: time, appliedTime: appliedTime, prepared: Array(ledger.staged.values), leaseEnd: leaseEnd,
        tenure: leader.since, historyCutoff: historyCutoff, end: cuts.last?.key,
        relations: relations))
  }

  /// Whether a large transaction has rows beside the versions.
  var hasIntents: Bool { unwritten != nil || ledger.staged.values.contains { $0.spill != nil } }

  func withdrawReadOffer() { replaceReadOffer(with: nil) }

  private func replaceReadOffer(with offer: ReadOffer?) {
    guard hasReadOffer || offer != nil else { return }
    hasReadOffer = offer != nil
    for (node, count) in environment.offers.replace(id, with: offer) {
      origins.count(node, times: count)
      ticksUnused = 0
    }
  }
}

extension TabletHost {
  /// As `readAtOnce`, on any thread. Off the host's loop it serves only reads that have no writes of their own to see.
  nonisolated package func readOnCallingThread(_ request: ReadRequest, from origin: NodeID? = nil) -> ReadAnswer? {
    let span = beginSpan("read", in: request.tablet, table: request.read.table)
    let answer =
      loop.isCurrent ? assumeIsolated { $0.readAtOnce(request, from: origin) } : readOffered(request, from: origin)
    if answer != nil { span?.end() }
    return answer
  }

  private nonisolated func readOffered(_ request: ReadRequest, from origin: NodeID?) -> ReadAnswer? {
    guard request.transaction == nil, let view = view(of: request.tablet, at: request.time, from: origin),
      let (reader, held) = view.reader(of: request.read.table, version: request.read.schemaVersion),
      view.offer.has(request.read.selection),
      let batch = shortBatch(request, by: reader, held, at: view.time),
      isIntact(view)
    else { return nil }
    return ReadAnswer(batch, at: view.time, on: environment.node)
  }

  /// As `snapshotTimeAtOnce`, on any thread.
  nonisolated package func snapshotTimeOnCallingThread(_ request: SnapshotTimeRequest, from origin: NodeID? = nil)
    -> HybridTime?
  {
    if loop.isCurrent { return assumeIsolated { $0.snapshotTimeAtOnce(request) } }
    guard let view = view(of: request.tablet, at: nil, from: origin), view.offer.has(.ranges(request.ranges)),
      request.isWithinTablet(in: view.catalog)
    else { return nil }
    return view.time
  }

  /// - Parameter time: nil for the offer's own.
  nonisolated func view(of tablet: TabletID, at time: HybridTime?, from origin: NodeID?) -> OfferedView? {
    guard environment.runtime.loops.count > 1 else { return nil }
    let rewriteCount = environment.offers.rewriteCount
    guard let offer = environment.offers.use(tablet, for: origin ?? environment.node), time ?? offer.time <= offer.time,
      environment.runtime.clock.monotonicNanoseconds() < offer.leaseEnd
    else { return nil }
    return OfferedView(
      offer: offer, time: time ?? offer.time, catalog: environment.catalog.current, rewriteCount: rewriteCount)
  }

  /// Asked when a read is over: whether no compaction can have dropped what it should have met.
  nonisolated func isIntact(_ view: OfferedView) -> Bool {
    guard environment.offers.rewriteCount == view.rewriteCount, view.time >= view.offer.store.historyCutoff else {
      return false
    }
    environment.runtime.faults.probe("a read runs on another loop than its tablet")
    return true
  }
}
