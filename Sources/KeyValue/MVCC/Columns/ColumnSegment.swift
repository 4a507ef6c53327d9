import Batches
import Coding
import Keys
import Storage
import Values

/// Rows of which columns are made one at a time.
package protocol ColumnSource {
  /// The values of one column in these rows, which are ascending.
  /// - Parameter position: in the table's list.
  func column(_ position: Int, of rows: [Int32]) throws(CodingError) -> Column
}

/// The rows of one span of the `ColumnCache`: their keys, and those of their columns that scans have read.
package final class ColumnSegment: ColumnSource, Sendable {
  /// The columns are those of this codec alone. A version's number may be given again after a rollback.
  let codec: RowCodec
  private let columns: [CompactColumn?]
  package let keys: SegmentKeys

  init(_ rows: PackedRows, keys: SegmentKeys, positions: [Int], _ codec: RowCodec) throws(CodingError) {
    var columns = [CompactColumn?](repeating: nil, count: codec.columnCount)
    let all = [Int32](rows: 0..<keys.count)
    for position in positions {
      columns[position] = CompactColumn(try rows.column(position, of: all), of: codec.types[position].kind)
    }
    (self.codec, self.columns, self.keys) = (codec, columns, keys)
  }

  var positions: [Int] { columns.indices.filter { columns[$0] != nil } }

  package var byteCount: Int {
    columns.reduce(keys.byteCount) { $0 + MemoryLayout<CompactColumn?>.stride + ($1?.byteCount ?? 0) }
  }

  func has(_ positions: [Int], of codec: RowCodec) -> Bool {
    codec === self.codec && positions.allSatisfy { columns[$0] != nil }
  }

  package func column(_ position: Int, of rows: [Int32]) -> Column {
    guard let column = columns[position] else { preconditionFailure("a scan reads a column that it did not ask for") }
    return column.taking(rows)
  }

  /// False where a column of numbers has only NULLs, or where `admits` rejects its bounds.
  package func mayHaveValue(at position: Int, where admits: (_ bounds: ClosedRange<Int64>, _ scale: Int) -> Bool)
    -> Bool
  {
    columns[position]?.mayHaveValue(where: admits) ?? true
  }
}

/// Ascending document keys, without the bytes with which all of them begin.
package struct SegmentKeys: Sendable {
  private let prefix: [UInt8]
  private let endings: [UInt8]
  private let ends: [UInt32]

  /// - Parameter keys: ascending, as the entries of texts.
  init(_ keys: Texts) {
    let (first, last) = (Self.key(0, of: keys), Self.key(keys.count - 1, of: keys))
    let shared = zip(first, last).prefix { $0 == $1 }.count
    var endings: [UInt8] = []
    endings.reserveCapacity(keys.byteCount - shared * keys.count)
    ends = [UInt32](count: keys.count) { row in
      keys.withUTF8(of: row) { endings.append(contentsOf: UnsafeBufferPointer(rebasing: $0[shared...])) }
      return UInt32(endings.count)
    }
    (prefix, self.endings) = (Array(first[..<shared]), endings)
  }

  private static func key(_ row: Int, of keys: Texts) -> [UInt8] {
    keys.count == 0 ? [] : keys.withUTF8(of: row) { Array($0) }
  }

  package var count: Int { ends.count }
  var byteCount: Int { 128 + prefix.count + endings.count + 4 * ends.count }

  package subscript(row: Int) -> [UInt8] { prefix + endings[ending(of: row)] }

  /// The rows whose keys lie in a range.
  func rows(in range: KeyRange) -> Range<Int> {
    let first = count(before: range.lower)
    return first..<max(first, count(before: range.upper))
  }

  private func count(before key: [UInt8]) -> Int {
    guard key.starts(with: prefix) else { return KeyRange.isLess(key, prefix) ? 0 : count }
    return key.withUnsafeBufferPointer { key in
      endings.withUnsafeBufferPointer { endings in
        let rest = UnsafeBufferPointer(rebasing: key[prefix.count...])
        func isBefore(_ row: Int) -> Bool {
          UnsafeBufferPointer(rebasing: endings[ending(of: row)]).lexicographicallyPrecedes(rest)
        }
        // Most ranges reach beyond the segment.
        if count == 0 || !isBefore(0) { return 0 }
        if isBefore(count - 1) { return count }
        return binarySearch(in: 1..<count - 1, isBefore: isBefore)
      }
    }
  }

  private func ending(of row: Int) -> Range<Int> { (row == 0 ? 0 : Int(ends[row - 1]))..<Int(ends[row]) }
}
