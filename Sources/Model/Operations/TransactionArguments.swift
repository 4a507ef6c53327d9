import Keys
import Schema
import Values

/// Which versions of the rows a read sees, besides the transaction's own writes.
package enum ReadVersions: Sendable {
  /// Those of the statement's or the transaction's snapshot.
  case snapshot
  /// Those that are committed now, for a definition. It begins a statement, and a serializable transaction need not validate it.
  case current
  /// Those that are committed now, for a constraint. It waits for a change of the table, as a write does.
  /// Where several reads without locks have to agree, they name the time of `SnapshotUse.newestRows`.
  case newest(at: HybridTime? = nil)
}

/// What a caller needs a snapshot for. A statement or a transaction that has one keeps it.
package enum SnapshotUse: Sendable {
  /// The statement will read more than once: all its reads are as of one time from now on.
  case statement
  /// Above `READ COMMITTED`, all reads are as of one time from now on. At that level it takes none.
  case transaction
  /// The same, but it asks no other region if the keys of the first reads lie in this one. A later read elsewhere may then fail with 40001.
  case transactionNear(@Sendable () -> [KeyRange])
  /// It takes one only if the keys lie in this region, and asks no other.
  case region(@Sendable () -> SnapshotReach)
  /// Other transactions will read at its time, too.
  case export
  /// A time at which these keys have all that is committed now. The transaction does not keep it.
  case newestRows([KeyRange])
}

package struct TakenSnapshot: Sendable {
  /// Zero where the use has left the transaction without a snapshot.
  package var time: HybridTime
  /// Whether this call has taken it without asking other regions.
  package var isRegional: Bool

  package init(at time: HybridTime = .zero, isRegional: Bool = false) {
    self.time = time
    self.isRegional = isRegional
  }
}

/// A lock on something other than a row.
package enum RowlessLock: Sendable {
  /// Waits for a change of the table as a lock of its rows does, and keeps later changes waiting. It fails with 40001 where the table has
  /// another version by then.
  case table(TableDescriptor)
  case proxies(ProxyLocks)
}

/// What a transaction relies on, and other transactions or a fault can make untrue.
package enum TransactionAssumption: Sendable {
  /// It still has its locks. The check fails with 40001 where one tablet has lost them, while another one has gone on answering.
  case locks
  /// No other transaction has written to the table since the snapshot.
  ///
  /// Without the tablets, that is known only where the transaction kept writers out before it took its snapshot. To ask them, it has to
  /// keep writers out now. If they have newer rows, no later plan reads the table's indexes, since one that is built now has those rows.
  case snapshot(of: TableID, asksTablets: Bool)
}

/// Why a transaction's catalog differs from its node's.
package enum CatalogDifference: Sendable {
  /// It has changed the catalog, or tried to.
  case changes
  /// That, or relations were made or dropped after its snapshot.
  case changesOrSnapshot
}
