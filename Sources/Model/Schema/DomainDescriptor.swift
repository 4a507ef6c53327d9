import Expressions
import Keys
import Values

/// A type that is another one under rules of its own (`CREATE DOMAIN`).
///
/// Values are those of the base type, and columns have that type: only the column knows of the domain, and keeps the domain's rules
/// beside it (``ColumnDomain``), so that tablets can enforce them without a catalog.
package struct DomainDescriptor: Sendable {
  /// The type that its values have, also where the domain is over another domain.
  package var type: SQLType
  /// The domain that it is over, if it is over one.
  package var base: DeclaredType?
  /// What columns have that are given no value; nil for the base's.
  package var defaultValue: DefaultValue?
  package var isNotNull: Bool
  /// Each over a row that has nothing but the value.
  package var checks: [CheckConstraint]
  /// A predefined collation in the order of bytes, such as `C`. Any other is part of the type.
  package var collation: UInt32?

  package init(
    type: SQLType, base: DeclaredType?, defaultValue: DefaultValue?, isNotNull: Bool, checks: [CheckConstraint]
  ) {
    self.type = type
    self.base = base
    self.defaultValue = defaultValue
    self.isNotNull = isNotNull
    self.checks = checks
  }
}

/// The domain of a column, with the rules that its values keep.
package struct ColumnDomain: Sendable {
  /// One rule, and the domain that it comes from: the column's, or one that this is over.
  package struct Rule: Sendable {
    package var domain: TableID
    /// Nil for `NOT NULL`.
    package var check: CheckConstraint?
    /// Whether it applies to each element of an array.
    package var isForElements: Bool
    package init(domain: TableID, check: CheckConstraint?, isForElements: Bool = false) {
      self.domain = domain
      self.check = check
      self.isForElements = isForElements
    }

    /// Set where only a session can evaluate the check. For all other readers it holds.
    package var conditionForSession: Expression? { check?.expression.conditionForSession }

    /// What it tests of a value: all of it, or its elements.
    package func subjects(in value: Datum) -> [Datum] {
      guard isForElements else { return [value] }
      return if case .array(let array) = value { array.elements } else { [] }
    }

    /// A check that is NULL holds.
    package func isBroken(by value: Datum, _ context: EvaluationContext) throws(SQLError) -> Bool {
      for subject in subjects(in: value) {
        guard let check else { if subject.isNull { return true } else { continue } }
        if case .bool(false) = try check.expression.evaluate(row: [subject], context) { return true }
      }
      return false
    }
  }

  package var type: DeclaredType
  package var id: TableID { type.id }
  /// In the order in which they are tried.
  package var rules: [Rule]
  /// What the column has that is given no value, unless it has a default of its own.
  package var defaultValue: DefaultValue?

  package init(_ type: DeclaredType, rules: [Rule], defaultValue: DefaultValue? = nil) {
    self.type = type
    self.rules = rules
    self.defaultValue = defaultValue
  }

  /// Whether a check calls a function that the session runs.
  package var needsSession: Bool { rules.contains { $0.conditionForSession != nil } }

  /// - Throws: 23502 or 23514 for the first rule that the value breaks.
  package func check(_ value: Datum, _ context: EvaluationContext) throws(SQLError) {
    for rule in rules where try rule.isBroken(by: value, context) {
      throw .domainViolation(of: id.rawValue, constraint: rule.check?.name)
    }
  }
}

extension ColumnDescriptor {
  /// What rows have in it that are given no value: its own default, or that of its domain.
  package var insertedDefault: DefaultValue? { defaultValue ?? domain?.defaultValue }
}

extension TableDescriptor {
  package var domain: DomainDescriptor? {
    get { if case .domain(let domain) = kind { domain } else { nil } }
    set { if let newValue { kind = .domain(newValue) } }
  }
}

extension CatalogSnapshot {
  /// A domain as a column has it: with the rules of all domains that it is over, theirs first.
  package func columnDomain(_ type: DeclaredType) -> ColumnDomain? {
    let id = type.id
    guard let domain = tables[id]?.domain else { return nil }
    let base = domain.base.flatMap { columnDomain($0) }
    var rules = base?.rules ?? []
    if domain.isNotNull { rules.append(ColumnDomain.Rule(domain: id, check: nil)) }
    // By name, as PostgreSQL tries them.
    let checks = domain.checks.sorted { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
    rules += checks.map { ColumnDomain.Rule(domain: id, check: $0) }
    if type.isArray { for place in rules.indices { rules[place].isForElements = true } }
    return ColumnDomain(
      type, rules: rules, defaultValue: type.isArray ? nil : domain.defaultValue ?? base?.defaultValue)
  }
}
