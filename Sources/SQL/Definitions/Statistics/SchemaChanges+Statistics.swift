import Binder
import CatalogChanges
import Keys
import Schema
import Values

/// What becomes of statistics objects when their tables change.
extension SchemaChanges {
  func dropStatisticsObjects(reading column: String, of table: TableDescriptor) async throws(SQLError) {
    let ids = statisticsObjects(reading: column, of: table).map(\.id)
    if !ids.isEmpty { try await change(.dropObjects(ids, cascade: false)) }
  }

  func renameInStatisticsObjects(_ name: String, of table: TableDescriptor, to new: String) async throws(SQLError) {
    for object in statisticsObjects(reading: name, of: table) {
      try await redefine(statistics: object.id) { own in
        own.columns = own.columns.map { $0 == name ? new : $0 }
        own.expressionColumns = own.expressionColumns.map { $0 == name ? new : $0 }
        own.expressions = own.expressions.map { StoredExpression.renaming(name, to: new, in: $0) }
      }
    }
  }

  /// The same SQL may mean other operators and functions for the new type of a column.
  func rebindStatisticsObjects(reading column: String, of table: TableDescriptor, _ context: BindingContext)
    async throws(SQLError)
  {
    var context = context
    context.catalog = catalog
    for object in statisticsObjects(reading: column, of: table) {
      guard let old = object.statisticsObject, old.expressionColumns.contains(column) else { continue }
      let builder = try StatisticsBuilder(rebinding: old, on: try self.table(old.table), context)
      try await redefine(object.id) { $0.kind = .auxiliary(builder.auxiliary(named: $0.plainName)) }
    }
  }

  func passOnStatisticsObjects(of table: TableID, to successor: TableID) async throws(SQLError) {
    for object in catalog.statisticsObjects(on: table) {
      try await redefine(statistics: object.id) { $0.table = successor }
    }
  }

  /// Gives a new table an object like one of another table.
  func copy(_ source: StatisticsObject, comment: String?, to table: TableDescriptor, _ context: BindingContext)
    async throws(SQLError)
  {
    var context = context
    context.catalog = catalog
    var source = source
    source.target = nil
    let builder = try StatisticsBuilder(rebinding: source, on: table, context)
    let name = catalog.derivedName(of: source, on: table)
    var object = TableDescriptor(builder.auxiliary(named: name), schema: table.schema)
    object.comments[.whole] = comment
    try await change(.createObject(object))
  }

  private func statisticsObjects(reading column: String, of table: TableDescriptor) -> [TableDescriptor] {
    catalog.statisticsObjects(within: table).filter { $0.statisticsObject?.reads(column) == true }
  }

  private func redefine(statistics id: TableID, _ change: (inout StatisticsObject) -> Void) async throws(SQLError) {
    try await redefine(id) { object in
      guard let old = object.auxiliary, var own = object.statisticsObject else { return }
      let others = old.needs.filter { $0 != own.table }
      change(&own)
      object.kind = .auxiliary(Auxiliary(name: old.name, .statistics(own), needs: [own.table] + others))
    }
  }
}
