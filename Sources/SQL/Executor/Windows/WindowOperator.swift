import Batches
import Expressions
import Plan
import Values

/// Puts the values of window functions behind each row. They share one window, in whose order the rows come.
///
/// A row leaves as soon as the rows have come that its values depend on. The operator holds one partition, a large one in files.
final class WindowOperator: Operator {
  final class Compiled: Sendable {
    fileprivate let functions: [WindowFunction.Compiled]
    /// Nil where all rows are one partition.
    fileprivate let partitions: RowSorter?

    /// - Parameter calls: their partitions and orders are columns of the input, which has these types.
    init(_ calls: [WindowCall], over types: [SQLType]) throws(SQLError) {
      let peers = RowSorter(equating: calls[0].order.flatMap(\.value.columnsUsed), types: types)
      let keys = calls[0].partition.flatMap(\.columnsUsed)
      partitions = keys.isEmpty ? nil : RowSorter(equating: keys, types: types)
      functions = try calls.map { call throws(SQLError) in try WindowFunction.Compiled(call, peers: peers) }
    }
  }

  private let input: any Operator
  private let partitions: RowSorter?
  private let functions: [WindowFunction]
  private let rows: PartitionRows
  private let run: Run
  private var stepRows: Int
  private var waiting: ArraySlice<Row> = []
  /// The first row of the partition.
  private var head: Row?
  /// The row that leaves next, and those of its values that are known.
  private var place = 0
  private var values: Row = []
  private var made: [Row] = []
  private var madeBytes = 0

  private static let stepBytesMax = 1 << 20

  init(_ input: any Operator, _ window: Compiled, _ run: Run, _ context: EvaluationContext, _ demand: Demand) {
    let rows = PartitionRows(run)
    self.input = input
    self.run = run
    self.rows = rows
    partitions = window.partitions
    functions = window.functions.map { WindowFunction($0, over: rows, context) }
    stepRows = min(max(1, demand.expected ?? .max), Batch.usualCount)
  }

  func next() throws(SQLError) -> Step {
    while made.count < stepRows, madeBytes < Self.stepBytesMax {
      if run.takesPause() { return .pause }
      if rows.isWhole, place == rows.stored.count { beginPartition() }
      switch place < rows.stored.count ? try makeRow() : .moreRows {
      case nil: continue
      case .pause?: return .pause
      case .rowInFile(let place)?:
        return .wait { [rows] () throws(SQLError) in _ = try await rows.stored.rows(from: place, atMost: 1) }
      case .moreRows?:
        if waiting.isEmpty, !made.isEmpty { return takeRows() }
        if let step = try readOn() { return step }
      }
    }
    stepRows = min(2 * stepRows, Batch.usualCount)
    return takeRows()
  }

  private func takeRows() -> Step {
    madeBytes = 0
    return .rows(exchange(&made, with: []))
  }

  private func beginPartition() {
    rows.stored.removeAll()
    rows.isWhole = false
    head = nil
    place = 0
    for function in functions { function.beginPartition() }
  }

  /// Adds rows to the partition, or finds its end.
  /// - Returns: what it has to wait for, or the end of all partitions.
  private func readOn() throws(SQLError) -> Step? {
    if waiting.isEmpty {
      switch try input.next() {
      case .rows(let more): waiting = more[...]
      case .end where head != nil:
        rows.isWhole = true
        return nil
      case let other: return other
      }
    }
    let first = head ?? waiting[waiting.startIndex]
    let offered = waiting.prefix(Batch.usualCount)
    let own = partitions.map { sorter in offered.prefix { sorter.compare(first, $0) == 0 } } ?? offered
    head = first
    waiting = waiting.dropFirst(own.count)
    rows.isWhole = own.count < offered.count
    return rows.stored.add(own) ? nil : .wait(rows.stored.spill)
  }

  private func makeRow() throws(SQLError) -> PartitionRows.Obstacle? {
    var row: Row = []
    do {
      let own = try rows.row(place)
      while values.count < functions.count { values.append(try functions[values.count].value(of: own, at: place)) }
      row.reserveCapacity(own.count + values.count)
      row += own
      row += values
    } catch let obstacle as PartitionRows.Obstacle {
      return obstacle
    } catch {
      throw error as? SQLError ?? SQLError(.internalError, "\(error)")
    }
    let bytes = values.sizeEstimate
    try run.charge(1 + bytes >> 9)
    madeBytes += bytes
    made.append(row)
    values.removeAll(keepingCapacity: true)
    place += 1
    return nil
  }
}
