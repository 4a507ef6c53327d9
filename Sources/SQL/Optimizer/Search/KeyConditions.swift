import Expressions
import Plan
import Values

extension Expression {
  /// What follows from a condition in a form that can choose keys. The condition itself stays, as an index may have it as its predicate.
  var conditionsOnKey: [Expression] {
    switch self {
    case .not(.and(let parts)) where isLeakproof: return [.or(parts.map(Simplifier.negated))]
    case .not(.isDistinct(let column, let value)) where isLeakproof && !value.readsColumns:
      guard case .column(_, let type) = column, type.hasIdenticalEquals,
        let equality = try? FunctionCatalog.bindOperator("=", left: column, right: value)
      else { break }
      if case .constant(let known, _) = value { return [known.isNull ? .isNull(column) : equality] }
      return [.or([equality, .and([.isNull(column), .isNull(value)])])]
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
    return boundsOfSubnet ?? boundOfArray ?? conditionsOfAddress
  }

  /// For `column <<= network` and its kin: the first and the last value of the network.
  private var boundsOfSubnet: [Expression]? {
    guard case .call(let function, let sides, _) = self, sides.count == 2, sides.allSatisfy({ $0.type.kind == .inet }),
      let name = FunctionCatalog.operatorName(of: function), ["<<", "<<=", ">>", ">>="].contains(name)
    else { return nil }
    let column = sides[name.hasPrefix("<") ? 0 : 1]
    let network = sides[name.hasPrefix("<") ? 1 : 0]
    guard case .column = column, !network.readsColumns, !network.isVolatile,
      let first = try? FunctionCatalog.bindFunction("network", [network]),
      let broadcast = try? FunctionCatalog.bindFunction("broadcast", [network]),
      let last = try? FunctionCatalog.bindFunction("set_masklen", [broadcast, .constant(.int4(-1), .int4)])
    else { return nil }
    return try? [
      FunctionCatalog.bindOperator(">=", left: column, right: .cast(first, to: column.type, isExplicit: false)),
      FunctionCatalog.bindOperator("<=", left: column, right: last),
    ]
  }

  /// For `column > ANY (array)` and its kin: the comparison with the least or the greatest element. The elements have to be
  /// listed, as `ALL` of an empty array holds even for NULL.
  private var boundOfArray: [Expression]? {
    guard case .quantified(let function, let column, let array, let isAll) = self, isRangeByArray,
      let comparison = Comparison(function), let kind = array.type.kind.element
    else { return nil }
    let type = SQLType(kind)
    let takesGreatest = comparison.isLowerBound == isAll
    let bound: Expression
    switch array {
    case .call(.array, let elements, _) where !elements.isEmpty && elements.allSatisfy({ $0.type.kind == kind }):
      bound = takesGreatest ? .greatest(elements, type) : .least(elements, type)
    case .constant(.array(let list), _):
      let sign = takesGreatest ? -1 : 1
      let values = list.elements.filter { !$0.isNull }
      guard let value = values.min(by: { sign * Datum.compare($0, $1, as: type) < 0 }) else { return nil }
      bound = .constant(value, type)
    default: return nil
    }
    return [.call(function, [column, bound], .boolean)]
  }

  /// Whether it bounds a column by the elements of an array whose order depends on no collation and no time zone.
  var isRangeByArray: Bool {
    guard case .quantified(let function, .column(_, let type), let array, _) = self,
      let comparison = Comparison(function),
      comparison != .equal, comparison != .notEqual, !array.readsColumns, !array.isVolatile,
      let kind = array.type.kind.element
    else { return false }
    let kinds: [TypeKind] = [.int2, .int4, .int8, .numeric, .float8, .uuid, .date, .time, .timestamp, .timestampTZ]
    return kinds.contains(kind) && KeyPlanner.areComparable(type.kind, kind)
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
