import Batches
import Values

/// One aggregate over many groups at a time. Counts, and sums and averages of whole numbers and decimals, are loops over
/// columns; the rest is an `AggregateState` for each group.
package struct GroupedAggregate: Sendable {
  private enum Form: Sendable {
    case counts([Int64])
    /// Sums of integers or of decimals, exact: `sum / 10^scale` of each group.
    case sums([Int128], counts: [Int64], scales: [UInt8])
    case states([AggregateState])
  }

  private let call: AggregateCall
  private let kind: AggregateKind
  private let resultType: SQLType
  private let fresh: AggregateState
  private let arguments: [BatchExpression]
  private let argumentTypes: [TypeKind]
  private let filter: BatchExpression?
  private let order: [(key: BatchExpression, type: TypeKind)]
  private var form: Form
  /// Bytes held, roughly.
  package private(set) var memoryEstimate = 0

  /// - Throws: XX000 for an aggregate that this node does not have.
  package init(_ call: AggregateCall) throws(SQLError) {
    self.call = call
    fresh = try AggregateState(call)
    let definition = FunctionCatalog.aggregate(call.function)
    kind = definition?.kind ?? .count
    resultType = SQLType(definition?.returnType ?? .int8)
    arguments = call.arguments.map { BatchExpression($0) }
    argumentTypes = call.arguments.map(\.type.kind)
    filter = call.filter.map { BatchExpression($0) }
    order = call.order.map { (BatchExpression($0.key), $0.key.type.kind) }
    let isPlain = !call.isDistinct && call.order.isEmpty
    let isNumber = [.int2, .int4, .int8, .numeric].contains(call.arguments.first?.type.kind ?? .unknown)
    form =
      switch kind {
      case .countRows, .count: call.isDistinct && kind == .count ? .states([]) : .counts([])
      case .sum, .average: isNumber && isPlain ? .sums([], counts: [], scales: []) : .states([])
      default: .states([])
      }
  }

  /// Takes a batch whose row `r` belongs to group `groups[r]`, of `groupCount` groups by now.
  package mutating func add(
    _ batch: Batch, groups: [Int32], groupCount: Int, _ context: EvaluationContext
  ) throws(SQLError) {
    var (batch, groups) = (batch, groups)
    if let filter {
      let rows = try filter.truths(batch, context)
      if rows.count < batch.count {
        batch = batch.taking(rows)
        groups = rows.map { groups[Int($0)] }
      }
    }
    var columns: [Column] = []
    for argument in arguments { columns.append(try argument.evaluate(batch, context)) }
    grow(to: groupCount)
    let taken = addByLoop(columns.first, groups, count: batch.count)
    if taken == batch.count { return }
    var keys: [Column] = []
    for item in order { keys.append(try item.key.evaluate(batch, context)) }
    try addByState(columns, keys, groups, rows: taken..<batch.count)
  }

  private mutating func grow(to count: Int) {
    switch form {
    case .counts(var counts):
      form = .counts([])
      while counts.count < count { counts.append(0) }
      form = .counts(counts)
    case .sums(var sums, var counts, var scales):
      form = .counts([])
      while sums.count < count {
        sums.append(0)
        counts.append(0)
        scales.append(0)
      }
      form = .sums(sums, counts: counts, scales: scales)
    case .states(var states):
      form = .counts([])
      while states.count < count {
        states.append(fresh)
        memoryEstimate += fresh.sizeEstimate
      }
      form = .states(states)
    }
  }

  /// - Returns: how many rows it took: not all where a value is not held as the loop wants it.
  private mutating func addByLoop(_ column: Column?, _ groups: [Int32], count: Int) -> Int {
    switch form {
    case .counts(var counts):
      form = .counts([])
      if kind == .countRows {
        for row in 0..<count { counts[Int(groups[row])] += 1 }
      } else if let nulls = column?.nulls {
        for row in 0..<count where !nulls[row] { counts[Int(groups[row])] += 1 }
      }
      form = .counts(counts)
      return count
    case .sums(var sums, var counts, var scales):
      form = .counts([])
      defer { form = .sums(sums, counts: counts, scales: scales) }
      @inline(__always)
      func add(_ value: Int64, _ scale: UInt8, to group: Int) -> Bool {
        if scales[group] == scale {
          sums[group] &+= Int128(value)
        } else if !Self.add(value, scale, to: &sums[group], &scales[group]) {
          return false
        }
        counts[group] += 1
        return true
      }
      switch column {
      case .integers(let values, let nulls):
        for row in 0..<count where nulls.isEmpty || !nulls[row] {
          if !add(values[row], 0, to: Int(groups[row])) { return row }
        }
      case .decimals(let values, let scale, let nulls):
        for row in 0..<count where nulls.isEmpty || !nulls[row] {
          if !add(values[row], UInt8(scale), to: Int(groups[row])) { return row }
        }
      case .values(let values):
        // Numerics of different scales, as CASE … ELSE 0 yields them.
        for row in 0..<count where !values[row].isNull {
          guard case .numeric(let value) = values[row], let (coefficient, scale) = value.smallForm,
            add(coefficient, UInt8(scale), to: Int(groups[row]))
          else { return row }
        }
      default: return 0
      }
      return count
    case .states: return 0
    }
  }

  /// Adds a number to a sum of another scale; the greater one stays, as it shows in the result.
  /// - Returns: false where the sum would come near its limit. Callers add numbers of equal scales without this test.
  private static func add(_ value: Int64, _ scale: UInt8, to sum: inout Int128, _ sumScale: inout UInt8) -> Bool {
    let common = max(scale, sumScale)
    let (own, isOver) = sum.multipliedReportingOverflow(by: Int128(powersOfTen[Int(common - sumScale)]))
    // At most 2^63 · 10^18.
    let (total, isTotalOver) = own.addingReportingOverflow(Int128(value) * Int128(powersOfTen[Int(common - scale)]))
    guard !isOver, !isTotalOver, total.magnitude < 1 << 126 else { return false }
    (sum, sumScale) = (total, common)
    return true
  }

  private mutating func addByState(
    _ columns: [Column], _ keys: [Column], _ groups: [Int32], rows: Range<Int>
  ) throws(SQLError) {
    if case .sums(let sums, let counts, let scales) = form {
      form = .states(sums.indices.map { state(sum: sums[$0], count: counts[$0], scale: scales[$0]) })
    }
    guard case .states(var states) = form else { return }
    form = .counts([])
    defer { form = .states(states) }
    for row in rows {
      let group = Int(groups[row])
      let first = columns.first?.datum(row, as: argumentTypes[0]) ?? .null
      let second = columns.count > 1 ? columns[1].datum(row, as: argumentTypes[1]) : .null
      let before = kind.growsWithRows || call.keepsRows ? states[group].sizeEstimate : 0
      try states[group].accumulate(first, second, keys: keys.indices.map { keys[$0].datum(row, as: order[$0].type) })
      if before > 0 { memoryEstimate += states[group].sizeEstimate - before }
    }
  }

  /// The state of a sum or an average that has seen `count` numbers.
  private func state(sum: Int128, count: Int64, scale: UInt8) -> AggregateState {
    var state = fresh
    state.adopt(sum: sum, count: count, scale: Int(scale))
    return state
  }

  /// What the aggregate has seen of one group, as it travels to the gateway.
  package func state(of group: Int) -> Datum {
    switch form {
    case .counts(let counts):
      var state = fresh
      state.adopt(count: group < counts.count ? counts[group] : 0)
      return state.encoded
    case .sums(let sums, let counts, let scales):
      guard group < sums.count else { return fresh.encoded }
      return state(sum: sums[group], count: counts[group], scale: scales[group]).encoded
    case .states(let states): return (group < states.count ? states[group] : fresh).encoded
    }
  }

  /// The aggregate's result for one group.
  /// - Throws: 22003 where it is beyond the result type's range.
  package func result(of group: Int) throws(SQLError) -> Datum {
    switch form {
    case .counts(let counts): return .int8(group < counts.count ? counts[group] : 0)
    case .sums(let sums, let counts, let scales):
      guard group < sums.count else { return try fresh.finish() }
      return try state(sum: sums[group], count: counts[group], scale: scales[group]).finish()
    case .states(let states): return try (group < states.count ? states[group] : fresh).finish()
    }
  }
}
