import Keys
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
  }
  private let claims = Mutex<[TableID: Claim]>([:])

  static let lifetime: UInt64 = 300_000_000

  func claim(_ table: TableDescriptor, for claimant: TransactionID, now: UInt64) {
    claims.withLock { claims in
      if let other = claims[table.id], other.claimant != claimant, other.until > now { return }
      claims[table.id] = Claim(claimant: claimant, version: table.version, until: now + Self.lifetime)
    }
  }

  /// The claimant that a writer has to wait for. A writer that has locked the table waits for none: the claimant waits for it.
  func claimant(
    of table: TableID, before writer: TransactionID?, in catalog: CatalogSnapshot, now: @autoclosure () -> UInt64
  ) -> TransactionID? {
    claims.withLock { claims in
      guard !claims.isEmpty, let claim = claims[table] else { return nil }
      if let writer, writer == claim.claimant || writer == catalog.holder(of: table) { return nil }
      if claim.until > now(), catalog.tables[table]?.version == claim.version { return claim.claimant }
      claims[table] = nil
      return nil
    }
  }
}
