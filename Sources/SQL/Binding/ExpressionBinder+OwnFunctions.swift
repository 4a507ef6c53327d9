import Expressions
import Schema
import Values

/// Calls of functions that users wrote in SQL. What such a function computes is put in the place of its call: as an expression over
/// the arguments where it is one, else as a subquery.
extension ExpressionBinder {
  /// - Returns: nil where no function of a user has this name.
  mutating func ownFunction(_ given: FunctionCallSyntax) throws(SQLError) -> Expression? {
    guard let (found, arguments) = try resolvedOwnFunction(given), let function = found.function else { return nil }
    guard !FunctionBody.isRoutine(function) else {
      throw .unsupported(
        "a function that changes data or has several statements, as a part of a query",
        hint: "Call it alone: SELECT \(function.name)(…).", at: given.location)
    }
    guard function.columns.count <= 1, !function.returnsSet || function.result.kind.array != nil else {
      throw .unsupported(
        "a function of a user that yields rows, outside of FROM", hint: "Write SELECT … FROM \(function.name)(…).",
        at: given.location)
    }
    let body = try FunctionBody(function)
    var value: Expression
    do throws(SQLError) {
      if !function.returnsSet, let inlined = try inline(body, of: function, arguments) {
        value = inlined
      } else {
        value = try subquery(body, of: function, arguments, at: given.location)
      }
    } catch { throw error.inside(function) }
    if function.isStrict, !arguments.isEmpty {
      let hasNull = arguments.map { Expression.isNull($0) }
      value = .when(
        [WhenClause(condition: hasNull.count == 1 ? hasNull[0] : .or(hasNull), result: .constant(.null, value.type))],
        otherwise: value, value.type)
    }
    guard function.returnsSet else { return value }
    // The subquery gathers the set in an array.
    let unnest = try FunctionCatalog.resolveFunction("unnest", [value.type], hasArrayOfRest: false)
    return try setValue(try call(unnest, [value], syntax: []), unnest, column: nil, given)
  }

  /// The function that a call means, and its arguments with those that the call leaves out; nil where no function of a user has
  /// the name.
  mutating func resolvedOwnFunction(
    _ given: FunctionCallSyntax
  ) throws(SQLError) -> (TableDescriptor, [Expression])? {
    guard !context.ownFunctions(named: given.name).isEmpty else { return nil }
    var call = given
    try call.putInOrder(for: context)
    var arguments = try unsettled(call.arguments)
    let found: TableDescriptor?
    do throws(SQLError) {
      found = try context.ownFunction(named: call.name, arguments.map(\.type.kind))
    } catch { throw error.at(call.location) }
    guard let found, let function = found.function else { throw try undefinedFunction(call) }
    context.names?.note(relation: found.id, at: call.location)
    for (place, parameter) in function.parameters.enumerated() {
      if place < arguments.count {
        let location = place < call.arguments.count ? call.arguments[place].location : nil
        arguments[place] = try coerce(arguments[place], to: parameter.type, .implicit, at: location)
      } else {
        arguments.append(try context.value(sql: parameter.defaultValue ?? "NULL", of: parameter.type))
      }
    }
    return (found, arguments)
  }

  /// The body's expression over the arguments; nil where it reads rows, or would compute a volatile argument twice.
  private mutating func inline(
    _ body: FunctionBody, of function: FunctionDescriptor, _ arguments: [Expression]
  ) throws(SQLError) -> Expression? {
    guard let syntax = body.expression else { return nil }
    var isolated = context
    isolated.names = nil
    var binder = ExpressionBinder(
      context: isolated, scopes: Scopes([FunctionBody.scope(of: function)]), parameters: parameters)
    (binder.subqueries, binder.rowsAreMany) = ([], rowsAreMany)
    let bound = try binder.bindUnsettled(syntax)
    guard binder.subqueries?.isEmpty ?? true else { return nil }
    let value = try binder.coerce(bound, to: function.result, .assignment, at: nil)
    let counts = value.columnCounts
    for (place, argument) in arguments.enumerated() where argument.isVolatile {
      if (counts[place] ?? 0) + (counts[place + arguments.count] ?? 0) > 1 { return nil }
    }
    (parameters, dependsOnTime) = (binder.parameters, dependsOnTime || binder.dependsOnTime)
    return value.replacing { node in
      if case .column(let column, _) = node { arguments[column % arguments.count] } else { nil }
    }
  }

  private mutating func subquery(
    _ body: FunctionBody, of function: FunctionDescriptor, _ arguments: [Expression], at location: Int?
  ) throws(SQLError) -> Expression {
    guard subqueries != nil else {
      throw .unsupported("a function that reads tables in \(clause)", at: location)
    }
    var first = body.query
    // Of several rows the first counts.
    if first.limit == nil, !function.returnsSet { first.limit = .constant(.integer(1), at: nil) }
    let scope = FunctionBody.scope(of: function)
    try requireBeforeWindows(arguments, at: location)
    var (query, whole, outer) = try bindQuery(first, over: (scope, arguments))
    // A subquery that reads nothing of the row runs once. A volatile function has to run for each row.
    if outer.isEmpty, rowsAreMany, query.isVolatile,
      case .parameter(let number, _) = parameters.addSlot(.outerColumn, type: .boolean)
    {
      outer = [OuterValue(parameter: number, value: .constant(.bool(true), .boolean))]
    }
    guard query.visibleCount == 1 else {
      throw .returnMismatch(function, "Final statement must return exactly one column.")
    }
    func gathered(_ type: SQLType) -> SQLType { function.returnsSet ? SQLType(type.kind.array ?? type.kind) : type }
    let type = gathered(query.columns[0].type)
    let number = subqueries?.count ?? 0
    subqueries?.append(
      SubqueryPlan(
        kind: function.returnsSet ? .array : .scalar, query: query, whole: whole, outer: outer, type: type,
        isOverGroups: grouping != nil && !isInsideAggregate, runsFirst: hasNoRow))
    return try coerce(
      .column(SubqueryPlan.valueBase + number, type), to: gathered(function.result), .assignment, at: nil)
  }
}

extension SQLError {
  static func returnMismatch(_ function: FunctionDescriptor, _ detail: String) -> SQLError {
    SQLError(
      "42P13",
      "return type mismatch in function declared to return \(function.columns.isEmpty ? TypeCatalog.format(SQLType(function.result.kind)) : "record")",
      detail: detail)
  }
}

extension Expression {
  /// How often each column is read.
  fileprivate var columnCounts: [Int: Int] {
    if case .column(let column, _) = self { return [column: 1] }
    return operands.reduce(into: [:]) { $0.merge($1.columnCounts, uniquingKeysWith: +) }
  }
}

extension BindingContext {
  /// An expression without columns, as definitions keep them.
  func value(sql: String, of type: SQLType) throws(SQLError) -> Expression {
    var binder = ExpressionBinder(context: self, parameters: ParameterTypes(count: 0, given: []))
    let bound = try binder.bindUnsettled(try syntax(of: sql))
    return try binder.coerce(bound, to: type, .assignment, at: nil)
  }
}

// MARK: - In FROM

extension FunctionCallSyntax {
  /// Brings arguments that were given by name to the places that a user's function has for them.
  fileprivate mutating func putInOrder(for context: BindingContext) throws(SQLError) {
    guard !argumentNames.isEmpty else { return }
    for function in context.ownFunctions(named: name).compactMap(\.function) {
      var places = [ExpressionSyntax?](repeating: nil, count: function.parameters.count)
      for (index, argument) in arguments.enumerated() {
        let name = index < argumentNames.count ? argumentNames[index] : ""
        let place = name.isEmpty ? index : function.parameters.firstIndex { $0.name == name }
        if let place, places.indices.contains(place), places[place] == nil { places[place] = argument }
      }
      guard places.count(where: { $0 != nil }) == arguments.count, let last = places.lastIndex(where: { $0 != nil })
      else { continue }
      // Those that are left out between others are written out.
      var ordered: [ExpressionSyntax] = []
      for place in 0...last {
        if let argument = places[place] {
          ordered.append(argument)
        } else if let sql = function.parameters[place].defaultValue {
          ordered.append(try context.syntax(of: sql))
        }
      }
      guard ordered.count == last + 1 else { continue }
      (arguments, argumentNames) = (ordered, [])
      return
    }
  }

  /// `FROM f(1) AS t`, where a user wrote `f`: its query, beside one that yields the arguments. Nil for any other function.
  func ownRows(alias: String?, columnAliases: [String], _ context: BindingContext) throws(SQLError) -> FromSyntax? {
    guard argumentNames.isEmpty else {
      var ordered = self
      try ordered.putInOrder(for: context)
      guard ordered.argumentNames.isEmpty else { return nil }
      return try ordered.ownRows(alias: alias, columnAliases: columnAliases, context)
    }
    let fitting = context.ownFunctions(named: name).compactMap(\.function).filter { function in
      arguments.count <= function.parameters.count
        && function.parameters.dropFirst(arguments.count).allSatisfy { $0.defaultValue != nil }
    }
    guard let function = fitting.first else { return nil }
    guard fitting.count == 1 else {
      throw .unsupported("a function in FROM of which there are several with so many arguments", at: location)
    }
    guard !FunctionBody.isRoutine(function) else {
      throw .unsupported(
        "a function that changes data or has several statements, as a part of a query",
        hint: "Call it alone: SELECT * FROM \(function.name)(…).", at: location)
    }
    guard context.names == nil else { throw .unsupported("a function of a user in FROM of a view", at: location) }
    let name = alias ?? function.name
    guard function.returnsSet || function.columns.count > 1 else {
      // There is one row in any case.
      let value = SelectSyntax(items: [TargetSyntax(name: name, value: .call(self))])
      return .subquery(value, alias: name, columnAliases: columnAliases, isLateral: true)
    }
    let columns = function.columns.isEmpty ? [name] : function.columns.map(\.name)
    var body = try FunctionBody(function).query
    if !function.returnsSet, body.limit == nil { body.limit = .constant(.integer(1), at: nil) }
    var query = SelectSyntax(items: [TargetSyntax(value: .star(["body"], at: nil))])
    if !function.parameters.isEmpty {
      var values: [TargetSyntax] = []
      for (place, parameter) in function.parameters.enumerated() {
        let argument =
          place < arguments.count
          ? arguments[place] : try context.syntax(of: parameter.defaultValue ?? "NULL")
        values.append(
          TargetSyntax(name: "$\(place + 1)", value: .cast(argument, TypeNameSyntax(parameter.type), at: location)))
      }
      let names = function.parameters.enumerated().flatMap { place, parameter in
        let number = ExpressionSyntax.column(["$\(place + 1)"], at: nil)
        return [TargetSyntax(name: "$\(place + 1)", value: number)]
          + (parameter.name.isEmpty ? [] : [TargetSyntax(name: parameter.name, value: number)])
      }
      let given = FromSyntax.subquery(
        SelectSyntax(items: values), alias: "given", columnAliases: [], isLateral: true)
      query.from.append(
        .subquery(SelectSyntax(items: names, from: [given]), alias: function.name, columnAliases: [], isLateral: true))
    }
    query.from.append(.subquery(body, alias: "body", columnAliases: columns, isLateral: true))
    return .subquery(query, alias: name, columnAliases: columnAliases, isLateral: true)
  }
}

extension TypeNameSyntax {
  /// A type by the catalog's name for it.
  init(_ type: SQLType) {
    let element = type.kind.element.flatMap { $0.enumeration } ?? type.kind.enumeration
    let names = element.map { ["#\($0)"] } ?? ["pg_catalog", TypeCatalog.entry(type.kind).internalName]
    self.init(
      names: names, modifiers: [], isArray: element != nil && type.kind.element != nil, location: nil)
  }
}

extension BindingContext {
  /// An expression that the catalog keeps as SQL.
  func syntax(of sql: String) throws(SQLError) -> ExpressionSyntax {
    guard case .select(let query)? = try SQLParser.parse("SELECT \(sql)").statements.first?.syntax,
      let item = query.items.first
    else { throw SQLError(.internalError, "stored SQL that is no expression") }
    return item.value
  }
}
