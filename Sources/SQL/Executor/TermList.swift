import Batches
import Expressions
import Keys
import Operations
import Plan
import Schema
import Values

/// The entries of some terms in an inverted index.
final class TermList {
  private let ranges: [TermRange]
  private let path: IndexPath
  private let executor: Executor
  /// Nil where no entry can match.
  private let entries: KeySelection?
  private let types: [TypeKind]
  /// A read has shown that it has more entries than these.
  private var exceeded = 0
  /// The key of the row at which its first entries end. The later that is, the rarer the terms probably are.
  private(set) var reach: [UInt8] = []

  /// The first read takes so many entries, for which a tablet needs no thread.
  static let headCount = 32
  /// A window is mostly the only list of its search, and a second read would test its entries again.
  private static let windowHeadCount = 256
  private static let termsPerRow = 8
  private static let pointsPerRead = 4_096
  /// On the session's loop so many entries count as one row, as the gateway only hashes them.
  private static let entriesPerRow = 16

  init(_ ranges: [TermRange], of path: IndexPath, _ executor: Executor) throws(SQLError) {
    (self.ranges, self.path, self.executor, types) = (ranges, path, executor, path.keyTypes)
    entries = try path.relation.entries(withTermsIn: ranges, behind: try path.termPrefixes(executor.evaluation))
  }

  /// The primary keys of the entries' rows; nil where the entries are more than the limit.
  func owners(limit: Int) async throws(SQLError) -> [Batch]? {
    guard let entries else { return [] }
    if exceeded == 0 {
      let count = ranges.window == nil ? Self.headCount : Self.windowHeadCount
      let head = try await rows(entries, limit: count + 1)
      if head.count <= count { return [batch(of: head)] }
      (exceeded, reach) = (count, try key(of: [], for: head[count]))
    }
    guard limit > exceeded else { return nil }
    var read = read(entries, limit: limit + 1)
    read.wantsColumns = true
    let blocks = try await executor.read(read)
    var (owners, count): ([Batch], Int) = ([], 0)
    while let block = try await blocks.nextBlock() {
      let batches =
        switch block {
        case .columns(let batches): batches
        case .rows(let rows): [batch(of: rows)]
        }
      let more = batches.reduce(0) { $0 + $1.count }
      await executor.budget?.charge(more / Self.entriesPerRow)
      owners += batches
      count += more
    }
    if count <= limit { return owners }
    exceeded = limit
    return nil
  }

  /// Those of the rows that have an entry. Nil for a range of terms, or for many: these are not looked up for a row.
  func owners(among rows: Batch) async throws(SQLError) -> [Batch]? {
    guard ranges.count <= Self.termsPerRow, ranges.allSatisfy(\.isSingle) else { return nil }
    await executor.budget?.charge(rows.count * ranges.count / 4)
    let terms = Set(ranges.map(\.first))
    var points: [[UInt8]] = []
    for owner in rows.rows(types: types) {
      for term in terms { points.append(try key(of: term, for: owner)) }
    }
    points.sort(by: KeyRange.isLess)
    var found: [Batch] = []
    for start in stride(from: 0, to: points.count, by: Self.pointsPerRead) {
      found.append(
        batch(of: try await self.rows(.points(Array(points[start...].prefix(Self.pointsPerRead))), limit: nil)))
    }
    return found
  }

  private func key(of term: IndexTerm, for owner: Row) throws(SQLError) -> [UInt8] {
    // The number of a partition also leads the primary key.
    let leading = Array(owner.prefix(path.index.leadingKeyCount))
    return try path.relation.documentKey(keyValues: leading + [.bytes(term)] + owner)
  }

  private func batch(of owners: [Row]) -> Batch { Batch(owners, types: types) }

  private func rows(_ entries: KeySelection, limit: Int?) async throws(SQLError) -> [Row] {
    let owners = try await executor.allRows(of: read(entries, limit: limit))
    await executor.budget?.charge(1 + owners.count / 4)
    return owners
  }

  private func read(_ entries: KeySelection, limit: Int?) -> TableRead {
    executor.tableRead(
      path.relation, entries, path.relation.ownersOfEntries(limit: limit, meeting: ranges.window), direction: nil)
  }
}

extension IndexPath {
  /// Of the table's primary key.
  var keyTypes: [TypeKind] { table.keyPositions.map { table.columns[$0].type.kind } }
}
