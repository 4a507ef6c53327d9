import Binder
import Executor
import Expressions
import Keys
import Schema
import SessionState
import Syntax
import Values

/// `CREATE AGGREGATE`. An aggregate is a function whose traits say how it is computed.
extension Definer {
  func createAggregate(_ given: CreateAggregateSyntax) async throws(SQLError) {
    var syntax = given
    try await session.placeTemporary(&syntax.name)
    let (changes, context) = (try schemaChanges("CREATE AGGREGATE", isOneStep: false), bindingContext())
    guard let stateName = syntax.state else { throw SQLError("42P13", "aggregate stype must be specified") }
    guard !syntax.step.isEmpty else { throw SQLError("42P13", "aggregate sfunc must be specified") }
    let state = try context.parameter("", stateName)
    let stateType = state.declared == nil ? state.type : try context.type(stateName)
    let parameters = try syntax.parameters.map { own throws(SQLError) in try context.parameter(own.name, own.type) }
    let step = try part(named: syntax.step, taking: ([state] + parameters).map(\.type.kind), first: state.declared)
    let final = try syntax.final.map { name throws(SQLError) in
      try part(named: name, taking: [state.type.kind], first: state.declared)
    }
    guard step.result == state.type.kind || step.result.isPolymorphic else {
      throw SQLError(
        .datatypeMismatch,
        "return type of transition function \(syntax.step.joined(separator: ".")) is not \(state.typeName)")
    }
    let (ofStep, ofFinal) = (
      catalog.tables[TableID(step.id)]?.function, final.flatMap { catalog.tables[TableID($0.id)]?.function }
    )
    // Dumps take the name of the state's type from the step.
    guard state.declared == nil || ofStep?.parameters.first?.declared == state.declared else {
      throw .unsupported("an aggregate whose state is a row or of a domain, with a polymorphic step,")
    }
    if step.isStrict, syntax.initial == nil, parameters.first?.type.kind != state.type.kind {
      throw SQLError(
        "42P13",
        "must not omit initial value when transition function is strict and transition type is not compatible with input type"
      )
    }
    if let text = syntax.initial, !state.type.kind.isPolymorphic {
      _ = try TextFormat.parse(text, as: stateType, settings: context.format, now: context.now)
    }

    var function = FunctionDescriptor(
      name: syntax.name.name, parameters: parameters, result: final.map { SQLType($0.result) } ?? state.type,
      returnsSet: false, columns: [], body: "SELECT NULL", isStrict: false, volatility: .immutable)
    function.declaredResult = final == nil ? state.declared : ofFinal?.declaredResult
    let ids = Set([step, final].compactMap { $0.map { TableID($0.id) } }).filter { catalog.tables[$0] != nil }
    function.dependencies = ids.sorted().map { ViewDefinition.Dependency(relation: $0, columns: []) }
    let schema = try schema(ofNew: syntax.name).value
    var object = TableDescriptor(.function(function), schema: schema, name: function.objectName)
    object.traits.aggregate = AggregateDefinition(
      step: step.id, final: final?.id, state: stateType, initial: syntax.initial)
    guard let known = catalog.relation(schema: schema, name: object.name) else {
      try await changes.change(.createObject(object))
      return
    }
    guard syntax.replaces else {
      throw SQLError("42723", "function \"\(function.name)\" already exists with same argument types")
    }
    _ = try authorize(changing: known)
    guard known.traits.aggregate != nil else { throw SQLError(.wrongObjectType, "cannot change routine kind") }
    guard known.function?.result == function.result else {
      throw SQLError("42P13", "cannot change return type of existing function")
    }
    try await changes.redefine(known.id) { ($0.kind, $0.traits) = (object.kind, object.traits) }
  }

  /// The function that takes these types as they are.
  /// - Parameter first: the row type or domain of the first one.
  func part(named name: [String], taking types: [TypeKind], first: DeclaredType? = nil) throws(SQLError)
    -> (id: UInt32, result: TypeKind, isStrict: Bool)
  {
    typealias Candidate = (id: UInt32, types: [TypeKind], result: TypeKind, isStrict: Bool)
    var all: [Candidate] = []
    if name.count == 1 || name[0] == "pg_catalog" {
      for own in FunctionCatalog.functions(named: name.last ?? "", in: facts.dialect)
      where own.kind == .function && !own.returnsSet {
        all.append((own.id.rawValue, own.argumentTypes, own.returnType, own.isStrict))
      }
    }
    for object in bindingContext().ownFunctions(named: name) where object.traits.aggregate == nil {
      guard let own = object.function, !own.returnsSet else { continue }
      if let first, let taken = own.parameters.first?.declared, taken != first { continue }
      all.append((object.id.rawValue, own.parameters.map(\.type.kind), own.result.kind, own.isStrict))
    }
    let schemas = bindingContext().searchPath.routineSchemas(for: name)
    all = schemas.flatMap { schema in all.filter { catalog.tables[TableID($0.id)]?.schema ?? "pg_catalog" == schema } }
    let generic = all.first { own in
      own.types.count == types.count && zip(own.types, types).allSatisfy { $0 == $1 || $0.isPolymorphic }
    }
    guard let found = all.first(where: { $0.types == types }) ?? generic else {
      let shown = types.map { TypeCatalog.format(SQLType($0)) }.joined(separator: ", ")
      throw SQLError(.undefinedFunction, "function \(name.joined(separator: "."))(\(shown)) does not exist")
    }
    if FunctionCatalog.function(FunctionID(found.id))?.isImplemented == false {
      throw .unsupported("the function \(name.joined(separator: "."))")
    }
    if let object = catalog.tables[TableID(found.id)] { try rights.require(.execute, on: object) }
    let actual = try? Polymorphism(found.types, types).actual(found.result, for: .unknown)
    return (found.id, actual ?? found.result, found.isStrict)
  }
}
