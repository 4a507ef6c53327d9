import Batches
import Values

/// The operations of a column and a constant that run as a loop: what conditions of queries mostly are. Each gives nil
/// where the column is not held as it wants it.
enum ConstantLoops {
  typealias Loop = @Sendable (Column) throws(SQLError) -> Column?

  /// - Parameter constant: the right operand.
  static func loop(for function: BuiltinFunction, _ constant: Datum, of type: TypeKind) -> Loop? {
    switch function.implementation {
    case .comparison(let operation, .integer), .comparison(let operation, .instant):
      guard let box = IntegerBox(type), let unboxed = try? box.unbox(constant) else { return nil }
      return { column in
        guard case .integers(let values, let nulls) = column else { return nil }
        return .integers(compare(values, unboxed, operation), nulls)
      }
    case .comparison(let operation, .numeric):
      guard case .numeric(let value) = constant, let (coefficient, scale) = value.smallForm else { return nil }
      return { column in
        guard case .decimals(let values, let its, let nulls) = column, its >= scale else { return nil }
        let (aligned, isOver) = coefficient.multipliedReportingOverflow(by: powersOfTen[its - scale])
        return isOver ? nil : .integers(compare(values, aligned, operation), nulls)
      }
    case .comparison(let operation, .text):
      guard case .text(let text) = constant else { return nil }
      let wanted = Array(text.utf8)
      return test { text in wanted.withUnsafeBufferPointer { operation.holds(text.compared(to: $0)) } }
    case .comparison(let operation, .paddedText):
      guard case .text(let text) = constant else { return nil }
      let wanted = Array(text.withoutTrailingBlanks.utf8)
      return test { text in
        wanted.withUnsafeBufferPointer { operation.holds(text.withoutTrailingBlanks.compared(to: $0)) }
      }
    case .matching(let matching):
      guard case .text(let text) = constant, case .like(let pattern)? = try? matching.matcher(text)
      else { return nil }
      let isNegated = matching.isNegated
      return test { (text) throws(SQLError) in try pattern.matches(utf8: text) != isNegated }
    default: return nil
    }
  }

  /// `operand IN (constants)`: one look-up for each row.
  static func membership(of type: TypeKind, in constants: [Datum]) -> @Sendable (Column) -> Column {
    let members = constants.filter { !$0.isNull }
    let hasNull = members.count < constants.count
    var builder = ColumnBuilder(type)
    for member in members { builder.append(member) }
    var index = KeyIndex(types: [type], nulls: .matchesNothing)
    _ = index.insert([builder.finish()], rowCount: members.count)
    let known = index
    return { column in
      let numbers = known.numbers(of: [column], rowCount: column.count)
      var nulls = column.nulls
      if hasNull { for row in numbers.indices where numbers[row] < 0 { nulls.insert(row) } }
      return .integers(numbers.map { $0 < 0 ? 0 : 1 }, nulls)
    }
  }

  private static func test(
    _ holds: @escaping @Sendable (UnsafeBufferPointer<UInt8>) throws(SQLError) -> Bool
  ) -> Loop {
    { (column) throws(SQLError) -> Column? in
      guard case .texts(let texts, let nulls) = column else { return nil }
      var result: [Int64] = []
      result.reserveCapacity(texts.count)
      try texts.forEach { (_, text) throws(SQLError) in result.append(try holds(text) ? 1 : 0) }
      return .integers(result, nulls)
    }
  }

  private static func compare(_ values: [Int64], _ constant: Int64, _ operation: ComparisonOperation) -> [Int64] {
    switch operation {
    case .equal: values.map { $0 == constant ? 1 : 0 }
    case .notEqual: values.map { $0 != constant ? 1 : 0 }
    case .less: values.map { $0 < constant ? 1 : 0 }
    case .lessOrEqual: values.map { $0 <= constant ? 1 : 0 }
    case .greater: values.map { $0 > constant ? 1 : 0 }
    case .greaterOrEqual: values.map { $0 >= constant ? 1 : 0 }
    }
  }
}
