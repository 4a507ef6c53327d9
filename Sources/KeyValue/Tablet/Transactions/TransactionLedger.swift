import Keys
import MVCC
import Mutants
import Schema

/// What a tablet's log says of transactions that are not over: a pure function of the log, the same on every replica.
///
/// States of a transaction in a participant: nothing → (spilling →) staging → prepared → (resolved) nothing. In its
/// anchor: nothing → decided → (forgotten) nothing. A decision is only ever "commit"; that there is none, and that nobody can make one any
/// more, means "abort" (see the module's page). The resolution of a binding prepare leaves a decision in any tablet.
package struct TransactionLedger: Sendable {
  package struct Staged: Sendable {
    /// Nil where it has only spilled.
    package var anchor: TabletID?
    /// Nil until the last piece is there.
    package var prepareTime: HybridTime?
    /// What is still to be committed, in key order.
    package var documents: ArraySlice<DocumentWrite>
    package var locks: [StagedLock]
    /// The record that began it, for who waits long.
    package var since: HybridTime
    /// What it has in the store's intents, as far as it is not resolved: then all that it writes is there. Nil where all
    /// that it has staged is here.
    package var spill: SpilledWrites?
    /// All participants, where its prepare is binding.
    package var participants: [TabletID] = []

    /// The time of its binding prepare.
    package var boundTime: HybridTime? { participants.isEmpty ? nil : prepareTime }
  }

  package private(set) var staged: [TransactionID: Staged] = [:]
  package private(set) var decisions: [TransactionID: Decision] = [:]
  /// Since the replica was opened. A flush adds them to those of its store.
  private(set) var sharedCommits = SharedCommits()

  package init() {}

  init(staged: [TransactionID: Staged], decisions: [TransactionID: Decision]) {
    self.staged = staged
    self.decisions = decisions
  }

  package var isEmpty: Bool { staged.isEmpty && decisions.isEmpty }

  /// What applying a record comes to.
  package struct Outcome {
    /// Documents to be written, and at which time.
    package var documents: [DocumentWrite] = []
    package var time = HybridTime.zero
    /// Intents to be put into the store, and their transaction's mark.
    package var spilled: (intents: PackedIntents, mark: HybridTime)?
    /// Intents to be taken out of it.
    package var resolution: Resolution?
    /// A transaction that has nothing staged here any more.
    package var ended: TransactionID?
  }

  package struct Resolution: Hashable, Sendable {
    package var writes: SpilledWrites
    package var range: KeyRange
    /// Nil where they are dropped.
    package var commitTime: HybridTime?
  }

  /// Steps the ledger by one record of the log.
  package mutating func apply(_ write: LoggedWrite) -> Outcome {
    switch write.effect {
    case .write(let documents): return Outcome(documents: documents, time: write.time)
    case .stage(let piece):
      add(piece, at: write.time)
      return Outcome()
    case .decide(let decision, let documents):
      precondition(
        decisions[decision.transaction].map { $0 == decision } ?? true, "\(decision.transaction) was decided twice")
      decisions[decision.transaction] = decision
      // At the log's time: what was prepared here comes with its resolution, and the catalog's documents, which are no
      // part of that, must be in the order of the log. Otherwise it is the commit time itself.
      return Outcome(documents: documents, time: write.time)
    case .resolve(let transaction, let commitTime, let count):
      noteCommit(of: transaction, at: commitTime)
      return resolve(transaction, commitTime: commitTime, count: count)
    case .spill(let transaction, let intents): return spill(transaction, intents, at: write.time)
    case .resolveSpilled(let transaction, let commitTime, let part):
      noteCommit(of: transaction, at: commitTime)
      return resolve(transaction, commitTime: commitTime, part)
    case .forget(let transactions):
      for decision in transactions.compactMap({ decisions.removeValue(forKey: $0) }) {
        for tablet in decision.participants {
          sharedCommits.add(decision.commitTime...decision.commitTime, with: tablet)
        }
      }
      return Outcome()
    case .split(let cut, _):
      staged = spills(in: cut.kept)
      return Outcome()
    case .surrender:
      precondition(staged.isEmpty, "a tablet is taken over, and \(staged.count) transactions have staged rows there")
      return Outcome()
    // These change nothing in the ledger.
    case .resume, .takeOver, .handOver, .ingest: return Outcome()
    }
  }

  /// The ledger that a new tablet begins with. Decisions stay with the old tablet, where participants ask for them.
  package func part(givenBy cut: TabletCut) -> TransactionLedger {
    var part = TransactionLedger()
    part.staged = spills(in: cut.given)
    return part
  }

  /// The intents of open transactions on one side of a split. Those on the other side are foreign rows from then on.
  private func spills(in span: TabletSpan) -> [TransactionID: Staged] {
    staged.compactMapValues { whole in
      precondition(whole.anchor == nil, "a tablet is split while a transaction is prepared in it")
      guard let shared = whole.spill?.part(in: span) else { return nil }
      var part = whole
      part.spill = shared
      return part
    }
  }

  private mutating func add(_ piece: StagedPiece, at time: HybridTime) {
    var staged =
      self.staged.removeValue(forKey: piece.transaction)
      ?? Staged(documents: [], locks: [], since: time)
    precondition(staged.prepareTime == nil, "\(piece.transaction) stages more after it was prepared")
    precondition(staged.spill == nil || piece.documents.isEmpty, "\(piece.transaction) spills and stages documents")
    (staged.anchor, staged.participants) = (piece.anchor, piece.participants)
    staged.spill?.dropped = piece.dropped
    staged.documents.append(contentsOf: piece.documents)
    staged.locks.append(contentsOf: piece.locks)
    if piece.isLast { staged.prepareTime = time }
    self.staged[piece.transaction] = staged
  }

  private mutating func spill(_ transaction: TransactionID, _ intents: PackedIntents, at time: HybridTime) -> Outcome {
    guard let (first, last) = intents.extremes else { return Outcome() }
    var staged = self.staged.removeValue(forKey: transaction) ?? Staged(documents: [], locks: [], since: time)
    precondition(staged.prepareTime == nil, "\(transaction) spills more after it was prepared")
    precondition(staged.documents.isEmpty, "\(transaction) has staged documents and spills")
    var spill =
      staged.spill
      ?? SpilledWrites(mark: staged.since, range: KeyRange(lower: first, upper: Self.end(of: first)))
    if KeyRange.isLess(first, spill.range.lower) { spill.range.lower = first }
    if KeyRange.isLess(spill.range.upper, Self.end(of: last)) { spill.range.upper = Self.end(of: last) }
    staged.spill = spill
    self.staged[transaction] = staged
    return Outcome(spilled: (intents, staged.since))
  }

  /// Behind all intents of a document.
  private static func end(of documentKey: [UInt8]) -> [UInt8] {
    KeyRange.successor(ofPrefix: documentKey) ?? [UInt8](repeating: 0xff, count: documentKey.count + 1)
  }

  private mutating func noteCommit(of transaction: TransactionID, at commitTime: HybridTime?) {
    guard let commitTime, let staged = staged[transaction], let anchor = staged.anchor else { return }
    sharedCommits.add(commitTime...commitTime, with: anchor)
    // Otherwise the anchor could take this tablet for one that has never prepared.
    if staged.boundTime != nil, decisions[transaction] == nil, Rule.participantsKeepDecisions.holds {
      decisions[transaction] = Decision(
        transaction: transaction, commitTime: commitTime, participants: staged.participants)
    }
  }

  private mutating func resolve(
    _ transaction: TransactionID, commitTime: HybridTime?, _ part: SpilledPart
  ) -> Outcome {
    // Resolved before: somebody else was faster.
    guard var left = staged.removeValue(forKey: transaction), var spill = left.spill else { return Outcome() }
    if let commitTime { left.requirePrepared(transaction, by: commitTime) }
    let resolution = Resolution(writes: spill, range: part.range, commitTime: commitTime)
    guard !part.isLast else { return Outcome(resolution: resolution, ended: transaction) }
    // With some intents dropped, the prepare binds no more: the next leader must not commit the rest.
    if commitTime == nil, Rule.droppedPartsEndBinding.holds { left.participants = [] }
    // A part from the middle leaves what is before it.
    if !KeyRange.isLess(spill.range.lower, part.range.lower) { spill.range.lower = part.range.upper }
    left.spill = spill
    staged[transaction] = left
    return Outcome(resolution: resolution)
  }

  private mutating func resolve(
    _ transaction: TransactionID, commitTime: HybridTime?, count: Int
  ) -> Outcome {
    // Resolved before: somebody else was faster.
    guard var left = staged.removeValue(forKey: transaction) else { return Outcome() }
    precondition(left.spill == nil, "\(transaction) has spilled, and its intents would be left behind")
    guard let commitTime else { return Outcome(ended: transaction) }
    left.requirePrepared(transaction, by: commitTime)
    let documents = left.documents.prefix(count)
    left.documents = left.documents.dropFirst(count)
    guard !left.documents.isEmpty else {
      return Outcome(documents: Array(documents), time: commitTime, ended: transaction)
    }
    staged[transaction] = left
    return Outcome(documents: Array(documents), time: commitTime)
  }

  // MARK: Looking

  /// A prepared transaction that may have committed at or before `time` and writes something of the selection; the oldest.
  /// - Parameters:
  ///   - passes: whether a transaction that has spilled need not be waited for.
  ///   - hasIntents: whether a transaction has intents of documents of the selection, which lies between its first one and
  ///     its last.
  package func blocker(
    of selection: KeySelection, at time: HybridTime, except own: TransactionID?,
    passes: (TransactionID) -> Bool = { _ in false }, hasIntents: (SpilledWrites) -> Bool = { _ in true }
  ) -> TransactionID? {
    if staged.isEmpty { return nil }
    var found: TransactionID?
    for (transaction, staged) in staged where transaction != own {
      guard let prepareTime = staged.prepareTime, prepareTime <= time else { continue }
      if staged.spill != nil, passes(transaction) { continue }
      guard staged.writes(in: selection, hasIntents) else { continue }
      found = min(found ?? transaction, transaction)
    }
    return found
  }

  // MARK: Coding
}

extension TransactionLedger.Staged {
  fileprivate func requirePrepared(_ transaction: TransactionID, by commitTime: HybridTime) {
    guard let prepareTime else { preconditionFailure("\(transaction) commits and was never prepared") }
    precondition(commitTime >= prepareTime, "\(transaction) commits at \(commitTime), before \(prepareTime)")
  }

  /// Whether a document of the selection is written.
  func writes(in selection: KeySelection, _ hasIntents: (SpilledWrites) -> Bool) -> Bool {
    if let spill { return spill.range.meets(selection) && hasIntents(spill) }
    switch selection {
    case .points(let keys):
      if documents.count < keys.count {
        return documents.contains { keys.contains(sorted: $0.documentKey) }
      }
      return keys.contains { key in
        let index = firstIndex(notBefore: key)
        return index < documents.endIndex && documents[index].documentKey == key
      }
    case .ranges(let ranges):
      return ranges.contains { range in
        let index = firstIndex(notBefore: range.lower)
        return index < documents.endIndex && KeyRange.isLess(documents[index].documentKey, range.upper)
      }
    }
  }

  private func firstIndex(notBefore key: [UInt8]) -> Int { documents.firstIndex(notBefore: key) { $0.documentKey } }
}

extension KeyRange {
  func meets(_ selection: KeySelection) -> Bool {
    switch selection {
    case .points(let keys): keys.contains { contains($0) }
    case .ranges(let ranges): ranges.contains { !$0.intersection(self).isEmpty }
    }
  }
}

extension [[UInt8]] {
  /// Whether this sorted list has the key.
  fileprivate func contains(sorted key: [UInt8]) -> Bool {
    let place = firstIndex(notBefore: key) { $0 }
    return place < count && self[place] == key
  }
}
