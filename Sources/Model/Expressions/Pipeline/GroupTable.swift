import Values

/// Rows gathered into groups, with the state of each aggregate of each group: hash aggregation.
package struct GroupTable: Sendable {
  private let groups: [CompiledExpression]
  private let groupKinds: [TypeKind]
  private let hasLooseEquality: Bool
  private let calls: [CompiledCall]
  private let fresh: [AggregateState]
  private var positions: [GroupKey: Int] = [:]
  /// In the order in which the groups were first met.
  private var entries: [Row] = []
  /// For each entry, one for each call.
  private var states: [AggregateState] = []
  package private(set) var memoryEstimate = 0
  /// The values of the latest row's group. The next row takes their memory, unless they have begun a group.
  private var latest: Row = []

  private final class CompiledCall: Sendable {
    let call: AggregateCall
    let first: CompiledExpression?
    let second: CompiledExpression?
    let filter: CompiledExpression?
    let order: [CompiledExpression]
    /// Whether its states grow with the rows, and have to be measured.
    let grows: Bool

    init(_ call: AggregateCall) {
      self.call = call
      first = call.arguments.first.map { CompiledExpression($0) }
      second = call.arguments.dropFirst().first.map { CompiledExpression($0) }
      filter = call.filter.map { CompiledExpression($0) }
      order = call.order.map { CompiledExpression($0.key) }
      grows = call.keepsRows || FunctionCatalog.aggregate(call.function)?.kind.growsWithRows == true
    }

    /// - Returns: the bytes by which the state has grown.
    func add(_ row: Row, to state: inout AggregateState, _ context: EvaluationContext) throws(SQLError) -> Int {
      if let filter, try !filter.isTrue(row, context) { return 0 }
      let value = try first?.evaluate(row, context) ?? .null
      let other = try second?.evaluate(row, context) ?? .null
      var keys: [Datum] = []
      for key in order { keys.append(try key.evaluate(row, context)) }
      let before = grows ? state.sizeEstimate : 0
      try state.accumulate(value, other, keys: keys, context)
      return grows ? state.sizeEstimate - before : 0
    }
  }

  /// - Throws: XX000 for an aggregate that this node does not have.
  package init(by groups: [Expression], aggregates: [AggregateCall]) throws(SQLError) {
    self.groups = groups.map { CompiledExpression($0) }
    groupKinds = groups.map(\.type.kind)
    hasLooseEquality = groupKinds.contains(where: \.hasLooseEquality)
    var fresh: [AggregateState] = []
    for call in aggregates { fresh.append(try AggregateState(call)) }
    self.fresh = fresh
    calls = aggregates.map(CompiledCall.init)
  }

  package var groupCount: Int { entries.count }

  /// Takes one input row.
  package mutating func add(_ row: Row, _ context: EvaluationContext) throws(SQLError) {
    if latest.count != groups.count { latest = Row(nulls: groups.count) }
    for place in groups.indices { latest[place] = try groups[place].evaluate(row, context) }
    let start = position(of: latest) * calls.count
    for index in calls.indices { memoryEstimate += try calls[index].add(row, to: &states[start + index], context) }
  }

  /// Takes one partial group, as `takePartialRows` gives it: the group's values, then a state for each aggregate.
  /// - Throws: XX001 for a row of another shape.
  package mutating func merge(_ row: Row) throws(SQLError) {
    guard row.count == groups.count + calls.count else {
      throw SQLError(.dataCorrupted, "malformed partial group of \(row.count) values")
    }
    let start = position(of: Array(row[..<groups.count])) * calls.count
    for (index, call) in calls.enumerated() {
      let state = try AggregateState(call.call, encoded: row[groups.count + index])
      let before = call.grows ? states[start + index].sizeEstimate : 0
      try states[start + index].merge(state)
      if call.grows { memoryEstimate += states[start + index].sizeEstimate - before }
    }
  }

  private mutating func position(of values: Row) -> Int {
    // Without grouping there is one group: no need to look for it.
    if groups.isEmpty {
      if !entries.isEmpty { return 0 }
    } else {
      let key = GroupKey(hasLooseEquality ? zip(values, groupKinds).map { $0.groupable(as: $1) } : values)
      if let position = positions[key] { return position }
      positions[key] = entries.count
    }
    entries.append(values)
    states += fresh
    memoryEstimate += 2 * values.sizeEstimate + 64 + fresh.reduce(0) { $0 + $1.sizeEstimate }
    return entries.count - 1
  }

  /// The groups as they travel to the gateway. The table is empty afterwards.
  package mutating func takePartialRows() -> [Row] {
    let rows = entries.indices.map { entries[$0] + states(at: $0).map(\.encoded) }
    removeAll()
    return rows
  }

  /// The groups with their results: the group's values, then each aggregate's. Without grouping there is always one
  /// row, over no rows too. The table is empty afterwards.
  package mutating func takeResults() throws(SQLError) -> [Row] {
    if groups.isEmpty && entries.isEmpty { _ = position(of: []) }
    var rows: [Row] = []
    rows.reserveCapacity(entries.count)
    for position in entries.indices {
      var row = entries[position]
      row.reserveCapacity(groups.count + calls.count)
      for state in states(at: position) { row.append(try state.finish()) }
      rows.append(row)
    }
    removeAll()
    return rows
  }

  private func states(at position: Int) -> ArraySlice<AggregateState> {
    states[position * calls.count..<(position + 1) * calls.count]
  }

  private mutating func removeAll() {
    positions = [:]
    entries = []
    states = []
    memoryEstimate = 0
  }
}

/// What the gateway does with the partial groups of several tablets: merges them, and gives the results.
package struct GroupMerger: Sendable {
  private var table: GroupTable

  /// `groups` and `aggregates` are those of the pipeline that made the partial groups.
  /// - Throws: XX000 for an aggregate that this node does not have.
  package init(by groups: [Expression], aggregates: [AggregateCall]) throws(SQLError) {
    table = try GroupTable(by: groups, aggregates: aggregates)
  }

  package var memoryEstimate: Int { table.memoryEstimate }

  /// - Throws: XX001 for a row that is no partial group of this pipeline.
  package mutating func merge(_ row: Row) throws(SQLError) { try table.merge(row) }

  /// All groups as far as they are merged, in the same form. None are left.
  package mutating func takePartialRows() -> [Row] { table.takePartialRows() }

  /// Each group's values, then each aggregate's result; one row where there is no grouping.
  package mutating func finish() throws(SQLError) -> [Row] { try table.takeResults() }
}
