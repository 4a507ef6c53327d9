import Values

/// A piece of a pattern with its instructions. The tree of parts is the one by which PostgreSQL divides a match among the
/// groups: each part, from the left, takes as much or as little as it prefers and as lets the others match.
struct PatternPart: Sendable {
  indirect enum Kind: Sendable {
    /// Has neither groups nor back-references.
    case plain
    case capture(Int, PatternPart)
    case sequence([PatternPart])
    case choice([PatternPart])
    case iteration(PatternPart, min: Int, max: Int?)
    case reference(Int, min: Int, max: Int?)
  }

  var kind = Kind.plain
  /// It has matched when a state reaches the upper bound.
  var code: Range<Int>
  var preference: PatternNode.Preference?
  /// Whether both preferences occur in it.
  var isMixed = false
  /// The groups inside.
  var groups: [Int] = []
  /// The instructions of a back-reference accept all that its group might match, so a match has to be checked.
  var hasReferences = false

  var isPlain: Bool { groups.isEmpty && !hasReferences }

  /// Takes over what is known of a part inside, or of one that follows.
  fileprivate mutating func include(_ other: PatternPart) {
    isMixed = isMixed || other.isMixed || conflicts(with: other)
    preference = preference ?? other.preference
    groups += other.groups
    hasReferences = hasReferences || other.hasReferences
  }

  fileprivate func conflicts(with other: PatternPart) -> Bool {
    preference != nil && other.preference != nil && preference != other.preference
  }
}

/// Turns the nodes of a pattern into instructions and parts.
struct PatternCompiler {
  private(set) var program: [Pattern.Instruction] = []
  /// Nodes met, those repeated counted again: an empty one adds no instruction, however often it is repeated.
  private var visits = 0
  private var depth = 0
  private var isBackwards = false
  /// Inside the copy of a group that stands for a back-reference, where the group's assertions do not hold.
  private var isCopy = false

  @discardableResult private mutating func append(_ instruction: Pattern.Instruction) throws(SQLError) -> Int {
    guard program.count < Pattern.programMax else { throw .patternTooComplex }
    program.append(instruction)
    return program.count - 1
  }

  @discardableResult mutating func emit(_ node: PatternNode) throws(SQLError) -> PatternPart {
    visits += 1
    depth += 1
    defer { depth -= 1 }
    guard visits <= 4 * Pattern.programMax, depth <= 4 * PatternParser.depthMax else { throw .patternTooComplex }
    let start = program.count
    var part = PatternPart(code: start..<start)
    switch node {
    case .scalar(let scalar): try append(.scalar(scalar))
    case .any: try append(.any)
    case .set(let set): try append(.set(set))
    case .assertion(let assertion): if !isCopy { try append(.assertion(assertion)) }
    case .lookaround(let node, let isBehind, let isNegated):
      if !isCopy { try emitLookaround(node, isBehind: isBehind, isNegated: isNegated) }
    case .reference(let group, let node):
      let wasCopy = isCopy
      isCopy = true
      try emit(node)
      isCopy = wasCopy
      (part.kind, part.hasReferences) = (.reference(group, min: 1, max: 1), true)
    case .group(let node, let capture):
      let inner = try emit(node)
      guard let capture else { return inner }
      (part.kind, part.groups) = (.capture(capture, inner), [capture])
      part.include(inner)
    case .sequence(let nodes): try emitSequence(isBackwards ? nodes.reversed() : nodes, into: &part)
    case .choice(let nodes): try emitChoice(nodes, into: &part)
    case .repeated(let node, let min, let max, let preference):
      guard max != 0 else { break }
      part.preference = preference
      try emitRepetition(of: node, min: min, max: max, into: &part)
    }
    part.code = start..<program.count
    if part.isPlain { part.kind = .plain }
    return part
  }

  private mutating func emitLookaround(_ node: PatternNode, isBehind: Bool, isNegated: Bool) throws(SQLError) {
    let (head, wasBackwards) = (try append(.jump(0)), isBackwards)
    isBackwards = isBehind
    try emit(node)
    isBackwards = wasBackwards
    program[head] = .lookaround(end: program.count, isBehind: isBehind, isNegated: isNegated)
  }

  /// Neighbours without groups and of one preference become one part.
  private mutating func emitSequence(_ nodes: [PatternNode], into whole: inout PatternPart) throws(SQLError) {
    var parts: [PatternPart] = []
    var isOpen = false
    for node in nodes {
      let part = try emit(node)
      whole.include(part)
      let isSimple = part.isPlain && !part.isMixed
      if isOpen, let last = parts.last, isSimple, !last.conflicts(with: part) {
        parts[parts.count - 1].include(part)
        parts[parts.count - 1].code = last.code.lowerBound..<part.code.upperBound
      } else {
        isOpen = isSimple && !isOpen
        parts.append(part)
      }
    }
    whole.kind = .sequence(parts)
  }

  private mutating func emitChoice(_ nodes: [PatternNode], into whole: inout PatternPart) throws(SQLError) {
    whole.preference = .longest
    var (branches, jumps) = ([PatternPart](), [Int]())
    for node in nodes.dropLast() {
      let split = try append(.jump(0))
      branches.append(try emit(node))
      jumps.append(try append(.jump(0)))
      program[split] = .split(program.count)
    }
    for node in nodes.suffix(1) { branches.append(try emit(node)) }
    for jump in jumps { program[jump] = .jump(program.count) }
    for branch in branches { whole.include(branch) }
    whole.kind = .choice(branches)
  }

  /// Emits `x{m,n}` as `x{0,n-m}` and m times `x`, so that all rounds but the last lie together.
  private mutating func emitRepetition(
    of node: PatternNode, min: Int, max: Int?, into whole: inout PatternPart
  ) throws(SQLError) {
    var last = whole
    var splits: [Int] = []
    for _ in 0..<(max.map { $0 - min } ?? 1) {
      splits.append(try append(.jump(0)))
      last = try emit(node)
    }
    if max == nil { try append(.jump(splits[0])) }
    for split in splits { program[split] = .split(program.count) }
    for _ in 0..<min { last = try emit(node) }

    whole.include(last)
    if case .reference(let group, _) = node {
      whole.kind = .reference(group, min: min, max: max)
    } else if min > 0, !last.hasReferences {
      // Only the last round sets the groups.
      let earlier = PatternPart(code: whole.code.lowerBound..<last.code.lowerBound, preference: whole.preference)
      whole.kind = .sequence([earlier, last])
    } else {
      whole.kind = .iteration(last, min: min, max: max)
    }
  }
}
