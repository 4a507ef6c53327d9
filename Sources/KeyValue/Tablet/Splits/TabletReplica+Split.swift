import Keys
import MVCC
import Raft
import Schema
import Values

/// A cut that a leader is about to make: it keeps new writes waiting until the running ones are over.
struct Splitting {
  var cut: TabletCut
  /// How long they have for that, in monotonic nanoseconds. Then the leader gives up for a while.
  var end: UInt64
  var isProposed = false
  /// The open transactions of which the proposed split gives a part to the new tablet.
  var divided: [TransactionID] = []
}

/// A cut that comes next in the log. The replica makes one of the new tablet out of its own store before it goes on.
struct DueFork {
  var cut: TabletCut
  var time: HybridTime
  var index: LogIndex
  /// The parts of open transactions that the new tablet gets.
  var transactions: [UInt8]?
  var isRunning = false
  var isDone = false
}

/// How a tablet is cut in two; the whole of it stands on the module's page, "A split".
extension TabletReplica {
  /// The leader serves nothing from the moment at which it proposes a cut until it is made.
  var isBeingCut: Bool { leader?.splitting?.isProposed == true || dueFork != nil }

  /// Whether a split is about to hold up clients, or does so.
  var isInSplit: Bool {
    guard let child = environment.catalog.current.tablets[id]?.split?.child else { return false }
    return leader?.cutPossibleSince != nil || leader?.splitting != nil || dueFork != nil || cuts.last?.child == child
  }

  /// The new tablet has the members that this one has at the cut, so they must be certain.
  var mayBeCut: Bool {
    raft.membershipIsSettled && isFollowedByReadersOnly && leader?.handOver == nil && !refusesWrites && !storeIsFull
  }

  /// Whether no replica is on its way to vote.
  private var isFollowedByReadersOnly: Bool {
    let replicas = environment.catalog.current.tablets[id]?.replicas ?? []
    return raft.configuration.learners.allSatisfy { learner in
      replicas.contains { $0.replica == learner.raw && $0.isReader }
    }
  }

  /// Whether another tablet has some of the keys by now.
  func hasGivenAway(_ selection: KeySelection) -> Bool { cuts.last.map { selection.reaches($0.key) } ?? false }

  /// Whether a tablet was cut out of this one by an entry of the log that is not applied here.
  func hasYetToMake(_ tablet: TabletDescriptor) -> Bool {
    tablet.parent == id && !cuts.contains { $0.child == tablet.id }
  }

  /// What somebody is told who asks for such keys. As long as the catalog does not name the new tablet, he can only wait.
  func answerToGivenAway<Value>() -> TabletAnswer<Value> {
    guard let end = cuts.last?.key, let tablet = environment.catalog.current.tablets[id],
      KeyRange.isLess(end, tablet.upper)
    else { return .moved }
    probe("a request waits until the catalog names a new tablet")
    return .notReady
  }

  /// What the new tablet's replica begins with. The log of both is the same up to here. A request is retried only at
  /// the tablet that it was made for, so the answers, which may hold rows of other relations, stay there.
  func metaOfFork(_ due: DueFork) -> TabletMeta {
    let position = appliedPosition
    return TabletMeta(
      position: position, time: due.time, configuration: raft.configuration(at: position.index), retries: RetryTable(),
      ledger: ledger.part(givenBy: due.cut), cuts: [], historyCutoff: historyCutoff, handedOver: due.transactions)
  }
}

extension KeySelection {
  /// Whether it has keys at or behind the end of a tablet.
  package func reaches(_ end: [UInt8]) -> Bool {
    let behind = TabletSpan(lower: end, upper: KeyRange.everything.upper)
    return switch self {
    case .points(let keys): keys.contains { !KeyRange.isLess(TabletSpan.position(of: $0), end) }
    case .ranges(let ranges): ranges.contains { !behind.narrowing($0).isEmpty }
    }
  }
}
