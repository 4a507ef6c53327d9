import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Turns expression syntax into typed expressions (PostgreSQL manual, chapter 10).
package struct ExpressionBinder {
  package let context: BindingContext
  var scopes: Scopes
  package var parameters: ParameterTypes
  /// What the clause is called in errors, as `WHERE`.
  package var clause = "SELECT"
  /// How columns and aggregates are seen behind GROUP BY; nil before it.
  var grouping: GroupingBinder?
  var isInsideAggregate = false
  private var isInsideExpression = false
  /// A literal was read that depends on the time of binding, as 'today'.
  var dependsOnTime = false
  /// Whether a session evaluates the stored expression, which may call any function then (`FunctionID.routine`).
  package var storesRoutines = false
  /// Statements with many rows may not use functions that are computed once.
  package var rowsAreMany = false
  /// Whether the expression is computed before its query has a row (`BoundSubquery.runsFirst`).
  var hasNoRow = false
  /// Whether `CASE` or `COALESCE` may skip what is being bound.
  var isInBranch = false
  /// The queries inside of the expressions that were bound; nil where none are allowed.
  package var subqueries: [BoundSubquery]?
  /// The window functions that were bound; nil where none are allowed.
  var windowCalls: [WindowCall]?
  /// The functions that yield rows, of those that were bound; nil where none are allowed.
  var setCalls: [SetCall]?
  /// What the calls of the expression at hand mean where users' functions compete with built-in ones; nil for a built-in one. The
  /// choice binds the arguments, so without this each level of nested calls would double the work.
  var callees: [NameLog.Place: TableID?] = [:]
  /// The windows that WINDOW names.
  package var windows: [(name: String, WindowSyntax)] = []

  package init(context: BindingContext, scopes: Scopes = Scopes(), parameters: ParameterTypes) {
    self.context = context
    self.scopes = scopes
    self.parameters = parameters
  }

  // MARK: - Entry points

  /// Binds an expression and settles its type: a literal of unknown type becomes text.
  package mutating func bind(_ syntax: ExpressionSyntax) throws(SQLError) -> Expression {
    let bound = try bindUnsettled(syntax)
    guard bound.type.kind == .unknown else { return bound }
    return try context.withDefaultCollation(try coerce(bound, to: .text, .implicit, at: syntax.location))
  }

  /// Binds a condition.
  package mutating func bindCondition(_ syntax: ExpressionSyntax) throws(SQLError) -> Expression {
    let bound = try bindUnsettled(syntax)
    // As in PostgreSQL, a constant condition fails even where there are no rows.
    if clause == "WHERE", !context.isForDefinition, !bound.readsColumns, bound.isCheap, bound.volatility == .immutable,
      !bound.contains(where: { if case .parameter = $0 { true } else { false } })
    {
      let evaluation = EvaluationContext(
        statementTime: context.now, transactionTime: context.now, settings: context.format)
      _ = try bound.foldConstants(evaluation, includingStable: false).evaluate(row: [], evaluation)
    }
    return try booleanOperand(bound, of: clause, at: syntax.location)
  }

  /// Binds a value for a column: an assignment cast, and the column's modifier.
  package mutating func bindAssignment(
    _ syntax: ExpressionSyntax, to column: ColumnDescriptor
  ) throws(SQLError) -> Expression {
    let bound = try bindUnsettled(syntax, for: column.type, .assignment)
    return try assignment(bound, to: column, at: syntax.start)
  }

  package mutating func assignment(
    _ bound: Expression, to column: ColumnDescriptor, at location: Int?
  ) throws(SQLError) -> Expression {
    guard context.canAssign(bound.type, to: column.type) else {
      throw SQLError(
        .datatypeMismatch,
        "column \"\(column.name)\" is of type \(TypeCatalog.format(column.type.unmodified)) but expression is of type "
          + TypeCatalog.format(bound.type.unmodified),
        hint: "You will need to rewrite or cast the expression.", at: location
      ).with(.assignedType)
    }
    let value = try coerce(
      bound, to: SQLType(column.type.kind.collated(by: nil), column.type.modifier), .assignment, at: location)
    return underSettings(value)
  }

  /// Converts, and lets a parameter of unknown type take the type on.
  package mutating func coerce(
    _ expression: Expression, to type: SQLType, _ castContext: CastContext, at location: Int?
  ) throws(SQLError) -> Expression {
    if (type.kind.element ?? type.kind).isSearchName,
      let own = try context.searchNamesake(for: expression, as: type, at: location)
    {
      return own
    }
    var expression = expression
    if case .parameter(let index, let from) = expression, from.kind == .unknown {
      // Another place may have settled it since.
      parameters.assign(index, type)
      expression = .parameter(index, parameters.types[index])
    }
    if case .constant(.text(let text), let from) = expression, from.kind == .unknown, isRelativeTime(text, type) {
      dependsOnTime = true
    }
    if let converted = try ownCast(of: expression, to: type, castContext) { expression = converted }
    do {
      let given = expression
      var plain = given.type.kind == type.kind ? SQLType(type.kind) : type.forInput
      // The length says how many of an integer's bits are taken.
      if type.kind == .bit, given.type.kind == .int4 || given.type.kind == .int8 { plain = type }
      // pgvector's casts take the modifier themselves, and the definition of an index shows that.
      if type.kind.isFloatVector, given.type.kind != .unknown { plain = type }
      expression = try FunctionCatalog.coerce(
        expression, to: plain, context: castContext, settings: context.settings(converting: given, to: plain),
        now: context.now)
      context.names?.note(literal: given, as: expression, at: location)
      if castContext == .implicit { context.names?.note(operand: expression, at: location) }
    } catch {
      throw error.at(location)
    }
    guard type.modifier != .none, expression.type != type else { return expression }
    if type.hasShape { return try row(expression, as: type, castContext, at: location) }
    let type = type.collated(like: expression.type.kind)
    // What is too long is found when the value is stored: PostgreSQL does not point at it.
    if case .constant(let datum, _) = expression {
      return .constant(
        try datum.applyingModifier(of: type, explicitCast: castContext == .explicit), type)
    }
    return .cast(expression, to: type, isExplicit: castContext == .explicit)
  }

  private func isRelativeTime(_ text: String, _ type: SQLType) -> Bool {
    let element = type.kind.element ?? type.kind
    let part = element.rangeSubtype ?? element
    let isTime = [.date, .time, .timeTZ, .timestamp, .timestampTZ].contains(part)
    if isTime, part == type.kind, !text.utf8.contains(where: { (0x30...0x39).contains($0) }) { return true }
    guard isTime || part.representation == .record else { return false }
    return text.lowercased().split { !$0.isLetter }.contains { ["now", "today", "tomorrow", "yesterday"].contains($0) }
  }

  private func booleanOperand(_ bound: Expression, of what: String, at location: Int?) throws(SQLError) -> Expression {
    guard bound.type.kind == .boolean || bound.type.kind == .unknown else {
      throw SQLError(
        .datatypeMismatch,
        "argument of \(what) must be type boolean, not type \(TypeCatalog.format(bound.type.unmodified))",
        at: location)
    }
    var copy = self
    let result = try copy.coerce(bound, to: .boolean, .implicit, at: location)
    return result
  }

  // MARK: - The walk

  /// Binds an expression; literals and parameters may still be of unknown type.
  package mutating func bindUnsettled(_ syntax: ExpressionSyntax) throws(SQLError) -> Expression {
    let ungroupedBefore = grouping?.ungrouped.count ?? 0
    try context.depth.enter(1)
    let isRoot = !isInsideExpression
    isInsideExpression = true
    defer {
      context.depth.leave(1)
      isInsideExpression = !isRoot
      if isRoot { callees = [:] }
    }
    let bound = underSettings(keepingFirstAge(try context.withDefaultCollation(try bindNode(syntax))))
    if isRoot { try checkSurrogates(in: syntax) }
    // Casts and comparisons of rows make it deeper than its text.
    if isRoot, bound.isTooDeep { throw Nesting.tooDeep }
    if isInsideAggregate || grouping == nil { return bound }
    let sought = withFirstSubqueries(bound)
    return grouping?.replacement(for: sought, ungroupedBefore: ungroupedBefore) ?? bound
  }

  private mutating func bindNode(_ syntax: ExpressionSyntax) throws(SQLError) -> Expression {
    switch syntax {
    case .constant(let constant, let at): return try self.constant(constant, at: at)
    case .column(let names, let at): return try column(names, at: at)
    case .starColumn(let scope, let position, let name, let at):
      context.authorize(reading: scopes.list[scope].columns[position])
      return seen(scopes.list[scope].value(at: position), named: "\(scopes.list[scope].name).\(name)", at: at)
    case .star(let names, let at):
      if let row = try wholeRow(syntax) { return row }
      if let row = try variable(names, at: at) { return row }
      throw SQLError(.syntaxError, "\"*\" is not allowed here", at: at)
    case .parameter(let number, let at):
      if let values = context.arguments?.values, values.indices.contains(number - 1) { return values[number - 1] }
      guard number <= parameters.userCount else {
        throw SQLError(.undefinedParameter, "there is no parameter $\(number)", at: at)
      }
      return parameters.expression(number)
    case .operation(let name, let operands, let at): return try operation(name, operands, at: at)
    case .and(let operands, _): return try connective(operands, isOr: false)
    case .or(let operands, _): return try connective(operands, isOr: true)
    case .not(let operand, _): return .not(try condition(operand, of: "NOT"))
    case .isNull(let operand, let isNegated, let at): return try nullTest(operand, isNegated: isNegated, at: at)
    case .isBool(let operand, let test, _): return try booleanTest(operand, test)
    case .isDistinct(let left, let right, let isNegated, let at):
      if let test = try rowDistinction(left, right, at: at) { return isNegated ? .not(test) : test }
      let (a, b) = try comparable(left, right, at: at)
      return isNegated ? .not(.isDistinct(a, b)) : .isDistinct(a, b)
    case .inList(let operand, let elements, let isNegated, let at):
      if let own = try ownMembership(operand, elements, isNegated: isNegated, at: at) { return own }
      let test = try membership(operand, elements, at: at)
      return isNegated ? .not(test) : test
    case .between(let operand, let low, let high, let isNegated, let isSymmetric, let at):
      let test = try between([operand, low, high], isSymmetric: isSymmetric, at: at)
      return isNegated ? .not(test) : test
    case .quantified(let name, let operand, let array, let isAll, let at):
      return try quantified(name, operand, array, isAll: isAll, at: at)
    case .caseWhen(let operand, let clauses, let otherwise, let at):
      return try branching("CASE", at: at) { binder throws(SQLError) in
        try binder.caseWhen(operand, clauses, otherwise, at: at)
      }
    case .coalesce(let operands, let at):
      return try branching("COALESCE", at: at) { binder throws(SQLError) in try binder.coalesce(operands, at: at) }
    case .extremum(let operands, let isGreatest, let at):
      let (bound, type) = try unified(operands, isGreatest ? "GREATEST" : "LEAST", at: at)
      try context.shapes.requireComparable(bound.map(\.type))
      try type.requireOrder(at: at)
      return try context.extremum(of: bound, type, isGreatest: isGreatest)
    case .nullIf(let left, let right, let at): return try nullIf(left, right, at: at)
    case .cast(let operand, let type, let at): return try cast(operand, to: type, at: at)
    case .call(let call): return try function(call)
    case .valueFunction(let name, let precision, let at): return try valueFunction(name, precision: precision, at: at)
    case .row(let elements, let at): return try record(elements, at: at)
    case .array(let elements, let at): return try array(elements, of: nil, at: at)
    case .subscripts(let operand, let subscripts, let at): return try subscripted(operand, subscripts, at: at)
    case .field(let operand, let name, let at): return try field(name, of: operand, at: at)
    case .collate(let operand, let names, let at): return try collated(operand, by: names, at: at)
    case .subquery(let subquery): return try self.subquery(subquery)
    case .defaultValue(let at): throw SQLError(.syntaxError, "DEFAULT is not allowed in this context", at: at)
    case .unsupported(let what, let at):
      throw .unsupported(what, hint: "Run it as a statement of its own, and use its result.", at: at)
    }
  }

  // These stay out of `bindNode`, whose frame each level of an expression has on the stack.
  @inline(never)
  private mutating func column(_ names: [String], at: Int?) throws(SQLError) -> Expression {
    if let source = tableSource(ofTableOID: names) { return tableOID(of: source, at: at) }
    if let version = rowVersion(names, at: at) { return version }
    if let system = systemColumn(names, at: at) { return system }
    if let variable = try variable(names, at: at) { return variable }
    if names.count == 1, let row = try wholeRow(.column(names, at: at)) { return row }
    // `argument.field` in the body of a function.
    if names.count == 2, (try? scopes.resolve(names, at: at)) == nil, scopes.isArgument(names[0]) {
      return try field(names[1], of: .column([names[0]], at: at), at: at)
    }
    if let call = callOnRow(names, at: at) { return try function(call) }
    switch try scopes.resolve(names, at: at) {
    case .own(let value, let column):
      context.authorize(reading: column)
      context.names?.note(column: names, in: scopes, at: at)
      return seen(value, named: grouping == nil ? "" : displayName(of: names, column), at: at)
    case .outer(let column):
      context.authorize(reading: column)
      context.names?.note(column: names, in: scopes, at: at)
      return parameters.outerColumn(names, column.type, at: at)
    }
  }

  private mutating func cast(
    _ operand: ExpressionSyntax, to type: TypeNameSyntax, at location: Int?
  ) throws(SQLError) -> Expression {
    if let literal = try intervalWithFields(operand, type) { return literal }
    if let domain = StandardDomain(type) {
      return try checked(try coerce(try bindUnsettled(operand), to: domain.type, .explicit, at: location), as: domain)
    }
    let (target, declared) = try self.type(type)
    let bound: Expression
    if case .array(let elements, let at) = operand, let element = target.kind.element {
      bound = try array(elements, of: SQLType(element, target.modifier), at: at)
    } else {
      bound = try bindUnsettled(operand, for: target, .explicit)
    }
    if target.kind.isPolymorphic, bound.type.kind != .unknown,
      (try? Polymorphism([target.kind], [bound.type.kind])) != nil
    {
      return bound
    }
    if case .parameter(let index, .unknown) = bound, let declared, !declared.isArray,
      context.catalog.tables[declared.id]?.domain != nil
    {
      parameters.domains[index] = declared.id
    }
    // A field of `json_to_record`, and a parameter of a domain, are input. A value that is too long is an error there.
    var isInput = if case .call(let call) = operand { call.name.last == "apus_json_field" } else { false }
    if case .parameter(let index, _) = bound, let declared, parameters.domains[index] == declared.id { isInput = true }
    // What is wrong inside a literal is shown there.
    var value = try coerce(
      castOf18(bound, to: target) ?? bound, to: target, isInput ? .assignment : .explicit,
      at: isLiteral(operand) ? operand.location : location ?? type.location)
    // A literal has the collation of its type, which for `name` is not the database's.
    if isLiteral(operand), target.kind.holdsNames, let own = try context.defaultCollation(of: target.kind) {
      value = value.collated(byDefault: own)
    }
    guard let declared else { return value }
    return try context.withCollation(of: declared, try bounded(checked(value, as: declared), at: location))
  }

  /// Notes the columns that a name stands for, which a grouping has to cover.
  mutating func seen(_ value: Expression, named name: String, at location: Int?) -> Expression {
    guard !isInsideAggregate, let keyed = grouping?.withKeys(inside: value) else { return value }
    for column in keyed.columnsUsed.sorted() {
      grouping?.sawColumn(column, name: name, at: location)
    }
    return keyed
  }

  private func isLiteral(_ syntax: ExpressionSyntax) -> Bool {
    if case .constant = syntax { true } else { false }
  }

  /// As PostgreSQL names a column that is not grouped.
  private func displayName(of names: [String], _ column: ScopeColumn) -> String {
    let scope =
      names.count > 1 ? names[names.count - 2] : scopes.list.first { $0.position(of: column.name) != nil }?.name
    return "\(scope ?? "").\(column.name)"
  }

  private func constant(_ constant: ConstantSyntax, at location: Int?) throws(SQLError) -> Expression {
    switch constant {
    case .integer(let value): return .constant(.int4(value), .int4)
    case .number(let text):
      if let value = Int32(text) { return .constant(.int4(value), .int4) }
      if let value = Int64(text) { return .constant(.int8(value), .int8) }
      do {
        return .constant(try TextFormat.parse(text, as: .numeric, settings: context.format, now: context.now), .numeric)
      } catch { throw error.at(location) }
    case .string(let text): return .constant(.text(text), .unknown)
    case .bitString(let text):
      do { return .constant(try TextFormat.parse(text, as: SQLType(.bit), now: 0), SQLType(.bit)) } catch {
        throw error.at(location)
      }
    case .boolean(let value): return .constant(.bool(value), .boolean)
    case .null: return .constant(.null, .unknown)
    }
  }

  // MARK: - Operators

  package mutating func operation(
    _ name: String, _ operands: [ExpressionSyntax], at location: Int?
  ) throws(SQLError) -> Expression {
    if let comparison = try rowComparison(name, operands, at: location) { return comparison }
    let bound = try unsettled(operands)
    guard let right = bound.last else { throw SQLError(.internalError, "operator \(name) without operands") }
    return try operation(name, left: bound.count > 1 ? bound[0] : nil, right: right, operands: operands, at: location)
  }

  package mutating func operation(
    _ name: String, left: Expression?, right: Expression, operands: [ExpressionSyntax], at location: Int?
  ) throws(SQLError) -> Expression {
    if let left, SurrogateUses.comparesAddresses(name),
      let (a, b) = try addressOperands(left, right, writtenAs: operands)
    {
      return try operation(name, left: a, right: b, operands: [], at: location)
    }
    var given = (left.map { [$0] } ?? []) + [right]
    if let own = try ownOperation(name, given, syntax: operands, at: location) { return own }
    let name = name.withoutCatalog
    if let comparison = try bytewiseComparison(name, given, syntax: operands, at: location) { return comparison }
    var call = try context.resolveOperator(name, left: left?.type, right: right.type, at: location)
    if left != nil, name != "=", let names = try namesInByteOrder(given, takenAs: call.argumentTypes) {
      given = names
      call = try context.resolveOperator(name, left: names[0].type, right: names[1].type, at: location)
    }
    if call.resultType == .boolean, right.type.kind.element != nil { try right.type.requireOrder(at: location) }
    if let left, right.type.holdsRows, call.resultType == .boolean {
      try context.shapes.requireComparable([left.type, right.type])
    }
    return try self.call(call, given, syntax: operands)
  }

  package mutating func call(
    _ call: ResolvedCall, _ arguments: [Expression], syntax: [ExpressionSyntax]
  ) throws(SQLError) -> Expression {
    var coerced: [Expression] = []
    coerced.reserveCapacity(arguments.count)
    for (index, argument) in arguments.enumerated() {
      let location = index < syntax.count ? syntax[index].location : nil
      coerced.append(try coerce(argument, to: call.argumentTypes[index], .implicit, at: location))
    }
    if let name = coerced.first, name.type.kind.isSearchName,
      let function = call.function.flatMap(FunctionCatalog.function), function.takesSearchObject
    {
      coerced += context.searchDefinitions(for: function, naming: name)
    }
    let made = call.expression(coerced)
    guard case .call(let id, let operands, let type) = made else { return made }
    return .call(
      context.localized(id, over: arguments.map(\.type)), try context.operands(operands, orderedFor: id),
      type.shaped(like: coerced))
  }

  mutating func unsettled(_ operands: [ExpressionSyntax]) throws(SQLError) -> [Expression] {
    var bound: [Expression] = []
    bound.reserveCapacity(operands.count)
    for operand in operands { bound.append(try bindUnsettled(operand)) }
    return bound
  }

  mutating func condition(_ operand: ExpressionSyntax, of what: String) throws(SQLError) -> Expression {
    let bound = try bindUnsettled(operand)
    guard bound.type.kind == .boolean || bound.type.kind == .unknown else {
      throw SQLError(
        .datatypeMismatch,
        "argument of \(what) must be type boolean, not type \(TypeCatalog.format(bound.type.unmodified))",
        at: operand.start)
    }
    return try coerce(bound, to: .boolean, .implicit, at: operand.location)
  }

  private mutating func booleanTest(
    _ operand: ExpressionSyntax, _ test: ExpressionSyntax.BooleanTest
  ) throws(SQLError) -> Expression {
    let bound = try condition(operand, of: "IS")
    return switch test {
    case .isTrue: .isBool(bound, expected: true)
    case .isNotTrue: .not(.isBool(bound, expected: true))
    case .isFalse: .isBool(bound, expected: false)
    case .isNotFalse: .not(.isBool(bound, expected: false))
    case .isUnknown: .isNull(bound)
    case .isNotUnknown: .not(.isNull(bound))
    }
  }

  /// Both operands in the type in which `=` compares them.
  private mutating func comparable(
    _ left: ExpressionSyntax, _ right: ExpressionSyntax, at location: Int?
  ) throws(SQLError) -> (Expression, Expression) {
    let operands = try unsettled([left, right])
    try context.requireBuiltInOperator("=", operands.map(\.type), in: "IS DISTINCT FROM", at: location)
    // Checks that they can be compared at all.
    let equality = try operation("=", left: operands[0], right: operands[1], operands: [left, right], at: location)
    guard case .call(_, let bound, _) = equality, bound.count == 2 else { return (operands[0], operands[1]) }
    if bound[0].type.kind == bound[1].type.kind { return (bound[0], bound[1]) }
    let type = try FunctionCatalog.commonType(of: bound.map(\.type), context: "IS DISTINCT FROM")
    return (
      try coerce(bound[0], to: type, .implicit, at: left.location),
      try coerce(bound[1], to: type, .implicit, at: right.location)
    )
  }

  /// The most rows of an IN list: each is a condition of its own. Only the statement's length limits a list of values.
  static let rowListCountMax = 32_767

  package mutating func membership(
    _ operand: ExpressionSyntax, _ elements: [ExpressionSyntax], at location: Int?
  ) throws(SQLError) -> Expression {
    if let test = try rowMembership(operand, elements, at: location) {
      guard elements.count <= Self.rowListCountMax else {
        throw SQLError(.programLimitExceeded, "an IN list has at most \(Self.rowListCountMax) rows", at: location)
      }
      return test
    }
    let before = mark
    let bound = try bindUnsettled(operand)
    var values = try unsettled(elements)
    guard let first = values.first else { return .constant(.bool(false), .boolean) }
    if values.count == 1 {
      return try operation("=", left: bound, right: first, operands: [operand] + elements, at: location)
    }
    if isAddress(bound, writtenAs: operand) {
      values = try values.map { value throws(SQLError) in try asAddress(value) }
    }
    // Each pair of types, and each collation, has an equality of its own.
    let own = bound.type.kind
    let kinds = values.lazy.map(\.type.kind)
    let isUniform = kinds.allSatisfy { $0 == .unknown || $0 == own && $0.hasSameOrder(as: own) }
    if bound.isVolatile || readsVolatileCall(bound) || !isUniform,
      let tests = comparisons(operand, elements, values, at: location)
    {
      try rewind(to: before)
      return try connective(tests, isOr: true)
    }
    guard let type = try? FunctionCatalog.commonType(of: [bound.type] + values.map(\.type), context: "IN"),
      FunctionCatalog.equality(of: type.kind) != nil
    else {
      var tests: [Expression] = []
      for (value, element) in zip(values, elements) {
        tests.append(try operation("=", left: bound, right: value, operands: [operand, element], at: location))
      }
      return .or(tests)
    }
    try FunctionCatalog.requireCollation(of: type.kind)
    if type.holdsRows { try context.shapes.requireComparable([bound.type] + values.map(\.type)) }
    let plain = type.unmodified
    // Stored SQL notes the operator.
    if context.names != nil, plain.kind.isOfExtension {
      _ = try? context.resolveOperator("=", left: plain, right: plain, at: location)
    }
    for index in values.indices {
      values[index] = try coerce(values[index], to: plain, .implicit, at: elements[index].location)
    }
    return .inList(try coerce(bound, to: plain, .implicit, at: operand.location), values)
  }

  /// PostgreSQL computes and compares the operand of IN anew for each element that reads the row (`transformAExprIn`).
  /// - Returns: the operands of an OR; nil where no element does.
  private func comparisons(
    _ operand: ExpressionSyntax, _ elements: [ExpressionSyntax], _ values: [Expression], at location: Int?
  ) -> [ExpressionSyntax]? {
    // The arguments of a function are no row.
    guard scopes.list.first?.argumentCount == nil else { return nil }
    var (fixed, varying): ([ExpressionSyntax], [ExpressionSyntax]) = ([], [])
    for (element, value) in zip(elements, values) {
      if ([value] + (subqueries?.inputs(of: [value]) ?? [])).contains(where: \.readsInput) {
        varying.append(element)
      } else {
        fixed.append(element)
      }
    }
    if varying.isEmpty { return nil }
    let list: [ExpressionSyntax] = fixed.count > 1 ? [.inList(operand, fixed, isNegated: false, at: location)] : []
    return list + (list.isEmpty ? elements : varying).map { .operation("=", [operand, $0], at: location) }
  }

  /// An expression that holds an operand several times: nested, it doubles with each level.
  func bounded(_ expression: Expression, at location: Int?) throws(SQLError) -> Expression {
    guard !expression.isLarger(than: 200_000), !expression.isTooDeep else { throw Nesting.tooDeep.at(location) }
    return expression
  }

  /// As in PostgreSQL, each comparison computes its operands. They are bound once where that does not show.
  private mutating func between(
    _ operands: [ExpressionSyntax], isSymmetric: Bool, at location: Int?
  ) throws(SQLError) -> Expression {
    if case .row = operands[0] { return try comparingEach(between: operands, isSymmetric: isSymmetric, at: location) }
    let before = mark
    let bound = try unsettled(operands)
    if bound.contains(where: readsVolatileCall) {
      try rewind(to: before)
      return try comparingEach(between: operands, isSymmetric: isSymmetric, at: location)
    }
    func test(_ low: Int, _ high: Int) throws(SQLError) -> [Expression] {
      [
        try operation(">=", left: bound[0], right: bound[low], operands: [operands[0], operands[low]], at: location),
        try operation("<=", left: bound[0], right: bound[high], operands: [operands[0], operands[high]], at: location),
      ]
    }
    let straight = Expression.and(try test(1, 2))
    return try bounded(isSymmetric ? .or([straight, .and(try test(2, 1))]) : straight, at: location)
  }

  /// `= ANY (ARRAY[…])` is IN, `<> ALL (ARRAY[…])` is NOT IN.
  package mutating func quantified(
    _ name: String, _ operand: ExpressionSyntax, _ array: ExpressionSyntax, isAll: Bool, at location: Int?
  ) throws(SQLError) -> Expression {
    guard case .array(let elements, _) = array, !elements.isEmpty, elements.allSatisfy(\.isPlainValue),
      (name == "=" && !isAll) || (name == "<>" && isAll)
    else { return try compared(name, operand, withEachOf: array, isAll: isAll, at: location) }
    if let own = try ownMembership(operand, elements, isNegated: isAll, at: location) { return own }
    let before = mark
    let test = try membership(operand, elements, at: location)
    // The literals of a list take the operand's type, and those of an array do not. These types would compare them otherwise.
    let value = if case .inList(let value, _) = test { value } else { test.operands.first ?? test }
    if [.float4, .char, .citext].contains(value.type.kind) {
      try rewind(to: before)
      return try compared(name, operand, withEachOf: array, isAll: isAll, at: location)
    }
    return isAll ? .not(test) : test
  }
}

extension ExpressionSyntax {
  /// Whether it is a literal or a parameter.
  fileprivate var isPlainValue: Bool {
    switch self {
    case .constant, .parameter: true
    default: false
    }
  }
}

extension SQLError {
  /// The same error, pointing at a place if it did not point yet.
  package func at(_ location: Int?) -> SQLError {
    guard position == nil, let location else { return self }
    var error = self
    error.position = location + 1
    return error
  }
}
