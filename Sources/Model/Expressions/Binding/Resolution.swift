import Values

// How a name over argument types finds its function or operator: PostgreSQL manual, 10.2 "Operators" and 10.3 "Functions".

/// A name and arguments resolved to one function, or to a cast in the form of a call.
package struct ResolvedCall: Sendable {
  package enum Target: Sendable {
    case function(FunctionID)
    /// `int4('5')`: a type's name as that of a function.
    case cast(SQLType)
  }

  package let target: Target
  /// What each argument must be coerced to; an argument of pseudo-type `any` keeps its own type.
  package let argumentTypes: [SQLType]
  package let resultType: SQLType
  package let returnsSet: Bool
  /// Arguments from here on are the elements of one array, of this type.
  let packed: (start: Int, type: SQLType)?
  /// What stands for the parameters that the call left out.
  let defaults: [Expression]

  package var function: FunctionID? { if case .function(let id) = target { id } else { nil } }

  /// The call over arguments that have their types.
  package func expression(_ arguments: [Expression]) -> Expression {
    guard case .function(let id) = target else {
      return .cast(arguments[0], to: resultType, isExplicit: true)
    }
    var arguments = arguments
    if let packed {
      let elements = Array(arguments[packed.start...])
      arguments.removeSubrange(packed.start...)
      arguments.append(
        elements.isEmpty
          ? .constant(.array(ArrayValue([], of: packed.type.kind.element ?? .text)), packed.type)
          : .call(.array, elements, packed.type))
    }
    return .call(id, arguments + defaults, resultType)
  }
}

extension FunctionCatalog {
  /// Finds the operator for operands of these types; `left` is nil for a prefix operator.
  /// - Throws: 42883 where none fits, 42725 where several fit equally, 0A000 for one that PostgreSQL has alone.
  package static func resolveOperator(
    _ name: String, left: SQLType?, right: SQLType, casts: ImplicitCasts = [],
    where isThere: (FunctionID) -> Bool = { _ in true }
  ) throws(SQLError) -> ResolvedCall {
    let name = name == "!=" ? "<>" : name
    let operands = (left.map { [$0] } ?? []) + [right]
    let isExtended = operands.map(\.kind).includeExtension
    let all = (tables.operatorsByName[name] ?? []).filter { ($0.left != nil) == (left != nil) }
    let fitting = all.filter { isExtended || $0.left == nil || ![$0.left ?? $0.right, $0.right].includeExtension }
    let named = fitting.isEmpty ? all : fitting
    func described() -> String {
      (left.map { "\($0.sqlName) " } ?? "") + name + " \(right.sqlName)"
    }

    // An unknown operand is first taken to be of the other's type.
    var assumed = operands.map(\.kind)
    if assumed.count == 2 {
      if assumed[0] == .unknown { assumed[0] = assumed[1] } else if assumed[1] == .unknown { assumed[1] = assumed[0] }
    }
    if !assumed.contains(.unknown),
      let exact = named.first(where: { $0.right == assumed.last && ($0.left == nil || $0.left == assumed[0]) })
    {
      guard let candidate = Candidate(exact) else { throw .lost }
      return try candidate.call(operands, "operator \(described())")
    }
    switch selectOverload(
      named.filter { isThere($0.function) }.compactMap { Candidate($0) }, for: operands.map(\.kind), casts: casts)
    {
    case .one(let winner): return try winner.call(operands, "operator \(described())")
    case .none:
      throw SQLError(
        .undefinedFunction, "operator does not exist: \(described())",
        hint: left == nil
          ? "No operator matches the given name and argument type. You might need to add an explicit type cast."
          : "No operator matches the given name and argument types. You might need to add explicit type casts.")
    case .several:
      throw SQLError(
        .ambiguousFunction, "operator is not unique: \(described())",
        hint: "Could not choose a best candidate operator. You might need to add explicit type casts.")
    }
  }

  /// Finds the function for arguments of these types.
  /// - Parameter hasArrayOfRest: `VARIADIC` stands before the last argument.
  /// - Throws: 42883 where none fits, 42725 where several fit equally, 0A000 for one that PostgreSQL has alone.
  package static func resolveFunction(
    _ name: String, _ arguments: [SQLType], hasArrayOfRest: Bool = false, casts: ImplicitCasts = [],
    in dialect: Dialect = .postgres15
  ) throws(SQLError) -> ResolvedCall {
    let all = overloads(name, for: arguments, in: dialect).filter { $0.kind != .aggregate }.compactMap {
      Candidate($0, argumentCount: arguments.count, hasArrayOfRest: hasArrayOfRest)
    }
    // A variadic function gives way to one that has the same parameters by itself.
    let candidates = all.filter { candidate in
      candidate.packedFrom == nil || !all.contains { $0.packedFrom == nil && $0.types == candidate.types }
    }
    let kinds = arguments.map(\.kind)
    if !kinds.contains(.unknown), let exact = candidates.first(where: { $0.types == kinds }) {
      return try exact.call(arguments, described(name, arguments))
    }
    if arguments.count == 1, let cast = try castCall(name, arguments[0]) { return cast }
    return try resolve(name, arguments, candidates, casts).call(arguments, described(name, arguments))
  }

  /// `text(5)`, `date('2024-05-17')`: where no function fits exactly, the name of a type converts the argument, if that takes
  /// no function.
  private static func castCall(_ name: String, _ argument: SQLType) throws(SQLError) -> ResolvedCall? {
    guard let type = (try? TypeCatalog.named(name)) ?? Extension.type(named: name).map({ SQLType($0) }) else {
      return nil
    }
    if type.representation == .none, TypeCatalog.entry(type.kind).type != "p",
      argument.kind.isText || argument.kind == .unknown
    {
      throw .notImplemented("the type \(name)")
    }
    guard type.representation != .none, type.kind != .unknown,
      let cast = cast(from: argument.kind, to: type.kind), cast.method == .relabel || cast.method == .text
    else { return nil }
    return ResolvedCall(
      target: .cast(type), argumentTypes: [argument.kind == .unknown ? type : argument], resultType: type,
      returnsSet: false, packed: nil, defaults: [])
  }

  /// Finds the aggregate for arguments of these types; `count(*)` has none.
  /// - Throws: as `resolveFunction`.
  package static func resolveAggregate(
    _ name: String, _ arguments: [SQLType], casts: ImplicitCasts = [], in dialect: Dialect = .postgres15
  ) throws(SQLError) -> ResolvedAggregate {
    let candidates = overloads(name, for: arguments, in: dialect).filter { $0.kind == .aggregate }.compactMap {
      Candidate($0, argumentCount: arguments.count, hasArrayOfRest: false)
    }
    let winner = try resolve(name, arguments, candidates, casts)
    let id = AggregateID(winner.function.id.rawValue)
    guard tables.aggregates[id] != nil else {
      throw .notImplemented("the aggregate \(described(name, arguments))")
    }
    if tables.aggregates[id]?.kind.makesJSONObject == true { try requireJSONKey(arguments[0]) }
    let (types, result) = try winner.settled(arguments)
    let collation = try collation(among: arguments)
    if let collation, name == "min" || name == "max" { try requireCollation(of: collation) }
    return ResolvedAggregate(aggregate: id, argumentTypes: types, resultType: result.collated(like: collation))
  }

  private static func overloads(_ name: String, for arguments: [SQLType], in dialect: Dialect) -> [BuiltinFunction] {
    let named = functions(named: name, in: dialect) + laterFunctions(named: name, in: dialect)
    if named.isEmpty { return extensionFunctions(named: name) }
    return arguments.map(\.kind).includeExtension ? named : named.filter { !$0.argumentTypes.includeExtension }
  }

  private static func described(_ name: String, _ types: [SQLType]) -> String {
    "\(name)(\(types.map(\.sqlName).joined(separator: ", ")))"
  }

  private static func resolve(
    _ name: String, _ arguments: [SQLType], _ candidates: [Candidate], _ casts: ImplicitCasts
  ) throws(SQLError) -> Candidate {
    let kinds = arguments.map(\.kind)
    if !kinds.contains(.unknown), let exact = candidates.first(where: { $0.types == kinds }) { return exact }
    switch selectOverload(candidates, for: kinds, casts: casts) {
    case .one(let winner): return winner
    case .none:
      throw SQLError(
        .undefinedFunction, "function \(described(name, arguments)) does not exist",
        hint: "No function matches the given name and argument types. You might need to add explicit type casts.")
    case .several:
      throw SQLError(
        .ambiguousFunction, "function \(described(name, arguments)) is not unique",
        hint: "Could not choose a best candidate function. You might need to add explicit type casts.")
    }
  }
}

extension SQLError {
  fileprivate static let lost = SQLError(.internalError, "an operator has no function in the catalog")

  /// For what PostgreSQL has and this database has not.
  package static func notImplemented(_ what: String) -> SQLError {
    SQLError(.featureNotSupported, "\(what) is not supported yet")
  }
}

/// A function that may be meant, with one parameter type for each argument.
private struct Candidate: Overload {
  var function: BuiltinFunction
  var types: [TypeKind]
  /// The arguments from here on are elements of the last parameter.
  var packedFrom: Int?
  var missingCount = 0

  init?(_ definition: BuiltinOperator) {
    guard let function = FunctionCatalog.function(definition.function) else { return nil }
    self.function = function
    types = (definition.left.map { [$0] } ?? []) + [definition.right]
  }

  /// Nil where the function does not take so many arguments.
  init?(_ function: BuiltinFunction, argumentCount count: Int, hasArrayOfRest: Bool) {
    self.function = function
    types = function.argumentTypes
    if hasArrayOfRest {
      guard function.variadicType != nil, function.variadicType != .any, types.count == count else { return nil }
      return
    }
    if let element = function.variadicType, count >= types.count {
      let start = types.count - 1
      types.removeLast()
      types += Array(repeating: element, count: count - start)
      if element != .any { packedFrom = start }
      return
    }
    guard types.count >= count, types.count - count <= function.defaults.count else { return nil }
    missingCount = types.count - count
    types.removeLast(missingCount)
  }

  /// What the arguments are to become, and what the call yields.
  func settled(_ arguments: [SQLType]) throws(SQLError) -> ([SQLType], SQLType) {
    let isGeneric = types.contains(where: \.isPolymorphic)
    let generic = try isGeneric ? Polymorphism(types, arguments.map(\.kind)) : nil
    var settled: [SQLType] = []
    for (type, argument) in zip(types, arguments) {
      if type == .any || type == argument.kind {
        settled.append(argument)
      } else if let generic, type.isPolymorphic {
        let actual = try generic.actual(type, for: argument.kind)
        settled.append(actual == argument.kind ? argument : SQLType(actual))
      } else {
        settled.append(SQLType(type))
      }
    }
    guard let generic, function.returnType.isPolymorphic else { return (settled, SQLType(function.returnType)) }
    return (settled, SQLType(try generic.actual(function.returnType, for: .unknown)))
  }

  func call(_ arguments: [SQLType], _ described: String) throws(SQLError) -> ResolvedCall {
    guard function.isImplemented else {
      throw .notImplemented(described.hasPrefix("operator") ? "the \(described)" : "the function \(described)")
    }
    let (types, result) = try settled(arguments)
    var defaults: [Expression] = []
    for (text, type) in zip(function.defaults.suffix(missingCount), function.argumentTypes.suffix(missingCount)) {
      defaults.append(.constant(try Self.value(text, type), SQLType(type)))
    }
    let packed = packedFrom.map { (start: $0, type: SQLType(function.argumentTypes.last ?? .textArray)) }
    return try ResolvedCall(
      target: .function(function.id), argumentTypes: types, resultType: result, returnsSet: function.returnsSet,
      packed: packed, defaults: defaults
    ).collated(for: arguments)
  }

  /// A parameter's default: a number, a truth value, or a text with its type.
  private static func value(_ sql: String, _ type: TypeKind) throws(SQLError) -> Datum {
    guard sql.hasPrefix("'"), let end = sql.dropFirst().firstIndex(of: "'") else {
      return try TextFormat.parse(sql, as: SQLType(type), now: 0)
    }
    return try TextFormat.parse(String(sql[sql.index(after: sql.startIndex)..<end]), as: SQLType(type), now: 0)
  }
}
