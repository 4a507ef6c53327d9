import Expressions
import Plan
import Schema
import Values

/// Chooses the entries of an inverted index that a leader reads: those of the terms that few rows have.
///
/// It intersects no lists. Where all terms are frequent, the gateway's `TermLookup` does that.
struct RareTerms: Sendable {
  /// Counts entries, up to a limit.
  typealias Counter = (KeySelection, _ limit: Int) throws(SQLError) -> Int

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

  /// Entries of all rows that satisfy the condition; nil where no row can.
  /// - Throws: 54000 where no terms are rare enough. No client sees it.
  func entries(_ context: EvaluationContext, counting count: Counter) throws(SQLError) -> KeySelection? {
    var search = search
    search.context = context
    let prefixes = try path.termPrefixes(context)
    guard let terms = try terms(of: search.query(for: condition), behind: prefixes, count) else {
      throw SQLError(.programLimitExceeded, "the terms are too frequent for a leader")
    }
    return try path.relation.entries(withTermsIn: terms, behind: prefixes)
  }

  private func terms(of query: TermQuery, behind prefixes: [Row], _ count: Counter) throws(SQLError) -> [TermRange]? {
    switch query {
    case .all: return nil
    case .any(let ranges): return ranges
    case .atLeast(let needed, let parts):
      // A row that satisfies enough parts is in one of any so many of them.
      var (chosen, missing): ([TermRange], Int) = ([], parts.count - needed + 1)
      for part in parts where missing > 0 {
        guard let ranges = try terms(of: part, behind: prefixes, count) else { continue }
        if needed > 1, let entries = try path.relation.entries(withTermsIn: ranges, behind: prefixes),
          try count(entries, Self.frequentCount) == Self.frequentCount
        {
          continue
        }
        chosen += ranges
        missing -= 1
      }
      return missing > 0 ? nil : chosen
    }
  }
}
