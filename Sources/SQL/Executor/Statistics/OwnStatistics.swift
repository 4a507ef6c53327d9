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
    let made = CatalogSnapshot(
      version: given.version, tables: given.tables, tablets: given.tablets, nodes: given.nodes,
      tablespaces: given.tablespaces, pending: given.pending, retired: given.retired, drawn: given.drawn,
      statistics: given.statistics.merging(tables) { _, own in own }, isBalancing: given.isBalancing,
      clusterVersion: given.clusterVersion, revisions: given.revisions, incomplete: given.incomplete)
    latest.withLock { $0 = (given, made) }
    return made
  }
}
