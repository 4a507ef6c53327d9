import Keys
import Schema

/// Queries that may miss what is newest, so that the nearest replica can answer them (`apus.read_staleness`).
extension SQLSession {
  /// The time as of which a statement reads; nil where it has to see what is newest. What is written must not depend on old
  /// rows, so this is for read-only transactions, and for queries outside of blocks.
  func staleTime(writes: Bool) -> HybridTime? {
    guard !writes, readTime == nil, transaction?.wantsNewest == false, settings.isReadOnly || isAlone else {
      return nil
    }
    let milliseconds = settings.stalenessMilliseconds
    guard milliseconds > 0 else { return nil }
    let now = clock.wallMicroseconds()
    return HybridTime(microseconds: now - min(now, UInt64(milliseconds) * 1000))
  }
}
