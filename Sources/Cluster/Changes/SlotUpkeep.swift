import Catalog
import Keys
import Logging
import Node
import Runtime
import Schema
import SessionRegistry
import Synchronization
import Tablet
import Transactions
import Values

/// At the catalog's leader: reports slots that are far behind, and drops those whose session or database has ended.
package final class SlotUpkeep: Sendable {
  private let slots: SlotStore
  private let logger: Logger
  private let task = Mutex<Task<Void, Never>?>(nil)

  private static let intervalNanoseconds: UInt64 = 3_000_000_000
  private static let alarmingLagMicroseconds: UInt64 = 6 * 3_600_000_000
  private var node: NodeCore { slots.node }

  init(_ slots: SlotStore, logger: Logger) { (self.slots, self.logger) = (slots, logger) }

  /// - Parameter registry: the sessions of this node.
  package func start(_ registry: SessionRegistry) {
    let running = node.runtime.spawn { [self] in
      var ownerless: Set<ReplicationSlot> = []
      while await node.runtime.sleep(nanoseconds: node.runtime.loops[0].delay(every: Self.intervalNanoseconds)) {
        await SystemID(of: node).keep()
        ownerless = await look(registry, ownerless: ownerless)
      }
    }
    task.withLock { $0 = running }
  }

  package func stop() { task.withLock { $0.take() }?.cancel() }

  /// What the operator has to mend. Only the catalog's leader says it.
  package func alarms() async -> [String] {
    await own().compactMap { slot in
      if let loss = slot.loss { return "replication slot \(slot.name) is invalid because \(loss); drop it" }
      let lag = node.gateway.lag(of: slot)
      guard lag > Self.alarmingLagMicroseconds else { return nil }
      return
        "replication slot \(slot.name) is \(lag / 1_000_000) s behind, and keeps old row versions; start its consumer, or drop it"
    }
  }

  /// Leaves a slot alone that has moved meanwhile.
  func invalidate(_ slot: ReplicationSlot, because reason: String) async throws(SQLError) -> ReplicationSlot {
    try await slots.change(slot.name) { current in
      guard current.loss == nil, current.owner == slot.owner,
        slot.progress != nil || current.confirmed == slot.confirmed
      else { return }
      logger.error("a replication slot is invalid", metadata: ["slot": "\(slot.name)", "reason": "\(reason)"])
      current.loss = reason
    }
  }

  private func own() async -> [ReplicationSlot] {
    let all = slots.all
    guard !all.isEmpty, await node.tablets.host(of: .catalog).isServing(.catalog) else { return [] }
    return all
  }

  /// - Parameter ownerless: the temporary slots whose session the last look has missed. A node may miss one question.
  /// - Returns: those of this look.
  private func look(_ registry: SessionRegistry, ownerless: Set<ReplicationSlot>) async -> Set<ReplicationSlot> {
    var missed: Set<ReplicationSlot> = []
    for slot in await own() {
      // The slot is from before the upgrade that has brought the timeline.
      if node.timeline.current.spans.isEmpty { _ = try? await ConsumerPositions(node: node).now() }
      if slot.isTemporary, await slots.owner(of: slot, registry) == nil { missed.insert(slot) }
      if slot.isOrphan(in: node.gateway.catalog) || missed.contains(slot) && ownerless.contains(slot) {
        _ = try? await slots.replace(slot.name) { $0 == slot ? nil : $0 }
      }
    }
    return missed
  }
}
