import Keys
import Schema
import Synchronization

/// What ANALYZE has found in the rows that a transaction has changed. Only that transaction plans with it until it commits.
package final class OwnStatistics: Sendable {
  package let tables: [TableID: TableStatistics]
  private let latest = Mutex<(given: CatalogSnapshot, made: CatalogSnapshot)?>(nil)

  package init(_ tables: [TableID: TableStatistics]) { self.tables = tables }

  /// The same catalog with these statistics.
  package func applied(to given: CatalogSnapshot) -> CatalogSnapshot {
    if let last = latest.withLock({ $0 }), last.given === given { return last.made }
    let made = given.with(given.tables, statistics: given.statistics.merging(tables) { _, own in own })
    latest.withLock { $0 = (given, made) }
    return made
  }
}
