import Coding
import Expressions
import Keys
import Values

// Domains and functions that users defined, with the conventions of descriptors.

extension DeclaredType: Record {
  package static var blank: Self { Self(TableID(0)) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&id)
    try coder.field(&isArray)
  }
}

extension DomainDescriptor: Record {
  package static var blank: Self { Self(type: .unknown, base: nil, defaultValue: nil, isNotNull: false, checks: []) }

  /// `ObjectKind` stores the collation.
  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&type)
    try coder.field(&base)
    try coder.field(&defaultValue)
    try coder.field(&isNotNull)
    try coder.field(&checks)
  }
}

extension ColumnDomain: Record {
  package static var blank: Self { Self(.blank, rules: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&type)
    try coder.field(&rules)
    try coder.field(&defaultValue)
  }
}

extension ColumnDomain.Rule: Record {
  package static var blank: Self { Self(domain: TableID(0), check: nil) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&domain)
    try coder.field(&check)
    try coder.field(&isForElements)
  }
}

extension FunctionDescriptor: Record {
  package static var blank: Self {
    Self(
      name: "", parameters: [], result: .unknown, returnsSet: false, columns: [], body: "", isStrict: false,
      volatility: .volatile)
  }

  /// `ObjectKind` stores the traits, the dependencies, and the role and search path that it runs with.
  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&parameters)
    try coder.field(&result)
    try coder.field(&returnsSet)
    try coder.field(&columns)
    try coder.field(&body)
    try coder.field(&isStrict)
    try coder.byte(&volatility)
    try coder.field(&isVariadic)
    try coder.field(&declaredResult)
  }
}

extension FunctionDescriptor.Parameter: Record {
  package static var blank: Self { Self(name: "", type: .unknown) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&name)
    try coder.field(&type)
    try coder.storedSQL(&defaultValue)
    try coder.field(&declared)
  }
}
