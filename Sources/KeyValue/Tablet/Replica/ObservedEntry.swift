import Keys
import MVCC
import Raft
import Runtime

/// A large entry that comes next in the log. The replica's observer prepares it on another thread, so that the loop keeps
/// sending heartbeats meanwhile.
struct ObservedEntry {
  var position: LogPosition
  /// Nil once the observer has begun.
  var command: [UInt8]?
  var isPrepared = false

  fileprivate static let bytesMin = 32 << 10
}

extension TabletReplica {
  /// The first of the committed entries that can be applied now. A large one is applied alone, when the observer has prepared it.
  func applicable(_ entries: [Entry]) -> [Entry] {
    guard observer != nil else { return entries }
    for (place, entry) in entries.enumerated() {
      guard case .command(let bytes) = entry.payload, bytes.count >= ObservedEntry.bytesMin else { continue }
      if place > 0 { return Array(entries[..<place]) }
      if observed?.position != entry.position {
        observed = ObservedEntry(position: entry.position, command: bytes)
        turns.add(.prepare(self))
      }
      return observed?.isPrepared == true ? [entry] : []
    }
    return entries
  }

  /// Whether the observer holds up entries of an earlier leader. A leader serves beside its own, as beside its other writes in flight.
  var awaitsEarlierEntry: Bool {
    observed.map { $0.position.index > raft.appliedIndex && $0.position.term != raft.term } ?? false
  }
}

extension TabletHost {
  func prepareEntry(of replica: TabletReplica) {
    guard let observer = replica.observer, let position = replica.observed?.position,
      let bytes = replica.observed?.command.take(), !isStopped
    else { return }
    flusher.submit(on: loop) { [clock = environment.clock] in
      // The replica reports an entry that cannot be read when it applies it.
      let writes = try LogCommand(decoding: bytes).writes
      if let last = writes.last { clock.raise(to: last.time) }
      observer.prepare(writes.compactMap(\.directWrite))
    } completion: { [weak self, id = replica.id] _ in
      self?.assumeIsolated { $0.entryPrepared(at: position, of: id) }
    }
  }

  private func entryPrepared(at position: LogPosition, of tablet: TabletID) {
    guard let replica = replicas[tablet], replica.observed?.position == position, !isStopped else { return }
    replica.observed?.isPrepared = true
    replica.probe("an observer prepares a large entry off the loop")
    replica.applyCommitted()
    turns.mark(replica)
  }
}

extension LoggedWrite {
  /// The documents that it holds itself, as the observer will get them.
  fileprivate var directWrite: AppliedWrite? {
    switch effect {
    case .write(let documents) where !documents.isEmpty: (documents, time)
    case .decide(let decision, let documents) where !documents.isEmpty: (documents, decision.commitTime)
    default: nil
    }
  }
}
