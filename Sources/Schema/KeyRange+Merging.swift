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
}
