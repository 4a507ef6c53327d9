import Batches
import Values

/// An aggregate whose states lie in an array, with a loop that adds a column to them.
protocol AggregateLoop: Sendable {
  /// - Parameters:
  ///   - column: has no NULL; nil for `count(*)`.
  ///   - groups: that of each row, below `groupCount`.
  /// - Returns: how many rows it took: it stops at a value that is not held as it wants it.
  mutating func add(_ column: Column?, to groups: [Int32], of groupCount: Int) -> Int

  /// What `AggregateState` would have made of the same rows, for each group.
  func states(from fresh: AggregateState) throws(SQLError) -> [AggregateState]

  /// The result of each group; nil where it takes the states.
  func results(as type: TypeKind) -> Column?

  var memoryEstimate: Int { get }
}

enum AggregateLoops {
  /// Nil for an aggregate without one.
  static func loop(for call: AggregateCall, _ kind: AggregateKind) -> (any AggregateLoop)? {
    guard call.order.isEmpty else { return nil }
    let type = call.arguments.first?.type.kind ?? .unknown
    let isNumber = [.int2, .int4, .int8, .numeric].contains(type)
    switch kind {
    case .count where call.isDistinct: return DistinctCountLoop(type)
    case .countRows, .count: return CountLoop()
    case .minimum, .maximum:
      let isOrderedAsIntegers = isNumber || [.date, .time, .timestamp, .timestampTZ].contains(type)
      return isOrderedAsIntegers ? ExtremeLoop(type, isMinimum: kind == .minimum) : nil
    case _ where call.isDistinct: return nil
    case .sum where isNumber, .average where isNumber: return SumLoop(isAverage: kind == .average)
    case .sum where type == .float8: return FloatLoop(hasMoments: false)
    case .average, .variance: return type == .float4 || type == .float8 ? FloatLoop(hasMoments: true) : nil
    default: return nil
    }
  }
}

extension Array {
  fileprivate mutating func grow(to wanted: Int, with element: Element) {
    if count < wanted { self += repeatElement(element, count: wanted - count) }
  }

  /// Changes the state of each row's group, until `change` refuses a row.
  /// - Returns: the number of rows before that one.
  @inline(__always)
  fileprivate mutating func update<Value>(
    _ groups: [Int32], by values: [Value], _ change: (inout Element, Value) -> Bool
  )
    -> Int
  {
    withUnsafeMutableBufferPointer { states in
      for row in groups.indices {
        precondition(UInt(truncatingIfNeeded: groups[row]) < UInt(truncatingIfNeeded: states.count))
        if !change(&states[Int(groups[row])], values[row]) { return row }
      }
      return groups.count
    }
  }
}

extension AggregateState {
  fileprivate func changed(_ change: (inout AggregateState) -> Void) -> AggregateState {
    var state = self
    change(&state)
    return state
  }
}

private struct CountLoop: AggregateLoop {
  private var counts: [Int64] = []

  var memoryEstimate: Int { counts.count * 8 }

  mutating func add(_ column: Column?, to groups: [Int32], of groupCount: Int) -> Int {
    counts.grow(to: groupCount, with: 0)
    guard groupCount > 1 else {
      if groupCount == 1 { counts[0] += Int64(groups.count) }
      return groups.count
    }
    return counts.update(groups, by: groups) { count, _ in
      count &+= 1
      return true
    }
  }

  func states(from fresh: AggregateState) -> [AggregateState] {
    counts.map { count in fresh.changed { $0.adopt(count: count) } }
  }

  func results(as type: TypeKind) -> Column? { .integers(counts, Nulls()) }
}

/// Counts the first row of each pair of a group and a value.
private struct DistinctCountLoop: AggregateLoop {
  private let type: TypeKind
  private var pairs: KeyIndex
  private var firsts: [(groups: [Int32], values: Column)] = []
  private var firstBytes = 0
  private var counts = CountLoop()
  private var groupCount = 0

  init(_ type: TypeKind) { (self.type, pairs) = (type, KeyIndex(types: [.int4, type], nulls: .matchesNothing)) }

  /// With what a value takes in a state.
  var memoryEstimate: Int { pairs.memoryEstimate + pairs.count * 64 + firstBytes + counts.memoryEstimate }

  mutating func add(_ column: Column?, to groups: [Int32], of groupCount: Int) -> Int {
    guard let column else { return 0 }
    let before = pairs.count
    let numbers = pairs.insert([.integers(groups.mapped { Int64($0) }, Nulls()), column], rowCount: groups.count)
    let rows = numbers.firstRows(from: before)
    let new = (groups: groups.taking(rows), values: column.taking(rows).detached)
    _ = counts.add(nil, to: new.groups, of: groupCount)
    if !rows.isEmpty { firsts.append(new) }
    (self.groupCount, firstBytes) = (groupCount, firstBytes + new.values.sizeEstimate)
    return groups.count
  }

  func states(from fresh: AggregateState) throws(SQLError) -> [AggregateState] {
    var states = [AggregateState](repeating: fresh, count: groupCount)
    for (groups, values) in firsts {
      for row in groups.indices { try states[Int(groups[row])].accumulate(values.datum(row, as: self.type)) }
    }
    return states
  }

  func results(as type: TypeKind) -> Column? { counts.results(as: type) }
}

/// Sums and averages of integers and of decimals, exact.
private struct SumLoop: AggregateLoop {
  /// `total / 10^scale`.
  private struct Sum {
    var total: Int128 = 0
    var count: Int64 = 0
    var scale = 0

    /// The greater scale stays, as it shows in the result.
    /// - Returns: false where the sum would come near its limit. At one scale, 2^63 rows would not take it there.
    @inline(__always)
    mutating func add(_ value: Int64, scale its: Int) -> Bool {
      if its == scale || count == 0 {
        (total, scale) = (total &+ Int128(value), its)
      } else {
        guard let sum = adding(value, ofOtherScale: its) else { return false }
        (total, scale) = (sum, max(scale, its))
      }
      count &+= 1
      return true
    }

    private func adding(_ value: Int64, ofOtherScale its: Int) -> Int128? {
      let common = max(its, scale)
      let (own, isOver) = total.multipliedReportingOverflow(by: Int128(powersOfTen[common - scale]))
      let (sum, isSumOver) = own.addingReportingOverflow(Int128(value) * Int128(powersOfTen[common - its]))
      return isOver || isSumOver || sum.magnitude >= 1 << 126 ? nil : sum
    }
  }

  let isAverage: Bool
  private var sums: [Sum] = []

  init(isAverage: Bool) { self.isAverage = isAverage }

  var memoryEstimate: Int { sums.count * MemoryLayout<Sum>.stride }

  mutating func add(_ column: Column?, to groups: [Int32], of groupCount: Int) -> Int {
    sums.grow(to: groupCount, with: Sum())
    switch column {
    case .integers(let values, _): return sums.update(groups, by: values) { $0.add($1, scale: 0) }
    case .decimals(let values, let scale, _): return sums.update(groups, by: values) { $0.add($1, scale: scale) }
    // Numerics of different scales, as CASE … ELSE 0 yields them.
    case .values(let values):
      return sums.update(groups, by: values) { sum, value in
        guard case .numeric(let number) = value, let (coefficient, scale) = number.smallForm else { return false }
        return sum.add(coefficient, scale: scale)
      }
    default: return 0
    }
  }

  func states(from fresh: AggregateState) -> [AggregateState] {
    sums.map { sum in fresh.changed { $0.adopt(sum: sum.total, count: sum.count, scale: sum.scale) } }
  }

  func results(as type: TypeKind) -> Column? {
    let scale: Int = sums.first { $0.count > 0 }.map(\.scale) ?? 0
    guard !isAverage, sums.allSatisfy({ $0.count == 0 || $0.scale == scale && $0.total.magnitude < 1 << 63 }) else {
      return nil
    }
    var nulls = Nulls()
    for group in sums.indices where sums[group].count == 0 { nulls.insert(group) }
    let totals = sums.mapped { Int64($0.total) }
    return type == .numeric ? .decimals(totals, scale: scale, nulls) : .integers(totals, nulls)
  }
}

/// The least or the greatest of values that are held as integers.
private struct ExtremeLoop: AggregateLoop {
  private let type: TypeKind
  private let isMinimum: Bool
  private var best: [Int64?] = []
  /// Of decimals.
  private var scale: Int?

  init(_ type: TypeKind, isMinimum: Bool) { (self.type, self.isMinimum) = (type, isMinimum) }

  var memoryEstimate: Int { best.count * 16 }

  mutating func add(_ column: Column?, to groups: [Int32], of groupCount: Int) -> Int {
    best.grow(to: groupCount, with: nil)
    let values: [Int64]
    switch column {
    case .integers(let integers, _): values = integers
    case .decimals(let decimals, let its, _) where !groups.isEmpty && its == (scale ?? its):
      (values, scale) = (decimals, its)
    default: return 0
    }
    let isMinimum = isMinimum
    return best.update(groups, by: values) { best, value in
      let known: Int64 = best ?? value
      best = isMinimum ? min(known, value) : max(known, value)
      return true
    }
  }

  func states(from fresh: AggregateState) throws(SQLError) -> [AggregateState] {
    var states = [AggregateState](repeating: fresh, count: best.count)
    let column = column
    for group in states.indices { try states[group].accumulate(column.datum(group, as: self.type)) }
    return states
  }

  func results(as type: TypeKind) -> Column? { column }

  private var column: Column {
    var nulls = Nulls()
    for group in best.indices where best[group] == nil { nulls.insert(group) }
    let values = best.mapped { $0 ?? 0 }
    return type == .numeric ? .decimals(values, scale: scale ?? 0, nulls) : .integers(values, nulls)
  }
}

/// Sums, averages and variances of floats, by the steps of `Accumulator`. It leaves infinities and NaN to that.
private struct FloatLoop: AggregateLoop {
  private struct Moments {
    var count = 0.0
    var sum = 0.0
    var squares = 0.0
  }

  let hasMoments: Bool
  private var all: [Moments] = []

  init(hasMoments: Bool) { self.hasMoments = hasMoments }

  var memoryEstimate: Int { all.count * MemoryLayout<Moments>.stride }

  mutating func add(_ column: Column?, to groups: [Int32], of groupCount: Int) -> Int {
    all.grow(to: groupCount, with: Moments())
    guard case .doubles(let values, _) = column else { return 0 }
    let hasMoments = hasMoments
    return all.update(groups, by: values) { old, value in
      var new = Moments(count: old.count + 1, sum: old.count > 0 || hasMoments ? old.sum + value : value)
      if hasMoments, old.count > 0 {
        let difference = value * new.count - new.sum
        new.squares = old.squares + difference * difference / (old.count * new.count)
      }
      guard new.sum.isFinite, new.squares.isFinite else { return false }
      old = new
      return true
    }
  }

  func states(from fresh: AggregateState) -> [AggregateState] {
    all.map { group in fresh.changed { $0.adopt(count: group.count, sum: group.sum, squares: group.squares) } }
  }

  func results(as type: TypeKind) -> Column? { nil }
}
