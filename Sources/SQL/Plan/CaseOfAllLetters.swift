import Expressions
import Values

// Before cluster version 12, `lower` and its kin knew all letters also under `COLLATE "C"`, and an index did not keep that clause.
// The statements that such an index was made for now call the functions that know only ASCII.

extension Expression {
  /// The same with changes of case that know all letters.
  package var changingAllLetters: Expression {
    let inner = mapOperands(\.changingAllLetters)
    guard case .call(let id, let operands, let type) = inner, let wider = id.changingAllLetters else { return inner }
    return .call(wider, operands, type)
  }

  /// A condition over all letters that follows from one over ASCII: `lower(x COLLATE "C") = v` implies `lower(x) = lower(v)`.
  package var impliedForAllLetters: Expression? {
    func widened(_ tested: Expression, _ values: [Expression]) -> [Expression]? {
      guard case .call(let id, let operands, let type) = tested, let wider = id.changingAllLetters,
        values.allSatisfy({ !$0.readsColumns && $0.type.kind == .text && $0.type.kind.order == nil })
      else { return nil }
      return [.call(wider, operands, type)] + values.map { .call(wider, [$0], type) }
    }
    switch self {
    case .call(let id, let sides, let type) where sides.count == 2 && Comparison(id) == .equal:
      return (widened(sides[0], [sides[1]]) ?? widened(sides[1], [sides[0]])).map { .call(id, $0, type) }
    case .inList(let tested, let values):
      return widened(tested, values).map { .inList($0[0], Array($0.dropFirst())) }
    default: return nil
    }
  }
}

extension FunctionID {
  /// Nil for any function but a change of case that knows only ASCII.
  fileprivate var changingAllLetters: FunctionID? {
    (0..<3).first { self == .asciiCaseChange($0) }.map { FunctionID.caseChange($0).withoutLanguage }
  }
}
