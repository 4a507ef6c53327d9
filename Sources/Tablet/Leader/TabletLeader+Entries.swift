import MVCC
import Schema

extension TabletLeader {
  /// Deletes entries of a ready index without reading them: each row that has changed had its entry.
  /// - Returns: nil for any other evaluation.
  func removal(ofEntries rows: RowEvaluation) -> EvaluatedMutation? {
    guard case .rows(let mutation) = rows.payload, case .delete(.points, filter: nil) = mutation.mutation,
      mutation.returning == nil, !mutation.wantsChanges, let indexed = rows.evaluator.codec.table.indexedTable,
      let index = environment.catalog.current.tables[indexed]?.indexes.first(where: { $0.relation == mutation.table }),
      index.state == .ready, !index.deferral.isDeferrable
    else { return nil }
    return EvaluatedMutation(
      writes: rows.keys.map { DocumentWrite(documentKey: $0, packedRow: nil) },
      result: MutationResult(affectedCount: rows.keys.count, returned: []))
  }
}
