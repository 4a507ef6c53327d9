import Expressions
import Values

/// Puts more rows in order than memory holds: runs of rows, each sorted, go to files and are merged as they are read. Equal rows
/// stay in their order.
final class SortedRuns {
  private let sorter: RowSorter
  private let space: SpillSpace
  private let memoryMax: Int
  /// In the order of their rows' arrival. A run of level `n + 1` was merged of `mergedTogether` runs of level `n`.
  private var runs: [(rows: SpilledFile, level: Int)] = []

  /// More runs are not open at the same time, but for one set of each level.
  private static let mergedTogether = 32

  init(_ sorter: RowSorter, in space: SpillSpace, memoryMax: Int) {
    self.sorter = sorter
    self.space = space
    self.memoryMax = memoryMax
  }

  /// Takes rows that come behind those before; they may be in any order.
  func add(_ rows: [Row]) async throws(SQLError) {
    if rows.isEmpty { return }
    var rows = rows
    sorter.sort(&rows)
    let run = SpilledRows(in: space, memoryMax: memoryMax)
    try await run.append(rows)
    runs.append((try await run.finish(), 0))
    while runs.count >= Self.mergedTogether, let last = runs.last,
      runs[runs.count - Self.mergedTogether].level == last.level
    {
      let merged = SpilledRows(in: space, memoryMax: memoryMax)
      let cursor = MergeOperator(runs.suffix(Self.mergedTogether).map(\.rows.reader), sorter)
      while let rows = try await cursor.nextRows() {
        try await Pace.yieldIfDue()
        try await merged.append(rows)
      }
      let file = try await merged.finish()
      runs.removeLast(Self.mergedTogether)
      runs.append((file, last.level + 1))
    }
  }

  /// All rows in order.
  func merged() -> any Operator { MergeOperator(runs.map(\.rows.reader), sorter) }
}
