import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Functions in FROM.
extension StatementBinder {
  mutating func bindFunctions(
    _ written: [ExpressionSyntax], _ hasOrdinality: Bool, alias: String?, columnAliases: [String]
  ) throws(SQLError) -> (RowSource, Scope) {
    let around = subqueries
    subqueries = []
    defer { subqueries = around }
    var binder = rowFreeBinder(clause: "FROM")
    let functions = written.flatMap(\.sideBySide)
    let relation = alias ?? functions[0].columnName ?? "function"
    var (sources, columns): ([FunctionSource], [ResultColumn]) = ([], [])
    var query: SelectPlan?
    for syntax in functions {
      let name = syntax.columnName ?? "function"
      var (column, outputs) = (functions.count == 1 ? relation : name, [ResultColumn]())
      let value: Expression
      if case .call(let call) = syntax, var own = try binder.callWithBody(call) {
        try own.requireColumns()
        // Stored SQL calls the function by its id.
        if functions.count > 1 { column = own.function.name }
        if own.function.columns.count == 1 { column = own.function.columns[0].name }
        own.column = column
        if functions.count == 1, own.function.returnsSet, !own.isRoutine, binder.mayInlineQuery(of: own) {
          query = try binder.rows(of: own, named: column, hasOrdinality: hasOrdinality)
          break
        }
        value = try binder.value(of: own)
      } else if case .call(let call) = syntax, !call.columnDefinitions.isEmpty {
        throw .unsupported("a column definition list for this function", at: call.location)
      } else if case .call(let call) = syntax,
        FunctionCatalog.hasSetFunction(named: name, in: context.dialect)
          && (call.isBuiltIn || call.name[0] == "information_schema" || context.isOfExtension(call))
          || context.yieldsRowsOfExtension(call)
      {
        let (resolved, expression) = try binder.resolvedCall(name, call)
        value = expression
        outputs = (resolved.function.flatMap { FunctionCatalog.function($0)?.outputs } ?? []).map {
          ResultColumn(name: $0.name, type: SQLType(binder.actual($0.type, in: value)))
        }
      } else {
        value = try binder.bind(syntax)
      }
      if outputs.isEmpty { outputs = [ResultColumn(name: column, type: value.type)] }
      sources.append(FunctionSource(call: value, types: outputs.map(\.type), name: name))
      columns += outputs
    }
    absorb(binder)
    if hasOrdinality { columns.append(ResultColumn(name: "ordinality", type: .int8)) }
    var plan = query ?? SelectPlan(allOf: .functions(sources, hasOrdinality: hasOrdinality), columns)
    if query == nil { plan.subqueries = subqueries ?? [] }
    let isPlain = query == nil && plan.subqueries.isEmpty && !columns.contains(where: \.type.hasShape)
    let isScalar = plan.columns.count == 1 && !plan.columns[0].type.hasShape
    let domains = plan.columns.flatMap { column in
      context.shapes.fields(of: column.type)?.indices.map { context.shapes.domain(ofField: $0, in: column.type) } ?? [
        nil
      ]
    }
    let results = plan.shape.projection.map(\.type)
    // A row value becomes a column for each field.
    plan.setOutput(zip(plan.columns, plan.shape.projection).flatMap { binder.fields(of: $1) ?? [($0.name, $1)] })
    var scope = try context.entry(
      try Self.scope(named: relation, [], over: plan), ofFunctionsYielding: results, columnAliases,
      at: functions.count == 1 ? functions[0].location : nil)
    scope.isScalar = isScalar
    for (place, domain) in zip(scope.columns.indices, domains) { scope.columns[place].domain = domain }
    if functions.count == 1, scope.columns.count == (hasOrdinality ? 2 : 1), !columns.contains(where: \.type.hasShape),
      scope.columns[0].domain == nil
    {
      scope.columns[0].domain = binder.domain(of: functions[0])
    }
    return (isPlain ? plan.source : .subquery(plan), scope)
  }
}

extension ExpressionBinder {
  /// Of a user's function, or of a built-in one that is made of others.
  fileprivate mutating func callWithBody(_ call: FunctionCallSyntax) throws(SQLError) -> OwnCall? {
    if let own = try resolvedOwnFunction(call) { return own }
    return call.isBuiltIn ? try composedCall(call) : nil
  }

  /// The set that a user's function returns: its body, joined laterally to one row with the arguments.
  fileprivate mutating func rows(of call: OwnCall, named name: String, hasOrdinality: Bool) throws(SQLError)
    -> SelectPlan
  {
    var given = SelectPlan(allOf: .nothing, [])
    given.setOutput(call.arguments.enumerated().map { ("$\($0 + 1)", $1) })
    given.subqueries = subqueries ?? []
    var inner = context.isForDefinition ? call.withoutBody : call
    inner.arguments = call.arguments.enumerated().map { .column($0, $1.type) }
    let (body, lateral) = try query(of: inner)
    var scope = try StatementBinder.scope(named: call.function.name, [], over: body)
    scope.offset = call.arguments.count
    let left = JoinLeaf(.subquery(given), try StatementBinder.scope(named: "arguments", [], over: given))
    let right = JoinLeaf(.subquery(body), scope, lateral: lateral)
    let join = JoinNode(kind: .inner, left: .leaf(left), right: .leaf(right), conditions: [])
    var plan = SelectPlan(allOf: call.arguments.isEmpty ? .subquery(body) : .joined(.join(join)), [])
    plan.filter = inner.premise
    let value = try result(of: call.function, from: scope.columns.indices.map(scope.value))
    var output = [(name, try context.element(value, of: call))]
    if hasOrdinality {
      plan.windows = [
        WindowCall(
          function: .rowNumber, arguments: [], partition: [], order: [], countsRows: false, start: .unbounded,
          end: .currentRow, type: .int8)
      ]
      output.append(("ordinality", .placeholder(.window(0), .int8)))
    }
    plan.setOutput(output)
    return plan
  }
}

extension SelectPlan {
  /// Gives a query without an order other columns.
  mutating func setOutput(_ output: [(name: String, value: Expression)]) {
    shape.projection = output.map(\.value)
    columns = output.map { ResultColumn(name: $0.name, type: $0.value.type) }
    visibleCount = output.count
  }
}

extension ExpressionSyntax {
  /// `unnest` of several arrays is that of each.
  fileprivate var sideBySide: [ExpressionSyntax] {
    guard case .call(let call) = self, call.name.last == "unnest", call.isBuiltIn, call.arguments.count > 1 else {
      return [self]
    }
    return call.arguments.map { argument in
      var part = call
      part.name = ["pg_catalog", "unnest"]
      part.arguments = [argument]
      return .call(part)
    }
  }
}
