import Coding
import Values

extension FunctionID {
  package static let nextValue = FunctionID(1574)
  /// `ctid`: a text that follows from the values of a row's key.
  package static let rowAddress = FunctionID(9180)
  /// The state of a user's aggregate after all its inputs. Its arguments are the inputs as an array of rows, the first state, the
  /// coded step over the state and an input's fields, and whether that step is strict.
  package static let fold = FunctionID(9181)
}

/// The value of `ctid`.
package enum RowAddress {
  private static let digits = Array("0123456789abcdef".utf8)

  static func text(of key: [Datum]) -> String {
    var writer = ByteWriter()
    // Numbers and row ids keep their order, so that the least address is mostly that of the oldest row.
    for value in key {
      switch value {
      case .int2, .int4, .int8:
        writer.writeFixed((UInt64(bitPattern: (try? value.integer()) ?? 0) ^ 1 << 63).byteSwapped)
      case .uuid(let id): for half in [id.high, id.low] { writer.writeFixed(half.byteSwapped) }
      default: writer.write(value)
      }
    }
    return String(decoding: writer.bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
  }

  /// Nil for a text that is no address of a key of these types.
  package static func key(of text: String, types: [SQLType]) -> [Datum]? {
    let halves = text.utf8.compactMap { digits.firstIndex(of: $0) }
    guard halves.count == text.utf8.count, halves.count.isMultiple(of: 2) else { return nil }
    var reader = ByteReader(stride(from: 0, to: halves.count, by: 2).map { UInt8(halves[$0] << 4 | halves[$0 + 1]) })
    func word() throws(CodingError) -> UInt64 { (try reader.readFixed() as UInt64).byteSwapped }
    func next(_ kind: TypeKind) throws(CodingError) -> Datum {
      switch kind {
      case .int2: .int2(Int16(truncatingIfNeeded: try word()))
      case .int4: .int4(Int32(truncatingIfNeeded: try word()))
      case .int8: .int8(Int64(bitPattern: try word() ^ 1 << 63))
      case .uuid: .uuid(UUIDValue(high: try word(), low: try word()))
      default: try reader.readDatum()
      }
    }
    var key: [Datum] = []
    for type in types {
      guard let value = try? next(type.kind), value.naturalType.representation == type.representation else {
        return nil
      }
      key.append(value)
    }
    return key
  }
}

extension Expression {
  /// See `FunctionID.fold`.
  package static func fold(_ inputs: Expression, from first: Expression, by step: Expression, isStrict: Bool) -> Self {
    var writer = ByteWriter()
    writer.write(step)
    let rest: [Expression] = [.constant(.bytes(writer.bytes), .bytea), .constant(.bool(isStrict), .boolean)]
    return .call(.fold, [inputs, first] + rest, first.type)
  }
}

extension BuiltinFunction {
  static let ofRows: [FunctionSignature] = [
    FunctionSignature(
      id: .rowAddress, name: "row_address", kind: .function, argumentTypes: [], variadicType: .any, returnType: .text,
      isStrict: true, volatility: .immutable),
    FunctionSignature(
      id: .fold, name: "fold", kind: .function, argumentTypes: [.anyArray, .anyElement, .bytea, .boolean],
      variadicType: nil, returnType: .anyElement, isStrict: false, volatility: .stable),
  ]
}

extension FunctionCatalog.Tables {
  mutating func defineRowFunctions() {
    define(.rowAddress, .general { key, _ in .text(RowAddress.text(of: key)) })
    define(.fold, .general { (arguments, context) throws(SQLError) in try folded(arguments, context) })
    // The bytes that the value takes between nodes.
    unary("pg_column_size") { value in
      var writer = ByteWriter()
      writer.write(value)
      let length = TypeCatalog.entry(value.naturalType.kind).length
      return .int4(length > 0 ? Int32(length) : Int32(clamping: writer.bytes.count))
    }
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

private func folded(_ arguments: [Datum], _ context: EvaluationContext) throws(SQLError) -> Datum {
  var state = FoldState(try arguments.argument(1), isStrict: try arguments.argument(3).boolean())
  guard case .array(let inputs) = try arguments.argument(0) else { return state.value }
  var reader = ByteReader(try arguments.argument(2).byteArray())
  guard let coded = try? reader.readExpression() else { throw Datum.mismatch("step of an aggregate") }
  let step = CompiledExpression(coded)
  for input in inputs.elements {
    if context.isCanceled?() == true { throw SQLError(.queryCanceled, "canceling statement due to user request") }
    if let row = state.row(for: input) { state.value = try step.evaluate(row, context) }
  }
  return state.value
}
