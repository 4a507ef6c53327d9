import Expressions
import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// The checks of a foreign key with `PERIOD`.
///
/// A referring row locks the rows that cover it. A change of their key or period waits for that lock, and then searches for the
/// referring rows in the part of the old period that no row covers any more.
struct PeriodChecks {
  private let key: ForeignKey
  private let child: TableDescriptor
  private let keyValues: KeyValueTransaction
  private let periods: ReferencedPeriods

  private static let searchCount = 3

  init(_ key: ForeignKey, of child: TableDescriptor, _ keyValues: KeyValueTransaction) throws(SQLError) {
    self.key = key
    self.child = child
    self.keyValues = keyValues
    periods = try ReferencedPeriods(of: key, on: child, in: keyValues.base.catalog)
  }

  /// - Parameter asksSnapshot: whether a covering row has to be in the snapshot, too.
  func violations(by rows: [Row], asksSnapshot: Bool) async throws(SQLError) -> [(index: Int, error: SQLError)] {
    var suspects = Array(rows.indices)
    var found: [(index: Int, error: SQLError)] = []
    // A search that has waited for a writer may miss the rows which that one has moved or split.
    for _ in 0..<Self.searchCount where !suspects.isEmpty {
      found = try await periods.violations(by: suspects.map { rows[$0] }, reading: newestRows) {
        rivals throws(SQLError) in
        try await lock(rivals, asksSnapshot: asksSnapshot)
      }.map { (suspects[$0.index], $0.error) }
      suspects = found.map(\.index)
    }
    return found
  }

  /// One of some former keys in whose period a row has lost its cover.
  func firstReferenced(among gone: [GoneKeys.Key]) async throws(SQLError) -> GoneKeys.Key? {
    var unlimited = key
    unlimited.scope = nil
    let former = gone.map { child.row(of: $0.old, at: key.columns) }
    let gaps = try await ReferencedPeriods(of: unlimited, on: child, in: keyValues.base.catalog)
      .gaps(of: former, reading: newestRows) { found throws(SQLError) in try await lock(found, asksSnapshot: false) }
    let lost = zip(gone, gaps).filter { !$1.ranges.isEmpty }
    for start in stride(from: 0, to: lost.count, by: Exclusion.rowsPerLookup) {
      let part = lost[start...].prefix(Exclusion.rowsPerLookup)
      guard try await hasRow(in: part) else { continue }
      for place in part.indices.dropLast() where try await hasRow(in: part[place...place]) { return part[place].0 }
      return part.last?.0
    }
    return nil
  }

  private func hasRow(in gaps: ArraySlice<(GoneKeys.Key, Multirange)>) async throws(SQLError) -> Bool {
    var plain = key
    let position = plain.columns.removeLast()
    plain.referencedColumns.removeLast()
    let type = child.columns[position].type
    let rangeType = SQLType(type.kind.rangeOfParts ?? type.kind)
    var rows = ReferencingRows(child, plain, gaps.map(\.0), in: keyValues.base.catalog)
    var alternatives: [Expression] = []
    for (gone, gap) in gaps {
      for range in gap.ranges {
        let overlaps = try FunctionCatalog.bindOperator(
          "&&", left: .column(position, type), right: .constant(.range(range), rangeType))
        alternatives.append(.and([rows.condition(of: gone), overlaps]))
      }
    }
    rows.filter = alternatives.count == 1 ? alternatives[0] : .or(alternatives)
    let search = ReferenceSearch(rows: rows, child: child, keyValues: keyValues)
    return try await !search.lock(columns: child.keyPositions, limit: 1).isEmpty
  }

  private func lock(_ rows: [Row], asksSnapshot: Bool) async throws(SQLError) -> [Row] {
    let parent = periods.referenced
    let found = try rows.map { row throws(SQLError) in try parent.documentKey(for: row) }
    let keys = asksSnapshot ? try await keyValues.present(found, in: parent) : found
    let locked = try await keyValues.lock(keys, in: parent, ReferencedKeys.locking, seeing: .newest)
    return keys.compactMap { locked[$0] }
  }

  private func newestRows(_ read: TableRead) async throws(SQLError) -> [Row] {
    try await keyValues.base.read(
      keyValues.current(read), seeing: .newest(), locking: Exclusion.locking, deadline: keyValues.deadline
    ).all()
  }
}
