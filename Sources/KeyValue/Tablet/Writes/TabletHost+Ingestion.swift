import Keys
import MVCC
import Raft
import Runtime
import Schema
import Storage

/// The runs of the next entry of the log, which go into the store as files before the entry is applied.
struct DueRuns {
  var position: LogPosition
  /// Kept, since decoding checks every key of a run.
  var command: LogCommand
  var isRunning = false
  var isDone = false
}

extension TabletReplica {
  /// The runs of a command, if they are large enough for files. Smaller ones go through the memtable.
  func filedRuns(of command: LogCommand) -> [(run: SortedRun, time: HybridTime)] {
    var runs: [(run: SortedRun, time: HybridTime)] = []
    for write in command.writes { if case .ingest(let run) = write.effect { runs.append((run, write.time)) } }
    return runs.contains { $0.run.byteCount >= environment.settings.filedRunBytesMin } ? runs : []
  }

  /// Whether runs hold up entries of an earlier leader. A leader serves beside its own runs, as beside its other writes in flight.
  var awaitsEarlierRuns: Bool { dueRuns.map { $0.position.term != raft.term } ?? false }
}

extension TabletHost {
  /// Writes a replica's due runs on the thread for flushes.
  func ingestRuns(of replica: TabletReplica) {
    guard let due = replica.dueRuns, !due.isRunning, !due.isDone, let store = replica.store, !replica.isInstalling,
      replicas[replica.id] === replica
    else { return }
    replica.dueRuns?.isRunning = true
    let faults = environment.runtime.faults
    let isRefused = faults.perturb("a store has no room for a run")
    let pause = faults.perturb("a replica pauses between a run and its entry") ? environment.runtime.random.next() : 0
    flusher.submit(on: loop) { [runs = replica.filedRuns(of: due.command)] in
      if isRefused { throw StorageError.noSpace("on purpose") }
      for (run, time) in runs {
        // The file is there already where the entry is applied again after a crash.
        if try store.get(.regular, VersionedKey.encode(document: run.firstKey, time: time, writeID: 0)) != nil {
          faults.probe("a run is in the store before its entry is applied")
          continue
        }
        var batch = WriteBatch()
        batch.put(run, at: time)
        try store.ingest(batch)
      }
    } completion: { [weak self, loop, id = replica.id, number = replica.replica] result in
      let end: @Sendable () -> Void = { [weak self] in self?.assumeIsolated { $0.runsEnded(id, number, result) } }
      if pause == 0 { end() } else { loop.schedule(after: pause % 2_000_000_000, end) }
    }
  }

  private func runsEnded(_ id: TabletID, _ number: ReplicaID, _ result: Result<Void, any Error>) {
    guard let replica = replicas[id], replica.replica == number, replica.dueRuns?.isRunning == true, !isStopped else {
      return
    }
    replica.dueRuns?.isRunning = false
    switch result {
    case .success: replica.dueRuns?.isDone = true
    case .failure(let error) where Self.isOutOfSpace(error):
      // It is tried again with the next tick.
      replica.storeIsFull = true
      return
    case .failure(let error): return replica.storeFailed(error, "cannot add a file to its store")
    }
    replica.probe("a run is ingested as a file")
    replica.applyCommitted()
    turns.mark(replica)
  }
}
