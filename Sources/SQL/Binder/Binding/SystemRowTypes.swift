import Keys
import Plan
import Schema
import Syntax
import Values

extension VirtualTables {
  /// The row type of a system relation. As for a table, the relation's id names it (`SQLType.composite`).
  package func rowType(of oid: UInt32) -> (schema: String, name: String, fields: [RecordValue.Field])? {
    guard SQLType(composite: oid).isOfSystemRows else { return nil }
    if let table = table(oid: oid) {
      return (table.schema, table.name, table.columns.dropLast(table.hiddenCount).map { .init(name: $0, type: $1) })
    }
    return SystemRelation.all.first { $0.oid == oid }.map { relation in
      (relation.schema, relation.name, relation.columns.map { .init(name: $0.name, type: $0.type) })
    }
  }
}

extension BindingContext {
  /// - Returns: nil unless the name is that of a system relation, or its mark in stored SQL.
  func systemRowType(_ syntax: TypeNameSyntax) -> (type: SQLType, declared: DeclaredType?)? {
    guard let name = syntax.names.last, syntax.modifiers.isEmpty, catalog.isOpen(.systemRowTypes) else { return nil }
    if let builtIn = try? TypeCatalog.named(name), builtIn.representation != .none { return nil }
    let named = searchPath.schemas(for: syntax.names).lazy.compactMap { schema in
      virtualTables.table(schema: schema, name: name)?.oid ?? SystemRelation.named(name, in: schema)?.oid
    }
    guard let oid = StoredQuery.id(of: RelationSyntax(name: name))?.rawValue ?? named.first,
      virtualTables.rowType(of: oid) != nil
    else { return nil }
    return (SQLType(composite: oid, isArray: syntax.isArray), DeclaredType(TableID(oid), isArray: syntax.isArray))
  }

  /// The type of a whole row of an entry in FROM; nil unless the entry is a system relation with its own columns.
  func systemRowType(of scope: Scope, holding row: SQLType) -> SQLType? {
    guard catalog.isOpen(.systemRowTypes), let oid = scope.columns.first?.tableOID,
      let own = virtualTables.rowType(of: oid), own.fields == shapes.fields(of: row)
    else { return nil }
    return SQLType(composite: oid)
  }
}
