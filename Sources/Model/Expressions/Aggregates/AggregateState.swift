import Values

/// One aggregate of one group while rows come in: at a tablet over its rows, at the gateway over the tablets' states.
///
/// An aggregate with DISTINCT or ORDER BY keeps what it has seen until the end, since partial results of it could not be
/// merged.
package struct AggregateState: Sendable {
  private let kind: AggregateKind
  private let argumentType: SQLType
  private let resultType: SQLType
  private let order: [AggregateOrder]
  private var accumulator: Accumulator
  /// The arguments seen and their sort keys: each once for DISTINCT, else all.
  private var kept: KeptRows
  /// Whether the accumulator keeps each value.
  private let collects: Bool
  /// The heap bytes of the values that the accumulator collects, and of the kept rows.
  private var heapBytes = 0

  private static let uncondensedBytesMax = 4 << 10

  private enum KeptRows: Sendable {
    case none
    /// The first of equal rows, in the order in which they came, so that a simulation sends the same bytes in each run.
    case distinct([Row], seen: Set<GroupKey>)
    case all([Row])
  }

  /// The start: no rows seen.
  /// - Throws: XX000 for an aggregate that this node does not have, or one called with a wrong number of arguments.
  package init(_ call: AggregateCall) throws(SQLError) {
    guard let definition = FunctionCatalog.aggregate(call.function) else {
      throw SQLError(.internalError, "this node has no built-in aggregate \(call.function.rawValue)")
    }
    guard definition.argumentTypes.count == call.arguments.count else {
      throw SQLError(.internalError, "aggregate \(definition.name) called with \(call.arguments.count) arguments")
    }
    kind = definition.kind
    argumentType = call.arguments.first?.type ?? .unknown
    resultType = call.type
    order = call.order
    accumulator = Accumulator(kind, argumentType.kind)
    collects = if case .elements = accumulator { true } else { false }
    // Neither doubles nor the order change the least, the greatest and a count of rows.
    let isIndifferent = kind == .minimum || kind == .maximum || kind == .countRows
    kept = isIndifferent || !call.keepsRows ? .none : call.isDistinct ? .distinct([], seen: []) : .all([])
  }

  /// Takes one row's arguments, and its values of `ORDER BY`. NULLs are left out, except by those that collect.
  /// - Parameter context: for the cancellation of work that runs in no task.
  package mutating func accumulate(
    _ value: Datum, _ second: Datum = .null, keys: [Datum] = [], _ context: EvaluationContext? = nil
  ) throws(SQLError) {
    if value.isNull && !kind.takesNulls || second.isNull && kind.isOfPairs { return }
    guard case .none = kept else { return keep([value, second] + keys) }
    if collects { heapBytes += value.heapSizeEstimate + second.heapSizeEstimate }
    try accumulator.add(value, second, kind, argumentType)
    if collects { try condense(context) }
  }

  /// Replaces the values by one that stands for them, if the aggregate has such a step. The first value is the last step's result.
  /// The others have to outweigh it, so that the steps together take linear time even where that result keeps growing.
  private mutating func condense(_ context: EvaluationContext?) throws(SQLError) {
    guard case .gathered(_, let step?) = kind, case .elements(let values) = accumulator, values.count > 1,
      heapBytes >= max(Self.uncondensedBytesMax, 2 * values[0].heapSizeEstimate)
    else { return }
    let condensed = try Accumulator.apply(step, to: values, context)
    accumulator = .elements([condensed])
    heapBytes = condensed.heapSizeEstimate
  }

  private mutating func keep(_ row: Row) {
    switch kept {
    case .none: break
    case .distinct(var rows, var seen):
      kept = .none
      if seen.insert(key(of: row)).inserted {
        rows.append(row)
        heapBytes += Self.heapBytes(of: row)
      }
      kept = .distinct(rows, seen: seen)
    case .all(var rows):
      kept = .none
      rows.append(row)
      heapBytes += Self.heapBytes(of: row)
      kept = .all(rows)
    }
  }

  private static func heapBytes(of values: [Datum]) -> Int { values.reduce(0) { $0 + $1.heapSizeEstimate } }

  private var keptRows: [Row] {
    switch kept {
    case .none: []
    case .distinct(let rows, _), .all(let rows): rows
    }
  }

  private func key(of row: Row) -> GroupKey { GroupKey([row[0].groupable(as: argumentType.kind)] + row.dropFirst()) }

  /// Stands, for a sum or an average, for `count` numbers with the sum `sum / 10^scale`; that of integers has no scale.
  mutating func adopt(sum: Int128, count: Int64, scale: Int) {
    switch accumulator {
    case .integers: accumulator = .integers(sum: sum, count: count)
    case .numerics: accumulator = .numerics(sum: Numeric(coefficient: sum, scale: scale), count: count)
    default: preconditionFailure("\(kind) is no sum of numbers")
    }
  }

  /// Stands, for a sum, an average or a variance, for so many floats.
  mutating func adopt(count: Double, sum: Double, squares: Double) {
    switch accumulator {
    case .double: accumulator = .double(count > 0 ? sum : nil)
    case .floatMoments: accumulator = .floatMoments(count: count, sum: sum, squares: squares)
    default: preconditionFailure("\(kind) is no sum of floats")
    }
  }

  /// Stands, for a count, for so many rows.
  mutating func adopt(count: Int64) {
    guard case .count = accumulator else { preconditionFailure("\(kind) is no count") }
    accumulator = .count(count)
  }

  /// Takes what another state of the same call has seen.
  package mutating func merge(_ other: AggregateState) throws(SQLError) {
    for row in other.keptRows { keep(row) }
    if case .none = kept { heapBytes += other.heapBytes }
    try accumulator.merge(other.accumulator, kind, argumentType)
    if collects { try condense(nil) }
  }

  /// The aggregate's result over all that was taken.
  /// - Throws: 53200 where the node lacks the memory to build it.
  package func finish() throws(SQLError) -> Datum {
    if resultType.kind.hasFixedSize, case .none = kept { return try result() }
    var claim = try MemoryClaim(2 * sizeEstimate)
    let value = try result()
    claim.end()
    try ValueLedger.shared.count(value)
    return value
  }

  private func result() throws(SQLError) -> Datum {
    if case .none = kept { return try accumulator.finish(kind, result: resultType) }
    var accumulator = accumulator
    for row in sorted(keptRows) { try accumulator.add(row[0], row[1], kind, argumentType) }
    return try accumulator.finish(kind, result: resultType)
  }

  /// By ORDER BY. Without one, DISTINCT has its values in their own order, so that the same set always gives the same.
  private func sorted(_ rows: [Row]) -> [Row] {
    var keys = order.enumerated().map { SortKey(column: $0 + 2, descending: $1.descending, nullsFirst: $1.nullsFirst) }
    if case .distinct = kept {
      keys += [0, 1].map { SortKey(column: $0, descending: false, nullsFirst: false) }
    }
    var rows = rows
    RowSorter(keys: keys, types: [argumentType, .unknown] + order.map(\.key.type)).sort(&rows)
    return rows
  }

  /// Of an aggregate with DISTINCT: each pair of arguments that it has seen, with its sort keys, in any order.
  package var distinctRows: [Row]? { if case .distinct(let rows, _) = kept { rows } else { nil } }

  /// Bytes that it holds in memory, roughly.
  package var sizeEstimate: Int {
    var size = MemoryLayout<AggregateState>.size + heapBytes
    switch accumulator {
    case .text(let bytes, _): size += bytes?.count ?? 0
    case .extreme(let datum): size += datum.heapSizeEstimate
    // A grouping measures such a state only at its start.
    case .vectors: if case .length(let dimensions) = argumentType.modifier { size += 8 * Int(dimensions) }
    case .elements(let values): size += values.count * MemoryLayout<Datum>.stride
    default: break
    }
    switch kept {
    case .none: break
    case .distinct(let rows, _): size += 2 * 128 * rows.count
    case .all(let rows): size += 128 * rows.count
    }
    return size
  }
}

// MARK: - As a value in a row

extension AggregateState {
  /// The state as it travels in a row from a tablet to the gateway.
  package var encoded: Datum { .bytes(accumulator.encodedState(keeping: keptRows)) }

  /// Reads a state of the same call.
  /// - Throws: XX001 for bytes that no state of this call has.
  package init(_ call: AggregateCall, encoded: Datum) throws(SQLError) {
    try self.init(call)
    let failure = SQLError(.dataCorrupted, "malformed partial aggregate")
    guard case .bytes(let bytes) = encoded else { throw failure }
    do {
      let (read, rows) = try Accumulator.decodeState(bytes, rowWidth: 2 + order.count)
      guard read.isSameForm(as: accumulator) else { throw failure }
      accumulator = read
      if case .elements(let values) = read { heapBytes = Self.heapBytes(of: values) }
      switch kept {
      case .none: guard rows.isEmpty else { throw failure }
      case .distinct, .all: for row in rows { keep(row) }
      }
    } catch {
      throw failure
    }
  }
}
