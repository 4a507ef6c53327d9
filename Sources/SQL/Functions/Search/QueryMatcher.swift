import Expressions
import Values

/// Tests a `tsquery` against the places where its operands occur.
struct QueryMatcher {
  /// An occurrence of an operand, by its number in `operands`.
  struct Hit {
    var operand: Int
    var place: Int
  }

  /// The places at which a part of a phrase ends.
  private struct Match {
    var places: [Int] = []
    /// It matches at all places but these.
    var isNegated = false
    /// How many places lie between its first word and its last.
    var width = 0
    /// A lexeme without positions decides it.
    var isUnsure = false

    var isPossible: Bool { isUnsure || isNegated || !places.isEmpty }

    /// What is true or false of the whole document.
    static func truth(_ value: Bool) -> Match { Match(isNegated: value) }
  }

  private let items: [TextQuery.Item]
  let operands: [TextQuery.Operand]
  /// For each item, whether a phrase operator stands above it.
  private var isInPhrase: [Bool] = []

  init(_ query: TextQuery) {
    (items, operands) = (query.items, query.operands)
    var pending = [false]
    for item in items.reversed() {
      var isInside = pending.popLast() ?? false
      isInPhrase.append(isInside)
      if case .phrase = item { isInside = true }
      pending += repeatElement(isInside, count: item.operandCount)
    }
    isInPhrase.reverse()
  }

  /// `@@`.
  func matches(_ vector: TextVector) -> Bool {
    matches { number in
      var match = Match()
      for lexeme in vector.lexemes(matching: operands[number]) {
        if lexeme.positions.isEmpty { match.isUnsure = true }
        for position in lexeme.positions where operands[number].admits(weight: position.weight) {
          match.places.append(position.place)
        }
      }
      return match
    }
  }

  /// Whether a part of a document satisfies the query by itself.
  func matches(_ hits: some Collection<Hit>) -> Bool {
    var places = [[Int]](repeating: [], count: operands.count)
    for hit in hits { places[hit.operand].append(hit.place) }
    return matches { Match(places: places[$0]) }
  }

  private func matches(_ occurrences: (Int) -> Match) -> Bool {
    var (stack, number): ([Match], Int) = ([], 0)
    for (item, isInside) in zip(items, isInPhrase) {
      var match: Match
      switch item {
      case .operand:
        match = occurrences(number)
        number += 1
        if !isInside { match = .truth(match.isPossible) }
      case .not:
        match = stack.removeLast()
        match.isNegated.toggle()
      case .and, .or, .phrase:
        let right = stack.removeLast()
        match = Self.joined(stack.removeLast(), right, by: item)
        if !isInside { match = .truth(match.isPossible && !match.isUnsure) }
      }
      stack.append(match)
    }
    return stack.last?.isPossible ?? false
  }

  private static func joined(_ left: Match, _ right: Match, by item: TextQuery.Item) -> Match {
    let isOr = item == .or
    guard isOr ? left.isPossible || right.isPossible : left.isPossible && right.isPossible else { return Match() }
    if left.isUnsure || right.isUnsure { return Match(isUnsure: true) }
    var width = max(left.isPossible ? left.width : 0, right.isPossible ? right.width : 0)
    var rightShift = width - right.width
    if case .phrase(let distance) = item { (width, rightShift) = (left.width + distance + right.width, 0) }
    func holds(_ first: Bool, _ second: Bool) -> Bool { isOr ? first || second : first && second }
    let isNegated = holds(left.isNegated, right.isNegated)
    if left.places.isEmpty, right.places.isEmpty { return Match(isNegated: isNegated, width: width) }
    let (lefts, rights) = (Set(left.places.map { $0 + width - left.width }), Set(right.places.map { $0 + rightShift }))
    let places = lefts.union(rights).filter { place in
      holds(lefts.contains(place) != left.isNegated, rights.contains(place) != right.isNegated) != isNegated
    }
    return Match(places: Array(places), isNegated: isNegated, width: width)
  }
}

extension TextVector {
  func lexemes(matching operand: TextQuery.Operand) -> ArraySlice<Lexeme> {
    var (low, high) = (0, lexemes.count)
    while low < high {
      let middle = (low + high) / 2
      if lexemes[middle].word.lexicographicallyPrecedes(operand.word) { low = middle + 1 } else { high = middle }
    }
    return lexemes[low...].prefix { operand.matches($0.word) }
  }
}

extension Datum {
  func textVector() throws(SQLError) -> TextVector { try TextVector(held: try byteArray()) }
  func textQuery() throws(SQLError) -> TextQuery { try TextQuery(held: try byteArray()) }
}
