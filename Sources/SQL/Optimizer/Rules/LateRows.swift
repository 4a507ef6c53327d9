import Expressions
import Plan
import Schema
import SessionState
import Values

/// Has a long `OFFSET` skip only keys, which an index may have, and looks up the rows that are left.
struct LateRows: RewriteRule {
  static let name = PlanSettings.Rule.lateRows
  private let planning: Planning

  private static let skippedMin = 128.0

  init(_ planning: Planning) { self.planning = planning }

  func apply(to root: Relation, needing needed: Set<Int>) -> Relation {
    let read = needed.union(root.columnsRead)
    let relation = root.over(root.inputs.map { apply(to: $0, needing: read) })
    guard case .limit(let limit) = relation.operation, limit.ties == nil, !limit.keepsSkippedRows, !relation.isVolatile,
      let skipped = planning.values.count(limit.offset), let kept = planning.values.count(limit.limit),
      skipped >= max(Self.skippedMin, 4 * kept), case .sort(let order) = relation.input.operation,
      case .scan(let scan) = relation.input.input.operation, !scan.isLocked
    else { return relation }
    let key = scan.table.keyPositions
    if needed.intersection(relation.ids).isSubset(of: order.map(\.column) + key.map { $0 + scan.firstID }) {
      return relation
    }

    let columns = zip(scan.table.types, scan.facts.columns).map { planning.newColumn($0, $1) }
    let distance = columns[0].id - scan.firstID
    var search = scan
    search.firstID = columns[0].id
    search.conditions = scan.conditions.map { condition in condition.mapColumns { $0 + distance } }
    let sort = order.map { SortKey(column: $0.column + distance, descending: $0.descending, nullsFirst: $0.nullsFirst) }

    let parameters = key.map { OuterValue(parameter: planning.newParameter(), value: columns[$0].value) }
    var lookup = scan
    lookup.conditions = zip(key, parameters).map { position, outer in
      // The snapshot of a tenant's query covers only keys that are known at its start.
      relation.fixedColumns[scan.firstID + position]
        ?? .inList(.column(scan.firstID + position, outer.value.type), [.parameter(outer.parameter, outer.value.type)])
    }
    guard KeyPlanner(table: scan.table).plan(conjuncts: lookup.conditionsOnTable).keys.isPoints else { return relation }
    let keys = relation.over(Relation(.sort(sort), [Relation(.scan(search))]))
    return Relation(
      .join(.init(type: .single, parameters: parameters, isMovable: false)), [keys, Relation(.scan(lookup))])
  }
}
