import Mutants
import Values

/// Where a pattern matched: the positions of the whole and of each group, in code points.
package struct PatternMatch: Sendable {
  package var range: Range<Int>
  /// By their numbers, from 1; nil for a group that took no part.
  package var groups: [Range<Int>?]

  /// Group 0 is the whole.
  package func group(_ number: Int) -> Range<Int>? {
    number == 0 ? range : number < groups.count ? groups[number] : nil
  }
}

extension Pattern {
  /// Whether it matches anywhere.
  /// - Throws: 2201B where the search takes too long.
  package func matches(_ text: Scalars) throws(SQLError) -> Bool {
    if root.hasReferences { return try firstMatch(in: text) != nil }
    var search = PatternSearch(self, text)
    return try search.leftmost(from: 0, takesAny: true) != nil
  }

  package func firstMatch(in text: Scalars) throws(SQLError) -> PatternMatch? {
    var matches = PatternMatches(of: self, in: text)
    return try matches.next()
  }
}

/// The matches of a pattern in one text, one after the other. Their searches share their buffers and one limit of steps.
package struct PatternMatches {
  private var search: PatternSearch
  private var start: Int

  package init(of pattern: Pattern, in text: Scalars, from start: Int = 0) {
    search = PatternSearch(pattern, text)
    self.start = start
  }

  /// Behind an empty match it moves on by a character.
  package mutating func next() throws(SQLError) -> PatternMatch? {
    if !Rule.boundsPatternSteps.holds { search.steps = 0 }
    try search.spend(search.pattern.program.count)
    let root = search.pattern.root
    let text = search.text
    var lastStart = text.count
    while start <= lastStart, let range = try search.leftmost(from: start, takesAny: false),
      range.lowerBound <= lastStart
    {
      if root.isPlain { return take(range) }
      start = range.lowerBound
      var ends = root.hasReferences ? try search.ends(of: root, in: start..<text.count) : [range.upperBound]
      // PostgreSQL tries no match at the end of the text after a failed one that could end just before it.
      if ends.min() == text.count - 1 { lastStart = text.count - 1 }
      while let end = ends.popLast() {
        if try search.divide(start..<end, among: root) { return take(start..<end) }
      }
      start += 1
    }
    return nil
  }

  private mutating func take(_ range: Range<Int>) -> PatternMatch {
    start = range.isEmpty ? range.upperBound + 1 : range.upperBound
    return PatternMatch(range: range, groups: search.groups)
  }
}

/// Runs the instructions of a pattern, or of a part of it, over one text.
struct PatternSearch {
  private struct Thread {
    var instruction: Int
    /// Where its match began.
    var start: Int
  }

  /// The states of one position in the text, each once, the earliest start first.
  private struct States {
    var threads: [Thread] = []
    /// The earliest start of a thread that has reached the end of the instructions.
    var matchStart: Int?
    var generation = 0
  }

  let pattern: Pattern
  let text: Scalars
  var steps = 0
  var groups: [Range<Int>?]
  /// For each instruction, the generation of the states that it was last added to.
  private var marks: [Int]
  private var generationCount = 0
  /// Instructions still to be followed: a chain of splits may be as long as the program.
  private var pending: [Int] = []
  /// The states of the last run, for the sake of their buffers.
  private var idle = (States(), States())

  init(_ pattern: Pattern, _ text: Scalars) {
    self.pattern = pattern
    self.text = text
    groups = Array(repeating: nil, count: pattern.captureCount + 1)
    marks = Array(repeating: 0, count: pattern.program.count)
  }

  mutating func spend(_ count: Int) throws(SQLError) {
    steps += count
    guard steps <= Pattern.stepsMax else { throw .patternTooComplex }
  }

  /// The leftmost match of the instructions, of the length that the pattern prefers.
  /// - Parameter takesAny: whether the first one found will do.
  mutating func leftmost(from start: Int, takesAny: Bool) throws(SQLError) -> Range<Int>? {
    let (end, isAnchored) = (pattern.program.count, beginsAtStart)
    var (now, spare) = exchange(&idle, with: (States(), States()))
    defer { idle = (now, spare) }
    renew(&now)
    var best: Range<Int>?
    var position = start
    while true {
      if best == nil, now.threads.isEmpty, now.matchStart == nil, !isAnchored {
        position = pattern.start.next(in: text, from: position)
        renew(&now)
      }
      if best == nil { try add(Thread(instruction: 0, start: position), at: position, until: end, to: &now) }
      if let first = now.matchStart {
        best = first..<position
        if takesAny { break }
        // Only an earlier start can do better, or a longer match where that is preferred.
        let latest = pattern.root.preference == .shortest ? first - 1 : first
        now.threads.removeAll { $0.start > latest }
      }
      if position == text.count || now.threads.isEmpty && (best != nil || isAnchored) { break }
      try step(&now, &spare, over: text[position], to: position + 1, until: end)
      position += 1
    }
    return best
  }

  /// Where a match of a part can end that begins at the start of a range. The one that the part prefers comes last.
  mutating func ends(of part: PatternPart, in range: Range<Int>) throws(SQLError) -> [Int] {
    var ends: [Int] = []
    try run(part.code, from: range.lowerBound, to: range.upperBound) {
      ends.append($0)
      return false
    }
    return part.preference == .shortest ? ends.reversed() : ends
  }

  /// Whether instructions match all of a range.
  mutating func matches(_ code: Range<Int>, _ range: Range<Int>) throws(SQLError) -> Bool {
    try run(code, from: range.lowerBound, to: range.upperBound) { $0 == range.upperBound }
  }

  /// Reports each end of a match that begins at `start`, until one is accepted. Runs backwards if the limit lies before.
  @discardableResult private mutating func run(
    _ code: Range<Int>, from start: Int, to limit: Int, accepts: (Int) -> Bool
  ) throws(SQLError) -> Bool {
    var (now, spare) = exchange(&idle, with: (States(), States()))
    defer { idle = (now, spare) }
    renew(&now)
    var position = start
    try add(Thread(instruction: code.lowerBound, start: start), at: start, until: code.upperBound, to: &now)
    while now.matchStart == nil || !accepts(position) {
      if position == limit || now.threads.isEmpty { return false }
      let next = limit < start ? position - 1 : position + 1
      try step(&now, &spare, over: text[min(position, next)], to: next, until: code.upperBound)
      position = next
    }
    return true
  }

  private mutating func renew(_ states: inout States) {
    generationCount += 1
    if !states.threads.isEmpty { states.threads.removeAll(keepingCapacity: true) }
    (states.matchStart, states.generation) = (nil, generationCount)
  }

  private mutating func step(
    _ now: inout States, _ spare: inout States, over scalar: Unicode.Scalar, to position: Int, until end: Int
  ) throws(SQLError) {
    try spend(now.threads.count)
    renew(&spare)
    for thread in now.threads where accepts(pattern.program[thread.instruction], scalar) {
      try add(Thread(instruction: thread.instruction + 1, start: thread.start), at: position, until: end, to: &spare)
    }
    swap(&now, &spare)
  }

  /// Adds a state and all that are reached from it without reading.
  private mutating func add(_ thread: Thread, at position: Int, until end: Int, to states: inout States)
    throws(SQLError)
  {
    // A lookaround comes here again, and uses the stack above this height.
    let height = pending.count
    pending.append(thread.instruction)
    while pending.count > height, let instruction = pending.popLast() {
      try spend(1)
      if instruction == end {
        states.matchStart = states.matchStart ?? thread.start
        continue
      }
      if marks[instruction] == states.generation { continue }
      marks[instruction] = states.generation
      switch pattern.program[instruction] {
      case .jump(let target): pending.append(target)
      case .split(let target):
        pending.append(target)
        pending.append(instruction + 1)
      case .assertion(let assertion): if holds(assertion, at: position) { pending.append(instruction + 1) }
      case .lookaround(let end, let isBehind, let isNegated):
        let isFound = try run(instruction + 1..<end, from: position, to: isBehind ? 0 : text.count) { _ in true }
        if isFound != isNegated { pending.append(end) }
      case .scalar, .any, .set: states.threads.append(Thread(instruction: instruction, start: thread.start))
      }
    }
  }

  func isSame(_ a: Unicode.Scalar, _ b: Unicode.Scalar) -> Bool {
    a == b
      || pattern.options.ignoresCase && pattern.options.letters.knows(a) && pattern.options.letters.knows(b)
        && foldDown(a) == foldDown(b)
  }

  private func accepts(_ instruction: Pattern.Instruction, _ scalar: Unicode.Scalar) -> Bool {
    switch instruction {
    case .scalar(let wanted): isSame(scalar, wanted)
    case .any: !(pattern.options.newlineStopsAny && scalar == "\n")
    case .set(let set):
      set.contains(scalar, options: pattern.options)
        && !(pattern.options.newlineStopsAny && set.isNegated && scalar == "\n")
    case .assertion, .lookaround, .split, .jump: false
    }
  }

  /// Whether a match can only begin where the text does.
  private var beginsAtStart: Bool {
    switch pattern.program.first {
    case .assertion(.textStart): true
    case .assertion(.start): !pattern.options.newlineIsAnchor
    default: false
    }
  }

  private func holds(_ assertion: PatternNode.Assertion, at position: Int) -> Bool {
    func isOfWord(_ scalar: Unicode.Scalar) -> Bool { ScalarSet.holds(.word, scalar, pattern.options.letters) }
    var before: Bool { position > 0 && isOfWord(text[position - 1]) }
    var after: Bool { position < text.count && isOfWord(text[position]) }
    switch assertion {
    case .textStart: return position == 0
    case .textEnd: return position == text.count
    case .start: return position == 0 || pattern.options.newlineIsAnchor && text[position - 1] == "\n"
    case .end: return position == text.count || pattern.options.newlineIsAnchor && text[position] == "\n"
    case .wordStart: return !before && after
    case .wordEnd: return before && !after
    case .boundary: return before != after
    case .notBoundary: return before == after
    }
  }
}
