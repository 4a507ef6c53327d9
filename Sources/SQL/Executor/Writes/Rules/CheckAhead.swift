import KeyValueLayer
import Keys
import Schema
import Values

/// The rule that checks the foreign keys of some rows with their write, and has only the rows queued whose keys are missing. The lock keeps
/// a key that is there from going, unless this transaction takes it away: then that change queues an event of its own.
struct CheckAhead {
  private struct Check {
    /// Of its reaction.
    let place: Int
    let checks: ForeignKeyChecks
    /// The rows that need it, and their places among all.
    let rows: [Row]
    let indices: [Int]
  }

  private var checks: [Check] = []

  /// - Parameter mayCheck: says whether the check of the reaction at a place may come early.
  init(
    _ changes: [RowChange], of operation: RowOperation, _ store: RowStore,
    mayCheck: (_ place: Int, _ referenced: TableID, ForeignKeyChecks) -> Bool
  ) {
    for (place, reaction) in operation.reactions.enumerated() {
      guard let subject = reaction.referring, !subject.key.hasPeriod else { continue }
      let own = ForeignKeyChecks(subject, store.keyValues)
      guard mayCheck(place, subject.key.referencedTable, own) else { continue }
      let indices = changes.indices.filter { reaction.concerns(changes[$0]) }
      if indices.isEmpty { continue }
      checks.append(Check(place: place, checks: own, rows: indices.compactMap { changes[$0].new }, indices: indices))
    }
  }

  /// Locks the referenced keys.
  /// - Returns: by the places of the reactions that it has checked, the rows that still need them.
  func unsettled() async throws(SQLError) -> SmallDictionary<Int, Set<Int>> {
    var unsettled: SmallDictionary<Int, Set<Int>> = [:]
    for check in checks {
      let missing = try await check.checks.missing(check.rows)
      unsettled[check.place] = missing.isEmpty ? [] : Set(missing.map { check.indices[$0.index] })
    }
    return unsettled
  }
}
