import Keys
import Operations
import Schema

extension RowReader {
  /// Plain columns of the row at one key, which is what most reads want; nil for any other read.
  package func lookUp(_ read: TableRead, within bounds: [KeyRange], at time: HybridTime) throws(MVCCError) -> ReadBatch?
  {
    guard case .points(let keys) = read.selection, keys.count == 1, let positions = read.plainColumns,
      positions.allSatisfy({ $0 < codec.columnCount })
    else { return nil }
    guard bounds.contains(keys[0]), let row = try get(keys[0], at: time, columns: positions)
    else { return ReadBatch(rows: [], resume: nil, rowsRead: 0) }
    return ReadBatch(rows: [positions.map { row[$0] }], resume: nil, rowsRead: 1)
  }
}
