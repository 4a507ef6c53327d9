import Expressions
import Keys
import Schema
import Values

/// Says in which tablet a statement that changes few rows is likely to find them. The statement has the same result on any node.
package final class HomeKey: Sendable {
  /// The table that it changes.
  package let table: TableID
  private let relation: TableDescriptor
  /// The values of the first key columns of `relation`, as far as the statement gives each one value.
  private let prefix: [Expression]

  private static let rowsMax = 1_000.0

  /// Nil for a statement that changes many rows, or none.
  package static func of(_ given: StatementPlan) -> HomeKey? {
    let plan = if case .explain(let explained) = given.body, explained.isAnalyze { explained.statement } else { given }
    guard plan.changesRows else { return nil }
    let keys = plan.parts.filter { $0.changedTable != nil }.map(of)
    return keys.allSatisfy { $0 != nil } ? keys.first ?? nil : nil
  }

  private static func of(_ body: StatementPlan.Body) -> HomeKey? {
    switch body {
    case .insert(let plan):
      switch plan.source {
      case .values(let rows): return rows.first.map { HomeKey(plan.table, $0) }
      case .query(let query, _): return of(query, changing: plan.table)
      }
    case .change(let plan):
      guard let direct = plan.direct else { return of(plan.search, changing: plan.table) }
      return direct.rowCount <= rowsMax ? HomeKey(plan.table, TableScan.Access(direct.rows, of: plan.table)) : nil
    case .select, .explain, .routine, .utility: return nil
    }
  }

  private static func of(_ query: SelectPlan, changing table: TableDescriptor) -> HomeKey? {
    guard let nodes = query.tree?.root.nodes, nodes.allSatisfy({ $0.estimate.rows <= rowsMax }) else { return nil }
    let accesses = nodes.compactMap { if case .scan(let scan) = $0.operation { scan.access } else { nil } }
    return (accesses.first { $0.table.id == table.id } ?? accesses.first).map { HomeKey(table, $0) }
  }

  private init(_ changed: TableDescriptor, _ sources: [ColumnSource]) {
    var values: [Expression] = []
    for position in changed.keyPositions {
      guard position < sources.count, case .value(let value) = sources[position] else { break }
      values.append(value)
    }
    table = changed.id
    relation = changed
    prefix = values.prefix { !$0.hasPlaceholder() }
  }

  private init(_ changed: TableDescriptor, _ access: TableScan.Access) {
    let search = access.searches[0]
    var values: [Expression] = []
    for candidate in search.keys.candidates {
      guard case .values(let list) = candidate, list.count == 1 else { break }
      values.append(list[0])
    }
    table = changed.id
    relation = search.relation
    prefix = values.prefix { !$0.hasPlaceholder() }
  }

  /// Nil where the rows may lie in several tablets.
  package func tablet(in catalog: CatalogSnapshot, _ context: EvaluationContext) -> TabletID? {
    if let sole = catalog.placed(table)?.tablet { return sole }
    var values: [Datum] = []
    for (expression, position) in zip(prefix, relation.keyPositions) {
      guard let value = expression.quickValue(context)?.exactly(as: relation.columns[position].type), !value.isNull
      else { break }
      values.append(value)
    }
    guard relation.isStored || relation.isIndex, values.count >= max(1, relation.primaryKey.hashColumnCount),
      let range = try? relation.keyRange(prefix: values, lower: nil, upper: nil),
      let part = catalog.map.part(with: range.lower)
    else { return nil }
    return KeyRange.isLess(part.range.upper, range.upper) ? nil : part.tablet
  }
}
