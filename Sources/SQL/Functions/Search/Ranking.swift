import Expressions
import Glibc
import Values

/// `ts_rank` and `ts_rank_cd` (PostgreSQL manual, 12.3.3). The arithmetic has PostgreSQL's precision at each step, so that ties are the same.
struct Ranking {
  /// For D, C, B and A.
  private var weights: [Float] = [0.1, 0.2, 0.4, 1]
  private let vector: TextVector
  private let query: TextQuery
  private let normalization: Int
  private let context: EvaluationContext

  /// - Parameter arguments: weights if given, vector, query, normalization if given.
  init(_ arguments: [Datum], _ context: EvaluationContext) throws(SQLError) {
    var arguments = arguments
    if case .array(let given)? = arguments.first {
      arguments.removeFirst()
      guard given.dimensions.count == 1, given.elements.count >= 4 else {
        let problem = given.dimensions.count == 1 ? "is too short" : "must be one-dimensional"
        throw SQLError(.arraySubscriptError, "array of weight \(problem)")
      }
      if given.elements.contains(where: \.isNull) { throw SQLError("22004", "array of weight must not contain nulls") }
      for index in weights.indices {
        let weight = Float(try given.elements[index].double())
        if weight > 1 { throw SQLError(.invalidParameterValue, "weight out of range") }
        if weight >= 0 { weights[index] = weight }
      }
    }
    (vector, query) = (try arguments.argument(0).textVector(), try arguments.argument(1).textQuery())
    normalization = arguments.count > 2 ? try arguments[2].int4() : 0
    self.context = context
  }

  private var length: Double { Double(vector.lexemes.reduce(0) { $0 + max(1, $1.positions.count) }) }
  private func weight(_ position: TextVector.Position) -> Float { weights[Int(position.weight)] }

  /// What the rank is divided by, in this order.
  private func divisors(logOfLength: Double, distance: Double = 1) -> [Double] {
    let count = Double(vector.lexemes.count)
    let all: [Double] = [logOfLength, length, distance, count, log(count + 1) / log(2)]
    return all.indices.filter { normalization & (1 << $0) != 0 }.map { all[$0] }
  }

  // MARK: By frequency

  func rank() throws(SQLError) -> Float {
    guard let root = query.items.last, !vector.lexemes.isEmpty else { return 0 }
    var operands: [TextQuery.Operand] = []
    for operand in query.operands.reversed().sorted(by: { $0.word.lexicographicallyPrecedes($1.word) })
    where operands.last?.word != operand.word { operands.append(operand) }
    let needsAll = root.operandCount == 2 && root != .or && operands.count > 1
    var rank = needsAll ? try proximity(of: operands) ?? 1e-20 : frequency(of: operands)
    for divisor in divisors(logOfLength: log(length + 1) / log(2)) { rank = Float(Double(rank) / divisor) }
    return normalization & 32 == 0 ? rank : rank / (rank + 1)
  }

  /// The nth occurrence of a lexeme counts 1/n² of its weight; the heaviest counts whole.
  private func frequency(of operands: [TextQuery.Operand]) -> Float {
    var sum: Float = 0
    for lexeme in operands.flatMap({ vector.lexemes(matching: $0) }) {
      var (series, heaviest, share): (Float, Float, Float) = (0, -1, 0)
      for (index, position) in (lexeme.positions.isEmpty ? [TextVector.Position(0)] : lexeme.positions).enumerated() {
        let part = weight(position) / Float((index + 1) * (index + 1))
        series += part
        if weight(position) > heaviest { (heaviest, share) = (weight(position), part) }
      }
      sum = Float(Double(sum) + Double(heaviest + series - share) / 1.64493406685)
    }
    return sum / Float(operands.count)
  }

  /// Each pair of occurrences of two operands counts by its distance.
  private func proximity(of operands: [TextQuery.Operand]) throws(SQLError) -> Float? {
    var (rank, earlier): (Float?, [TextVector.Lexeme]) = (nil, [])
    func positions(_ lexeme: TextVector.Lexeme) -> [TextVector.Position] {
      lexeme.positions.isEmpty ? [TextVector.Position(TextVector.placeMax)] : lexeme.positions
    }
    for operand in operands {
      let lexemes = vector.lexemes(matching: operand)
      for lexeme in lexemes {
        for other in earlier {
          try context.checkCancellation()
          for first in positions(lexeme) {
            for second in positions(other) {
              let distance = abs(first.place - second.place)
              if distance == 0, !lexeme.positions.isEmpty, !other.positions.isEmpty { continue }
              let decay: Double = 1.005 + 0.05 * exp(Double(distance) / 1.5 - 2)
              let nearness: Float = (1...100).contains(distance) ? Float(1 / decay) : 1e-30
              let pair = (weight(first) * weight(second) * nearness).squareRoot()
              rank = rank.map { Float(1 - (1 - Double($0)) * (1 - Double(pair))) } ?? pair
            }
          }
        }
      }
      earlier += lexemes.suffix(1)
    }
    return rank
  }

  // MARK: By cover density

  /// A position of a lexeme, with the operands that it satisfies.
  private struct Occurrence {
    var position: TextVector.Position
    var hits: [QueryMatcher.Hit]
  }

  /// Clarke, Cormack and Tudhope, "Relevance Ranking for One to Three Term Queries", 2000. A cover is a shortest part that satisfies the query.
  func coverDensity() throws(SQLError) -> Float {
    let matcher = QueryMatcher(query)
    let all = try occurrences(of: matcher.operands)
    if all.isEmpty { return 0 }
    func covers(_ range: ClosedRange<Int>) throws(SQLError) -> Bool {
      try context.checkCancellation()
      return matcher.matches(all[range].flatMap(\.hits))
    }
    var (rank, inverseDistances, count, previous) = (0.0, 0.0, 0.0, 0.0)
    var (start, end) = (0, 0)
    while end < all.count {
      guard try covers(start...end) else {
        end += 1
        continue
      }
      var first = end
      while first > start, try !covers(first...end) { first -= 1 }
      let (from, to) = (all[first].position.place, all[end].position.place)
      let inverseWeights = all[first...end].reduce(0.0) { $0 + 1 / Double(weight($1.position)) }
      let others = (to - from) - (end - first)
      rank += Double(end - first + 1) / inverseWeights / Double(1 + (others < 0 ? (end - first) / 2 : others))
      let middle = Double(from + to) / 2
      if count > 0, middle > previous { inverseDistances += 1 / (middle - previous) }
      (previous, count, start, end) = (middle, count + 1, first + 1, first + 1)
    }
    let distance = inverseDistances > 0 ? count / inverseDistances : 1
    rank = divisors(logOfLength: log(length + 1), distance: distance).reduce(rank, /)
    return Float(normalization & 32 == 0 ? rank : rank / (rank + 1))
  }

  private func occurrences(of operands: [TextQuery.Operand]) throws(SQLError) -> [Occurrence] {
    var all: [Occurrence] = []
    for lexeme in vector.lexemes {
      try context.checkCancellation()
      let numbers = operands.indices.filter { operands[$0].matches(lexeme.word) }
      for position in numbers.isEmpty ? [] : lexeme.positions {
        let hits = numbers.filter { operands[$0].admits(weight: position.weight) }
          .map { QueryMatcher.Hit(operand: $0, place: position.place) }
        if !hits.isEmpty { all.append(Occurrence(position: position, hits: hits)) }
      }
    }
    return all.sorted { ($0.position.place, $0.position.weight) < ($1.position.place, $1.position.weight) }
  }
}
