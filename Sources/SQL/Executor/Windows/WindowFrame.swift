import Expressions
import Plan
import Values

/// Finds the peers and the frame of each row of a partition, one row after the other. Peers are rows that are equal in the window's order.
///
/// Its searches only go forward, and keep their progress when they meet a `PartitionRows.Obstacle`.
final class WindowFrame {
  final class Compiled: Sendable {
    let call: WindowCall
    let peers: RowSorter
    /// Where a bound is so many rows away, or so far in the order's value.
    let startOffset: CompiledExpression?
    let endOffset: CompiledExpression?
    let measure: CompiledExpression?
    let measureSorter: RowSorter

    init(_ call: WindowCall, peers: RowSorter) {
      self.call = call
      self.peers = peers
      startOffset = call.start.compiled
      endOffset = call.end.compiled
      measure = call.measure.map { CompiledExpression($0) }
      let item = call.order.first
      measureSorter = RowSorter(
        keys: [SortKey(column: 0, descending: item?.isDescending ?? false, nullsFirst: item?.nullsFirst ?? false)],
        types: [call.measure?.type ?? .unknown])
    }
  }

  /// A row, the number of its group of peers, and the first row of that group.
  private struct Position {
    var place = 0
    var group = 0
    var firstPeer = 0
  }

  private let compiled: Compiled
  private let rows: PartitionRows
  private let context: EvaluationContext
  private var current = Position()
  private var nextGroup = Position()
  private var start = Position()
  private var end = Position()
  private var areDistancesChecked = false

  init(_ compiled: Compiled, over rows: PartitionRows, _ context: EvaluationContext) {
    self.compiled = compiled
    self.rows = rows
    self.context = context
  }

  func beginPartition() {
    current = Position()
    nextGroup = Position()
    start = Position()
    end = Position()
  }

  // MARK: Peers

  func group(of place: Int) throws -> Int {
    while current.place < place { try step(&current) }
    return current.group
  }

  func firstPeer(of place: Int) throws -> Int {
    _ = try group(of: place)
    return current.firstPeer
  }

  func endOfPeers(of place: Int) throws -> Int {
    if compiled.call.order.isEmpty { return try rows.count }
    return try move(&nextGroup, toGroup: group(of: place) + 1)
  }

  /// - Returns: the first row of a group, or the end of the partition.
  private func move(_ position: inout Position, toGroup number: Int) throws -> Int {
    while position.group < number {
      guard try rows.has(position.place + 1) else { return position.place + 1 }
      try step(&position)
    }
    return position.firstPeer
  }

  private func step(_ position: inout Position) throws {
    if try compiled.peers.compare(rows.row(position.place), rows.row(position.place + 1)) != 0 {
      position.group += 1
      position.firstPeer = position.place + 1
    }
    position.place += 1
    try rows.pace()
  }

  // MARK: Frames

  /// The rows that a function sees, before `EXCLUDE`; may be empty.
  func places(for row: Row, at place: Int) throws -> Range<Int> {
    if !areDistancesChecked { try checkDistances() }
    let lower = try bound(isStart: true, for: row, at: place, &start)
    let upper = try bound(isStart: false, for: row, at: place, &end)
    return lower < upper ? lower..<upper : 0..<0
  }

  /// What `EXCLUDE` leaves of them.
  func parts(for row: Row, at place: Int) throws -> [Range<Int>] {
    let frame = try places(for: row, at: place)
    guard compiled.call.exclusion != nil else { return frame.isEmpty ? [] : [frame] }
    let own = place..<place + 1
    let excluded = try compiled.call.excludesPeers ? firstPeer(of: place)..<endOfPeers(of: place) : own
    let kept = [0..<excluded.lowerBound, compiled.call.excludesRow ? 0..<0 : own, excluded.upperBound..<Int.max]
    return kept.map { $0.clamped(to: frame) }.filter { !$0.isEmpty }
  }

  /// The first row of the frame, or the first one behind it.
  private func bound(isStart: Bool, for row: Row, at place: Int, _ position: inout Position) throws -> Int {
    let behind = isStart ? 0 : 1
    switch isStart ? compiled.call.start : compiled.call.end {
    case .unbounded: return isStart ? 0 : try rows.count
    case .currentRow:
      if compiled.call.countsRows { return place + behind }
      return try isStart ? firstPeer(of: place) : endOfPeers(of: place)
    case .offset(_, let isPreceding):
      let distance = try offset(isStart: isStart) * (isPreceding ? -1 : 1) + behind
      if compiled.call.countsGroups { return try move(&position, toGroup: group(of: place) + distance) }
      return try rows.count(upTo: max(0, place + distance))
    case .distance:
      let reached = [try boundValue(for: row, isStart: isStart)]
      while try rows.has(position.place) {
        let own = try compiled.measure?.evaluate(rows.row(position.place), context) ?? .null
        guard compiled.measureSorter.compare([own], reached) < behind else { break }
        position.place += 1
        try rows.pace()
      }
      return position.place
    }
  }

  private func offset(isStart: Bool) throws(SQLError) -> Int {
    let what = isStart ? "starting" : "ending"
    guard case .int8(let count)? = try (isStart ? compiled.startOffset : compiled.endOffset)?.evaluate([], context)
    else {
      throw Self.nullOffset(what)
    }
    guard count >= 0 else { throw SQLError("22013", "frame \(what) offset must not be negative") }
    return Int(min(count, .max / 4))
  }

  /// The order's value at which a row's frame starts or ends. Where two infinities cancel out, the bound admits every number.
  private func boundValue(for row: Row, isStart: Bool) throws(SQLError) -> Datum {
    let reached = try (isStart ? compiled.startOffset : compiled.endOffset)?.evaluate(row, context) ?? .null
    guard Self.isNaN(reached), let own = try compiled.measure?.evaluate(row, context), !Self.isNaN(own) else {
      return reached
    }
    let isLowest = isStart != compiled.call.order[0].isDescending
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

  private func checkDistances() throws(SQLError) {
    areDistancesChecked = true
    for (bound, what) in [(compiled.call.start, "starting"), (compiled.call.end, "ending")] {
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
