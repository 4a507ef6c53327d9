import Keys
import Operations
import Schema
import Synchronization
import Values

/// Tables that statements want to change once their users are over. Transactions that have nothing there yet come after
/// them: otherwise the wait might never end.
final class TableClaims: Sendable {
  private struct Claim {
    var claimant: TransactionID
    /// The table's when it was claimed: with another one the change has come, or one of another transaction.
    var version: UInt32
    /// Monotonic nanoseconds. A claimant says again and again that it waits.
    var until: UInt64
    /// The copy into which the claimant moves the table. The claim ends with it.
    var copy: TableID?

    func holds(_ table: TableID, in catalog: CatalogSnapshot, now: UInt64) -> Bool {
      until > now && catalog.tables[table]?.version == version && copy.map { catalog.pending[$0] != nil } ?? true
    }
  }

  /// A transaction has claimed a table in a mode that keeps queries out in PostgreSQL. That counts while it has the claim or the table.
  struct Exclusion {
    let table: TableID
    let claimant: TransactionID
    /// Those that stand for the table locks which this node's sessions had at the first claim.
    fileprivate let awaited: [TransactionID]
    fileprivate var renewedAt: UInt64

    /// Whether the claimant waits for a session's locks.
    func awaits(_ session: SessionLocks) -> Bool { session.knownHolder.map(awaited.contains) ?? false }
  }

  private let claims = Mutex<[TableID: Claim]>([:])
  private let excluded = Mutex<[Exclusion]>([])
  private let wasUsed = Atomic(false)

  /// A change takes far less from its last claim until it has the table.
  private static let exclusionGap: UInt64 = 10_000_000_000

  /// For a claimant whose node is lost. Any other claim is released (`OwnClaims`).
  private static let lifetime: UInt64 = 2_000_000_000
  /// A writer that slips in between a claim and its change fails. A move may be the cluster's own, so it must not cause that on a
  /// slow node either. It releases its claim where it gives way.
  private static let lifetimeOfMove: UInt64 = 5_000_000_000

  /// - Parameter tables: none to release the claimant's claims.
  func claim(_ tables: [TableID], for claimant: TransactionID, in catalog: CatalogSnapshot, now: UInt64) {
    if tables.isEmpty { claims.withLock { $0 = $0.filter { $0.value.claimant != claimant } } }
    for table in tables.compactMap({ catalog.tables[$0] }) {
      let name = CopyName.move.of(table.id)
      let copy = catalog.pending.first { $0.value.owner == claimant && $0.value.newest?.name == name }?.key
      let until = now + (copy == nil ? Self.lifetime : Self.lifetimeOfMove)
      claims.withLock { claims in
        if let other = claims[table.id], other.claimant != claimant, other.holds(table.id, in: catalog, now: now) {
          return
        }
        claims[table.id] = Claim(claimant: claimant, version: table.version, until: until, copy: copy)
        wasUsed.store(true, ordering: .sequentiallyConsistent)
      }
    }
    excluded.withLock { all in
      for place in all.indices where all[place].claimant == claimant { all[place].renewedAt = now }
    }
  }

  /// A move releases its claims itself.
  func needsRelease(of claimant: TransactionID) -> Bool {
    claims.withLock { $0.values.contains { $0.claimant == claimant && $0.copy == nil } }
  }

  /// Whether there is surely no claim and no exclusion.
  var isEmpty: Bool { !wasUsed.load(ordering: .sequentiallyConsistent) }

  /// Makes the claimant's claims of some tables exclusions, unless they are already.
  func exclude(readersOf tables: [TableID], for claimant: TransactionID, awaiting: [TransactionID], now: UInt64) {
    excluded.withLock { all in
      for table in tables where !all.contains(where: { $0.table == table && $0.claimant == claimant }) {
        all.append(Exclusion(table: table, claimant: claimant, awaited: awaiting, renewedAt: now))
      }
      wasUsed.store(true, ordering: .sequentiallyConsistent)
    }
  }

  /// Those that count now. It forgets what has ended.
  func exclusions(in catalog: CatalogSnapshot, now: UInt64) -> [Exclusion] {
    claims.withLock { claims in
      claims = claims.filter { $0.value.holds($0.key, in: catalog, now: now) }
      func counts(_ one: Exclusion) -> Bool {
        claims[one.table]?.claimant == one.claimant || catalog.holder(of: one.table) == one.claimant
      }
      return excluded.withLock { all in
        all.removeAll { !counts($0) && $0.renewedAt + Self.exclusionGap < now }
        if all.isEmpty, claims.isEmpty { wasUsed.store(false, ordering: .sequentiallyConsistent) }
        return all.filter(counts)
      }
    }
  }

  func tables(of claimant: TransactionID, in catalog: CatalogSnapshot, now: UInt64) -> [TableID] {
    claims.withLock { claims in
      claims.filter { $0.value.claimant == claimant && $0.value.holds($0.key, in: catalog, now: now) }.keys.sorted()
    }
  }

  /// The claimant that a writer has to wait for. A writer that has locked the table waits for none: the claimant waits for it.
  func claimant(
    of table: TableID, before writer: TransactionID?, in catalog: CatalogSnapshot, now: @autoclosure () -> UInt64
  ) -> TransactionID? {
    claims.withLock { claims in
      guard !claims.isEmpty, let claim = claims[table] else { return nil }
      if let writer, writer == claim.claimant || writer == catalog.holder(of: table) { return nil }
      if claim.holds(table, in: catalog, now: now()) { return claim.claimant }
      claims[table] = nil
      return nil
    }
  }
}
