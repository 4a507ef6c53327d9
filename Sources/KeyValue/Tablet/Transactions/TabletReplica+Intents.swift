import Keys
import MVCC
import Mutants
import Schema
import Storage

/// What prepared transactions and their intents mean for reads, at leaders and at followers.
extension TabletReplica {
  /// When a transaction whose intents are being resolved has committed, if this leader knows it.
  private func commitTime(of id: TransactionID) -> HybridTime? {
    if case .resolve(let time?) = leader?.resolving[id]?.kind { return time }
    return nil
  }

  /// A prepared transaction that may have committed at or before `time` and writes something of the selection, so that
  /// its decision has to be known, and all of it resolved.
  /// - Parameters:
  ///   - known: what a large one has committed up to here is no hindrance, as the caller looks at its intents, too.
  ///   - later: nor is what it has committed after this time, which must not be for somebody who wants the newest.
  func blocker(
    of selection: KeySelection, at time: HybridTime, exceptThrough known: HybridTime = .zero,
    exceptAfter later: HybridTime = .max, except own: TransactionID?
  ) -> TransactionID? {
    guard Rule.readsAwaitDecisions.holds else { return nil }
    return ledger.blocker(
      of: selection, at: time, except: own,
      passes: { id in commitTime(of: id).map { $0 <= known || $0 > later } ?? false },
      hasIntents: { isIn(selection, $0) })
  }

  /// Intents that a read at `time` has to see as versions: what is committed and not resolved. Asked right before the read
  /// runs, as it changes while nobody waits for the log.
  /// - Returns: nil where this replica cannot tell any more.
  func committedIntents(
    in selection: KeySelection, at time: HybridTime, except own: TransactionID?
  ) -> [SpilledWrites]? {
    if ledger.staged.isEmpty, unwritten == nil { return [] }
    // The ledger is ahead of the store, or another leader resolves.
    guard unwritten == nil,
      blocker(of: selection, at: time, exceptThrough: time, exceptAfter: time, except: own) == nil
    else {
      probe("a read comes too late for what its leader knew")
      return nil
    }
    let committed = ledger.staged.sorted { $0.key < $1.key }.compactMap { id, staged -> SpilledWrites? in
      guard id != own, let spill = staged.spill, let committed = commitTime(of: id), committed <= time else {
        return nil
      }
      return spill.range.meets(selection) ? spill : nil
    }
    if !committed.isEmpty { probe("a read goes through intents that are committed") }
    return committed
  }

  /// Whether a transaction that is not prepared yet has intents in a selection, or may have.
  func hasSpilled(_ id: TransactionID, in selection: KeySelection) -> Bool {
    guard let spill = ledger.staged[id]?.spill else { return false }
    return spill.range.meets(selection) && isIn(selection, spill)
  }

  /// Whether a large transaction has committed one of these rows, which is not a version yet.
  func hasCommittedIntents(among keys: [[UInt8]]) -> Bool {
    ledger.staged.contains { id, staged in
      guard let spill = staged.spill, commitTime(of: id) != nil else { return false }
      return spill.range.meets(.points(keys)) && isIn(.points(keys), spill)
    }
  }

  /// A few rows are looked for; of more, what lies between the first and the last intent may be one.
  private func isIn(_ selection: KeySelection, _ writes: SpilledWrites) -> Bool {
    guard case .points(let keys) = selection, keys.count <= 64, let store else { return true }
    do {
      var holders = try IntentHolders(store)
      for key in keys where try holders.holders(of: key).contains(where: { $0.mark == writes.mark }) { return true }
      return false
    } catch {
      return true
    }
  }
}

extension LoggedEffect {
  /// The transaction whose intents it changes.
  var transactionOfIntents: TransactionID? {
    switch self {
    case .spill(let id, _), .resolveSpilled(let id, _, _): id
    case .write, .stage, .decide, .resolve, .forget, .split, .surrender, .resume, .takeOver, .handOver, .ingest: nil
    }
  }

  /// Whether it looks for intents of one of these.
  func resolvesIntents(ofOneOf transactions: Set<TransactionID>) -> Bool {
    if case .resolveSpilled(let id, _, _) = self { transactions.contains(id) } else { false }
  }
}
