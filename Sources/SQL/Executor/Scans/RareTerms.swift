import Expressions
import Keys
import Plan
import Schema
import Values

/// Chooses the entries of an inverted index that a leader reads: those of the rows that have all of some terms, or those of the terms that
/// few rows have. Where these are too many, the gateway's `TermLookup` searches.
struct RareTerms: Sendable {
  /// What the choice needs of the index.
  struct Lists {
    /// Counts entries, up to a limit.
    let count: (KeySelection, _ limit: Int) throws(SQLError) -> Int
    /// As `LeaderRows.intersect`.
    let intersect: ([KeyRange]) throws(SQLError) -> [[UInt8]]?
  }

  private let path: IndexPath
  private let condition: Expression
  private let search: TermSearch

  /// A term with so many entries is frequent.
  private static let frequentCount = 64

  /// Nil for an index that is not inverted.
  init?(_ path: IndexPath) {
    guard let condition = path.termCondition else { return nil }
    (self.path, self.condition, search) = (path, condition, TermSearch(in: path.index))
  }

  var hasExtents: Bool { path.index.method?.keys.contains { $0.terms == .extent } ?? false }

  /// Entries of all rows that satisfy the condition.
  /// - Returns: with these, whether each of their rows surely satisfies the `TermQuery`, and what their extents have to meet.
  /// - Throws: 54000 where no terms are rare enough. No client sees it.
  func entries(_ context: EvaluationContext, in lists: Lists) throws(SQLError) -> (
    entries: [KeySelection], isExact: Bool, window: Extent?
  ) {
    var search = search
    search.context = context
    let query = search.query(for: condition)
    guard let entries = try entries(of: query, behind: path.termPrefixes(context), lists) else {
      throw SQLError(.programLimitExceeded, "the terms are too frequent for a leader")
    }
    if case .any(let ranges) = query { return (entries, true, ranges.window) }
    return (entries, false, nil)
  }

  private func entries(of query: TermQuery, behind prefixes: [Row], _ lists: Lists) throws(SQLError) -> [KeySelection]?
  {
    switch query {
    case .all: return nil
    case .any(let ranges): return try path.relation.entries(withTermsIn: ranges, behind: prefixes).map { [$0] } ?? []
    case .atLeast(let needed, let parts):
      if needed == parts.count, let shared = try intersection(of: parts, behind: prefixes, lists) { return shared }
      // A row that satisfies enough parts is in one of any so many of them.
      var (chosen, missing): ([KeySelection], Int) = ([], parts.count - needed + 1)
      for part in parts where missing > 0 {
        guard let entries = try entries(of: part, behind: prefixes, lists) else { continue }
        var count = 0
        for selection in entries where needed > 1 && count < Self.frequentCount {
          count += try lists.count(selection, Self.frequentCount - count)
        }
        if count == Self.frequentCount { continue }
        chosen += entries
        missing -= 1
      }
      return missing > 0 ? nil : chosen
    }
  }

  /// Nil unless each part is one term: only then its entries lie in the order of their rows.
  private func intersection(of parts: [TermQuery], behind prefixes: [Row], _ lists: Lists) throws(SQLError)
    -> [KeySelection]?
  {
    var terms: [IndexTerm] = []
    for part in parts {
      guard case .any(let ranges) = part, ranges.count == 1, ranges[0].isSingle else { return nil }
      terms.append(ranges[0].first)
    }
    var found: [KeySelection] = []
    for prefix in prefixes {
      var ranges: Set<KeyRange> = []
      for term in terms {
        ranges.insert(try path.relation.keyRange(prefix: prefix + [.bytes(term)], lower: nil, upper: nil))
      }
      guard let keys = try lists.intersect(ranges.sorted { KeyRange.isLess($0.lower, $1.lower) }) else { return nil }
      found.append(.points(keys))
    }
    return found
  }
}
