import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// A call of a function that a user wrote.
package struct OwnCall {
  /// With the types that it has in this call.
  package var function: FunctionDescriptor
  /// One for each parameter.
  package var arguments: [Expression]
  /// In which its body is bound.
  package var context: BindingContext
  package var location: Int?
  var id = TableID(0)
  /// Whether the call stands in the body of the same function, or below too many others.
  var isRecursive = false
  /// The name of its value as a column.
  var column = ""
  /// A type with the collation of its value; nil where the body decides that.
  var resultCollation: TypeKind?

  /// Whether the session runs its statements. Any other function's query takes the place of the call.
  var isRoutine: Bool {
    let results = ([function.declaredResult] + function.columns.map(\.declared)).compactMap { $0 }
    // Where no routine can run, a function of replication comes with a body.
    return isRecursive || SessionRoutine(id) != nil && function.body.isEmpty || FunctionBody.isRoutine(function)
      || results.contains { context.catalog.columnDomain($0)?.needsSession == true } || changesRole
  }

  /// Whether the function is to run as its owner, in a statement that Apus has written. Only the session can restrict it.
  private var changesRole: Bool {
    guard let roles = context.roles.codeRoles, context.calledFunctions == nil, !context.isForDefinition,
      let owner = context.catalog.tables[id]?.access.owner
    else { return false }
    return roles.lowers(to: owner)
  }

  /// With a query that only has the result's types. A definition must not depend on a body: a restore has no search path, and
  /// creates later what the body reads.
  var withoutBody: OwnCall {
    guard function.traits.language == .sql else { return self }
    let fields = function.result.composite == nil ? context.shapes.fields(of: function.result) : nil
    let types = fields?.map(\.type) ?? [function.result]
    let nulls = types.map { $0.kind == .void ? "NULL" : "NULL::" + Deparser.name(ofConstant: $0) }
    var call = self
    (call.function.body, call.context.isStored) = ("SELECT \(nulls.joined(separator: ", ")) WHERE true", true)
    return call
  }

  /// - Throws: 42601 for a function in FROM whose columns are not known.
  func requireColumns() throws(SQLError) {
    guard function.result == .record else { return }
    throw SQLError(
      .syntaxError, "a column definition list is required for functions returning \"record\"", at: location)
  }

  /// Whether only the function's declaration makes its value immutable. An argument may rest on such a declaration, too.
  func needsPromise(_ value: Expression) -> Bool {
    function.volatility == .immutable && !value.type.holdsRows && value.volatility == .stable
      && arguments.allSatisfy { $0.fixing(.standard)?.volatility == .immutable }
  }

  /// The condition under which a strict function runs.
  var premise: Expression? { function.isStrict ? .conjunction(arguments.map { .not(.isNull($0)) }) : nil }
}

extension ExpressionBinder {
  /// Finds the function that a call means (PostgreSQL manual, 10.3).
  /// - Returns: nil where that is no user's.
  mutating func resolvedOwnFunction(_ written: FunctionCallSyntax, isProcedure: Bool = false) throws(SQLError)
    -> OwnCall?
  {
    let call = isProcedure ? written : try withoutVoidParameters(written)
    if !context.isStored { try context.requireUsage(ofSchema: call.name.dropLast().last, at: call.location) }
    let named = try ownCallees(of: call)
    if named.isEmpty { return nil }
    if call.argumentNames.drop(while: \.isEmpty).contains("") {
      throw SQLError(.syntaxError, "positional argument cannot follow named argument", at: call.location)
    }
    return try ownCall(call, among: named, try unsettled(call.arguments), isProcedure: isProcedure)
  }

  /// The same for arguments that are bound already.
  mutating func ownCall(
    _ call: FunctionCallSyntax, among named: [TableDescriptor], _ given: [Expression], isProcedure: Bool = false
  ) throws(SQLError) -> OwnCall {
    let best: Candidate?
    do throws(SQLError) {
      best = try FunctionChoice(for: call, among: named, in: context).best(for: given.map(\.type), domain: domain)
    } catch { throw isProcedure ? error.ofProcedure : error }
    guard let chosen = best, let object = named.first(where: { $0.id == chosen.ownID }),
      var function = object.function.map(context.shaped)
    else {
      let error = try undefinedFunction(call)
      throw isProcedure ? error.ofProcedure : error
    }
    try function.requireCallable(asProcedure: isProcedure, with: given.map(\.type), at: call.location)
    context.names?.note(object: object.id, at: call.location)
    context.names?.note(arguments: given.map(\.type.kind), takenAs: chosen.types, at: call.location)
    let inner = try context.entering(object)
    var (values, declared, places) = (given, chosen.types, chosen.places)
    for (place, parameter) in function.parameters.enumerated() where !places.contains(place) {
      // The calling statement computes a default such as `nextval`, perhaps for each of its rows.
      var ofCaller = inner
      ofCaller.roles = context.roles
      ofCaller.searchPath = context.searchPath
      var binder = ExpressionBinder(context: ofCaller, parameters: parameters)
      (binder.clause, binder.rowsAreMany, binder.subqueries) = (clause, rowsAreMany, subqueries)
      values.append(try binder.bindUnsettled(try inner.syntax(of: parameter.defaultValue ?? "NULL")))
      (parameters, subqueries) = (binder.parameters, binder.subqueries)
      declared.append(parameter.type.kind)
      places.append(place)
    }
    let generic = try Polymorphism(declared, values.map(\.type.kind))
    let deciding = zip(declared, values).filter(\.0.isPolymorphic).map(\.1)
    try function.mapTypes { type, _ throws(SQLError) in
      type.kind.isPolymorphic ? SQLType(try generic.actual(type.kind, for: .unknown)).shaped(like: deciding) : type
    }
    var arguments: [Expression] = []
    for (place, parameter) in function.parameters.enumerated() {
      let isPacked = chosen.isPacked && place == function.parameters.count - 1
      let type = isPacked ? SQLType(parameter.type.kind.element ?? .text, parameter.type.modifier) : parameter.type
      var own: [Expression] = []
      for index in places.indices where places[index] == place {
        own.append(
          try coerce(values[index], to: type, .implicit, at: index < given.count ? call.arguments[index].location : nil)
        )
      }
      arguments.append(checked(isPacked ? .call(.array, own, parameter.type) : own[0], as: parameter.declared))
    }
    for (index, place) in chosen.places.enumerated()
    where !chosen.isPacked && [.anyElement, .anyNonArray].contains(chosen.types[index]) && !given[index].type.holdsRows
    {
      function.parameters[place].declared = domain(of: call.arguments[index])
    }
    function = context.shaped(function)
    if !call.columnDefinitions.isEmpty { function.result = try definedRow(of: call, for: function) }
    // A body that is a string is the user's text, which must not name objects by their ids.
    var body = inner
    body.isStored = function.dependencies != nil
    var own = OwnCall(function: function, arguments: arguments, context: body, location: call.location)
    (own.id, own.column) = (object.id, function.columns.first?.name ?? function.name)
    let entered = context.enteredFunctions
    own.isRecursive =
      entered.contains(own.id) || own.id == context.newFunction?.id || entered.count >= BindingContext.functionDepthMax
    try passCollation(of: given, call.arguments, at: chosen.places, to: &own)
    return context.skipsBodies ? own.withoutBody : own
  }

  /// The row that a column definition list describes.
  private func definedRow(of call: FunctionCallSyntax, for function: FunctionDescriptor) throws(SQLError) -> SQLType {
    guard function.result == .record else {
      throw SQLError(
        .syntaxError, "a column definition list is only allowed for functions returning \"record\"", at: call.location)
    }
    let fields = try call.columnDefinitions.map { column throws(SQLError) in
      RowShapes.Field(name: column.name, type: try context.type(column.type))
    }
    return context.shapes.type(of: fields)
  }
}

extension BindingContext {
  /// Each body that is being bound takes room on the stack, and may be bound twice for each body around it.
  fileprivate static let functionDepthMax = 12

  /// The function with the fields of the rows that it takes and returns.
  package func shaped(_ function: FunctionDescriptor) -> FunctionDescriptor {
    var function = function
    function.mapTypes { type, declared in
      guard let declared else { return type }
      guard let relation = catalog.tables[declared.id] else {
        let rows = SQLType(composite: declared.id.rawValue)
        return rows.isOfSystemRows ? SQLType(type.kind, rows.modifier) : type
      }
      if let base = relation.domain?.type { return base.composite == nil ? type : SQLType(type.kind, base.modifier) }
      return SQLType(type.kind, rowType(of: relation).modifier)
    }
    if function.columns.count > 1 {
      function.result = shapes.type(
        of: function.columns.map { RowShapes.Field(name: $0.name, type: $0.type) },
        domains: function.columns.map { $0.type.holdsRows ? nil : $0.declared })
    }
    return function
  }

  /// The context of a function's body, which sees no name of its caller.
  fileprivate func entering(_ function: TableDescriptor) throws(SQLError) -> BindingContext {
    // The defaults of parameters can call functions, too.
    guard enteredFunctions.count <= Self.functionDepthMax else { throw Nesting.tooDeep }
    var inner = self
    (inner.names, inner.arguments, inner.commonTables) = (nil, nil, [:])
    // Its defaults are stored SQL in any case.
    inner.beginStored(function.dependencies)
    try inner.enter(function: function)
    inner.enteredFunctions.append(function.id)
    calledFunctions?.note(function.id)
    return inner
  }
}

extension FunctionDescriptor {
  /// The type of each argument that a variadic parameter takes.
  package var variadicType: TypeKind? {
    guard isVariadic, let array = parameters.last?.type.kind else { return nil }
    return array == .anyArray ? .anyElement : array == .anyCompatibleArray ? .anyCompatible : array.element
  }

  fileprivate func requireCallable(asProcedure: Bool, with types: [SQLType], at location: Int?) throws(SQLError) {
    if isTrigger || isEventTrigger {
      throw SQLError(.featureNotSupported, "trigger functions can only be called as triggers")
    }
    if traits.isProcedure == asProcedure { return }
    let shown = "\(name)(\(types.map { TypeCatalog.format($0.unmodified) }.joined(separator: ", ")))"
    throw SQLError(
      .wrongObjectType, "\(shown) is \(asProcedure ? "not " : "")a procedure",
      hint: asProcedure ? "To call a function, use SELECT." : "To call a procedure, use CALL.", at: location)
  }
}
