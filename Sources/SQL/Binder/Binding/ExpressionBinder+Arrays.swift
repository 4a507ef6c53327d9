import Expressions
import Syntax
import Values

extension ExpressionBinder {
  /// `ARRAY[…]`.
  /// - Parameter wanted: the type of the elements, where a cast says it.
  package mutating func array(
    _ elements: [ExpressionSyntax], of wanted: SQLType?, at location: Int?
  ) throws(SQLError) -> Expression {
    var bound: [Expression] = []
    for element in elements {
      // Arrays inside of an array have the type of the whole.
      if case .array(let inner, let at) = element {
        bound.append(try array(inner, of: wanted, at: at))
      } else {
        bound.append(try bindUnsettled(element, for: wanted ?? .record, .explicit))
      }
    }
    guard let wanted else {
      if elements.isEmpty {
        throw SQLError(
          .indeterminateDatatype, "cannot determine type of empty array",
          hint: "Explicitly cast to the desired type, for example ARRAY[]::integer[].", at: location)
      }
      let (unified, type) = try unified(bound, elements.map(\.location), "ARRAY", at: location)
      return .call(.array, unified, SQLType(try arrayType(of: type, at: location), type.modifier))
    }
    let shape = wanted.hasShape ? wanted.modifier : .none
    let type = SQLType(try arrayType(of: wanted, at: location), shape)
    if elements.isEmpty { return .constant(.array(ArrayValue([], of: wanted.kind)), type) }
    // Beside an array, a string is one, too.
    let hasArrays = bound.contains { $0.type.kind.element != nil }
    let given = bound.map(\.type)
    for (index, element) in elements.enumerated() {
      let isArray = bound[index].type.kind.element != nil || hasArrays && bound[index].type.kind == .unknown
      bound[index] = try coerce(
        bound[index], to: isArray ? type : SQLType(wanted.kind, shape), .explicit, at: element.location)
    }
    let collated = type.collated(like: try? FunctionCatalog.collation(among: given))
    return .call(.array, bound, try context.withCollationOfLiterals(collated, among: given))
  }

  /// Arrays of arrays are of the same type, with a dimension more.
  private func arrayType(of element: SQLType, at location: Int?) throws(SQLError) -> TypeKind {
    if element.kind.isVector { throw .unsupported("an array of \(TypeCatalog.format(element))", at: location) }
    if element.kind.element != nil { return element.kind }
    guard let array = element.kind.array else {
      throw SQLError(
        .undefinedObject, "could not find array type for data type \(TypeCatalog.format(element))", at: location)
    }
    return array
  }

  /// `x operator ANY (array)`, or ALL.
  mutating func compared(
    _ name: String, _ operand: ExpressionSyntax, withEachOf array: ExpressionSyntax, isAll: Bool, at location: Int?
  ) throws(SQLError) -> Expression {
    var value = try bindUnsettled(operand)
    var elements = try bindUnsettled(array)
    if isAddress(value, writtenAs: operand), SurrogateUses.comparesAddresses(name) {
      elements = try asAddress(elements, isArray: true)
    }
    var element: SQLType
    if elements.type.kind == .unknown {
      element = .unknown
    } else if let kind = elements.type.kind.element {
      element = SQLType(kind)
    } else {
      throw SQLError(.wrongObjectType, "op ANY/ALL (array) requires array on right side", at: location)
    }
    try context.requireBuiltInOperator(name, [value.type, element], in: "ANY or ALL", at: location)
    var resolved = try context.resolveOperator(name, left: value.type, right: element, at: location)
    let wanted = [resolved.argumentTypes[0], SQLType(resolved.argumentTypes[1].kind.array ?? .unknown)]
    if let names = try namesInByteOrder([value, elements], takenAs: wanted) {
      (value, elements) = (names[0], names[1])
      element = elements.type.kind.element.map { SQLType($0) } ?? element
      resolved = try context.resolveOperator(name, left: value.type, right: element, at: location)
    }
    guard resolved.resultType == .boolean, let function = resolved.function else {
      throw SQLError(.wrongObjectType, "op ANY/ALL (array) requires operator to yield boolean", at: location)
    }
    try context.shapes.requireComparable([value.type, elements.type])
    let right = resolved.argumentTypes[1]
    let coerced = [
      try coerce(value, to: resolved.argumentTypes[0], .implicit, at: operand.location),
      try coerce(elements, to: SQLType(try arrayType(of: right, at: location)), .implicit, at: array.location),
    ]
    let sides = try context.operands(coerced, orderedFor: function)
    return .quantified(context.localized(function, over: [value.type, element]), sides[0], sides[1], isAll: isAll)
  }

  /// `typname[0]`: to PostgreSQL a name is an array of `"char"`, counted from 0.
  private mutating func byte(of name: Expression, at index: ExpressionSyntax) throws(SQLError) -> Expression {
    let place = try operation(
      "+", left: try bindUnsettled(index), right: .constant(.int4(1), .int4), operands: [index], at: index.location)
    let text = try coerce(name, to: .text, .implicit, at: index.location)
    let found = try FunctionCatalog.bindFunction("substr", [text, place, .constant(.int4(1), .int4)])
    return try coerce(found, to: .quotedChar, .explicit, at: index.location)
  }

  /// `a[1][2]` and `a[1:2]`; of a jsonb its members and elements.
  mutating func subscripted(
    _ operand: ExpressionSyntax, _ subscripts: [SubscriptSyntax], at location: Int?
  ) throws(SQLError) -> Expression {
    let value = try bindUnsettled(operand)
    if value.type.kind == .jsonb { return try jsonPart(of: value, at: subscripts) }
    if value.type.kind == .hstore {
      return try FunctionCatalog.bindOperator("->", left: value, right: try storeKey(subscripts, at: location))
    }
    if value.type.kind == .name, subscripts.count == 1, !subscripts[0].isSlice, let index = subscripts[0].upper {
      return try byte(of: value, at: index)
    }
    try value.type.requireSliceable(by: subscripts)
    guard let element = value.type.kind.subscripted else {
      throw SQLError(
        .datatypeMismatch,
        "cannot subscript type \(TypeCatalog.format(value.type.unmodified)) because it does not support subscripting",
        at: location)
    }
    guard subscripts.count <= ArrayValue.dimensionCountMax else { throw ArrayValue.tooManyDimensions(subscripts.count) }
    if !subscripts.contains(where: \.isSlice) {
      var arguments = [value]
      for part in subscripts { arguments.append(try bound(part.upper)) }
      return .call(.element, arguments, SQLType(element, value.type.modifier))
    }
    return .call(
      .slice, [value] + (try bounds(subscripts)),
      SQLType(value.type.kind.isVector ? element.array ?? value.type.kind : value.type.kind, value.type.modifier))
  }

  /// Of a slice: a number whose bits say which bounds are left out, then lower and upper bounds in turn.
  package mutating func bounds(_ subscripts: [SubscriptSyntax]) throws(SQLError) -> [Expression] {
    var bounds: [Expression] = []
    var missing: Int32 = 0
    for part in subscripts {
      // With one slice among them, a single subscript means all up to it.
      for side in [part.isSlice ? part.lower : .constant(.integer(1), at: nil), part.upper] {
        if side == nil { missing |= 1 << Int32(bounds.count) }
        bounds.append(try bound(side ?? .constant(.integer(0), at: nil)))
      }
    }
    return [.constant(.int4(missing), .int4)] + bounds
  }

  package mutating func bound(_ syntax: ExpressionSyntax?) throws(SQLError) -> Expression {
    guard let syntax else { return .constant(.null, .int4) }
    let bound = try bindUnsettled(syntax)
    guard bound.type.kind == .unknown || FunctionCatalog.canCoerce(bound.type.kind, to: .int4, .assignment) else {
      throw SQLError(.datatypeMismatch, "array subscript must have type integer", at: syntax.location)
    }
    return try coerce(bound, to: .int4, .assignment, at: syntax.location)
  }
}
