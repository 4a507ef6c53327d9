import Expressions
import Values

/// An aggregate over the frames of a partition's rows, one after the other.
///
/// A frame that only grows is added up once. Where its start moves too, and states merge exactly, the frame has a front and a back. The
/// back grows. Of the front there is a state for each suffix, and once the start has left it, the whole frame becomes the next front. So
/// each row is added twice, however long the frames are.
struct FrameAggregate {
  private let rows: PartitionRows
  private let context: EvaluationContext
  private let arguments: [CompiledExpression]
  private let filter: CompiledExpression?
  private let fresh: AggregateState
  private let slides: Bool

  /// From each start up to the back; the longest last.
  private var suffixes: [(start: Int, state: AggregateState)] = []
  private var back: (places: Range<Int>, state: AggregateState)

  /// A longer front has a suffix only for every few rows.
  private static let suffixesMax = 1 << 15
  private static let frontMin = 4

  init(_ call: AggregateCall, _ arguments: [CompiledExpression], over rows: PartitionRows, _ context: EvaluationContext)
    throws(SQLError)
  {
    (self.rows, self.context, self.arguments) = (rows, context, arguments)
    (filter, fresh) = (call.filter.map { CompiledExpression($0) }, try AggregateState(call))
    // Each suffix could hold another long value.
    slides = call.mergesExactly && call.type.representation != .text && call.type.representation != .array
    back = (0..<0, fresh)
  }

  /// Over what `EXCLUDE` leaves of a frame.
  func value(ofParts parts: [Range<Int>]) async throws(SQLError) -> Datum {
    var state = fresh
    for part in parts { try await add(part, to: &state) }
    return try state.finish()
  }

  mutating func value(of frame: Range<Int>) async throws(SQLError) -> Datum {
    if frame.lowerBound > back.places.lowerBound || frame.upperBound < back.places.upperBound
      || !slides && frame.lowerBound < back.places.lowerBound
    {
      try await beginAnew(at: frame)
    }
    var grown = exchange(&back.state, with: fresh)
    try await add(back.places.upperBound..<frame.upperBound, to: &grown)
    back = (back.places.lowerBound..<frame.upperBound, grown)
    if frame == back.places { return try grown.finish() }

    while let start = suffixes.last?.start, start < frame.lowerBound { suffixes.removeLast() }
    var whole = fresh
    try await add(frame.lowerBound..<(suffixes.last?.start ?? back.places.lowerBound), to: &whole)
    if let suffix = suffixes.last { try whole.merge(suffix.state) }
    try whole.merge(grown)
    return try whole.finish()
  }

  private mutating func beginAnew(at frame: Range<Int>) async throws(SQLError) {
    let front = slides && frame.count >= Self.frontMin ? frame : frame.prefix(0)
    (suffixes, back) = ([], (front.upperBound..<front.upperBound, fresh))
    let step = 1 + front.count / Self.suffixesMax
    for start in stride(from: front.lowerBound, to: front.upperBound, by: step) {
      var state = fresh
      try await add(front[start...].prefix(step), to: &state)
      suffixes.append((start, state))
    }
    suffixes.reverse()
    for place in suffixes.indices.dropFirst() {
      let rest = suffixes[place - 1].state
      try suffixes[place].state.merge(rest)
    }
  }

  private func add(_ places: Range<Int>, to state: inout AggregateState) async throws(SQLError) {
    for place in places {
      if place & 0x3ff == 0x3ff { try await Pace.breathe() }
      let row = try await rows.row(place)
      if let filter, try !filter.isTrue(row, context) { continue }
      let second = arguments.count > 1 ? try arguments[1].evaluate(row, context) : .null
      try state.accumulate(try arguments.first?.evaluate(row, context) ?? .null, second)
    }
  }
}
