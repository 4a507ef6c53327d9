import Keys
import Operations
import Schema
import Values

/// The operations of `KeyValueTransaction` for a program at a leader. They see the newest rows, and throw where they would wait.
package struct LocalKeyValues {
  package let base: any LocalTransaction

  package init(_ base: any LocalTransaction) { self.base = base }

  /// Locks the keys that have a row.
  /// - Returns: these rows.
  package func lock(_ given: [[UInt8]], in relation: TableDescriptor, _ locking: RowLocking) throws(SQLError)
    -> [[UInt8]: Row]
  {
    if given.isEmpty { return [:] }
    let keys = given.sortedOnce
    var found: [[UInt8]: Row] = [:]
    for (key, row) in zip(keys, try base.lock(keys, in: relation, locking, columns: nil)) { found[key] = row }
    return found
  }

  /// Keeps other transactions from deleting the rows that are at these keys.
  /// - Returns: the keys that have a row.
  package func pin(_ given: [[UInt8]], in relation: TableDescriptor) throws(SQLError) -> Set<[UInt8]> {
    if given.isEmpty { return [] }
    let keys = given.sortedOnce
    let rows = try base.lock(keys, in: relation, RowLocking(strength: .keyShare, policy: .wait), columns: [])
    var found: Set<[UInt8]> = []
    for (key, row) in zip(keys, rows) where row != nil { found.insert(key) }
    return found
  }

  package func write(_ batch: WriteBatch) throws(SQLError) {
    for mutation in batch.mutations { try base.write(mutation) }
  }
}
