import Keys
import Schema
import Tablet

/// Every node has the replication slots in its catalog, so none has to report their history holds.
extension Gateway {
  package func replicationSlots() async -> [ReplicationSlot] {
    _ = await catchUpWithCatalog()
    let catalog = catalog
    return services.slots().filter { !$0.isOrphan(in: catalog) }.sorted { $0.name < $1.name }
  }

  /// - Returns: whether this node's catalog now has all that was committed before the call.
  package func catchUpWithCatalog() async -> Bool { await router.tablets.host(of: .catalog).catchUp(.catalog) }

  /// How far a slot may fall behind, in microseconds.
  package var slotLagMax: UInt64 { router.tablets.hosts[0].historyHoldMicroseconds }

  var slotHolds: [NeededHistory.Slot] {
    let (catalog, oldest) = (catalog, clock.latest().subtracting(microseconds: slotLagMax))
    return services.slots().filter { $0.loss == nil && $0.confirmed.time >= oldest && !$0.isOrphan(in: catalog) }.map {
      NeededHistory.Slot(time: $0.confirmed.time, ranges: $0.heldRanges(in: catalog))
    }
  }
}
