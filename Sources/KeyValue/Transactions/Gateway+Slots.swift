import Coding
import Keys
import Schema
import Tablet
import Transport
import Values

/// Every node has the replication slots in its catalog, so none has to report their history holds.
extension Gateway {
  package func replicationSlots() async -> [ReplicationSlot] {
    _ = await catchUpWithCatalog()
    let catalog = catalog
    return services.slots().filter { !$0.isOrphan(in: catalog) }.sorted { $0.name < $1.name }
  }

  /// - Returns: whether this node's catalog now has all that was committed before the call.
  package func catchUpWithCatalog() async -> Bool { await router.tablets.host(of: .catalog).catchUp(.catalog) }

  /// The same for a caller that cannot go on without it.
  package func requireCaughtUpCatalog() async throws(SQLError) {
    guard await catchUpWithCatalog() else {
      throw SQLError(.serializationFailure, "the catalog has no leader that answers")
    }
  }

  /// In microseconds.
  package func lag(of slot: ReplicationSlot) -> UInt64 {
    let now = clock.latest().microseconds
    return now - min(now, slot.confirmed.time.microseconds)
  }

  /// - Parameter isCramped: whether a disk runs short. Then only the slots count whose consumers keep up.
  func slotHolds(isCramped: Bool) -> [NeededHistory.Slot] {
    let (catalog, host, now) = (catalog, router.tablets.hosts[0], clock.latest())
    let valid = services.slots().filter { $0.loss == nil && !$0.isOrphan(in: catalog) }
    let recent = now.subtracting(microseconds: min(host.historyMicroseconds, Self.crampedLagMax))
    let kept = valid.filter { !isCramped || $0.confirmed.time >= recent }
    if kept.count < valid.count { host.noteSlotsLoseHistory(because: "the disk of a node runs short") }
    return kept.map { NeededHistory.Slot($0, in: catalog) }
  }

  /// In microseconds.
  private static var crampedLagMax: UInt64 { 60_000_000 }

  /// Returns when some keys or the catalog may have changed since a time, and after about a second at the latest.
  package func awaitWrite(to ranges: [KeyRange], since time: HybridTime) async {
    let tablets = Set(ranges.flatMap(catalog.map.parts).map(\.tablet) + [.catalog]).sorted()
    // A former leader hears of writes, too, and a node without a replica answers at once.
    let shares = Dictionary(grouping: tablets) { router.knownLeader(of: $0) ?? router.node }
    await withTaskGroup(of: Void.self) { [router] group in
      for (node, share) in shares.sorted(by: { $0.key < $1.key }) {
        group.addTask {
          let watch = WriteWatch(of: share, since: time)
          if node == router.node { return await router.tablets.wait(for: watch) }
          _ = try? await router.transport.call(
            NodeService.writeWatch.rawValue, watch.encoded(), to: node, timeoutNanoseconds: 2 * WriteWatch.nanoseconds)
        }
      }
      await group.next()
      group.cancelAll()
    }
  }
}
