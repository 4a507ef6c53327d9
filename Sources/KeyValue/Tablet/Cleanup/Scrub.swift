import Keys
import Logging
import Raft
import Runtime
import Storage

/// A host's slow pass over the files of its stores. It finds damage before a query or a copy needs those bytes.
struct Scrub {
  /// The tablets that the pass has yet to read, the current one last.
  var tablets: [TabletID] = []
  /// The files that are left of the current one; nil before they are listed. Later files wait for the next pass.
  var files: [String]?
  /// Bytes that were read ahead of the rate. The next file waits until they are 0.
  var bytesAhead = 0
  var isReading = false
  /// The tick at which the last pass began.
  var began: UInt64?
}

extension TabletHost {
  /// Checks the next file on the compactor's thread, if the rate allows it. Comes with each tick.
  func continueScrub() {
    let settings = environment.settings
    let share = settings.scrubBytesPerSecond / environment.runtime.loops.count / max(1, settings.ticksPerSecond)
    scrub.bytesAhead = max(0, scrub.bytesAhead - max(1, share))
    if scrub.tablets.isEmpty {
      guard ticks >= scrub.began.map({ $0 + UInt64(settings.scrubTicks.later) }) ?? UInt64(settings.scrubTicks.first)
      else { return }
      (scrub.tablets, scrub.began) = (replicas.keys.sorted(by: >), ticks)
    }
    guard !scrub.isReading, scrub.bytesAhead == 0, let tablet = scrub.tablets.last else { return }
    guard let store = replicas[tablet]?.store else { return scrubbed(leaving: []) }
    scrub.isReading = true
    environment.compactor.worker.submit(on: loop) { [listed = scrub.files] in
      var files = listed ?? store.tableFiles
      let byteCount = try files.popLast().map { try store.verify(file: $0) }
      return (byteCount: byteCount ?? 0, left: files)
    } completion: { [weak self] result in
      self?.assumeIsolated { host in
        host.scrub.isReading = false
        host.scrubbed(leaving: (try? result.get())?.left ?? [])
        switch result {
        case .success(let read):
          host.scrub.bytesAhead = read.byteCount
          host.environment.counters.scrubbed(bytes: read.byteCount)
        case .failure(let error):
          guard let replica = host.replicas[tablet], replica.store === store, case StorageError.corrupt = error
          else { return }
          host.found(error, in: replica)
        }
      }
    }
  }

  /// The only replica of a tablet stays open, so that the rows which are sound can still be read.
  private func found(_ damage: any Error, in replica: TabletReplica) {
    guard replica.raft.configuration.members == [replica.replica] else {
      return replica.storeFailed(damage, "cannot read its store")
    }
    environment.counters.foundDamage()
    environment.logger.critical(
      "the only replica of a tablet is damaged", metadata: ["tablet": "\(replica.id)", "error": "\(damage)"])
  }

  private func scrubbed(leaving files: [String]) {
    scrub.files = files.isEmpty ? nil : files
    if files.isEmpty { scrub.tablets.removeLast() }
  }
}
