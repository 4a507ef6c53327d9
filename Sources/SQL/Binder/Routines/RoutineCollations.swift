import Expressions
import Keys
import Schema
import Syntax
import Values

// The collations of parameters and variables (PostgreSQL manual, 43.3.6).

extension FunctionDescriptor {
  /// The collation that the arguments of a call give to its parameters and variables; nil for the default one.
  package var inputCollation: Collation? {
    parameters.lazy.compactMap(\.type.kind.collation).first { $0.oid != PredefinedCollation.defaultOID }
  }
}

extension BindingContext {
  /// The type of a variable, with its collation: that of its `COLLATE`, or else that of its call, its column or its domain.
  package func type(of variable: Program.Variable, named name: TypeNameSyntax, in function: FunctionDescriptor)
    throws(SQLError) -> (type: SQLType, declared: DeclaredType?)
  {
    let (type, declared) = try variableType(name)
    var chosen: Collation?
    if let names = variable.collation {
      let written = try Collation.of(try collation(named: names, at: nil))
      try type.require(written, at: nil)
      chosen = written
    } else if name.names.last != TypeNameSyntax.ofColumn {
      chosen = function.inputCollation
    }
    if chosen == nil, !type.kind.hasCollation, let oid = declared.flatMap({ catalog.tables[$0.id]?.domain?.collation })
    {
      chosen = try Collation.of(Collation.Definition(oid: oid))
    }
    return (chosen.map(type.taking) ?? type, declared)
  }
}

extension ExpressionBinder {
  /// Gives the parameters and the result of a call the collation of its arguments, where that has another order than the default one.
  /// - Throws: 42P21 where `COLLATE` names different ones.
  func passCollation(of given: [Expression], to call: inout OwnCall) throws(SQLError) {
    guard let derived = try FunctionCatalog.collation(among: given.map(\.type)), let collation = derived.collation,
      !derived.hasSameOrder(as: TypeKind.text.collated(by: try context.defaultCollation(of: .text))),
      call.function.parameters.contains(where: \.type.takesCollation)
    else { return }
    // Stored indexes have their keys in the default collation, and a query has to compute the same keys.
    if needsExpression(for: call) { return }
    call.function.mapTypes { type, _ in type.taking(collation) }
    for (place, parameter) in call.function.parameters.enumerated() where parameter.type.takesCollation {
      call.arguments[place] = call.arguments[place].collated(like: parameter.type.kind)
    }
  }
}

extension SQLType {
  fileprivate var takesCollation: Bool {
    kind.isCollatable && ![.citext, .name, .unknown].contains(kind.element ?? kind)
  }

  fileprivate func taking(_ collation: Collation) -> SQLType {
    takesCollation ? SQLType(kind.collated(by: collation), modifier) : self
  }
}
