import Keys
import Mutants
import Operations
import Schema
import Values

/// `FOR UPDATE` keeps other transactions from referring to its rows. In a global table that takes the `ProxyLocks` of their keys.
struct LockedReferences {
  /// The locking read, which also yields the referenced columns.
  let read: TableRead
  /// The positions of these columns in the table, and their places in a row of `read`.
  private let positions: [Int]
  private let places: Range<Int>
  private let keys: [(child: TableDescriptor, key: ForeignKey)]
  private let table: TableDescriptor
  private let policy: LockWaitPolicy
  private let transaction: GatewayTransaction

  /// Nil where the locks of the rows are enough.
  init?(of given: TableRead, _ locking: RowLocking, in table: TableDescriptor, by transaction: GatewayTransaction) {
    guard locking.strength == .update, table.keyLayout.hasProxyLocks, locking.policy != .waitOnly,
      Rule.removalsTakeProxyLocks.holds
    else { return nil }
    keys = transaction.catalog.referencing(table.id).filter { $0.id != table.id }.flatMap { child in
      child.foreignKeys.filter { $0.referencedTable == table.id && $0.isEnforced && !$0.hasPeriod }.map { (child, $0) }
    }
    positions = Set(keys.flatMap(\.key.referencedColumns)).sorted()
    guard !positions.isEmpty, let wider = given.alsoYielding(positions, of: table) else { return nil }
    read = wider.read
    places = wider.places
    policy = locking.policy == .noWait ? .noWait : .wait
    self.table = table
    self.transaction = transaction
  }

  /// Takes the proxy locks for the rows of `read`.
  /// - Returns: the rows as they were asked for.
  func exclude(_ rows: [Row], deadline: Deadline?) async throws(SQLError) -> [Row] {
    let removals = rows.map { RowChange(old: table.row(of: Array($0[places]), at: positions), new: nil) }
    for (child, key) in keys {
      var unlimited = key
      unlimited.scope = nil
      let referenced = try ReferencedKeys(of: unlimited, on: child, in: transaction.catalog)
      let documents = GoneKeys(removals, of: key, from: table, in: child).deleted.compactMap {
        try? referenced.documentKey(referredToBy: child.row(of: $0.old, at: key.columns))
      }
      if documents.isEmpty { continue }
      var locks = ProxyLocks(for: documents, of: key, in: child, ranges: child.allKeys.asRanges, strength: .update)
      locks.held.locking = RowLocking(strength: .update, policy: policy)
      do throws(SQLError) {
        _ = try await transaction.lock(.proxies(locks), deadline: deadline)
      } catch  where error.state == .lockNotAvailable && policy == .noWait {
        // The tablet does not know which table a proxy lock stands for.
        throw SQLError(.lockNotAvailable, "could not obtain lock on row in relation \"\(table.name)\"")
      }
    }
    return rows.map { Array($0[..<places.lowerBound] + $0[places.upperBound...]) }
  }
}
