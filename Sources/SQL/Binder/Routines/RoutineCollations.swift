import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

// The collations of parameters and variables (PostgreSQL manual, 43.3.6).

extension CatalogSnapshot {
  /// A type with the collation of its domain, or else with the default one.
  package func withDeclaredCollation(_ type: SQLType, _ declared: DeclaredType?) throws(SQLError) -> SQLType {
    let plain = SQLType(type.kind.collated(by: nil), type.modifier)
    guard let declared, let domain = tables[declared.id]?.domain else { return plain }
    guard let oid = domain.collation else { return plain.taking(domain.type.kind.ownCollation) }
    return plain.taking(try Collation.of(Collation.Definition(oid: oid)))
  }
}

extension BindingContext {
  /// The type of a variable, with its collation: that of its `COLLATE`, or else that of its call, its column or its domain.
  package func type(of variable: Program.Variable, named name: TypeNameSyntax, in function: FunctionDescriptor)
    throws(SQLError) -> (type: SQLType, declared: DeclaredType?)
  {
    let (type, declared) = try variableType(name)
    if let names = variable.collation {
      let written = try Collation.of(try collation(named: names, at: nil))
      try type.require(written, at: nil)
      return (type.taking(written), declared)
    }
    if name.names.last != TypeNameSyntax.ofColumn, function.parameters.contains(where: \.type.takesCollation) {
      return (type.taking(function.inputCollation), declared)
    }
    return (type.kind.hasCollation ? type : try catalog.withDeclaredCollation(type, declared), declared)
  }

  /// A value that becomes a parameter, a variable or a result, and so leaves its own collation behind.
  func value(_ value: Expression, collatedLike kind: TypeKind) throws(SQLError) -> Expression {
    guard value.type.takesCollation else { return value }
    if kind.overridesDefaultCollation { return value.collated(like: kind) }
    guard value.type.kind.overridesDefaultCollation else { return value }
    return value.collated(like: TypeKind.text.collated(by: try defaultCollation(of: .text)))
  }

  /// An element of the set that a function's query yields. It has the collation of the call, and a field has the declared one
  /// unless its type is polymorphic.
  func element(_ given: Expression, of call: OwnCall) throws(SQLError) -> Expression {
    guard let kind = call.resultCollation else { return given }
    guard case .call(.record, var operands, let type) = given, let fields = shapes.fields(of: type) else {
      return try value(given, collatedLike: kind)
    }
    let columns = type.composite.flatMap { catalog.tables[TableID($0)]?.visibleColumns }
    let outputs = catalog.tables[call.id]?.function?.columns ?? []
    for (place, field) in fields.enumerated() {
      let ofDomain = try catalog.withDeclaredCollation(field.type, shapes.domain(ofField: place, in: type))
      let declared = columns?[place].collatedType ?? ofDomain
      let isPolymorphic = outputs.count > 1 && outputs[place].type.kind.isPolymorphic
      operands[place + 1] = try value(operands[place + 1], collatedLike: isPolymorphic ? kind : declared.kind)
    }
    return .call(.record, operands, type)
  }
}

extension ExpressionBinder {
  /// Gives the parameters and the result of a call the collation of its arguments. Where these have different ones, the parameters
  /// have the default collation, and the result has none.
  /// - Parameter places: of the parameters that the arguments are for.
  /// - Throws: 42P21 where `COLLATE` names different ones.
  func passCollation(of given: [Expression], _ syntax: [ExpressionSyntax], at places: [Int], to call: inout OwnCall)
    throws(SQLError)
  {
    var types: [SQLType] = []
    for (index, place) in places.enumerated() where call.function.parameters[place].type.kind.isCollatable {
      let parameter = call.function.parameters[place]
      let ofDomain = try context.catalog.withDeclaredCollation(parameter.type, parameter.declared)
      // The cast to a domain with a collation gives the argument that one.
      let isCast =
        ofDomain.kind.hasCollation && !given[index].type.kind.hasExplicitCollation
        && domain(of: syntax[index]) != parameter.declared
      types.append(isCast ? ofDomain : given[index].type)
    }
    let derived = try FunctionCatalog.collation(among: types)
    let collation = derived?.ownCollation
    if !types.isEmpty, collation?.definition != Collation.indeterminate {
      call.function.take(collation)
    } else {
      try call.function.mapTypes { type, declared throws(SQLError) in
        type.takesCollation ? try context.catalog.withDeclaredCollation(type, declared) : type
      }
    }
    for (place, parameter) in call.function.parameters.enumerated() {
      call.arguments[place] = try context.value(call.arguments[place], collatedLike: parameter.type.kind)
    }
    call.resultCollation = derived ?? call.function.result.kind
  }
}
