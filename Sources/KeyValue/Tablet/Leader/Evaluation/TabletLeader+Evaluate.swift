import Keys
import MVCC
import Operations
import Raft
import Schema
import Storage
import Values

/// A request has its locks, and computes its documents and its answer.
extension TabletLeader {
  /// The operation holds its locks: computes what it writes, at the newest versions. A write of its own is queued for
  /// consensus; a transaction's waits for the commit.
  func evaluate(_ operation: WriteOperation) {
    if let refusal = tablet.refusal(MutateAnswer.self) {
      probe("leadership or lease lost while a write waited")
      return complete(operation, refusal)
    }
    guard let evaluation = Evaluation(of: operation, at: self) else { return complete(operation, .notReady) }
    operation.answeredAfter = max(operation.answeredAfter, unapplied.lastIndex(of: operation.keys))
    do throws(MVCCError) {
      if case .documents(let documents) = operation.request.payload {
        for document in documents {
          if let fence = SchemaFence(document) { raise(fence) }
        }
        operation.documents = documents
        operation.result = MutationResult(affectedCount: documents.count, returned: [])
      } else if operation.onlyHolds {
        operation.evaluatedKeys = operation.keys
      } else if let table = operation.request.table {
        switch target(of: table.id, version: table.version, in: operation.request.transaction) {
        case .failure(let refused): return complete(operation, refused.answer)
        case .success(let target):
          if !operation.isInsert {
            try evaluation.requireSnapshot(operation, target)
            if isSliced(operation) {
              return evaluateInSlices(operation, target)
            }
          }
          guard try evaluate(operation, keys: operation.keys, target, evaluation) else { return }
          // A key that is taken is said to be, also where it was taken after the snapshot.
          if operation.isInsert { try evaluation.requireSnapshot(operation, target) }
        }
      }
    } catch {
      return completeInOrder(operation, tablet.answer(for: error))
    }
    guard runProgram(of: operation, evaluation) else { return decline(operation) }
    if let transaction = operation.transaction { return keep(operation, in: transaction, evaluation) }
    if operation.documents.isEmpty { return completeInOrder(operation, operation.answer) }
    operation.time = environment.clock.now()
    queue.append(.write(operation))
    turns.mark(tablet)
  }

  /// - Returns: false where a thread has begun to evaluate the rows.
  func evaluate(
    _ operation: WriteOperation, keys: [[UInt8]], _ target: WriteTarget, _ evaluation: Evaluation
  ) throws(MVCCError) -> Bool {
    let store = evaluation.store
    let overlay: OverlayView? =
      if operation.isBlind {
        nil
      } else if operation.readTime == nil {
        self.overlay(over: keys, of: operation.transaction)
      } else {
        operation.transaction.map { view(of: $0, scanning: .points([])) }
      }
    let reader = RowReader(store: store, codec: target.codec, historyCutoff: .zero, overlay: overlay)
    let found = FoundRowCheck(operation, of: target.codec.table, reading: reader, at: self)
    let present = try found.remaining(of: keys)
    let rows = RowEvaluation(
      payload: operation.request.payload, keys: present, target: target, store: store, overlay: overlay,
      readTime: operation.readTime, changedRows: operation.changedRows,
      versions: try versions(of: present, for: operation, target, reader, evaluation))
    guard let evaluated = try result(of: rows, for: operation) else { return false }
    if evaluated.result.returned.isEmpty { try found.requireUnchangedDuringProbe(keys, target, evaluation) }
    operation.changedRows = nil
    operation.evaluatedKeys = keys
    operation.storage = target.codec.table.storage
    operation.documents = evaluated.writes
    if case .rows(let mutation) = operation.request.payload, mutation.recordsSteps {
      operation.request.recordSteps(of: mutation, in: &operation.documents)
    }
    operation.add(evaluated.result)
    let missesRows =
      if case .lock = operation.request.payload {
        evaluated.result.affectedCount < keys.count && operation.readTime == nil && !operation.onlyWaits
      } else {
        // What a request names by key it does not mean under another one.
        evaluated.writes.count < keys.count && !operation.isInsert && !operation.namesRows
      }
    if missesRows { try found.requireUnmoved(keys) }
    return true
  }

  /// - Returns: nil unless the request asks for the versions of its rows.
  private func versions(
    of keys: [[UInt8]], for operation: WriteOperation, _ target: WriteTarget, _ reader: RowReader,
    _ evaluation: Evaluation
  ) throws(MVCCError) -> [RowVersion: [[UInt8]]]? {
    guard case .lock(_, let locking) = operation.request.payload, let mark = locking.tellsVersionsSince else {
      return nil
    }
    // Above READ COMMITTED, `requireSnapshot` has dealt with newer rows.
    let newer = evaluation.context?.isolation == .readCommitted ? try evaluation.newer(among: keys, target) : []
    return try reader.versions(of: keys, since: mark, newer: Set(newer))
  }
}
