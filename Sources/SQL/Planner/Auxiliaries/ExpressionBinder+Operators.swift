import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// A built-in operator or a user's.
private struct Candidate: Overload {
  var types: [TypeKind]
  var own: (id: TableID, definition: OperatorDescriptor)?
}

extension BindingContext {
  /// Whether an operator or a cast counts. Stored SQL knows only those that it was stored with.
  func knows(auxiliary id: TableID) -> Bool {
    !isStored || storedDependencies.isEmpty || storedDependencies.contains { $0.relation == id }
  }

  /// The operators of users that a name leads to, in the order of the search path.
  /// - Parameter name: `+`, `public.+`, or as stored SQL has it, `#16384.+`.
  private func ownOperators(named name: String) -> [(id: TableID, definition: OperatorDescriptor)] {
    let all = catalog.auxiliaries
    if all.isEmpty { return [] }
    let plain = name.withoutSchema
    let schema = plain == name ? nil : String(name.dropLast(plain.count + 1))
    let named = all.filter { $0.own.kind == .operator && $0.own.name == (plain == "!=" ? "<>" : plain) }
    let found =
      isStored
      ? named.filter { own in schema.map { $0 == StoredQuery.name(of: own.id) } ?? knows(auxiliary: own.id) }
      : (schema.map { [$0] } ?? searchPath).flatMap { schema in named.filter { $0.schema == schema } }
    return found.compactMap { object in object.own.operatorDefinition.map { (object.id, $0) } }
  }

  /// The user's operator that fits best (PostgreSQL manual, 10.2); nil where none does, or a built-in one.
  func ownOperator(_ name: String, _ operands: [SQLType], at location: Int?) throws(SQLError)
    -> (id: TableID, definition: OperatorDescriptor)?
  {
    let kinds = operands.map(\.kind)
    let fitting = ownOperators(named: name).filter { _, own in
      guard own.operands.count == operands.count,
        zip(own.operands, operands).allSatisfy({ $0.composite == nil || $1.composite ?? $0.composite == $0.composite }),
        case .one = selectOverload([Candidate(types: own.operands.map(\.kind))], for: kinds, casts: implicitCasts)
      else { return false }
      return true
    }
    if fitting.isEmpty { return nil }
    let builtIn = FunctionCatalog.operators.filter { known in
      known.name == name && (known.left == nil) == (kinds.count == 1)
        && Extension.owning(known.function.rawValue).map { catalog.installed(extension: $0.name) != nil } ?? true
    }
    let own = fitting.map { Candidate(types: $0.definition.operands.map(\.kind), own: $0) }
    let others = builtIn.map { Candidate(types: [$0.left, $0.right].compactMap(\.self)) }
    // Of those with the same types the first counts. A composite type fits better than `record`.
    var all: [Candidate] = []
    for candidate in kinds.contains(.record) ? own + others : others + own
    where !all.contains(where: { $0.types == candidate.types }) { all.append(candidate) }
    // An unknown operand is first taken to be of the other's type.
    let assumed = kinds.map { kind in kind == .unknown ? kinds.first { $0 != .unknown } ?? kind : kind }
    if let exact = all.first(where: { $0.types == assumed }) { return exact.own }
    switch selectOverload(all, for: kinds, casts: implicitCasts) {
    case .one(let chosen): return chosen.own
    case .none: return nil
    case .several:
      var words = operands.map { TypeCatalog.format($0.unmodified) }
      words.insert(name, at: words.count - 1)
      throw SQLError(
        .ambiguousFunction, "operator is not unique: \(words.joined(separator: " "))",
        hint: "Could not choose a best candidate operator. You might need to add explicit type casts.", at: location)
    }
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
    guard let (id, own) = try context.ownOperator(name, operands.map(\.type), at: location) else { return nil }
    context.names?.note(ownOperator: id, at: location)
    context.calledFunctions?.note(id)
    var given = operands
    for (place, type) in own.operands.enumerated() where !type.kind.isPolymorphic {
      given[place] = try coerce(
        given[place], to: type, .implicit, at: place < syntax.count ? syntax[place].location : nil)
    }
    return try value(ofFunction: own.function, given)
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
