import Expressions
import Plan
import Values

extension Expression {
  /// What `ctid = …` and `ctid IN (…)` say of the key's columns, so that the rows are looked up.
  var conditionsOnKey: [Expression] {
    var (operand, listed): (Expression, [Datum])
    switch self {
    case .inList(let tested, let values):
      guard case .call(.rowAddress, _, _) = tested, values.allSatisfy(\.isConstant) else { return [] }
      (operand, listed) = (tested, [])
      for case .constant(let value, _) in values { listed.append(value) }
    case .quantified(let function, let tested, .constant(.array(let array), _), false)
    where Comparison(function) == .equal:
      (operand, listed) = (tested, array.elements)
    case .call(let function, let operands, _) where operands.count == 2:
      guard case .call(.rowAddress, _, _) = operands[0], case .constant(let value, _) = operands[1],
        Comparison(function) == .equal
      else { return [] }
      (operand, listed) = (operands[0], [value])
    default: return []
    }
    guard case .call(.rowAddress, let parts, _) = operand else { return [] }
    let columns = parts.dropLast()
    var keys: [[Datum]] = []
    for case .text(let text) in listed {
      guard let key = RowAddress.key(of: text, types: columns.map(\.type)) else { return [] }
      keys.append(key)
    }
    return columns.enumerated().map { place, column in
      var seen: Set<GroupKey> = []
      let values = keys.map { $0[place] }.filter { seen.insert(GroupKey([$0])).inserted }
      return .inList(column, values.map { .constant($0, SQLType(column.type.kind)) })
    }
  }
}
