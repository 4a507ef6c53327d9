import Keys
import MVCC
import Operations
import Runtime
import Schema
import Storage

extension TabletHost {
  /// Runs one batch of a read on a thread. A large scan that yields little runs in parts, on the scan threads that are idle.
  func run(_ slice: ReadSlice) async throws -> Result<ReadBatch, MVCCError> {
    let selection = slice.request.read.selection
    let parts = try await parts(of: slice)
    guard parts.count > 1 else { return try await workUntilCanceled(over: selection) { slice.run(until: $0) } }
    environment.runtime.faults.probe("a scan runs in parts")
    return try await withThrowingTaskGroup(of: (Int, Result<ReadBatch, MVCCError>).self) { group in
      for (place, part) in parts.enumerated() {
        group.addTask(executorPreference: loop) {
          (place, try await self.workUntilCanceled(over: selection) { part.run(until: $0) })
        }
      }
      defer { group.cancelAll() }
      var results: [Int: Result<ReadBatch, MVCCError>] = [:]
      var (whole, next) = (ReadBatch(rows: [], resume: nil, rowsRead: 0), 0)
      while whole.resume == nil, let (place, result) = try await group.next() {
        results[place] = result
        // In key order, and only up to the first part that is incomplete: the next batch goes on from there.
        while whole.resume == nil, let result = results.removeValue(forKey: next) {
          guard case .success(let batch) = result else { return result }
          whole.rows += batch.rows
          whole.columns += batch.columns
          whole.rowsCached += batch.rowsCached
          (whole.rowsRead, whole.resume, next) = (whole.rowsRead + batch.rowsRead, batch.resume, next + 1)
        }
      }
      return .success(whole)
    }
  }

  /// Parts of about equal size, in key order; none where the read runs as a whole.
  private func parts(of slice: ReadSlice) async throws -> [ReadSlice] {
    let (read, store) = (slice.request.read, slice.reader.store)
    guard slice.request.resume == nil, !read.isBackward, read.reducesRows, readers.idleScanCount > 1,
      case .ranges(let ranges) = read.selection, ranges.count == 1
    else { return [] }
    let range = ranges[0]
    let size = store.approximateSize(lower: range.lower, upper: range.upper)
    let count = min(readers.idleScanCount, size / environment.settings.scanPartBytesMin)
    guard count > 1 else { return [] }
    // A scan of the whole range reports the error.
    let keys = try await workOnReader { (try? SplitPoint(store: store, bounds: range).keys(forParts: count)) ?? [] }
    return zip([range.lower] + keys, keys + [range.upper]).map { lower, upper in
      var part = slice
      part.request.read.selection = .ranges([KeyRange(lower: lower, upper: upper)])
      part.partCount = keys.count + 1
      return part
    }
  }
}
