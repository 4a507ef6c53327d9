import Catalog
import Keys
import Schema
import Values

/// Values of sequences: the catalog's leader hands them out in ranges, and this node caches them.
extension Gateway {
  package func nextValues(of sequence: TableID, count: Int, for user: SequenceUser) async throws(SQLError) -> [Int64] {
    var values: [Int64] = []
    while true {
      try await awaitCounter(of: sequence, for: user)
      let counter = try counter(of: sequence, in: user.transaction)
      values += sequences.take(counter, count: count - values.count)
      if values.count == count { return values }
      let request = SequenceRequest(sequence: sequence, counter: counter.storage, count: Int64(count - values.count))
      do throws(SQLError) {
        // Each attempt takes values of its own: those of a lost answer are a gap, as gaps are normal.
        let range = try await askCatalog(deadline: user.deadline) { node, timeout in
          await self.services.takeSequence(node, request, timeout)
        }
        sequences.add(range, to: counter, in: catalog)
      } catch  where error.state == .objectNotInPrerequisiteState {
        // The leader knows of a change of the sequence before this node does.
        await router.loop.sleep(nanoseconds: Self.catchUpNanoseconds)
      }
    }
  }

  package func cachedValues(of sequence: TableID, count: Int, in transaction: TransactionID?) -> [Int64]? {
    guard catalog.holder(of: sequence, besides: transaction) == nil,
      let counter = try? counter(of: sequence, in: transaction)
    else { return nil }
    let values = sequences.take(counter, count: count, orNone: true)
    return values.isEmpty ? nil : values
  }

  private static var catchUpNanoseconds: UInt64 { 5_000_000 }

  package func position(
    of sequence: TableID, in transaction: TransactionID?
  ) async throws(SQLError) -> SequencePosition {
    let counter = try counter(of: sequence, in: transaction)
    let last = try await askCatalog(deadline: nil) { node, timeout in
      await self.services.takeSequence(
        node, SequenceRequest(sequence: sequence, counter: counter.storage, count: 0), timeout)
    }
    if last.count == 0 { return .before(last.first) }
    return .after(sequences.lastUsed(of: counter, upTo: last.first) ?? last.first)
  }

  package func returnValues(of sequence: TableID, in transaction: TransactionID?) async throws(SQLError) {
    // Finds the leader, since only the first attempt carries the values: another node may have taken them before a second.
    _ = try await position(of: sequence, in: transaction)
    let counter = try counter(of: sequence, in: transaction)
    _ = try await askCatalog(deadline: nil) { node, timeout in
      let request = SequenceRequest(
        sequence: sequence, counter: counter.storage, count: 0, unused: self.sequences.giveUp(counter))
      return await self.services.takeSequence(node, request, timeout)
    }
  }

  private func counter(of sequence: TableID, in transaction: TransactionID?) throws(SQLError) -> SequenceCache.Counter {
    guard let storage = catalog.counter(of: sequence, in: transaction) else {
      throw SQLError(.undefinedTable, "the sequence was dropped")
    }
    return SequenceCache.Counter(sequence: sequence, storage: storage)
  }

  /// Waits for another transaction that has replaced the sequence's counter: its outcome decides which counter goes on.
  private func awaitCounter(of sequence: TableID, for user: SequenceUser) async throws(SQLError) {
    func blockers() -> [TransactionID] {
      let catalog = catalog
      guard let holder = catalog.holder(of: sequence, besides: user.transaction),
        catalog.counting(sequence)?.storage != catalog.anyTable(sequence)?.storage
      else { return [] }
      return [holder]
    }
    if blockers().isEmpty { return }
    try await wait(
      for: transactions.all.first { $0.id == user.transaction }, on: sequence,
      lockTimeoutMilliseconds: user.lockTimeoutMilliseconds, deadline: user.deadline, blockers)
  }
}
