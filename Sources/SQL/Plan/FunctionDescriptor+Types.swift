import Schema
import Values

extension FunctionDescriptor {
  /// The collation that the arguments of a call give to its parameters and variables; nil for the default one.
  package var inputCollation: Collation? { parameters.lazy.compactMap(\.type.kind.ownCollation).first }

  /// Gives a collation to the parameters and the result; nil is the default one.
  package mutating func take(_ collation: Collation?) { mapTypes { type, _ in type.taking(collation) } }

  package mutating func mapTypes<Failure>(_ map: (SQLType, DeclaredType?) throws(Failure) -> SQLType)
    throws(Failure)
  {
    for (place, own) in parameters.enumerated() { parameters[place].type = try map(own.type, own.declared) }
    for (place, own) in columns.enumerated() { columns[place].type = try map(own.type, own.declared) }
    result = try map(result, declaredResult)
  }
}

extension TypeKind {
  /// Nil for the default collation, in any database.
  package var ownCollation: Collation? { collation.flatMap { $0.oid == PredefinedCollation.defaultOID ? nil : $0 } }

  /// Whether its collation goes before the default one.
  package var overridesDefaultCollation: Bool { hasExplicitCollation || ownCollation != nil }
}

extension SQLType {
  /// Whether a parameter or a variable of this type can have any collation.
  package var takesCollation: Bool {
    kind.isCollatable && ![.citext, .name, .unknown].contains(kind.element ?? kind)
  }

  /// - Parameter collation: nil for the default one.
  package func taking(_ collation: Collation?) -> SQLType {
    guard takesCollation, collation != nil || kind.overridesDefaultCollation else { return self }
    return SQLType(kind.collated(by: collation), modifier)
  }
}
