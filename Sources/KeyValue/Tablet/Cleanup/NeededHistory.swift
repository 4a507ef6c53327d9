import Keys
import Logging
import Runtime
import Schema
import Synchronization

/// The history that readers on any node may still ask for ("History and garbage" on the module's page).
package struct NeededHistory: Sendable {
  /// A replication slot reads all versions of some keys after a time, and those of the catalog.
  package struct Slot: Sendable {
    var time: HybridTime
    /// Sorted.
    var ranges: [KeyRange]

    package init(_ slot: ReplicationSlot, in catalog: CatalogSnapshot) {
      (time, ranges) = (slot.confirmed.time, slot.heldRanges(in: catalog))
    }

    package func reads(_ bounds: KeyRange) -> Bool { !ranges.intersection(bounds).isEmpty }

    package func reads(_ retired: RetiredRelation) -> Bool {
      time < retired.until && ranges.contains(retired.relation.storage.keyPrefix)
    }
  }

  /// A reader that is not among `holds` reads at this time or later.
  package var windowStart: HybridTime
  /// The read times of open snapshots and running statements.
  package var holds: [HybridTime]
  /// The earliest of those that are a backup's. It reads all later times, too.
  package var backupStart = HybridTime.max
  package var slots: [Slot] = []
  /// The nodes whose disks have no room for the tablets of dropped tables.
  package var crampedNodes: Set<NodeID> = []

  /// A statement whose read time a leader chooses holds history from so long before its start.
  package static let marginMicroseconds: UInt64 = 5_000_000

  package init(windowStart: HybridTime, holds: [HybridTime]) {
    self.windowStart = windowStart
    self.holds = holds
  }

  /// No reader but a slot needs a version that was superseded by this time.
  package var start: HybridTime { holds.reduce(windowStart, min) }

  /// The same with the slots that read a tablet.
  /// - Parameter bounds: nil for the catalog, and where they are not known.
  func start(within bounds: KeyRange?) -> HybridTime {
    slots.filter { bounds.map($0.reads) ?? true }.map(\.time).reduce(start, min)
  }

  /// Whether an open snapshot or a running statement sees a relation that was dropped or emptied since.
  package func isHeld(_ retired: RetiredRelation) -> Bool {
    // An earlier state of a partitioned table has rows in the same storage.
    let from = retired.relation.partitioning == nil ? retired.relation.readableFrom : .zero
    let first = from.subtracting(microseconds: Self.marginMicroseconds)
    let isRead = slots.contains { $0.reads(retired) }
    return isRead || backupStart < retired.until || holds.contains { first <= $0 && $0 < retired.until }
  }

  /// The retired relations that are not held, and have left the window or are beyond a count. Temporary ones go first.
  package func needless(of retired: [StorageID: RetiredRelation], keeping count: Int) -> [StorageID] {
    // An idle catalog asks twice a second.
    guard retired.count > count || retired.indices.contains(where: { retired.values[$0].until < windowStart }) else {
      return []
    }
    let free = retired.filter { !isHeld($0.value) }.map { key, value in
      (rank: TemporarySchema.processID(of: value.relation.schema) == nil ? 1 : 0, until: value.until, key: key)
    }
    let recent = free.filter { $0.until >= windowStart }.sorted { $0 < $1 }
    return (free.filter { $0.until < windowStart } + recent.dropLast(count)).map(\.key).sorted()
  }
}

extension TabletReplica {
  /// No reader needs a version of its rows that was superseded by this time.
  var neededHistoryStart: HybridTime {
    let (catalog, needed) = (environment.catalog.current, environment.history.current)
    let ofAll = needed.start(within: nil)
    // In a split or a merge, the bounds do not tell which rows will have this cutoff.
    guard ofAll < needed.start, let tablet = catalog.tablets[id], tablet.split == nil, !tablet.bounds.isEmpty,
      !catalog.tablets.values.contains(where: hasYetToMake)
    else { return ofAll }
    return needed.start(within: tablet.bounds.hull)
  }

  /// From here on backups and slots read all versions of the catalog, whose replica this is. The needed history is seconds old, and
  /// lacks the slots that were made since.
  var catalogStart: HybridTime { min(environment.history.current.backupStart, observer?.slotStart ?? .max) }
}

/// What the gateway has last heard of the needed history. Until it has asked the other nodes, all history is needed.
final class NeededHistoryBox: Sendable {
  private let value = Mutex(NeededHistory(windowStart: .zero, holds: []))
  var current: NeededHistory { value.withLock { $0 } }
  func set(_ needed: NeededHistory) { value.withLock { $0 = needed } }
}

extension TabletHost {
  nonisolated package var neededHistory: NeededHistory { environment.history.current }
  nonisolated package func keep(_ history: NeededHistory) { environment.history.set(history) }

  /// For the few things that go before the holds of slots. A slot becomes invalid when its stream misses the history.
  nonisolated package func noteSlotsLoseHistory(because reason: String) {
    environment.runtime.faults.probe("a slot's history is given up")
    environment.logger.warning("replication slots that are behind lose history", metadata: ["reason": "\(reason)"])
  }
}

extension HybridTime {
  /// So much earlier, and no earlier than zero.
  package func subtracting(microseconds span: UInt64) -> HybridTime {
    microseconds > span ? HybridTime(microseconds: microseconds - span) : .zero
  }

  /// The history cutoff of a record of this time whose format stores none: its writer kept 15 minutes.
  var impliedHistoryCutoff: HybridTime { subtracting(microseconds: 900_000_000) }
}
