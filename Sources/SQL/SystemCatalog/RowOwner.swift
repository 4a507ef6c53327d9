import Expressions
import Keys
import Plan
import Schema
import SessionState
import Values

/// The columns of a system relation that name the object that a row is about.
///
/// Where a query's filter leaves few objects, their rows are made alone. So a look at one table after a change of the catalog
/// does not make the rows of all. The filter is tested afterwards as always.
enum RowOwner {
  case table(oid: String)
  /// A row about an index is made with those of its table.
  case relation(oid: String, name: String)
  /// `table_schema` and `table_name`, as in `information_schema`.
  case standard

  private static let valuesMax = 4

  /// - Returns: the objects by id; nil where the filter leaves more, or rows that belong to no such object.
  func chosen(by input: VirtualTables.Input, columns: [String]) -> [TableDescriptor]? {
    let conditions = input.filter?.conjuncts.compactMap(\.listedValues) ?? []
    func values(of name: String) -> [Datum]? {
      conditions.first { columns.firstIndex(of: name) == $0.column && $0.values.count <= Self.valuesMax }?.values
    }
    let found: [TableDescriptor]? =
      switch self {
      case .table(let oid): values(of: oid).flatMap { input.tables(withIDs: $0) }
      case .relation(let oid, let name):
        values(of: oid).flatMap { input.tables(withIDs: $0) }
          ?? values(of: name).flatMap { input.relations(named: $0, in: nil) }
      case .standard: values(of: "table_name").flatMap { input.relations(named: $0, in: values(of: "table_schema")) }
      }
    var seen: Set<TableID> = []
    return found?.filter { seen.insert($0.id).inserted }.sorted { $0.id < $1.id }
  }
}

extension VirtualTables.Input {
  /// The relations of `pg_catalog` and its like that rows are needed about.
  var systemRelations: [VirtualTable] { chosen == nil ? views.tables : [] }

  fileprivate func tables(withIDs values: [Datum]) -> [TableDescriptor]? {
    var tables: [TableDescriptor] = []
    for value in values {
      guard case .oid(let oid) = value, let table = catalog.tables[TableID(oid)], table.isTable,
        !table.isOfOtherDatabase
      else { return nil }
      tables.append(table)
    }
    return tables
  }

  /// The objects that have one of some names, or an index of that name.
  /// - Parameter schemas: nil for all.
  fileprivate func relations(named names: [Datum], in schemas: [Datum]?) -> [TableDescriptor]? {
    func texts(_ values: [Datum]) -> [String] {
      values.compactMap { if case .text(let text) = $0 { text } else { nil } }
    }
    let (names, schemas) = (texts(names), schemas.map(texts) ?? catalog.schemas.map(\.name))
    if views.tables.contains(where: { names.contains($0.name) }) { return nil }
    var ids: [TableID] = []
    for schema in schemas where schema != "sys" {
      for name in names.lazy.map({ CatalogSnapshot.QualifiedName(schema: schema, name: $0) }) {
        // The table of a partition's index is not the one that lists it.
        if catalog.partitionPartIndex.indexes[name] != nil { return nil }
        ids +=
          catalog.tables.ids(.primaryKey(name)) + catalog.tables.objects(.name(name)).map { $0.indexedTable ?? $0.id }
      }
    }
    return ids.compactMap { catalog.tables[$0] }.filter { !$0.name.isEmpty && !$0.isOfOtherDatabase }
  }
}
