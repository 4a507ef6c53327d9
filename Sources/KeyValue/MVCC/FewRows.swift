import Expressions
import Keys
import Operations
import Schema
import Values

// Searches that an event loop may run.

extension ReadExecutor {
  /// Nil where the read has more rows, looks at many versions, is costly, or fails.
  package func fewRows(of read: TableRead, at time: HybridTime, rowsMax: Int) -> [Row]? {
    var limits = BatchLimits()
    (limits.rowsMax, limits.versionsInAllMax) = (rowsMax, 2_000)
    guard read.pipeline.isCheap, let batch = try? execute(read, at: time, limits: limits), batch.resume == nil,
      (try? reader.requireUncollected(at: time)) != nil
    else { return nil }
    return batch.rows
  }
}

extension TableMutation {
  /// A search for those of some rows that it may change. The costly parts of its condition count as true.
  package func cheapSearch(among keys: [[UInt8]]) -> TableMutation {
    let cheap = filter?.conjuncts.filter(\.isCheap) ?? []
    let condition = cheap.count > 1 ? .and(cheap) : cheap.first
    var search = self
    search.mutation = .delete(.points(keys), filter: condition?.isCheap == true ? condition : nil)
    return search
  }
}
