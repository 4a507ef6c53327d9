import Expressions
import Values

/// An aggregate over the frames of a partition's rows, one after the other.
///
/// A frame that only grows is added up once. Where its start moves too, and states merge exactly, the frame has a front and a back. The
/// back grows. Of the front there is a state for each suffix, and once the start has left it, the whole frame becomes the next front. So
/// each row is added twice, however long the frames are.
///
/// After a `PartitionRows.Obstacle`, a call for the same frame goes on where the last one has stopped.
final class FrameAggregate {
  final class Compiled: Sendable {
    let arguments: [CompiledExpression]
    let filter: CompiledExpression?
    let fresh: AggregateState
    let slides: Bool
    /// Whether a state can be as large as the rows of its frame.
    let grows: Bool

    init(_ call: AggregateCall) throws(SQLError) {
      arguments = call.arguments.map { CompiledExpression($0) }
      filter = call.filter.map { CompiledExpression($0) }
      fresh = try AggregateState(call)
      // Each suffix could hold another long value.
      slides = call.mergesExactly && call.type.representation != .text && call.type.representation != .array
      grows = [.text, .bytes, .json, .jsonb, .array, .range, .record].contains(call.type.representation)
    }
  }

  /// The state of some consecutive rows.
  private struct Span {
    var start: Int
    var end: Int
    var state: AggregateState
  }

  private let compiled: Compiled
  private let rows: PartitionRows
  private let context: EvaluationContext
  /// From each start up to the back; the longest last.
  private var suffixes: [(start: Int, state: AggregateState)] = []
  /// The first rows of the front that have no suffix yet, and how many rows each suffix adds.
  private var unbuilt = 0..<0
  private var suffixStep = 1
  private var back: Span
  /// What `state(of:)` has added so far.
  private var partial: Span
  /// Rows with the same frame share one value.
  private var latest: (frame: Range<Int>, value: Datum)?
  /// Covers the largest state so far.
  private var claim = MemoryClaim()

  /// A longer front has a suffix only for every few rows.
  private static let suffixesMax = 1 << 15
  private static let frontMin = 4

  init(_ compiled: Compiled, over rows: PartitionRows, _ context: EvaluationContext) {
    self.compiled = compiled
    self.rows = rows
    self.context = context
    back = Span(start: 0, end: 0, state: compiled.fresh)
    partial = back
  }

  func beginPartition() {
    beginAnew(at: 0..<0)
    latest = nil
  }

  /// Over what `EXCLUDE` leaves of a frame.
  func value(ofParts parts: [Range<Int>]) throws -> Datum { try state(of: parts).finish() }

  func value(of frame: Range<Int>) throws -> Datum {
    if let latest, latest.frame == frame { return latest.value }
    if frame.lowerBound > back.start || frame.upperBound < back.end || !compiled.slides && frame.lowerBound < back.start
    {
      beginAnew(at: frame)
    }
    while !unbuilt.isEmpty {
      let places = unbuilt.suffix(suffixStep)
      var suffix = try state(of: CollectionOfOne(places))
      if let shorter = suffixes.last { try suffix.merge(shorter.state) }
      suffixes.append((places.lowerBound, suffix))
      unbuilt = unbuilt.dropLast(suffixStep)
    }
    try extend(&back, to: frame.upperBound)
    var whole = back.state
    if frame.lowerBound < back.start {
      while let start = suffixes.last?.start, start < frame.lowerBound { suffixes.removeLast() }
      whole = try state(of: CollectionOfOne(frame.lowerBound..<(suffixes.last?.start ?? back.start)))
      if let suffix = suffixes.last { try whole.merge(suffix.state) }
      try whole.merge(back.state)
    }
    let value = try whole.finish()
    latest = (frame, value)
    return value
  }

  private func beginAnew(at frame: Range<Int>) {
    unbuilt = compiled.slides && frame.count >= Self.frontMin ? frame : frame.prefix(0)
    suffixStep = 1 + unbuilt.count / Self.suffixesMax
    suffixes.removeAll(keepingCapacity: true)
    back = Span(start: unbuilt.upperBound, end: unbuilt.upperBound, state: compiled.fresh)
  }

  /// - Parameter parts: in ascending order.
  private func state(of parts: some Sequence<Range<Int>>) throws -> AggregateState {
    for part in parts {
      partial.end = max(partial.end, part.lowerBound)
      try extend(&partial, to: part.upperBound)
    }
    return exchange(&partial, with: Span(start: 0, end: 0, state: compiled.fresh)).state
  }

  private func extend(_ span: inout Span, to end: Int) throws {
    while span.end < end {
      let row = try rows.row(span.end)
      if try compiled.filter?.isTrue(row, context) ?? true {
        let second = compiled.arguments.count > 1 ? try compiled.arguments[1].evaluate(row, context) : .null
        try span.state.accumulate(try compiled.arguments.first?.evaluate(row, context) ?? .null, second)
        if compiled.grows { try claim.cover(growing: span.state.sizeEstimate) }
      }
      span.end += 1
      try rows.pace()
    }
  }
}
