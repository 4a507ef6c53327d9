import Expressions
import Plan
import Schema
import Values

/// What the statistics and the keys of a table tell of its rows.
struct TableFacts: Sendable {
  /// Of a table that was never analyzed.
  static let unknownRows = 1_000.0

  let rowCount: Double
  let isAnalyzed: Bool
  /// By positions.
  let columns: [ColumnFacts]

  init(_ table: TableDescriptor, in catalog: CatalogSnapshot) {
    // A table that ANALYZE found empty is mostly about to be filled.
    let statistics = catalog.statistics(of: table).flatMap { $0.rowCount > 0 ? $0 : nil }
    let rowCount = statistics.map { max(1, $0.rowCount) } ?? Self.unknownRows
    self.rowCount = rowCount
    isAnalyzed = statistics != nil
    var columns: [ColumnFacts] = table.columns.enumerated().map { position, column in
      if position == table.partitionPosition {
        var known = statistics?.columns[TableStatistics.partitionsID]
        let listed = known?.common.count ?? 1
        known?.distinctCount = Double(listed)
        return ColumnFacts(statistics: known, distinctCount: Double(max(1, catalog.partitions(of: table).count)))
      }
      guard let known = statistics?.columns[column.id], known.type == column.type.kind else {
        return ColumnFacts(distinctCount: table.isUnique(position) ? rowCount : nil)
      }
      return ColumnFacts(statistics: known, distinctCount: max(1, known.distinctCount))
    }
    for own in statistics?.expressions ?? [] {
      guard let first = own.expression.columnsUsed.min(), first < columns.count else { continue }
      columns[first].expressions.append(own)
    }
    for own in statistics?.dependencies ?? [] {
      guard let determining = table.columns.firstIndex(where: { $0.id == own.determining }),
        let dependent = table.columns.firstIndex(where: { $0.id == own.dependent })
      else { continue }
      columns[dependent].dependencies[determining - dependent] = own.degree
    }
    for own in statistics?.groups ?? [] {
      let places = own.columns.compactMap { id in table.columns.firstIndex { $0.id == id && !$0.isHidden } }
      guard places.count == own.columns.count, let first = places.first else { continue }
      columns[first].groups.append((places.map { $0 - first }, own.distinctCount))
    }
    self.columns = columns
  }
}

extension TableDescriptor {
  /// Columns of which each combination of values comes once, NULLs aside.
  func uniqueKeys(in catalog: CatalogSnapshot) -> [[Int]] {
    let unique = indexes.filter { $0.isUnique && catalog.canRead($0) && $0.predicate == nil && $0.deferral == .never }
    let ofIndexes = unique.compactMap { index -> [Int]? in
      let columns = index.keys.compactMap(\.column)
      return columns.count == index.keys.count ? columns.filter { $0 != partitionPosition } : nil
    }
    return (hasUserKey ? [userKeyPositions] : []) + ofIndexes
  }
}

extension CatalogSnapshot {
  /// False also for an index that lacks entries at the time of the transaction whose view this is.
  func canRead(_ index: IndexDescriptor) -> Bool { index.state.isReadable && !incomplete.contains(index.relation) }
}
