import Binder
import Keys
import Schema
import SessionState
import SystemCatalog
import Values

/// The tables, views and functions of one database, as requests name them. It checks no privilege: the statement does.
package struct APICatalog: Sendable {
  package let snapshot: CatalogSnapshot
  let exposedSchemas: [String]
  private let names: CatalogNames

  /// - Parameter schemas: those whose functions a statement may call.
  package init(_ snapshot: CatalogSnapshot, facts: SessionFacts, exposing schemas: [String] = []) {
    self.snapshot = snapshot
    exposedSchemas = schemas
    names = CatalogNames(catalog: snapshot, searchPath: [], facts: facts)
  }

  func relation(schema: String, name: String) -> RestRelation? {
    snapshot.relation(schema: schema, name: name).flatMap {
      $0.isTable || $0.view != nil || $0.partition != nil ? relation($0) : nil
    }
  }

  /// Also of a composite type.
  func relation(_ object: TableDescriptor) -> RestRelation {
    let columns = snapshot.presented(object).visibleColumns.map {
      RestRelation.Column(name: $0.name, type: $0.type, declared: $0.domain?.type)
    }
    return RestRelation(object: object, schema: object.schema, name: object.name, columns: columns)
  }

  /// As a cast names it, without a length or a precision.
  func typeName(_ type: SQLType, declared: DeclaredType?) -> String {
    let oid = declared.map(snapshot.oid) ?? type.oid
    guard case .text(let name)? = try? names.value(of: "format_type", [.oid(oid), .int4(-1)]) else { return "unknown" }
    return name
  }

  /// Nil for a function that returns single values.
  func rows(of exposed: ExposedFunction) -> RestRelation? {
    let function = exposed.definition
    if let declared = function.declaredResult, !declared.isArray, function.columns.isEmpty,
      let object = snapshot.tables[declared.id], object.domain == nil, !object.columns.isEmpty
    {
      return relation(object)
    }
    guard !function.columns.isEmpty else { return nil }
    let columns = function.columns.enumerated().map { place, column in
      RestRelation.Column(
        name: column.name.isEmpty ? "column\(place + 1)" : column.name, type: column.type, declared: column.declared)
    }
    return RestRelation(object: nil, schema: exposed.schema, name: function.name, columns: columns)
  }

  /// The tables whose columns a relation shows, each with the relation's names for them. A view has the keys of these tables.
  func bases(of relation: RestRelation) -> [Base] {
    guard let object = relation.object else { return [] }
    guard object.view != nil, object.partition == nil else {
      return [Base(table: object, shown: Dictionary(relation.columns.map { ($0.name, $0.name) }) { first, _ in first })]
    }
    var below: [UInt32: (names: [String], bases: [Base])] = [:]
    var all: [Base] = []
    for (column, source) in zip(relation.columns, StoredQuery.columns(of: object, in: names.bindingContext)) {
      guard let inner = snapshot.tables[TableID(source.tableOID)], source.tableOID != 0 else { continue }
      let known =
        below[source.tableOID] ?? (snapshot.presented(inner).columns.map(\.name), bases(of: self.relation(inner)))
      below[source.tableOID] = known
      guard known.names.indices.contains(Int(source.attributeNumber) - 1) else { continue }
      for base in known.bases {
        for (original, name) in base.shown where name == known.names[Int(source.attributeNumber) - 1] {
          let place = all.firstIndex { $0.table.id == base.table.id } ?? all.count
          if place == all.count { all.append(Base(table: base.table, shown: [:])) }
          if all[place].shown[original] == nil { all[place].shown[original] = column.name }
        }
      }
    }
    return all
  }

  /// The names of the columns of a table's primary key, or of its unique constraints.
  func keys(_ kind: ListedConstraint.Kind, of table: TableDescriptor) -> [[String]] {
    snapshot.listedConstraints(of: table).filter { $0.kind == kind }.map { key in
      key.columns.map { key.table.columns[$0].name }
    }
  }

  func primaryKey(of relation: RestRelation) -> [String]? {
    bases(of: relation).lazy.compactMap { keys(.primaryKey, of: $0.table).first.flatMap($0.names) }.first
  }
}

/// A table that a relation shows columns of.
struct Base {
  var table: TableDescriptor
  /// The relation's names, by those of the table.
  var shown: [String: String]

  /// Nil unless the relation shows all these columns.
  func names(_ columns: [String]) -> [String]? {
    let names = columns.compactMap { shown[$0] }
    return names.count == columns.count ? names : nil
  }
}
