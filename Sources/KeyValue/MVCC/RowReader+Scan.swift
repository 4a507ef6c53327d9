import Keys
import Operations
import Schema
import Storage
import Values

extension RowReader {
  /// Hands each row of some ranges to `take`, until that returns false. `take` may read other rows meanwhile.
  /// - Parameters:
  ///   - ranges: sorted and disjoint.
  ///   - row: gets the values of `columns`. `take` may move them out.
  /// - Throws: `tooManyVersions` beyond `versionsMax`.
  package func scan(
    _ ranges: [KeyRange], isBackward: Bool, at time: HybridTime, columns: [Int], versionsMax: Int, into row: inout Row,
    _ take: (inout Row) throws(SQLError) -> Bool
  ) throws(MVCCError) -> ScanEnd {
    try requireHistory(at: time)
    func wantsMore(after row: inout Row) throws(MVCCError) -> Bool {
      do { return try take(&row) } catch { throw .statement(error) }
    }
    var count = 0
    if isBackward {
      for range in ranges.reversed() {
        var scan = try BackwardScan(self, range, at: time)
        while let step = try scan.previous(columns: columns, into: &row) {
          guard count + scan.versionCount < versionsMax else { throw .tooManyVersions }
          if step.isRow, try !wantsMore(after: &row) {
            return ScanEnd(stop: step.documentKey, versionCount: count + scan.versionCount)
          }
        }
        count += scan.versionCount
      }
      return ScanEnd(stop: nil, versionCount: count)
    }
    for range in ranges {
      var scan = try RowScan(store, range, at: time, overlay: overlay, versionsMax: versionsMax - count)
      while try scan.next() {
        try scan.unpack(codec, columns: columns, into: &row)
        if try !wantsMore(after: &row) {
          return ScanEnd(stop: scan.documentKey, versionCount: count + scan.versionCount)
        }
      }
      count += scan.versionCount
    }
    return ScanEnd(stop: nil, versionCount: count)
  }
}
