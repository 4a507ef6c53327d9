import Coding
import Keys
import MVCC
import Raft
import Runtime
import Schema
import Storage
import WriteAheadLog

/// A stopped node's replica, with its whole log applied, whether that was committed or not. It is for a tablet whose majority is lost
/// for good.
package final class SalvagedReplica {
  package let store: any Store
  package private(set) var position = LogPosition.zero
  /// Of its last record.
  package private(set) var time = HybridTime.zero
  /// Only times are known of transactions that had ended here by this time.
  package private(set) var flushedTime = HybridTime.zero
  package private(set) var historyCutoff = HybridTime.zero
  /// Of those transactions.
  package let sharedCommits: SharedCommits
  package private(set) var ledger = TransactionLedger()
  /// Those that it has made or kept, also the ones that it has forgotten since.
  package private(set) var decisions: [Decision] = []
  package private(set) var resolutions: [Resolution] = []
  /// The tablets whose rows may be gone from the store.
  package private(set) var children: Set<TabletID> = []
  /// Whether it has only some rows of the tablets that it was to take over.
  package private(set) var isTakingOver = false

  /// A transaction of several tablets that has committed here, after a prepare that was not binding.
  package struct Resolution {
    package var transaction: TransactionID
    package var anchor: TabletID
    package var commitTime: HybridTime
    /// Of the record. The decision is older.
    package var time: HybridTime
  }

  /// - Parameter directory: a copy of the replica's, whose store is changed.
  /// - Returns: nil where the replica has no store.
  package init?(directory: String, log: RecoveredGroup?, engine: any StorageEngine, files: any FileSystem) throws {
    let path = "\(directory)/\(try TabletHost.currentStoreName(in: directory, files: files))"
    guard (try? engine.files(at: path)) != nil else { return nil }
    store = try engine.openStore(at: path, options: StoreOptions())
    sharedCommits = try SharedCommits(decoding: try store.get(.regular, SharedCommits.key) ?? [])
    if let meta = try store.get(.regular, TabletMeta.key).map(TabletMeta.init(decoding:)) {
      (position, time, flushedTime, historyCutoff) = (meta.position, meta.time, meta.time, meta.historyCutoff)
      (ledger, decisions, children) = (meta.ledger, Array(meta.ledger.decisions.values), Set(meta.cuts.map(\.child)))
    }
    for record in log?.isDamaged == false ? log?.entries ?? [] : [] {
      let entry = try Entry(decoding: record.payload)
      if entry.index < position.index || entry.position == position { continue }
      // The log has a gap, or is of another history than a checkpoint that has replaced the store.
      guard entry.index == position.index.next, entry.term >= position.term else { break }
      if case .command(let bytes) = entry.payload {
        for write in try LogCommand(decoding: bytes).writes { try apply(write) }
      }
      position = entry.position
    }
  }

  deinit { store.close() }

  /// Commits what a prepared transaction has staged.
  package func commit(_ transaction: TransactionID, at commitTime: HybridTime) throws {
    guard let staged = ledger.staged[transaction], staged.prepareTime != nil else { return }
    let effect: LoggedEffect =
      staged.spill.map {
        .resolveSpilled(transaction, commitTime: commitTime, SpilledPart(range: $0.range, isLast: true))
      }
      ?? .resolve(transaction, commitTime: commitTime, count: .max)
    try write(ledger.apply(LoggedWrite(id: LoggedWrite.nobody, floor: 0, time: time, result: [], effect: effect)))
  }

  private func apply(_ record: LoggedWrite) throws {
    time = record.time
    var batch = WriteBatch()
    switch record.effect {
    case .decide(let decision, _): decisions.append(decision)
    case .resolve(let id, let commitTime?, _), .resolveSpilled(let id, let commitTime?, _):
      guard let staged = ledger.staged[id], let anchor = staged.anchor else { break }
      guard staged.boundTime == nil else {
        decisions.append(Decision(transaction: id, commitTime: commitTime, participants: staged.participants))
        break
      }
      resolutions.append(Resolution(transaction: id, anchor: anchor, commitTime: commitTime, time: time))
    case .ingest(let run): batch.put(run, at: time)
    case .takeOver(let rows):
      for version in rows.versions { batch.put(.regular, key: version.key, value: version.value) }
      (historyCutoff, isTakingOver) = (max(historyCutoff, rows.historyCutoff), !rows.isLast)
    case .write, .stage, .spill, .resolve, .resolveSpilled, .forget, .split, .surrender, .resume, .handOver: break
    }
    try write(ledger.apply(record), with: batch)
  }

  private func write(_ outcome: TransactionLedger.Outcome, with batch: consuming WriteBatch = WriteBatch()) throws {
    if !outcome.documents.isEmpty { batch.put(outcome.documents, at: outcome.time) }
    if let spilled = outcome.spilled { spilled.intents.put(into: &batch, mark: spilled.mark) }
    if let part = outcome.resolution {
      _ = try batch.resolve(part.writes, in: part.range, at: part.commitTime, reading: store)
    }
    if batch.isEmpty { return }
    try store.write(batch, frontier: store.appliedFrontier ?? Frontier(index: 0, term: 0, hybridTime: .zero))
  }
}
