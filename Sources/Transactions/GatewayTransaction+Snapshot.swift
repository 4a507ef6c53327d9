import Keys
import Mutants
import Schema
import Values

/// The time that a transaction, or a statement of it, reads at.
extension GatewayTransaction {
  /// When the last read was as of, for checkers.
  package var snapshotTime: HybridTime? { state.withLock { $0.lastRead } }

  package func takeSnapshot() async throws(SQLError) { _ = try await readTime(forSeveralTablets: true) }

  /// The time of a read or a search: that of the statement's snapshot, or in `REPEATABLE READ` and above the transaction's.
  /// - Returns: nil where a `READ COMMITTED` statement looks at one tablet only, whose leader then chooses the time.
  func readTime(forSeveralTablets isSeveral: Bool) async throws(SQLError) -> HybridTime? {
    if let known = state.withLock({ $0.snapshot }) { return known }
    if options.isolation == .readCommitted, options.readTime == nil, !isSeveral { return nil }
    let fenced = state.withLock { $0.fenced }
    let time = if let fixed = options.readTime { fixed } else { try await gateway.snapshotTime() }
    return state.withLock { state in
      if let known = state.snapshot { return known }
      (state.snapshot, state.fencedAtSnapshot) = (time, fenced)
      return time
    }
  }

  package func fixSnapshot() async throws(SQLError) {
    if options.isolation > .readCommitted, Rule.firstQueryFixesSnapshot.holds { try await takeSnapshot() }
  }

  func hasRead(at time: HybridTime) { state.withLock { $0.lastRead = time } }
}
