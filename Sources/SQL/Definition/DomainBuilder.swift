import Coding
import Expressions
import Keys
import Schema
import Values

/// Turns what CREATE DOMAIN and ALTER DOMAIN say into a domain's parts.
struct DomainBuilder {
  let context: BindingContext
  let name: String

  func build(_ syntax: CreateDomainSyntax) throws(SQLError) -> DomainDescriptor {
    let base = context.domain(syntax.type)
    let type = try context.type(syntax.type)
    if TypeCatalog.entry(type.kind).type == "p" {
      throw SQLError(
        .datatypeMismatch, "\"\(TypeCatalog.format(type))\" is not a valid base type for a domain",
        at: syntax.type.location)
    }
    var domain = DomainDescriptor(type: type, base: base?.type, defaultValue: nil, isNotNull: false, checks: [])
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
    let value = Scope(name: name, columns: [ScopeColumn(name: "value", type: domain.type)])
    var binder = ExpressionBinder(
      context: context, scopes: Scopes([value]), parameters: ParameterTypes(count: 0, given: []))
    binder.clause = "check constraints"
    binder.rowsAreMany = true
    let bound = try binder.bindCondition(condition)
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
    return CheckConstraint(
      name: constraint.name ?? free, expression: bound, sql: "CHECK (\(Deparser(verbatim: ["VALUE"]).text(bound)))")
  }
}

extension ExpressionBinder {
  /// Tests a value on its way into a domain, as a column of it would. Any other type lets it pass.
  func checked(_ value: Expression, as declared: DeclaredType?) -> Expression {
    guard let domain = declared.flatMap(context.catalog.columnDomain), !domain.rules.isEmpty else { return value }
    func names(_ rule: ColumnDomain.Rule) -> [Expression] {
      [.constant(.oid(domain.id.rawValue), .oid), .constant(rule.check.map { .text($0.name) } ?? .null, .text)]
    }
    if !value.isVolatile, !domain.rules.contains(where: \.isForElements) {
      // Written out, the rules need not be decoded for each row. But each of them computes the value again.
      let clauses = domain.rules.map {
        WhenClause(condition: $0.violation(by: value), result: .call(.domainViolation, names($0), value.type))
      }
      return .when(clauses, otherwise: value, value.type)
    }
    return domain.rules.reduce(value) { value, rule in
      let tested = rule.isForElements ? SQLType(value.type.kind.element ?? .text) : value.type
      var coded = ByteWriter()
      coded.write(rule.violation(by: .column(0, tested)))
      let test: [Expression] = [.constant(.bytes(coded.bytes), .bytea), .constant(.bool(rule.isForElements), .boolean)]
      return .call(.domainRule, [value] + names(rule) + test, value.type)
    }
  }
}

extension ColumnDomain.Rule {
  /// True where one value breaks the rule.
  func violation(by value: Expression) -> Expression {
    guard let check else { return .isNull(value) }
    return .isBool(check.expression.replacing { if case .column(0, _) = $0 { value } else { nil } }, expected: false)
  }
}
