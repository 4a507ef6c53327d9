import Expressions
import Values

/// Groups that memory does not hold: what the aggregates have seen of each goes to files in the order of the keys, where the parts
/// of one group meet again.
final class SpilledGroups {
  private let keys: [Expression]
  private let aggregates: [AggregateCall]
  private let sorter: RowSorter
  private let runs: SortedRuns
  private let distinct: [SpilledDistinct]
  private let memoryMax: Int
  private var merged: (any Operator)?
  /// The key of the group that may go on.
  private var latest: Row?
  private var waiting: ArraySlice<Row> = []

  /// - Throws: 53200 where there is no room for files, or one group whose size they cannot lessen.
  init(by keys: [Expression], aggregates: [AggregateCall], _ limits: ExecutionLimits) throws(SQLError) {
    let memoryMax = limits.memoryBytesMax
    guard let space = limits.spillSpace else { throw .tooMuchMemory("Grouping", memoryMax) }
    let distinct = aggregates.enumerated().compactMap {
      SpilledDistinct($0.element, at: keys.count + $0.offset, by: keys, in: space, memoryMax: memoryMax)
    }
    guard !keys.isEmpty || !distinct.isEmpty else { throw .tooMuchMemory("Grouping", memoryMax) }
    (self.distinct, self.memoryMax) = (distinct, memoryMax)
    self.keys = keys
    self.aggregates = aggregates
    sorter = RowSorter(
      keys: keys.indices.map { SortKey(column: $0, descending: false, nullsFirst: false) }, types: keys.map(\.type))
    runs = SortedRuns(sorter, in: space, memoryMax: memoryMax)
  }

  /// Takes partial groups, as `GroupMerger` merges them.
  func add(_ partialRows: [Row]) async throws(SQLError) {
    var rows = partialRows
    for aggregate in distinct { try await aggregate.take(from: &rows) }
    try await runs.add(rows)
  }

  /// Each group's key, then its results.
  var groups: any Operator { AwaitedRows(rows: nextGroups) }

  private func nextGroups() async throws(SQLError) -> [Row]? {
    guard var groups = try await nextMerged() else { return nil }
    if distinct.isEmpty { return groups }
    sorter.sort(&groups)
    for place in groups.indices {
      for aggregate in distinct { groups[place][aggregate.column] = try await aggregate.result(of: groups[place]) }
    }
    return groups
  }

  private func nextMerged() async throws(SQLError) -> [Row]? {
    let merged = self.merged ?? runs.merged()
    self.merged = merged
    var merger = try GroupMerger(by: keys, aggregates: aggregates)
    var isEmpty = true
    while true {
      if waiting.isEmpty {
        guard let rows = try await merged.nextRows() else { break }
        waiting = rows[...]
      }
      while let row = waiting.first {
        let isSame = latest.map { sorter.compare($0, row) == 0 } ?? false
        if !isEmpty, !isSame, merger.memoryEstimate > memoryMax / 4 { return try merger.finish() }
        try merger.merge(row)
        waiting.removeFirst()
        (latest, isEmpty) = (row, false)
        if isSame, merger.memoryEstimate > memoryMax { throw .tooMuchMemory("One group", memoryMax) }
      }
    }
    return isEmpty ? nil : try merger.finish()
  }
}
