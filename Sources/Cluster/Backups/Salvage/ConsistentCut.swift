import Keys
import Tablet

/// Finds a time up to which the surviving replicas have every transaction whole or not at all.
///
/// Each replica has a beginning of its tablet's log. So a transaction of one tablet is whole. One of several tablets is, if its anchor
/// has the decision and each participant has prepared, or if each has a binding prepare.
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
    // After a split, only the anchor's decision lists all participants. The prepares that tell of this are not binding.
    let decided = replicas.mapValues { Set($0.decisions.map(\.transaction)) }
    let known = Set(committed.keys)
    for resolution in replicas.values.flatMap(\.resolutions)
    where decided[resolution.anchor]?.contains(resolution.transaction) != true {
      committed[resolution.transaction] = resolution.commitTime
      let isForgotten = replicas[resolution.anchor].map { $0.flushedTime >= resolution.commitTime }
      if !(isForgotten ?? (resolution.anchor <= newestTablet)) { end = min(end, resolution.commitTime.previous) }
    }
    for (id, staged) in replicas.values.flatMap(\.ledger.staged) where staged.boundTime != nil && committed[id] == nil {
      let states = staged.participants.map { replicas[$0]?.ledger.staged[id]?.boundTime.map(PrepareState.bound) }
      if case .committed(let time) = TransactionStatus(recovering: states.map { $0 ?? .unknown }) {
        committed[id] = time
      }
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
          if staged.boundTime == nil, known.contains(id), staged.anchor.flatMap({ decided[$0] })?.contains(id) == false
          {
            end = min(end, time.previous)
          }
          try replica.commit(id, at: time)
        } else if mayBeForgotten(id, staged, preparedAt: prepared) {
          end = min(end, prepared.previous)
        }
      }
    }
    return end
  }

  /// Whether a decision may have been made, and be forgotten or lost.
  private func mayBeForgotten(_ id: TransactionID, _ staged: TransactionLedger.Staged, preparedAt time: HybridTime)
    -> Bool
  {
    guard let anchor = staged.anchor else { return true }
    let keepers = staged.boundTime == nil ? [anchor] : staged.participants
    return keepers.contains { keeper in
      guard let replica = replicas[keeper] else { return true }
      return replica.flushedTime > time && replica.ledger.staged[id]?.boundTime == nil
    }
  }
}
