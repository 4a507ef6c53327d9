import Values

/// The built-in functions, operators, casts and aggregates. What they are called, take and yield comes from PostgreSQL's own
/// catalogs; the module `Functions` holds what computes them.
package enum FunctionCatalog {
  package static var functions: [BuiltinFunction] { tables.functions }
  package static var operators: [BuiltinOperator] { tables.operators }

  package static func function(_ id: FunctionID) -> BuiltinFunction? { tables.functionsByID[id] }
  package static func functions(named name: String, in dialect: Dialect = .postgres15) -> [BuiltinFunction] {
    (dialect >= .postgres18 ? tables.functionsOf18[name] : nil) ?? tables.functionsByName[name] ?? []
  }

  /// Whether a function or an aggregate exists only in dialect 18.
  package static func needsDialect18(_ id: FunctionID) -> Bool {
    id.isOfSQLJSON || tables.onlyOf18.contains(id.withoutLetters)
  }

  /// Those of an extension whose name no function of `pg_catalog` has. `functions(named:)` leaves them out, since users' functions
  /// may have these names.
  package static func extensionFunctions(named name: String) -> [BuiltinFunction] {
    tables.extensionFunctions[name] ?? []
  }

  /// Those of later releases than PostgreSQL 15, which `functions(named:)` leaves out for the same reason. In dialect 18 they are
  /// ordinary functions.
  package static func laterFunctions(named name: String, in dialect: Dialect) -> [BuiltinFunction] {
    dialect >= .postgres18 ? [] : tables.laterFunctions[name] ?? []
  }

  /// Of all functions with one of some names, also those that no statement can name.
  package static func ids(named names: Set<String>) -> Set<FunctionID> {
    Set(tables.functionsByID.filter { names.contains($0.value.name) }.keys)
  }

  package static func aggregate(_ id: AggregateID) -> BuiltinAggregate? { tables.aggregates[id] }

  /// Whether there is a function, or an aggregate, of this name with any arguments.
  package static func hasFunction(named name: String, in dialect: Dialect) -> Bool {
    functions(named: name, in: dialect).contains { $0.kind != .aggregate }
  }
  package static func hasAggregate(named name: String, in dialect: Dialect) -> Bool {
    functions(named: name, in: dialect).contains { $0.kind == .aggregate }
  }
  /// Whether a function of this name yields rows instead of one value.
  package static func hasSetFunction(named name: String, in dialect: Dialect) -> Bool {
    functions(named: name, in: dialect).contains(where: \.returnsSet)
  }

  /// Routines that were defined and belong to no function of the catalog: a mistake in their names.
  package static var strayRoutines: [String] { tables.strayRoutines }

  /// `=` of a type with itself, as IN, NULLIF, CASE and joins use it.
  package static func equality(of type: TypeKind) -> FunctionID? { comparison("=", of: type) }

  /// One of `= <> < <= > >=` of a type with itself; nil for types without an order (json).
  package static func comparison(_ name: String, of type: TypeKind) -> FunctionID? {
    let type = type == .unknown ? SQLType.text : SQLType(type)
    return (try? resolveOperator(name, left: type, right: type))?.function
  }

  /// The name of the operator that a function stands behind.
  package static func operatorName(of function: FunctionID) -> String? { tables.operatorsByFunction[function]?.name }

  /// The operator that holds exactly when `function` does not, and the one with its operands swapped.
  package static func negator(of function: FunctionID) -> FunctionID? { related(to: function, by: \.negator) }
  package static func commutator(of function: FunctionID) -> FunctionID? { related(to: function, by: \.commutator) }

  private static func related(to function: FunctionID, by relation: KeyPath<BuiltinOperator, UInt32>) -> FunctionID? {
    guard let definition = tables.operatorsByFunction[function] else { return nil }
    return tables.operatorsByID[definition[keyPath: relation]]?.function
  }

  static let tables = Tables()

  /// Filled once, at first use.
  struct Tables: Sendable {
    private(set) var operators: [BuiltinOperator]
    private(set) var operatorsByName: [String: [BuiltinOperator]] = [:]
    private(set) var operatorsByID: [UInt32: BuiltinOperator] = [:]
    private(set) var operatorsByFunction: [FunctionID: BuiltinOperator] = [:]
    private(set) var functions: [BuiltinFunction] = []
    private(set) var functionsByID: [FunctionID: BuiltinFunction] = [:]
    private(set) var functionsByName: [String: [BuiltinFunction]] = [:]
    private(set) var extensionFunctions: [String: [BuiltinFunction]] = [:]
    private(set) var laterFunctions: [String: [BuiltinFunction]] = [:]
    /// All functions of each name that dialect 18 adds or changes a function of.
    private(set) var functionsOf18: [String: [BuiltinFunction]] = [:]
    private(set) var onlyOf18: Set<FunctionID> = []
    private(set) var aggregates: [AggregateID: BuiltinAggregate] = [:]
    private(set) var strayRoutines: [String] = []

    init() {
      var library = linkedFunctions()
      operators = BuiltinOperator.readAll() + BuiltinOperator.collated + library.operators
      for definition in operators {
        if definition.right != .any { operatorsByName[definition.name, default: []].append(definition) }
        operatorsByID[definition.oid] = definition
        // `?#` of boxes is another name for `&&`.
        if definition.name != "?#" || definition.left != .box { operatorsByFunction[definition.function] = definition }
      }
      library.defineComparisons(operators)
      readFunctions(library)
      addVariants()
    }

    /// No name leads to these.
    private mutating func addVariants() {
      for (function, definition) in functions.flatMap({ $0.variants(of: operatorsByFunction[$0.id]) }) {
        functionsByID[function.id] = function
        guard let definition else { continue }
        (operatorsByID[definition.oid], operatorsByFunction[function.id]) = (definition, definition)
      }
    }

    /// Gives each function of the catalog its routine, where there is one.
    private mutating func readFunctions(_ library: FunctionLibrary) {
      let routines = library.routines
      let hypothetical = Set(
        CatalogTable.aggregates.rows { row in
          let id = row.number()
          return row.character() == "h" ? id : 0
        })
      let castFunctions = Set(FunctionCatalog.casts.values.map(\.function))
      var used: Set<Routine> = []
      let unnamed = BuiltinFunction.own + BuiltinFunction.ofRows + SessionValue.allCases.map(\.signature)
      let own = (unnamed + BuiltinFunction.later + library.signatures).map {
        ($0, Routine.id($0.id.rawValue))
      }
      functions = (BuiltinFunction.readAll() + own).map { signature, source in
        let byID = Routine.id(signature.id.rawValue)
        let routine = routines[byID] == nil ? source : byID
        used.insert(routine)
        if routines[routine] == nil, castFunctions.contains(signature.id.rawValue), signature.argumentTypes.count == 1 {
          return BuiltinFunction(signature, .conversion(from: signature.argumentTypes[0], to: signature.returnType))
        }
        if routines[routine] == nil, BuiltinFunction.namesOfCatalog.contains(signature.name) {
          return BuiltinFunction(signature, BuiltinFunction.ofCatalog(signature.name))
        }
        return BuiltinFunction(signature, routines[routine])
      }
      let later = Set(BuiltinFunction.later.map(\.id))
      for function in functions {
        functionsByID[function.id] = function
        // Those of our own have a syntax instead of a name, and hypothetical-set aggregates have those of window functions.
        if !(9000..<10_000).contains(function.id.rawValue), !hypothetical.contains(function.id.rawValue) {
          if later.contains(function.id) {
            laterFunctions[function.name, default: []].append(function)
          } else {
            functionsByName[function.name, default: []].append(function)
          }
        }
        if function.kind == .aggregate, let aggregate = BuiltinAggregate(function) {
          aggregates[aggregate.id] = aggregate
        }
      }
      extensionFunctions = functionsByName.filter { $0.value.allSatisfy { Extension.owning($0.id.rawValue) != nil } }
      for name in extensionFunctions.keys { functionsByName[name] = nil }
      used.formUnion(readFunctionsOf18(routines))
      strayRoutines = routines.keys.filter { !used.contains($0) }.map { "\($0)" }.sorted()
    }

    /// - Returns: the routines that they use.
    private mutating func readFunctionsOf18(_ routines: [Routine: BuiltinFunction.Implementation]) -> [Routine] {
      for (name, later) in laterFunctions { functionsOf18[name] = (functionsByName[name] ?? []) + later }
      let later = Set(BuiltinFunction.later.map(\.id))
      return BuiltinFunction.readAll(.functions18).filter { !later.contains($0.0.id) }.map { listed, source in
        let earlier = functionsByID[listed.id]
        let own = Routine.id(listed.id.changedIn18.rawValue)
        var signature = listed
        if let earlier, routines[own] != nil || earlier.volatility != listed.volatility {
          signature.id = listed.id.changedIn18
        }
        let routine = [own, .id(listed.id.rawValue)].first { routines[$0] != nil } ?? source
        let ofCatalog =
          BuiltinFunction.namesOfCatalog.contains(listed.name) ? BuiltinFunction.ofCatalog(listed.name) : nil
        let function = BuiltinFunction(signature, routines[routine] ?? ofCatalog)
        let others = (functionsOf18[listed.name] ?? functionsByName[listed.name] ?? []).filter { $0.id != listed.id }
        functionsOf18[listed.name] = others + [function]
        if functionsByID[function.id] == nil { add(of18: function, inPlaceOf: listed.id) }
        return routine
      }
    }

    private mutating func add(of18 function: BuiltinFunction, inPlaceOf earlier: FunctionID) {
      functionsByID[function.id] = function
      operatorsByFunction[function.id] = operatorsByFunction[earlier]
      if function.id == earlier { onlyOf18.insert(function.id) }
      if function.kind == .aggregate, let aggregate = BuiltinAggregate(function) {
        aggregates[aggregate.id] = aggregate
      }
    }
  }
}

extension BuiltinFunction.Implementation {
  /// The function behind a cast; nil where values of the types are not held here.
  fileprivate static func conversion(from: TypeKind, to: TypeKind) -> Self? {
    guard from.representation != .none, to.representation != .none else { return nil }
    let cast = Cast(from: SQLType(from), to: SQLType(to), isExplicit: true)
    return .general { (arguments, context) throws(SQLError) in try cast.apply(try arguments.argument(0), context) }
  }
}
