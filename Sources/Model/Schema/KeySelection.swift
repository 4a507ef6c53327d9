import Keys

/// Which rows of a table a read or a mutation looks at.
package enum KeySelection: Hashable, Sendable {
  /// These document keys, sorted, each once. Missing ones are skipped.
  case points([[UInt8]])
  /// These ranges, sorted and disjoint.
  case ranges([KeyRange])

  package var firstKey: [UInt8]? {
    switch self {
    case .points(let keys): keys.first
    case .ranges(let ranges): ranges.first?.lower
    }
  }
}

extension KeySelection {
  /// The same keys as ranges.
  package var asRanges: [KeyRange] {
    switch self {
    case .points(let keys): keys.map { KeyRange(lower: $0, upper: $0 + [0]) }
    case .ranges(let ranges): ranges
    }
  }
}

extension KeySelection {
  /// - Parameter scope: ranges in key order that do not overlap.
  package func isWithin(_ scope: [KeyRange]) -> Bool {
    func isCovered(_ range: KeyRange) -> Bool {
      let place = scope.count(endingBy: range.lower)
      return range.isEmpty
        || place < scope.count && !KeyRange.isLess(range.lower, scope[place].lower)
          && !KeyRange.isLess(scope[place].upper, range.upper)
    }
    switch self {
    case .points(let keys): return keys.allSatisfy { scope.contains($0) }
    case .ranges(let ranges): return ranges.allSatisfy(isCovered)
    }
  }
}
