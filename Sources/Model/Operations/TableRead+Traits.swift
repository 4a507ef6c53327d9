import Expressions
import Schema
import Values

/// What routers and tablets need to know of a read, whose expressions they cannot look into.
extension TableRead {
  package var filter: Expression? { pipeline.filter }

  /// Whether an event loop may evaluate its expressions.
  package var isCheap: Bool { pipeline.isCheap }

  /// Whether it has an expression that only a session can evaluate.
  package var needsCatalog: Bool { pipeline.needsCatalog }

  /// Positions in the table, ascending.
  package var columnsUsed: [Int] { pipeline.columnsUsed }

  /// The same read with further columns of its table, and their places in its rows; nil where it yields no plain rows.
  package func alsoYielding(_ positions: [Int], of table: TableDescriptor) -> (read: TableRead, places: Range<Int>)? {
    guard case .rows(let projection, let limit) = pipeline.output else { return nil }
    var wider = self
    wider.pipeline = RowPipeline(
      filter: pipeline.filter,
      output: .rows(projection: projection + positions.map { .column($0, table.columns[$0].type) }, limit: limit))
    return (wider, projection.count..<projection.count + positions.count)
  }

  /// The types of the rows that it yields one by one; nil for first rows, groups and a sample.
  package var rowTypes: [TypeKind]? {
    if case .rows(let projection, _) = pipeline.output { projection.map(\.type.kind) } else { nil }
  }

  /// The positions that it yields, where it has no filter and no limit, and computes nothing.
  package var plainColumns: [Int]? {
    guard pipeline.filter == nil, case .rows(let projection, nil) = pipeline.output else { return nil }
    var positions: [Int] = []
    positions.reserveCapacity(projection.count)
    for expression in projection {
      guard case .column(let position, _) = expression else { return nil }
      positions.append(position)
    }
    return positions
  }
}
