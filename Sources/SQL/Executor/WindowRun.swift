import Expressions
import Plan
import Values

/// One window function over one partition: its value for each row, one after the other.
struct WindowRun {
  private let call: WindowCall
  private let rows: PartitionRows
  private let context: EvaluationContext
  private let arguments: [CompiledExpression]
  private let sorter: RowSorter
  /// The row whose value comes next.
  private var place = 0
  /// The rows that are equal to it in the order, itself included.
  private var peers = 0..<0
  private var denseRank: Int64 = 0
  /// For `GROUPS`: where each group of peers begins, and then the number of rows.
  private var groupStarts: [Int] = []

  // Where the frame is so many rows away, or so far in the order's value. The places of bounds by distance never go back.
  private let startOffset: CompiledExpression?
  private let endOffset: CompiledExpression?
  private let measure: CompiledExpression?
  private let measureSorter: RowSorter
  private var (startPlace, endPlace) = (0, 0)
  private var areBoundsChecked = false

  private var frames: FrameAggregate?
  /// The last frame of an aggregate, and its value.
  private var covered: Range<Int>?
  private var value = Datum.null
  /// The bytes that the aggregate's values have taken so far. Rows with the same frame share one value.
  private(set) var valueBytes = 0

  init(_ call: WindowCall, _ rows: PartitionRows, _ context: EvaluationContext) {
    self.call = call
    self.rows = rows
    self.context = context
    arguments = (call.aggregate?.arguments ?? call.arguments).map { CompiledExpression($0) }
    sorter = call.sorter
    measure = call.measure.map { CompiledExpression($0) }
    (startOffset, endOffset) = (call.start.compiled, call.end.compiled)
    let item = call.order.first
    measureSorter = RowSorter(
      keys: [SortKey(column: 0, descending: item?.isDescending ?? false, nullsFirst: item?.nullsFirst ?? false)],
      types: [call.measure?.type ?? .unknown])
  }

  /// The value for the next row in the partition's order.
  mutating func next() async throws(SQLError) -> Datum {
    if place & 0x3ff == 0 { try await Pace.breathe() }
    if place == peers.upperBound { try await findPeers() }
    defer { place += 1 }
    switch call.function {
    case .rowNumber: return .int8(Int64(place + 1))
    case .rank: return .int8(Int64(peers.lowerBound + 1))
    case .denseRank: return .int8(denseRank)
    case .percentRank: return .float8(rows.count > 1 ? Double(peers.lowerBound) / Double(rows.count - 1) : 0)
    case .cumulativeDistribution: return .float8(Double(peers.upperBound) / Double(rows.count))
    case .tile: return try await tile()
    case .lag, .lead: return try await neighbour()
    case .firstValue, .lastValue, .nthValue: return try await frameValue()
    case .aggregate: return try await aggregate()
    }
  }

  private mutating func findPeers() async throws(SQLError) {
    denseRank += 1
    let own = try await rows.order(place)
    var end = place + 1
    while end < rows.count, sorter.compare(own, try await rows.order(end)) == 0 {
      end += 1
      if end & 0x3ff == 0 { try await Pace.breathe() }
    }
    peers = place..<end
  }

  private func integer(_ argument: Int) async throws(SQLError) -> Int? {
    guard case .int4(let value) = try arguments[argument].evaluate(try await rows.row(place), context) else {
      return nil
    }
    return Int(value)
  }

  private func tile() async throws(SQLError) -> Datum {
    guard let tiles = try await integer(0) else { return .null }
    guard tiles > 0 else {
      throw SQLError(SQLState(code: "22014"), "argument of ntile must be greater than zero")
    }
    // The first tiles are longer by one where it does not come out even.
    let (size, longer) = (rows.count / tiles, rows.count % tiles)
    let boundary = longer * (size + 1)
    return .int4(Int32(place < boundary ? place / (size + 1) + 1 : longer + (place - boundary) / max(size, 1) + 1))
  }

  private func neighbour() async throws(SQLError) -> Datum {
    var offset = 1
    if arguments.count > 1 {
      guard let given = try await integer(1) else { return .null }
      offset = given
    }
    let other = call.function == .lag ? place - offset : place + offset
    if (0..<rows.count).contains(other) { return try arguments[0].evaluate(try await rows.row(other), context) }
    return arguments.count > 2 ? try arguments[2].evaluate(try await rows.row(place), context) : .null
  }

  // MARK: - Frames

  /// The places of the rows that the function sees; may be empty.
  private mutating func frame() async throws(SQLError) -> Range<Int> {
    if !areBoundsChecked { try checkDistances() }
    if call.countsGroups, groupStarts.isEmpty { try await findGroups() }
    let start: Int
    switch call.start {
    case .offset(_, let isPreceding) where call.countsGroups:
      start = startOfGroup(try offset(startOffset, isPreceding, "starting"))
    case .unbounded: start = 0
    case .currentRow: start = call.countsRows ? place : peers.lowerBound
    case .offset(_, let isPreceding): start = max(0, try offset(startOffset, isPreceding, "starting"))
    case .distance:
      let reached = try boundValue(for: try await rows.row(place), isStart: true)
      while startPlace < rows.count, try await compare(startPlace, reached) < 0 { startPlace += 1 }
      start = startPlace
    }
    let end: Int
    switch call.end {
    case .offset(_, let isPreceding) where call.countsGroups:
      end = startOfGroup(try offset(endOffset, isPreceding, "ending") + 1)
    case .unbounded: end = rows.count
    case .currentRow: end = call.countsRows ? place + 1 : peers.upperBound
    case .offset(_, let isPreceding): end = min(rows.count, try offset(endOffset, isPreceding, "ending") + 1)
    case .distance:
      let reached = try boundValue(for: try await rows.row(place), isStart: false)
      while endPlace < rows.count, try await compare(endPlace, reached) <= 0 { endPlace += 1 }
      end = endPlace
    }
    return start < end ? start..<end : 0..<0
  }

  private mutating func findGroups() async throws(SQLError) {
    groupStarts = [0]
    for next in 1..<max(1, rows.count) {
      if next & 0x3ff == 0 { try await Pace.breathe() }
      if sorter.compare(try await rows.order(next - 1), try await rows.order(next)) != 0 { groupStarts.append(next) }
    }
    groupStarts.append(rows.count)
  }

  private func startOfGroup(_ number: Int) -> Int { groupStarts[min(max(0, number), groupStarts.count - 1)] }

  /// What `EXCLUDE` leaves of a frame.
  private func parts(of frame: Range<Int>) -> [Range<Int>] {
    let own = place..<place + 1
    let kept: [Range<Int>] =
      switch call.exclusion {
      case nil: [frame]
      case .currentRow?: [0..<place, own.upperBound..<rows.count]
      case .group?: [0..<peers.lowerBound, peers.upperBound..<rows.count]
      case .ties?: [0..<peers.lowerBound, own, peers.upperBound..<rows.count]
      }
    return kept.map { $0.clamped(to: frame) }.filter { !$0.isEmpty }
  }

  /// The order's value at which a row's frame starts or ends. Where two infinities cancel out, the bound admits every number.
  private func boundValue(for row: Row, isStart: Bool) throws(SQLError) -> Datum {
    let reached = try (isStart ? startOffset : endOffset)?.evaluate(row, context) ?? .null
    guard Self.isNaN(reached), let own = try measure?.evaluate(row, context), !Self.isNaN(own) else { return reached }
    let isLowest = isStart != call.order[0].isDescending
    if case .float8 = reached { return .float8(isLowest ? -.infinity : .infinity) }
    return .numeric(isLowest ? .negativeInfinity : .infinity)
  }

  private static func isNaN(_ datum: Datum) -> Bool {
    switch datum {
    case .float8(let value): value.isNaN
    case .numeric(let value): value.isNaN
    default: false
    }
  }

  private func compare(_ place: Int, _ reached: Datum) async throws(SQLError) -> Int {
    measureSorter.compare([try measure?.evaluate(try await rows.row(place), context) ?? .null], [reached])
  }

  private func offset(
    _ value: CompiledExpression?, _ isPreceding: Bool, _ what: String
  ) throws(SQLError) -> Int {
    guard case .int8(let count)? = try value?.evaluate([], context) else { throw Self.nullOffset(what) }
    guard count >= 0 else {
      throw SQLError(SQLState(code: "22013"), "frame \(what) offset must not be negative")
    }
    let distance = Int(min(count, Int64(rows.count)))
    let own = call.countsGroups ? Int(denseRank) - 1 : place
    return isPreceding ? own - distance : own + distance
  }

  private mutating func checkDistances() throws(SQLError) {
    areBoundsChecked = true
    for (bound, what) in [(call.start, "starting"), (call.end, "ending")] {
      guard case .distance(let offset, _) = bound else { continue }
      let size = try offset.evaluate(row: [], context)
      if size.isNull { throw Self.nullOffset(what) }
      let isNegative =
        switch size {
        case .int8(let value): value < 0
        case .float8(let value): value < 0 || value.isNaN
        case .numeric(let value): Numeric.compare(value, .zero) < 0 || value.isNaN
        default: Datum.compare(size, .interval(Interval(months: 0, days: 0, microseconds: 0))) < 0
        }
      if isNegative {
        throw SQLError(SQLState(code: "22013"), "invalid preceding or following size in window function")
      }
    }
  }

  private static func nullOffset(_ what: String) -> SQLError {
    SQLError(SQLState(code: "22004"), "frame \(what) offset must not be null")
  }

  private mutating func frameValue() async throws(SQLError) -> Datum {
    let frame = try await frame()
    let parts = parts(of: frame)
    var skipped = call.function == .lastValue ? parts.reduce(0) { $0 + $1.count } - 1 : 0
    if call.function == .nthValue {
      guard let number = try await integer(1) else { return .null }
      guard number > 0 else {
        throw SQLError(SQLState(code: "22016"), "argument of nth_value must be greater than zero")
      }
      skipped = number - 1
    }
    for part in parts {
      if skipped < part.count {
        return try arguments[0].evaluate(try await rows.row(part.lowerBound + skipped), context)
      }
      skipped -= part.count
    }
    return .null
  }

  private mutating func aggregate() async throws(SQLError) -> Datum {
    guard let aggregate = call.aggregate else { return .null }
    if frames == nil { frames = try FrameAggregate(aggregate, arguments, over: rows, context) }
    let frame = try await frame()
    if frame == covered, call.exclusion == nil { return value }
    covered = frame
    let found =
      call.exclusion == nil ? try await frames?.value(of: frame) : try await frames?.value(ofParts: parts(of: frame))
    value = found ?? .null
    valueBytes += value.heapSizeEstimate
    return value
  }
}

extension WindowCall.Bound {
  /// The number of rows, or how far it goes from the current row's value.
  fileprivate var compiled: CompiledExpression? {
    switch self {
    case .unbounded, .currentRow: nil
    case .offset(let count, _): CompiledExpression(count)
    case .distance(_, let reached): CompiledExpression(reached)
    }
  }
}
