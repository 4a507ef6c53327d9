import Coding
import Values

/// A query that reads no table, such as `SELECT array_agg(lower(x)) FROM unnest($1) x`, in a form that an expression can hold.
/// So an index or a generated column can call a function with such a body.
///
/// It begins with one row without columns, and each stage makes its rows of those before. They all lie in memory.
package struct ValueQuery: Sendable {
  package enum Result: UInt8, Sendable {
    /// The first column of the only row; NULL without a row.
    case scalar = 1
    /// The first column of all rows.
    case array = 2
    case exists = 3
  }

  /// Some columns of the rows that a function yields. One that yields a value has one row.
  package struct Expansion: Sendable {
    package var call: Expression
    package var columns: Range<Int>
    package init(_ call: Expression, columns: Range<Int>) { (self.call, self.columns) = (call, columns) }
  }

  package struct Stage: Sendable {
    /// They advance side by side, and put their columns behind each row.
    package var expansions: [Expansion]
    package var hasOrdinality: Bool
    package var pipeline: RowPipeline

    package init(_ pipeline: RowPipeline, after expansions: [Expansion] = [], hasOrdinality: Bool = false) {
      (self.pipeline, self.expansions, self.hasOrdinality) = (pipeline, expansions, hasOrdinality)
    }
  }

  private var stages: [Stage]
  private var result: Result
  private var type: SQLType

  private static let bytesMax = 64 << 20

  /// - Parameter inputs: the values of the parameters that the stages read.
  /// - Parameter isStable: whether the stages depend on settings.
  package static func expression(
    _ stages: [Stage], yielding result: Result, _ type: SQLType, inputs: [Expression], isStable: Bool
  ) -> Expression {
    var coded = ByteWriter()
    coded.write(result.rawValue)
    coded.write(type)
    coded.writeArray(stages) { writer, stage in
      writer.writeArray(stage.expansions) { writer, expansion in
        writer.write(expansion.call)
        writer.writeCount(expansion.columns.lowerBound)
        writer.writeCount(expansion.columns.count)
      }
      writer.write(stage.hasOrdinality)
      writer.write(stage.pipeline)
    }
    return .call(isStable ? .stableValueQuery : .valueQuery, [.constant(.bytes(coded.bytes), .bytea)] + inputs, type)
  }

  private init(_ bytes: [UInt8]) throws(CodingError) {
    var reader = ByteReader(bytes)
    guard let result = Result(rawValue: try reader.readByte()) else { throw .malformed(what: "result of a query") }
    self.result = result
    type = try reader.readType()
    stages = try reader.readArray { reader throws(CodingError) in
      let expansions = try reader.readArray { reader throws(CodingError) in
        let (call, first, count) = (try reader.readExpression(), try reader.readVarint(), try reader.readVarint())
        guard first < 1 << 12, count < 1 << 12 else { throw CodingError.malformed(what: "columns of a function") }
        return Expansion(call, columns: Int(first)..<Int(first + count))
      }
      let hasOrdinality = try reader.readBool()
      return Stage(try reader.readRowPipeline(), after: expansions, hasOrdinality: hasOrdinality)
    }
  }

  /// - Parameter arguments: the coded query, then its inputs.
  package static func value(_ arguments: [Datum], _ caller: EvaluationContext) throws(SQLError) -> Datum {
    guard case .bytes(let coded)? = arguments.first, let query = try? ValueQuery(coded) else {
      throw SQLError(.internalError, "the query of a function cannot be read")
    }
    let context = caller.with(parameters: Array(arguments.dropFirst()))
    var rows: [Row] = [[]]
    for stage in query.stages { rows = try run(stage, over: rows, context) }
    switch query.result {
    case .exists: return .bool(!rows.isEmpty)
    case .scalar:
      guard rows.count <= 1 else {
        throw SQLError(.cardinalityViolation, "more than one row returned by a subquery used as an expression")
      }
      return rows.first?.first ?? .null
    case .array:
      let values = rows.map { $0.first ?? .null }
      return .array(ArrayValue(values, of: query.type.kind.element ?? .text))
    }
  }

  private static func run(_ stage: Stage, over input: [Row], _ context: EvaluationContext) throws(SQLError) -> [Row] {
    var runner = try PipelineRunner(stage.pipeline, context, memoryMax: bytesMax)
    for row in input where runner.wantsMore {
      if stage.expansions.isEmpty {
        _ = try runner.push(row)
      } else {
        try expand(row, by: stage, into: &runner, context)
      }
    }
    guard case .groups(let keys, let aggregates) = stage.pipeline.output else { return runner.finish() }
    var merger = try GroupMerger(by: keys, aggregates: aggregates)
    for group in runner.finish() { try merger.merge(group) }
    return try merger.finish()
  }

  private static func expand(
    _ row: Row, by stage: Stage, into runner: inout PipelineRunner, _ context: EvaluationContext
  ) throws(SQLError) {
    var sets = try stage.expansions.map { expansion throws(SQLError) in try rows(of: expansion.call, row, context) }
    var number: Int64 = 0
    while runner.wantsMore {
      var (wide, isOver) = (row, true)
      for (place, expansion) in stage.expansions.enumerated() {
        let part = sets[place].next()
        if part != nil { isOver = false }
        wide += expansion.columns.map { part?.dropFirst($0).first ?? .null }
      }
      if isOver { return }
      number += 1
      _ = try runner.push(stage.hasOrdinality ? wide + [.int8(number)] : wide)
      try context.checkCancellation()
      guard number <= 1_000_000, runner.memoryEstimate <= bytesMax else {
        throw SQLError(
          .programLimitExceeded, "the query of a function in an index or a generated column is too large",
          detail: "It may take 1,000,000 rows from a function, and keep 64 MiB.")
      }
    }
  }

  private static func rows(of call: Expression, _ row: Row, _ context: EvaluationContext) throws(SQLError)
    -> FunctionRows
  {
    guard case .call(let id, let operands, _) = call, let function = FunctionCatalog.function(id), function.returnsSet
    else { return FunctionRows(column: [try call.evaluate(row: row, context)]) }
    let values = try operands.map { operand throws(SQLError) in try operand.evaluate(row: row, context) }
    return try function.rows(values, types: operands.map(\.type), context)
  }
}

extension FunctionID {
  /// A coded `ValueQuery`, then its inputs.
  package static let valueQuery = FunctionID(9191)
  /// The same for one that depends on settings.
  package static let stableValueQuery = FunctionID(9192)
}

extension BuiltinFunction {
  static let ofValueQueries: [FunctionSignature] = [FunctionID.valueQuery, .stableValueQuery].map { id in
    FunctionSignature(
      id: id, name: "query of values", kind: .function, argumentTypes: [.bytea], variadicType: .any,
      returnType: .anyElement, isStrict: false, volatility: id == .valueQuery ? .immutable : .stable)
  }
}
