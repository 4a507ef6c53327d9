import Batches
import Values

/// Gathers rows into groups, and computes the aggregates of each.
package struct HashGrouping: Sendable {
  private let keys: [BatchExpression]
  private let keyTypes: [TypeKind]
  private var aggregates: [GroupedAggregate] = []
  private var index: KeyIndex
  /// The key of each group, as the first of its rows had it.
  private var groups: [Row] = []
  private var groupBytes = 0
  private let context: EvaluationContext

  /// - Throws: XX000 for an aggregate that this node does not have.
  package init(by keys: [Expression], aggregates: [AggregateCall], _ context: EvaluationContext) throws(SQLError) {
    self.keys = keys.map { BatchExpression($0) }
    keyTypes = keys.map(\.type.kind)
    for call in aggregates { self.aggregates.append(try GroupedAggregate(call)) }
    index = KeyIndex(types: keyTypes, nulls: .isValue)
    self.context = context
  }

  /// Bytes held, roughly.
  package var memoryEstimate: Int {
    aggregates.reduce(groupBytes + index.memoryEstimate) { $0 + $1.memoryEstimate }
  }

  package var groupCount: Int { groups.count }

  package mutating func add(_ batch: Batch) throws(SQLError) {
    var columns: [Column] = []
    for key in keys { columns.append(try key.evaluate(batch, context)) }
    let numbers = index.insert(columns, rowCount: batch.count)
    for (row, number) in numbers.enumerated() where Int(number) == groups.count {
      let values = columns.indices.map { columns[$0].datum(row, as: keyTypes[$0]) }
      groupBytes += values.sizeEstimate
      groups.append(values)
    }
    for place in aggregates.indices {
      try aggregates[place].add(batch, groups: numbers, groupCount: groups.count, context)
    }
  }

  /// The groups as they travel from a tablet to the gateway (see `GroupMerger`): the key's values, then a state for each
  /// aggregate. None over no rows.
  package func partialRows() -> [Row] {
    if aggregates.isEmpty { return groups }
    return groups.enumerated().map { number, key in key + aggregates.map { $0.state(of: number) } }
  }

  /// One row for each group, in the order in which they were first met: the key's values, then the aggregates' results.
  /// Without keys there is one group, over no rows too.
  package func rows() throws(SQLError) -> [Row] {
    let groups = keys.isEmpty && self.groups.isEmpty ? [[]] : self.groups
    var rows: [Row] = []
    rows.reserveCapacity(groups.count)
    for (number, key) in groups.enumerated() {
      var row = key
      row.reserveCapacity(key.count + aggregates.count)
      for aggregate in aggregates { row.append(try aggregate.result(of: number)) }
      rows.append(row)
    }
    return rows
  }
}
