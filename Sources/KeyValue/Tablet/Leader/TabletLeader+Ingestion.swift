import Keys
import MVCC
import Schema
import Storage
import Values

/// The leader's part of a bulk write. A run takes no row locks: it skips the keys that the tablet knows, and until it is applied
/// other writes within its span are told to come again.
extension TabletLeader {
  func ingest(_ ingestion: Ingestion, for operation: WriteOperation) {
    let span = ingestion.run.span
    switch target(of: ingestion.relation, version: ingestion.version, in: nil) {
    case .failure(let refused): return complete(operation, refused.answer)
    case .success(let target):
      if tablet.hasGivenAway(.points([ingestion.run.lastKey])) {
        return complete(operation, tablet.answerToGivenAway())
      }
      guard target.bounds.contains(where: { $0.contains(span.lower) && $0.contains(ingestion.run.lastKey) }) else {
        return complete(operation, .moved)
      }
    }
    // A tombstone that was collected would no longer keep its key out.
    if let snapshot = ingestion.snapshot, snapshot < tablet.historyCutoff {
      return complete(operation, .failed(.snapshotTooOld))
    }
    guard let store = tablet.store, ingesting.values.allSatisfy({ $0.intersection(span).isEmpty }) else {
      return complete(operation, .notReady)
    }
    var known: Set<[UInt8]>
    do { known = try ingestion.run.keys(knownTo: store) } catch {
      return complete(operation, tablet.answer(for: .storage(error)))
    }
    known.formUnion(locks.keys(in: span) + unapplied.keys(in: span))
    let (run, skipped) = Self.divide(ingestion.run, skipping: known.sorted(by: KeyRange.isLess)[...])
    if !skipped.isEmpty { probe("a run skips keys that others have written") }
    operation.result = ingestion.result(skipping: skipped)
    if run.isEmpty { return complete(operation, operation.answer) }
    (operation.run, operation.time) = (run, environment.clock.now())
    ingesting[operation.request.id] = span
    queue.append(.write(operation))
    turns.mark(tablet)
  }

  /// - Parameter known: sorted.
  private static func divide(_ run: SortedRun, skipping known: ArraySlice<[UInt8]>) -> (SortedRun, skipped: [Int]) {
    if known.isEmpty { return (run, []) }
    var (known, skipped) = (known, [Int]())
    let kept = run.filter { position, key in
      while let first = known.first, KeyRange.isLess(first, key) { known.removeFirst() }
      guard known.first == key else { return true }
      skipped.append(position)
      return false
    }
    return (kept, skipped)
  }

  /// Whether a run that is not applied yet may have one of the keys.
  func isBeingIngested(oneOf keys: [[UInt8]]) -> Bool {
    guard !ingesting.isEmpty, ingesting.values.contains(where: { keys.contains(where: $0.contains) }) else {
      return false
    }
    probe("a write waits for a run")
    return true
  }
}
