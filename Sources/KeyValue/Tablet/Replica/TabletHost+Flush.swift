import Keys
import Logging
import Mutants
import Raft
import Runtime
import Storage
import WriteAheadLog

extension TabletHost {
  /// What a resting replica may keep in its memtable on a host with many replicas.
  private static var restingBytesMax: Int { 32 << 10 }
  private static var lastFlushesMax: Int { 256 }

  /// Flushes what has grown too large, or what keeps old log segments alive.
  func flushWhatIsDue(among tablets: [TabletID]) {
    // Clients wait for the steps of a split, which need the same thread.
    let isSplitting = tablets.contains { replicas[$0]?.isInSplit == true }
    for id in tablets {
      guard let replica = replicas[id], let store = replica.store else {
        unflushedBytes.set(0, for: id)
        continue
      }
      store.dropSpareCursors()
      let bytes = store.memtableBytes + replica.unflushedRunBytes
      unflushedBytes.set(bytes, for: id)
      let isDisturbed = bytes > 0 && environment.runtime.faults.perturb("flush a tablet early")
      let hasNewCut = replica.durableCutCount < replica.cuts.count
      if bytes > environment.settings.tabletMemtableBytesMax * (isSplitting ? 2 : 1) || isDisturbed || hasNewCut {
        flush(replica)
      }
    }
    if let (id, bytes) = unflushedBytes.largest, let largest = replicas[id] {
      let isWasteful = rota.isCrowded && largest.isResting && bytes > Self.restingBytesMax
      if unflushedBytes.total > environment.settings.memtableBytesMax || isWasteful { flush(largest) }
    }
    // Old log segments live as long as a store has not flushed what they hold.
    if environment.log.metrics.segments > environment.settings.logSegmentsMax + (isSplitting ? 1 : 0) {
      for group in environment.log.pinned.groups {
        if let replica = replicas[TabletID(group)] { flush(replica) }
      }
    }
  }

  func flush(_ replica: TabletReplica) {
    guard let store = replica.store, !replica.isFlushing, !replica.isInstalling else { return }
    // A store takes no writes after a flush has failed. After a start on a full disk it first needs its log, to serve reads.
    if environment.log.fullSince != nil, !replica.storeIsFull, replica.raft.appliedIndex < replica.raft.persistedIndex {
      return
    }
    do {
      guard let mark = try saveMeta(of: replica) else { return }
      replica.isFlushing = true
      let (id, time, reachedTime) = (replica.id, replica.appliedTime, environment.reachedTime)
      flusher.submit(on: loop) {
        try store.flush()
        try reachedTime.save(time)
      } completion: { [weak self] result in
        self?.assumeIsolated { $0.flushEnded(id, mark, result) }
      }
    } catch StorageError.noSpace {
      replica.storeIsFull = true
    } catch {
      if !isStopped { replica.storeFailed(error, "cannot write to its store") }
    }
  }

  private func flushEnded(
    _ tablet: TabletID, _ mark: TabletReplica.FlushMark, _ result: Result<Void, any Error>
  ) {
    guard let replica = replicas[tablet] else { return }
    switch result {
    case .success:
      let settings = environment.settings
      let share = Rule.boundsLogTails.holds ? settings.logTailsBytesMax / max(1, replicas.count) : .max
      let tailBytesMax = min(settings.logTailBytes, share)
      replica.flushed(through: mark)
      let start = replica.tailStart(of: mark, bytesMax: environment.runtime.memory.isShort ? 0 : tailBytesMax)
      extendBacklog(of: replica, through: start)
      replica.raft.compactLog(through: start)
    case .failure(let error) where Self.isOutOfSpace(error):
      replica.isFlushing = false
      replica.storeIsFull = true
      environment.logger.warning(
        "no room to flush a store; it is tried again", metadata: ["tablet": "\(tablet)", "reason": "\(error)"])
    // It has begun while the node was stopping. The log has all that it would have saved.
    case .failure where isStopped: replica.isFlushing = false
    case .failure(let error): replica.storeFailed(error, "cannot flush its store")
    }
  }

  /// Of the store, or of the file with the reached time.
  package static func isOutOfSpace(_ error: any Error) -> Bool {
    if case StorageError.noSpace = error { true } else { (error as? FileError)?.isOutOfSpace ?? false }
  }

  /// Flushes the stores that have the most in memory, so that the next start has little to replay. A flush takes several syncs however
  /// small it is, so thousands of them would hold up a stop for longer than their replay holds up the start.
  package func flushLargest() async {
    let sizes = replicas.mapValues { ($0.store?.memtableBytes ?? 0) + $0.unflushedRunBytes }
    for (id, _) in sizes.sorted(by: { ($1.value, $0.key) < ($0.value, $1.key) }).prefix(Self.lastFlushesMax) {
      if let replica = replicas[id] { _ = await flushAndWait(replica) }
    }
  }

  /// - Returns: whether all that the replica has applied is on the disk; not where another flush is under way.
  func flushAndWait(_ replica: TabletReplica) async -> Bool {
    guard let store = replica.store, !replica.isFlushing, let mark = try? saveMeta(of: replica) else { return false }
    replica.isFlushing = true
    let (time, reachedTime) = (replica.appliedTime, environment.reachedTime)
    do {
      try await work(on: flusher) {
        try store.flush()
        try reachedTime.save(time)
      }
    } catch {
      if replicas[replica.id] === replica { flushEnded(replica.id, mark, .failure(error)) }
      return false
    }
    if replicas[replica.id] === replica { flushEnded(replica.id, mark, .success(())) }
    return true
  }
}
