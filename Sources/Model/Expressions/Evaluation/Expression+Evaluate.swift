import Values

extension SQLError {
  static let expressionTooDeep = SQLError(
    .statementTooComplex, "expression is nested too deeply",
    hint: "An expression may nest \(Expression.depthMax) levels at most.")
}

extension Expression {
  /// How deep operands may nest. Every walk over a tree takes a few stack frames a level, in a debug build up to 8 kB.
  package static let depthMax = 1_500

  /// Evaluates it over a row by walking the tree: the definition that `CompiledExpression` must agree with. It looks
  /// each function up at each call, so it is for what is evaluated once.
  /// - Throws: what the functions throw; XX000 where the row or a call does not have the shape that the expression says.
  package func evaluate(row: [Datum], _ context: EvaluationContext) throws(SQLError) -> Datum {
    try evaluate(row, context, depth: 0)
  }

  /// Whether it is true for the row: neither false nor NULL. It stops at the first conjunct that is not true.
  package func isTrue(row: [Datum], _ context: EvaluationContext) throws(SQLError) -> Bool {
    for conjunct in conjuncts {
      guard case .bool(true) = try conjunct.evaluate(row, context, depth: 0) else { return false }
    }
    return true
  }

  /// Only finds out what kind of node it is: the work is done in functions of their own, so that a level of nesting
  /// takes little of the stack.
  private func evaluate(_ row: [Datum], _ context: EvaluationContext, depth: Int) throws(SQLError) -> Datum {
    guard depth < Expression.depthMax else { throw .expressionTooDeep }
    switch self {
    case .constant(let datum, _): return datum
    case .column(let index, _): return try row.column(index)
    case .placeholder(let own, _): throw .unresolved(own)
    case .parameter(let index, _): return try context.parameter(index)
    case .call(let id, let arguments, _): return try Expression.call(id, arguments, row, context, depth + 1)
    case .cast(let operand, let type, let isExplicit):
      let value = try operand.evaluate(row, context, depth: depth + 1)
      return try Cast(from: operand.type, to: type, isExplicit: isExplicit).apply(value, context)
    case .and(let operands): return try kleene(operands, decidedBy: false, row, context, depth + 1)
    case .or(let operands): return try kleene(operands, decidedBy: true, row, context, depth + 1)
    case .not(let operand): return try operand.evaluate(row, context, depth: depth + 1).negatedTruth
    case .isNull(let operand): return .bool(try operand.evaluate(row, context, depth: depth + 1).isNull)
    case .isBool(let operand, let expected):
      return try operand.evaluate(row, context, depth: depth + 1).isTruth(expected)
    case .isDistinct(let left, let right):
      let value = try left.evaluate(row, context, depth: depth + 1)
      return try value.isDistinct(from: right.evaluate(row, context, depth: depth + 1), as: left.type)
    case .when(let clauses, let otherwise, _):
      return try Expression.when(clauses, otherwise, row, context, depth + 1)
    case .coalesce(let operands, _): return try Expression.firstKnown(operands, row, context, depth + 1)
    case .greatest(let operands, let type): return try extreme(operands, type, sign: 1, row, context, depth + 1)
    case .least(let operands, let type): return try extreme(operands, type, sign: -1, row, context, depth + 1)
    case .inList(let operand, let elements):
      return try Expression.isMember(operand, elements, row, context, depth + 1)
    case .quantified(let id, let operand, let array, let isAll):
      return try Expression.quantified(id, operand, array, isAll: isAll, row, context, depth + 1)
    case .inSession(let session, let node) where session.isFixed:
      return try node.evaluate(fixedIn: session, row, context, depth + 1)
    case .inSession(let session, let operand):
      return try operand.evaluate(row, context.within(session), depth: depth + 1)
    }
  }

  private func evaluate(
    fixedIn session: SessionContext, _ row: [Datum], _ context: EvaluationContext, _ depth: Int
  ) throws(SQLError) -> Datum {
    var values: [Datum] = []
    for operand in operands { values.append(try operand.evaluate(row, context, depth: depth + 1)) }
    return try overOperands.evaluate(values, context.within(session), depth: depth)
  }

  private static func call(
    _ id: FunctionID, _ arguments: [Expression], _ row: [Datum], _ context: EvaluationContext, _ depth: Int
  ) throws(SQLError) -> Datum {
    guard let function = FunctionCatalog.function(id) else { throw .unknownFunction(id) }
    if arguments.count == 2, case .binary(let body) = function.implementation {
      let x = try arguments[0].evaluate(row, context, depth: depth)
      return try function.call(body, x, try arguments[1].evaluate(row, context, depth: depth), context)
    }
    var gathered = GatheredValues(count: arguments.count)
    for argument in arguments { try gathered.append(try argument.evaluate(row, context, depth: depth)) }
    return try function.call(gathered.values, types: arguments.map(\.type), context)
  }

  private static func quantified(
    _ id: FunctionID, _ operand: Expression, _ array: Expression, isAll: Bool, _ row: [Datum],
    _ context: EvaluationContext, _ depth: Int
  ) throws(SQLError) -> Datum {
    guard let function = FunctionCatalog.function(id) else { throw .unknownFunction(id) }
    let value = try operand.evaluate(row, context, depth: depth)
    let elements = try array.evaluate(row, context, depth: depth)
    return try function.quantified(value, operand.type, over: elements, isAll: isAll, context)
  }

  private static func when(
    _ clauses: [WhenClause], _ otherwise: Expression?, _ row: [Datum], _ context: EvaluationContext, _ depth: Int
  ) throws(SQLError) -> Datum {
    for clause in clauses {
      if case .bool(true) = try clause.condition.evaluate(row, context, depth: depth) {
        return try clause.result.evaluate(row, context, depth: depth)
      }
    }
    return try otherwise?.evaluate(row, context, depth: depth) ?? .null
  }

  private static func firstKnown(
    _ operands: [Expression], _ row: [Datum], _ context: EvaluationContext, _ depth: Int
  ) throws(SQLError) -> Datum {
    for operand in operands {
      let value = try operand.evaluate(row, context, depth: depth)
      if !value.isNull { return value }
    }
    return .null
  }

  private static func isMember(
    _ operand: Expression, _ elements: [Expression], _ row: [Datum], _ context: EvaluationContext, _ depth: Int
  ) throws(SQLError) -> Datum {
    let value = try operand.evaluate(row, context, depth: depth)
    if elements.isEmpty { return .bool(false) }
    if value.isNull { return .null }
    var sawNull = false
    for element in elements {
      let candidate = try element.evaluate(row, context, depth: depth)
      if candidate.isNull {
        sawNull = true
      } else if Datum.compare(value, candidate, as: operand.type) == 0 {
        return .bool(true)
      }
    }
    return sawNull ? .null : .bool(false)
  }

  /// AND is decided by false, OR by true; else NULL if any operand was.
  private func kleene(
    _ operands: [Expression], decidedBy decisive: Bool, _ row: [Datum], _ context: EvaluationContext, _ depth: Int
  ) throws(SQLError) -> Datum {
    var sawNull = false
    for operand in operands {
      let value = try operand.evaluate(row, context, depth: depth)
      if value.isNull { sawNull = true } else if try value.boolean() == decisive { return .bool(decisive) }
    }
    return sawNull ? .null : .bool(!decisive)
  }

  /// NULLs are left out; NULL only if all are.
  private func extreme(
    _ operands: [Expression], _ type: SQLType, sign: Int, _ row: [Datum], _ context: EvaluationContext, _ depth: Int
  ) throws(SQLError) -> Datum {
    var best = Datum.null
    for operand in operands {
      let value = try operand.evaluate(row, context, depth: depth)
      if value.isNull { continue }
      if best.isNull || Datum.compare(value, best, as: type) * sign > 0 { best = value }
    }
    return best
  }
}

extension SQLError {
  /// A newer node may know functions that this one does not.
  package static func unknownFunction(_ id: FunctionID) -> SQLError {
    SQLError(.internalError, "this node has no built-in function \(id.rawValue)")
  }
}

extension Datum {
  fileprivate var negatedTruth: Datum {
    get throws(SQLError) { isNull ? .null : .bool(try !boolean()) }
  }

  fileprivate func isTruth(_ expected: Bool) throws(SQLError) -> Datum {
    .bool(isNull ? false : try boolean() == expected)
  }

  fileprivate func isDistinct(from other: Datum, as type: SQLType) -> Datum {
    if isNull || other.isNull { return .bool(isNull != other.isNull) }
    return .bool(Datum.compare(self, other, as: type) != 0)
  }
}

extension [Datum] {
  @inline(__always)
  func column(_ index: Int) throws(SQLError) -> Datum {
    guard index >= 0, index < count else { throw .noColumn(index, count) }
    return self[index]
  }
}

extension SQLError {
  static func noColumn(_ index: Int, _ count: Int) -> SQLError {
    SQLError(.internalError, "expression reads column \(index) of a row of \(count) columns")
  }
}

extension EvaluationContext {
  func parameter(_ index: Int) throws(SQLError) -> Datum {
    guard parameters.indices.contains(index) else {
      throw SQLError(.undefinedParameter, "there is no parameter $\(index &+ 1)")
    }
    if case .null = parameters[index], let error = failures[index] { throw error }
    return parameters[index]
  }
}

extension BuiltinFunction {
  /// Calls it with evaluated arguments.
  /// - Parameter types: few functions ask for them.
  package func call(_ arguments: [Datum], types: @autoclosure () -> [SQLType], _ context: EvaluationContext)
    throws(SQLError) -> Datum
  {
    guard let implementation else { throw .notImplemented("the function \(name)") }
    guard accepts(argumentCount: arguments.count) else {
      throw SQLError(.internalError, "function \(name) does not take \(arguments.count) arguments")
    }
    if isStrict && arguments.contains(where: \.isNull) { return .null }
    if cost == nil { try context.checkCancellation() }
    let bytes = demand.bytes(for: arguments)
    if bytes >= demand.longBytes { return try callLong(implementation, arguments, types(), claiming: bytes, context) }
    return try demand.run(claiming: bytes) { () throws(SQLError) in
      try compute(implementation, arguments, types, context)
    }
  }

  @inline(never)
  private func callLong(
    _ implementation: Implementation, _ arguments: [Datum], _ types: [SQLType], claiming bytes: Int,
    _ context: EvaluationContext
  ) throws(SQLError) -> Datum {
    try context.abandonable { [self] context throws(SQLError) in
      try demand.run(claiming: bytes) { () throws(SQLError) in
        try compute(implementation, arguments, { types }, context)
      }
    }
  }

  /// The same for two arguments, which need no list.
  @inline(__always)
  func call(_ body: (Datum, Datum) throws(SQLError) -> Datum, _ x: Datum, _ y: Datum, _ context: EvaluationContext)
    throws(SQLError) -> Datum
  {
    if isStrict && (x.isNull || y.isNull) { return .null }
    if cost == nil { try context.checkCancellation() }
    let bytes = demand.bytes(for: x, y)
    if bytes >= demand.longBytes { return try call([x, y], types: [], context) }
    return try demand.run(claiming: bytes) { () throws(SQLError) in try body(x, y) }
  }

  @inline(__always)
  private func compute(
    _ implementation: Implementation, _ arguments: [Datum], _ types: () -> [SQLType], _ context: EvaluationContext
  ) throws(SQLError) -> Datum {
    switch implementation {
    case .unary(let body): return try body(arguments[0])
    case .binary(let body): return try body(arguments[0], arguments[1])
    case .general(let body): return try body(arguments, context)
    case .typed(let body): return try body(arguments, types(), context)
    case .comparison(let operation, let comparator):
      return .bool(operation.holds(try comparator.compare(arguments[0], arguments[1], context)))
    case .matching(let matching):
      let matcher = try matching.matcher(try arguments[1].string())
      return .bool(try matcher.matches(try arguments[0].string(), context) != matching.isNegated)
    case .integer(let operation, let width):
      return width.datum(
        try operation.apply(try arguments[0].integer(), try arguments[1].integer(), width: width))
    case .distance(let body):
      return try arguments[0].byteArray().withUnsafeBufferPointer { a throws(SQLError) in
        try arguments[1].byteArray().withUnsafeBufferPointer { b throws(SQLError) in .float8(try body(a, b)) }
      }
    case .rows: throw SQLError(.internalError, "function \(name) yields rows, where one value is needed")
    }
  }

  /// `value operator ANY (array)`, or ALL.
  func quantified(
    _ value: Datum, _ type: SQLType, over array: Datum, isAll: Bool, _ context: EvaluationContext
  ) throws(SQLError) -> Datum {
    if array.isNull { return .null }
    let array = try array.array()
    var sawNull = false
    if case .comparison(let operation, let comparator) = implementation, !value.isNull {
      for element in array.elements {
        if element.isNull {
          sawNull = true
        } else if operation.holds(try comparator.compare(value, element, context)) != isAll {
          return .bool(!isAll)
        }
      }
    } else {
      let types = [type, SQLType(array.elementType)]
      for element in array.elements {
        let result = try call([value, element], types: types, context)
        if result.isNull { sawNull = true } else if try result.boolean() != isAll { return .bool(!isAll) }
      }
    }
    return sawNull ? .null : .bool(isAll)
  }

  func accepts(argumentCount count: Int) -> Bool {
    variadicType == .any
      ? count >= argumentTypes.count
      : count == argumentTypes.count || count == argumentTypes.count + 2 && takesSearchObject
  }

  /// The rows of a function that yields them.
  package func rows(_ arguments: [Datum], types: [SQLType], _ context: EvaluationContext) throws(SQLError)
    -> FunctionRows
  {
    guard accepts(argumentCount: arguments.count), case .rows(let body)? = implementation else {
      throw SQLError(.internalError, "function \(name) does not yield rows for \(arguments.count) arguments")
    }
    if isStrict && arguments.contains(where: \.isNull) { return .none }
    let bytes = demand.bytes(for: arguments)
    let make = { @Sendable (context: EvaluationContext) throws(SQLError) -> FunctionRows in
      var claim = try MemoryClaim(bytes)
      var rows = try body(arguments, types, context)
      claim.end()
      try rows.countMemory()
      return rows
    }
    return bytes >= demand.longBytes ? try context.abandonable(make) : try make(context)
  }
}
