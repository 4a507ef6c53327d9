import Catalog
import CatalogChanges
import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Traces
import Values

/// What ends a transaction or its running statements, and what takes statements back.
extension GatewayTransaction {
  package func commit(deadline: Deadline?) async throws(SQLError) {
    let parent = TraceSpan.current
    parent?.releaseReserve()
    guard let span = parent?.child("commit") else { return try await Commit.run(self, deadline: deadline) }
    span.set("apus.transaction.id", id.description)
    defer { span.end() }
    do throws(SQLError) {
      try await span.whileCurrent { () throws(SQLError) in try await Commit.run(self, deadline: deadline) }
    } catch {
      span.fail(error.state.code)
      throw error
    }
  }

  package func rollback() async {
    let participants = state.withLock { state -> [Participant] in
      defer { state.end() }
      return state.isActive ? state.participants.all : []
    }
    gateway.transactions.remove(id)
    await release(participants)
    if !participants.isEmpty { await dropSchemaChanges() }
  }

  package func rollback(to mark: SavepointMark) async throws(SQLError) {
    try requireActive()
    let (last, tablets) = try state.withLock { state throws(SQLError) in
      guard state.statements.mayRollBack(to: mark.sequence) else {
        throw SQLError(
          .serializationFailure, "could not go back behind rows that were loaded into a new table",
          hint: "Run the transaction again.")
      }
      let tablets = state.statements.last > mark.sequence ? state.participants.all : []
      if !tablets.isEmpty {
        state.statements.rollBack(to: mark.sequence)
        state.participants.rollBack(to: mark.sequence)
      }
      return (state.statements.last, tablets)
    }
    if tablets.isEmpty { return }
    guard await takeBack(mark.sequence, through: last, tablets) else {
      if Task.isCancelled { throw SQLError(.queryCanceled, "canceling statement due to user request") }
      // A client would retry 40001 for as long as the region is away.
      let lost = router.lostRegions(askedSince: started)
      let waited = router.now - started
      let known = tablets.compactMap { gateway.catalog.tablets[$0.tablet.id] }
      throw known.compactMap { lost.error(for: $0, waited: waited) }.first ?? SQLError.transactionLost
    }
    state.withLock { state in
      state.relations.forgetWrites(after: mark.sequence, keepsStorages: options.isolation != .readCommitted)
      if mark.releasesTables { state.relations.forgetRows(after: mark.sequence) }
    }
    try await rollBackSchema(to: mark)
  }

  /// Makes the running statements fail with this error: their requests stop to wait, and what they wrote is taken back.
  func interrupt(_ error: SQLError) {
    let (stop, tablets) = state.withLock { ($0.statements.interrupt(with: error), $0.participants.all) }
    switch stop {
    case nil: break
    case .recall(let recall): recall?()
    case .takeBack(let kept, let last):
      // In a task of its own: the one that runs the statement is cancelled, or waits for the very answers.
      router.loop.spawn { await self.takeBack(kept, through: last, tablets) }
    }
  }

  var interruption: SQLError? { state.withLock { $0.statements.interruption } }

  /// Lets go of everything in these tablets. Whoever hears the end of the transaction finds its rows free, also with
  /// `NOWAIT`. A tablet that does not answer holds up nobody for long: what does not arrive there expires.
  func release(_ participants: [Participant]) async {
    if participants.isEmpty { return }
    let isHolding = participants.contains(where: \.mayHoldRows)
    let release = RoundTripMeter.$current.withValue(isHolding ? RoundTripMeter.current : nil) {
      attempt { _ = await self.sendEverywhere(.abort, to: participants) }
    }
    if isHolding { await release.value }
  }

  /// Drops all changes of the catalog. Whoever hears the end of the transaction finds tables free, and sequences where they
  /// were. Where this node cannot ask the catalog's leader soon, that one does it by itself.
  func dropSchemaChanges() async {
    guard changesSchema else { return }
    await attempt { _ = try? await self.gateway.ask(.abort(self.id), deadline: self.soon) }.value
  }

  /// Begins something, and ends when that is done, or after a while.
  private func attempt(_ work: @escaping @Sendable () async -> Void) -> Task<Void, Never> {
    let timeout = router.loop.spawn { _ = await self.router.loop.sleep(nanoseconds: Self.endTimeout) }
    router.loop.spawn {
      await work()
      timeout.cancel()
    }
    return timeout
  }

  private static var endTimeout: UInt64 { 500_000_000 }
}
