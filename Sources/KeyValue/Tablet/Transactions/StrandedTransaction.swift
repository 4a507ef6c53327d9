import Keys
import MVCC
import Operations
import Schema
import Values

/// A transaction that is prepared in a tablet, and cannot be decided while a region is lost: the outcome depends on a tablet there.
/// Its rows can be neither read nor changed meanwhile.
package struct StrandedTransaction: Sendable {
  package let id: TransactionID
  package let tablet: TabletID
  /// Those whose rows it holds in this tablet. A partition stands for itself.
  package let relations: [TableDescriptor]
  package let loss: RegionLoss

  /// Recovery decides sooner wherever it can.
  private static let timeoutNanoseconds: UInt64 = 3_000_000_000

  static func all(at leader: TabletLeader) -> [StrandedTransaction] {
    leader.unresolvedSince.sorted { $0.key < $1.key }.compactMap { id, since in
      StrandedTransaction(id, waited: leader.now - min(leader.now, since), at: leader)
    }
  }

  private init?(_ id: TransactionID, waited: UInt64, at leader: TabletLeader) {
    guard waited >= Self.timeoutNanoseconds, let staged = leader.tablet.ledger.staged[id], staged.prepareTime != nil,
      let anchor = staged.anchor, anchor != .ofGateway, leader.resolving[id] == nil,
      let services = leader.environment.peers.services,
      let loss = ([anchor] + staged.participants).lazy.compactMap({ services.loss($0, waited) }).first
    else { return nil }
    self.id = id
    self.loss = loss
    tablet = leader.id
    let catalog = leader.environment.catalog.current
    let keys = staged.documents.map(\.documentKey) + staged.locks.map(\.key) + [staged.spill?.range.lower ?? []]
    let firstKeys = Dictionary(keys.filter { !$0.isEmpty }.map { (StorageID(startOf: $0), $0) }) { first, _ in first }
    relations =
      catalog.tablets[leader.id].flatMap(catalog.owner).map { [$0] }
      ?? firstKeys.values.compactMap(catalog.relation(of:)).sorted { $0.id < $1.id }
  }

  package var names: String { relations.map { "\($0.schema).\($0.name)" }.joined(separator: ", ") }

  /// Ends the reads and the writes that wait for it.
  func failWaiters(at leader: TabletLeader) {
    guard loss.failsStatements else { return }
    let error = loss.error(
      detail: "Transaction \(id) was committing rows of \(names), and only that region knows its outcome.")
    let isBlocked = { (read: ReadWaiter) in
      leader.tablet.blocker(of: read.selection, at: read.time ?? .max, except: read.transaction) == id
    }
    let reads = leader.readWaiters.filter(isBlocked)
    leader.readWaiters.removeAll(where: isBlocked)
    for read in reads { leader.turns.answer(read.token, .readTime(.failed(error))) }
    guard let owner = leader.transactions[id]?.owner else { return }
    for request in leader.waitingForLocks.keys.sorted() {
      guard let write = leader.waitingForLocks[request], leader.locks.holders(blocking: request).contains(owner)
      else { continue }
      leader.complete(write, .failed(error))
    }
  }

  /// As an open transaction without a session.
  package func activity(wallMicroseconds: UInt64) -> TransactionActivity {
    let touched = TransactionActivity.Touched(
      tablet: tablet, relations: Dictionary(relations.map { ($0.id, true) }) { first, _ in first }, pendingBytes: 0)
    let start = min(id.start.microseconds, wallMicroseconds)
    return TransactionActivity(
      id: id, processID: nil, isolation: .readCommitted, isReadOnly: false, startMicroseconds: start,
      ageMicroseconds: wallMicroseconds - start, touched: [touched], wait: nil)
  }
}

extension TabletDirectory {
  /// In the tablets that this node leads.
  package func strandedTransactions() async -> [StrandedTransaction] {
    var all: [StrandedTransaction] = []
    for host in hosts { all += await host.strandedTransactions() }
    return all.sorted { ($0.id, $0.tablet) < ($1.id, $1.tablet) }
  }
}

extension TabletHost {
  fileprivate func strandedTransactions() -> [StrandedTransaction] {
    replicas.values.compactMap(\.leader).flatMap(StrandedTransaction.all)
  }
}
