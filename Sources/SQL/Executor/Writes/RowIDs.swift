import Synchronization
import Values

/// The hidden keys of rows that a statement adds to a table without a primary key: UUIDs of version 7 that grow from row to row. So the
/// table is read in the order in which it was filled, and what is made of its rows in that order finds its place at once.
package final class RowIDs: Sendable {
  private let last = Mutex(UUIDValue(high: 0, low: 0))

  package init() {}

  /// - Parameter time: microseconds since 2000-01-01 UTC.
  package func next(at time: Int64, random: () -> UInt64) -> UUIDValue {
    let microseconds = UInt64(bitPattern: time &+ 946_684_800_000_000)
    let high = (microseconds / 1_000) << 16 | 0x7000 | (microseconds % 1_000) << 2
    let chance = random()
    return last.withLock { last in
      if high > last.high {
        last = UUIDValue(high: high, low: 0x8000_0000_0000_0000 | chance >> 3)
      } else {
        // In the same microsecond.
        last = UUIDValue(high: last.high, low: last.low + 1 + chance >> 40)
      }
      return last
    }
  }
}
