import Values

// Which collation a call has, and what that changes (PostgreSQL manual, 24.2.1).

extension FunctionCatalog {
  /// A type with the collation that follows from those of some operands; nil where all have the default one.
  /// - Throws: 42P21 where `COLLATE` names different ones.
  package static func collation(among types: [SQLType]) throws(SQLError) -> TypeKind? {
    guard types.contains(where: \.kind.hasCollation) else { return nil }
    let all = types.map(\.kind).filter(\.hasCollation)
    let explicit = all.filter(\.hasExplicitCollation)
    let deciding = explicit.isEmpty ? all.filter { $0.collation?.oid != PredefinedCollation.defaultOID } : explicit
    // The default collation of a database with a language yields to any other.
    guard let first = deciding.first, let own = first.collation else { return all.first { $0.order != nil } }
    guard let other = deciding.compactMap(\.collation).first(where: { $0.oid != own.oid }) else { return first }
    if !explicit.isEmpty {
      throw SQLError("42P21", "collation mismatch between explicit collations \(own.mark) and \(other.mark)")
    }
    // `C` and `POSIX` go together.
    if deciding.allSatisfy({ $0.order == nil && !$0.hasIndeterminateCollation }) { return first }
    return first.collated(by: try Collation.of(Collation.indeterminate))
  }

  /// - Throws: 42P22 where values of the type cannot be compared for want of a collation.
  package static func requireCollation(of kind: TypeKind) throws(SQLError) {
    guard kind.hasIndeterminateCollation else { return }
    throw SQLError(
      "42P22", "could not determine which collation to use for string comparison",
      hint: "Use the COLLATE clause to set the collation explicitly.")
  }
}

extension TypeKind {
  fileprivate var hasIndeterminateCollation: Bool { collation?.definition == Collation.indeterminate }
}

extension SQLType {
  package func collated(like other: TypeKind?) -> SQLType {
    other.map { SQLType(kind.collated(like: $0), modifier) } ?? self
  }
}

extension ResolvedCall {
  /// The call as the collations of its arguments have it.
  func collated(for arguments: [SQLType]) throws(SQLError) -> ResolvedCall {
    guard let derived = try FunctionCatalog.collation(among: arguments), let id = function,
      let builtIn = FunctionCatalog.function(id)
    else { return self }
    var (chosen, isSensitive) = (id, false)
    if case .comparison(let operation, _)? = builtIn.implementation, argumentTypes[0].kind.isCollatable {
      try FunctionCatalog.requireCollation(of: derived)
      let isEquality = operation == .equal || operation == .notEqual
      isSensitive = !isEquality || arguments.contains { $0.kind.collation?.changesEquality == true }
      if isSensitive, derived.order != nil { chosen = .collated(operation) }
    } else if derived.order != nil, let place = BuiltinFunction.caseChanges.firstIndex(of: builtIn.name),
      derived.collation?.definition != .asciiLetters
    {
      (chosen, isSensitive) = (.caseChange(place), true)
    } else if derived.isNondeterministic, builtIn.searchesByBytes {
      throw SQLError(.featureNotSupported, "nondeterministic collations are not supported for \(builtIn.searchName)")
    }
    return ResolvedCall(
      target: .function(chosen),
      argumentTypes: isSensitive ? argumentTypes.map { $0.collated(like: derived) } : argumentTypes,
      resultType: resultType.collated(like: derived), returnsSet: returnsSet, packed: packed, defaults: defaults)
  }
}

extension Expression {
  /// A value that has no collation yet, with the one that its database gives it.
  package func collated(byDefault collation: Collation) -> Expression {
    let new = SQLType(type.kind.collated(by: collation), type.modifier)
    switch self {
    case .placeholder(let own, _): return .placeholder(own, new)
    case .parameter(let index, _): return .parameter(index, new)
    case .call(let id, let arguments, _): return .call(id, arguments, new)
    default: return collated(like: new.kind)
    }
  }

  /// The same value with the collation of a type. Where that changes its order, it is a cast, which no planner looks through.
  package func collated(like other: TypeKind) -> Expression {
    guard !type.kind.hasSameCollation(as: other), type.kind.isCollatable else { return self }
    let new = type.collated(like: other)
    switch self {
    case .constant(let datum, _): return .constant(datum, new)
    case .cast(let operand, _, let isExplicit): return .cast(operand, to: new, isExplicit: isExplicit)
    case _ where !type.kind.hasSameOrder(as: other): break
    case .column(let index, _): return .column(index, new)
    case .placeholder(let own, _): return .placeholder(own, new)
    case .parameter(let index, _): return .parameter(index, new)
    case .call(let id, let arguments, _): return .call(id, arguments, new)
    case .when(let clauses, let otherwise, _): return .when(clauses, otherwise: otherwise, new)
    case .coalesce(let operands, _): return .coalesce(operands, new)
    default: break
    }
    return .cast(self, to: new, isExplicit: false)
  }
}
