import Batches
import Values

/// One aggregate over many groups at a time. The common ones are loops over columns (`AggregateLoop`); the rest is an `AggregateState`
/// for each group.
struct GroupedAggregate: Sendable {
  private let call: AggregateCall
  private let fresh: AggregateState
  private let arguments: [BatchExpression]
  private let filter: BatchExpression?
  private let order: [BatchExpression]
  /// Whether its states grow with the rows, and have to be measured.
  private let grows: Bool
  /// Nil once it has met a value that it cannot take; `states` has the groups then.
  private var loop: (any AggregateLoop)?
  private var states: [AggregateState] = []
  private var stateBytes = 0
  private var groupCount = 0

  /// - Throws: XX000 for an aggregate that this node does not have.
  init(_ call: AggregateCall) throws(SQLError) {
    self.call = call
    fresh = try AggregateState(call)
    let kind = FunctionCatalog.aggregate(call.function)?.kind ?? .count
    arguments = call.arguments.map { BatchExpression($0) }
    filter = call.filter.map { BatchExpression($0) }
    order = call.order.map { BatchExpression($0.key) }
    grows = kind.growsWithRows || call.keepsRows
    loop = AggregateLoops.loop(for: call, kind)
  }

  var resultType: TypeKind { call.type.kind }

  /// Bytes held, roughly.
  var memoryEstimate: Int { loop?.memoryEstimate ?? stateBytes }

  /// Takes a batch whose row `r` belongs to group `groups[r]`, of `groupCount` groups by now.
  mutating func add(_ batch: Batch, groups: [Int32], groupCount: Int, _ context: EvaluationContext) throws(SQLError) {
    var (batch, groups) = (batch, groups)
    self.groupCount = groupCount
    if let filter {
      let rows = try filter.truths(batch, context)
      if rows.count < batch.count { (batch, groups) = (batch.taking(rows), groups.taking(rows)) }
    }
    var columns: [Column] = []
    for argument in arguments { columns.append(try argument.evaluate(batch, context)) }
    if var column = columns.first, loop != nil {
      let nulls = column.nulls
      if !nulls.isEmpty {
        let rows = nulls.otherRows(of: batch.count)
        (column, groups) = (column.taking(rows), groups.taking(rows))
      }
      columns = [column]
    }
    let taken = loop?.add(columns.first, to: groups, of: groupCount) ?? 0
    if taken == groups.count { return }
    var keys: [Column] = []
    for key in order { keys.append(try key.evaluate(batch, context)) }
    try addByState(columns, keys, groups, rows: taken..<groups.count, context)
  }

  private mutating func addByState(
    _ columns: [Column], _ keys: [Column], _ groups: [Int32], rows: Range<Int>, _ context: EvaluationContext
  )
    throws(SQLError)
  {
    if let loop = loop.take() {
      states = try loop.states(from: fresh)
      stateBytes = states.reduce(0) { $0 + $1.sizeEstimate }
    }
    stateBytes += (groupCount - states.count) * fresh.sizeEstimate
    states += repeatElement(fresh, count: groupCount - states.count)
    for row in rows {
      let group = Int(groups[row])
      let first = columns.first?.datum(row, as: arguments[0].type.kind) ?? .null
      let second = columns.count > 1 ? columns[1].datum(row, as: arguments[1].type.kind) : .null
      let before = grows ? states[group].sizeEstimate : 0
      try states[group].accumulate(
        first, second, keys: zip(keys, order).map { $0.datum(row, as: $1.type.kind) }, context)
      if grows { stateBytes += states[group].sizeEstimate - before }
    }
  }

  private func states(count: Int) throws(SQLError) -> [AggregateState] {
    let known = try loop?.states(from: fresh) ?? states
    return known.count == count ? known : known + repeatElement(fresh, count: count - known.count)
  }

  /// What the aggregate has seen of each group, as it travels to the gateway.
  func encodedStates() throws(SQLError) -> [Datum] { try states(count: groupCount).map(\.encoded) }

  /// The aggregate's result for each group.
  /// - Throws: 22003 where one is beyond the result type's range.
  func results(groupCount count: Int) throws(SQLError) -> Column {
    if count == groupCount, let column = loop?.results(as: resultType), column.count == count { return column }
    var builder = ColumnBuilder(resultType)
    for state in try states(count: count) { builder.append(try state.finish()) }
    return builder.finish()
  }
}
