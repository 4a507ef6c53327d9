import Keys
import Plan
import Schema
import SessionState

/// Queries that may miss what is newest, so that the nearest replica can answer them (`apus.read_staleness`).
extension SQLSession {
  /// The time as of which a statement reads; nil where it has to see what is newest. What is written must not depend on old
  /// rows, so this is for read-only transactions, and for queries outside of blocks.
  func staleTime(writes: Bool, query: () -> SelectPlan?) -> HybridTime? {
    guard !writes, readTime == nil, transaction?.wantsNewest == false, settings.isReadOnly || isAlone else {
      return nil
    }
    let milliseconds = settings.stalenessMilliseconds
    if milliseconds == 0 { return nil }
    let query = query()
    // The plan was made before the transaction had a time, so its policies would judge by the present alone.
    if query?.hasReadingPolicy ?? dataPlane.catalog.hasReadingPolicies { return nil }
    let now = clock.wallMicroseconds()
    let oldest = HybridTime(microseconds: now - min(now, UInt64(milliseconds) * 1000))
    return lastDefinition(after: oldest, for: isAlone ? query : nil) ?? oldest
  }

  /// When a definition that a query may use has last changed. Older rows under the newer definition would be a state that
  /// never was: a new column without its values, or a name with the rows of another table.
  /// - Parameter query: nil where any relation may be read.
  private func lastDefinition(after time: HybridTime, for query: SelectPlan?) -> HybridTime? {
    let catalog = dataPlane.catalog
    guard catalog.revisions.latest > time else { return nil }
    let read = query.map { Set($0.tables.map(\.id)) }
    let database = databasePlane.flatMap { dataPlane.cluster.catalog.schema(named: $0.database.prefix)?.id }
    var last: HybridTime?
    for (id, revision) in catalog.revisions.objects where revision.time > last ?? time {
      if id == database { last = revision.time }
      guard let object = catalog.tables[id], !object.isOfSession || object.schema == temporarySchema else { continue }
      let hasRows = object.isStored || object.partition != nil
      // A plan does not say which views, functions, schemas and roles it has come from.
      let isUsed =
        hasRows
        ? read?.contains(object.indexedTable ?? object.partition?.table ?? id) ?? true
        : object.view != nil || object.function != nil || object.isShared
          || object.isSchema && !object.isOfOtherDatabase
      if isUsed { last = revision.time }
    }
    return last
  }
}

extension SelectPlan {
  /// Whether one of its policies reads a table, or calls a function that may do so.
  fileprivate var hasReadingPolicy: Bool {
    containsQuery { query in
      query.subqueries.contains { $0.routineCall?.isOfPolicy == true || $0.isOfPolicy && !$0.query.tables.isEmpty }
    }
  }
}
