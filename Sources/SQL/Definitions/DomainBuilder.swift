import Binder
import Coding
import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// Turns what CREATE DOMAIN and ALTER DOMAIN say into a domain's parts.
struct DomainBuilder {
  let context: BindingContext
  let name: String

  func build(_ syntax: CreateDomainSyntax) throws(SQLError) -> DomainDescriptor {
    let base = context.domain(syntax.type)
    let (type, collation) = try context.collate(
      try context.type(syntax.type), by: syntax.collation, at: syntax.type.location)
    if TypeCatalog.entry(type.kind).type == "p", type.composite == nil {
      throw SQLError(
        .datatypeMismatch, "\"\(TypeCatalog.format(type))\" is not a valid base type for a domain",
        at: syntax.type.location)
    }
    var domain = DomainDescriptor(type: type, base: base?.type, defaultValue: nil, isNotNull: false, checks: [])
    if syntax.collation == nil {
      domain.collation = context.catalog.collation(of: base)
    } else if let collation, type.kind.order == nil, context.catalog.tables[TableID(collation)] == nil {
      domain.collation = collation
    }
    var nullability: Bool?
    for constraint in syntax.constraints {
      switch constraint.kind {
      case .null, .notNull:
        let isNotNull = if case .notNull = constraint.kind { true } else { false }
        if let nullability, nullability != isNotNull {
          throw SQLError(.syntaxError, "conflicting NULL/NOT NULL constraints")
        }
        (nullability, domain.isNotNull) = (isNotNull, isNotNull)
      case .defaultValue(let value):
        guard domain.defaultValue == nil else { throw SQLError(.syntaxError, "multiple default expressions") }
        domain.defaultValue = try self.value(value, of: type)
      case .check(let condition): domain.checks.append(try check(constraint, condition, of: domain))
      case .unique: throw SQLError(.syntaxError, "unique constraints not possible for domains")
      case .primaryKey: throw SQLError(.syntaxError, "primary key constraints not possible for domains")
      case .foreignKey: throw SQLError(.syntaxError, "foreign key constraints not possible for domains")
      default: throw .unsupported("this constraint of a domain", at: constraint.location)
      }
    }
    return domain
  }

  func value(_ syntax: ExpressionSyntax, of type: SQLType) throws(SQLError) -> DefaultValue? {
    let column = ColumnDescriptor(id: 1, name: name, type: type, isNotNull: false, defaultValue: nil)
    return try DefaultBuilder(context: context).value(syntax, for: column)
  }

  /// A condition over `VALUE`.
  func check(
    _ constraint: ConstraintSyntax, _ condition: ExpressionSyntax, of domain: DomainDescriptor
  ) throws(SQLError) -> CheckConstraint {
    let (expression, sql) = try bind(condition, of: domain)
    let taken = domain.checks.map(\.name)
    if let name = constraint.name, taken.contains(name) {
      throw SQLError(.duplicateObject, "constraint \"\(name)\" for domain \(Deparser.quoted(self.name)) already exists")
    }
    var free = "\(name)_check"
    var number = 0
    while taken.contains(free) {
      number += 1
      free = "\(name)_check\(number)"
    }
    return CheckConstraint(name: constraint.name ?? free, expression: expression, sql: "CHECK (\(sql))")
  }

  func bind(_ condition: ExpressionSyntax, of domain: DomainDescriptor) throws(SQLError)
    -> (stored: Expression, sql: String)
  {
    // Tablets evaluate what they can, as that costs a write nothing.
    do throws(SQLError) { return try bind(condition, of: domain, storesRoutines: false) } catch {
      guard error.state == .featureNotSupported else { throw error }
    }
    return try bind(condition, of: domain, storesRoutines: true)
  }

  private func bind(_ condition: ExpressionSyntax, of domain: DomainDescriptor, storesRoutines: Bool) throws(SQLError)
    -> (stored: Expression, sql: String)
  {
    // As in PostgreSQL, `VALUE` has the collation of the base type, and not the domain's own.
    let catalog = self.context.catalog
    let base = domain.base.flatMap { catalog.tables[$0.id]?.domain }
    let type = SQLType(domain.type.kind.collated(by: base?.type.kind.collation), domain.type.modifier)
    var column = ColumnDescriptor(id: 1, name: "value", type: type, isNotNull: false, defaultValue: nil)
    column.collation = base?.collation
    let value = Scope(name: name, columns: [ScopeColumn(name: column.name, type: column.collatedType)])
    var context = context
    context.calledFunctions = CalledFunctions()
    var binder = ExpressionBinder(
      context: context, scopes: Scopes([value]), parameters: ParameterTypes(count: 0, given: []))
    binder.clause = "check constraints"
    (binder.rowsAreMany, binder.storesRoutines) = (true, storesRoutines)
    let bound = try binder.bindCondition(condition)
    try binder.requireNoSlots(at: condition.location)
    let sql = binder.storedText(of: condition, boundAs: bound, by: Deparser(verbatim: ["VALUE"]))
    return (binder.stored(bound.leftToSession), sql)
  }
}
