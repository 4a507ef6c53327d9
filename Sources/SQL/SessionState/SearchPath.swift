import Schema
import Syntax

/// The schemas in which a name is looked up (PostgreSQL manual, 5.9.3 and the setting `search_path`).
package struct SearchPath: Hashable, Sendable, ExpressibleByArrayLiteral {
  /// As the setting has it, with `$user` and `pg_temp`.
  package let written: [String]
  /// Those of them that the role may use, with the role's name for `$user`.
  package let listed: [String]
  /// The session's own, if it has one.
  package let temporarySchema: String?

  package init(arrayLiteral schemas: String...) { self.init(schemas, user: "") }

  package init(
    _ written: [String], user: String, temporarySchema: String? = nil, usable: ([String]) -> [String] = { $0 }
  ) {
    self.written = written
    self.temporarySchema = temporarySchema
    listed = usable(written.map { $0 == "$user" ? user : $0 == TemporarySchema.alias ? temporarySchema ?? $0 : $0 })
  }

  /// For relations and types. The temporary schema and then `pg_catalog` come first, unless the path gives them a place.
  package var schemas: [String] {
    var all = [temporarySchema, "pg_catalog"].compactMap(\.self).filter { !listed.contains($0) }
    for schema in listed where !all.contains(schema) { all.append(schema) }
    return all
  }

  /// Where a relation or a type may be.
  /// - Parameter name: with a schema or without.
  package func schemas(for name: [String]) -> [String] {
    guard let schema = name.dropLast().last else { return schemas }
    return [schema == TemporarySchema.alias ? temporarySchema ?? schema : schema]
  }

  /// Where a function or an operator may be. A bare name never leads to a temporary one: any role can create these, and
  /// would so put its code into the functions of other roles.
  package func routineSchemas(for name: [String]) -> [String] {
    name.count > 1 ? schemas(for: name) : schemas.filter { TemporarySchema.processID(of: $0) == nil }
  }
}

extension SessionFacts {
  /// What a written path means for a role.
  package func searchPath(_ written: [String], of role: RoleID, temporarySchema: String?, in catalog: CatalogSnapshot)
    -> SearchPath
  {
    SearchPath(written, user: shownName(of: role, in: catalog), temporarySchema: temporarySchema) {
      rights(of: role, in: catalog).usable($0, in: catalog)
    }
  }
}
