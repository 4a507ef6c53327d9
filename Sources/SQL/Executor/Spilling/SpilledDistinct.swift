import Expressions
import Values

/// The arguments of one aggregate with DISTINCT, of groups that memory does not hold. Files sort them by group and by value, so that
/// equal ones meet, and the aggregate takes each once.
final class SpilledDistinct {
  /// The column of a group's row that has the aggregate.
  let column: Int
  private let call: AggregateCall
  private let keyCount: Int
  private let groups: RowSorter
  /// Its rows are a group's key and the two arguments.
  private let values: RowSorter
  private let runs: SortedRuns
  private let memoryMax: Int
  private var merged: (any Operator)?
  private var waiting: ArraySlice<Row> = []

  /// Nil for an aggregate that keeps no distinct values, or that takes them in another order than their own.
  init?(_ call: AggregateCall, at column: Int, by keys: [Expression], in space: SpillSpace, memoryMax: Int) {
    guard call.order.isEmpty, (try? AggregateState(call))?.distinctRows != nil else { return nil }
    func ascending(_ types: [SQLType]) -> RowSorter {
      RowSorter(keys: types.indices.map { SortKey(column: $0, descending: false, nullsFirst: false) }, types: types)
    }
    (self.call, self.column, self.memoryMax, keyCount) = (call, column, memoryMax, keys.count)
    groups = ascending(keys.map(\.type))
    values = ascending(keys.map(\.type) + call.arguments.map(\.type))
    runs = SortedRuns(values, in: space, memoryMax: memoryMax)
  }

  /// Takes the arguments out of partial groups.
  func take(from partialRows: inout [Row]) async throws(SQLError) {
    let empty = try AggregateState(call).encoded
    var taken: [Row] = []
    for place in partialRows.indices {
      let key = Array(partialRows[place].prefix(keyCount))
      taken += (try AggregateState(call, encoded: partialRows[place][column]).distinctRows ?? []).map { key + $0 }
      partialRows[place][column] = empty
    }
    try await runs.add(taken)
  }

  /// The aggregate's result. Groups have to come in the order of their keys.
  func result(of group: Row) async throws(SQLError) -> Datum {
    let merged = self.merged ?? runs.merged()
    self.merged = merged
    var plain = call
    plain.isDistinct = false
    var (state, last): (AggregateState, Row?) = (try AggregateState(plain), nil)
    while true {
      if waiting.isEmpty {
        guard state.sizeEstimate <= memoryMax else { throw .tooMuchMemory("One group", memoryMax) }
        try await Pace.yieldIfDue()
        waiting = (try await merged.nextRows() ?? [])[...]
      }
      guard let row = waiting.first, groups.compare(row, group) == 0 else { return try state.finish() }
      waiting.removeFirst()
      if let last, values.compare(last, row) == 0 { continue }
      try state.accumulate(row[keyCount], row[keyCount + 1])
      last = row
    }
  }
}
