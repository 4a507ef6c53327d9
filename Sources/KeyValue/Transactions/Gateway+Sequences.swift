import Catalog
import Keys
import Runtime
import Schema
import Tablet
import Values

/// Values of sequences: the catalog's leader hands them out in ranges, and this node caches them.
extension Gateway {
  package func nextValues(of sequence: TableID, count: Int, for user: SequenceUser) async throws(SQLError) -> [Int64] {
    if let lent = try borrowing(of: user.transaction) {
      return try await lent.nextValues(of: sequence, count: count, through: router)
    }
    var values: [Int64] = []
    while true {
      try await awaitCounter(of: sequence, for: user)
      let counter = try counter(of: sequence, in: user.transaction)
      values += take(counter, count: count - values.count)
      if values.count == count { return values }
      if await awaitFetchAhead(of: counter, deadline: user.deadline) { continue }
      do throws(SQLError) {
        let wanted = max(Int64(count - values.count), sequences.rangeSize(of: counter))
        try await fetch(wanted, of: counter, deadline: user.deadline)
      } catch  where error.state == .objectNotInPrerequisiteState {
        // The leader knows of a change of the sequence before this node does.
        await router.loop.sleep(nanoseconds: Self.catchUpNanoseconds)
      }
    }
  }

  package func cachedValues(of sequence: TableID, count: Int, in transaction: TransactionID?) -> [Int64]? {
    if let transaction, transaction.gateway != router.node {
      return transactions[transaction]?.borrowing?.cachedValues(of: sequence, count: count)
    }
    guard catalog.holder(of: sequence, besides: transaction) == nil,
      let counter = try? counter(of: sequence, in: transaction)
    else { return nil }
    let values = take(counter, count: count, orNone: true)
    return values.isEmpty ? nil : values
  }

  /// Takes back values that a home has not used, unless a later one was handed out meanwhile.
  /// - Parameter version: of the catalog. A later one may have restarted the sequence.
  func giveBack(_ values: ArraySlice<Int64>, of sequence: TableID, takenSince version: UInt64) {
    guard !values.isEmpty, let counter = try? counter(of: sequence, in: nil), catalog.version == version else { return }
    sequences.giveBack(values, to: counter)
  }

  private func borrowing(of transaction: TransactionID?) throws(SQLError) -> Borrowing? {
    guard let transaction, transaction.gateway != router.node else { return nil }
    guard let borrowing = transactions[transaction]?.borrowing else { throw .transactionLost }
    return borrowing
  }

  /// Takes cached values, and fetches the next range in the background where they run short.
  private func take(_ counter: SequenceCache.Counter, count: Int, orNone: Bool = false) -> [Int64] {
    let taken = sequences.take(counter, count: count, orNone: orNone)
    if let ahead = taken.ahead {
      router.runtime.faults.probe("values of a sequence are fetched ahead")
      router.loop.spawn {
        // A statement that lacks values meets the same error by itself.
        let result: Void? = try? await self.fetch(ahead, of: counter, deadline: nil)
        self.sequences.endFetchingAhead(counter, hasFailed: result == nil)
      }
    }
    return taken.values
  }

  private func fetch(_ count: Int64, of counter: SequenceCache.Counter, deadline: Deadline?) async throws(SQLError) {
    let request = SequenceRequest(sequence: counter.sequence, counter: counter.storage, count: count)
    // Each attempt takes values of its own: those of a lost answer are a gap, as gaps are normal.
    let range = try await askCatalog(deadline: deadline) { node, timeout in
      await self.services.takeSequence(node, request, timeout)
    }
    sequences.add(range, to: counter, in: catalog, at: router.now)
  }

  /// Waits for a range that is being fetched ahead. A later range could overtake it, and a session's values would not ascend.
  /// - Returns: whether such a fetch has ended; false also after a cancel and at the deadline.
  @discardableResult
  private func awaitFetchAhead(of counter: SequenceCache.Counter, deadline: Deadline?) async -> Bool {
    var pause: UInt64 = 250_000
    while sequences.isFetchingAhead(counter), router.now < deadline?.nanoseconds ?? .max,
      await router.loop.sleep(nanoseconds: pause)
    {
      if !sequences.isFetchingAhead(counter) { return true }
      pause = min(2 * pause, Self.catchUpNanoseconds)
    }
    return false
  }

  private static var catchUpNanoseconds: UInt64 { 5_000_000 }

  package func position(
    of sequence: TableID, in transaction: TransactionID?
  ) async throws(SQLError) -> SequencePosition {
    let counter = try counter(of: sequence, in: transaction)
    await awaitFetchAhead(of: counter, deadline: nil)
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
