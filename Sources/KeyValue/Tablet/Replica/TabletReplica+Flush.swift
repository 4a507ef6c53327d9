import Keys
import Raft
import Storage
import WriteAheadLog

extension TabletReplica {
  /// Where the store stands: the last applied entry.
  var appliedPosition: LogPosition {
    LogPosition(term: raft.term(at: raft.appliedIndex) ?? raft.basePosition.term, index: raft.appliedIndex)
  }

  /// What a flush brings to the disk: the log up to `position`, and with it the promise that nobody reads below `cutoff`.
  struct FlushMark: Sendable {
    var position: LogPosition
    var cutoff: HybridTime
    var cuts: [TabletCut]
  }

  /// Saves what has to survive beside the documents (see `TabletMeta`). Returns what a flush that starts after this call
  /// covers, or nil if nothing was ever applied.
  func saveMeta() throws -> FlushMark? {
    guard let store, !isDamaged, raft.appliedIndex.raw > 0, unwritten == nil else { return nil }
    if appliedTime > .zero {
      retries.expire(at: appliedTime)
      let windowStart = appliedTime.subtracting(microseconds: environment.settings.historyMicroseconds)
      historyCutoff = max(historyCutoff, min(windowStart, neededHistoryStart))
      garbage.mark(at: appliedTime)
    }
    let position = appliedPosition
    let meta = TabletMeta(
      position: position, time: appliedTime, configuration: raft.configuration(at: position.index), retries: retries,
      ledger: ledger, cuts: cuts, historyCutoff: historyCutoff,
      handedOver: handedOver.flatMap { $0.index == position.index ? $0.transactions : nil })
    var batch = WriteBatch()
    batch.put(.regular, key: TabletMeta.key, value: meta.encoded())
    if !ledger.sharedCommits.spans.isEmpty {
      var all = try SharedCommits(decoding: try store.get(.regular, SharedCommits.key) ?? [])
      all.add(ledger.sharedCommits)
      batch.put(.regular, key: SharedCommits.key, value: all.encoded())
    }
    try store.write(batch, frontier: frontier(at: position, of: store))
    unflushedRunBytes = 0
    return FlushMark(position: position, cutoff: historyCutoff, cuts: cuts)
  }

  /// A flush is complete: the log may be cut behind it, and history collected. Not before: a replica that starts again
  /// takes its cutoff from the meta record, and must not let a read through that misses what was collected.
  func flushed(through mark: FlushMark) {
    isFlushing = false
    storeIsFull = false
    guard !isRemoved else { return }
    probe("flush completed")
    durableCutCount = max(durableCutCount, zip(mark.cuts, cuts).prefix { $0 == $1 }.count)
    store?.setHistoryCutoff(mark.cutoff)
    environment.log.released(group: id.rawValue, through: mark.position.index.raw)
  }

  /// The last index that need not stay in memory after a flush.
  /// - Parameter bytesMax: how much of the log may stay for followers that are a little behind.
  func tailStart(of mark: FlushMark, bytesMax: Int) -> LogIndex {
    let start = tailStart(before: mark.position.index, bytesMax: bytesMax)
    // The log before a cut has rows of other tablets. Without its first entry, a new replica has to begin with a checkpoint.
    return mark.cuts.isEmpty ? start : max(start, LogIndex(1))
  }

  private func tailStart(before index: LogIndex, bytesMax: Int) -> LogIndex {
    let base = raft.basePosition.index
    guard index > base else { return base }
    var bytes = 0
    var start = index
    for entry in raft.entries(from: base.next, through: index).reversed() {
      if case .command(let command) = entry.payload { bytes += command.count }
      if bytes > bytesMax { break }
      start = LogIndex(entry.index.raw - 1)
    }
    // A leader keeps no more than its slowest follower needs.
    guard raft.role == .leader else { return start }
    let slowest = raft.progress().map { max($0.match, checkpoints[$0.id] ?? .zero) }.min() ?? index
    return max(start, min(slowest, index))
  }
}
