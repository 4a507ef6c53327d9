import Values

/// Reads a regular expression, in any of the syntaxes of PostgreSQL's manual, 9.7.3.
struct PatternParser {
  var rest: ArraySlice<Unicode.Scalar>
  /// With what a prefix such as `(?i)` says.
  private(set) var options: Pattern.Options
  private(set) var captureCount = 0
  /// The groups that have been closed, by their numbers.
  private var groups: [Int: PatternNode] = [:]
  private var depth = 0
  private var isInLookaround = false

  static let depthMax = 200
  static let repeatMax = 255

  init(_ text: Scalars, options: Pattern.Options) {
    rest = text[...]
    self.options = options
  }

  var isAdvanced: Bool { options.syntax == .advanced }
  private var isBasic: Bool { options.syntax == .basic }
  var isAtDigit: Bool { rest.first.map { ScalarSet.holds(.digit, $0) && $0.isASCII } ?? false }

  mutating func take(_ word: String) -> Bool {
    guard rest.starts(with: word.unicodeScalars) else { return false }
    rest = rest.dropFirst(word.unicodeScalars.count)
    return true
  }

  mutating func parse() throws(SQLError) -> PatternNode {
    try parsePrefixes()
    if options.syntax == .literal { return .sequence(rest.map { .scalar($0) }) }
    let node = try parseChoice()
    guard rest.isEmpty else { throw .unbalancedParentheses }
    return node
  }

  private mutating func parsePrefixes() throws(SQLError) {
    if options.syntax == .literal {
      guard options.isExpanded || options.newlineStopsAny || options.newlineIsAnchor else { return }
      throw .invalidPattern("invalid argument to regex function")
    }
    if take("***=") { return options.syntax = .literal }
    if take("***:") { options.syntax = .advanced }
    guard isAdvanced, rest.dropFirst(2).first.map({ ScalarSet.holds(.alpha, $0) }) == true, take("(?") else { return }
    while let letter = rest.first, options.set(letter) { rest.removeFirst() }
    guard take(")") else { throw .invalidPattern("invalid embedded option") }
  }

  /// Skips what has no meaning between two tokens.
  private mutating func skipComments() {
    while let scalar = rest.first {
      if options.isExpanded, ScalarSet.holds(.space, scalar) {
        rest.removeFirst()
      } else if options.isExpanded, scalar == "#" {
        rest = rest.drop { $0 != "\n" }
      } else if scalar == "(", isAdvanced, take("(?#") {
        rest = rest.drop { $0 != ")" }.dropFirst()
      } else {
        return
      }
    }
  }

  private mutating func parseChoice() throws(SQLError) -> PatternNode {
    depth += 1
    guard depth < PatternParser.depthMax else { throw .patternTooComplex }
    defer { depth -= 1 }
    var branches = [try parseSequence()]
    while take("|") { branches.append(try parseSequence()) }
    return branches.count == 1 ? branches[0] : .choice(branches)
  }

  private var isAtEndOfSequence: Bool {
    if isBasic { return rest.isEmpty || rest.starts(with: "\\)".unicodeScalars) }
    // In the extended syntax, a parenthesis that closes nothing is a character.
    return rest.isEmpty || rest.first == "|" || rest.first == ")" && (isAdvanced || depth > 1)
  }

  private mutating func parseSequence() throws(SQLError) -> PatternNode {
    var nodes: [PatternNode] = []
    skipComments()
    while !isAtEndOfSequence {
      guard nodes.count < 4 * Pattern.programMax else { throw .patternTooComplex }
      let atom = isBasic ? try parseBasicAtom(behind: nodes) : try parseAtom()
      skipComments()
      switch atom {
      case .assertion, .lookaround: nodes.append(atom)
      default: nodes.append(try parseQuantifier(of: atom))
      }
      skipComments()
    }
    return nodes.count == 1 ? nodes[0] : .sequence(nodes)
  }

  // MARK: Quantifiers

  private mutating func parseQuantifier(of atom: PatternNode) throws(SQLError) -> PatternNode {
    guard let (min, max, isRange) = try parseCounts() else { return atom }
    let isLazy = isAdvanced && take("?")
    return .repeated(atom, min: min, max: max, isRange ? isLazy ? .shortest : .longest : nil)
  }

  /// Nil where no quantifier stands.
  private mutating func parseCounts() throws(SQLError) -> (min: Int, max: Int?, isRange: Bool)? {
    if take("*") { return (0, nil, true) }
    if !isBasic, take("+") { return (1, nil, true) }
    if !isBasic, take("?") { return (0, 1, true) }
    let before = rest
    guard take(isBasic ? "\\{" : "{") else { return nil }
    if options.isExpanded { skipComments() }
    guard isBasic || isAtDigit else {
      rest = before
      return nil
    }
    let min = try parseCount() ?? 0
    let isRange = take(",")
    let max = isRange ? try parseCount() : min
    guard !rest.isEmpty else { throw .invalidPattern("braces {} not balanced") }
    guard take(isBasic ? "\\}" : "}"), min <= max ?? min else { throw .invalidCounts }
    return (min, max, isRange)
  }

  private mutating func parseCount() throws(SQLError) -> Int? {
    var value: Int?
    while true {
      if options.isExpanded { skipComments() }
      guard isAtDigit else { return value }
      value = (value ?? 0) * 10 + Int(rest.removeFirst().value - 48)
      guard value ?? 0 <= PatternParser.repeatMax else { throw .invalidCounts }
    }
  }

  // MARK: Atoms

  private mutating func parseAtom() throws(SQLError) -> PatternNode {
    guard try parseCounts() == nil else { throw .invalidOperand }
    switch rest.removeFirst() {
    case ".": return .any
    case "^": return .assertion(.start)
    case "$": return .assertion(.end)
    case "[": return try parseBracket()
    case "(": return try parseGroup()
    case "\\": return try parseEscape()
    case let scalar: return .scalar(scalar)
    }
  }

  /// `^`, `$` and `*` have their meaning only where it makes sense.
  private mutating func parseBasicAtom(behind nodes: [PatternNode]) throws(SQLError) -> PatternNode {
    if take("\\(") { return try parseGroup() }
    if take("\\<") { return .assertion(.wordStart) }
    if take("\\>") { return .assertion(.wordEnd) }
    if take("\\{") { throw .invalidOperand }
    switch rest.removeFirst() {
    case ".": return .any
    case "[": return try parseBracket()
    case "^" where nodes.isEmpty: return .assertion(.start)
    case "$":
      skipComments()
      return isAtEndOfSequence ? .assertion(.end) : .scalar("$")
    case "*":
      guard case .assertion(.start) = nodes.last ?? .assertion(.start) else { throw .invalidOperand }
      return .scalar("*")
    case "\\" where isAtDigit && rest.first != "0": return try reference(to: Int(rest.removeFirst().value - 48))
    case "\\": return try parseEscape()
    case let scalar: return .scalar(scalar)
    }
  }

  private mutating func parseGroup() throws(SQLError) -> PatternNode {
    if isAdvanced {
      for (mark, isBehind, isNegated) in [
        ("?=", false, false), ("?!", false, true), ("?<=", true, false), ("?<!", true, true),
      ]
      where take(mark) {
        let wasInLookaround = isInLookaround
        isInLookaround = true
        defer { isInLookaround = wasInLookaround }
        return .lookaround(try parseInsideOfGroup(), isBehind: isBehind, isNegated: isNegated)
      }
      if take("?:") || isInLookaround { return .group(try parseInsideOfGroup(), capture: nil) }
    }
    captureCount += 1
    let number = captureCount
    let node = try parseInsideOfGroup()
    groups[number] = node
    return .group(node, capture: number)
  }

  private mutating func parseInsideOfGroup() throws(SQLError) -> PatternNode {
    let node = try parseChoice()
    guard take(isBasic ? "\\)" : ")") else { throw .unbalancedParentheses }
    return node
  }

  func reference(to number: Int) throws(SQLError) -> PatternNode {
    guard !isInLookaround, let node = groups[number] else { throw .invalidPattern("invalid backreference number") }
    return .reference(number, node)
  }
}

extension SQLError {
  fileprivate static let unbalancedParentheses = invalidPattern("parentheses () not balanced")
  fileprivate static let invalidCounts = invalidPattern("invalid repetition count(s)")
  fileprivate static let invalidOperand = invalidPattern("quantifier operand invalid")
}
