import Keys
import Logging
import Runtime
import Schema
import Storage

extension TabletHost {
  /// Rewrites the store with the most garbage, if any has enough and the node rewrites no other one now. The engine's own
  /// compactions take some files at a time, so tombstones stay, and what they cover in the others.
  func compactWhatIsDue(among tablets: [TabletID]) {
    // A rewrite needs room for all of the store again.
    if isDiskFull { return }
    var worst: (replica: TabletReplica, garbage: Int)?
    for id in tablets {
      guard let replica = replicas[id], let store = replica.store, !replica.isInstalling, !replica.isCompacting
      else { continue }
      let cutoff = store.historyCutoff
      let garbage = max(replica.garbage.collectable(at: cutoff), replica.deletedBytes(through: cutoff))
      if !isWorthCompacting(garbage, beside: replica.garbage.retained(at: cutoff), in: store) {
        advanceCutoffForDeletions(of: replica, store)
      } else if garbage > worst?.garbage ?? 0 {
        worst = (replica, garbage)
      }
    }
    guard let replica = worst?.replica, let store = replica.store else { return }
    let cutoff = store.historyCutoff
    guard compact(replica, { try $0.compact() }) else { return }
    // Also if it fails: it is tried again when as much has come together once more.
    replica.garbage.collecting(through: cutoff)
    store.rows.emptySpans.collecting(through: cutoff)
  }

  /// The store's size is compressed, and the garbage's is not. By that alone, a queue would rewrite all of its history each minute.
  private func isWorthCompacting(_ garbage: Int, beside history: Int, in store: any Store) -> Bool {
    // The minimum first: it costs nothing, and asking the engine for a size does.
    garbage >= environment.settings.garbageBytesMin
      && Double(garbage) >= Double(max(history, store.approximateSize)) * environment.settings.garbageShareMax
  }

  /// The cutoff moves with flushes, and a tablet with few writes has none. This flushes one whose deleted rows have left the
  /// history window and are worth a compaction.
  private func advanceCutoffForDeletions(of replica: TabletReplica, _ store: any Store) {
    if replica.garbage.unmarkedDeletedCount * GarbageMeter.tombstoneBytes * 8 >= environment.settings.garbageBytesMin {
      replica.garbage.mark(at: replica.appliedTime)
    }
    let cutoff = min(replica.appliedTime, replica.neededHistoryStart)
    guard cutoff > store.historyCutoff, !replica.isFlushing,
      isWorthCompacting(replica.deletedBytes(through: cutoff), beside: replica.garbage.retained(at: cutoff), in: store)
    else { return }
    replica.probe("deleted rows ask for a compaction")
    replica.historyCutoff = max(replica.historyCutoff, cutoff)
    flush(replica)
  }

  /// Has stores let go of what another tablet has since one was cut in two.
  ///
  /// All stores drop whole files before the first is rewritten. Under a load the rewrites fall behind the splits, and each new tablet
  /// would inherit the foreign rows of all tablets before it.
  func trimStores() {
    if isDiskFull { return }
    var due: [(replica: TabletReplica, bounds: TabletSpan)] = []
    for id in replicas.keys.sorted() where id != .catalog {
      guard let replica = replicas[id], !replica.isInstalling, replica.dueFork == nil,
        // After a crash the replica would make the new tablet again, out of this store.
        replica.durableCutCount == replica.cuts.count, let bounds = replica.boundsToTrimTo
      else { continue }
      due.append((replica, bounds))
    }
    if let (replica, bounds) = due.first(where: { $0.replica.filesTrimmedTo != $0.bounds }) {
      guard compact(replica, isFirstStep: true, { try $0.trimFiles(to: bounds) }) else { return }
      replica.filesTrimmedTo = bounds
      replica.trimCount += 1
    } else if let (replica, bounds) = due.first, compact(replica, { try $0.trim(to: bounds) }) {
      replica.trimCount += 1
    }
  }

  /// Runs a rewrite of a replica's store on the compactor's thread, unless the node has another one under way.
  /// - Parameter isFirstStep: whether it is meant to leave foreign rows to a trim that follows.
  func compact(
    _ replica: TabletReplica, isFirstStep: Bool = false, _ rewrite: @escaping @Sendable (any Store) throws -> Void
  ) -> Bool {
    let compactor = environment.compactor
    guard let store = replica.store, !replica.isCompacting, compactor.begin() else { return false }
    environment.offers.beginRewrite()
    compacting = replica
    replica.isCompacting = true
    let clock = environment.runtime.clock
    let began = clock.monotonicNanoseconds()
    compactor.worker.submit(on: loop) {
      let before = store.approximateSize
      try rewrite(store)
      return (before: before, after: store.approximateSize)
    } completion: { [self] result in
      let milliseconds = (clock.monotonicNanoseconds() - began) / 1_000_000
      assumeIsolated { $0.compactionEnded(result, milliseconds: milliseconds, isFirstStep: isFirstStep) }
    }
    return true
  }

  private func compactionEnded(
    _ result: Result<(before: Int, after: Int), any Error>, milliseconds: UInt64, isFirstStep: Bool
  ) {
    guard let replica = compacting else { return }
    compacting = nil
    replica.isCompacting = false
    for waiter in compactionWaiters { waiter.resume() }
    compactionWaiters = []
    switch result {
    case .success(let size):
      if !isFirstStep { replica.probe("store compacted") }
      environment.compactor.ended { counters in
        if !isFirstStep { counters.completed += 1 }
        counters.freedBytes += max(0, size.before - size.after)
      }
      // Several splits in a row leave several stores to trim.
      if !isStopped, isFirstStep || replica.boundsToTrimTo == nil { trimStores() }
      if size.before == size.after { return }
      environment.logger.info(
        "compacted a store",
        metadata: [
          "tablet": "\(replica.id)", "bytes before": "\(size.before)", "bytes after": "\(size.after)",
          "milliseconds": "\(milliseconds)",
        ])
    case .failure(StorageError.closed), .failure(is WorkerIsShutDown):
      environment.compactor.ended { _ in }
    case .failure(let error):
      environment.compactor.ended { $0.failed += 1 }
      environment.logger.error(
        "a store could not be compacted", metadata: ["tablet": "\(replica.id)", "error": "\(error)"])
    }
  }

  /// Closes a store whose files are about to go, and waits until no compaction works in them: it gives up soon.
  func close(_ store: (any Store)?, of replica: TabletReplica) async {
    // Without a worker any more, the host is being stopped, and has closed it.
    try? await work(on: flusher) { store?.close() }
    if replica.isCompacting { await withCheckedContinuation { compactionWaiters.append($0) } }
  }
}

extension TabletReplica {
  /// The bytes of deleted rows that a compaction with this cutoff would collect. Scans also find those from before a restart.
  fileprivate func deletedBytes(through cutoff: HybridTime) -> Int {
    max(garbage.deletedCount(through: cutoff), store?.rows.emptySpans.deadCount(through: cutoff) ?? 0)
      * GarbageMeter.tombstoneBytes
  }
}
