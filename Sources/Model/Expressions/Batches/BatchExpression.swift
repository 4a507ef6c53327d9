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
    body = expression.isDeeper(than: Expression.depthMax) ? Self.rowByRow(expression) : Self.compile(expression)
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
      guard error == .valuesTooLarge, batch.count > 1 else { throw error }
      let (front, back) = batch.halves
      return try truths(front, context) + truths(back, context).map { $0 + Int32(front.count) }
    }
  }

  private static func truths(of column: Column) throws(SQLError) -> [Int32] {
    guard case .integers(let values, let nulls) = column else { throw Datum.mismatch("boolean") }
    var rows: [Int32] = []
    rows.reserveCapacity(values.count)
    if nulls.isEmpty {
      for row in values.indices where values[row] != 0 { rows.append(Int32(row)) }
    } else {
      for row in values.indices where values[row] != 0 && !nulls[row] { rows.append(Int32(row)) }
    }
    return rows
  }

  // MARK: - Compiling

  private static func compile(_ expression: Expression) -> Body {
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
        return .integers((0..<batch.count).map { nulls[$0] ? 1 : 0 }, Nulls())
      }
    case .not(let operand) where operand.type.kind == .boolean:
      let operand = compile(operand)
      return { (batch, context) throws(SQLError) -> Column in
        guard case .integers(let values, let nulls) = try operand(batch, context) else {
          throw Datum.mismatch("boolean")
        }
        return .integers(values.map { 1 - $0 }, nulls)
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
        return .integers(values.indices.map { values[$0] == wanted && !nulls[$0] ? 1 : 0 }, Nulls())
      }
    case .inList(let operand, let elements):
      let constants = elements.compactMap { if case .constant(let datum, _) = $0 { datum } else { nil } }
      guard !elements.isEmpty, constants.count == elements.count else { break }
      let (body, isMember) = (compile(operand), ConstantLoops.membership(of: operand.type.kind, in: constants))
      return { (batch, context) throws(SQLError) -> Column in isMember(try body(batch, context)) }
    case .when(let clauses, let otherwise, let type):
      return choice(clauses, otherwise, type.kind, expression.columnsUsed)
    case .cast(let operand, let type, _) where Cast(from: operand.type, to: type, isExplicit: true).keepsColumn:
      return compile(operand)
    case .call(let id, let arguments, _) where arguments.count == 2:
      guard let function = FunctionCatalog.function(id) else { break }
      if case .constant(let constant, let type) = arguments[1],
        let loop = ConstantLoops.loop(for: function, constant, of: type.kind)
      {
        let (operand, byRows) = (compile(arguments[0]), rowByRow(expression))
        return { (batch, context) throws(SQLError) -> Column in
          if let column = try loop(try operand(batch, context)) { return column }
          return try byRows(batch, context)
        }
      }
      guard let loop = BatchLoops.loop(for: function) else { break }
      let (left, right, byRows) = (compile(arguments[0]), compile(arguments[1]), rowByRow(expression))
      return { (batch, context) throws(SQLError) -> Column in
        // Operands that are not held as the loop wants them, as very large numerics, go the long way.
        if let column = try loop(try left(batch, context), try right(batch, context)) { return column }
        return try byRows(batch, context)
      }
    default: break
    }
    return rowByRow(expression)
  }

  /// Kleene's AND (decided by false) or OR (decided by true).
  private static func kleene(_ operands: [Body], decisive: Int64) -> Body {
    { (batch, context) throws(SQLError) -> Column in
      var decided = [Bool](repeating: false, count: batch.count)
      var unknown = [Bool](repeating: false, count: batch.count)
      for operand in operands {
        guard case .integers(let values, let nulls) = try operand(batch, context) else {
          throw Datum.mismatch("boolean")
        }
        for row in 0..<batch.count {
          if !nulls.isEmpty, nulls[row] {
            unknown[row] = true
          } else if values[row] == decisive {
            decided[row] = true
          }
        }
      }
      var nulls = Nulls()
      let values = (0..<batch.count).map { row -> Int64 in
        if decided[row] { return decisive }
        if unknown[row] { nulls.insert(row) }
        return 1 - decisive
      }
      return .integers(values, nulls)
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
      var places = Array(0..<Int32(batch.count))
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
        note(try clause.result(rest.taking(holding), context), of: holding.map { places[Int($0)] })
        var others: [Int32] = []
        var next = 0
        for row in 0..<Int32(rest.count) {
          if next < holding.count, holding[next] == row { next += 1 } else { others.append(row) }
        }
        rest = rest.taking(others)
        places = others.map { places[Int($0)] }
      }
      if let otherwise, rest.count > 0 { note(try otherwise(rest, context), of: places) }
      if results.isEmpty { return .repeating(.null, as: type, count: batch.count) }
      return Column.concatenating(results, as: type).taking(chosen)
    }
  }

  private static func rowByRow(_ expression: Expression) -> Body {
    let compiled = CompiledExpression(expression)
    let places = expression.columnsUsed.sorted()
    let width = (places.last ?? -1) + 1
    var types = [TypeKind](repeating: .unknown, count: width)
    expression.collectColumnTypes(into: &types)
    let (kinds, result) = (types, expression.type.kind)
    return { (batch, context) throws(SQLError) -> Column in
      var row = Row(repeating: .null, count: width)
      var builder = ColumnBuilder(result)
      var bytes = 0
      for index in 0..<batch.count {
        for place in places where place < batch.columns.count {
          row[place] = batch.columns[place]?.datum(index, as: kinds[place]) ?? .null
        }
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
  /// Whether no row can make it throw: then it may be computed for rows that do not need it.
  var cannotFail: Bool {
    switch self {
    case .constant, .column, .parameter: return true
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

  /// Notes the type of each column that it reads, at the column's place.
  func collectColumnTypes(into types: inout [TypeKind]) {
    if case .column(let place, let type) = self { types[place] = type.kind }
    for operand in operands { operand.collectColumnTypes(into: &types) }
  }
}
