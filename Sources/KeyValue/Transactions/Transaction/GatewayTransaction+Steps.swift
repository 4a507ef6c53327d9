import Keys
import Operations
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// The steps that a transaction sends to its participants. Each of them may bring the news of a split ("A split" on the page of `Tablet`).
extension GatewayTransaction {
  /// Sorted by tablet.
  var participants: [Participant] { state.withLock { $0.participants.all } }

  /// Participants that were split or merged since the gateway last asked them.
  var reshapedParticipants: [Participant] {
    let catalog = gateway.catalog
    return state.withLock { $0.participants.all.filter { $0.isReshaped(in: catalog) } }
  }

  /// Comes before a request that may go to a new tablet. That one needs the transaction's epoch to show it its own writes. And
  /// where the old tablet had lost the transaction with a leader, the new one knows of no loss.
  /// - Throws: 40001 where a tablet does not have the transaction any more.
  func confirmReshapedParticipants() async throws(SQLError) {
    while case let reshaped = reshapedParticipants, !reshaped.isEmpty {
      // The leaders will have applied every split that this catalog has.
      let catalog = gateway.catalog
      try await confirm(reshaped)
      state.withLock { state in
        for tablet in reshaped.compactMap({ catalog.tablets[$0.tablet.id] }) { state.participants.confirm(tablet) }
      }
    }
  }

  /// Sends a step to each of these participants, at the same time. Where an answer is `split`, the new tablets are participants
  /// from then on.
  func send(
    to participants: [Participant], deadline: Deadline?, _ step: (Participant) -> TransactionStep
  ) async -> [StepResult] {
    let giveUp = min(deadline?.nanoseconds ?? .max, router.now + router.settings.retryNanoseconds)
    while participants.contains(where: { gateway.catalog.isYetToName($0.tablet) }), router.now < giveUp {
      guard await router.loop.sleep(nanoseconds: 2_000_000) else { break }
    }
    var results = await router.steps(participants.map { $0.addressed(step($0), of: id) }, deadline: deadline)
    for place in results.indices {
      guard case .success(.done(.split(let children))) = results[place] else { continue }
      let isKept = state.withLock { $0.participants.divide(participants[place].tablet.id, among: children) }
      if !isKept { results[place] = .failure(.transactionLost) }
    }
    return results
  }

  /// Stages everything in these tablets, at the same time.
  func prepare(_ participants: [Participant], anchor: TabletID, isBinding: Bool, deadline: Deadline?)
    async throws(SQLError) -> [StepResult]
  {
    RoundTripMeter.current?.leaveHome()
    let ticket = isBinding ? router.ids.next() : nil
    defer { if let ticket { router.ids.finished(ticket.id) } }
    let binding = ticket.map {
      PrepareBinding(id: $0.id, floor: $0.loggedFloor, participants: participants.map(\.tablet.id))
    }
    func prepare(_ some: [Participant]) async -> [StepResult] {
      await send(to: some, deadline: deadline) {
        precondition($0.epoch != nil || anchor == .ofGateway, "\(id) prepares in \($0.tablet.id) without an epoch")
        return .prepare(anchor: anchor, lastKept: $0.lastKept, binding: binding)
      }
    }
    guard isBinding, router.runtime.faults.perturb("hold back the last binding prepare") else {
      return await prepare(participants)
    }
    let first = await prepare(participants.dropLast())
    try await router.pass(.decide)
    return first + (await prepare(participants.suffix(1)))
  }

  /// The latest prepare time; nil where a split has added participants.
  /// - Throws: 40003 only where no prepare has certainly failed.
  func latestTime(of answers: [StepResult]) throws(SQLError) -> HybridTime? {
    var latest = HybridTime.zero
    var isSplit = false
    var unknown: SQLError?
    for answer in answers {
      if case .failure(let error) = answer, error.state == .statementCompletionUnknown {
        unknown = error
        continue
      }
      switch try answer.get().stepValue() {
      case .time(let time): latest = max(latest, time)
      case .split: isSplit = true
      case .unprepared, .done, .status, .prepareState, .settled, .surrendered, .use:
        throw SQLError(.internalError, "a prepare answered without a time")
      }
    }
    if let unknown { throw unknown }
    gateway.clock.raise(to: latest)
    return isSplit ? nil : latest
  }

  /// Takes back statements in all these tablets.
  /// - Returns: whether all of them still know the transaction.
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

  /// Sends a step that takes something back to these participants, and to the tablets that splits gave parts of them to.
  /// - Returns: whether all of them have carried it out.
  func sendEverywhere(_ step: TransactionStep, to participants: [Participant]) async -> Bool {
    var (left, all) = (participants, true)
    while !left.isEmpty {
      let asked = exchange(&left, with: [])
      for (participant, result) in zip(asked, await send(to: asked, deadline: soon) { _ in step }) {
        switch try? result.get() {
        case .done(.split):
          left += state.withLock { $0.participants.parts(of: participant.tablet.id, since: participant.splits.last) }
        case .done: break
        // One that never answered a request may know nothing of the transaction, and need not. But it has to say so.
        case .failed: all = all && participant.epoch == nil
        case .notLeader, .notReady, .noRoom, .unknownTablet, .schemaMismatch, .moved, .outcomeUnknown, nil: all = false
        }
      }
    }
    return all
  }

  /// The tablets that get its heartbeats: the participants, and those that splits may have given parts of it to.
  var heartbeatTablets: [TabletID] {
    var tablets = Set(reshapedParticipants.map(\.tablet.id))
    if !tablets.isEmpty {
      // A new tablet has a greater number than the one that it comes from.
      for tablet in gateway.catalog.tablets.values.sorted(by: { $0.id < $1.id }) {
        if let parent = tablet.parent, tablets.contains(parent) { tablets.insert(tablet.id) }
      }
    }
    return tablets.union(participants.map(\.tablet.id)).sorted()
  }
}

extension TabletAnswer<TransactionAnswer> {
  /// - Throws: the tablet's error, or 40001 where it cannot have the transaction any more.
  func stepValue() throws(SQLError) -> TransactionAnswer {
    switch self {
    case .done(let value): return value
    case .failed(let error): throw error
    // The table was dropped or rewritten under the transaction.
    case .unknownTablet, .schemaMismatch, .moved: throw .transactionLost
    case .notLeader, .notReady, .noRoom, .outcomeUnknown:
      throw SQLError(.internalError, "the router passed on an answer that it must handle")
    }
  }
}

extension CatalogSnapshot {
  /// Whether a tablet comes of a split that is applied, and neither finished nor given up in this catalog.
  fileprivate func isYetToName(_ tablet: TabletDescriptor) -> Bool {
    guard let parent = tablet.parent, tablets[tablet.id] == nil else { return false }
    return tablet.id.rawValue > drawn.tablet || tablets[parent]?.split?.child == tablet.id
  }
}
