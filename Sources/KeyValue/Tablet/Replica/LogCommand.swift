import Keys
import MVCC
import Schema

/// What one Raft entry of a tablet says: the writes and the steps of transactions that waited together at the leader,
/// already evaluated, so that every replica applies the same (no clock, no randomness, no expression at apply time).
///
/// Format: version byte `4` · count · for each record: client (8) · sequence · floor · hybrid time (8) · result · effect.
/// An effect is a kind byte and its fields (`LoggedEffect`). Version 3 is the same without the kinds 13 and 14.
package struct LogCommand: Sendable {
  package var writes: [LoggedWrite]

  package init(writes: [LoggedWrite]) { self.writes = writes }
}

/// One request's effect.
package struct LoggedWrite: Sendable {
  /// Remembered together with the result, so that a retry does not apply twice; client 0 is nobody: the tablet's own
  /// steps can be repeated.
  package var id: RequestID
  /// The client never again asks for a sequence below this.
  package var floor: UInt64
  /// When it was proposed; grows with the log.
  package var time: HybridTime
  /// What the client is told, encoded; also to a retry.
  package var result: [UInt8]
  package var effect: LoggedEffect

  package init(id: RequestID, floor: UInt64, time: HybridTime, result: [UInt8], effect: LoggedEffect) {
    self.id = id
    self.floor = floor
    self.time = time
    self.result = result
    self.effect = effect
  }

  package static let nobody = RequestID(client: 0, sequence: 0)

  package var approximateByteCount: Int { 48 + result.count + effect.approximateByteCount }
}

/// What a record does to the tablet (see the module's page on transactions).
package enum LoggedEffect: Sendable {
  /// Commits these documents at the record's time.
  case write([DocumentWrite])
  /// Keeps documents and locks of a transaction until it is decided. The last piece prepares it, at the record's time.
  case stage(StagedPiece)
  /// Puts writes of a transaction that is still open into the store, as intents.
  case spill(TransactionID, PackedIntents)
  /// Decides that the transaction commits, and commits its documents in this tablet, all at `commitTime`.
  case decide(Decision, [DocumentWrite])
  /// Commits the next `count` staged documents of a transaction at a time, or (without one) drops all that it staged.
  case resolve(TransactionID, commitTime: HybridTime?, count: Int)
  /// Commits a transaction's intents in a range at a time, or (without one) removes them.
  case resolveSpilled(TransactionID, commitTime: HybridTime?, SpilledPart)
  /// Every participant has resolved these: their decisions are needed no more.
  case forget([TransactionID])
  /// From here on another tablet has the keys behind the cut. It is the first record of its entry. It carries
  /// the parts of open transactions for the new tablet's first leader, encoded as for `handOver`.
  case split(TabletCut, transactions: [UInt8]?)
  /// From here on another tablet has all keys, or is about to.
  case surrender(to: TabletID)
  /// That one is not to be: this tablet goes on.
  case resume(TabletID)
  /// Rows of the tablets that this one takes over.
  case takeOver(TakenRows)
  /// The leader's transactions, encoded for its heir. The record counts only if the heir's first entry comes next.
  case handOver([UInt8])
  /// Commits documents that the tablet has no version of, at the record's time. From cluster version 11 on.
  case ingest(SortedRun)

  var approximateByteCount: Int {
    switch self {
    case .write(let documents): documents.reduce(8) { $0 + $1.byteCount + 6 }
    case .stage(let piece):
      piece.documents.reduce(64) { $0 + $1.byteCount + 6 } + piece.locks.reduce(0) { $0 + $1.key.count + 4 }
    case .spill(_, let intents): 64 + intents.tally.byteCount + 10 * intents.tally.count
    case .decide(let decision, let documents):
      documents.reduce(64) { $0 + $1.byteCount + 6 } + decision.participants.count * 8
    case .resolve: 40
    case .resolveSpilled(_, _, let part): 48 + part.range.lower.count + part.range.upper.count
    case .forget(let transactions): transactions.count * 24
    case .split(let cut, let transactions): cut.key.count + (transactions?.count ?? 0) + 16
    case .surrender, .resume: 16
    case .ingest(let run): run.byteCount + 8
    case .handOver(let transactions): transactions.count + 8
    case .takeOver(let rows): rows.versions.reduce(16) { $0 + $1.byteCount + 6 }
    }
  }
}

/// Where a tablet was cut in two: a new one has what is at or behind the key, which is a bound of a `TabletSpan`.
package struct TabletCut: Hashable, Sendable {
  package var key: [UInt8]
  package var child: TabletID
  package init(key: [UInt8], child: TabletID) {
    self.key = key
    self.child = child
  }

  /// A tablet that is taken over as a whole is cut before all keys.
  var leavesNothing: Bool { key.isEmpty }

  /// The keys that stay with the old tablet, and those that go to the new one.
  package var kept: TabletSpan { TabletSpan(lower: KeyRange.everything.lower, upper: key) }
  package var given: TabletSpan { TabletSpan(lower: key, upper: KeyRange.everything.upper) }
}

extension LogCommand {
  /// The cut that the entry makes, if it makes one.
  package var cut: (TabletCut, time: HybridTime, transactions: [UInt8]?)? {
    guard let first = writes.first, case .split(let cut, let transactions) = first.effect else { return nil }
    return (cut, first.time, transactions)
  }
}

/// A row that a transaction locked and did not write.
package struct StagedLock: Hashable, Sendable {
  package var key: [UInt8]
  package var strength: RowLockStrength
  package init(key: [UInt8], strength: RowLockStrength) {
    self.key = key
    self.strength = strength
  }
}

/// Some of what a transaction stages in a tablet.
package struct StagedPiece: Sendable {
  package var transaction: TransactionID
  /// Where its decision will be, or is not.
  package var anchor: TabletID
  package var documents: [DocumentWrite]
  package var locks: [StagedLock]
  /// Statements whose intents do not count, where the transaction has spilled some; with the last piece.
  package var dropped: [ClosedRange<UInt32>] = []
  package var isLast: Bool
  /// All participants, with the last piece of a binding prepare. From cluster version 12 on.
  package var participants: [TabletID]
  package init(
    transaction: TransactionID, anchor: TabletID, documents: [DocumentWrite], locks: [StagedLock],
    dropped: [ClosedRange<UInt32>] = [], isLast: Bool, participants: [TabletID] = []
  ) {
    self.participants = participants
    self.dropped = dropped
    self.transaction = transaction
    self.anchor = anchor
    self.documents = documents
    self.locks = locks
    self.isLast = isLast
  }
}

/// The commit of a transaction of several tablets. Its anchor keeps it, and so does each tablet that has resolved a binding
/// prepare. There is none for a transaction that aborts.
package struct Decision: Hashable, Sendable {
  package var transaction: TransactionID
  package var commitTime: HybridTime
  /// The tablets that have staged something, sorted.
  package var participants: [TabletID]
  package init(transaction: TransactionID, commitTime: HybridTime, participants: [TabletID]) {
    self.transaction = transaction
    self.commitTime = commitTime
    self.participants = participants
  }
}
