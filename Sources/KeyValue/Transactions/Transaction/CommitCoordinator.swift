import Keys
import Mutants

/// The commit protocol of one transaction, as a value: events in, effects out ("The end" on the module's page).
///
/// The shell carries out the effects in order. `confirm`, `prepare`, `validate` and `decide` come last in their list, and each is answered
/// by one event. The commit is over when no effect is left.
package struct CommitCoordinator: Sendable {
  /// What the transaction has in one tablet.
  package struct Participant: Hashable, Sendable {
    package var tablet: TabletID
    /// Bytes that a commit writes there.
    package var pendingBytes: Int
    /// Whether it has locked rows there that it has not written.
    package var locksRows: Bool
    /// How many other requests wanted its rows.
    package var contenderCount: Int
    package var isLedHere: Bool
    /// Whether the leader has answered any request; otherwise nothing there counts.
    package var hasAnswered: Bool

    package init(
      tablet: TabletID, pendingBytes: Int = 0, locksRows: Bool = false, contenderCount: Int = 0,
      isLedHere: Bool = false, hasAnswered: Bool = true
    ) {
      self.tablet = tablet
      self.pendingBytes = pendingBytes
      self.locksRows = locksRows
      self.contenderCount = contenderCount
      self.isLedHere = isLedHere
      self.hasAnswered = hasAnswered
    }

    fileprivate var isNeeded: Bool { hasAnswered && (pendingBytes > 0 || locksRows || tablet == .catalog) }

    /// The anchor frees its rows a round earlier than the others. So it is the tablet whose rows most others want, then one that
    /// is led here, then the one with most to write.
    fileprivate var rank: (Int, Int, Int, TabletID) { (contenderCount, isLedHere ? 1 : 0, pendingBytes, tablet) }
  }

  /// How the anchor comes to the commit time.
  package enum Timing: Hashable, Sendable {
    /// It is the only tablet: it validates what was read, and draws the time.
    case alone
    /// It draws a time after the others' prepare times.
    case after(HybridTime)
    /// It has prepared, too, and the reads are validated up to this time.
    case at(HybridTime)
  }

  package enum Effect: Hashable, Sendable {
    /// Drops the transaction's writes and locks in these tablets.
    case release([TabletID])
    /// Asks whether these tablets still have the locks of a transaction that has written nothing.
    case confirm([TabletID])
    /// Binding prepares commit the transaction, once all of them are logged.
    case prepare([TabletID], anchor: TabletID, isBinding: Bool = false)
    /// Asks every tablet that was read whether its rows are unchanged.
    case validate(through: HybridTime)
    case decide(anchor: TabletID, others: [TabletID], Timing)
    /// Brings the decision to the tablets that have prepared, in the background.
    case resolve([TabletID], at: HybridTime, keptBy: [TabletID])
  }

  package enum Event: Hashable, Sendable {
    case confirmed
    case prepared(latest: HybridTime)
    case validated(through: HybridTime)
    case committed(at: HybridTime)
    /// The transaction has spilled in the anchor, which therefore has to prepare first.
    case unprepared
    /// A tablet was split, and has done nothing. These are the participants now, and the tablets that validate the reads.
    case split([Participant], reads: [TabletID])
    /// The transaction has not committed, and never will.
    case failed
    /// No binding prepare has failed, and the fate of some is not known.
    case preparesUnknown
    case outcomeUnknown
  }

  private var participants: [Participant]
  /// Nil where nothing was written.
  private let anchor: TabletID?
  private let hasReads: Bool
  private var preparesAnchor: Bool
  /// Whether the prepares decide. Otherwise the anchor does, a round later.
  private var isBinding: Bool
  /// The tablets that keep the decision until all have resolved.
  private var keepers: [TabletID]
  /// The last effect, which the next event has to answer.
  private var awaited: Effect?

  /// - Parameters:
  ///   - participants: sorted by tablet.
  ///   - reads: the tablets that a serializable transaction has read.
  ///   - changesSchema: whether the catalog's tablet has to be the anchor, provided that its leader has answered.
  ///   - inlineBytesMax: what the anchor may write in the entry of the decision.
  ///   - mayBind: false makes a commit over several tablets take two rounds.
  package init(
    _ participants: [Participant], reads: [TabletID], changesSchema: Bool, inlineBytesMax: Int, mayBind: Bool
  ) {
    // A statement sends its change only after the catalog's leader has answered. It may have been cancelled before that.
    let catalogDecides = changesSchema && participants.contains { $0.isNeeded && $0.tablet == .catalog }
    let anchor = participants.lazy
      .filter { $0.isNeeded && (catalogDecides ? $0.tablet == .catalog : $0.pendingBytes > 0) }
      .max { $0.rank < $1.rank }
    self.participants = participants
    self.anchor = anchor?.tablet
    hasReads = !reads.isEmpty
    let needed = participants.lazy.filter(\.isNeeded)
    // Reads are validated, and the catalog's documents made, for a commit time that is known before the decision.
    isBinding =
      mayBind && needed.count > 1 && reads.isEmpty
      && needed.allSatisfy { $0.tablet != .catalog && $0.pendingBytes <= inlineBytesMax }
    keepers = isBinding ? needed.map(\.tablet) : anchor.map { [$0.tablet] } ?? []
    preparesAnchor = isBinding || anchor?.pendingBytes ?? 0 > inlineBytesMax
    if !validatesAlone(reads) { preparesAnchor = true }
  }

  package mutating func begin() -> [Effect] {
    let effects = firstEffects
    awaited = effects.last
    return effects
  }

  package mutating func handle(_ event: Event) -> [Effect] {
    precondition(awaited?.isAnswered(by: event) == true, "a commit does not wait for \(event)")
    let effects = self.effects(after: event)
    awaited = effects.last
    return effects
  }

  private var firstEffects: [Effect] {
    guard let anchor else {
      precondition(
        !participants.contains { $0.isNeeded && $0.pendingBytes > 0 }, "a commit without an anchor would drop writes")
      return others.isEmpty ? release(participants) : [.confirm(others)]
    }
    if participants.allSatisfy(\.isNeeded) { return [firstStep(anchor)] }
    return release(participants.filter { !$0.isNeeded }) + [firstStep(anchor)]
  }

  private mutating func effects(after event: Event) -> [Effect] {
    guard let anchor else { return release(participants) }
    switch event {
    case .prepared(let time) where isBinding: return effects(after: .committed(at: time))
    case .prepared(let time) where hasReads: return [.validate(through: time)]
    case .prepared(let time), .validated(let time):
      return [.decide(anchor: anchor, others: others, preparesAnchor ? .at(time) : .after(time))]
    case .unprepared:
      preparesAnchor = true
      return [.prepare(staged, anchor: anchor)]
    case .split(let all, let reads):
      // The anchor stays: tablets that have prepared name it.
      precondition(all.contains { $0.tablet == anchor }, "the anchor \(anchor) is no participant after a split")
      participants = all
      // The anchor's prepare may list the old participants. With binding prepares in these, it would commit without the new one.
      if Rule.splitsEndBinding.holds { isBinding = false }
      if !validatesAlone(reads) { preparesAnchor = true }
      return [firstStep(anchor)]
    case .committed(let time): return staged.isEmpty ? [] : [.resolve(staged, at: time, keptBy: keepers)]
    case .confirmed, .failed: return release(participants)
    // The anchor drops its part unless it has committed, and the others follow it. So they do not wait for a silent tablet.
    case .preparesUnknown: return [.release([anchor])]
    // A release could drop a part of what is committed. The participants ask the anchor.
    case .outcomeUnknown: return []
    }
  }

  private func firstStep(_ anchor: TabletID) -> Effect {
    precondition(!isBinding || preparesAnchor, "binding prepares leave out the anchor \(anchor)")
    precondition(!isBinding || !hasReads, "binding prepares would commit before the reads are validated")
    return staged.isEmpty
      ? .decide(anchor: anchor, others: [], .alone) : .prepare(staged, anchor: anchor, isBinding: isBinding)
  }

  /// Whether the anchor can validate the reads, if there are any, in the step that commits.
  private func validatesAlone(_ reads: [TabletID]) -> Bool {
    reads.isEmpty || others.isEmpty && reads.allSatisfy { $0 == anchor }
  }

  private var others: [TabletID] { participants.filter { $0.isNeeded && $0.tablet != anchor }.map(\.tablet) }

  /// The tablets that prepare.
  private var staged: [TabletID] { preparesAnchor ? participants.filter(\.isNeeded).map(\.tablet) : others }

  private func release(_ some: [Participant]) -> [Effect] { some.isEmpty ? [] : [.release(some.map(\.tablet))] }
}

extension CommitCoordinator.Effect {
  fileprivate func isAnswered(by event: CommitCoordinator.Event) -> Bool {
    switch (self, event) {
    case (.release, _), (.resolve, _): false
    case (_, .failed), (_, .outcomeUnknown), (.confirm, .confirmed): true
    case (.prepare, .prepared), (.prepare, .split), (.prepare, .preparesUnknown): true
    case (.validate(let asked), .validated(let time)): time == asked
    case (.decide, .committed), (.decide, .split), (.decide, .unprepared): true
    default: false
    }
  }
}
