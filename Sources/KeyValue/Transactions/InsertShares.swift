import Keys
import Operations
import Schema
import Values

/// The rows of an insert, cut by tablets.
package struct InsertShares {
  package struct Share {
    package var tablet: TabletDescriptor
    /// Places in the input. In key order (rows of one key as they came), so that each replica's memtable is filled
    /// neighbour by neighbour: with hashed keys in the order of arrival, half the time of a load went into finding
    /// places in it.
    package var positions: [Int]
  }
  /// In the order of the tablets.
  package let shares: [Share]

  package init(_ rows: [Row], of table: TableDescriptor, shares tablets: TabletShares) throws(SQLError) {
    let onlyKey = rows.count == 1 ? try table.documentKey(for: rows[0]) : nil
    if let tablet = onlyKey.flatMap(tablets.tablet(of:)) {
      shares = [Share(tablet: tablet, positions: [0])]
      return
    }
    var keys: [[UInt8]] = []
    keys.reserveCapacity(rows.count)
    if let onlyKey { keys = [onlyKey] } else { for row in rows { keys.append(try table.documentKey(for: row)) } }
    let inKeyOrder = KeyOrder.places(of: keys, sharedCount: table.sharedKeyByteCount)
    let parts = tablets.parts(
      around: inKeyOrder.last.map { KeyRange(lower: keys[inKeyOrder[0]], upper: keys[$0] + [0]) })
    var shares: [Share] = []
    var current: Int?
    for row in inKeyOrder {
      let part = parts.index(of: keys[row])
      if part != current { shares.append(Share(tablet: parts[part].tablet, positions: [])) }
      shares[shares.count - 1].positions.append(row)
      current = part
    }
    self.shares = shares
  }

  /// The results of the shares as one, returned rows in the order of the input where none was skipped.
  package func merged(_ results: [MutationResult]) -> MutationResult {
    if results.count == 1, shares[0].positions.count == 1 { return results[0] }
    var affected = 0
    var returned: [(position: Int, row: Row)] = []
    var changes: [RowChange] = []
    for (share, result) in zip(shares, results) {
      affected += result.affectedCount
      changes.append(contentsOf: result.changes)
      returned += zip(share.positions, result.returned).map { ($0, $1) }
    }
    return MutationResult(
      affectedCount: affected, returned: returned.sorted { $0.position < $1.position }.map(\.row), changes: changes)
  }
}
