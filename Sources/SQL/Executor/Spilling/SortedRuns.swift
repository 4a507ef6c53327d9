import Expressions
import Values

/// Puts more rows in order than memory holds: runs of rows, each sorted, go to files and are merged as they are read. Equal rows
/// stay in their order.
final class SortedRuns {
  private let sorter: RowSorter
  private let space: SpillSpace
  private let memoryMax: Int
  /// In the order of their rows' arrival. A run of level `n + 1` was merged of `mergedTogether` runs of level `n`.
  private var runs: [(rows: SpilledRows, level: Int)] = []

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
    try await run.finish()
    runs.append((run, 0))
    while runs.count >= Self.mergedTogether, let last = runs.last,
      runs[runs.count - Self.mergedTogether].level == last.level
    {
      let merged = SpilledRows(in: space, memoryMax: memoryMax)
      let cursor = MergeCursor(runs.suffix(Self.mergedTogether).map(\.rows), sorter)
      while let rows = try await cursor.next() {
        try await Pace.breathe()
        try await merged.append(rows)
      }
      try await merged.finish()
      runs.removeLast(Self.mergedTogether)
      runs.append((merged, last.level + 1))
    }
  }

  /// All rows in order.
  func merged() -> any RowCursor { MergeCursor(runs.map(\.rows), sorter) }
}

/// Merges sorted rows of several sources; of equal ones those of earlier sources come first.
final class MergeCursor: RowCursor {
  private struct Source {
    let number: Int
    let cursor: any RowCursor
    /// Never empty.
    var rows: ArraySlice<Row>
  }

  private let sorter: RowSorter
  private var unopened: [any RowCursor]
  /// The one whose first row comes next is the last.
  private var sources: [Source] = []
  private static let rowsAtOnce = 1024

  init(_ cursors: [any RowCursor], _ sorter: RowSorter) {
    unopened = cursors
    self.sorter = sorter
  }

  func next() async throws(SQLError) -> [Row]? {
    for (number, cursor) in unopened.enumerated() {
      if let rows = try await cursor.next() { insert(Source(number: number, cursor: cursor, rows: rows[...])) }
    }
    unopened = []
    var merged: [Row] = []
    while merged.count < Self.rowsAtOnce, var source = sources.popLast() {
      if let row = source.rows.popFirst() { merged.append(row) }
      if source.rows.isEmpty {
        guard let rows = try await source.cursor.next() else { continue }
        source.rows = rows[...]
      }
      insert(source)
    }
    return merged.isEmpty ? nil : merged
  }

  private func insert(_ source: Source) {
    var (low, high) = (0, sources.count)
    while low < high {
      let middle = (low + high) / 2
      if isBefore(source, sources[middle]) { low = middle + 1 } else { high = middle }
    }
    sources.insert(source, at: low)
  }

  private func isBefore(_ a: Source, _ b: Source) -> Bool {
    guard let first = a.rows.first, let other = b.rows.first else { return false }
    let order = sorter.compare(first, other)
    return order != 0 ? order < 0 : a.number < b.number
  }
}
