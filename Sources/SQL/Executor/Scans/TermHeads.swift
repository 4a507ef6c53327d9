import Expressions
import Keys
import Plan
import Schema
import Values

/// The search of an inverted index by one run of a loop. It reads the first entries of each list of terms, together with the other runs,
/// and takes the shortest lists that have all of its rows.
struct TermHeads {
  struct Compiled: Sendable {
    fileprivate let path: IndexPath
    fileprivate let condition: Expression
    fileprivate let search: TermSearch

    /// Nil for an index that is not inverted.
    init?(_ path: IndexPath) {
      guard let condition = path.termCondition else { return nil }
      self.path = path
      self.condition = condition
      search = TermSearch(in: path.index)
    }
  }

  /// A `TermQuery` with the reads of its lists.
  private indirect enum Lists {
    case all
    /// Nil where no entry can match.
    case one(Lookup?, window: Extent?)
    case atLeast(Int, [Lists])
  }

  private let lists: Lists
  private let headCount: Int
  /// In the rows of the lookups, which have the key of the entries.
  private let termPosition: Int
  let lookups: [Lookup]

  init(_ compiled: Compiled, at site: LookupSite, _ executor: Executor, among all: Lookups) throws(SQLError) {
    var search = compiled.search
    search.context = executor.evaluation
    let query = search.query(for: compiled.condition)
    let prefixes = try compiled.path.termPrefixes(executor.evaluation)
    // Of several lists, most are read in vain.
    let count = if case .any = query { 1_024 } else { 64 }
    var lookups: [Lookup] = []
    func read(_ query: TermQuery) throws(SQLError) -> Lists {
      switch query {
      case .all: return .all
      case .atLeast(let needed, let parts): return .atLeast(needed, try parts.map(read))
      case .any(let ranges):
        guard let keys = try site.relation.entries(withTermsIn: ranges, behind: prefixes) else {
          return .one(nil, window: nil)
        }
        lookups.append(Lookup(.ranges(keys.asRanges, rowsMax: count), at: site, executor, among: all))
        return .one(lookups.last, window: ranges.window)
      }
    }
    lists = try read(query)
    headCount = count
    termPosition = site.relation.termPosition
    self.lookups = lookups
  }

  /// Once the lookups are served: entries of all rows that may pass. Nil where too few lists have ended.
  var entries: [Row]? { entries(of: lists) }

  private func entries(of lists: Lists) -> [Row]? {
    switch lists {
    case .all: return nil
    case .one(nil, _): return []
    case .one(let lookup?, let window):
      guard lookup.failure == nil, lookup.rows.count < headCount else { return nil }
      guard let window else { return lookup.rows }
      return lookup.rows.filter { ExtentTerms.term($0[termPosition], meets: window) }
    case .atLeast(let needed, let parts):
      // A row that satisfies enough parts is in one of any so many of them.
      let count = parts.count - needed + 1
      let whole = parts.compactMap(entries).sorted { $0.count < $1.count }
      return whole.count < count ? nil : Array(whole.prefix(max(0, count)).joined())
    }
  }
}
