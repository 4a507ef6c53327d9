import Keys
import Schema
import Synchronization

/// Counts the rows that the sessions of a node change, to know when a table's statistics are out of date.
package final class ChangedRows: Sendable {
  private struct Table {
    /// Since the last analysis.
    var count = 0
    /// Whether an analysis is on its way.
    var isWatched = false
    /// Since the node started.
    var total = RowChanges()
    var requested = Analyses()
    var automatic = Analyses()
  }

  /// Those that this node has run of one table.
  package struct Analyses: Sendable {
    package var count = 0
    /// When the last one ended, in microseconds since 1970.
    package var last: UInt64?
  }

  private let tables = Mutex<[TableID: Table]>([:])
  /// By database: the version of the catalog for which this node last sampled confined tables, and whether it still does.
  private let completions = Mutex<[String: (version: UInt64, isRunning: Bool)]>([:])

  /// A table is analyzed again when more rows have changed than this, and than a tenth of those that it has.
  private static let rowsMin = 250

  private static func isMany(_ count: Int, of table: TableID, in catalog: CatalogSnapshot) -> Bool {
    guard count > rowsMin else { return false }
    let known = catalog.tables[table].flatMap { catalog.statistics(of: $0) }?.rowCount ?? 0
    return Double(count) > known / 10
  }

  /// - Returns: whether the caller is to see to an analysis, as nobody does.
  package func add(_ changes: RowChanges, to table: TableID, in catalog: CatalogSnapshot) -> Bool {
    tables.withLock { tables in
      // Some were dropped.
      if tables[table] == nil, tables.count > catalog.tables.count {
        tables = tables.filter { catalog.tables[$0.key] != nil }
      }
      var own = tables[table] ?? Table()
      defer { tables[table] = own }
      own.count += changes.count
      own.total += changes
      guard !own.isWatched, Self.isMany(own.count, of: table, in: catalog) else { return false }
      own.isWatched = true
      return true
    }
  }

  /// An analysis begins: what changes from now on counts for the next one.
  package func begin(_ table: TableID) { tables.withLock { $0[table]?.count = 0 } }

  package func noteAnalysis(of table: TableID, isAutomatic: Bool, at time: UInt64) {
    tables.withLock { tables in
      var own = tables[table] ?? Table()
      if isAutomatic {
        own.automatic = Analyses(count: own.automatic.count + 1, last: time)
      } else {
        own.requested = Analyses(count: own.requested.count + 1, last: time)
      }
      tables[table] = own
    }
  }

  package func analyses(of table: TableID) -> (requested: Analyses, automatic: Analyses) {
    let own = tables.withLock { $0[table] } ?? Table()
    return (own.requested, own.automatic)
  }

  /// An analysis is over.
  /// - Returns: whether so much has changed meanwhile that another one is due.
  package func end(_ table: TableID, in catalog: CatalogSnapshot) -> Bool {
    tables.withLock { tables in
      guard let changed = tables[table] else { return false }
      if catalog.tables[table] != nil, Self.isMany(changed.count, of: table, in: catalog) { return true }
      tables[table]?.isWatched = false
      return false
    }
  }

  /// - Returns: whether the caller is to sample the confined tables of a database; it calls `endCompleting` afterwards.
  package func beginCompleting(_ database: String, at version: UInt64) -> Bool {
    completions.withLock { completions in
      if let last = completions[database], last.isRunning || last.version >= version { return false }
      completions[database] = (version, true)
      return true
    }
  }

  package func endCompleting(_ database: String) { completions.withLock { $0[database]?.isRunning = false } }

  /// The rows that were inserted, updated or deleted since the node started.
  package var written: [TableID: Int] { tables.withLock { $0 }.mapValues { $0.total.count - $0.total.transferred } }

  /// All changes since the node started, and how many came after the last analysis.
  package func counts(of table: TableID) -> (total: RowChanges, recent: Int) {
    tables.withLock { $0[table].map { ($0.total, $0.count) } ?? (RowChanges(), 0) }
  }
}
