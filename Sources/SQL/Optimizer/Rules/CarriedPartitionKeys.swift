import Expressions
import Plan
import Schema
import Values

/// Gives a scan of a partitioned table the fixed value that its partition key gets through a subquery or a chain of joins. The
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
      var left = apply(to: relation.inputs[0], outer: outer)
      var inner = outer
      for own in join.parameters {
        if case .column(let id, _) = own.value { inner[own.parameter] = left.equality(unlessNull: id) }
      }
      var right = apply(to: relation.inputs[1], outer: inner)
      if case .full = join.type { return relation.over([left, right]) }
      right = carrying(from: left, to: right, join.conditions)
      if join.dropsRowsWithoutPartner, join.parameters.isEmpty {
        left = carrying(from: right, to: left, join.conditions)
      }
      return relation.over([left, right])
    default: return relation.over(relation.inputs.map { apply(to: $0, outer: outer) })
    }
  }

  /// Gives one side of a join the values that the other side has for its partition keys.
  private func carrying(from source: Relation, to target: Relation, _ conditions: [Expression]) -> Relation {
    guard target.contains(where: { if case .scan(let scan) = $0 { scan.table.partitioning != nil } else { false } })
    else { return target }
    let pairs = conditions.compactMap(\.equalColumns).flatMap { [($0, $1), ($1, $0)] }
    let implied = pairs.filter { target.ids.contains($1) && target.fixedColumns[$1] == nil }.compactMap { from, to in
      source.equality(unlessNull: from)?.mapColumns { _ in to }
    }
    let limited = adding(implied, to: target)
    return limited === target ? target : apply(to: limited)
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

  /// Brings equalities to the scans whose partition keys they fix. They come first there, since `PartitionPruning` takes the first
  /// equality of a column.
  private func adding(_ equalities: [Expression], to relation: Relation) -> Relation {
    if equalities.isEmpty { return relation }
    switch relation.operation {
    case .scan(let scan): return scan.table.partitioning == nil ? relation : adding(equalities, to: scan) ?? relation
    case .filter, .compute, .barrier:
      return relation.isVolatile ? relation : relation.over(adding(equalities, to: relation.input))
    case .join(let join):
      if case .full = join.type { return relation }
      if relation.isVolatile { return relation }
      let right = join.type.isInner ? adding(equalities, to: relation.inputs[1]) : relation.inputs[1]
      return relation.over([adding(equalities, to: relation.inputs[0]), right])
    default: return relation
    }
  }

  /// Nil where none is new, and of a partition key.
  private func adding(_ equalities: [Expression], to given: Relation.Scan) -> Relation? {
    var scan = given
    let keys = Set(catalog.allPartitionKeyPositions(of: scan.table).map { $0 + scan.firstID })
    let new = equalities.filter { $0.reads(only: keys) && !scan.conditions.contains(where: $0.isSame) }
    scan.conditions = new + scan.conditions
    return new.isEmpty ? nil : Relation(.scan(scan))
  }
}

extension Relation.Join {
  var dropsRowsWithoutPartner: Bool { if case .semi = type { true } else { type.isInner } }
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
