import Expressions
import Plan
import Schema
import Values

/// Tells where the entries of an inverted index prove the condition that they are found by, so that the rows need no second test of it.
/// That takes a full-text query of plain words, and entries and rows of one snapshot.
struct TermProof: Sendable {
  private let condition: Expression
  /// The `tsquery` of each conjunct.
  private var queries: [Expression] = []

  private static let vectorMatchesQuery = FunctionID(3634)
  private static let queryMatchesVector = FunctionID(3635)

  /// Nil unless the path looks for nothing but matches of `tsquery`.
  init?(_ path: IndexPath) {
    guard path.others.isEmpty, let condition = path.termCondition else { return nil }
    self.condition = condition
    for conjunct in condition.conjuncts {
      guard case .call(let function, let operands, _) = conjunct, operands.count == 2,
        function == Self.vectorMatchesQuery || function == Self.queryMatchesVector
      else { return nil }
      queries.append(operands[function == Self.vectorMatchesQuery ? 1 : 0])
    }
  }

  /// Whether in this execution each row that satisfies the `TermQuery` satisfies the condition.
  func holds(_ context: EvaluationContext) -> Bool {
    var termCount = 0
    for value in queries {
      guard case .bytes(let held)? = try? value.evaluate(row: [], context), let query = try? TextQuery(held: held)
      else { return false }
      for item in query.items {
        switch item {
        case .and, .or: break
        case .not, .phrase: return false
        case .operand(let operand):
          guard operand.weights == 0, (1..<IndexTerm.storedBytesMax).contains(operand.word.count) else { return false }
          termCount += 1
        }
      }
    }
    return termCount <= TermQuery.wholeTermsMax
  }

  /// What is left to be tested of a filter.
  /// - Parameter context: the one by which the filter's constants are folded, if they are.
  func rest(of filter: Expression?, foldedBy context: EvaluationContext? = nil) -> Expression? {
    let proven = (context.map { condition.foldConstants($0) } ?? condition).conjuncts
    return .conjunction((filter?.conjuncts ?? []).filter { !proven.contains(where: $0.isSame) })
  }
}
