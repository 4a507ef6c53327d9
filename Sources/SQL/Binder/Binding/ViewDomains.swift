import Keys
import Plan
import Schema

/// A view's columns have no rules, so the catalog keeps only their base types. Their domains follow from the view's query.
extension BindingContext {
  /// A view or a materialized one with the domains of its columns. Any other object stays as it is.
  package func withDomains(_ object: TableDescriptor) -> TableDescriptor {
    guard object.view != nil, object.partition == nil, reachesDomain(object) else { return object }
    // Nothing of this binding concerns the statement at hand.
    let context = BindingContext(
      catalog: catalog, virtualTables: virtualTables, searchPath: [], format: format, now: now, facts: facts)
    var view = object
    let visible = view.columns.indices.filter { !view.columns[$0].isHidden }
    for (position, column) in zip(visible, StoredQuery.columns(of: object, in: context)) {
      view.columns[position].domain = column.domain.flatMap(catalog.columnDomain)
    }
    return view
  }

  /// Far cheaper than to bind the query.
  private func reachesDomain(_ view: TableDescriptor) -> Bool {
    var left = view.dependencies.map(\.relation)
    var seen: Set<TableID> = []
    while let id = left.popLast() {
      guard seen.insert(id).inserted, let object = catalog.tables[id] else { continue }
      if object.domain != nil || object.columns.contains(where: { $0.domain != nil }) { return true }
      left += object.dependencies.map(\.relation)
      left += object.columns.compactMap { $0.type.composite.map { TableID($0) } }
      guard let function = object.function else { continue }
      left += ([function.declaredResult] + function.columns.map(\.declared)).compactMap { $0?.id }
    }
    return false
  }
}
