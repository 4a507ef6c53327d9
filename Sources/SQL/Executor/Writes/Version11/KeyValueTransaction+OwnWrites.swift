import KeyValueLayer
import Keys
import Operations
import Schema
import Values

extension KeyValueTransaction {
  /// Below cluster version 12 a lock does not tell its row's version. Two reads then find the writes that have changed a value.
  /// - Parameter key: the transaction holds its lock.
  func hasChangedInVersion11(_ key: [UInt8], of table: TableDescriptor, since mark: SavepointMark)
    async throws(SQLError) -> Bool
  {
    guard base.catalog.clusterVersion < ClusterVersion.rowVersions, hasWritten(to: table.id, since: mark) else {
      return false
    }
    var earlier = current(table.read(Array(table.columns.indices), of: .points([key]), where: nil))
    earlier.ownWritesThrough = mark
    let then = try await base.read(earlier, locking: nil, deadline: deadline).all().first
    guard let now = try await get([key], in: table)[key] else { return then != nil }
    return then?.isIdentical(to: now) != true
  }
}
