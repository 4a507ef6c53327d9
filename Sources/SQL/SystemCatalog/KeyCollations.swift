import Binder
import Expressions
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The collations that the catalogs list for the keys of a table's indexes and partitions. A stored expression keeps none that
/// orders by bytes, so they follow from its SQL and its columns.
struct KeyCollations {
  let table: TableDescriptor
  let catalog: CatalogSnapshot
  let facts: SessionFacts

  /// 0 for a type without collations.
  func oid(of key: Expression, sql: String) -> UInt32 {
    explicit(in: sql) ?? implicit(in: key)
  }

  private func explicit(in sql: String) -> UInt32? {
    guard sql.contains(" COLLATE "), let scope = try? Scope(table: table, alias: nil, at: nil) else { return nil }
    var context = CatalogNames(catalog: catalog, searchPath: [], facts: facts).bindingContext
    context.isStored = true
    var binder = ExpressionBinder(
      context: context, scopes: Scopes([scope]), parameters: ParameterTypes(count: 0, given: []))
    guard let kind = (try? binder.bind(context.syntax(of: sql)))?.type.kind, kind.hasExplicitCollation else {
      return nil
    }
    return kind.collation?.oid
  }

  /// That of the columns which a value is made of, or else that of its type.
  private func implicit(in value: Expression) -> UInt32 {
    let standard = value.type.kind.order?.oid ?? TypeCatalog.entry(value.type.kind).collation
    if case .column(let position, _) = value {
      let column = table.columns[position]
      return column.collation ?? catalog.collation(of: column.domain) ?? standard
    }
    guard standard != 0, value.type.kind.order == nil else { return standard }
    let given = value.operands.map(implicit).filter { $0 != 0 }
    return given.first { $0 != PredefinedCollation.defaultOID } ?? given.first ?? standard
  }
}
