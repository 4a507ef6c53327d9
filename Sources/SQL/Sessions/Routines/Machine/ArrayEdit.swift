import Expressions
import Values

/// `a[i] := x`, `a := a || x` or `a := a || b`. A loop of these would copy the array in each round, if the variable kept its old
/// value while the function makes the new one.
struct ArrayEdit {
  private enum Kind { case element, append, concatenate }

  let variable: Int
  private let kind: Kind
  private let function: BuiltinFunction
  private let types: [SQLType]

  /// - Parameter value: what the variable is to get.
  init?(_ value: Expression, of variable: Int) {
    guard case .call(let id, let operands, _) = value, case .parameter(variable, _)? = operands.first,
      let function = FunctionCatalog.function(id)
    else { return nil }
    switch function.name {
    case _ where id == .withElement: kind = .element
    case "array_append": kind = .append
    case "array_cat": kind = .concatenate
    default: return nil
    }
    (self.variable, self.function, types) = (variable, function, operands.map(\.type))
  }

  /// Changes the value where it lies. Its elements are copied only if something else holds the array, too.
  /// - Parameter operands: of the function, without the array.
  /// - Returns: false where it has changed nothing, and leaves the case to the function.
  /// - Throws: 53200.
  func apply(to value: inout Datum, _ operands: [Datum]) throws(SQLError) -> Bool {
    guard let (place, type, bounds) = place(in: value, operands) else { return false }
    let oldSize = value.heapSizeEstimate
    var size = oldSize
    var elements = value.takeElements()
    let count = elements.count
    let oldAddress = elements.address
    if kind == .concatenate, case .array(let more) = operands[0] {
      elements += more.elements
      for element in more.elements { size += MemoryLayout<Datum>.stride + element.heapSizeEstimate }
    } else if place == count {
      elements.append(operands[0])
      size += MemoryLayout<Datum>.stride + operands[0].heapSizeEstimate
    } else {
      size += operands[0].heapSizeEstimate - elements[place].heapSizeEstimate
      elements[place] = operands[0]
    }
    var dimensions = bounds
    if elements.count != count {
      dimensions = [.init(count: Int32(elements.count), lowerBound: bounds.first?.lowerBound ?? 1)]
    }
    value = .array(ArrayValue(elements, of: type, dimensions: dimensions, heapSizeEstimate: size))
    // The ledger need not hear of each round.
    if size / ValueLedger.largeBytes != oldSize / ValueLedger.largeBytes || elements.address != oldAddress {
      try ValueLedger.shared.count(value)
    }
    return true
  }

  /// The new value as a copy.
  func value(from old: Datum, _ operands: [Datum], _ context: EvaluationContext) throws(SQLError) -> Datum {
    try function.call([old] + operands, types: types, context)
  }

  /// Whether `value(from:)` is about as cheap as the operands.
  func startsSmall(_ old: Datum, _ operands: [Datum]) -> Bool { old.isNull && kind != .concatenate }

  /// Where the first new element goes: in the place of another, or directly behind the last one of a flat array.
  private func place(in value: Datum, _ operands: [Datum]) -> (Int, TypeKind, [ArrayValue.Dimension])? {
    guard case .array(let array) = value else { return nil }
    let (count, dimensions) = (array.elements.count, array.dimensions)
    let next = Int(dimensions.first?.lowerBound ?? 1) + count
    var added = 1
    switch kind {
    case .append: break
    case .concatenate:
      guard count > 0, case .array(let more) = operands[0], more.dimensions.count == 1 else { return nil }
      added = more.elements.count
    case .element:
      guard operands.count - 1 == max(1, dimensions.count) else { return nil }
      var place = 0
      for (number, dimension) in dimensions.enumerated() {
        guard case .int4(let index) = operands[number + 1], index >= dimension.lowerBound else { return nil }
        let offset = Int(index) - Int(dimension.lowerBound)
        guard offset < dimension.count || dimensions.count == 1 else { return nil }
        place = place * Int(dimension.count) + offset
      }
      if place < count { return (place, array.elementType, dimensions) }
      guard case .int4(let index) = operands[1], index == next else { return nil }
    }
    guard dimensions.count <= 1, next + added <= Int32.max, count + added <= resultBytesMax / MemoryLayout<Datum>.stride
    else { return nil }
    return (count, array.elementType, dimensions)
  }
}

extension [Datum] {
  /// Changes when the array gets another buffer.
  fileprivate var address: Int { withUnsafeBufferPointer { Int(bitPattern: $0.baseAddress) } }
}

extension Datum {
  /// Leaves NULL. It is a function of its own, so that the array is released before the caller changes the elements.
  @inline(never)
  fileprivate mutating func takeElements() -> [Datum] {
    defer { self = .null }
    return if case .array(let array) = self { array.elements } else { [] }
  }
}
