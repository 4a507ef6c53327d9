import Expressions
import Plan
import Values

extension Expression {
  /// What `ctid = …` and `ctid IN (…)` say of the key's columns, so that the rows are looked up.
  var conditionsOnKey: [Expression] {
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
