import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// Calls of functions that users wrote in SQL. What such a function computes is put in the place of its call: as an expression over
/// the arguments where it is one, else as a subquery.
extension ExpressionBinder {
  /// - Returns: nil where the call means no function or aggregate of a user.
  @inline(never)
  mutating func ownFunction(_ given: FunctionCallSyntax) throws(SQLError) -> Expression? {
    if !given.isBuiltIn, let range = try rangeConstructor(given) { return range }
    if let aggregate = try ownAggregate(given) { return aggregate }
    guard let call = try resolvedOwnFunction(given) else { return nil }
    try given.requireNoPartOfAggregate()
    return try eachValue(of: call, given)
  }

  /// The function's value, or each of its set.
  mutating func eachValue(of call: OwnCall, _ given: FunctionCallSyntax) throws(SQLError) -> Expression {
    let value = try value(of: call)
    guard call.function.returnsSet else { return value }
    let unnest = try FunctionCatalog.resolveFunction("unnest", value.operands.map(\.type))
    let element = try setValue(value, unnest, column: nil, given)
    return call.function.gathersInRows ? fields(of: element)?.first?.value ?? element : element
  }

  /// The function's value. For a set it is a call of `unnest`, over an array in which a subquery gathers the set.
  package mutating func value(of given: OwnCall) throws(SQLError) -> Expression {
    var call = given
    let isRoutine = call.isRoutine
    // The test for NULL and the body have to see the same value.
    if call.function.isStrict, !isRoutine {
      for place in call.arguments.indices where call.arguments[place].isVolatile {
        call.arguments[place] = computedOnce(call.arguments[place])
      }
    }
    var plain: Expression?
    do throws(SQLError) {
      if !isRoutine { plain = try inlined(call) }
    } catch {
      // A restore has no search path, and creates some objects later. The session finds them when it runs the function.
      let missing: [SQLState] = [.undefinedTable, .undefinedFunction, .undefinedObject, SQLState(code: "3F000")]
      guard storesRoutines && missing.contains(error.state) || isQueryOfDefinition else { throw error }
    }
    if plain == nil, !isRoutine, !isQueryOfDefinition, needsExpression(for: call) {
      plain = try inlined(call, withCondition: true)
      if plain == nil { plain = try valueQuery(for: call) }
    }
    if plain == nil, !isRoutine, !storesRoutines, mayInlineQuery(of: call) { plain = try subquery(for: call) }
    var value = if let plain { plain } else { try routineValue(call) }
    if plain != nil, let premise = call.premise {
      value = .when([WhenClause(condition: premise, result: value)], otherwise: nil, value.type)
    }
    if let kind = call.resultCollation, !call.function.returnsSet {
      value = try context.value(value, collatedLike: kind)
    }
    guard call.function.returnsSet else { return call.needsPromise(value) ? value.promisedImmutable : value }
    return try self.call(try FunctionCatalog.resolveFunction("unnest", [value.type]), [value], syntax: [])
  }

  /// Whether a function's query may be part of the statement, and so read its snapshot. A volatile function has to see what the
  /// statement and its other calls have written so far. Policies are meant to say the same for all rows of a statement.
  func mayInlineQuery(of call: OwnCall) -> Bool {
    guard call.function.volatility == .volatile, !context.roles.isInPolicy, subqueries != nil else { return true }
    context.sessionLog.noteVolatileQuery()
    if context.sessionAccess?.callsWriter == true { return false }
    guard context.isWriting else { return true }
    // Without a column among its arguments, a function in FROM runs once, before the first write.
    return clause == "FROM" && context.changedTables.isEmpty
      && !call.arguments.contains { $0.contains(where: parameters.isOuterColumn) }
  }

  private var isQueryOfDefinition: Bool { context.isForDefinition && subqueries != nil }

  /// The body's expression over the arguments; nil where it is more than that, or would compute a volatile argument twice.
  /// - Parameter withCondition: whether it may have a WHERE.
  private mutating func inlined(_ call: OwnCall, withCondition: Bool = false) throws(SQLError) -> Expression? {
    let (function, arguments) = (call.function, call.arguments)
    let scopes = Scopes([FunctionBody.scope(of: function)])
    guard !function.returnsSet, function.result.kind != .void,
      let syntax = try FunctionBody(function).expression(withCondition: withCondition), !syntax.isStar,
      !syntax.hasSubquery,
      !scopes.findAggregate(in: syntax)
    else { return nil }
    var inner = call.context
    inner.position = position
    var binder = ExpressionBinder(context: inner, scopes: scopes, parameters: parameters)
    (binder.subqueries, binder.windowCalls, binder.setCalls, binder.rowsAreMany) = ([], [], [], rowsAreMany)
    let value: Expression
    do throws(SQLError) {
      value = try binder.result(of: function, from: [try binder.bindUnsettled(syntax)])
    } catch { throw error.inside(function) }
    if value.hasPlaceholder() || losesContext(of: call, in: value) { return nil }
    // A stored expression has no slots.
    if storesRoutines, binder.parameters.slots.count > parameters.slots.count { return nil }
    let counts = value.columnCounts
    for (place, argument) in arguments.enumerated() where argument.isVolatile {
      if (counts[place] ?? 0) + (counts[place + arguments.count] ?? 0) > 1 { return nil }
    }
    (parameters, dependsOnTime) = (binder.parameters, dependsOnTime || binder.dependsOnTime)
    let inlined = value.replacing { node in
      if case .column(let column, _) = node { arguments[column % arguments.count] } else { nil }
    }
    return try bounded(inlined, at: call.location)
  }

  /// Binds the body, as `bindQuery` does.
  package mutating func query(of call: OwnCall) throws(SQLError) -> (SelectPlan, [OuterValue]) {
    var body = try FunctionBody(call.function).query
    if !call.function.returnsSet {
      // Of several rows the first counts.
      let one = ExpressionSyntax.constant(.integer(1), at: nil)
      (body.limit, body.hasTies) = (body.limit.map { .extremum([$0, one], isGreatest: false, at: nil) } ?? one, false)
    }
    do throws(SQLError) { return try bindQuery(body, in: call) } catch { throw error.inside(call.function) }
  }

  mutating func subquery(for call: OwnCall) throws(SQLError) -> Expression {
    guard let number = subqueries?.count else {
      throw .unsupported(
        "the query of the function \(call.function.name) in \(clause)",
        hint: """
          Here it has to be IMMUTABLE, and may read its arguments with functions such as unnest. Its query cannot have tables, joins, \
          recursion, VALUES, windows, DISTINCT ON, grouping sets, OFFSET, UNION, INTERSECT or EXCEPT, nor values of a user's type such as an \
          enum, a composite type or an array of these.
          """,
        at: call.location)
    }
    let function = call.function
    var (body, outer) = try query(of: context.isForDefinition ? call.withoutBody : call)
    // A subquery that reads nothing of the row runs once. A volatile function has to run for each row.
    if outer.isEmpty, rowsAreMany, body.isVolatile,
      case .parameter(let parameter, _) = parameters.addSlot(.outerColumn, type: .boolean)
    {
      outer = [OuterValue(parameter: parameter, value: .constant(.bool(true), .boolean))]
    }
    var converted = SelectPlan(allOf: .subquery(body), body.columns)
    var value = try result(of: function, from: converted.shape.projection)
    if function.returnsSet { value = try context.element(value, of: call) }
    if function.gathersInRows { value = try record([value], names: [function.name]) }
    converted.setOutput([(function.name, value)])
    if !value.isSame(as: .column(0, value.type)) { body = converted }
    let type = function.returnsSet ? SQLType(value.type.kind.array ?? .textArray, value.type.modifier) : value.type
    let written = writing(of: [.constant(.oid(call.id.rawValue), .oid)] + call.arguments)
    subqueries?.append(
      BoundSubquery(
        kind: function.returnsSet ? .array : .scalar, query: body, outer: outer, type: type,
        isOverGroups: grouping != nil && !isInsideAggregate, writing: written, runsFirst: hasNoRow,
        guards: call.premise.map { $0.isVolatile ? [] : [$0] } ?? []))
    return .placeholder(.subquery(number), type)
  }

  /// The function's result, made of the columns that its last statement yields.
  /// - Throws: 42P13 where these do not fit the declared type.
  package mutating func result(of function: FunctionDescriptor, from columns: [Expression]) throws(SQLError)
    -> Expression
  {
    func converted(_ value: Expression, to type: SQLType, _ declared: DeclaredType?) throws(SQLError) -> Expression {
      guard context.canAssign(value.type, to: type) else {
        throw .returnMismatch(function, "Actual return type is \(TypeCatalog.format(value.type.unmodified)).")
      }
      let value = try coerce(value, to: type, .assignment, at: nil)
      return checked(value, as: declared)
    }
    if function.result.kind == .void {
      return columns.count == 1 && columns[0].type.kind == .void ? columns[0] : .constant(.null, function.result)
    }
    guard let fields = context.shapes.fields(of: function.result), columns.map(\.type.kind) != [.record] else {
      guard columns.count == 1 else {
        throw .returnMismatch(function, "Final statement must return exactly one column.")
      }
      return try converted(columns[0], to: function.result, function.declaredResult)
    }
    guard columns.count == fields.count else {
      throw .returnMismatch(
        function, "Final statement returns too \(columns.count > fields.count ? "many" : "few") columns.")
    }
    var values: [Expression] = []
    for (place, field) in fields.enumerated() {
      values.append(
        try converted(
          columns[place], to: field.type, function.columns.count > 1 ? function.columns[place].declared : nil))
    }
    return .call(.record, try record(values, names: fields.map(\.name)).operands, function.result)
  }
}

extension SQLError {
  package static func returnMismatch(_ function: FunctionDescriptor, _ detail: String) -> SQLError {
    SQLError(
      "42P13",
      "return type mismatch in function declared to return \(function.declaredResult?.mark ?? TypeCatalog.format(function.result.unmodified))",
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
  /// An expression that the catalog keeps as SQL.
  package func syntax(of sql: String) throws(SQLError) -> ExpressionSyntax {
    guard case .select(let query)? = try SQLParser.parse("SELECT \(sql)").statements.first?.syntax,
      let item = query.items.first
    else { throw SQLError(.internalError, "stored SQL that is no expression") }
    return item.value
  }
}
