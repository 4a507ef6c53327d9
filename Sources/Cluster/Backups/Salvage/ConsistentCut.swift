import Keys
import Tablet

/// Finds a time up to which the surviving replicas have every transaction whole or not at all.
///
/// Each replica has a beginning of its tablet's log. So a transaction of one tablet is whole. One of several tablets is, if its anchor
/// has the decision and each participant has prepared.
struct ConsistentCut {
  private let replicas: [TabletID: SalvagedReplica]
  /// The greatest that the catalog knows. A missing tablet above it was made later; one below is dropped, or reported as lost.
  private let newestTablet: TabletID

  init(_ replicas: [TabletID: SalvagedReplica], newestTablet: TabletID) {
    (self.replicas, self.newestTablet) = (replicas, newestTablet)
  }

  /// Commits what was prepared and is known to have committed.
  /// - Parameter holders: the replica that has the rows of each tablet. That of a new one may be its parent's.
  /// - Returns: the last time before the first transaction that may be incomplete.
  func settle(holders: [TabletID: SalvagedReplica]) throws -> HybridTime {
    var end = HybridTime.max
    var committed: [TransactionID: HybridTime] = [:]
    let decisions = replicas.values.flatMap(\.decisions)
    for decision in decisions {
      committed[decision.transaction] = decision.commitTime
      let isWhole = decision.participants.allSatisfy { id in
        // It has prepared before the commit time, and resolved after it.
        replicas[id].map {
          $0.time >= decision.commitTime || $0.ledger.staged[decision.transaction]?.prepareTime != nil
        }
          ?? (id <= newestTablet)
      }
      if !isWhole { end = min(end, decision.commitTime.previous) }
    }
    let decided = Set(committed.keys)
    for resolution in replicas.values.flatMap(\.resolutions) where !decided.contains(resolution.transaction) {
      committed[resolution.transaction] = resolution.commitTime
      let isForgotten = replicas[resolution.anchor].map { $0.flushedTime >= resolution.commitTime }
      if !(isForgotten ?? (resolution.anchor <= newestTablet)) { end = min(end, resolution.commitTime.previous) }
    }
    for replica in replicas.values {
      for id in replica.sharedCommits.spans.keys {
        // A tablet that the catalog does not know is newer than the catalog's last record.
        guard let time = (holders[id] ?? (id > newestTablet ? replicas[.catalog] : nil))?.time else { continue }
        end = min(end, replica.sharedCommits.end(forReplicaOf: id, at: time))
      }
      for (id, staged) in replica.ledger.staged {
        guard let prepared = staged.prepareTime, !staged.documents.isEmpty || staged.spill != nil else { continue }
        if let time = committed[id] {
          try replica.commit(id, at: time)
        } else if staged.anchor.flatMap({ replicas[$0] }).map({ $0.flushedTime > prepared }) ?? true {
          // Its decision may have been made, and be forgotten or lost.
          end = min(end, prepared.previous)
        }
      }
    }
    return end
  }
}
