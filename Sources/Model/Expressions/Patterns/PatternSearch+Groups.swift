import Values

extension PatternSearch {
  /// Sets the groups of a part whose instructions match all of a range.
  /// - Returns: false if no division of the range satisfies the back-references.
  mutating func divide(_ range: Range<Int>, among part: PatternPart) throws(SQLError) -> Bool {
    try spend(1 + part.groups.count)
    for group in part.groups { groups[group] = nil }
    switch part.kind {
    case .plain: return true
    case .capture(let group, let inner):
      guard try divide(range, among: inner) else { return false }
      groups[group] = range
      return true
    case .choice(let branches):
      for branch in branches where try matches(branch.code, range) {
        if try divide(range, among: branch) { return true }
        for group in branch.groups { groups[group] = nil }
      }
      return false
    case .sequence(let parts): return try divide(range, amongSequence: parts, endingAt: part.code.upperBound)
    case .iteration(let round, let min, let max): return try divide(range, amongRoundsOf: round, min: min, max: max)
    case .reference(let group, let min, let max): return try repeats(group, in: range, min: min, max: max)
    }
  }

  /// A part that has begun, and the ends that are still to be tried for it.
  private struct Choice {
    var start: Int
    var ends: [Int]
  }

  private mutating func divide(
    _ range: Range<Int>, amongSequence parts: [PatternPart], endingAt codeEnd: Int
  ) throws(SQLError) -> Bool {
    if parts.count == 1 { return try divide(range, among: parts[0]) }
    var choices = [Choice(start: range.lowerBound, ends: try ends(of: parts[0], in: range))]
    while let start = choices.last?.start {
      let index = choices.count - 1
      guard let end = choices[index].ends.popLast() else {
        choices.removeLast()
        continue
      }
      let rest = end..<range.upperBound
      if index == parts.count - 1 {
        if try divide(start..<end, among: parts[index]) { return true }
        continue
      }
      // Comparing the text of a back-reference costs less than running the rest.
      let isReference = parts[index].hasReferences
      if isReference, try !divide(start..<end, among: parts[index]) { continue }
      guard try matches(parts[index + 1].code.lowerBound..<codeEnd, rest) else { continue }
      if !isReference, try !divide(start..<end, among: parts[index]) { continue }
      let isLast = index + 2 == parts.count
      choices.append(Choice(start: end, ends: isLast ? [rest.upperBound] : try ends(of: parts[index + 1], in: rest)))
    }
    return false
  }

  private mutating func divide(
    _ range: Range<Int>, amongRoundsOf round: PatternPart, min: Int, max: Int?
  ) throws(SQLError) -> Bool {
    let mayHaveNone = min == 0 && range.isEmpty
    if mayHaveNone, round.preference == .shortest { return true }
    var choices = [Choice(start: range.lowerBound, ends: try ends(of: round, in: range))]
    // The rounds behind a position that have been tried once fail again.
    var tried: Set<SIMD2<Int>> = []
    while let start = choices.last?.start {
      let count = choices.count
      guard let end = choices[count - 1].ends.popLast() else {
        choices.removeLast()
        continue
      }
      let rest = end..<range.upperBound
      // As in PostgreSQL, no empty round follows the one that reaches the end.
      if rest.isEmpty {
        if count >= min, try divide(start..<end, among: round) { return true }
        continue
      }
      // A round may be empty only where the least count cannot be reached otherwise.
      guard count < max ?? .max, end > start || min - count >= Swift.max(rest.count, 1),
        try divide(start..<end, among: round),
        tried.insert(SIMD2(end, max == nil ? Swift.min(count, min) : count)).inserted
      else { continue }
      choices.append(Choice(start: end, ends: try ends(of: round, in: rest)))
      // These stay in memory.
      try spend(32 + 4 * choices[count].ends.count)
    }
    for group in round.groups { groups[group] = nil }
    return mayHaveNone
  }

  /// Whether a range is the text of a group, so many times.
  private mutating func repeats(_ group: Int, in range: Range<Int>, min: Int, max: Int?) throws(SQLError) -> Bool {
    guard let original = groups[group] else { return false }
    if original.isEmpty { return range.isEmpty }
    let (count, rest) = range.count.quotientAndRemainder(dividingBy: original.count)
    guard rest == 0, count >= min, count <= max ?? .max else { return false }
    let difference = (0..<range.count).first {
      !isSame(text[range.lowerBound + $0], text[original.lowerBound + $0 % original.count])
    }
    try spend(difference ?? range.count)
    return difference == nil
  }
}
