import Expressions
import Keys
import Plan
import Schema
import SessionRegistry
import Values

/// Finds the first rows of a query by the distance of texts, through an index of trigrams. The result is exact.
///
/// No row is more similar than the share of the target's trigrams that it has. So the query runs over the rows that have a large share,
/// and then over those with a smaller one, until its last row is more similar than any row that the index has left out.
struct SimilarRows {
  private let search: NearestScan
  private let path: IndexPath
  private let key: Int
  private let target: Datum
  private let executor: Executor

  private static let firstShare = 0.6
  /// Most rows have a smaller share.
  private static let shareMin = 0.1
  /// More than the rounding of a `real`.
  private static let margin = 1e-5

  /// Nil for another kind of index, and for a target without a distance.
  init?(_ search: NearestScan, _ executor: Executor) {
    guard let key = search.index.trigramKey(for: search.operand),
      let relation = executor.catalog.tables[search.index.relation],
      case .constant(.text(let text), _) = search.target.foldConstants(executor.evaluation)
    else { return nil }
    var keys = KeyPlan.whole
    keys.candidates = Array(search.keys.candidates.prefix(search.index.leadingKeyCount))
    guard keys.candidates.count(where: { !$0.isOpen }) == search.index.leadingKeyCount else { return nil }
    self.search = search
    self.key = key
    self.executor = executor
    target = .text(text)
    path = IndexPath(table: search.table, index: search.index, relation: relation, keys: keys, isWholeCondition: false)
  }

  /// The first rows, sorted; nil where the query has to run without the index.
  /// - Parameter restricted: the query over the proposed rows.
  func first(_ needed: Int, through restricted: Opener, _ run: Run) async throws(SQLError) -> [Row]? {
    guard needed > 0 else { return [] }
    executor.count(Scan(path.relation.id))
    var share = Self.firstShare
    while share >= Self.shareMin {
      guard let keys = try await keys(withShare: share) else { return nil }
      let rows = try await run.first(needed, of: restricted, among: keys, executor.evaluation)
      guard rows.count >= needed, case .float4(let distance) = rows[needed - 1][search.order[0].column] else {
        share /= 2
        continue
      }
      let similarity = 1 - Double(distance)
      if similarity > share + Self.margin { return Array(rows.prefix(needed)) }
      share = similarity - 2 * Self.margin
    }
    return nil
  }

  /// Sorted, and each once; nil where they are so many that a scan is as good.
  private func keys(withShare share: Double) async throws(SQLError) -> [[UInt8]]? {
    var settings = SearchSettings()
    settings.similarity = share
    guard let query = try search.index.access?.query(ofKey: key, "%", target, as: .text, settings) else { return nil }
    let lookup = TermLookup(path: path, executor: executor)
    let found = try await lookup.documentKeys(query, atMost: Int(max(1_000, search.rowCount / 4)))
    return found.map { Set($0).sorted(by: KeyRange.isLess) }
  }
}

extension Run {
  /// At least the first rows of a query over the rows that an index proposes, as far as it has so many.
  /// - Parameter keys: sorted, and each once.
  func first(_ needed: Int, of restricted: Opener, among keys: [[UInt8]], _ context: EvaluationContext)
    async throws(SQLError) -> [Row]
  {
    let own = part { _ in }
    own.proposedKeys = keys
    let cursor = try restricted(own, context, .first(needed))
    var rows: [Row] = []
    while rows.count < needed, let more = try await cursor.nextRows() { rows += more }
    return rows
  }
}
