import Batches
import Expressions
import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// One batch of a read that works column by column. It brings the rows of the store, or of the column cache, to a `ColumnPipeline`.
struct ColumnRun {
  private let reader: RowReader
  private let bounds: [KeyRange]
  private let time: HybridTime
  private let limits: BatchLimits
  private let usesCache: Bool
  private let wantsColumns: Bool
  private let rowCountBefore: Int
  private var pipeline: ColumnPipeline
  /// Rows that the filter looks at together. Where the reader wants few, it grows only while the filter leaves fewer.
  private var rowsAtOnce: Int
  /// Values that memory holds for a batch of the store must also fit for one of the cache.
  private let rowsAtOnceMax: Int

  /// Rows of the store that the filter has not seen.
  private var rows: PackedRows
  private var rowCount = 0
  private var versionCount = 0
  private var rowsRead = 0
  private var rowsCached = 0
  private var resumeKey: [UInt8]?

  private static let storedRowsAtOnce = 1_024
  /// So many rows of the cache take as long as one version of the store.
  private static let cachedRowsForVersion = 64
  private static let cachedBytesForVersion = 1_024

  /// Nil for a read that is answered row by row.
  init?(
    _ executor: ReadExecutor, _ read: TableRead, at time: HybridTime, from token: ResumeToken, limits: BatchLimits,
    _ context: EvaluationContext
  ) throws(MVCCError) {
    (reader, bounds, self.time, self.limits) = (executor.reader, executor.bounds, time, limits)
    (wantsColumns, rowCountBefore) = (read.wantsColumns, token.rowCount)
    // On an event loop the cache's lock is worth its cost only to a search of a vector index.
    usesCache =
      read.usesColumnCache && (!limits.isShort || reader.codec.table.hasPayloads)
      && reader.store.rows.columns.settings.bytesMax > 0
    guard Self.suits(read, usesCache: usesCache, limits),
      read.pipeline.columnsUsed.allSatisfy({ (0..<executor.reader.codec.columnCount).contains($0) })
    else { return nil }
    do { pipeline = try ColumnPipeline(read.pipeline, reader.codec, behind: token.rowCount, context) } catch {
      throw .statement(error)
    }
    rowsAtOnceMax =
      read.pipeline.output.expressions.contains(where: \.mayYieldLongValues) ? Self.storedRowsAtOnce : Batch.usualCount
    rowsAtOnce = pipeline.yieldsRowsAsTheyCome ? min(rowsAtOnceMax, limits.rowsMax) : rowsAtOnceMax
    rows = PackedRows(reader.codec)
  }

  private static func suits(_ read: TableRead, usesCache: Bool, _ limits: BatchLimits) -> Bool {
    switch read.pipeline.output {
    case .groups: return true
    case .top(let projection, _, let limit):
      return usesCache && limit > 0 && !projection.contains(where: \.mayYieldLongValues)
    case .sample: return false
    case .rows(let projection, let limit):
      if read.wantsColumns, limit == nil || read.pipeline.filter == nil { return true }
      guard usesCache, let filter = read.pipeline.filter, !projection.contains(where: \.mayYieldLongValues) else {
        return false
      }
      // Loops look at rows behind those that a reader of the first few wants, and these must raise no error.
      return limit == nil && limits.rowsMax >= storedRowsAtOnce || ([filter] + projection).allSatisfy(\.cannotFail)
    }
  }

  mutating func visit(ranges: [KeyRange]) throws(MVCCError) {
    let ranges = ranges.filter { !$0.isEmpty }
    guard usesCache, pipeline.hasFilter || pipeline.rowsWanted == .max,
      var scan = CachedScan(
        reader, ranges, within: bounds, columns: pipeline.columns, at: time, isShort: limits.isShort)
    else { return try visitStored(ranges[...], over: reader.overlay) }
    while !isOver, let key = scan.nextKey, !isFull(before: key) {
      try checkCancellation()
      switch try scan.next() {
      case .stored(let ranges, let isFirst):
        let before = rowsRead
        try visitStored(ranges, over: nil)
        guard isFirst, pipeline.rowsWanted > 0, let range = ranges.first else { continue }
        scan.scanned(KeyRange(lower: range.lower, upper: resumeKey ?? range.upper), rowCount: rowsRead - before)
      case .columns(let segment, let rows, let isKept):
        if limits.isShort {
          versionCount += segment.byteCount * rows.count / segment.keys.count / Self.cachedBytesForVersion
          guard versionCount < limits.versionsInAllMax else { throw .tooManyVersions }
        }
        let before = rowsRead
        try visit(rows, of: segment)
        versionCount += (rowsRead - before) / (isKept ? Self.cachedRowsForVersion : 1)
        if isKept { rowsCached += rowsRead - before }
      case nil: break
      }
    }
  }

  mutating func finish() throws(MVCCError) -> ReadBatch {
    let resume = resumeKey.map { ResumeToken(key: $0, rowCount: rowCountBefore + pipeline.readyCount).encoded() }
    var result = ReadBatch(rows: [], resume: pipeline.rowsWanted > 0 ? resume : nil, rowsRead: rowsRead)
    result.rowsCached = rowsCached
    do { (result.rows, result.columns) = try pipeline.finish(asColumns: wantsColumns) } catch {
      throw .statement(error)
    }
    return result
  }

  // MARK: - Rows of the cache

  private mutating func visit(_ rows: [Int32], of segment: ColumnSegment) throws(MVCCError) {
    guard pipeline.mayTake(from: segment) else { return rowsRead += rows.count }
    var start = 0
    while start < rows.count, !isOver {
      if start > 0, isFull(before: segment.keys[Int(rows[start])]) { return }
      let end = min(rows.count, start + rowsAtOnce)
      try push(end - start == rows.count ? rows : Array(rows[start..<end]), of: segment)
      start = end
    }
  }

  // MARK: - Rows of the store

  private mutating func visitStored(_ ranges: ArraySlice<KeyRange>, over overlay: OverlayView?) throws(MVCCError) {
    // One cursor goes to all ranges, unless the transaction's own writes have to be looked for in each.
    if overlay == nil, ranges.count > 1, let first = ranges.first, let last = ranges.last {
      let before = versionCount
      var scan = try RowScan(
        reader.store, KeyRange(lower: first.lower, upper: last.upper), at: time,
        versionsMax: limits.versionsInAllMax - before)
      for range in ranges {
        if isOver || isFull(before: range.lower) { break }
        try scan.restrict(to: range)
        try visit(&scan, countedBefore: before)
      }
    } else {
      for range in ranges {
        if isOver || isFull(before: range.lower) { break }
        var scan = try RowScan(
          reader.store, range, at: time, overlay: overlay, versionsMax: limits.versionsInAllMax - versionCount)
        try visit(&scan, countedBefore: versionCount)
      }
    }
    try flush()
  }

  private mutating func visit(_ scan: inout RowScan, countedBefore: Int) throws(MVCCError) {
    let isReadingColumns = !pipeline.columns.isEmpty
    var rowsMax = storedRowsWanted
    while rowsMax > 0, try scan.next() {
      if isReadingColumns { try scan.copy(to: &rows) }
      rowCount += 1
      versionCount = countedBefore + scan.versionCount
      guard rowCount >= rowsMax || rows.byteCount >= limits.bytesMax || hasSeenEnough else { continue }
      try flush()
      try checkCancellation()
      if isFull {
        resumeKey = KeyRange.successor(ofPrefix: scan.documentKey)
        return
      }
      rowsMax = storedRowsWanted
    }
    versionCount = countedBefore + scan.versionCount
  }

  private var storedRowsWanted: Int {
    min(rowsAtOnce, Self.storedRowsAtOnce, pipeline.hasFilter && pipeline.rowsWanted > 0 ? .max : pipeline.rowsWanted)
  }

  private mutating func flush() throws(MVCCError) {
    if rowCount == 0 { return }
    try push([Int32](rows: 0..<rowCount), of: rows)
    rowCount = 0
    rows.removeAll()
  }

  // MARK: - Limits

  private mutating func push(_ rows: [Int32], of source: some ColumnSource) throws(MVCCError) {
    rowsRead += rows.count
    try pipeline.push(rows, of: source)
    if rows.count >= rowsAtOnce, 2 * pipeline.readyCount < limits.rowsMax {
      rowsAtOnce = min(rowsAtOnceMax, 2 * rowsAtOnce)
    }
  }

  private var isOver: Bool { resumeKey != nil || pipeline.rowsWanted == 0 }

  /// Ends the batch before a key, if it is full.
  private mutating func isFull(before key: @autoclosure () -> [UInt8]) -> Bool {
    guard isFull else { return false }
    resumeKey = key()
    return true
  }

  private var isFull: Bool {
    // The reader merges groups and first rows: where they take much memory, it gets those of a part of the rows.
    if let bytes = pipeline.heldBytes { return bytes >= limits.memoryMax / 4 }
    return pipeline.readyCount >= limits.rowsMax || pipeline.readySize >= limits.bytesMax || hasSeenEnough
  }

  private var hasSeenEnough: Bool { versionCount >= limits.versionsMax && pipeline.yieldsRowsAsTheyCome }

  private func checkCancellation() throws(MVCCError) {
    if limits.isCanceled?() == true {
      throw .statement(SQLError(.queryCanceled, "canceling statement due to user request"))
    }
  }
}
