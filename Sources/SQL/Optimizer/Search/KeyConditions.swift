import Expressions
import Plan
import Values

extension Expression {
  /// What follows from a condition in a form that can choose keys. The condition itself stays, as an index may have it as its predicate.
  var conditionsOnKey: [Expression] {
    switch self {
    case .not(.and(let parts)) where isLeakproof: return [.or(parts.map(Simplifier.negated))]
    case .call(let function, let sides, _) where Comparison(function) != nil && isLeakproof:
      guard let comparison = Comparison(function), sides[0].readsColumns, !sides[1].readsColumns else { break }
      let form: (Comparison, Expression)? =
        switch (sides[0].type.kind, sides[1].type.kind) {
        case (.boolean, .boolean) where comparison == .notEqual: (.equal, .not(sides[1]))
        case (.float8, .float4): (comparison, .cast(sides[1], to: .float8, isExplicit: false))
        default: nil
        }
      guard let (own, value) = form else { break }
      return (try? [FunctionCatalog.bindOperator(own.rawValue, left: sides[0], right: value)]) ?? []
    default: break
    }
    return conditionsOfAddress
  }

  /// What `ctid = …` and `ctid IN (…)` say of the key's columns, so that the rows are looked up.
  private var conditionsOfAddress: [Expression] {
    guard let tested = operands.first(where: { if case .call(.rowAddress, _, _) = $0 { true } else { false } }),
      case let others = operands.filter({ !$0.readsColumns && !$0.isVolatile }), others.count == operands.count - 1,
      let texts = TypeKind.text.array
    else { return [] }
    let addresses: Expression
    switch self {
    case .quantified(let function, _, let array, isAll: false) where Comparison(function) == .equal: addresses = array
    case .inList(let operand, _) where operand.readsColumns: addresses = .call(.array, others, SQLType(texts))
    case .call where isEquality: addresses = others[0]
    default: return []
    }
    let columns = tested.operands.dropLast()
    let types = columns.map { Expression.constant(.null, $0.type) }
    return columns.enumerated().compactMap { place, column in
      let kind = column.type.kind
      let position = Expression.constant(.int4(Int32(place)), .int4)
      if isEquality { return .inList(column, [.call(.keyOfAddress, [addresses, position] + types, SQLType(kind))]) }
      guard kind.element == nil, let array = kind.array, let equals = FunctionCatalog.comparison("=", of: kind) else {
        return nil
      }
      return .quantified(
        equals, column, .call(.keyOfAddress, [addresses, position] + types, SQLType(array)), isAll: false)
    }
  }
}
