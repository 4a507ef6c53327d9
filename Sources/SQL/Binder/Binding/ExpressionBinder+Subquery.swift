import Expressions
import Plan
import Syntax
import Values

extension ExpressionBinder {
  /// Binds a query inside of an expression; a placeholder stands for its value.
  /// - Parameter isSingleRow: whether it is compared as a row, as in `(a, b) < (SELECT …)`.
  package mutating func subquery(_ syntax: SubquerySyntax, isSingleRow: Bool = false) throws(SQLError) -> Expression {
    guard subqueries != nil else {
      throw SQLError(.featureNotSupported, "cannot use subquery in \(clause)", at: syntax.location)
    }
    if let column = syntax.assignedColumn { return try assigned(column, of: syntax) }
    var tests: [Expression] = []
    if case .quantified(_, let test, _) = syntax.kind {
      if case .row(let elements, _) = test {
        tests = try unsettled(elements)
      } else {
        tests = [try bindUnsettled(test)]
      }
    }
    if tests.contains(where: \.readsSets) {
      throw SQLError(.datatypeMismatch, "row comparison operator must not return a set", at: syntax.location)
    }
    var (query, outer) = try bindQuery(syntax.query)
    if case .exists = syntax.kind { query = query.withoutOutput }
    // The query around it may run for each outer row. The body of a function has to run for each call.
    if outer.isEmpty, !scopes.outer.isEmpty, query.callsVolatile, context.enteredFunctions.isEmpty,
      !query.reads(varyingOf: context.commonTables)
    {
      if case .exists = syntax.kind, query.limit == nil { query.limit = .constant(.int8(1), .int8) }
      query = query.keptForStatement
    }
    query.isSingleRow = isSingleRow
    let kind: SubqueryKind
    var type = SQLType.boolean
    switch syntax.kind {
    case .exists: kind = .exists
    case .scalar:
      guard query.visibleCount == 1 else {
        throw SQLError(.syntaxError, "subquery must return only one column", at: syntax.location)
      }
      kind = .scalar
      type = query.columns[0].type
    case .array:
      guard query.visibleCount == 1 else {
        throw SQLError(.syntaxError, "subquery must return only one column", at: syntax.location)
      }
      kind = .array
      let element = query.columns[0].type
      if element.kind.isVector { throw .unsupported("an array of \(TypeCatalog.format(element))", at: syntax.location) }
      guard let array = element.kind.element == nil ? element.kind.array : element.kind else {
        throw SQLError(
          .undefinedObject, "could not find array type for data type \(TypeCatalog.format(element))",
          at: syntax.location)
      }
      type = SQLType(array, element.modifier)
    case .quantified(let name, let test, let isAll):
      guard query.visibleCount == tests.count else {
        throw SQLError(
          .syntaxError, "subquery has too \(query.visibleCount > tests.count ? "many" : "few") columns",
          at: syntax.location)
      }
      let comparison = try comparison(name, tests, with: query.columns.map(\.type), test, at: syntax.location)
      kind = .quantified(comparison, isAll: isAll)
    }
    let number = subqueries?.count ?? 0
    subqueries?.append(
      BoundSubquery(
        kind: kind, query: query, outer: outer, type: type,
        isOverGroups: grouping != nil && !isInsideAggregate, writing: syntax.writing, runsFirst: hasNoRow,
        // With a guard of its own it gets those of AND and OR, too.
        guards: query.callsVolatile ? [.constant(.bool(true), .boolean)] : []))
    return .placeholder(.subquery(number), type)
  }

  /// One column of `SET (a, b) = (SELECT …)`. All columns read the row of one run, as a second one could choose another row.
  private mutating func assigned(_ column: Int, of syntax: SubquerySyntax) throws(SQLError) -> Expression {
    var own = syntax
    own.assignedColumn = nil
    let writing = Array("assigned row at \(syntax.location ?? 0)".utf8)
    if subqueries?.contains(where: { $0.writing == writing }) != true {
      own.query.items = [TargetSyntax(value: .row([.star([SubquerySyntax.assignedRow], at: nil)], at: nil))]
      own.writing = writing
      _ = try subquery(own)
    }
    guard let subqueries, let number = subqueries.firstIndex(where: { $0.writing == writing }),
      let fields = fields(of: .placeholder(.subquery(number), subqueries[number].type)),
      fields.indices.contains(column - 1)
    else { throw SQLError(.internalError, "an assigned row lacks the column \(column)") }
    if case .subquery(_, _, let names, _)? = own.query.from.first, names.count != fields.count {
      throw SQLError(.syntaxError, "number of columns does not match number of values", at: syntax.location)
    }
    return fields[column - 1].value
  }

  /// The expression with the first of those subqueries in it that are written alike: to find it among others.
  func withFirstSubqueries(_ expression: Expression) -> Expression {
    guard let subqueries, subqueries.count > 1 else { return expression }
    return expression.replacingSubqueries { number, type in
      let writing = subqueries[number].writing
      let first = writing.isEmpty ? nil : subqueries.firstIndex { $0.writing == writing }
      return first.map { .placeholder(.subquery($0), type) }
    }
  }

  /// Binds a query for which the columns in reach here are parameters.
  /// - Returns: the query, and what it reads here.
  /// - Parameter call: where the query is the body of a function. It can name the arguments alone then.
  mutating func bindQuery(
    _ syntax: SelectSyntax, in call: OwnCall? = nil
  ) throws(SQLError) -> (SelectPlan, [OuterValue]) {
    let around = parameters.exchangeOuterReferences([])
    let arguments = call.map { (scope: FunctionBody.scope(of: $0.function), values: $0.arguments) }
    var context = call?.context ?? context
    context.position = position
    var binder = StatementBinder(context: context, parameters: parameters)
    binder.outer = arguments.map { [[$0.scope]] } ?? [scopes.list] + scopes.outer
    let query = try binder.bindSelect(syntax)
    parameters = binder.parameters
    dependsOnTime = dependsOnTime || binder.dependsOnTime
    var outer: [OuterValue] = []
    for reference in parameters.exchangeOuterReferences(around) {
      let value: Expression
      if let arguments, case .column(let names, _) = reference.value,
        let place = arguments.scope.position(of: names.last ?? "")
      {
        value = arguments.values[place % arguments.values.count]
      } else {
        value = try bindUnsettled(reference.value)
      }
      outer.append(OuterValue(parameter: reference.parameter, value: value))
    }
    return (query, outer)
  }

  /// `(a, b) operator (x, y)`, where the right side is a row of the subquery.
  private mutating func comparison(
    _ name: String, _ tests: [Expression], with types: [SQLType], _ syntax: ExpressionSyntax, at location: Int?
  ) throws(SQLError) -> Expression {
    let columns = types.enumerated().map { Expression.placeholder(.subqueryColumn($0), $1) }
    guard tests.count == 1 else {
      let written = tests.map { _ in syntax }
      return try compared(name, RowOperand(tests, written), RowOperand(columns, written), at: location)
    }
    let test = try operation(name, left: tests[0], right: columns[0], operands: [syntax], at: location)
    guard test.type.kind == .boolean else {
      throw SQLError(.datatypeMismatch, "operator \(name) must return type boolean", at: location)
    }
    return test
  }

  func hasGuardedSubquery(_ expression: Expression) -> Bool {
    subqueries.map { all in all.asked(by: [expression]).contains { !all[$0].guards.isEmpty } } ?? false
  }

  /// Keeps the subqueries in a branch of CASE or COALESCE from running for rows that take another branch: they might fail.
  /// - Parameters:
  ///   - skipped: the conditions of the branches before it.
  ///   - taken: its own condition, if it has one.
  /// - Returns: false where a condition is volatile. A guard would compute it a second time.
  @discardableResult
  mutating func guardSubqueries(in branch: Expression, skipped: ArraySlice<Expression>, taken: Expression? = nil)
    -> Bool
  {
    guard subqueries?.isEmpty == false, let asked = subqueries?.asked(by: [branch]), !asked.isEmpty else {
      return true
    }
    let guards = skipped.map { Expression.not(.isBool($0, expected: true)) } + (taken.map { [$0] } ?? [])
    guard !guards.contains(where: \.isVolatile) else { return false }
    let last = guards.flatMap(\.subqueriesUsed).max() ?? -1
    for number in asked where last < number {
      subqueries?[number].guards.insert(contentsOf: guards, at: 0)
    }
    return true
  }
}

extension BoundSubquery {
  /// Brings what it reads of a group's row to the places of that row.
  package mutating func settle(by grouping: GroupingBinder) {
    if isOverGroups { self = mappingInputs(grouping.settled) }
  }
}

extension SelectPlan {
  /// For `EXISTS`. As in PostgreSQL, a simple query there does not even call the volatile functions of its output.
  fileprivate var withoutOutput: SelectPlan {
    guard case .plain(var output) = shape, sets.isEmpty, windows.isEmpty, offset == nil, locking == nil,
      joinLocks.isEmpty
    else { return self }
    output = output.map { .constant(.null, $0.type) }
    var plan = self
    plan.shape = .plain(output)
    plan.sort = []
    plan.isDistinct = false
    plan.distinctOn = []
    plan.hasTies = false
    for number in subqueriesAsked.subtracting(plan.subqueriesAsked) { plan.subqueries[number].isPruned = true }
    return plan
  }
}
