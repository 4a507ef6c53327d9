import Expressions
import Keys
import Operations
import Schema
import Storage
import Values

/// What a mutation comes to: the documents it writes, and the answer for the client once they are committed.
package struct EvaluatedMutation: Sendable {
  /// Each document once. Empty if no row was affected; then there is nothing to propose.
  package var writes: [DocumentWrite]
  package var result: MutationResult

  package init(writes: [DocumentWrite], result: MutationResult) {
    self.writes = writes
    self.result = result
  }
}

/// What must be locked before a mutation is evaluated, so that what it reads stays the newest.
package enum LockScope: Hashable, Sendable {
  /// These document keys, sorted, each once: all that the mutation can read or write.
  case keys([[UInt8]])
  /// Rows in these ranges: `findKeys` says which.
  case ranges([KeyRange])
}

/// Turns mutations of one tablet's rows into writes. It decides nothing about time: the caller holds the locks of
/// `lockScope`, picks the commit time afterwards and proposes the writes.
package struct MutationEvaluator: Sendable {
  package let codec: RowCodec
  /// The tablet's keys, in order.
  package let bounds: [KeyRange]
  package private(set) var context: EvaluationContext
  package let limits: MutationLimits
  let clusterVersion: UInt32
  /// Has the labels of the enumerations that errors quote.
  let catalog: CatalogSnapshot

  package init(
    codec: RowCodec, bounds: [KeyRange], context: EvaluationContext, limits: MutationLimits = MutationLimits(),
    clusterVersion: UInt32 = ClusterVersion.initial, catalog: CatalogSnapshot = .empty
  ) {
    self.catalog = catalog
    self.clusterVersion = clusterVersion
    self.codec = codec
    self.bounds = bounds
    self.context = context
    self.limits = limits
  }

  var table: TableDescriptor { codec.table }
  var rules: RowRules { codec.rules }

  /// Whether an event loop may evaluate a mutation.
  package func isCheap(_ mutation: TableMutation) -> Bool {
    mutation.isBlind || codec.rules.areCheap && mutation.isCheap
  }

  /// From here on, a call that may take long fails once the condition holds.
  package mutating func stop(when isCanceled: @escaping @Sendable () -> Bool) {
    context = context.stopping(when: isCanceled)
  }

  // MARK: - Locks

  /// The locks that a mutation needs.
  /// - Throws: `internal_error` for one that would move rows to other keys: those are known only after it was evaluated, and
  ///   may be in other tablets, so it comes as a delete and an insert.
  package func lockScope(of mutation: TableMutation) throws(MVCCError) -> LockScope {
    try requireMatch(mutation)
    switch mutation.mutation {
    case .insert(let rows, let onConflict):
      if case .update(let assignments, _) = onConflict { try requireKeysStay(assignments) }
      var keys: [[UInt8]] = []
      keys.reserveCapacity(rows.count)
      var isSorted = true
      for row in rows {
        let key = try MutationRun.checking { () throws(SQLError) in try table.documentKey(for: row) }
        if let last = keys.last, !KeyRange.isLess(last, key) { isSorted = false }
        keys.append(key)
      }
      // Rows of a load mostly come in order.
      if !isSorted { keys = Set(keys).sorted { KeyRange.isLess($0, $1) } }
      try requireInside(.points(keys))
      return .keys(keys)
    case .update(let selection, _, let assignments):
      try requireInside(selection)
      try requireKeysStay(assignments)
      return Self.lockScope(of: selection)
    case .delete(let selection, _):
      try requireInside(selection)
      return Self.lockScope(of: selection)
    }
  }

  private func requireKeysStay(_ assignments: [Assignment]) throws(MVCCError) {
    guard table.hasKeyColumn(among: assignments) else { return }
    throw .statement(
      SQLError(.internalError, "an update of key columns came to a tablet, which cannot move rows to other keys"))
  }

  private static func lockScope(of selection: KeySelection) -> LockScope {
    switch selection {
    case .points(let keys): .keys(keys)
    case .ranges(let ranges): .ranges(ranges)
    }
  }

  // MARK: - Evaluation

  /// Evaluates the mutation over the newest versions. The store is not changed.
  /// - Parameters:
  ///   - overlay: what the mutation's transaction has written before.
  ///   - firstKey: of an insert of many rows, the first in key order: behind it there is often nothing.
  /// - Throws: `statement` for rows that break a rule of the table (class 23), and for errors of the expressions.
  package func evaluate(
    _ mutation: TableMutation, reading store: any Store, overlay: OverlayView? = nil, firstKey: [UInt8]? = nil
  ) throws(MVCCError) -> EvaluatedMutation {
    try requireMatch(mutation)
    let reader = RowReader(store: store, codec: codec, historyCutoff: .zero, overlay: overlay)
    var run = MutationRun(self, mutation, reading: reader, at: .max)
    switch mutation.mutation {
    case .insert(let rows, _) where mutation.isBlind: try run.replace(rows)
    case .insert(let rows, .fail): try run.insert(rows, skipsTaken: false, firstKey: firstKey)
    case .insert(let rows, .doNothing): try run.insert(rows, skipsTaken: true, firstKey: firstKey)
    case .insert(let rows, .update(let assignments, let filter)): try run.upsert(rows, assignments, where: filter)
    case .delete(.points(let keys), _) where mutation.isBlind:
      try requireInside(.points(keys))
      try run.erase(keys)
    case .update(let selection, let filter, let assignments):
      try requireInside(selection)
      try run.update(selection, filter: filter, assignments)
    case .delete(let selection, let filter):
      try requireInside(selection)
      try run.delete(selection, filter: filter)
    }
    return run.finish()
  }

  /// The keys of the rows that the mutation would change as of a time, sorted: what has to be locked before it is
  /// evaluated, where the mutation does not name them itself.
  /// - Parameter countMax: the search ends with so many of them, and says where to go on.
  package func findKeys(
    of mutation: TableMutation, reading reader: RowReader, at time: HybridTime, countMax: Int = .max
  ) throws(MVCCError) -> FoundKeys {
    try requireMatch(mutation)
    let selection: KeySelection
    let filter: Expression?
    switch mutation.mutation {
    case .insert: return FoundKeys(keys: [])
    case .update(let all, let condition, _): (selection, filter) = (all, condition)
    case .delete(let all, let condition): (selection, filter) = (all, condition)
    }
    try requireInside(selection)
    var search = KeySearch(reader: reader, time: time, context: context, limits: limits)
    search.countMax = countMax
    return try search.keys(selection, filter)
  }

  /// The keys of the rows that a read yields as of a time, sorted: what `FOR UPDATE` has to lock.
  /// - Parameter limited: whether the read's limit ends the search.
  package func findKeys(
    of read: TableRead, reading reader: RowReader, at time: HybridTime, limited: Bool
  ) throws(MVCCError) -> FoundKeys {
    guard read.table == table.id else { throw .wrongTablet }
    guard read.schemaVersion == table.version else { throw .schemaChanged(current: table.version) }
    try requireInside(read.selection)
    var search = KeySearch(reader: reader, time: time, context: context, limits: limits)
    if limited, case .rows(_, let limit?) = read.pipeline.output { search.countMax = limit }
    return try search.keys(read.selection, read.pipeline.filter)
  }

  /// The rows at locked keys through the read's pipeline, in their newest versions, or as of a time.
  package func readLocked(
    _ read: TableRead, keys: [[UInt8]], reading store: any Store, overlay: OverlayView?, at time: HybridTime = .max
  ) throws(MVCCError) -> MutationResult {
    let reader = RowReader(store: store, codec: codec, historyCutoff: .zero, overlay: overlay)
    var read = read
    read.selection = .points(keys)
    var batchLimits = BatchLimits()
    batchLimits.rowsMax = limits.writesMax
    batchLimits.bytesMax = limits.memoryMax
    let executor = ReadExecutor(reader: reader, bounds: bounds, context: context)
    let batch = try executor.execute(read, at: time, limits: batchLimits)
    guard batch.resume == nil else { throw .statement(limits.error) }
    return MutationResult(affectedCount: batch.rows.count, returned: batch.rows)
  }

  private func requireMatch(_ mutation: TableMutation) throws(MVCCError) {
    guard mutation.table == table.id else { throw .wrongTablet }
    guard mutation.schemaVersion == table.version else { throw .schemaChanged(current: table.version) }
  }

  private func requireInside(_ selection: KeySelection) throws(MVCCError) {
    let isInside =
      switch selection {
      case .points(let keys): keys.allSatisfy { bounds.contains($0) }
      case .ranges(let ranges): ranges.allSatisfy { $0.isEmpty || bounds.intersection($0) == [$0] }
      }
    guard isInside else { throw .wrongTablet }
  }
}

extension TableMutation {
  /// The same, for just these rows: of those that were found and locked.
  package func restricted(to keys: [[UInt8]]) -> TableMutation {
    var restricted = self
    switch mutation {
    case .insert: break
    case .update(_, let filter, let assignments):
      restricted.mutation = .update(.points(keys), filter: filter, assignments)
    case .delete(_, let filter): restricted.mutation = .delete(.points(keys), filter: filter)
    }
    return restricted
  }
}
