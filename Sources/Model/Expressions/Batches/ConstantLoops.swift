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
    case .distance(let distance):
      guard case .bytes(let other) = constant else { return nil }
      return { (column) throws(SQLError) -> Column? in
        guard case .bytes(let strings, let nulls) = column else { return nil }
        return try other.withUnsafeBufferPointer { other throws(SQLError) in
          .doubles(try strings.numbers(except: nulls) { own throws(SQLError) in try distance(own, other) }, nulls)
        }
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
