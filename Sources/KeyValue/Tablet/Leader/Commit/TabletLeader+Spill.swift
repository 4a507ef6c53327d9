import Keys
import MVCC
import Schema

/// Large transactions bring what they have written to the store while they are open (`OpenTransaction.overlay` keeps the
/// newest of it), so that their size is bounded by the disk alone.
///
/// One piece of a transaction is on its way at a time. Until it is applied its rows stay in memory as well, and locked in
/// the lock table; from then on the intents stand for both.
extension TabletLeader {
  /// A transaction's own writes, as a read of the selection sees them.
  func view(of transaction: OpenTransaction, scanning selection: KeySelection, through mark: SavepointMark? = nil)
    -> OverlayView
  {
    var ranges: [KeyRange] = []
    if case .ranges(let scanned) = selection { ranges = scanned }
    return transaction.overlay.view(
      of: ranges, spilled: spilledWrites(of: transaction), through: mark?.sequence ?? .max)
  }

  func spilledWrites(of transaction: OpenTransaction) -> SpilledWrites? {
    guard transaction.hasSpilled, var spilled = tablet.ledger.staged[transaction.id]?.spill else { return nil }
    spilled.dropped = transaction.dropped
    return spilled
  }

  /// How much of one transaction may be in memory before it spills.
  var spillBytes: Int {
    let settings = environment.settings
    let handsOver = handOver != nil || wantedCut?.cut.leavesNothing == false
    if handsOver, overlayBytes + locks.memoryEstimate > settings.handedOverBytesMax / 2 {
      return min(settings.spillBytes, settings.spilledPieceBytesMax)
    }
    return isCrowded ? min(settings.spillBytes, settings.crowdedSpillBytes) : settings.spillBytes
  }

  /// Memory that open transactions take here, in bytes.
  var overlayBytes: Int { transactions.values.reduce(0) { $0 + $1.overlay.memoryEstimate } }

  /// Whether so much of it is in memory that it must not write on before some has left.
  func mustWaitForSpill(_ transaction: OpenTransaction) -> Bool {
    id != .catalog && transaction.pin == nil && transaction.overlay.memoryEstimate > 2 * spillBytes
  }

  /// Whether a large change has to let its spill catch up. It changes each index once for each part of its rows. Where the entries
  /// of the last part have left by then, the next ones need no single locks.
  func outrunsSpill(_ transaction: OpenTransaction) -> Bool {
    transaction.pin == nil && hasPieceToSpill(transaction)
      && transaction.overlay.count > 16 * environment.settings.searchedKeysMax
  }

  func spillIfLarge(_ transaction: OpenTransaction) {
    guard id != .catalog, transaction.isOpen,
      transaction.overlay.memoryEstimate > spillBytes || hasPieceToSpill(transaction)
    else { return }
    // A refused piece of its prepare leaves it open, with the earlier pieces in the log. The rest has to go the same way.
    if tablet.ledger.staged[transaction.id]?.anchor != nil { return }
    spill(transaction)
  }

  /// Once a transaction has spilled, all of its writes will, so it gains nothing by keeping them.
  private func hasPieceToSpill(_ transaction: OpenTransaction) -> Bool {
    transaction.hasSpilled && transaction.overlay.byteCount >= environment.settings.spilledPieceBytesMax
  }

  private func spill(_ transaction: OpenTransaction) {
    guard spilling[transaction.id] == nil, !transaction.isPinned, !tablet.refusesWrites else { return }
    // Small pieces keep others waiting less; at its end somebody waits for the transaction, and every piece is a round.
    let settings = environment.settings
    let taken = transaction.beginSpill(
      bytesMax: transaction.isOpen ? settings.spilledPieceBytesMax : settings.stagedPieceBytesMax)
    if taken.isEmpty { return }
    locks.keepForGood(transaction.owner)
    probe("a transaction spills")
    let strengths = locks.strengths(of: transaction.owner, on: taken.map(\.write.documentKey))
    let intents = zip(taken, strengths).map { entry, strength in
      // Where the table knows of no lock, an earlier intent of the row stands for it, and is as strong.
      IntentWrite(statement: entry.statement, strength: strength ?? .noKeyUpdate, document: entry.write)
    }
    let step = StepOperation(
      transaction.id, .spill(intents), .spill(transaction.id, PackedIntents(intents)), time: environment.clock.now())
    spilling[transaction.id] = step
    queue(step)
  }

  /// A piece is in the store.
  func spilled(_ intents: [IntentWrite], of id: TransactionID) {
    spilling[id] = nil
    guard let transaction = transactions[id], transaction.epoch != 0 else {
      probe("a transaction ended while it spilled")
      return resolve(id, nil, token: nil)
    }
    transaction.overlay.finishLeaving()
    for intent in intents { transaction.spilledBytes += intent.document.byteCount }
    locks.giveUp(intents.map { ($0.document.documentKey, $0.strength) }, of: transaction.owner)
    switch transaction.state {
    case .open:
      if transaction.overlay.memoryEstimate > spillBytes / 2 || hasPieceToSpill(transaction) { spill(transaction) }
    case .staging(let last): stageRest(of: transaction, last)
    case .prepared, .committing: break
    }
    answerHeldBack(of: transaction)
    if !slicing.isEmpty { turns.mark(tablet) }
  }

  private func answerHeldBack(of transaction: OpenTransaction) {
    while !mustWaitForSpill(transaction), !transaction.heldBack.isEmpty {
      let operation = transaction.heldBack.removeFirst()
      // It may have been taken back.
      if transaction.running[operation.request.id] === operation { answerKept(operation, in: transaction) }
    }
  }

  /// A piece was not proposed.
  func spillRefused(of id: TransactionID) {
    spilling[id] = nil
    guard let transaction = transactions[id] else {
      if tablet.ledger.staged[id] != nil { resolve(id, nil, token: nil) }
      return
    }
    transaction.overlay.cancelLeaving()
    if case .staging(let last) = transaction.state {
      transaction.state = .open
      answer(last, .notReady)
    }
  }

  /// Every tick: what could not be proposed is tried again, and nobody waits for a full disk.
  func tendSpills() {
    for (_, transaction) in transactions.sorted(by: { $0.key < $1.key }) {
      spillIfLarge(transaction)
      if transaction.isPinned { answerHeldBack(of: transaction) }
      guard tablet.refusesWrites else { continue }
      let waiting = transaction.heldBack
      transaction.heldBack = []
      for operation in waiting where transaction.running[operation.request.id] === operation {
        probe("a statement that waits for a spill fails on a full disk")
        complete(operation, .failed(.diskFull))
      }
    }
  }

  // MARK: The end of it

  /// Stages a transaction that has spilled: first what is still in memory goes the same way, then one piece prepares it.
  func prepareSpilled(_ transaction: OpenTransaction, anchor: TabletID, token: RequestToken) {
    let piece = StagedPiece(
      transaction: transaction.id, anchor: anchor, documents: [], locks: transaction.locksToStage(locks),
      dropped: transaction.dropped, isLast: true, participants: transaction.binding?.participants ?? [])
    transaction.pieces = [piece]
    let last = stageStep(piece, of: transaction)
    last.join(token)
    transaction.state = .staging(last)
    stageRest(of: transaction, last)
  }

  private func stageRest(of transaction: OpenTransaction, _ last: StepOperation) {
    if spilling[transaction.id] != nil { return }
    // A fence came in between: what is staged is dropped by recovery, since nobody can prepare it any more.
    guard tablet.passesFences(transaction) else {
      transaction.disown()
      return answer(last, .failed(.transactionLost))
    }
    if transaction.pin != nil { omitPassingRows(of: transaction) }
    if transaction.overlay.isEmpty {
      last.time = environment.clock.now()
      return queue(last)
    }
    spill(transaction)
    if spilling[transaction.id] == nil {
      transaction.state = .open
      answer(last, .failed(.diskFull))
    }
  }

  /// The transaction is over, and a piece of it is on its way: what it has spilled is dropped when that is there.
  func giveUpSpilling(_ id: TransactionID) {
    guard let transaction = transactions[id] else { return }
    if case .staging(let last) = transaction.state { answer(last, .failed(.transactionLost)) }
    letGo(of: id)
  }
}
