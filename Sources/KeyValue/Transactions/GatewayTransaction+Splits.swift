import Keys
import Runtime
import Schema
import Synchronization
import Tablet
import Values

/// A split divides an open transaction: the new tablet gets a copy of it with the writes and locks of its keys. The gateway
/// copies its participant likewise when the old tablet's leader says so ("A split" on the page of `Tablet`).
extension GatewayTransaction {
  /// Participants that were split or merged since the gateway last asked them.
  var reshapedParticipants: [Participant] {
    let catalog = gateway.catalog
    return state.withLock { $0.participants.values.filter { $0.isReshaped(in: catalog) } }
  }

  /// Comes before a request that may go to a new tablet. That one needs the transaction's epoch to show it its own writes. And
  /// where the old tablet had lost the transaction with a leader, the new one knows of no loss.
  /// - Throws: 40001 where a tablet does not have the transaction any more.
  func confirmReshapedParticipants() async throws(SQLError) {
    while case let reshaped = reshapedParticipants, !reshaped.isEmpty {
      // The leaders will have applied every split that this catalog has.
      let catalog = gateway.catalog
      try await confirm(reshaped.sorted { $0.tablet.id < $1.tablet.id })
      state.withLock { state in
        for tablet in reshaped.compactMap({ catalog.tablets[$0.tablet.id] }) {
          state.participants[tablet.id]?.tablet = tablet
        }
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
    let results = await router.steps(participants.map { $0.addressed(step($0), of: id) }, deadline: deadline)
    return zip(participants, results).map { participant, result in
      guard case .success(.done(.split(let children))) = result else { return result }
      return state.withLock { $0.divide(participant.tablet.id, among: children) } ? result : .failure(.transactionLost)
    }
  }

  /// Sends a step that takes something back to these participants, and to the tablets that splits gave parts of them to.
  /// - Returns: whether all of them have carried it out.
  func sendEverywhere(_ step: TransactionStep, to participants: [Participant]) async -> Bool {
    var (left, all) = (participants, true)
    while !left.isEmpty {
      let asked = exchange(&left, with: [])
      for (participant, result) in zip(asked, await send(to: asked, deadline: soon) { _ in step }) {
        switch try? result.get() {
        case .done(.split):
          left += state.withLock { $0.parts(of: participant.tablet.id, since: participant.splits.last) }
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
    return tablets.union(state.withLock { Array($0.participants.keys) }).sorted()
  }
}

extension GatewayTransaction.State {
  typealias Participant = GatewayTransaction.Participant

  /// A participant, and those that came of it by splits after a known one.
  func parts(of tablet: TabletID, since known: TabletID?) -> [Participant] {
    guard let participant = participants[tablet] else { return [] }
    return [participant] + participant.splits.filter { $0 > known ?? tablet }.flatMap { parts(of: $0, since: nil) }
  }

  /// Notes the answer to a statement. It ran before all splits that its request did not know, so it counts in their tablets, too.
  /// - Returns: false where a tablet has answered with another epoch before.
  mutating func note(_ done: MutateAnswer, to context: TransactionContext, in tablet: TabletID) -> Bool {
    for part in parts(of: tablet, since: context.knownSplit) {
      guard part.epoch == nil || part.epoch == done.epoch else { return false }
      participants[part.tablet.id]?.note(done, of: context.statement)
    }
    return true
  }

  /// Copies a participant for each new tablet. Its leader has refused all statements since the split, so the participant is as
  /// it was then, but for answers that are on their way.
  /// - Returns: false where a new tablet has begun the transaction anew.
  mutating func divide(_ tablet: TabletID, among children: [TabletID]) -> Bool {
    for child in children {
      guard let whole = participants[tablet], child > whole.splits.last ?? tablet else { continue }
      // A statement may have listed it already, and asks the old tablet before it goes there.
      var part = participants[child] ?? Participant(tablet: whole.tablet)
      // The catalog may not name it yet. With this end it counts as reshaped, so that it is asked for splits of its own.
      (part.tablet.id, part.tablet.parent, part.tablet.upper) = (child, tablet, KeyRange.everything.upper)
      part.splits.insert(child, at: 0)
      participants[child] = part
      for heir in parts(of: child, since: nil) {
        guard heir.epoch == nil else { return false }
        participants[heir.tablet.id]?.inherit(from: whole)
      }
      participants[tablet]?.splits.append(child)
    }
    return true
  }
}

extension GatewayTransaction.Participant {
  func addressed(_ step: TransactionStep, of transaction: TransactionID) -> AddressedStep {
    var request = TransactionRequest(tablet: tablet.id, transaction: transaction, epoch: epoch ?? 0, step: step)
    request.knownSplit = splits.last
    return AddressedStep(request: request, members: tablet.members)
  }

  fileprivate mutating func inherit(from whole: Self) {
    (epoch, lastKept, pendingBytes) = (whole.epoch, whole.lastKept, whole.pendingBytes)
    (locksRows, contenderCount) = (whole.locksRows, whole.contenderCount)
    relations.merge(whole.relations) { $0 || $1 }
  }
}

extension CatalogSnapshot {
  /// Whether a tablet comes of a split that is applied, and neither finished nor given up in this catalog.
  fileprivate func isYetToName(_ tablet: TabletDescriptor) -> Bool {
    guard let parent = tablet.parent, tablets[tablet.id] == nil else { return false }
    return tablet.id.rawValue > drawn.tablet || tablets[parent]?.split?.child == tablet.id
  }
}
