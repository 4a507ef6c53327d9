import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

extension ExpressionBinder {
  package mutating func function(_ written: FunctionCallSyntax) throws(SQLError) -> Expression {
    let call = try withoutVoidParameters(written)
    if let special = try specialCall(call) { return special }
    let (resolved, expression) = try resolvedCall(call.name.last ?? "", call)
    return resolved.returnsSet ? try setValue(expression, resolved, column: nil, call) : expression
  }

  /// - Returns: nil for a plain call of a built-in function. Those nest deepest, so this large frame is gone before their arguments are bound.
  @inline(never)
  private mutating func specialCall(_ call: FunctionCallSyntax) throws(SQLError) -> Expression? {
    if let part = call.unsupportedPart { throw .unsupported(part, at: call.location) }
    let name = call.name.last ?? ""
    if let json = try JSONBinder.bind(call, in: &self) { return json }
    if call.name == ["merge_action"], call.arguments.isEmpty, context.dialect >= .postgres18 {
      guard (try? scopes.resolve([RowVersions.actionName], at: nil)) != nil else {
        throw SQLError(
          .syntaxError, "MERGE_ACTION() can only be used in the RETURNING list of a MERGE command", at: call.location)
      }
      return try bindUnsettled(.column([RowVersions.actionName], at: nil))
    }
    if let part = try variablePart(call) { return part }
    if call.name == ["grouping"] {
      if scopes.isOuter(call) { return parameters.outerValue(.call(call), .int4) }
      guard let grouping else {
        throw SQLError(
          .groupingError, "arguments to GROUPING must be grouping expressions of the associated query level",
          at: call.arguments.first?.location)
      }
      return try grouping.missing(try unsettled(call.arguments), at: call.arguments.first?.location)
    }
    if let own = try ownFunction(call) { return own }
    if let later = try laterFunction(call) { return later }
    let isOfExtension = context.isOfExtension(call)
    if call.name.count > 1, call.name[0] != "pg_catalog", !isOfExtension {
      guard call.name[0] == "information_schema", name.hasPrefix("_pg_") else {
        try context.requireNoRefusedFunction(call)
        throw try undefinedFunction(call)
      }
    }
    if call.window != nil, !isOfExtension { try context.requireNoRefusedFunction(call) }
    if let window = call.window { return try windowFunction(name, call, over: window) }
    if call.isWithinGroup || FunctionCatalog.hasAggregate(named: name, in: context.dialect)
      || isOfExtension && meansAggregateOfExtension(call)
    {
      return try aggregate(name, call)
    }
    try call.requireNoPartOfAggregate()
    if WindowCall.Function(rawValue: name) != nil, name != WindowCall.Function.aggregate.rawValue {
      throw SQLError(.wrongObjectType, "window function \(name) requires an OVER clause", at: call.location)
    }
    if let own = try functionOf18(name, call) { return own }
    if let session = try sessionFunction(name, call) { return session }
    if FunctionCatalog.functions(named: name, in: context.dialect).isEmpty, !isOfExtension {
      if let field = try fieldOfRow(call) { return field }
      try context.requireNoRefusedFunction(call)
      if Extension.providing(function: name) != nil || Extension.type(named: name) != nil {
        throw try undefinedFunction(call)
      }
    }
    return nil
  }

  /// JDBC passes a parameter of type `void` in the place of each `OUT` parameter, and PostgreSQL leaves these out.
  mutating func withoutVoidParameters(_ written: FunctionCallSyntax) throws(SQLError) -> FunctionCallSyntax {
    guard written.argumentNames.isEmpty, context.arguments == nil else { return written }
    var call = written
    for place in call.arguments.indices.reversed() {
      switch call.arguments[place] {
      case .parameter(let number, _) where (1..<parameters.userCount + 1).contains(number):
        if parameters.types[number - 1].kind == .void { call.arguments.remove(at: place) }
      case .cast(.parameter, let type, _) where type.names.last == "void":
        _ = try bindUnsettled(call.arguments.remove(at: place))
      default: break
      }
    }
    return call
  }

  /// Finds the function, and coerces the arguments.
  mutating func resolvedCall(
    _ name: String, _ call: FunctionCallSyntax
  ) throws(SQLError) -> (ResolvedCall, Expression) {
    var call = call
    let isInOrder = call.argumentNames.isEmpty
    if !isInOrder { try putInOrder(name, &call) }
    var arguments = try unsettled(call.arguments)
    let takesElements =
      call.isVariadic
      && FunctionCatalog.functions(named: name, in: context.dialect).contains { $0.variadicType == .any }
    let (hasArrayOfRest, casts, location) = (call.isVariadic && !takesElements, context.implicitCasts, call.location)
    let dialect = context.dialect
    func resolve(_ given: [Expression]) throws(SQLError) -> ResolvedCall {
      do {
        return try FunctionCatalog.resolveFunction(
          name, given.map(\.type), hasArrayOfRest: hasArrayOfRest, casts: casts, in: dialect)
      } catch { throw error.at(location) }
    }
    var resolved = try resolve(arguments)
    if let names = try namesInByteOrder(arguments, takenAs: resolved.argumentTypes) {
      (arguments, resolved) = (names, try resolve(names))
    }
    if let names = context.names, let id = resolved.function, Extension.owning(id.rawValue) != nil {
      names.note(operator: id, at: call.location)
    }
    // Shown SQL must not lead to a user's namesake.
    if let names = context.names, isInOrder, !context.catalog.tables.ids(.function(named: name)).isEmpty {
      names.note(arguments: arguments.map(\.type.kind), takenAs: resolved.argumentTypes.map(\.kind), at: call.location)
    }
    let bound = try self.call(resolved, arguments, syntax: call.arguments)
    if let id = resolved.function, let owner = Extension.owning(id.rawValue),
      context.catalog.installed(extension: owner.name)?.immutableMembers.contains(id.rawValue) == true
    {
      return (resolved, bound.promisedImmutable)
    }
    guard takesElements, let id = resolved.function, FunctionCatalog.function(id)?.variadicType == .any else {
      return (resolved, bound)
    }
    guard bound.operands.last?.type.kind.element != nil else {
      throw SQLError(.datatypeMismatch, "VARIADIC argument must be an array", at: call.arguments.last?.location)
    }
    return (resolved, .call(.withElements, [.constant(.oid(id.rawValue), .oid)] + bound.operands, bound.type))
  }

  /// Brings arguments that were given by name to their places; what is left out between them gets its default.
  private mutating func putInOrder(_ name: String, _ call: inout FunctionCallSyntax) throws(SQLError) {
    let named =
      FunctionCatalog.functions(named: name, in: context.dialect)
      + FunctionCatalog.laterFunctions(named: name, in: context.dialect)
      + FunctionCatalog.extensionFunctions(named: name)
    let fitting = named.first { function in
      call.argumentNames.allSatisfy { $0.isEmpty || function.argumentNames.contains($0) }
    }
    guard let function = fitting else { throw try undefinedFunction(call) }
    var places: [Int: ExpressionSyntax] = [:]
    for (index, argument) in call.arguments.enumerated() {
      let place =
        call.argumentNames[index].isEmpty ? index : function.argumentNames.firstIndex(of: call.argumentNames[index])
      guard let place, places.updateValue(argument, forKey: place) == nil else { throw try undefinedFunction(call) }
    }
    let required = function.argumentTypes.count - function.defaults.count
    var ordered: [ExpressionSyntax] = []
    for place in 0...(places.keys.max() ?? 0) {
      if let given = places[place] {
        ordered.append(given)
      } else if place >= required {
        let text = function.defaults[place - required]
        ordered.append(
          .constant(
            text.hasPrefix("'") ? .string(String(text.dropFirst().prefix { $0 != "'" })) : .string(text), at: nil))
      } else {
        throw try undefinedFunction(call)
      }
    }
    (call.arguments, call.argumentNames) = (ordered, [])
  }

  package mutating func undefinedFunction(_ call: FunctionCallSyntax) throws(SQLError) -> SQLError {
    let types = try unsettled(call.arguments).map { TypeCatalog.format($0.type.unmodified) }
    return SQLError(
      .undefinedFunction,
      "function \(call.name.joined(separator: "."))(\(types.joined(separator: ", "))) does not exist",
      hint: "No function matches the given name and argument types. You might need to add explicit type casts.",
      at: call.location)
  }

  package mutating func aggregate(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> Expression {
    if call.isWithinGroup { return try orderedSet(name, call) }
    if scopes.isOuter(call) {
      var copy = self
      copy.isInsideAggregate = true
      return parameters.outerValue(.call(call), try copy.aggregateCall(name, call).type)
    }
    if isInsideAggregate {
      throw SQLError(.groupingError, "aggregate function calls cannot be nested", at: call.location)
    }
    guard grouping != nil else { throw .misplacedAggregate(in: clause, at: call.location) }
    isInsideAggregate = true
    defer { isInsideAggregate = false }
    let made = try aggregateCall(name, call)
    if ExpressionSyntax.call(call).parts.contains(where: \.hasSubquery), readsOnlyOuterColumns(made) {
      throw .unsupported(
        "a subquery in an aggregate of an outer query", hint: "Call the aggregate in the query whose columns it reads.",
        at: call.location)
    }
    let all = subqueries ?? []
    let sought = all.asked(by: made.parts).contains { all[$0].hasEffects } ? made : made.mapped(withFirstSubqueries)
    guard let column = grouping?.add(made, sought: sought) else {
      throw SQLError(.internalError, "an aggregate without groups")
    }
    return column
  }

  /// Whether an aggregate and its subqueries read columns of a query around this one, and none of this one.
  private func readsOnlyOuterColumns(_ call: AggregateCall) -> Bool {
    let inputs = call.parts + (subqueries?.inputs(of: call.parts) ?? [])
    return !inputs.contains(where: \.readsInput)
      && inputs.contains { $0.contains(where: parameters.isOuterColumn) }
  }

  /// Binds an aggregate's arguments where the caller has it.
  mutating func aggregateCall(_ name: String, _ call: FunctionCallSyntax) throws(SQLError) -> AggregateCall {
    let arguments = try unsettled(call.arguments)
    let resolved: ResolvedAggregate
    do {
      resolved = try FunctionCatalog.resolveAggregate(
        name, arguments.map(\.type), casts: context.implicitCasts, in: context.dialect)
    } catch { throw error.at(call.location) }
    if arguments.isEmpty, !call.isStar {
      throw SQLError(
        .wrongObjectType, "\(name)(*) must be used to call a parameterless aggregate function", at: call.location)
    }
    var coerced: [Expression] = []
    for (index, argument) in arguments.enumerated() {
      coerced.append(
        try coerce(argument, to: resolved.argumentTypes[index], .implicit, at: call.arguments[index].location))
    }
    if name == "min" || name == "max", coerced.contains(where: { context.ordersJSONByLanguage(in: $0.type) }) {
      throw .unsupportedOrderOfJSON(in: "\(name) of arrays with jsonb", at: call.location)
    }
    var filter: Expression?
    if let condition = call.filter {
      let outer = clause
      clause = "FILTER"
      filter = try bindCondition(condition)
      for argument in coerced { guardSubqueries(in: argument, skipped: [], taken: filter) }
      clause = outer
    }
    for argument in call.isDistinct ? coerced : [] { try argument.type.requireOrder(at: call.location) }
    var order: [AggregateOrder] = []
    for item in call.orderBy {
      let (key, isDescending) = try item.key(try bind(item.expression))
      try key.type.requireOrder(at: item.expression.location)
      if call.isDistinct, !(coerced + arguments).contains(where: { $0.isSame(as: key) }) {
        throw SQLError(
          .invalidColumnReference,
          "in an aggregate with DISTINCT, ORDER BY expressions must appear in argument list",
          at: item.expression.location)
      }
      order.append(
        AggregateOrder(
          key: try context.orderedJSON(key) ?? key, descending: isDescending,
          nullsFirst: item.nullsFirst ?? isDescending))
    }
    return AggregateCall(
      function: resolved.aggregate, arguments: resolved.operands(coerced), isDistinct: call.isDistinct, filter: filter,
      type: resolved.resultType.shaped(like: coerced), order: order)
  }
}

extension FunctionCallSyntax {
  /// For the call of a plain function.
  func requireNoPartOfAggregate() throws(SQLError) {
    if isPlain { return }
    let name = name.last ?? ""
    let parts = [
      (isStar, "\(name)(*)"), (isDistinct, "DISTINCT"), (isWithinGroup, "WITHIN GROUP"), (!orderBy.isEmpty, "ORDER BY"),
      (filter != nil, "FILTER"),
    ]
    let message = parts.first(where: \.0).map { "\($1) specified, but \(name) is not an aggregate function" }
    throw SQLError(
      .wrongObjectType, message ?? "OVER specified, but \(name) is not a window function nor an aggregate function",
      at: location)
  }
}
