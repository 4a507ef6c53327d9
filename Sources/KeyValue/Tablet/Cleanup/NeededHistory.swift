import Keys
import Schema
import Synchronization

/// The history that readers on any node may still ask for ("History and garbage" on the module's page).
package struct NeededHistory: Sendable {
  /// A reader that is not among `holds` reads at this time or later.
  package var windowStart: HybridTime
  /// The read times of open snapshots and running statements.
  package var holds: [HybridTime]
  /// The earliest of those that are a backup's. It reads all later times, too.
  package var backupStart = HybridTime.max
  /// The nodes whose disks have no room for the tablets of dropped tables.
  package var crampedNodes: Set<NodeID> = []

  /// A statement whose read time a leader chooses holds history from so long before its start.
  package static let marginMicroseconds: UInt64 = 5_000_000

  package init(windowStart: HybridTime, holds: [HybridTime]) {
    self.windowStart = windowStart
    self.holds = holds
  }

  /// No reader needs a version that was superseded by this time.
  package var start: HybridTime { holds.reduce(windowStart, min) }

  /// Whether an open snapshot or a running statement sees a relation that was dropped or emptied since.
  package func isHeld(_ retired: RetiredRelation) -> Bool {
    // An earlier state of a partitioned table has rows in the same storage.
    let from = retired.relation.partitioning == nil ? retired.relation.readableFrom : .zero
    let first = from.subtracting(microseconds: Self.marginMicroseconds)
    return backupStart < retired.until || holds.contains { first <= $0 && $0 < retired.until }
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
