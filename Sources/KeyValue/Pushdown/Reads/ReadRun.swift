import Expressions
import Keys
import MVCC
import Operations
import Schema
import Values

/// One batch of a read in the making.
struct ReadRun {
  private let reader: RowReader
  private let time: HybridTime
  private let limits: BatchLimits
  private let columns: [Int]
  private let isStreaming: Bool
  private let isBackward: Bool
  /// Whether its output is merged with that of other tablets, and so with that of another batch.
  private let isMerged: Bool
  private let rowCountBefore: Int
  private let rowsOfRangeMax: Int
  private var runner: PipelineRunner
  private var row: Row
  private var versionCount = 0
  private var rowsRead = 0
  private var isDone = false
  private var resumeKey: [UInt8]?
  private var checksUntilCancellation = 0

  init(
    _ executor: ReadExecutor, _ read: TableRead, at time: HybridTime, from token: ResumeToken, limits: BatchLimits,
    _ context: EvaluationContext
  ) throws(MVCCError) {
    reader = executor.reader
    self.time = time
    self.limits = limits
    isBackward = read.isBackward
    rowCountBefore = token.rowCount
    rowsOfRangeMax = read.rowsOfRangeMax ?? .max
    let columnCount = reader.codec.columnCount
    columns = read.pipeline.columnsUsed
    guard columns.allSatisfy({ (0..<columnCount).contains($0) }) else {
      throw .statement(SQLError(.internalError, "a read names a column that the table does not have"))
    }
    row = Row(nulls: columnCount)
    var pipeline = read.pipeline
    if case .rows(let projection, let limit) = pipeline.output {
      isStreaming = true
      pipeline.output = .rows(projection: projection, limit: limit.map { max(0, $0 - token.rowCount) })
    } else {
      isStreaming = false
    }
    isMerged = if case .sample = pipeline.output { false } else { !isStreaming }
    do { runner = try PipelineRunner(pipeline, context, memoryMax: limits.memoryMax) } catch {
      throw .statement(error)
    }
    isDone = !runner.wantsMore
  }

  // MARK: - Rows in

  mutating func visit(points: [[UInt8]]) throws(MVCCError) {
    if isDone { return }
    if points.count == 1 { return try take(reader.get(points[0], at: time, columns: columns, into: &row)) }
    var cursor = try reader.documentCursor()
    let points = isBackward ? points.reversed() : points
    for (index, key) in points.enumerated() {
      if isDone { return }
      if index > 0, isFull {
        resumeKey = isBackward ? points[index - 1] : key
        return
      }
      try checkCancellation()
      try take(reader.get(key, by: &cursor, at: time, columns: columns, into: &row))
    }
  }

  private mutating func take(_ exists: Bool) throws(MVCCError) {
    versionCount += 1
    if exists { try push() }
  }

  mutating func visit(ranges: [KeyRange]) throws(MVCCError) {
    let ranges = ranges.filter { !$0.isEmpty }
    if isBackward { return try visitBackward(ranges) }
    // One cursor goes to all ranges, unless the transaction's own writes have to be looked for in each.
    if ranges.count > 1, reader.overlay == nil {
      let whole = KeyRange(lower: ranges[0].lower, upper: ranges[ranges.count - 1].upper)
      var scan = try RowScan(reader.store, whole, at: time, versionsMax: limits.versionsInAllMax)
      for range in ranges {
        if isDone || isFull(before: range) { return }
        try scan.restrict(to: range)
        if try !visit(&scan, countedBefore: 0) { return }
      }
      return
    }
    for range in ranges {
      if isDone || isFull(before: range) { return }
      let before = versionCount
      var scan = try RowScan(
        reader.store, range, at: time, overlay: reader.overlay, versionsMax: limits.versionsInAllMax - before)
      if try !visit(&scan, countedBefore: before) { return }
    }
  }

  private mutating func visitBackward(_ ranges: [KeyRange]) throws(MVCCError) {
    for range in ranges.reversed() where !isDone {
      let before = versionCount
      var scan = try BackwardScan(reader, range, at: time)
      let readyBefore = runner.readyCount
      while !isDone, runner.readyCount - readyBefore < rowsOfRangeMax,
        let step = try scan.previous(columns: columns, into: &row)
      {
        versionCount = before + scan.versionCount
        guard versionCount < limits.versionsInAllMax else { throw .tooManyVersions }
        if step.isRow { try push() }
        if !isDone, isFull {
          resumeKey = step.documentKey
          return
        }
        try checkCancellation()
      }
    }
  }

  private mutating func isFull(before range: KeyRange) -> Bool {
    guard isFull else { return false }
    resumeKey = range.lower
    return true
  }

  /// - Returns: false where the batch ends before the scan does.
  private mutating func visit(_ scan: inout RowScan, countedBefore: Int) throws(MVCCError) -> Bool {
    let readyBefore = runner.readyCount
    while runner.readyCount - readyBefore < rowsOfRangeMax {
      let isRow = try scan.next()
      versionCount = countedBefore + scan.versionCount
      if !isRow { return true }
      if runner.skipsRow() {
        try checkCancellation()
        continue
      }
      try scan.unpack(reader.codec, columns: columns, into: &row)
      try push()
      if isDone { return false }
      if isFull {
        resumeKey = KeyRange.successor(ofPrefix: scan.documentKey)
        return false
      }
      try checkCancellation()
    }
    return true
  }

  /// Hands the row that was read to the pipeline.
  private mutating func push() throws(MVCCError) {
    rowsRead += 1
    do { isDone = try !runner.push(row) } catch { throw .statement(error) }
    if isStreaming, !isDone, rowsRead - runner.readyCount > limits.rejectedRowsMax { throw .tooManyVersions }
  }

  /// Whether the batch has reached one of its limits.
  private var isFull: Bool {
    guard isStreaming else { return isMerged && runner.memoryEstimate >= limits.memoryMax / 2 }
    return runner.readyCount >= limits.rowsMax || runner.memoryEstimate >= limits.bytesMax
      || versionCount >= limits.versionsMax
  }

  private mutating func checkCancellation() throws(MVCCError) {
    checksUntilCancellation -= 1
    guard checksUntilCancellation <= 0 else { return }
    checksUntilCancellation = 256
    if limits.isCanceled?() == true {
      throw .statement(SQLError(.queryCanceled, "canceling statement due to user request"))
    }
  }

  // MARK: - Rows out

  mutating func finish() -> ReadBatch {
    let rows = runner.finish()
    guard let resumeKey else { return ReadBatch(rows: rows, resume: nil, rowsRead: rowsRead) }
    let token = ResumeToken(key: resumeKey, rowCount: rowCountBefore + rows.count)
    return ReadBatch(rows: rows, resume: token.encoded(), rowsRead: rowsRead)
  }
}
