import Expressions
import Keys
import Values

/// What an inverted index finds rows by: an element, a lexeme, a trigram, or the like.
package typealias IndexTerm = [UInt8]

/// The terms between two, both included.
package struct TermRange: Sendable {
  package var first: IndexTerm
  package var last: IndexTerm
  /// Of terms with extents: only those count that meet this one.
  package var window: Extent?

  package init(first: IndexTerm, last: IndexTerm) { (self.first, self.last) = (first, last) }

  package var isSingle: Bool { first == last }

  func prefixed(by prefix: IndexTerm) -> TermRange {
    var range = TermRange(first: first.stored(behind: prefix), last: last.stored(behind: prefix))
    range.window = window
    return range
  }
}

/// The terms that a row must have to satisfy a condition. It may let more rows through than the condition does, never fewer.
package enum TermQuery: Sendable {
  /// The index cannot narrow the rows.
  case all
  /// The rows with a term in one of the ranges.
  case any([TermRange])
  /// The rows that satisfy at least so many of the parts; none of these is `all`.
  case atLeast(Int, [TermQuery])

  package static let nothing = TermQuery.any([])

  static func term(_ term: IndexTerm) -> TermQuery { .any([TermRange(first: term, last: term)]) }

  /// In order, so that the reads of a look-up are the same each time.
  static func terms(_ terms: some Sequence<IndexTerm>) -> [TermQuery] {
    Set(terms).sorted(by: KeyRange.isLess).map(term)
  }

  package var isAll: Bool { if case .all = self { true } else { false } }

  /// More parts would take more reads than they save.
  private static let conjunctsMax = 32
  private static let depthMax = 16
  /// `and` and `or` leave out no part of a query with so few terms.
  package static let wholeTermsMax = depthMax - 1

  package static func and(_ given: [TermQuery]) -> TermQuery {
    var parts: [TermQuery] = []
    for part in given where !part.isAll && part.depth < depthMax {
      if case .any(let ranges) = part, ranges.isEmpty { return part }
      if case .atLeast(let count, let inner) = part, count == inner.count { parts += inner } else { parts.append(part) }
    }
    parts = Array(parts.prefix(conjunctsMax))
    return parts.count > 1 ? .atLeast(parts.count, parts) : parts.first ?? .all
  }

  package static func or(_ given: [TermQuery]) -> TermQuery {
    var (ranges, parts): ([TermRange], [TermQuery]) = ([], [])
    for part in given {
      switch part {
      case .all: return .all
      case .any(let own): ranges += own
      case .atLeast(1, let inner): parts += inner
      case .atLeast: parts.append(part)
      }
    }
    if !ranges.isEmpty || parts.isEmpty { parts.append(.any(ranges)) }
    return parts.count == 1 ? parts[0] : parts.count > 8 * conjunctsMax ? .all : .atLeast(1, parts)
  }

  private var depth: Int { if case .atLeast(_, let parts) = self { 1 + (parts.map(\.depth).max() ?? 0) } else { 0 } }

  /// The same over the stored terms of one key of an index.
  func ofKey(_ number: Int) -> TermQuery {
    switch self {
    case .all: .all
    case .any(let ranges): .any(ranges.map { $0.prefixed(by: [UInt8(truncatingIfNeeded: number)]) })
    case .atLeast(let count, let parts): .atLeast(count, parts.map { $0.ofKey(number) })
    }
  }
}

extension IndexTerm {
  package static let storedBytesMax = 255

  /// As an entry has it. Cutting a long term keeps the order, and only adds candidates.
  func stored(behind prefix: IndexTerm) -> IndexTerm { prefix + self.prefix(Self.storedBytesMax) }

  init(bigEndian value: UInt64) { self = Swift.withUnsafeBytes(of: value.bigEndian) { Array($0) } }
}

extension TableDescriptor {
  /// Of the relation of an inverted index: the entries with these terms.
  /// - Parameter prefixes: the values of the keys in front of the term.
  package func entries(withTermsIn ranges: [TermRange], behind prefixes: [Row] = [[]]) throws(SQLError) -> KeySelection?
  {
    var keys: [KeyRange] = []
    for range in ranges where !KeyRange.isLess(range.last, range.first) {
      let (lower, upper) = (
        KeyBound(.bytes(range.first), isInclusive: true), KeyBound(.bytes(range.last), isInclusive: true)
      )
      for prefix in prefixes { keys.append(try keyRange(prefix: prefix, lower: lower, upper: upper)) }
    }
    return keys.isEmpty ? nil : .ranges(keys.merged)
  }

  /// Of the same: what yields the primary keys of the entries' rows.
  /// - Parameter window: what the extents in the entries' terms have to meet.
  package func ownersOfEntries(limit: Int?, meeting window: Extent? = nil) -> RowPipeline {
    RowPipeline(
      filter: window.map { entries(within: 0, of: $0) }, output: .rows(projection: ownerOfEntry, limit: limit))
  }

  /// Of the same: the columns with the primary key of an entry's row.
  package var ownerOfEntry: [Expression] {
    columns.indices.dropFirst(termPosition + 1).map { .column($0, columns[$0].type) }
  }

  package var termPosition: Int { columns.firstIndex { $0.type == .bytea } ?? 0 }
}

extension [TermRange] {
  /// The one that all of them have.
  package var window: Extent? { first?.window.flatMap { own in allSatisfy { $0.window == own } ? own : nil } }
}
