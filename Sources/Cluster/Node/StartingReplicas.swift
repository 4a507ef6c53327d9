import Keys
import Runtime
import Schema
import Synchronization
import Tablet

/// Tells whether a node that has started counts for the majorities of its tablets again: its replicas are open, and have what was
/// committed while it was away. Before that, a rolling restart must not stop the next node.
///
/// The node serves clients without its replicas, too. So it waits only once, and not for replicas that may never catch up: those
/// without a leader, and those on a full disk.
package final class StartingReplicas: Sendable {
  private let node: NodeCore
  /// Nil until the replicas are open.
  private let behind = Mutex<Set<TabletID>?>(nil)

  /// How long it waits when none of the remaining replicas has a leader: the time of several elections.
  private static let leaderTimeoutNanoseconds: UInt64 = 5_000_000_000
  private static let pauseNanoseconds: UInt64 = 50_000_000

  package init(of node: NodeCore) {
    self.node = node
    node.runtime.loops[0].spawn { await self.watch() }
  }

  package var check: (isOK: Bool, note: String) {
    guard let count = behind.withLock({ $0?.count }) else { return (false, "the node is opening its replicas") }
    return count == 0 ? (true, "the node has opened its replicas") : (false, "\(count) replicas are catching up")
  }

  private func watch() async {
    while await !node.assignments.hasOpenedReplicas {
      guard await pause() else { return }
    }
    let tablets = node.catalog.current.tablets.keys.filter(votes).sorted()
    behind.withLock { $0 = Set(tablets) }
    for tablet in tablets { node.runtime.loops[0].spawn { await self.catchUp(tablet) } }
    var last = (count: tablets.count, time: node.runtime.clock.monotonicNanoseconds())
    while await pause(), let left = behind.withLock({ $0 }), !left.isEmpty, await !node.tablets.isDiskFull {
      // Thousands of groups elect their leaders in turns, and each may catch up between two looks.
      var isAdvancing = left.count < last.count
      for host in node.tablets.hosts where !isAdvancing { isAdvancing = await host.hasLeader(ofAnyOf: left) }
      let now = node.runtime.clock.monotonicNanoseconds()
      if isAdvancing { last = (left.count, now) }
      if now - last.time > Self.leaderTimeoutNanoseconds { break }
    }
    behind.withLock { $0 = [] }
  }

  private func catchUp(_ tablet: TabletID) async {
    let host = node.tablets.host(of: tablet)
    while isBehind(tablet), votes(in: tablet), await !host.catchUp(tablet) {
      guard await pause() else { return }
    }
    behind.withLock { _ = $0?.remove(tablet) }
  }

  private func votes(in tablet: TabletID) -> Bool {
    guard let tablet = node.catalog.current.tablets[tablet], !tablet.awaitsLink else { return false }
    return tablet.replicas.contains { $0.node == node.configuration.node && $0.isVoter }
  }

  private func isBehind(_ tablet: TabletID) -> Bool { behind.withLock { $0?.contains(tablet) == true } }

  private func pause() async -> Bool { await node.runtime.sleep(nanoseconds: Self.pauseNanoseconds) }
}
