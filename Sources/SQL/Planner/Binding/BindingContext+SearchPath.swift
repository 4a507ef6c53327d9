import Schema
import Syntax
import Values

extension TableDescriptor {
  package var isTemporary: Bool { TemporarySchema.processID(of: schema) != nil }
}

extension [String] {
  /// A search path with the session's temporary schema: where it says `pg_temp`, and otherwise first.
  package func placing(temporary schema: String?) -> [String] {
    guard let schema else { return self }
    let placed = map { $0 == TemporarySchema.alias ? schema : $0 }
    return placed.contains(schema) ? placed : [schema] + placed
  }
}

extension BindingContext {
  /// The session's own, if it has one.
  package var temporarySchema: String? {
    leadingTemporarySchema ?? searchPath.first { TemporarySchema.processID(of: $0) == facts.processID }
  }

  /// The same, unless the path gives it a later place.
  var leadingTemporarySchema: String? {
    searchPath.first.flatMap { TemporarySchema.processID(of: $0) == nil ? nil : $0 }
  }

  /// The schemas that a name without one is looked up in: temporary tables first, then `pg_catalog`, unless the path says
  /// where that comes (PostgreSQL manual, 5.9.5).
  package var schemasSearched: [String] {
    if searchPath.contains("pg_catalog") { return searchPath }
    return (leadingTemporarySchema.map { [$0] } ?? []) + ["pg_catalog"] + searchPath
  }

  /// Where a relation of this name may be: `pg_temp` means the session's own schema.
  package func schemas(of relation: RelationSyntax) -> [String] {
    guard let schema = relation.schema else { return schemasSearched }
    return [schema == TemporarySchema.alias ? temporarySchema ?? schema : schema]
  }
}
