import Executor
import Expressions
import Plan
import Planner
import Schema
import SessionState
import Values

extension SQLSession {
  /// PostgreSQL ends such a chain where its stack does.
  private static let routineDepthMax = 50

  /// Carries out the statements of a function, each as if the client had sent it.
  func run(_ plan: RoutinePlan, _ execution: Execution, sink: any ResultSink) async throws(SQLError) -> StatementResult
  {
    guard routineDepth < Self.routineDepthMax else {
      throw SQLError(.statementTooComplex, "functions call each other more than \(Self.routineDepthMax) deep")
    }
    // The transaction goes on behind each of them.
    let outer = place
    (routineDepth, place.isLast) = (routineDepth + 1, false)
    defer { (routineDepth, place) = (routineDepth - 1, outer) }
    // What they do belongs together.
    let data = try beginData()
    try await data.fixSnapshot()
    data.beginStatement()
    var call = execution.executor
    call.transaction = data
    let arguments = try await call.all(of: try await call.open(plan.arguments), "A call").first ?? []
    let (function, caller) = (plan.function, settings.function)
    settings.function = FunctionContext(
      role: plan.context.role ?? caller.role, searchPath: plan.context.searchPath ?? caller.searchPath)
    defer { settings.function = caller }
    func result(_ rows: [Row]) -> StatementResult {
      .rows(ListCursor(rows), columns: execution.plan.columns, .select, count: nil)
    }
    let nothing: [Row] = function.returnsSet ? [] : [plan.types.map { _ in .null }]
    if function.isStrict, arguments.contains(where: \.isNull) { return result(nothing) }

    var rows: [Row] = []
    var types: [SQLType] = []
    for (index, statement) in try FunctionBody.statements(of: function).enumerated() {
      do throws(SQLError) {
        let cached = CachedStatement(statement, text: function.body, given: function.parameters.map(\.type))
        (cached.arguments, cached.stored) = (RoutineArguments(of: function), function.dependencies)
        let started = try await start(try begin(cached, parameters: arguments), sink: sink)
        (rows, types) = ([], [])
        guard case .rows(let cursor, let columns, _, _) = started else { continue }
        types = columns?.map(\.type) ?? []
        if function.returnsSet {
          rows = try await call.all(of: cursor, "A function")
        } else {
          // The first row is the result, but all are computed.
          while let batch = try await cursor.next() { if rows.isEmpty { rows = Array(batch.prefix(1)) } }
        }
      } catch {
        var error = error.inside(function)
        if error.context == "SQL function \"\(function.name)\"" { error.context? += " statement \(index + 1)" }
        throw error
      }
    }
    if function.result.kind == .void || rows.isEmpty { return result(nothing) }
    var binder = ExpressionBinder(context: bindingContext(), parameters: ParameterTypes(count: 0, given: []))
    // The fields of a row value were known to the binder of its statement only.
    let columns = zip(types, rows[0]).enumerated().map { place, column -> Expression in
      if case .record(let row) = column.1 {
        return .column(
          place, binder.context.shapes.type(of: row.fields.map { .init(name: $0.name, type: SQLType($0.type.kind)) }))
      }
      return .column(place, SQLType(column.0.kind))
    }
    let value = try binder.result(of: binder.context.shaped(function), from: columns)
    let values = (plan.yieldsFields ? binder.fields(of: value)?.map(\.value) : nil) ?? [value]
    for index in rows.indices {
      let row = rows[index]
      rows[index] = []
      for value in values { rows[index].append(try value.evaluate(row: row, call.evaluation)) }
    }
    return result(rows)
  }
}
