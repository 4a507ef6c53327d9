import Keys
import Schema
import Synchronization

/// The history that readers on any node may still ask for ("History and garbage" on the module's page).
package struct NeededHistory: Sendable {
  /// A replication slot reads all versions of some keys after a time, and those of the catalog.
  package struct Slot: Sendable {
    var time: HybridTime
    /// Sorted.
    var ranges: [KeyRange]

    package init(time: HybridTime, ranges: [KeyRange]) { (self.time, self.ranges) = (time, ranges) }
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
    slots.filter { slot in bounds.map { !slot.ranges.intersection($0).isEmpty } ?? true }.map(\.time).reduce(start, min)
  }

  /// From here on backups and slots read all versions of the catalog.
  var catalogStart: HybridTime { slots.map(\.time).reduce(backupStart, min) }

  /// Whether an open snapshot or a running statement sees a relation that was dropped or emptied since.
  package func isHeld(_ retired: RetiredRelation) -> Bool {
    // An earlier state of a partitioned table has rows in the same storage.
    let from = retired.relation.partitioning == nil ? retired.relation.readableFrom : .zero
    let first = from.subtracting(microseconds: Self.marginMicroseconds)
    let isRead = slots.contains { $0.time < retired.until && $0.ranges.contains(retired.relation.storage.keyPrefix) }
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
    let tablet = environment.catalog.current.tablets[id]
    return environment.history.current.start(within: tablet.map { KeyRange(lower: $0.lower, upper: $0.upper) })
  }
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
}

extension HybridTime {
  /// So much earlier, and no earlier than zero.
  package func subtracting(microseconds span: UInt64) -> HybridTime {
    microseconds > span ? HybridTime(microseconds: microseconds - span) : .zero
  }

  /// The history cutoff of a record of this time whose format stores none: its writer kept 15 minutes.
  var impliedHistoryCutoff: HybridTime { subtracting(microseconds: 900_000_000) }
}
