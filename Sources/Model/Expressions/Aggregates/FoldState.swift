import Coding
import Values

extension Expression {
  /// See `FunctionID.fold`.
  package static func fold(_ inputs: Expression, from first: Expression, by step: Expression, isStrict: Bool) -> Self {
    var writer = ByteWriter()
    writer.write(step)
    let rest: [Expression] = [.constant(.bytes(writer.bytes), .bytea), .constant(.bool(isStrict), .boolean)]
    return .call(.fold, [inputs, first] + rest, first.type)
  }
}

/// The state of a user's aggregate.
package struct FoldState {
  package var value: Datum
  private let isStrict: Bool
  /// A strict step without a first state begins with the first input.
  private var awaitsFirst: Bool

  package init(_ first: Datum, isStrict: Bool) {
    (value, self.isStrict, awaitsFirst) = (first, isStrict, isStrict && first.isNull)
  }

  /// - Returns: the state and the input's fields, where the step has to run for it.
  package mutating func row(for input: Datum) -> Row? {
    guard case .record(let input) = input else { return nil }
    if isStrict, input.values.contains(where: \.isNull) { return nil }
    if awaitsFirst {
      (value, awaitsFirst) = (input.values.first ?? .null, false)
      return nil
    }
    return isStrict && value.isNull ? nil : [value] + input.values
  }
}
