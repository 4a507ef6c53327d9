import MVCC
import Schema

extension TabletLeader {
  /// Deletes entries of a ready index without reading them: each row that has changed had its entry.
  /// - Returns: nil for any other evaluation.
  func removal(ofEntries keys: [[UInt8]], in codec: RowCodec, by payload: MutateRequest.Payload) -> EvaluatedMutation? {
    guard case .rows(let mutation) = payload, case .delete(.points, filter: nil) = mutation.mutation,
      mutation.returning == nil, !mutation.wantsChanges, let indexed = codec.table.indexedTable,
      let index = environment.catalog.current.tables[indexed]?.indexes.first(where: { $0.relation == mutation.table }),
      index.state == .ready, !index.deferral.isDeferrable
    else { return nil }
    return EvaluatedMutation(
      writes: keys.map { DocumentWrite(documentKey: $0, packedRow: nil) },
      result: MutationResult(affectedCount: keys.count, returned: []))
  }
}
