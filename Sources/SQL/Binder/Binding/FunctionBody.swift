import Expressions
import Plan
import Schema
import Syntax
import Values

/// The query of a function that is written in SQL. Its arguments are columns that it can name by their numbers and by their names.
package struct FunctionBody {
  package let query: SelectSyntax

  init(query: SelectSyntax) { self.query = query }

  /// Of a function that is one query (`isRoutine`).
  package init(_ function: FunctionDescriptor) throws(SQLError) {
    let script: ParsedScript
    do throws(SQLError) { script = try SQLParser.parse(Self.namingParameters(function.body)) } catch {
      throw error.inside(function)
    }
    guard case .select(let query)? = script.statements.first?.syntax else {
      throw SQLError(.internalError, "a function is no query")
    }
    self.query = query
  }

  /// Whether it is more than a query, and the session has to run it statement by statement.
  package static func isRoutine(_ function: FunctionDescriptor) -> Bool {
    let traits = function.traits
    if traits.language != .sql || traits.isProcedure || !traits.settings.isEmpty { return true }
    // As part of a statement it has its path only while it is bound.
    if function.searchPath != nil, function.volatility != .immutable, readsSearchPath(function.body) { return true }
    // Only its rows tell which fields it returns.
    if function.result == .record, function.columns.isEmpty, function.declaredResult == nil { return true }
    guard let statements = try? SQLParser.parse(function.body).statements else { return false }
    guard statements.count == 1, case .select(let query) = statements[0].syntax else { return true }
    // The query of a function without a value runs to its end, for the effects of all rows. A set of no values has no rows.
    let readsRows =
      !query.from.isEmpty || query.setOperation != nil || !query.values.isEmpty
      || query.items.contains { callsSetFunction($0.value) }
    return query.changesData || function.result.kind == .void && (readsRows || function.returnsSet)
  }

  /// Whether a text may read or change the setting, or has values that name objects.
  private static func readsSearchPath(_ body: String) -> Bool {
    body.lowercased().split { !$0.isLetter && $0 != "_" }.contains { word in
      if word == "search_path" || (try? TypeCatalog.named(String(word)))?.kind.isObjectName == true { return true }
      return FunctionCatalog.hasFunction(named: String(word), in: .postgres18)
        && (["to_reg", "pg_get_", "has_", "format_type"].contains { word.hasPrefix($0) }
          || ["_is_visible", "_size"].contains { word.hasSuffix($0) })
    }
  }

  private static func callsSetFunction(_ syntax: ExpressionSyntax) -> Bool {
    guard case .call(let call) = syntax else { return syntax.children.contains(where: callsSetFunction) }
    return FunctionCatalog.hasSetFunction(named: call.name.last ?? "", in: .postgres18)
      || call.arguments.contains(where: callsSetFunction)
  }

  /// Binds a body apart from any call.
  /// - Returns: its statements as they were bound, and the types of what the last one yields.
  package static func bind(
    _ function: FunctionDescriptor, in context: BindingContext
  ) throws(SQLError) -> (statements: [StatementSyntax], columns: [SQLType]?) {
    guard isRoutine(function) else {
      let query = try FunctionBody(function).query
      var binder = StatementBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
      binder.outer = [[scope(of: function)]]
      let plan = try binder.bindSelect(query)
      return ([.select(query)], plan.columns.prefix(plan.visibleCount).map(\.type))
    }
    var context = context
    context.arguments = RoutineVariables(VariableNames(of: function), conflict: .useColumn)
    context.arguments?.declared = function.parameters.map(\.declared)
    let statements = try SQLParser.parse(function.body).statements
    var last: [SQLType]?
    for statement in statements {
      last = try StatementBinder.plan(statement, given: function.parameters.map(\.type), context: context)
        .columns?.map(\.type)
    }
    return (statements.map(\.syntax), last)
  }

  /// `$1` as `"$1"`: a column of that name.
  private static func namingParameters(_ text: String) -> String {
    let bytes = Array(text.utf8)
    let tokens = Lexer.tokens(of: bytes)
    return bytes.replacingTokens(tokens) { index in
      guard tokens[index].kind == .parameter else { return nil }
      return SQLText.identifier(String(decoding: bytes[tokens[index].start..<tokens[index].end], as: UTF8.self))
    }
  }

  /// The arguments as columns: first by their numbers, then by their names.
  package static func scope(of function: FunctionDescriptor) -> Scope {
    let numbered = function.parameters.enumerated().map { ScopeColumn(name: "$\($0 + 1)", type: $1.type) }
    let named = function.parameters.map { ScopeColumn(name: $0.name, type: $0.type, isHidden: $0.name.isEmpty) }
    var scope = Scope(name: function.name, columns: numbered + named)
    for place in scope.columns.indices {
      let parameter = function.parameters[place % numbered.count]
      if !parameter.type.holdsRows { scope.columns[place].domain = parameter.declared }
    }
    scope.argumentCount = numbered.count
    return scope
  }

  /// The one expression that it computes from its arguments alone; nil for any other query.
  package var expression: ExpressionSyntax? {
    guard query.items.count == 1, query.isItemsAlone, query.with == nil, query.values.isEmpty, !query.isDistinct else {
      return nil
    }
    return query.items[0].value
  }

  /// The same where `SELECT a WHERE b` counts, too.
  func expression(withCondition: Bool) -> ExpressionSyntax? {
    guard withCondition, let condition = query.filter else { return expression }
    var plain = query
    plain.filter = nil
    guard let value = FunctionBody(query: plain).expression, !value.isStar else { return nil }
    return .caseWhen(nil, [(condition, value, nil)], otherwise: nil, at: nil)
  }
}

extension SQLError {
  /// An error of a function's own text, where no position means anything to the caller.
  package func inside(_ function: FunctionDescriptor) -> SQLError {
    var error = self
    error.position = nil
    error.context = error.context ?? "SQL function \"\(function.name)\""
    return error
  }
}

extension Scopes {
  /// Whether a name is that of a row which the function gets whose body is being bound.
  func isArgument(_ name: String) -> Bool {
    guard let scope = (outer.last ?? list).first, scope.columns.first?.name == "$1" else { return false }
    return scope.columns.contains { $0.name == name && $0.type.hasShape }
  }
}
