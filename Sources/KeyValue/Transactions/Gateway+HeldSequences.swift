import Catalog
import Coding
import Keys
import Runtime
import Schema
import Tablet
import Transport
import Values

/// Sequences whose values ascend across nodes: only the leader of one tablet hands them out ("Sequences" in the module's pages).
extension Gateway {
  /// How long a silent node can delay a search for the newest range, in nanoseconds. Its values then become a gap.
  private static let searchNanoseconds: UInt64 = 500_000_000

  /// Nil where this node takes ranges of its own, as it does of a counter that only its transaction sees.
  func holder(of counter: SequenceCache.Counter, in catalog: CatalogSnapshot) -> (tablet: TabletID, keys: KeySelection)?
  {
    guard let holder = catalog.sequenceHolder(counter.sequence), let tablet = holder.tablet,
      holder.counter == counter.storage
    else { return nil }
    return (tablet, holder.keys)
  }

  /// At least one value, and at most so many.
  /// - Returns: nil where this node and the leader have different catalogs.
  func askLeader(of tablet: TabletID, for count: Int, of counter: SequenceCache.Counter, deadline: Deadline?)
    async throws(SQLError) -> [Int64]?
  {
    let request = HeldValuesRequest(counter: counter, tablet: tablet, count: UInt16(clamping: count))
    let members = catalog.tablets[tablet]?.members ?? services.catalogMembers
    let answer = try await router.ask(tablet, members: members, deadline: deadline, needsRoom: true) { node, timeout in
      if node == self.router.node { return .answer(await self.answer(request, within: timeout)) }
      return await self.router.remote(node, leading: tablet, .heldValues, request.encoded(), timeout: timeout) {
        try TabletAnswer(decoding: $0) { reader throws(CodingError) in try reader.readValues() }
      }
    }
    if case .failed(let error) = answer { throw error }
    guard case .done(let values) = answer else { return nil }
    return values
  }

  func serveSequences() {
    router.transport.handle(NodeService.heldValues.rawValue, on: router.loop) { _, bytes, _ in
      let request = try HeldValuesRequest(decodingStartOf: bytes)
      return await self.answer(request, within: self.router.settings.attemptNanoseconds / 2).encoded {
        $0.write(values: $1)
      }
    }
    router.transport.handle(NodeService.leftValues.rawValue, on: router.loop) { _, bytes, _ in
      self.sequences.left(try LeftValuesRequest(decodingStartOf: bytes))?.encoded() ?? []
    }
  }

  // MARK: At the leader

  private func answer(_ request: HeldValuesRequest, within nanoseconds: UInt64) async -> TabletAnswer<[Int64]> {
    let counter = request.counter
    let deadline = Deadline(nanoseconds: router.now + nanoseconds)
    let host = router.tablets.host(of: request.tablet)
    while request.count > 0, router.now < deadline.nanoseconds, !Task.isCancelled {
      let catalog = catalog
      guard let holder = holder(of: counter, in: catalog), holder.tablet == request.tablet,
        catalog.counting(counter.sequence)?.storage == counter.storage
      else { return .moved }
      var since = host.tenureOnCallingThread(in: holder.tablet, over: holder.keys)
      if since == nil {
        let answer = await host.tenure(in: holder.tablet, over: holder.keys)
        guard case .done(let awaited) = answer else { return answer.map { _ in [] } }
        since = awaited
      }
      guard let since else { break }
      let tenure = SequenceCache.Tenure(tablet: holder.tablet, since: since, catalogVersion: catalog.version)
      let values = take(counter, count: Int(request.count), during: tenure)
      if !values.isEmpty { return .done(values) }
      do throws(SQLError) { try await restock(counter, Int64(request.count), during: tenure, deadline: deadline) } catch
      {
        if error.state == .objectNotInPrerequisiteState { return .moved }
        return error.state == .queryCanceled ? .notReady : .failed(error)
      }
    }
    return .notReady
  }

  /// Does the next step towards a stock that has values for this tenure. One task at a time does so, since ranges must arrive in order.
  private func restock(
    _ counter: SequenceCache.Counter, _ count: Int64, during tenure: SequenceCache.Tenure, deadline: Deadline
  ) async throws(SQLError) {
    guard let stock = sequences.beginFetching(counter) else {
      await awaitFetch(of: counter, deadline: deadline)
      return
    }
    defer { sequences.endFetching(counter, hasFailed: false) }
    if stock.tenure == tenure {
      guard stock.isEmpty else { return }
      let isShort = catalog.counting(counter.sequence)?.sequence?.isShort == true
      let size = isShort ? count : max(count, sequences.rangeSize(of: counter), SequenceDescriptor.cacheStandard)
      return try await fetch(size, of: counter, during: tenure, deadline: deadline)
    }
    // A change of the catalog may have given the sequence to another tablet for a while. This node's replica would show its range.
    if let former = stock.tenure, former.tablet == tenure.tablet, former.since == tenure.since,
      stock.last.map(SequencePosition.after) == services.sequencePosition(counter.sequence)
    {
      return sequences.confirm(counter, for: tenure)
    }
    router.runtime.faults.probe("a leader takes over a sequence")
    let stored = try await storedPosition(of: counter, deadline: deadline)
    await gatherNewestRange(of: counter, upTo: stored)
    sequences.confirm(counter, for: tenure)
  }

  // MARK: The newest range

  /// Leaves this node with the unused values of the newest range, wherever they were, and with no others.
  func gatherNewestRange(of counter: SequenceCache.Counter, upTo stored: SequenceRange) async {
    if sequences.keepOnlyRange(of: counter, endingAt: stored.count > 0 ? stored.first : nil) || stored.count == 0 {
      return
    }
    let request = LeftValuesRequest(counter: counter, last: stored.first, takes: true)
    guard let count = await askOtherNodes(request) else { return }
    var range = stored
    range.first &-= stored.increment &* (count - 1)
    range.count = count
    sequences.add(range, to: counter, during: nil, in: catalog, at: router.now)
  }

  /// - Returns: the answer of the first node that has the range.
  func askOtherNodes(_ request: LeftValuesRequest) async -> Int64? {
    await withTaskGroup(of: Int64?.self) { [router] group in
      for node in services.liveNodes().sorted() where node != router.node {
        group.addTask {
          let bytes = try? await router.transport.call(
            NodeService.leftValues.rawValue, request.encoded(), to: node, timeoutNanoseconds: Self.searchNanoseconds)
          return bytes.flatMap { try? Int64(decodingStartOf: $0) }
        }
      }
      defer { group.cancelAll() }
      for await case let count? in group where count >= 0 { return count }
      return nil
    }
  }
}
