import KeyValueLayer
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
  /// Those of the first checks.
  private var references: [References] = []
  /// The keys that the write has found for the first of `pins`.
  var pinned: [Set<[UInt8]>] = []

  /// - Parameter mayCheck: says whether the check of the reaction at a place may come early.
  init(
    _ changes: [RowChange], of operation: RowOperation, _ store: RowStore,
    mayCheck: (Int, ForeignKey, ForeignKeyChecks) -> Bool
  ) {
    for (place, reaction) in operation.reactions.enumerated() {
      guard case .referring(let key) = reaction.kind else { continue }
      let own = ForeignKeyChecks(key, of: store.table, store.keyValues)
      guard mayCheck(place, key, own) else { continue }
      let indices = changes.indices.filter { reaction.concerns(changes[$0]) }
      if indices.isEmpty { continue }
      checks.append(Check(place: place, checks: own, rows: indices.compactMap { changes[$0].new }, indices: indices))
    }
  }

  /// The locks of the first checks, for the write to take along.
  mutating func pins() -> [KeyValueTransaction.Pin] {
    var pins: [KeyValueTransaction.Pin] = []
    for check in checks {
      guard let (own, target) = check.checks.plainReferences(of: check.rows), case let keys = own.keys, !keys.isEmpty
      else { break }
      references.append(own)
      pins.append((keys, target))
    }
    return pins
  }

  /// Takes the locks that the write has not taken.
  /// - Returns: by the places of the reactions that it has checked, the rows that still need them.
  func unsettled() async throws(SQLError) -> [Int: Set<Int>] {
    var unsettled: [Int: Set<Int>] = [:]
    for (number, check) in checks.enumerated() {
      let missing =
        number < pinned.count
        ? references[number].missing(from: pinned[number]) : try await check.checks.missing(check.rows)
      unsettled[check.place] = Set(missing.map { check.indices[$0.index] })
    }
    return unsettled
  }
}
