import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

extension BindingContext {
  /// Whether an operator or a cast counts. Stored SQL knows only those that it was stored with.
  func knows(auxiliary id: TableID) -> Bool {
    !isStored || storedDependencies.isEmpty || storedDependencies.contains { $0.relation == id }
  }

  /// For the SQL of a stored expression. Before cluster version 13, that does not name the operators of `BETWEEN`, `IN` and `CASE`.
  package func rebinding(_ stored: Expression) -> BindingContext {
    var context = self
    context.recordedFunctions = stored.recordedFunctions
    return context
  }

  /// The operators of users that a name leads to.
  /// - Parameter name: `+`, `public.+`, or as stored SQL has it, `#16384.+`.
  fileprivate func ownOperators(named name: String) -> [Candidate] {
    let all = catalog.auxiliaries
    if all.isEmpty || roles.isInRowTest { return [] }
    let parts = name.partsOfOperator
    return all.compactMap { object in
      guard object.own.name == parts.last, let definition = object.own.operatorDefinition else { return nil }
      let rank: Int?
      if isStored {
        let isMeant = parts.count == 1 ? knows(auxiliary: object.id) : parts[0] == StoredQuery.name(of: object.id)
        rank = isMeant ? .max : nil
      } else {
        rank = searchPath.routineSchemas(for: parts).firstIndex(of: object.schema)
      }
      return rank.map { Candidate(.own(object.id), rank: $0, operands: definition.operands) }
    }
  }

  /// Their rivals in `pg_catalog` and in the database's extensions.
  private func builtInOperators(named name: String) -> [Candidate] {
    let parts = name.partsOfOperator
    var schemas = searchPath.routineSchemas(for: parts)
    // The operators of an extension need no search path.
    if parts.count == 1 { schemas += Extension.all.compactMap { catalog.installed(extension: $0.name)?.schema } }
    return FunctionCatalog.operators.filter { $0.name == parts.last && $0.right != .any }.compactMap { known in
      let types = [known.left, known.right].compactMap { $0.map { SQLType($0) } }
      return rank(ofBuiltIn: known.function, among: schemas).map {
        Candidate(.builtIn(known.function), rank: $0, operands: types)
      }
    }
  }

  /// The user's operator that fits best (PostgreSQL manual, 10.2); nil where none does, or a built-in one.
  func ownOperator(_ name: String, _ operands: [SQLType], at location: Int?) throws(SQLError)
    -> (id: TableID, definition: OperatorDescriptor)?
  {
    var own = ownOperators(named: name)
    if own.isEmpty { return nil }
    let arguments = operands.map { Candidate.Operand(type: $0) }
    // An unknown operand is first taken to be of the other's type.
    let known = arguments.first { $0.type.kind != .unknown }
    let assumed = arguments.map { $0.type.kind == .unknown ? known ?? $0 : $0 }
    func select(_ all: [Candidate]) -> OverloadSelection<Candidate> {
      let fitting = all.filter { $0.operands.count == operands.count }
      return Candidate.select(among: fitting, for: arguments, assumed: assumed, casts: implicitCasts)
    }
    if case .none = select(own) { return nil }
    let builtIn = builtInOperators(named: name)
    // Stored SQL without dependencies, as that of a check or a system view, may be older than the operator, which may be any role's.
    if isStored, storedDependencies.isEmpty, case .one = select(builtIn) {
      own = own.filter { candidate in recordedFunctions.contains { $0 == candidate.ownID } }
      if case .none = select(own) { return nil }
    }
    switch select(own + builtIn) {
    case .one(let chosen):
      return chosen.ownID.flatMap { id in catalog.tables[id]?.auxiliary?.operatorDefinition.map { (id, $0) } }
    case .none: return nil
    case .several:
      var words = operands.map { TypeCatalog.format($0.unmodified) }
      words.insert(name, at: words.count - 1)
      throw SQLError(
        .ambiguousFunction, "operator is not unique: \(words.joined(separator: " "))",
        hint: "Could not choose a best candidate operator. You might need to add explicit type casts.", at: location)
    }
  }

  /// Whether a user who wrote an operator of stored SQL today would get a user's.
  fileprivate func hidesOperator(_ name: String, _ operands: [SQLType]) -> Bool {
    var today = self
    today.isStored = false
    return isStored && (try? today.ownOperator(name, operands, at: nil)) != nil
  }

  /// - Throws: 0A000 where a construct that takes only built-in operators would mean a user's.
  func requireBuiltInOperator(_ name: String, _ operands: [SQLType], in construct: String, at location: Int?)
    throws(SQLError)
  {
    guard try ownOperator(name, operands, at: location) != nil else { return }
    throw .unsupported(
      "an operator of a user in \(construct)", hint: "Write the comparison out, for an array with unnest.", at: location
    )
  }
}

extension ExpressionBinder {
  /// Nil where the name means no operator of a user.
  @inline(never)
  mutating func ownOperation(_ name: String, _ operands: [Expression], syntax: [ExpressionSyntax], at location: Int?)
    throws(SQLError) -> Expression?
  {
    guard let (id, own) = try context.ownOperator(name, operands.map(\.type), at: location) else {
      if let names = context.names, context.hidesOperator(name, operands.map(\.type)) { names.note(hiddenAt: location) }
      return nil
    }
    context.names?.note(ownOperator: id, named: name.withoutSchema, at: location)
    context.calledFunctions?.note(id)
    var given = operands
    for (place, type) in own.operands.enumerated() where !type.kind.isPolymorphic {
      given[place] = try coerce(
        given[place], to: type, .implicit, at: place < syntax.count ? syntax[place].location : nil)
    }
    return try value(ofFunction: own.function, given)
  }

  /// `IN` or `NOT IN` as the comparisons that it stands for; nil unless a user's operator is among them.
  @inline(never)
  mutating func ownMembership(
    _ operand: ExpressionSyntax, _ elements: [ExpressionSyntax], isNegated: Bool, at location: Int?
  ) throws(SQLError) -> Expression? {
    let name = isNegated ? "<>" : "="
    let names = Set([name, "="])
    if case .row = operand { return nil }
    if names.allSatisfy({ context.ownOperators(named: $0).isEmpty }) { return nil }
    try context.depth.rewind()
    var probe = self
    let types = try probe.unsettled([operand] + elements).map(\.type)
    guard let element = (try? FunctionCatalog.commonType(of: types, context: "IN")) ?? types.last,
      names.contains(where: { (try? context.ownOperator($0, [types[0], element], at: location)) != nil })
    else { return nil }
    let tests = elements.map { ExpressionSyntax.operation(name, [operand, $0], at: location) }
    return tests.count == 1 ? try bindUnsettled(tests[0]) : try connective(tests, isOr: !isNegated)
  }

  /// A call of a user's function, or of a built-in one by its object id.
  mutating func value(ofFunction id: TableID, _ arguments: [Expression]) throws(SQLError) -> Expression {
    guard let object = context.catalog.tables[id] else {
      let name = FunctionCatalog.function(FunctionID(id.rawValue))?.name ?? ""
      return try call(try FunctionCatalog.resolveFunction(name, arguments.map(\.type)), arguments, syntax: [])
    }
    let call = FunctionCallSyntax(
      name: [object.function?.name ?? ""], arguments: arguments.map { _ in .constant(.null, at: nil) })
    return try value(of: try ownCall(call, among: [object], arguments))
  }
}

extension String {
  /// The schema of an operator's name, if it has one, and the symbol.
  fileprivate var partsOfOperator: [String] {
    let plain = withoutSchema
    return (plain == self ? [] : [String(dropLast(plain.count + 1))]) + [plain == "!=" ? "<>" : plain]
  }
}
