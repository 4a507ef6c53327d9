import Coding
import Expressions
import Values

/// Tests a `tsquery` against the places where its operands occur.
final class QueryMatcher {
  /// An occurrence of an operand, by its number in `operands`.
  struct Hit {
    var operand: Int
    var place: Int
  }

  /// The places at which a part of a phrase ends.
  private struct Match {
    /// Ascending.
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

    mutating func sortPlaces() {
      if places.indices.dropFirst().contains(where: { places[$0 - 1] >= places[$0] }) { places = Set(places).sorted() }
    }
  }

  let items: [TextQuery.Item]
  let operands: [TextQuery.Operand]
  /// What a document is searched for: the operands without their weights, sorted, each once.
  let words: [TextQuery.Operand]
  /// For each operand, its place in `words`.
  private let wordPlaces: [Int]
  /// For each item, whether a phrase operator stands above it.
  private var isInPhrase: [Bool] = []
  /// Kept from one document to the next for its capacity.
  private var stack: [Match] = []

  /// The operands that `ts_rank` counts: sorted, and one for each word.
  private(set) lazy var rankedOperands: [TextQuery.Operand] = {
    var ranked: [TextQuery.Operand] = []
    for operand in operands.reversed().sorted(by: { $0.word.lexicographicallyPrecedes($1.word) })
    where ranked.last?.word != operand.word { ranked.append(operand) }
    return ranked
  }()

  init(_ query: TextQuery) {
    (items, operands) = (query.items, query.operands)
    let plain = operands.map { TextQuery.Operand($0.word, isPrefix: $0.isPrefix) }
    words = Set(plain).sorted { $0.word == $1.word ? $1.isPrefix : $0.word.lexicographicallyPrecedes($1.word) }
    let places = Dictionary(uniqueKeysWithValues: zip(words, words.indices))
    wordPlaces = plain.compactMap { places[$0] }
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
  func matches(_ vector: HeldVector) throws(SQLError) -> Bool {
    let found = try vector.find(words)
    return matches { number, needsPlaces in
      var match = Match()
      var index = found.start(ofOperand: wordPlaces[number])
      while index < found.count, found[index].operand == wordPlaces[number] {
        let entry = found[index].entry
        if entry.positionCount == 0 { match.isUnsure = true }
        for place in 0..<entry.positionCount {
          let position = vector.position(place, of: entry)
          guard operands[number].admits(weight: position.weight) else { continue }
          guard needsPlaces else { return .truth(true) }
          match.places.append(position.place)
        }
        index += 1
      }
      return match
    }
  }

  /// Whether a part of a document satisfies the query by itself.
  func matches(_ hits: some Sequence<Hit>) -> Bool {
    var places = [[Int]](repeating: [], count: operands.count)
    for hit in hits { places[hit.operand].append(hit.place) }
    return matches { number, _ in Match(places: places[number]) }
  }

  /// - Parameter occurrences: gets the number of an operand, and whether it stands in a phrase.
  @inline(__always)
  private func matches(_ occurrences: (Int, Bool) -> Match) -> Bool {
    var number = 0
    for index in items.indices {
      let isInside = isInPhrase[index]
      var match: Match
      switch items[index] {
      case .operand:
        match = occurrences(number, isInside)
        number += 1
        if isInside { match.sortPlaces() } else { match = .truth(match.isPossible) }
      case .not:
        match = stack.removeLast()
        match.isNegated.toggle()
      case .and, .or, .phrase:
        let right = stack.removeLast()
        match = Self.joined(stack.removeLast(), right, by: items[index])
        if !isInside { match = .truth(match.isPossible && !match.isUnsure) }
      }
      stack.append(match)
    }
    return stack.popLast()?.isPossible ?? false
  }

  private static func joined(_ left: Match, _ right: Match, by item: TextQuery.Item) -> Match {
    let isOr = if case .or = item { true } else { false }
    guard isOr ? left.isPossible || right.isPossible : left.isPossible && right.isPossible else { return Match() }
    if left.isUnsure || right.isUnsure { return Match(isUnsure: true) }
    var width = max(left.isPossible ? left.width : 0, right.isPossible ? right.width : 0)
    var rightShift = width - right.width
    if case .phrase(let distance) = item { (width, rightShift) = (left.width + distance + right.width, 0) }
    func holds(_ first: Bool, _ second: Bool) -> Bool { isOr ? first || second : first && second }
    let isNegated = holds(left.isNegated, right.isNegated)
    var (places, next): ([Int], (left: Int, right: Int)) = ([], (0, 0))
    while next.left < left.places.count || next.right < right.places.count {
      let a = next.left < left.places.count ? left.places[next.left] + width - left.width : .max
      let b = next.right < right.places.count ? right.places[next.right] + rightShift : .max
      if holds((a <= b) != left.isNegated, (b <= a) != right.isNegated) != isNegated { places.append(min(a, b)) }
      if a <= b { next.left += 1 }
      if b <= a { next.right += 1 }
    }
    return Match(places: places, isNegated: isNegated, width: width)
  }
}

extension [HeldVector.Found] {
  /// Where the lexemes of an operand begin.
  fileprivate func start(ofOperand operand: Int) -> Int {
    partitionPoint { $0.operand < operand }
  }
}

extension Datum {
  private static let matchers = RecentlyParsed<QueryMatcher>()

  func textVector() throws(SQLError) -> TextVector { try TextVector(held: try byteArray()) }
  func textQuery() throws(SQLError) -> TextQuery { try TextQuery(held: try byteArray()) }

  func queryMatcher() throws(SQLError) -> QueryMatcher {
    try Self.matchers.value(of: try byteArray()) { held throws(SQLError) in QueryMatcher(try TextQuery(held: held)) }
  }
}
