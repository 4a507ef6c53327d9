import KeyValueLayer
import Operations
import Schema
import Values

/// Checks the heads that a read's snapshots show as expired, or with an expired field. A writer that found one alive comes before the read, so the snapshot
/// must have that writer's changes.
struct ExpiryCheck {
  private let plane: any DataPlane
  /// Hashes of the heads that were expired under their locks. No later snapshot can lack one of their writers.
  private var settled: Set<Int> = []
  /// Whether the snapshot may lack such a writer. The read still goes on to its end, to settle all its heads for the next snapshot.
  var isStale = false

  init(_ plane: any DataPlane) { self.plane = plane }

  /// Waits for the writers of the heads. Later writers find them expired, too.
  mutating func confirm(_ expired: [Row], in table: KeyTable) async throws {
    // A standby can take no lock, and the key's writers are on the primary.
    if plane.catalog.isStandby { return }
    let heads = expired.filter { !settled.contains(Self.hash(of: $0, in: table)) }
    for start in stride(from: 0, to: heads.count, by: Lanes.keysMax) {
      let part = heads[start...].prefix(Lanes.keysMax)
      let keys = try part.map { try table.documentKey(for: $0) }
      let newest = try await rowsOnceUnlocked(at: keys, in: table)
      // A holder of the table finds keys alive without their locks. Its commit raises the table's version.
      if plane.catalog.tables[table.relation.id]?.version != table.relation.version { isStale = true }
      for (head, key) in zip(part, keys) {
        if let row = newest[key], Head.state(of: row) == Head.state(of: head) {
          settled.insert(Self.hash(of: head, in: table))
        } else if newest[key].map({ Head.follows($0, expired: head) }) != true {
          isStale = true
        }
      }
    }
  }

  private func rowsOnceUnlocked(at keys: [Bytes], in table: KeyTable) async throws -> [Bytes: Row] {
    let options = TransactionOptions(lockTimeoutMilliseconds: RedisLimits.lockWaitMilliseconds)
    let brief = KeyValueTransaction(plane.begin(options), deadline: nil)
    do {
      let rows = try await brief.lock(keys, in: table.relation, .init(strength: .share, policy: .wait), seeing: .newest)
      await brief.base.rollback()
      return rows
    } catch {
      await brief.base.rollback()
      throw error
    }
  }

  private static func hash(of head: Row, in table: KeyTable) -> Int {
    var hasher = Hasher()
    hasher.combine(table.database)
    hasher.combine(head.bytes(.key))
    hasher.combine(Head.state(of: head))
    hasher.combine(head.integer(.expiresAt))
    return hasher.finalize()
  }
}
