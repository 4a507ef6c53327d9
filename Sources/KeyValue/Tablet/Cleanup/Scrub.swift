import Keys
import Logging
import Raft
import Runtime
import Storage

/// A host's slow pass over its stores. The engine checks each block that it reads, so the pass finds damage before a query or a copy
/// needs those bytes.
struct Scrub {
  /// The tablets that the pass has yet to read, the current one last.
  var tablets: [TabletID] = []
  /// Where it goes on in the current one.
  var key: [UInt8] = []
  var isReading = false
  /// The tick at which the last pass began.
  var began: UInt64?
}

extension TabletHost {
  /// Reads one tick's share, on the compactor's thread.
  func continueScrub() {
    let settings = environment.settings
    if scrub.tablets.isEmpty {
      guard ticks >= scrub.began.map({ $0 + UInt64(settings.scrubTicks.later) }) ?? UInt64(settings.scrubTicks.first)
      else { return }
      (scrub.tablets, scrub.began) = (replicas.keys.sorted(by: >), ticks)
    }
    guard !scrub.isReading, let tablet = scrub.tablets.last else { return }
    guard let store = replicas[tablet]?.store else { return scrubbed(through: nil) }
    let share = settings.scrubBytesPerSecond / environment.runtime.loops.count
    let (key, bytesMax) = (scrub.key, max(1, share * Int(settings.tickNanoseconds / 1_000_000) / 1_000))
    scrub.isReading = true
    environment.compactor.worker.submit(on: loop) {
      try store.read(from: key, bytesMax: bytesMax)
    } completion: { [weak self] result in
      self?.assumeIsolated { host in
        host.scrub.isReading = false
        host.scrubbed(through: (try? result.get())?.next)
        switch result {
        case .success(let read): host.environment.counters.scrubbed(bytes: read.byteCount)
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

  /// - Parameter key: nil at the end of the current tablet.
  private func scrubbed(through key: [UInt8]?) {
    scrub.key = key ?? []
    if key == nil { scrub.tablets.removeLast() }
  }
}

extension Store {
  /// Reads versions without keeping their blocks in the cache.
  /// - Returns: also the first key that it has not read; nil at the end.
  fileprivate func read(from key: [UInt8], bytesMax: Int) throws(StorageError) -> (byteCount: Int, next: [UInt8]?) {
    var cursor = try cursor(versionsAfter: .zero, lower: key, upper: KeyRange.everything.upper)
    var byteCount = 0
    while cursor.isValid, byteCount < bytesMax {
      byteCount += cursor.keySpan.count + cursor.valueSpan.count
      try cursor.next()
    }
    return (byteCount, cursor.isValid ? cursor.key : nil)
  }
}
