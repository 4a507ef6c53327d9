import Keys
import Mutants
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// What ends a call early, and what takes statements back.
extension GatewayTransaction {
  /// Makes the running statements fail with this error: their requests stop to wait, and what they wrote is taken back.
  /// Does nothing when none runs, so an answered statement stays.
  func interrupt(_ error: SQLError) {
    // Its home may be about to commit, so `Lending` decides what is taken back.
    let lending = state.withLock { state in
      if state.lending != nil { state.interruption = state.interruption ?? error }
      return state.lending
    }
    if let lending { return lending.recall?() ?? () }
    let keepsAnswered = Rule.keepsAnsweredStatements.holds
    let running = state.withLock { state -> (first: UInt32, last: UInt32, tablets: [Participant])? in
      guard state.lending == nil, let first = state.running.min() ?? (keepsAnswered ? nil : state.statement) else {
        return nil
      }
      state.interruption = state.interruption ?? error
      return (first, state.statement, state.participants.values.sorted { $0.tablet.id < $1.tablet.id })
    }
    guard let running else { return }
    // In a task of its own: the one that runs the statement is cancelled, or waits for the very answers.
    router.loop.spawn { await self.takeBack(running.first - 1, through: running.last, running.tablets) }
  }

  /// Takes back statements in all these tablets; whether all of them still know the transaction.
  @discardableResult
  func takeBack(_ statement: UInt32, through: UInt32, _ tablets: [Participant]) async -> Bool {
    await sendEverywhere(.rollBack(to: statement, through: through), to: tablets)
  }

  /// - Throws: 40001 where one of these tablets does not have the transaction any more.
  func confirm(_ tablets: [Participant]) async throws(SQLError) {
    // Takes back no statement.
    guard await takeBack(.max, through: 0, tablets) else { throw .transactionLost }
  }

  var soon: Deadline { Deadline(nanoseconds: router.now &+ 5_000_000_000) }

  package func rollback(to mark: SavepointMark) async throws(SQLError) {
    try requireActive()
    let (statement, tablets, loaded) = state.withLock { state in
      (state.statement, state.participants.values.sorted { $0.tablet.id < $1.tablet.id }, state.loaded)
    }
    guard loaded <= mark.sequence else {
      throw SQLError(
        .serializationFailure, "could not go back behind rows that were loaded into a new table",
        hint: "Run the transaction again.")
    }
    guard statement > mark.sequence, !tablets.isEmpty else { return }
    state.withLock { state in
      while let last = state.undone.last, last.lowerBound > mark.sequence { state.undone.removeLast() }
      state.undone.append(mark.sequence + 1...statement)
      for (tablet, participant) in state.participants {
        state.participants[tablet]?.lastKept = min(participant.lastKept, mark.sequence)
      }
    }
    guard await takeBack(mark.sequence, through: statement, tablets) else {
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
}

extension GatewayTransaction.State {
  /// From here until its `end`, the statement can be interrupted.
  mutating func begin(_ statement: UInt32) {
    if running.isEmpty { interruption = nil }
    let isNew = running.insert(statement).inserted
    precondition(isNew, "two running statements have the number \(statement)")
  }

  /// - Returns: why the statement has to fail, whatever the tablets answered.
  mutating func end(_ statement: UInt32) -> SQLError? {
    let ended = running.remove(statement)
    precondition(ended != nil, "statement \(statement) ends, and does not run")
    splitsKnownToBatches[statement] = nil
    waits.removeAll { $0.report.statement == statement }
    if running.isEmpty { searchingSince = nil }
    return interruption
  }
}
