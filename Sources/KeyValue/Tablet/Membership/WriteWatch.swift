import Coding
import Keys
import Runtime
import Schema

/// Asks a node to answer when one of its replicas applies a write. The answer is only a hint for an idle stream of changes, which
/// asks for exports next.
package struct WriteWatch: Sendable {
  var tablets: [TabletID]
  /// Earlier writes do not count.
  var since: HybridTime

  /// The node answers after this time at the latest.
  package static let nanoseconds: UInt64 = 1_000_000_000

  package init(of tablets: [TabletID], since: HybridTime) { (self.tablets, self.since) = (tablets, since) }
}

extension WriteWatch: Record {
  package static var blank: Self { Self(of: [], since: .zero) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&tablets)
    try coder.field(&since)
  }
}

/// A sleeping task that the next write of a replica ends.
struct WriteWatcher {
  var sleeper: Task<Void, Never>
  /// In monotonic nanoseconds.
  var end: UInt64
}

extension TabletDirectory {
  package func wait(for watch: WriteWatch) async {
    let loop = hosts[0].loop
    let sleeper = loop.spawn { await loop.sleep(nanoseconds: WriteWatch.nanoseconds) }
    for own in hosts {
      let tablets = watch.tablets.filter { host(of: $0) === own }
      if !tablets.isEmpty { await own.wake(sleeper, by: WriteWatch(of: tablets, since: watch.since)) }
    }
    await withTaskCancellationHandler {
      await sleeper.value
    } onCancel: {
      sleeper.cancel()
    }
  }
}

extension TabletHost {
  fileprivate func wake(_ sleeper: Task<Void, Never>, by watch: WriteWatch) {
    for id in watch.tablets {
      guard let replica = replicas[id], replica.appliedTime <= watch.since else { return sleeper.cancel() }
      let now = replica.now
      replica.watchers.removeAll { $0.end < now }
      replica.watchers.append(WriteWatcher(sleeper: sleeper, end: now + WriteWatch.nanoseconds))
    }
  }
}
