import Batches
import Expressions
import Plan
import Runtime
import Values

/// Computes window functions, as further columns behind those of the rows. What memory does not hold goes to files.
final class WindowStage: RowCursor {
  private let input: any RowCursor
  private let calls: [WindowCall]
  private let width: Int
  private let context: EvaluationContext
  private let limits: ExecutionLimits
  private let memory: MemoryShare
  private var computed: (any RowCursor)?

  init(
    _ input: any RowCursor, _ calls: [WindowCall], width: Int, _ context: EvaluationContext, _ limits: ExecutionLimits
  ) {
    self.input = input
    self.calls = calls.map { $0.mapped { $0.foldConstants(context) } }
    self.width = width
    self.context = context
    self.limits = limits
    memory = limits.share()
  }

  func next() async throws(SQLError) -> [Row]? {
    if let computed { return try await computed.next() }
    let cursor = try await compute()
    computed = cursor
    return try await cursor.next()
  }

  private func compute() async throws(SQLError) -> any RowCursor {
    var (rows, size): ([Row], Int) = ([], 0)
    while let more = try await input.next() {
      try await Pace.breathe()
      for row in more { size += 2 * row.sizeEstimate }
      rows += more
      if memory.holds(size) { continue }
      return try spilling(ResumedRows(rows, then: input), from: 0)
    }
    // Applications count on the order in which PostgreSQL's sort for the window leaves the rows.
    let leading = calls.firstIndex { !$0.order.isEmpty } ?? calls.firstIndex { !$0.partition.isEmpty }
    var places: [Int] = []
    for (number, call) in calls.enumerated() {
      guard let result = try await values(of: call, over: rows, sortsPartitions: number == leading, size: &size) else {
        return try spilling(ListCursor(rows), from: number)
      }
      for (index, value) in result.values.enumerated() { rows[index].append(value) }
      if number == leading { places = result.places }
    }
    if leading != nil { rows = places.map { rows[$0] } }
    return ListCursor(rows)
  }

  /// - Parameter first: the rows have the values of the calls before this one.
  private func spilling(_ rows: any RowCursor, from first: Int) throws(SQLError) -> any RowCursor {
    guard let space = limits.spillSpace else { throw .tooMuchMemory("A window function", memory) }
    memory.hold(0)
    return (first..<calls.count).reduce(rows) { rows, number in
      SpilledWindow(rows, calls[number], width: width + number, context, in: space, limits.memoryBytesMax)
    }
  }

  /// Over rows in memory.
  /// - Parameter size: the bytes that the stage holds. The values add to them.
  /// - Returns: the value for each row, and the places of the rows in the window's order; nil where memory does not hold the values.
  private func values(
    of call: WindowCall, over rows: [Row], sortsPartitions: Bool, size: inout Int
  ) async throws(SQLError) -> (values: [Datum], places: [Int])? {
    let (partition, order) = (
      call.partition.map { CompiledExpression($0) }, call.order.map { CompiledExpression($0.value) }
    )
    var partitions: [GroupKey: Int] = [:]
    var members: [[Int]] = []
    // The values of PARTITION BY for each partition, if these are to be sorted.
    var heads: [Row] = []
    var orders: [Row] = []
    orders.reserveCapacity(rows.count)
    for (index, row) in rows.enumerated() {
      var (key, place): (Row, Row) = ([], [])
      for part in partition { key.append(try part.evaluate(row, context).groupable(as: part.type.kind)) }
      for part in order { place.append(try part.evaluate(row, context)) }
      orders.append(place)
      let number = partitions[GroupKey(key), default: members.count]
      if number == members.count {
        partitions[GroupKey(key)] = number
        members.append([])
        if sortsPartitions {
          var head: Row = []
          for part in partition { head.append(try part.evaluate(row, context)) }
          heads.append(head)
        }
      }
      members[number].append(index)
    }
    if sortsPartitions {
      let keys = call.partition.indices.map { SortKey(column: $0, descending: false, nullsFirst: false) }
      let headSorter = RowSorter(keys: keys, types: call.partition.map(\.type))
      let numbers = heads.indices.sorted { headSorter.compare(heads[$0], heads[$1]) < 0 }
      members = numbers.map { members[$0] }
    }
    let sorter = call.sorter
    var places: [Int] = []
    var result = [Datum](repeating: .null, count: rows.count)
    var nextBreath = 0
    for partition in members {
      if places.count >= nextBreath {
        try await Pace.breathe()
        nextBreath = places.count + 1_000
      }
      var sorted = Array(partition)
      sorted.sort { a, b in
        let order = sorter.compare(orders[a], orders[b])
        return order != 0 ? order < 0 : a < b
      }
      var run = WindowRun(call, .memory(rows, orders, sorted), context)
      for index in sorted {
        result[index] = try await run.next()
        guard run.valueBytes == 0 || memory.holds(size + run.valueBytes) else { return nil }
      }
      size += run.valueBytes
      places += sorted
    }
    return (result, places)
  }
}

extension WindowCall {
  /// Compares the values of ORDER BY.
  var sorter: RowSorter {
    RowSorter(
      keys: order.enumerated().map {
        SortKey(column: $0.offset, descending: $0.element.isDescending, nullsFirst: $0.element.nullsFirst)
      }, types: order.map(\.value.type))
  }
}

/// Rows that were read already, and then those of a cursor.
private final class ResumedRows: RowCursor {
  private var first: [Row]?
  private let rest: any RowCursor
  init(_ first: [Row], then rest: any RowCursor) {
    self.first = first
    self.rest = rest
  }
  func next() async throws(SQLError) -> [Row]? {
    if let rows = first {
      first = nil
      return rows
    }
    return try await rest.next()
  }
}
