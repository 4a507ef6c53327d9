import Expressions
import Keys
import Plan
import Schema
import Values

/// Finds the rows that have the terms of a query, at one snapshot.
///
/// Of several terms that must come together it reads only the rarest whole: it reads each list up to a limit, and raises the limit until
/// enough lists end. The other terms are then looked up for the rows of these lists.
struct TermLookup {
  /// The values of rows' primary keys, by their document keys.
  private typealias Rows = [[UInt8]: Row]

  let path: IndexPath
  let executor: Executor

  private static let firstLimit = 64
  /// So few rows are read for less than another look-up of entries costs.
  private static let fewRows = 24
  private static let termsPerRow = 8
  private static let pointsPerRead = 4_096
  /// What a candidate takes of `work_mem`.
  private static let bytesPerRow = 160

  /// The document keys of the candidates; nil where the index does not narrow the rows to as few as memory holds.
  func documentKeys(_ query: TermQuery) async throws(SQLError) -> [[UInt8]]? {
    let limit = max(Self.firstLimit, executor.limits.memoryBytesMax / Self.bytesPerRow)
    return try await rows(query, limit: limit).map { Array($0.keys) }
  }

  /// Nil where that takes more entries of a list than the limit.
  private func rows(_ query: TermQuery, limit: Int) async throws(SQLError) -> Rows? {
    switch query {
    case .all: return nil
    case .any(let ranges):
      let prefixes = try path.termPrefixes(executor.evaluation)
      guard let entries = try path.relation.entries(withTermsIn: ranges, behind: prefixes) else { return [:] }
      let owners = try await read(entries, limit: limit + 1)
      return owners.count > limit ? nil : try keyed(owners)
    case .atLeast(let needed, let parts):
      // A row that satisfies enough parts is in one of any so many of them.
      let wholeCount = parts.count - needed + 1
      var (open, found, counts): ([TermQuery], Rows, [[UInt8]: Int]) = (parts, [:], [:])
      var step = needed == 1 ? limit : min(limit, Self.firstLimit)
      while true {
        var longer: [TermQuery] = []
        while parts.count - open.count - longer.count < wholeCount, let part = open.popLast() {
          guard let rows = try await rows(part, limit: step) else {
            longer.append(part)
            continue
          }
          for (key, row) in rows { (found[key], counts[key]) = (row, counts[key, default: 0] + 1) }
          if found.count > limit { return nil }
        }
        open += longer
        if parts.count - open.count >= wholeCount { return try await narrowed(found, counts, to: needed, by: open) }
        if step == limit { return nil }
        step = min(limit, step * 4)
      }
    }
  }

  /// The rows that can reach a count with the parts that are left.
  private func narrowed(_ given: Rows, _ known: [[UInt8]: Int], to needed: Int, by parts: [TermQuery])
    async throws(SQLError) -> Rows
  {
    var (rows, counts) = (given, known)
    for (place, part) in parts.enumerated() where rows.count > Self.fewRows {
      for key in try await satisfying(part, among: rows).keys { counts[key, default: 0] += 1 }
      let left = parts.count - place - 1
      rows = rows.filter { counts[$0.key, default: 0] + left >= needed }
    }
    return rows
  }

  /// A range of terms cannot be looked up for a row: all rows pass.
  private func satisfying(_ query: TermQuery, among rows: Rows) async throws(SQLError) -> Rows {
    if case .atLeast(let needed, let parts) = query { return try await narrowed(rows, [:], to: needed, by: parts) }
    guard case .any(let ranges) = query, ranges.count <= Self.termsPerRow, ranges.allSatisfy(\.isSingle) else {
      return rows
    }
    var points: [[UInt8]] = []
    for term in Set(ranges.map(\.first)) {
      for owner in rows.values {
        // The number of a partition also leads the primary key.
        let leading = Array(owner.prefix(path.index.leadingKeyCount))
        points.append(try path.relation.documentKey(keyValues: leading + [.bytes(term)] + owner))
      }
    }
    points.sort(by: KeyRange.isLess)
    var owners: [Row] = []
    for start in stride(from: 0, to: points.count, by: Self.pointsPerRead) {
      owners += try await read(.points(Array(points[start...].prefix(Self.pointsPerRead))), limit: nil)
    }
    return try keyed(owners)
  }

  private func keyed(_ owners: [Row]) throws(SQLError) -> Rows {
    var rows = Rows(minimumCapacity: owners.count)
    for owner in owners { rows[try path.table.documentKey(keyValues: owner)] = owner }
    return rows
  }

  private func read(_ entries: KeySelection, limit: Int?) async throws(SQLError) -> [Row] {
    let read = executor.tableRead(path.relation, entries, path.relation.ownersOfEntries(limit: limit), direction: nil)
    if let found = executor.readAtOnce(read) {
      try executor.budget?.charge(found.count)
      return found
    }
    let cursor = TabletCursor(try await executor.read(read))
    var owners: [Row] = []
    while owners.count < limit ?? .max, let batch = try await cursor.next() {
      try executor.budget?.charge(batch.count)
      owners += batch
    }
    return owners
  }
}
