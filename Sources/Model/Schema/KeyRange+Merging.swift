import Keys

extension [KeyRange] {
  /// The keys of all these ranges, as ranges in key order that do not meet.
  package var merged: [KeyRange] {
    var merged: [KeyRange] = []
    for range in sorted(by: { KeyRange.isLess($0.lower, $1.lower) }) where !range.isEmpty {
      guard let last = merged.last, !KeyRange.isLess(last.upper, range.lower) else {
        merged.append(range)
        continue
      }
      if KeyRange.isLess(last.upper, range.upper) { merged[merged.count - 1].upper = range.upper }
    }
    return merged
  }

  /// The keys of these ranges that are in none of the others. Both lists are sorted, and their ranges do not overlap.
  package func subtracting(_ others: [KeyRange]) -> [KeyRange] {
    var (left, others): ([KeyRange], ArraySlice<KeyRange>) = ([], others[...])
    for var range in self {
      while let other = others.first, !range.isEmpty, KeyRange.isLess(other.lower, range.upper) {
        if KeyRange.isLess(range.lower, other.lower) { left.append(KeyRange(lower: range.lower, upper: other.lower)) }
        if KeyRange.isLess(range.lower, other.upper) { range.lower = other.upper }
        if !KeyRange.isLess(range.upper, other.upper) { others.removeFirst() }
      }
      if !range.isEmpty { left.append(range) }
    }
    return left
  }
}
