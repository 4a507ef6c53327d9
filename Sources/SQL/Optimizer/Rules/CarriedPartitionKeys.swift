import Expressions
import Plan
import Schema
import Values

/// Gives a scan of a partitioned table the fixed value that its partition key gets through a subquery or a chain of outer joins. The
/// statement then knows its partitions before it runs, and its snapshot asks no other tablets.
///
/// ```
/// SELECT (SELECT … FROM o WHERE o.region = u.region) FROM u WHERE u.region = 'eu'     ─▶  o.region = 'eu' AND …
/// ```
struct CarriedPartitionKeys {
  let catalog: CatalogSnapshot

  /// - Parameter outer: by parameter, the equality that fixes the column from which it has its value.
  func apply(to relation: Relation, outer: [Int: Expression] = [:]) -> Relation {
    switch relation.operation {
    case .scan(let scan) where !outer.isEmpty:
      return adding(scan.conditions.compactMap { carried(by: $0, from: outer) }, to: relation)
    case .join(let join):
      let left = apply(to: relation.inputs[0], outer: outer)
      var inner = outer
      for own in join.parameters {
        if case .column(let id, _) = own.value { inner[own.parameter] = left.equality(unlessNull: id) }
      }
      let right = apply(to: relation.inputs[1], outer: inner)
      if case .full = join.type { return relation.over([left, right]) }
      guard case .scan(let scan) = right.operation, scan.table.partitioning != nil else {
        return relation.over([left, right])
      }
      let pairs = join.conditions.compactMap(\.equalColumns).flatMap { [($0, $1), ($1, $0)] }
      let implied = pairs.filter { right.ids.contains($1) && right.fixedColumns[$1] == nil }.compactMap { from, to in
        left.equality(unlessNull: from)?.mapColumns { _ in to }
      }
      return relation.over([left, adding(implied, to: right)])
    default: return relation.over(relation.inputs.map { apply(to: $0, outer: outer) })
    }
  }

  /// What follows from `column = parameter`.
  private func carried(by condition: Expression, from outer: [Int: Expression]) -> Expression? {
    guard let column = condition.fixedColumn,
      case .parameter(let number, let type)? = condition.operands.first(where: { !$0.readsColumns })?
        .withoutRelabelling,
      let equality = outer[number], let source = equality.fixedColumn
    else { return nil }
    let joining = condition.replacing { if case .parameter = $0 { .column(source, type) } else { nil } }
    return joining.equalColumns == nil ? nil : equality.mapColumns { _ in column }
  }

  /// They come first, since `PartitionPruning` takes the first equality of a column.
  private func adding(_ equalities: [Expression], to relation: Relation) -> Relation {
    guard case .scan(var scan) = relation.operation, scan.table.partitioning != nil else { return relation }
    let keys = Set(catalog.allPartitionKeyPositions(of: scan.table).map { $0 + scan.firstID })
    let new = equalities.filter { $0.reads(only: keys) && !scan.conditions.contains(where: $0.isSame) }
    scan.conditions = new + scan.conditions
    return new.isEmpty ? relation : Relation(.scan(scan))
  }
}

extension Relation {
  /// An equality with a fixed value that holds for all rows in which a column is not NULL.
  fileprivate func equality(unlessNull column: Int) -> Expression? {
    if let own = fixedColumns[column] { return own }
    let sources: [Relation] =
      switch operation {
      // The right side of an apply join has other values for each left row.
      case .join(let join): join.parameters.isEmpty ? inputs : [inputs[0]]
      case .filter, .compute: inputs
      default: []
      }
    return sources.first { $0.ids.contains(column) }?.equality(unlessNull: column)
  }
}

extension BoundChange {
  /// Those of its conditions that give a column of the table a fixed value.
  var equalities: [Expression] {
    guard command != .merge else { return [] }
    return conditions.flatMap(\.conjuncts).filter {
      !$0.hasPlaceholder() && $0.fixedColumn ?? .max < table.columns.count
    }
  }

  /// Those that still hold after the change.
  var equalitiesOfReturnedRows: [Expression] {
    guard table.isTable, table.triggers.isEmpty else { return [] }
    return equalities.filter { equality in !assignments.contains { $0.column == equality.fixedColumn } }
  }
}
