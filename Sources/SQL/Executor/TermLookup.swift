import Batches
import Expressions
import Keys
import Plan
import Schema
import Values

/// Finds the rows that have the terms of a query, at one snapshot.
///
/// Of several terms that must come together it reads only the rarest whole: it reads each list up to a limit, and raises the limit until
/// enough lists end. It intersects the rows of these with each other list that is not much longer, and looks them up in the rest.
final class TermLookup {
  private indirect enum Search {
    case list(TermList)
    case atLeast(Int, [Search])

    var reach: [UInt8] { if case .list(let list) = self { list.reach } else { [] } }
  }

  private let path: IndexPath
  private let executor: Executor
  /// False once a row has become a candidate without a test of all parts of the query.
  private(set) var isExact = true

  /// So few rows are read for less than another look-up of entries costs.
  private static let fewRows = 24
  /// Looking up one entry costs as much as scanning so many.
  private static let entriesPerLookup = 8
  private static let secondLimit = 4_096
  /// What a candidate takes of `work_mem`.
  private static let bytesPerRow = 160

  init(path: IndexPath, executor: Executor) {
    self.path = path
    self.executor = executor
  }

  /// The document keys of the candidates; nil where the index does not narrow the rows to as few as memory holds.
  func documentKeys(_ query: TermQuery, atMost countMax: Int = .max) async throws(SQLError) -> [[UInt8]]? {
    let limit = max(TermList.headCount, min(countMax, executor.limits.memoryBytesMax / Self.bytesPerRow))
    guard let search = try search(for: query), let found = try await owners(search, limit: limit) else { return nil }
    await executor.budget?.charge(found.reduce(0) { $0 + $1.count })
    return try path.table.documentKeys(found.flatMap { $0.rows(types: path.keyTypes) })
  }

  private func search(for query: TermQuery) throws(SQLError) -> Search? {
    switch query {
    case .all: return nil
    case .any(let ranges): return .list(try TermList(ranges, of: path, executor))
    case .atLeast(let needed, let parts):
      var searches: [Search] = []
      for part in parts { if let search = try search(for: part) { searches.append(search) } }
      return searches.count == parts.count ? .atLeast(needed, searches) : nil
    }
  }

  /// The primary keys of some rows, which may repeat; nil where finding them takes more entries of a list than the limit.
  private func owners(_ search: Search, limit: Int) async throws(SQLError) -> [Batch]? {
    switch search {
    case .list(let list): return try await list.owners(limit: limit)
    case .atLeast(let needed, let parts):
      // A row that satisfies enough parts is in one of any so many of them.
      var missing = parts.count - needed + 1
      var (open, candidates) = (parts, TermCandidates(path.keyTypes))
      var step = needed == 1 ? limit : min(limit, TermList.headCount)
      while true {
        var longer: [Search] = []
        for part in open {
          guard missing > 0, let found = try await owners(part, limit: step) else {
            longer.append(part)
            continue
          }
          candidates.add(found)
          missing -= 1
          if candidates.count > limit { return nil }
        }
        open = longer.sorted { KeyRange.isLess($1.reach, $0.reach) }
        if missing <= 0 { return [try await narrowed(candidates, to: needed, by: open)] }
        if step == limit { return nil }
        step = min(limit, max(Self.secondLimit, step * 4))
      }
    }
  }

  /// The candidates that can reach a count with the parts that are left.
  private func narrowed(_ given: TermCandidates, to needed: Int, by parts: [Search]) async throws(SQLError) -> Batch {
    var candidates = given
    for (place, part) in parts.enumerated() {
      let rows = candidates.reaching(needed - (parts.count - place))
      if rows.count <= Self.fewRows {
        if rows.count > 0 { isExact = false }
        return rows
      }
      candidates.credit(try await satisfying(part, among: rows, of: candidates.count))
    }
    return candidates.reaching(needed)
  }

  /// At least those of the rows that satisfy a search.
  /// - Parameter firstCount: the rows of the shortest lists, of which these are left.
  private func satisfying(_ search: Search, among rows: Batch, of firstCount: Int) async throws(SQLError) -> [Batch] {
    switch search {
    case .atLeast(let needed, let parts):
      var candidates = TermCandidates(path.keyTypes)
      candidates.add([rows])
      return [try await narrowed(candidates, to: needed + 1, by: parts)]
    case .list(let list):
      let worthScanning = rows.count * Self.entriesPerLookup
      if worthScanning > firstCount, let all = try await list.owners(limit: worthScanning) {
        return all
      }
      if let found = try await list.owners(among: rows) { return found }
      isExact = false
      return [rows]
    }
  }
}
