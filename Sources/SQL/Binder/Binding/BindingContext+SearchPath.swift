import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

extension TableDescriptor {
  package var isTemporary: Bool { TemporarySchema.processID(of: schema) != nil }
}

extension BindingContext {
  /// The session's own, if it has one.
  package var temporarySchema: String? { searchPath.temporarySchema }

  /// Where a relation of this name may be.
  package func schemas(of relation: RelationSyntax) -> [String] {
    searchPath.schemas(for: [relation.schema, relation.name].compactMap(\.self))
  }

  /// Where a new object goes whose name has no schema. `pg_temp` stands for a temporary schema that has yet to be made.
  package var creationSchema: String? {
    searchPath.listed.first { $0 == temporarySchema ?? TemporarySchema.alias || schemaExists($0) }
  }

  /// Whether a new object of this name goes into the session's temporary schema.
  package func isTemporary(new name: RelationSyntax) -> Bool {
    guard let schema = name.schema ?? creationSchema else { return false }
    return schema == TemporarySchema.alias || schema == temporarySchema
  }

  /// `current_schemas`.
  func currentSchemas(withImplicit: Bool) -> [String] {
    let path = changedPath ?? searchPath
    let own = TemporarySchema.name(of: facts.processID)
    // PostgreSQL makes the temporary schema here, if new objects would go there.
    let isPending = path.listed.first { $0 == TemporarySchema.alias || schemaExists($0) } == TemporarySchema.alias
    return path.schemas.filter { withImplicit || path.listed.contains($0) }.compactMap { schema in
      if schema == TemporarySchema.alias { return isPending ? own : nil }
      return schema == own || schemaExists(schema) ? schema : nil
    }
  }

  /// `current_schema`.
  package var currentSchema: Datum { currentSchemas(withImplicit: false).first.map { .text($0) } ?? .null }

  /// For SQL that Apus writes itself: no name in it leads to an object of a user.
  package var withBuiltInNames: BindingContext {
    var context = self
    context.searchPath = SearchPath(["pg_catalog", TemporarySchema.alias], user: "", temporarySchema: temporarySchema)
    context.changedPath = changedPath ?? searchPath
    return context
  }

  /// The place among some schemas of a function or an operator of `pg_catalog` or of an extension; nil where it is in none.
  package func rank(ofBuiltIn function: FunctionID, among schemas: [String]) -> Int? {
    guard let owner = Extension.owning(function.rawValue) else { return schemas.firstIndex(of: "pg_catalog") }
    return catalog.installed(extension: owner.name).flatMap { schemas.firstIndex(of: $0.schema) }
  }
}
