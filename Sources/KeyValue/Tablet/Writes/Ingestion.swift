import Keys
import MVCC
import Operations
import Schema
import Values

/// A request to commit a sorted run in one tablet ("A bulk write" on the module's page).
package struct Ingestion: Sendable {
  package var relation: TableID
  package var version: UInt32
  /// The snapshot that the run was made from, where others write to the relation.
  package var snapshot: HybridTime?
  package var run: SortedRun

  package init(relation: TableID, version: UInt32, snapshot: HybridTime?, run: SortedRun) {
    self.relation = relation
    self.version = version
    self.snapshot = snapshot
    self.run = run
  }

  /// The answer has the positions of the skipped entries as one row, if there are any.
  func result(skipping positions: [Int]) -> MutationResult {
    MutationResult(
      affectedCount: run.count - positions.count,
      returned: positions.isEmpty ? [] : [positions.map { .int8(Int64($0)) }])
  }

  /// The entries that the tablet has skipped.
  package func skipped(in result: MutationResult) -> SortedRun {
    guard var positions = result.returned.first?[...] else { return SortedRun() }
    return run.filter { position, _ in
      guard case .int8(Int64(position))? = positions.first else { return false }
      positions.removeFirst()
      return true
    }
  }
}
