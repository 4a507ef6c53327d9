import Expressions
import Plan
import Values

/// One window function: its value for each row of a partition, one after the other.
final class WindowFunction {
  final class Compiled: Sendable {
    let call: WindowCall
    let arguments: [CompiledExpression]
    let frame: WindowFrame.Compiled
    let aggregate: FrameAggregate.Compiled?

    /// - Parameter peers: tells whether rows are equal in the window's order.
    init(_ call: WindowCall, peers: RowSorter) throws(SQLError) {
      self.call = call
      arguments = call.arguments.map { CompiledExpression($0) }
      frame = WindowFrame.Compiled(call, peers: peers)
      aggregate = try call.aggregate.map { own throws(SQLError) in try FrameAggregate.Compiled(own) }
    }
  }

  private let compiled: Compiled
  private let rows: PartitionRows
  private let context: EvaluationContext
  private let frame: WindowFrame
  private let aggregate: FrameAggregate?
  /// The count or the offset among the arguments, and the place of its row. An obstacle must not have a volatile one computed twice.
  private var known: (place: Int, number: Int?)?

  init(_ compiled: Compiled, over rows: PartitionRows, _ context: EvaluationContext) {
    self.compiled = compiled
    self.rows = rows
    self.context = context
    frame = WindowFrame(compiled.frame, over: rows, context)
    aggregate = compiled.aggregate.map { FrameAggregate($0, over: rows, context) }
  }

  func beginPartition() {
    frame.beginPartition()
    aggregate?.beginPartition()
    known = nil
  }

  /// - Throws: a `SQLError` or a `PartitionRows.Obstacle`.
  func value(of row: Row, at place: Int) throws -> Datum {
    switch compiled.call.function {
    case .rowNumber: return .int8(Int64(place + 1))
    case .rank: return .int8(Int64(try frame.firstPeer(of: place) + 1))
    case .denseRank: return .int8(Int64(try frame.group(of: place) + 1))
    case .percentRank: return .float8(try Double(frame.firstPeer(of: place)) / Double(max(1, rows.count - 1)))
    case .cumulativeDistribution: return .float8(try Double(frame.endOfPeers(of: place)) / Double(rows.count))
    case .tile: return try tile(of: row, at: place)
    case .lag, .lead: return try neighbour(of: row, at: place)
    case .firstValue, .lastValue, .nthValue: return try frameValue(of: row, at: place)
    case .aggregate:
      guard compiled.call.exclusion != nil else {
        return try aggregate?.value(of: frame.places(for: row, at: place)) ?? .null
      }
      return try aggregate?.value(ofParts: frame.parts(for: row, at: place)) ?? .null
    }
  }

  private func integer(_ argument: Int, of row: Row, at place: Int) throws(SQLError) -> Int? {
    if known?.place != place {
      known = (place, try compiled.arguments[argument].evaluate(row, context).integer.map { Int($0) })
    }
    return known?.number
  }

  private func tile(of row: Row, at place: Int) throws -> Datum {
    let count = try rows.count
    // The first row with a number of tiles decides for the partition, and the tiles begin there.
    if known?.number == nil { _ = try integer(0, of: row, at: place) }
    guard let first = known?.place, let tiles = known?.number else { return .null }
    guard tiles > 0 else { throw SQLError("22014", "argument of ntile must be greater than zero") }
    // The first tiles are longer by one where it does not come out even.
    let size = count / tiles
    let longer = count % tiles
    let boundary = longer * (size + 1)
    let own = place - first
    return .int4(Int32(own < boundary ? own / (size + 1) + 1 : longer + (own - boundary) / max(size, 1) + 1))
  }

  private func neighbour(of row: Row, at place: Int) throws -> Datum {
    guard let offset = compiled.arguments.count > 1 ? try integer(1, of: row, at: place) : 1 else { return .null }
    let other = compiled.call.function == .lag ? place - offset : place + offset
    if try rows.has(other) { return try compiled.arguments[0].evaluate(rows.row(other), context) }
    return compiled.arguments.count > 2 ? try compiled.arguments[2].evaluate(row, context) : .null
  }

  private func frameValue(of row: Row, at place: Int) throws -> Datum {
    let parts = try frame.parts(for: row, at: place)
    var skipped = compiled.call.function == .lastValue ? parts.reduce(0) { $0 + $1.count } - 1 : 0
    if compiled.call.function == .nthValue {
      guard let number = try integer(1, of: row, at: place) else { return .null }
      guard number > 0 else { throw SQLError("22016", "argument of nth_value must be greater than zero") }
      skipped = number - 1
    }
    for part in parts {
      if skipped < part.count {
        return try compiled.arguments[0].evaluate(rows.row(part.lowerBound + skipped), context)
      }
      skipped -= part.count
    }
    return .null
  }
}
