import Expressions
import Glibc
import Values

/// `ts_rank` and `ts_rank_cd` (PostgreSQL manual, 12.3.3). The arithmetic has PostgreSQL's precision at each step, so that ties are the same.
struct SearchRanking {
  /// For D, C, B and A.
  private var weights: [Float] = [0.1, 0.2, 0.4, 1]
  private let vector: HeldVector
  private let query: QueryMatcher
  private let normalization: Int
  private let context: EvaluationContext

  /// - Parameter arguments: weights if given, vector, query, normalization if given.
  init(_ arguments: [Datum], _ context: EvaluationContext) throws(SQLError) {
    var first = 0
    if case .array(let given)? = arguments.first {
      first = 1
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
    vector = try HeldVector(try arguments.argument(first).byteArray())
    query = try arguments.argument(first + 1).queryMatcher()
    normalization = arguments.count > first + 2 ? try arguments[first + 2].int4() : 0
    self.context = context
  }

  private func weight(_ position: TextVector.Position) -> Float { weights[Int(position.weight)] }

  /// A lexeme without positions counts as if it had one at this place.
  private func position(_ index: Int, of entry: HeldVector.Entry, otherwise place: Int) -> TextVector.Position {
    entry.positionCount == 0 ? TextVector.Position(place) : vector.position(index, of: entry)
  }

  /// What the rank is divided by, in this order.
  /// - Parameter base: of the logarithm of the length, as its natural logarithm.
  private func divisors(base: Double, distance: Double = 1) throws(SQLError) -> [Double] {
    if normalization & 31 == 0 { return [] }
    let count = Double(vector.count)
    let length = Double(try vector.entries().reduce(0) { $0 + max(1, $1.positionCount) })
    let all: [Double] = [log(length + 1) / base, length, distance, count, log(count + 1) / log(2)]
    return all.indices.filter { normalization & (1 << $0) != 0 }.map { all[$0] }
  }

  // MARK: By frequency

  func rank() throws(SQLError) -> Float {
    guard let root = query.items.last, vector.count > 0 else { return 0 }
    let operands = query.rankedOperands
    let found = try vector.find(operands)
    let needsAll = root.operandCount == 2 && root != .or && operands.count > 1
    var rank = needsAll ? try proximity(of: found) ?? 1e-20 : frequency(of: found) / Float(operands.count)
    for divisor in try divisors(base: log(2)) { rank = Float(Double(rank) / divisor) }
    return normalization & 32 == 0 ? rank : rank / (rank + 1)
  }

  /// The nth occurrence of a lexeme counts 1/n² of its weight; the heaviest counts whole.
  private func frequency(of found: [HeldVector.Found]) -> Float {
    var sum: Float = 0
    for (_, entry) in found {
      var (series, heaviest, share): (Float, Float, Float) = (0, -1, 0)
      for index in 0..<max(1, entry.positionCount) {
        let weight = weight(position(index, of: entry, otherwise: 0))
        let part = weight / Float((index + 1) * (index + 1))
        series += part
        if weight > heaviest { (heaviest, share) = (weight, part) }
      }
      sum = Float(Double(sum) + Double(heaviest + series - share) / 1.64493406685)
    }
    return sum
  }

  /// Each pair of occurrences of two operands counts by its distance. Of an earlier operand only the last lexeme counts.
  private func proximity(of found: [HeldVector.Found]) throws(SQLError) -> Float? {
    var (rank, earlier): (Float?, [HeldVector.Entry]) = (nil, [])
    for (place, (operand, entry)) in found.enumerated() {
      if place > 0, found[place - 1].operand != operand { earlier.append(found[place - 1].entry) }
      for other in earlier {
        try context.checkCancellation()
        for index in 0..<max(1, entry.positionCount) {
          let first = position(index, of: entry, otherwise: TextVector.placeMax)
          for index in 0..<max(1, other.positionCount) {
            let second = position(index, of: other, otherwise: TextVector.placeMax)
            let distance = abs(first.place - second.place)
            if distance == 0, entry.positionCount > 0, other.positionCount > 0 { continue }
            let decay: Double = 1.005 + 0.05 * exp(Double(distance) / 1.5 - 2)
            let nearness: Float = (1...100).contains(distance) ? Float(1 / decay) : 1e-30
            let pair = (weight(first) * weight(second) * nearness).squareRoot()
            rank = rank.map { Float(1 - (1 - Double($0)) * (1 - Double(pair))) } ?? pair
          }
        }
      }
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
    let all = try occurrences(of: query.operands)
    if all.isEmpty { return 0 }
    func covers(_ range: ClosedRange<Int>) throws(SQLError) -> Bool {
      try context.checkCancellation()
      return query.matches(all[range].lazy.flatMap(\.hits))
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
    rank = try divisors(base: 1, distance: distance).reduce(rank, /)
    return Float(normalization & 32 == 0 ? rank : rank / (rank + 1))
  }

  private func occurrences(of operands: [TextQuery.Operand]) throws(SQLError) -> [Occurrence] {
    var all: [Occurrence] = []
    var last: Int?
    for (_, entry) in try vector.find(query.words).sorted(by: { $0.entry.start < $1.entry.start })
    where entry.start != last {
      last = entry.start
      try context.checkCancellation()
      let numbers = operands.indices.filter { operands[$0].matches(vector.word(of: entry)) }
      for index in 0..<entry.positionCount {
        let position = vector.position(index, of: entry)
        let hits = numbers.filter { operands[$0].admits(weight: position.weight) }
          .map { QueryMatcher.Hit(operand: $0, place: position.place) }
        if !hits.isEmpty { all.append(Occurrence(position: position, hits: hits)) }
      }
    }
    return all.sorted { ($0.position.place, $0.position.weight) < ($1.position.place, $1.position.weight) }
  }
}
