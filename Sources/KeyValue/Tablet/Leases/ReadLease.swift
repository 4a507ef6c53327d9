import Keys
import Mutants
import Raft
import Schema

/// A holder's side of a read lease: which keys of its replica are as new as the leader's ("Read leases" in the module's pages).
package struct ReadLease: Sendable {
  private var grant: (stamp: WriteNotice.Stamp, epoch: UInt64)?
  /// The last notice that has ended a lease.
  private var end = WriteNotice.Stamp.zero
  private var newest: WriteNotice?
  /// The keys of replaced notices. Their writes are in the log up to the index, or never will be.
  private var written: [(keys: [KeyRange], index: LogIndex)] = []
  /// Whether a request for a lease is on its way.
  var isAsking = false

  private static let writtenMax = 64

  package init() {}

  fileprivate var wasGranted: Bool { grant != nil }

  /// - Parameter epoch: this node's `readLeaseEpoch` in its current catalog.
  package func isHeld(in epoch: UInt64) -> Bool { grant.map { $0.epoch == epoch && $0.stamp > end } ?? false }

  /// Notices count also without a lease: one may overtake the grant.
  package mutating func heard(_ notice: WriteNotice, applied: LogIndex) {
    if notice.endsLease { end = max(end, notice.stamp) }
    guard notice.stamp > newest?.stamp ?? .zero else { return }
    written.removeAll { $0.index <= applied }
    if written.count == Self.writtenMax {
      written = [([.everything], notice.applied)]
    } else if let keys = newest?.keys, !keys.isEmpty, Rule.holdersAwaitTheLog.holds {
      written.append((keys, notice.applied))
    }
    newest = notice
  }

  /// - Parameter epoch: the one that the request has named.
  package mutating func granted(with notice: WriteNotice, epoch: UInt64, applied: LogIndex) {
    heard(notice, applied: applied)
    grant = (notice.stamp, epoch)
    // Any key may have been written while it had no lease.
    written = [([.everything], (newest ?? notice).applied)]
  }

  /// Whether the replica has applied every write and prepare of these keys that has a time yet. True only of a lease that is held.
  package func hasAllWrites(of selection: KeySelection, applied: LogIndex) -> Bool {
    func isFree(_ keys: [KeyRange]) -> Bool { !keys.contains { $0.meets(selection) } }
    return isFree(newest?.keys ?? []) && written.allSatisfy { $0.index <= applied || isFree($0.keys) }
  }
}

extension TabletReplica {
  /// This node's epoch of read leases; nil without a catalog lease, when the catalog may have a later one.
  var readLeaseEpoch: UInt64? {
    guard environment.catalog.isCurrent(at: now) else { return nil }
    return environment.catalog.current.nodes[environment.node]?.readLeaseEpoch
  }

  var holdsReadLease: Bool { readLease.wasGranted && readLeaseEpoch.map(readLease.isHeld) ?? false }

  /// The time at which this replica may serve a read under its read lease: the wanted one, or else the present.
  /// - Returns: nil where the leader has to serve the read.
  func leasedTime(_ wanted: HybridTime?, of selection: KeySelection) -> HybridTime? {
    guard readLease.wasGranted, store != nil, !isRemoved, !isDamaged, !isInstalling, unwritten == nil else {
      return nil
    }
    // The answer to the next notice carries this clock to the leader.
    if let wanted, (try? environment.clock.observe(wanted)) == nil { return nil }
    environment.clock.raise(to: appliedTime)
    let time = wanted ?? environment.clock.now()
    guard holdsReadLease, readLease.hasAllWrites(of: selection, applied: raft.appliedIndex), !hasGivenAway(selection),
      blocker(of: selection, at: time, except: nil) == nil
    else { return nil }
    probe("a replica reads under its lease")
    return time
  }
}
