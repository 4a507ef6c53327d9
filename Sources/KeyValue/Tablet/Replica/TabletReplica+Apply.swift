import Coding
import Keys
import Logging
import MVCC
import Raft
import Storage

extension TabletReplica {
  private static let applyBytesMax = 512 << 10
  /// What is committed is applied for so long in one turn. A heartbeat must not wait for more.
  private static let applyNanosecondsMax: UInt64 = 20_000_000

  /// Brings the store up to what is committed, then answers the operations that were waiting for it. Where that is much,
  /// the rest is left for the next turn, so that the loop sees to everything else in between.
  func applyCommitted() {
    guard let store, !isInstalling, !isRemoved, !isDamaged, dueFork?.isRunning != true, dueRuns?.isRunning != true
    else { return }
    var batchCount = 0
    let begun = now
    while raft.appliedIndex < announced {
      guard batchCount < environment.settings.appliedBatchesMax, now - begun <= Self.applyNanosecondsMax else {
        probe("what is committed is applied in several turns")
        isBehind = true
        return turns.mark(self)
      }
      batchCount += 1
      withdrawReadOffer()
      let entries: AppliedEntries
      if let unwritten {
        entries = unwritten
      } else {
        let next = applicable(
          raft.entries(from: raft.appliedIndex.next, through: announced, maxBytes: Self.applyBytesMax))
        guard let last = next.last else { return }
        do {
          guard let some = try digest(next, into: store) else {
            return turns.add(dueRuns == nil ? .fork(self) : .ingest(self))
          }
          entries = some
        } catch {
          return storeFailed(error, "cannot read its log up to index \(last.index.raw)")
        }
      }
      do {
        // Much of what transactions put into the log changes no row. That the store's frontier stays behind then does no harm:
        // what is applied again after a crash begins at the position of `TabletMeta`, and comes to the same.
        if !entries.batch.isEmpty { try store.write(entries.batch, frontier: frontier(at: entries.last, of: store)) }
      } catch StorageError.noSpace {
        // Retries, ledger and time are ahead of the store meanwhile: nobody may save them.
        probe("full disk holds up a store")
        unwritten = entries
        storeIsFull = true
        return
      } catch {
        // Every replica has these bytes, and this one could not apply them: its store is broken.
        return storeFailed(error, "cannot apply its log at index \(entries.last.index.raw)")
      }
      if unwritten != nil {
        unwritten = nil
        storeIsFull = false
      }
      raft.applied(through: entries.last.index, effects: &effects)
      if !entries.documents.isEmpty { observer?.applied(entries.documents) }
      while !entries.batch.isEmpty, let watcher = watchers.popLast() { watcher.sleeper.cancel() }
      leader?.applied(through: entries.last.index, ending: entries.ended)
    }
    isBehind = false
  }

  /// What committed entries do to the store, in one atomic batch.
  struct AppliedEntries {
    var batch: WriteBatch
    var documents: [AppliedWrite]
    /// Transactions that have nothing staged here any more.
    var ended: [TransactionID]
    var last: LogPosition
  }

  /// Takes the first of the entries into what is kept beside the store, and makes the batch for it: as many of them as
  /// need not see in the store what others of them have changed.
  /// - Returns: nil where the first of them cuts the tablet in two, and this replica has to make one of the new tablet before;
  ///   or where it has runs that are not in the store yet.
  private func digest(_ entries: [Entry], into store: any Store) throws -> AppliedEntries? {
    var batch = WriteBatch()
    var all: [AppliedWrite] = []
    all.reserveCapacity(entries.count)
    var ended: [TransactionID] = []
    var last: LogPosition?
    /// Transactions whose intents the batch changes.
    var changed: Set<TransactionID> = []
    for entry in entries {
      let handed = handedOver.take()
      guard case .command(let bytes) = entry.payload else {
        if let handed, handed.index.next == entry.index, case .empty = entry.payload, entry.term == raft.term {
          try leader?.inherit(handed.transactions)
        }
        last = entry.position
        continue
      }
      let command =
        if let dueRuns, dueRuns.position == entry.position { dueRuns.command } else {
          try leader?.proposedCommand(at: entry.position) ?? LogCommand(decoding: bytes)
        }
      if command.writes.contains(where: { $0.effect.resolvesIntents(ofOneOf: changed) }) { break }
      let filed = filedRuns(of: command)
      if !filed.isEmpty {
        if last != nil { break }
        guard dueRuns?.position == entry.position, dueRuns?.isDone == true else {
          dueRuns = DueRuns(position: entry.position, command: command)
          return nil
        }
        dueRuns = nil
      }
      if let (cut, time, transactions) = command.cut {
        // The new tablet begins as this one is before the cut.
        if last != nil { break }
        guard dueFork?.index == entry.index, dueFork?.isDone == true else {
          dueFork = DueFork(cut: cut, time: time, index: entry.index, transactions: transactions)
          return nil
        }
        dueFork = nil
        // Another one at the same key was given up.
        if let last = cuts.last, last.key == cut.key {
          forksGivenUp.append(last.child)
          cuts.removeLast()
          durableCutCount = min(durableCutCount, cuts.count)
        }
        cuts.append(cut)
        relations = [:]
        probe("a tablet is cut in two")
      }
      last = entry.position
      for write in command.writes {
        precondition(write.time > appliedTime, "tablet \(id): write at \(write.time) after \(appliedTime)")
        appliedTime = write.time
        let outcome = ledger.apply(write)
        if !outcome.documents.isEmpty {
          batch.put(outcome.documents, at: outcome.time)
          recentWrites?.add(outcome.documents, at: outcome.time, bytesMax: environment.settings.chunkBytes)
          if requiredVersions != nil {
            for case let fence? in outcome.documents.lazy.map({ SchemaFence($0) }) {
              let known = requiredVersions?[fence.relation] ?? 0
              requiredVersions?[fence.relation] = max(known, fence.version)
            }
          }
          garbage.wrote(WriteTally(of: outcome.documents))
          // A transaction that was prepared everywhere commits before the time of its decision's entry.
          let time = if case .decide(let decision, _) = write.effect { decision.commitTime } else { outcome.time }
          all.append((outcome.documents, time))
        }
        if let spilled = outcome.spilled {
          spilled.intents.put(into: &batch, mark: spilled.mark)
          garbage.wrote(spilled.intents.tally)
        }
        if let resolution = outcome.resolution {
          precondition(
            !write.effect.resolvesIntents(ofOneOf: changed), "an entry resolves intents that it changes itself")
          recentWrites = nil
          garbage.wrote(
            try batch.resolve(
              resolution.writes, in: resolution.range, at: resolution.commitTime, reading: store))
        }
        if let transaction = write.effect.transactionOfIntents { changed.insert(transaction) }
        if case .handOver(let transactions) = write.effect { handedOver = (entry.index, transactions) }
        if case .ingest(let run) = write.effect {
          if filed.isEmpty { batch.put(run, at: write.time) }
          unflushedRunBytes += run.byteCount
          recentWrites = nil
        }
        merge(write.effect, into: &batch)
        if let transaction = outcome.ended { ended.append(transaction) }
        retries.record(write.id, floor: write.floor, result: write.result, time: write.time)
      }
    }
    environment.clock.raise(to: appliedTime)
    return last.map { AppliedEntries(batch: batch, documents: all, ended: ended, last: $0) }
  }

  /// Where a write to the store brings it. A flush may have covered more than the meta record that went before it; then
  /// entries are applied again after a restart to a store that is ahead of them, and it stays ahead.
  func frontier(at position: LogPosition, of store: any Store) -> Frontier {
    let reached = Frontier(index: position.index.raw, term: position.term.raw, hybridTime: appliedTime)
    return store.appliedFrontier.map { max($0, reached) } ?? reached
  }

}
