import Catalog
import Keys
import Runtime
import Schema
import Tablet
import Values

/// Values of sequences: the catalog's leader hands them out in ranges, and a node caches them: this one, or the sequence's holder.
extension Gateway {
  package func nextValues(of sequence: TableID, count: Int, for user: SequenceUser) async throws(SQLError) -> [Int64] {
    if let lent = try borrowing(of: user.transaction) {
      return try await lent.nextValues(of: sequence, count: count, through: self)
    }
    var values: [Int64] = []
    while values.count < count {
      try await awaitCounter(of: sequence, for: user)
      let counter = try counter(of: sequence, in: user.transaction)
      if let holder = holder(of: counter, in: catalog) {
        let missing = count - values.count
        if let more = cachedValues(of: sequence, count: missing, in: user.transaction) { return values + more }
        guard let more = try await askLeader(of: holder.tablet, for: missing, of: counter, deadline: user.deadline)
        else {
          try await requireCurrentCatalog(deadline: user.deadline)
          await router.loop.sleep(nanoseconds: Self.catchUpNanoseconds)
          continue
        }
        values += more
        continue
      }
      values += take(counter, count: count - values.count, during: nil)
      if values.count == count { return values }
      if await awaitFetch(of: counter, deadline: user.deadline) { continue }
      do throws(SQLError) {
        let wanted = max(Int64(count - values.count), sequences.rangeSize(of: counter))
        try await fetch(wanted, of: counter, during: nil, deadline: user.deadline)
      } catch  where error.state == .objectNotInPrerequisiteState {
        // The leader knows of a change of the sequence before this node does.
        await router.loop.sleep(nanoseconds: Self.catchUpNanoseconds)
      }
    }
    return values
  }

  package func cachedValues(of sequence: TableID, count: Int, in transaction: TransactionID?) -> [Int64]? {
    if let transaction, transaction.gateway != router.node {
      return transactions[transaction]?.borrowing?.cachedValues(of: sequence, count: count, through: self)
    }
    let catalog = catalog
    guard catalog.holder(of: sequence, besides: transaction) == nil,
      let counter = try? counter(of: sequence, in: transaction)
    else { return nil }
    var tenure: SequenceCache.Tenure?
    if let (tablet, keys) = holder(of: counter, in: catalog) {
      guard let since = router.tablets.host(of: tablet).tenureOnCallingThread(in: tablet, over: keys) else {
        return nil
      }
      tenure = SequenceCache.Tenure(tablet: tablet, since: since, catalogVersion: catalog.version)
    }
    let values = take(counter, count: count, during: tenure, orNone: true)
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
  func take(_ counter: SequenceCache.Counter, count: Int, during tenure: SequenceCache.Tenure?, orNone: Bool = false)
    -> [Int64]
  {
    let taken = sequences.take(counter, count: count, during: tenure, orNone: orNone)
    if let ahead = taken.ahead {
      router.runtime.faults.probe("values of a sequence are fetched ahead")
      router.loop.spawn {
        // A statement that lacks values meets the same error by itself.
        let result: Void? = try? await self.fetch(ahead, of: counter, during: tenure, deadline: nil)
        self.sequences.endFetching(counter, hasFailed: result == nil)
      }
    }
    return taken.values
  }

  func fetch(
    _ count: Int64, of counter: SequenceCache.Counter, during tenure: SequenceCache.Tenure?, deadline: Deadline?
  ) async throws(SQLError) {
    let request = SequenceRequest(sequence: counter.sequence, counter: counter.storage, count: count)
    // Each attempt takes values of its own: those of a lost answer are a gap, as gaps are normal.
    let range = try await askCatalog(deadline: deadline) { node, timeout in
      await self.services.takeSequence(node, request, timeout)
    }
    sequences.add(range, to: counter, during: tenure, in: catalog, at: router.now)
  }

  /// Waits for a range that is being fetched. A later range could overtake it, and a session's values would not ascend.
  /// - Returns: whether such a fetch has ended; false also after a cancel and at the deadline.
  @discardableResult
  func awaitFetch(of counter: SequenceCache.Counter, deadline: Deadline?) async -> Bool {
    var pause: UInt64 = 250_000
    while sequences.isFetching(counter), router.now < deadline?.nanoseconds ?? .max,
      await router.loop.sleep(nanoseconds: pause)
    {
      if !sequences.isFetching(counter) { return true }
      pause = min(2 * pause, Self.catchUpNanoseconds)
    }
    return false
  }

  private static var catchUpNanoseconds: UInt64 { 5_000_000 }

  package func position(
    of sequence: TableID, in transaction: TransactionID?
  ) async throws(SQLError) -> SequencePosition {
    let counter = try counter(of: sequence, in: transaction)
    await awaitFetch(of: counter, deadline: nil)
    let stored = try await storedPosition(of: counter, deadline: nil)
    if stored.count == 0 { return .before(stored.first) }
    let request = LeftValuesRequest(counter: counter, last: stored.first, takes: false)
    var left = sequences.left(request)
    if left == nil, holder(of: counter, in: catalog) != nil { left = await askOtherNodes(request) }
    let used = stored.first &- stored.increment &* (left ?? 0)
    // A home may have given back the first value of all.
    let isInside = catalog.anyTable(sequence)?.sequence.map { ($0.minimum...$0.maximum).contains(used) } ?? true
    return isInside || left ?? 0 == 0 ? .after(used) : .before(used &+ stored.increment)
  }

  /// The end of the newest range, as a range of one value; an empty range at the next value where there is none.
  func storedPosition(of counter: SequenceCache.Counter, deadline: Deadline?) async throws(SQLError) -> SequenceRange {
    let request = SequenceRequest(sequence: counter.sequence, counter: counter.storage, count: 0)
    return try await askCatalog(deadline: deadline) { node, timeout in
      await self.services.takeSequence(node, request, timeout)
    }
  }

  package func returnValues(of sequence: TableID, in transaction: TransactionID?) async throws(SQLError) {
    let counter = try counter(of: sequence, in: transaction)
    await awaitFetch(of: counter, deadline: nil)
    // Finds the leader, since only the first attempt carries the values: another node may have taken them before a second.
    let stored = try await storedPosition(of: counter, deadline: nil)
    if holder(of: counter, in: catalog) != nil { await gatherNewestRange(of: counter, upTo: stored) }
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
