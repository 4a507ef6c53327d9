import Batches
import Values

/// An expression made ready to run over batches: a loop over columns for each of the common operations, and
/// `CompiledExpression`, row by row, for everything else. Results and errors are those of `Expression.evaluate`.
///
/// A loop computes its operands for all rows of the batch. So what guards an operand that may fail (AND, OR, COALESCE) is left
/// to the evaluation by rows, unless none of its operands can fail.
package struct BatchExpression: Sendable {
  typealias Body = @Sendable (Batch, EvaluationContext) throws(SQLError) -> Column

  package let type: SQLType
  private let body: Body
  /// What is computed value by value for the rows of one batch. Batches are small, but functions make large values of small ones.
  private static let columnBytesMax = 64 << 20

  package init(_ expression: Expression) {
    type = expression.type
    body = expression.isDeeper(than: Expression.depthMax) ? Self.eachRow(expression) : Self.compile(expression)
  }

  /// Its value for each row of the batch.
  package func evaluate(_ batch: Batch, _ context: EvaluationContext) throws(SQLError) -> Column {
    try body(batch, context)
  }

  /// The rows for which it is true: neither false nor NULL.
  package func truths(_ batch: Batch, _ context: EvaluationContext) throws(SQLError) -> [Int32] {
    do throws(SQLError) {
      return try Self.truths(of: try body(batch, context))
    } catch {
      guard error.cause == .valuesTooLarge, batch.count > 1 else { throw error }
      let (front, back) = batch.halves
      return try truths(front, context) + truths(back, context).map { $0 + Int32(front.count) }
    }
  }

  private static func truths(of column: Column) throws(SQLError) -> [Int32] {
    guard case .integers(let values, let nulls) = column else { throw Datum.mismatch("boolean") }
    let rows = values.places { $0 != 0 }
    return nulls.isEmpty ? rows : rows.taking(rows.places { !nulls[Int($0)] })
  }

  // MARK: - Compiling

  private static func compile(_ expression: Expression) -> Body {
    // A column of it would have a copy for each row.
    var hasLongConstant: Bool { expression.operands.contains { $0.isConstant && $0.mayYieldLongValues } }
    switch expression {
    case .column(let place, let type):
      return { (batch, _) throws(SQLError) -> Column in
        guard place < batch.columns.count, let column = batch.columns[place] else {
          throw SQLError(.internalError, "a stage of the query lacks column \(place) of type \(type.kind)")
        }
        return column
      }
    case .constant(let datum, let type):
      return { (batch, _) in .repeating(datum, as: type.kind, count: batch.count) }
    case .isNull(let operand):
      let operand = compile(operand)
      return { (batch, context) throws(SQLError) -> Column in
        let nulls = try operand(batch, context).nulls
        return .integers([Int64](count: batch.count) { nulls[$0] ? 1 : 0 }, Nulls())
      }
    case .not(let operand) where operand.type.kind == .boolean:
      let operand = compile(operand)
      return { (batch, context) throws(SQLError) -> Column in
        guard case .integers(let values, let nulls) = try operand(batch, context) else {
          throw Datum.mismatch("boolean")
        }
        return .integers(values.mapped { $0 ^ 1 }, nulls)
      }
    case .and(let operands) where operands.dropFirst().allSatisfy(\.cannotFail):
      return kleene(operands.map(compile), decisive: 0)
    case .or(let operands) where operands.dropFirst().allSatisfy(\.cannotFail):
      return kleene(operands.map(compile), decisive: 1)
    case .isBool(let operand, let expected):
      let (operand, wanted): (Body, Int64) = (compile(operand), expected ? 1 : 0)
      return { (batch, context) throws(SQLError) -> Column in
        guard case .integers(let values, let nulls) = try operand(batch, context) else {
          throw Datum.mismatch("boolean")
        }
        return .integers([Int64](count: values.count) { values[$0] == wanted && !nulls[$0] ? 1 : 0 }, Nulls())
      }
    case .inList(let operand, let elements):
      let constants = elements.compactMap { if case .constant(let datum, _) = $0 { datum } else { nil } }
      guard !elements.isEmpty, constants.count == elements.count else { break }
      let (body, isMember) = (compile(operand), ConstantLoops.membership(of: operand.type.kind, in: constants))
      return { (batch, context) throws(SQLError) -> Column in isMember(try body(batch, context)) }
    case .when(let clauses, let otherwise, let type) where !hasLongConstant:
      return choice(clauses, otherwise, type.kind, expression.columnsUsed)
    case .cast(let operand, let type, _) where Cast(from: operand.type, to: type, isExplicit: true).keepsColumn:
      return compile(operand)
    case .cast(let operand, let type, _):
      if let loop = BatchLoops.cast(from: operand.type.kind, to: type) {
        return looping(loop, over: operand, expression)
      }
    case .call(let id, let arguments, _) where arguments.count == 2:
      guard let function = FunctionCatalog.function(id) else { break }
      if let range = ValueRange(expression), range.isExact {
        return looping({ range.test($0) }, over: range.operand, expression)
      }
      // Only a column of the cache lies as that loop wants it.
      if case .distance = function.implementation, !arguments[0].operands.isEmpty { break }
      if case .constant(let constant, _) = arguments[1], let loop = ConstantLoops.loop(for: function, constant) {
        return looping(loop, over: arguments[0], expression)
      }
      guard !hasLongConstant, let loop = BatchLoops.loop(for: function) else { break }
      let (left, right, byRows) = (compile(arguments[0]), compile(arguments[1]), rowByRow(expression))
      return { (batch, context) throws(SQLError) -> Column in
        if let column = loop(try left(batch, context), try right(batch, context)) { return column }
        return try byRows(batch, context)
      }
    default: break
    }
    return rowByRow(expression)
  }

  /// A loop over one operand. Values that are not held as it wants them, as very large numerics, go the long way.
  private static func looping(_ loop: @escaping ConstantLoops.Loop, over operand: Expression, _ whole: Expression)
    -> Body
  {
    let (operand, byRows) = (compile(operand), rowByRow(whole))
    return { (batch, context) throws(SQLError) -> Column in
      if let column = try loop(try operand(batch, context)) { return column }
      return try byRows(batch, context)
    }
  }

  /// Kleene's AND (decided by false) or OR (decided by true).
  private static func kleene(_ operands: [Body], decisive: Int64) -> Body {
    { (batch, context) throws(SQLError) -> Column in
      var decided = [Int64](repeating: 0, count: batch.count)
      var unknown = Nulls()
      for operand in operands {
        guard case .integers(var values, let nulls) = try operand(batch, context) else {
          throw Datum.mismatch("boolean")
        }
        if !nulls.isEmpty {
          unknown = unknown.union(nulls)
          for row in values.indices where nulls[row] { values[row] = 1 - decisive }
        }
        decided = decided.combined(with: values) { $0 | ($1 ^ decisive ^ 1) }
      }
      var nulls = Nulls()
      if !unknown.isEmpty { for row in decided.indices where unknown[row] && decided[row] == 0 { nulls.insert(row) } }
      return .integers(decided.mapped { $0 ^ decisive ^ 1 }, nulls)
    }
  }

  /// CASE: each condition is tested on the rows that those before it left, each result computed for the rows that it is for.
  private static func choice(
    _ clauses: [WhenClause], _ otherwise: Expression?, _ type: TypeKind, _ used: Set<Int>
  ) -> Body {
    let clauses = clauses.map { (condition: compile($0.condition), result: compile($0.result)) }
    let otherwise = otherwise.map(compile)
    return { (batch, context) throws(SQLError) -> Column in
      // Rows without a result yet, and where they are in the batch.
      var rest = Batch(
        count: batch.count, columns: batch.columns.enumerated().map { used.contains($0.offset) ? $0.element : nil })
      var places = [Int32](rows: 0..<batch.count)
      var results: [Column] = []
      var resultCount: Int32 = 0
      /// For each row of the batch where its result is; -1 for NULL.
      var chosen = [Int32](repeating: -1, count: batch.count)
      func note(_ result: Column, of rows: [Int32]) {
        for row in rows {
          chosen[Int(row)] = resultCount
          resultCount += 1
        }
        results.append(result)
      }
      for clause in clauses where rest.count > 0 {
        let holding = try truths(of: try clause.condition(rest, context))
        if holding.isEmpty { continue }
        note(try clause.result(rest.taking(holding), context), of: places.taking(holding))
        var others: [Int32] = []
        var next = 0
        for row in 0..<Int32(rest.count) {
          if next < holding.count, holding[next] == row { next += 1 } else { others.append(row) }
        }
        rest = rest.taking(others)
        places = places.taking(others)
      }
      if let otherwise, rest.count > 0 { note(try otherwise(rest, context), of: places) }
      if results.isEmpty { return .repeating(.null, as: type, count: batch.count) }
      return Column.concatenating(results, as: type).taking(chosen)
    }
  }

  /// What reads one column is computed once for each of its different values, as for the dates or the names in a large table.
  private static func rowByRow(_ expression: Expression) -> Body {
    let (body, places) = (eachRow(expression), expression.columnsUsed)
    guard places.count == 1, let place = places.first, !expression.isVolatile else { return body }
    return { (batch, context) throws(SQLError) -> Column in
      guard place < batch.columns.count, let (values, rows) = batch.columns[place]?.different else {
        return try body(batch, context)
      }
      var columns = [Column?](repeating: nil, count: place + 1)
      columns[place] = values
      let results = try body(Batch(count: values.count, columns: columns), context)
      guard results.sizeEstimate / values.count * batch.count <= columnBytesMax else { throw .valuesTooLarge }
      return results.taking(rows)
    }
  }

  private static func eachRow(_ expression: Expression) -> Body {
    let compiled = CompiledExpression(
      expression.isDeeper(than: Expression.depthMax) ? expression : expression.withOwnConstants)
    let places = expression.columnsUsed.sorted()
    let width = (places.last ?? -1) + 1
    var types = [TypeKind](repeating: .unknown, count: width)
    expression.collectColumnTypes(into: &types)
    let (kinds, result) = (types, expression.type.kind)
    return { (batch, context) throws(SQLError) -> Column in
      var row = Row(nulls: width)
      var builder = ColumnBuilder(result)
      var bytes = 0
      var (held, others): ([(place: Int, values: [Datum])], [(place: Int, column: Column)]) = ([], [])
      for place in places where place < batch.columns.count {
        switch batch.columns[place] {
        case .values(let values): held.append((place, values))
        case let column?: others.append((place, column))
        case nil: break
        }
      }
      try context.checkCancellation()
      for index in 0..<batch.count {
        for number in held.indices { row[held[number].place] = held[number].values[index] }
        for (place, column) in others { row[place] = column.datum(index, as: kinds[place]) }
        let value = try compiled.evaluate(row, context)
        bytes += value.heapSizeEstimate
        guard bytes <= columnBytesMax || batch.count == 1 else { throw .valuesTooLarge }
        builder.append(value)
      }
      return builder.finish()
    }
  }
}

extension Expression {
  /// With copies of its small constants. Threads that share a value wait for each other whenever they count a reference to it.
  fileprivate var withOwnConstants: Expression {
    guard case .constant(let value, let type) = self else { return mapOperands(\.withOwnConstants) }
    return (1...4_096).contains(value.heapSizeEstimate) ? .constant(value.copied, type) : self
  }

  /// Whether no row can make it throw: then it may be computed for rows that do not need it.
  package var cannotFail: Bool {
    switch self {
    case .constant, .column, .placeholder, .parameter: return true
    case .call(.inIntegerSet, let arguments, _): return arguments.allSatisfy(\.cannotFail)
    case .cast(let operand, let type, _):
      return Cast(from: operand.type, to: type, isExplicit: true).keepsColumn && operand.cannotFail
    case .call(let id, let arguments, _):
      guard let function = FunctionCatalog.function(id), case .comparison(_, let comparator) = function.implementation
      else { return false }
      if case .zoned = comparator { return false }
      return arguments.allSatisfy(\.cannotFail)
    case .and(let operands), .or(let operands): return operands.allSatisfy(\.cannotFail)
    case .not(let operand), .isNull(let operand), .isBool(let operand, _): return operand.cannotFail
    case .inList(let operand, let elements): return operand.cannotFail && elements.allSatisfy(\.cannotFail)
    default: return false
    }
  }

  /// Whether a column of its values may be far larger than the columns that it reads.
  package var mayYieldLongValues: Bool {
    switch self {
    case .column: false
    case .constant(let value, _): value.heapSizeEstimate > Texts.codedByteCountMax
    default: !type.kind.hasFixedSize && type.kind != .numeric
    }
  }

  /// Notes the type of each column that it reads, at the column's place.
  func collectColumnTypes(into types: inout [TypeKind]) {
    if case .column(let place, let type) = self { types[place] = type.kind }
    for operand in operands { operand.collectColumnTypes(into: &types) }
  }
}

extension Datum {
  fileprivate var copied: Datum {
    switch self {
    case .text(let text): .text(String(decoding: Array(text.utf8), as: UTF8.self))
    case .bytes(let bytes): .bytes(bytes.mapped { $0 })
    case .jsonb(let document): .jsonb(JSONB(document.root))
    case .array(let array):
      .array(ArrayValue(array.elements.map(\.copied), of: array.elementType, dimensions: array.dimensions))
    default: self
    }
  }
}
