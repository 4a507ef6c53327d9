import Batches
import Expressions
import Keys
import Schema
import Values

/// One batch of a read that works column by column: filter, projection and aggregates run as loops over columns, and each
/// column is unpacked only for the rows that are left when it is needed. It yields groups, or rows for a reader that wants
/// them so (`TableRead.wantsColumns`).
struct ColumnRun {
  private let reader: RowReader
  private let time: HybridTime
  private let limits: BatchLimits
  private let context: EvaluationContext
  private let filter: [Step]
  private var output: Output
  private let outputTypes: [TypeKind]
  /// What the output reads, and no condition before it.
  private let outputColumns: [Int]
  /// Whether any column is read: counting rows takes none.
  private let isReadingColumns: Bool
  /// Rows that the filter looks at together.
  private let rowsAtOnce: Int
  /// What the limit of a read without a filter still allows.
  private var rowsWanted = Int.max
  private let rowCountBefore: Int

  /// Rows that were read, and that the filter has not seen.
  private var rows: PackedRows
  private var rowCount = 0
  private var ready: [Batch] = []
  private var readyCount = 0
  private var readySize = 0
  private var versionCount = 0
  private var rowsRead = 0
  private var groupsSize = 0
  private var resumeKey: [UInt8]?

  /// One of the conditions that all must hold.
  private struct Step {
    let condition: BatchExpression
    /// Those that it reads, and none before it.
    let columns: [Int]
    /// Those that nothing behind it reads.
    let lastUsed: [Int]
  }

  private enum Output {
    case rows([BatchExpression])
    case groups(HashGrouping)
  }

  /// Nil for a read that is answered row by row.
  init?(
    _ executor: ReadExecutor, _ read: TableRead, at time: HybridTime, from token: ResumeToken, limits: BatchLimits,
    _ context: EvaluationContext
  ) throws(MVCCError) {
    let codec = executor.reader.codec
    let columns = read.pipeline.columnsUsed
    guard columns.allSatisfy({ (0..<codec.columnCount).contains($0) }) else { return nil }
    switch read.pipeline.output {
    case .rows(let projection, let limit) where read.wantsColumns && (limit == nil || read.pipeline.filter == nil):
      rowsWanted = limit.map { $0 - token.rowCount } ?? .max
      output = .rows(projection.map { BatchExpression($0) })
      outputTypes = projection.map(\.type.kind)
      rowsAtOnce = min(1024, limits.rowsMax)
    case .groups(let keys, let aggregates):
      do { output = .groups(try HashGrouping(by: keys, aggregates: aggregates, context)) } catch {
        throw .statement(error)
      }
      outputTypes = []
      rowsAtOnce = 1024
    case .rows, .top, .sample: return nil
    }
    rowCountBefore = token.rowCount
    reader = executor.reader
    self.time = time
    self.limits = limits
    self.context = context
    rows = PackedRows(codec)
    isReadingColumns = !columns.isEmpty

    let conditions = read.pipeline.filter?.conjuncts ?? []
    var rest = read.pipeline
    rest.filter = nil
    let outputUses = Set(rest.columnsUsed)
    var met: Set<Int> = []
    var steps: [Step] = []
    for (place, condition) in conditions.enumerated() {
      let used = condition.columnsUsed
      let later = conditions[(place + 1)...].reduce(outputUses) { $0.union($1.columnsUsed) }
      steps.append(
        Step(
          condition: BatchExpression(condition), columns: used.subtracting(met).sorted(),
          lastUsed: met.union(used).subtracting(later).sorted()))
      met.formUnion(used)
    }
    filter = steps
    outputColumns = outputUses.subtracting(met).sorted()
  }

  // MARK: - Rows in

  mutating func visit(ranges: [KeyRange]) throws(MVCCError) {
    let ranges = ranges.filter { !$0.isEmpty }
    // One cursor goes to all ranges, unless the transaction's own writes have to be looked for in each.
    if reader.overlay == nil, ranges.count > 1 {
      var scan = try RowScan(
        reader.store, KeyRange(lower: ranges[0].lower, upper: ranges[ranges.count - 1].upper), at: time,
        versionsMax: limits.versionsInAllMax)
      for range in ranges {
        if isFull(before: range) { break }
        try scan.restrict(to: range)
        if try !visit(&scan, countedBefore: 0) { break }
      }
    } else {
      for range in ranges {
        if isFull(before: range) { break }
        var scan = try RowScan(
          reader.store, range, at: time, overlay: reader.overlay, versionsMax: limits.versionsInAllMax - versionCount)
        if try !visit(&scan, countedBefore: versionCount) { break }
      }
    }
    try flush()
  }

  /// - Returns: false where the batch is full before the scan's end.
  private mutating func visit(_ scan: inout RowScan, countedBefore: Int) throws(MVCCError) -> Bool {
    while rowsWanted > 0, try scan.next() {
      rowsWanted -= 1
      if isReadingColumns { try scan.copy(to: &rows) }
      rowCount += 1
      versionCount = countedBefore + scan.versionCount
      guard rowCount >= rowsAtOnce || rows.byteCount >= limits.bytesMax || isFull else { continue }
      try flush()
      if limits.isCanceled() {
        throw .statement(SQLError(.queryCanceled, "canceling statement due to user request"))
      }
      if isFull, rowsWanted > 0 {
        resumeKey = KeyRange.successor(ofPrefix: scan.documentKey)
        return false
      }
    }
    versionCount = countedBefore + scan.versionCount
    return rowsWanted > 0
  }

  private mutating func isFull(before range: KeyRange) -> Bool {
    guard isFull else { return false }
    resumeKey = range.lower
    return true
  }

  private var isFull: Bool {
    // The reader merges groups: where they take much memory, it gets those of a part of the rows.
    if case .groups = output { return groupsSize >= limits.memoryMax / 4 }
    return readyCount >= limits.rowsMax || readySize >= limits.bytesMax || versionCount >= limits.versionsMax
  }

  // MARK: - Columns out

  /// Has filter and output look at the rows that were read.
  private mutating func flush() throws(MVCCError) {
    if rowCount == 0 { return }
    rowsRead += rowCount
    defer {
      rowCount = 0
      rows.removeAll()
    }
    var batch = Batch(count: rowCount, columns: [Column?](repeating: nil, count: reader.codec.columnCount))
    /// Where the batch's rows are among those that were read.
    var places = Array(0..<Int32(rowCount))
    for step in filter {
      try unpack(step.columns, of: places, into: &batch)
      let holding: [Int32]
      do { holding = try step.condition.truths(batch, context) } catch { throw .statement(error) }
      if holding.isEmpty { return }
      for column in step.lastUsed { batch.columns[column] = nil }
      if holding.count < batch.count {
        batch = batch.taking(holding)
        places = holding.map { places[Int($0)] }
      }
    }
    try unpack(outputColumns, of: places, into: &batch)
    do { try take(batch) } catch { throw .statement(error) }
  }

  private func unpack(_ columns: [Int], of places: [Int32], into batch: inout Batch) throws(MVCCError) {
    do { for column in columns { batch.columns[column] = try rows.column(column, of: places) } } catch {
      throw .storage(.corrupt("a row of table \"\(reader.codec.table.name)\" cannot be read: \(error)"))
    }
  }

  private mutating func take(_ batch: Batch) throws(SQLError) {
    switch output {
    case .rows(let projection):
      var columns: [Column?] = []
      for expression in projection { columns.append(try expression.evaluate(batch, context)) }
      let projected = Batch(count: batch.count, columns: columns)
      readyCount += projected.count
      readySize += projected.sizeEstimate
      ready.append(projected)
    case .groups(var grouping):
      // Only one owner, so that it changes in place.
      output = .rows([])
      defer { output = .groups(grouping) }
      try grouping.add(batch)
      groupsSize = grouping.memoryEstimate
    }
  }

  func finish() -> ReadBatch {
    var result = ReadBatch(
      rows: [], resume: resumeKey.map { ResumeToken(key: $0, rowCount: rowCountBefore + readyCount).encoded },
      rowsRead: rowsRead)
    if case .groups(let grouping) = output {
      result.rows = grouping.partialRows()
      return result
    }
    // What a filter leaves of each batch may be a few rows, which would cost their readers more than to put them together.
    let isSparse = ready.count > 1 && readyCount < ready.count * 256
    result.columns = isSparse ? [.concatenating(ready, types: outputTypes)] : ready
    return result
  }
}
