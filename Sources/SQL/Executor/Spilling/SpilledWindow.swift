import Expressions
import Plan
import Values

/// A window function over more rows than memory holds: files bring them into the order of their partitions, of which each is
/// then read on its own, from a file if it is large itself.
final class SpilledWindow: RowCursor {
  private let input: any RowCursor
  private let call: WindowCall
  private let width: Int
  private let context: EvaluationContext
  private let space: SpillSpace
  private let memoryMax: Int
  /// What the call partitions and orders by stands behind the columns of the sorted rows.
  private let keys: [CompiledExpression]
  private let partitionSorter: RowSorter
  private var sorted: (any RowCursor)?
  private var waiting: ArraySlice<Row> = []
  private var partition: (rows: PartitionRows, run: WindowRun, place: Int)?
  private static let rowsAtOnce = 1024

  /// - Parameter width: of the input's rows.
  init(
    _ input: any RowCursor, _ call: WindowCall, width: Int, _ context: EvaluationContext, in space: SpillSpace,
    _ memoryMax: Int
  ) {
    self.input = input
    self.call = call
    self.width = width
    self.context = context
    self.space = space
    self.memoryMax = memoryMax
    keys = (call.partition + call.order.map(\.value)).map { CompiledExpression($0) }
    partitionSorter = RowSorter(
      keys: call.partition.indices.map { SortKey(column: width + $0, descending: false, nullsFirst: false) },
      types: [SQLType](repeating: .unknown, count: width) + call.partition.map(\.type))
  }

  func next() async throws(SQLError) -> [Row]? {
    let sorted: any RowCursor
    if let known = self.sorted { sorted = known } else { sorted = try await sort() }
    self.sorted = sorted
    while true {
      if let (rows, current, first) = partition {
        // Of what the run has seen there is one copy then.
        partition = nil
        var run = current
        var (output, end, size): ([Row], Int, Int) = ([], first, 0)
        while end < rows.count, output.count < Self.rowsAtOnce, size <= memoryMax / 4 {
          let row = Array(try await rows.row(end).prefix(width)) + [try await run.next()]
          output.append(row)
          (end, size) = (end + 1, size + row.sizeEstimate)
        }
        if end < rows.count { partition = (rows, run, end) }
        return output
      }
      guard let rows = try await nextPartition(of: sorted) else { return nil }
      partition = (rows, WindowRun(call, rows, context), 0)
    }
  }

  private func sort() async throws(SQLError) -> any RowCursor {
    let order = call.order.enumerated().map { number, item in
      SortKey(
        column: width + call.partition.count + number, descending: item.isDescending, nullsFirst: item.nullsFirst)
    }
    let sorter = RowSorter(
      keys: call.partition.indices.map { SortKey(column: width + $0, descending: false, nullsFirst: false) } + order,
      types: [SQLType](repeating: .unknown, count: width) + keys.map(\.type))
    let runs = SortedRuns(sorter, in: space, memoryMax: memoryMax)
    var (rows, size): ([Row], Int) = ([], 0)
    while let more = try await input.next() {
      try await Pace.breathe()
      for var row in more {
        let own = row
        for key in keys { row.append(try key.evaluate(own, context)) }
        size += row.sizeEstimate
        rows.append(row)
      }
      if size <= memoryMax { continue }
      try await runs.add(rows)
      (rows, size) = ([], 0)
    }
    try await runs.add(rows)
    return runs.merged()
  }

  private func nextPartition(of sorted: any RowCursor) async throws(SQLError) -> PartitionRows? {
    var limits = ExecutionLimits()
    (limits.memoryBytesMax, limits.spillSpace) = (memoryMax, space)
    var keeper = RowKeeper("A window function", limits)
    var first: Row?
    while true {
      if waiting.isEmpty {
        try await Pace.breathe()
        guard let more = try await sorted.next() else { break }
        waiting = more[...]
      }
      let own = first ?? waiting[waiting.startIndex]
      first = own
      let end = waiting.firstIndex { partitionSorter.compare(own, $0) != 0 } ?? waiting.endIndex
      try await keeper.append(Array(waiting[..<end]))
      waiting = waiting[end...]
      if !waiting.isEmpty { break }
    }
    if first == nil { return nil }
    return PartitionRows(try await keeper.finish(), orderAt: width + call.partition.count)
  }
}

/// The rows of a partition by their places in its order.
final class PartitionRows {
  private enum Storage {
    /// All rows of the query, the values of ORDER BY for each, and which rows are the partition's.
    case shared([Row], [Row], [Int])
    /// Its own rows, behind whose columns stand the values of ORDER BY.
    case own([Row])
    case file(SpilledFile)
  }
  private let storage: Storage
  private let orderStart: Int
  let count: Int
  /// Pieces of the file that were read last, the latest at the end.
  private var read: [(first: Int, rows: [Row])] = []
  private static let piecesKept = 8

  private init(_ storage: Storage, orderStart: Int, count: Int) {
    self.storage = storage
    self.orderStart = orderStart
    self.count = count
  }

  static func memory(_ rows: [Row], _ orders: [Row], _ sorted: [Int]) -> PartitionRows {
    PartitionRows(.shared(rows, orders, sorted), orderStart: 0, count: sorted.count)
  }

  convenience init(_ rows: KeptRows, orderAt start: Int) {
    switch rows {
    case .memory(let rows): self.init(.own(rows), orderStart: start, count: rows.count)
    case .file(let file): self.init(.file(file), orderStart: start, count: file.rowCount)
    }
  }

  func row(_ place: Int) async throws(SQLError) -> Row {
    switch storage {
    case .shared(let rows, _, let sorted): return rows[sorted[place]]
    case .own(let rows): return rows[place]
    case .file(let file):
      if let known = read.lastIndex(where: { $0.first <= place && place < $0.first + $0.rows.count }) {
        return read[known].rows[place - read[known].first]
      }
      var (low, high) = (0, file.pieces.count - 1)
      while low < high {
        let middle = (low + high + 1) / 2
        if file.pieces[middle].firstRow <= place { low = middle } else { high = middle - 1 }
      }
      let piece = file.pieces[low]
      let rows = try await file.rows(of: piece)
      if read.count == Self.piecesKept { read.removeFirst() }
      read.append((piece.firstRow, rows))
      return rows[place - piece.firstRow]
    }
  }

  /// Its values of ORDER BY.
  func order(_ place: Int) async throws(SQLError) -> Row {
    if case .shared(_, let orders, let sorted) = storage { return orders[sorted[place]] }
    return Array(try await row(place).dropFirst(orderStart))
  }
}
