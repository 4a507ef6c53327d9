import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The functions that compete for one call.
struct FunctionChoice {
  let call: FunctionCallSyntax
  let context: BindingContext
  private(set) var candidates: [Candidate] = []

  /// - Parameter own: the functions of users.
  init(for call: FunctionCallSyntax, among own: [TableDescriptor], in context: BindingContext) {
    self.call = call
    self.context = context
    let schemas = context.searchPath.routineSchemas(for: call.name)
    candidates = own.compactMap { object in
      guard let function = object.function.map(context.shaped) else { return nil }
      let parameters = function.parameters.map { own in
        let domain = own.declared.flatMap { context.catalog.tables[$0.id]?.domain == nil ? nil : $0 }
        return Candidate.Parameter(
          name: own.name, operand: .init(type: own.type, domain: domain), hasDefault: own.defaultValue != nil)
      }
      let rank = schemas.firstIndex(of: object.schema) ?? 0
      return Candidate(.own(object.id), rank: rank, parameters, element: function.variadicType, for: call)
    }
  }

  /// Adds those that PostgreSQL would find in `pg_catalog` and in the database's extensions.
  mutating func addBuiltIn() {
    let name = call.name.last ?? ""
    let schemas = context.searchPath.routineSchemas(for: call.name)
    for function in FunctionCatalog.functions(named: name, in: context.dialect)
      + FunctionCatalog.extensionFunctions(named: name)
    {
      guard let rank = context.rank(ofBuiltIn: function.id, among: schemas) else { continue }
      let requiredCount = function.argumentTypes.count - function.defaults.count
      let parameters = function.argumentTypes.enumerated().map { place, type in
        Candidate.Parameter(
          name: function.argumentNames.dropFirst(place).first ?? "", operand: .init(type: SQLType(type)),
          hasDefault: place >= requiredCount)
      }
      let candidate = Candidate(
        .builtIn(function.id), rank: rank, parameters, element: function.variadicType, for: call)
      if let candidate { candidates.append(candidate) }
    }
  }

  /// - Parameter domain: of an argument.
  /// - Returns: nil where none takes these types.
  /// - Throws: 42725 where several fit equally.
  func best(for types: [SQLType], domain: (ExpressionSyntax) -> DeclaredType?) throws(SQLError) -> Candidate? {
    let arguments = try types.enumerated().map { place, type throws(SQLError) in
      let matters = candidates.count > 1 && candidates.contains { $0.operands[place].domain != nil }
      // To find the domain of a call binds that again.
      if matters, case .call = call.arguments[place] { try context.depth.rewind() }
      var operand = Candidate.Operand(type: type, domain: matters ? domain(call.arguments[place]) : nil)
      operand.ancestors = context.ancestors(ofRowType: type)
      return operand
    }
    switch Candidate.select(among: candidates, for: arguments, casts: context.implicitCasts) {
    case .one(let chosen): return chosen
    case .none: return nil
    case .several:
      let shown = types.map { TypeCatalog.format($0.unmodified) }.joined(separator: ", ")
      throw SQLError(
        .ambiguousFunction, "function \(call.name.joined(separator: "."))(\(shown)) is not unique",
        hint: "Could not choose a best candidate function. You might need to add explicit type casts.",
        at: call.location)
    }
  }
}

extension ExpressionBinder {
  /// The functions of users that a call may mean; none where it means a built-in one.
  @inline(never)
  mutating func ownCallees(of call: FunctionCallSyntax) throws(SQLError) -> [TableDescriptor] {
    let name = call.name.last ?? ""
    let own = context.ownFunctions(named: call.name)
    if own.isEmpty { return [] }
    guard FunctionCatalog.knows(name, in: context.dialect) else {
      // The functions that only Apus has list no parameters. No user's function replaces them.
      var probe = self
      return call.name.count == 1 && (try? probe.sessionFunction(name, call)) != nil ? [] : own
    }
    let place = call.location.map { NameLog.Place($0, call.name) }
    let chosen: TableID?
    if let place, let known = callees[place] {
      chosen = known
    } else {
      chosen = try callee(of: call, among: own)
      if let place { callees[place] = .some(chosen) }
    }
    return own.filter { $0.id == chosen }
  }

  /// Lets the functions of users compete with their built-in namesakes.
  /// - Returns: nil unless a user's wins.
  private mutating func callee(of call: FunctionCallSyntax, among own: [TableDescriptor]) throws(SQLError) -> TableID? {
    let ofUsers = FunctionChoice(for: call, among: own, in: context)
    if ofUsers.candidates.isEmpty || call.isWithinGroup { return nil }
    // A subquery has binders of its own, which lack `callees`.
    if call.arguments.contains(where: \.hasSubquery) { try context.depth.rewind() }
    var probe = self
    let types = try probe.unsettled(call.arguments).map(\.type)
    callees = probe.callees
    var all = ofUsers
    all.addBuiltIn()
    guard let best = try all.best(for: types, domain: probe.domain) else { return nil }
    if case .builtIn(let id) = best.target {
      return lacks(id, for: call) ? try ofUsers.best(for: types, domain: probe.domain)?.ownID : nil
    }
    // Without an exact match, the name of a type is a cast.
    if call.name.count == 1, types.count == 1, best.types != [types[0].kind], !types[0].holdsRows,
      case .cast? = (try? FunctionCatalog.resolveFunction(call.name[0], types))?.target
    {
      return nil
    }
    return best.ownID
  }

  /// Whether Apus refuses a function of PostgreSQL. A user may then supply it.
  private func lacks(_ id: FunctionID, for call: FunctionCallSyntax) -> Bool {
    guard let function = FunctionCatalog.function(id) else { return false }
    if function.kind == .aggregate { return FunctionCatalog.aggregate(AggregateID(id.rawValue)) == nil }
    guard function.kind == .function, !function.isImplemented, JSONRecords(call, "to", argument: 0) == nil else {
      return false
    }
    var probe = self
    do throws(SQLError) { return try probe.sessionFunction(function.name, call) == nil } catch { return false }
  }
}

extension StatementBinder {
  /// For a call in FROM.
  func meansBuiltIn(_ call: FunctionCallSyntax, behind visible: [Scope]) throws(SQLError) -> Bool {
    var probe = ExpressionBinder(context: context, scopes: Scopes(visible, outer: outer), parameters: parameters)
    probe.subqueries = []
    return try probe.ownCallees(of: call).isEmpty
  }
}

extension BindingContext {
  /// The user's function without parameters that a name means; nil where there is none, or a built-in one comes first.
  package func ownFunction(withoutParameters names: [String]) throws(SQLError) -> TableDescriptor? {
    let own = ownFunctions(named: names).filter { $0.function?.parameters.isEmpty == true }
    var choice = FunctionChoice(for: FunctionCallSyntax(name: names, arguments: []), among: own, in: self)
    choice.addBuiltIn()
    return try choice.best(for: []) { _ in nil }?.ownID.flatMap { catalog.tables[$0] }
  }

  /// The functions of a name that users defined, in the order of the search path.
  package func ownFunctions(named names: [String]) -> [TableDescriptor] {
    let name = names.last ?? ""
    if isStored, names.count == 1, let id = StoredQuery.id(of: RelationSyntax(name: name)) {
      return catalog.tables[id].map { [$0] } ?? []
    }
    var named = catalog.tables.objects(.function(named: name))
    if let new = newFunction, new.function?.name == name {
      named = named.filter { $0.schema != new.schema || $0.name != new.name } + [new]
    }
    // Stored SQL calls the functions of users by their ids, so no later namesake changes its meaning.
    if named.isEmpty || isStored && FunctionCatalog.knows(name, in: dialect) { return [] }
    return searchPath.routineSchemas(for: names).flatMap { schema in named.filter { $0.schema == schema } }
  }
}

extension FunctionCatalog {
  /// Whether a call of this name may mean a built-in function, or a cast.
  static func knows(_ name: String, in dialect: Dialect) -> Bool {
    !functions(named: name, in: dialect).isEmpty || !extensionFunctions(named: name).isEmpty
      || !laterFunctions(named: name, in: dialect).isEmpty || (try? TypeCatalog.named(name)) != nil
  }
}
