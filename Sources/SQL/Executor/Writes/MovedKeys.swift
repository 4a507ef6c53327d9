import Keys
import Schema
import Synchronization

/// The keys that rows of a table have left for others since a cursor over it was opened. A cursor knows its row by its key.
package final class MovedKeys: Sendable {
  package let table: TableID
  /// Nil once there are too many. Every key then counts.
  private let keys = Mutex<Set<[UInt8]>?>([])

  private static let countMax = 100_000

  package init(of table: TableID) { self.table = table }

  package func contains(_ key: [UInt8]) -> Bool { keys.withLock { $0?.contains(key) ?? true } }

  func note(_ key: [UInt8]) {
    keys.withLock { keys in
      keys?.insert(key)
      if keys?.count ?? 0 > Self.countMax { keys = nil }
    }
  }
}
