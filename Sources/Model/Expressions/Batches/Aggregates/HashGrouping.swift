import Batches
import Values

/// Gathers rows into groups, and computes the aggregates of each.
package struct HashGrouping: Sendable {
  private let keys: [BatchExpression]
  private let keyTypes: [TypeKind]
  private var aggregates: [GroupedAggregate] = []
  private var index: KeyIndex
  /// The key of each group, as the first of its rows had it.
  private var groups: [Batch] = []
  private var groupBytes = 0
  private let context: EvaluationContext

  /// What a group takes beside its values when it leaves as a row.
  private static let rowBytes = 64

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
    aggregates.reduce(groupBytes + groupCount * Self.rowBytes + index.memoryEstimate) { $0 + $1.memoryEstimate }
  }

  package var groupCount: Int { index.count }

  package mutating func add(_ batch: Batch) throws(SQLError) {
    var columns: [Column] = []
    for key in keys { columns.append(try key.evaluate(batch, context)) }
    let before = groupCount
    let numbers =
      keys.isEmpty && before > 0
      ? [Int32](repeating: 0, count: batch.count) : index.insert(columns, rowCount: batch.count)
    if groupCount > before {
      let new = Batch(count: batch.count, columns: columns).taking(numbers.firstRows(from: before)).detached
      groupBytes += new.sizeEstimate
      groups.append(new)
    }
    for place in aggregates.indices {
      try aggregates[place].add(batch, groups: numbers, groupCount: groupCount, context)
    }
  }

  /// The groups as they travel from a tablet to the gateway (see `GroupMerger`): the key's values, then a state for each
  /// aggregate. None over no rows.
  package func partialRows() throws(SQLError) -> [Row] {
    var rows = groups.flatMap { $0.rows(types: keyTypes) }
    for aggregate in aggregates {
      for (group, state) in try aggregate.encodedStates().enumerated() { rows[group].append(state) }
    }
    return rows
  }

  /// One row for each group, in the order in which they were first met: the key's values, then the aggregates' results.
  /// Without keys there is one group, over no rows too.
  package func results() throws(SQLError) -> Batch {
    let count = keys.isEmpty ? 1 : groupCount
    var columns = Batch.concatenating(groups, types: keyTypes).columns
    for aggregate in aggregates { columns.append(try aggregate.results(groupCount: count)) }
    return Batch(count: count, columns: columns)
  }

  /// The same as rows.
  package func rows() throws(SQLError) -> [Row] { try results().rows(types: keyTypes + aggregates.map(\.resultType)) }
}
