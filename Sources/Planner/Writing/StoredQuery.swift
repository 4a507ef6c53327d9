import Keys
import Schema
import Syntax
import Values

/// The query of a view: how it is stored, read and shown.
///
/// Stored text names relations by their ids, as `"#16384" AS t`, and columns with their relation, so it needs no search path
/// and does not change its meaning when something is renamed, or when a table gets another column.
package enum StoredQuery {
  private static let mark = "#"

  /// The id that a name of a stored query stands for.
  package static func id(of relation: RelationSyntax) -> TableID? {
    guard relation.schema == nil, relation.name.hasPrefix(mark) else { return nil }
    return UInt32(relation.name.dropFirst()).map { TableID($0) }
  }

  /// - Parameters:
  ///   - names: what the binder found.
  ///   - renamed: a column that has another name from now on.
  package static func text(
    of query: SelectSyntax, _ names: NameLog, renamed: (relation: TableID, attribute: Int, name: String)? = nil
  ) -> String {
    func shown(_ column: NameLog.Column) -> (sql: String, name: String) {
      let isRenamed = renamed.map { $0.relation.rawValue == column.relation && $0.attribute == column.attribute }
      let name = isRenamed ?? false ? renamed?.name ?? column.name : column.name
      return ((column.qualifier.map { "\(Deparser.quoted($0))." } ?? "") + Deparser.quoted(name), name)
    }
    let writer = QueryWriter(
      relation: { relation in
        let columns = relation.columnAliases.map(Deparser.quoted)
        let alias = Deparser.quoted(relation.alias ?? relation.name)
        let name = names.relation(at: relation.location).map { "\"\(mark)\($0.rawValue)\"" }
        return (name ?? (relation.schema.map { "\(Deparser.quoted($0))." } ?? "") + Deparser.quoted(relation.name))
          + " \(alias)" + (columns.isEmpty ? "" : "(\(columns.joined(separator: ", ")))")
      },
      column: { written, location in
        names.column(at: location).map(shown)
          ?? (written.map(Deparser.quoted).joined(separator: "."), written.last ?? "")
      },
      star: { _, location in names.star(at: location)?.map(shown) },
      ownType: { type in
        names.relation(at: type.location).map { "\"\(mark)\($0.rawValue)\"" + (type.isArray ? "[]" : "") }
      },
      ownFunction: { call in names.relation(at: call.location).map { "\"\(mark)\($0.rawValue)\"" } })
    return writer.text(query)
  }

  package static func parse(_ sql: String) throws(SQLError) -> SelectSyntax {
    guard case .select(let query)? = try SQLParser.parse(sql).statements.first?.syntax else {
      throw SQLError(.internalError, "a view is no query")
    }
    return query
  }

  /// As `pg_get_viewdef` shows it: with the names of today, and without what goes without saying.
  package static func shown(
    _ view: ViewDefinition, of object: TableDescriptor, in catalog: CatalogSnapshot, isPretty: Bool = false,
    isVisible: @escaping (TableDescriptor) -> Bool
  ) -> String {
    guard let stored = try? parse(view.sql) else { return view.sql }
    let query = stored.naming(object.columns.filter { !$0.isHidden }.map(\.name))
    var writer = QueryWriter(
      relation: { relation in
        let known = id(of: relation).flatMap { catalog.tables[$0] }
        let name = known?.name ?? relation.name
        let schema = known.map { isVisible($0) ? nil : $0.schema } ?? relation.schema
        var text = (schema.map { "\(Deparser.quoted($0))." } ?? "") + Deparser.quoted(name)
        if let alias = relation.alias, alias != name || !relation.columnAliases.isEmpty {
          text += " \(Deparser.quoted(alias))"
          let columns = relation.columnAliases.map(Deparser.quoted)
          if !columns.isEmpty { text += "(\(columns.joined(separator: ", ")))" }
        }
        return text
      },
      column: { names, _ in (names.map(Deparser.quoted).joined(separator: "."), names.last ?? "") },
      star: { _, _ in nil })
    writer.isPretty = isPretty
    writer.ownFunction = { call in
      guard call.name.count == 1, let id = id(of: RelationSyntax(name: call.name[0])), let known = catalog.tables[id],
        let function = known.function
      else { return nil }
      return (isVisible(known) ? "" : Deparser.quoted(known.schema) + ".") + Deparser.quoted(function.name)
    }
    return writer.text(query) + ";"
  }
}

extension SelectSyntax {
  /// The same query with these names for its columns: a view may call them otherwise than its query does. Clauses that go by
  /// an old name go by the column's place instead.
  fileprivate func naming(_ names: [String]) -> SelectSyntax {
    var query = self
    if !values.isEmpty {
      let own = names.indices.map { "column\($0 + 1)" }
      if names == own { return self }
      return SelectSyntax(
        items: zip(own, names).map { TargetSyntax(name: $1, value: .column([$0], at: nil)) },
        from: [.subquery(self, alias: "*VALUES*", columnAliases: [], isLateral: false)])
    }
    let old = outputNames
    guard old.count == names.count, old != names.map(Optional.some) else { return self }
    func place(_ key: ExpressionSyntax) -> ExpressionSyntax {
      guard case .column(let written, _) = key, written.count == 1, let place = old.firstIndex(of: written[0]) else {
        return key
      }
      return .constant(.integer(Int32(place + 1)), at: nil)
    }
    if let operation = setOperation {
      query.setOperation?.branches = operation.branches.map { $0.naming(names) }
    } else {
      for (place, name) in names.enumerated() { query.items[place].name = name }
    }
    for index in orderBy.indices { query.orderBy[index].expression = place(orderBy[index].expression) }
    query.groupBy = groupBy.map(place)
    query.distinctOn = distinctOn.map(place)
    return query
  }

  private var outputNames: [String?] {
    setOperation?.branches.first?.outputNames ?? items.map { $0.name ?? $0.value.columnName }
  }
}
