import Batches
import Values

/// The operations of a column and a constant that run as a loop: what conditions of queries mostly are. Each gives nil
/// where the column is not held as it wants it.
enum ConstantLoops {
  typealias Loop = @Sendable (Column) throws(SQLError) -> Column?

  /// - Parameter constant: the right operand.
  static func loop(for function: BuiltinFunction, _ constant: Datum) -> Loop? {
    switch function.implementation {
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
    case .binary(let score) where function.id == .vectorBound:
      return { column in
        guard case .values(let codes) = column else { return nil }
        var hasFailed = false
        let bounds = codes.mapped { code -> Double in
          if case .float8(let bound)? = try? score(code, constant) { return bound }
          hasFailed = true
          return 0
        }
        return hasFailed ? nil : .doubles(bounds, Nulls())
      }
    case .matching(let matching):
      guard case .text(let text) = constant, case .like(let pattern)? = try? matching.matcher(text)
      else { return nil }
      let isNegated = matching.isNegated
      return test { (text) throws(SQLError) in try pattern.matches(utf8: text) != isNegated }
    default:
      guard function.id == .inIntegerSet, let set = IntegerSet(constant) else { return nil }
      return { column in
        guard case .integers(let values, let nulls) = column else { return nil }
        return .integers(set.members(values), nulls)
      }
    }
  }

  /// `operand IN (constants)`: one look-up for each row.
  static func membership(of type: TypeKind, in constants: [Datum]) -> @Sendable (Column) -> Column {
    var builder = ColumnBuilder(type)
    for constant in constants { builder.append(constant) }
    var members = Members(of: type)
    members.insert(builder.finish())
    return { [members] column in members.test(column) }
  }

  @inline(__always)
  private static func test(
    _ holds: @escaping @Sendable (UnsafeBufferPointer<UInt8>) throws(SQLError) -> Bool
  ) -> Loop {
    { (column) throws(SQLError) -> Column? in
      guard case .texts(let texts, let nulls) = column else { return nil }
      return .integers(try texts.numbers { (text) throws(SQLError) in try holds(text) ? 1 : 0 }, nulls)
    }
  }
}
