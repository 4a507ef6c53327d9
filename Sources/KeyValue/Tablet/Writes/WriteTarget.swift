import Keys
import MVCC
import Operations
import Schema
import Storage
import Values

/// What must be locked before a mutation is evaluated, so that what it reads stays the newest.
package enum LockScope: Hashable, Sendable {
  /// These document keys, sorted, each once: all that the mutation can read or write.
  case keys([[UInt8]])
  /// Rows in these ranges: `findKeys` says which.
  case ranges([KeyRange])
}

/// The rows that a tablet has of one relation, as one request may lock and change them. It refuses what names other keys or another
/// version, and hands the rest to the relation's evaluator.
///
/// It decides nothing about time: the leader holds the locks of `lockScope`, picks the commit time afterwards and proposes the writes.
package final class WriteTarget: Sendable {
  package let codec: RowCodec
  /// The tablet's keys, in order.
  package let bounds: [KeyRange]
  package let limits: MutationLimits
  /// Has the cluster version, and the labels of the enumerations that errors quote.
  package let catalog: CatalogSnapshot
  /// A call that may take long fails once this is true.
  package let isCanceled: (@Sendable () -> Bool)?
  private let evaluator: any RelationEvaluator

  package init(
    codec: RowCodec, bounds: [KeyRange], evaluator: any RelationEvaluator, limits: MutationLimits = MutationLimits(),
    catalog: CatalogSnapshot = .empty, isCanceled: (@Sendable () -> Bool)? = nil
  ) {
    self.codec = codec
    self.bounds = bounds
    self.evaluator = evaluator
    self.limits = limits
    self.catalog = catalog
    self.isCanceled = isCanceled
  }

  /// The same, for work that stops at a mark.
  func stopping(at mark: CancellationMark) -> WriteTarget {
    WriteTarget(codec: codec, bounds: bounds, evaluator: evaluator, limits: limits, catalog: catalog) { mark.isSet }
  }

  private var table: TableDescriptor { codec.table }

  /// Whether an event loop may evaluate a mutation.
  func isCheap(_ mutation: TableMutation) -> Bool { mutation.isBlind || evaluator.hasCheapChecks && mutation.isCheap }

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
        let key = try key(of: row)
        if let last = keys.last, !KeyRange.isLess(last, key) { isSorted = false }
        keys.append(key)
      }
      // Rows of a load mostly come in order.
      if !isSorted { keys = Set(keys).sorted { KeyRange.isLess($0, $1) } }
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
  ///   - firstKey: the least key of an insert's rows, from its `lockScope`.
  package func evaluate(
    _ mutation: TableMutation, reading store: any Store, overlay: OverlayView? = nil, firstKey: [UInt8]? = nil
  ) throws(MVCCError) -> EvaluatedMutation {
    try requireMatch(mutation)
    switch mutation.mutation {
    case .insert(let rows, _): if mutation.isBlind { return try put(rows, firstKey: firstKey) }
    case .update(let selection, _, _): try requireInside(selection)
    case .delete(let selection, _):
      try requireInside(selection)
      if mutation.isBlind, case .points(let keys) = selection { return try erase(keys, areMoved: mutation.movesRows) }
    }
    let reader = RowReader(store: store, codec: codec, historyCutoff: .zero, overlay: overlay)
    return try evaluator.writes(of: mutation, firstKey: firstKey, by: reader, in: self)
  }

  /// Packs rows, whatever is at their keys.
  private func put(_ rows: [Row], firstKey: [UInt8]?) throws(MVCCError) -> EvaluatedMutation {
    var pending = PendingWrites(limits: limits)
    for row in rows {
      let key = if rows.count == 1, let firstKey { firstKey } else { try key(of: row) }
      do { try pending.put(write(of: row, at: key)) } catch { throw .statement(error) }
    }
    return EvaluatedMutation(writes: pending.writes, result: MutationResult(affectedCount: rows.count, returned: []))
  }

  /// Leaves a tombstone at each key, whatever is there.
  private func erase(_ keys: [[UInt8]], areMoved: Bool) throws(MVCCError) -> EvaluatedMutation {
    var pending = PendingWrites(limits: limits)
    for key in keys {
      let tombstone = DocumentWrite(documentKey: key, packedRow: nil, fate: areMoved ? .moved : .deleted)
      do { try pending.put(tombstone) } catch { throw .statement(error) }
    }
    return EvaluatedMutation(writes: pending.writes, result: MutationResult(affectedCount: keys.count, returned: []))
  }

  /// - Throws: `wrongTablet` where the tablet does not have the row's key.
  package func key(of row: Row) throws(MVCCError) -> [UInt8] {
    let key: [UInt8]
    do { key = try table.documentKey(for: row) } catch { throw .statement(error) }
    guard bounds.contains(key) else { throw .wrongTablet }
    return key
  }

  /// The row in its stored form.
  package func write(of row: Row, at key: [UInt8]) throws(SQLError) -> DocumentWrite {
    var packed: [UInt8] = []
    try codec.encode(row, into: &packed)
    return DocumentWrite(documentKey: key, packedRow: packed)
  }

  /// The keys of the rows that the mutation would change as of a time, sorted: what has to be locked before it is
  /// evaluated, where the mutation does not name them itself.
  /// - Parameter countMax: the search ends with so many of them, and says where to go on.
  package func findKeys(
    of mutation: TableMutation, reading reader: RowReader, at time: HybridTime, countMax: Int = .max
  ) throws(MVCCError) -> FoundKeys {
    try requireMatch(mutation)
    switch mutation.mutation {
    case .insert: return FoundKeys(keys: [])
    case .update(let selection, let filter, _), .delete(let selection, let filter):
      try requireInside(selection)
      let search = table.read([], of: selection, where: filter)
      return try evaluator.keys(of: search, countMax: countMax, by: reader, at: time, in: self)
    }
  }

  /// The keys of the rows that a read yields as of a time, sorted: what `FOR UPDATE` has to lock.
  /// - Parameter limited: whether the read's limit ends the search.
  package func findKeys(
    of read: TableRead, reading reader: RowReader, at time: HybridTime, limited: Bool
  ) throws(MVCCError) -> FoundKeys {
    guard read.table == table.id else { throw .wrongTablet }
    guard read.schemaVersion == table.version else { throw .schemaChanged(current: table.version) }
    try requireInside(read.selection)
    return try evaluator.keys(
      of: read, countMax: limited ? read.rowLimit ?? .max : .max, by: reader, at: time, in: self)
  }

  /// A search that an event loop may run. Nil where the read has more rows, looks at many versions, is costly, or fails.
  func fewRows(of read: TableRead, reading reader: RowReader, at time: HybridTime) -> [Row]? {
    var limits = BatchLimits()
    limits.rowsMax = LeaderWrite.rowsMax
    limits.versionsInAllMax = 2_000
    guard read.isCheap,
      let batch = try? evaluator.batch(of: read, by: reader, within: bounds, at: time, resume: nil, limits: limits),
      batch.resume == nil, (try? reader.requireUncollected(at: time)) != nil
    else { return nil }
    return batch.rows
  }

  /// The rows at locked keys through the read's pipeline, in their newest versions, or as of a time.
  /// - Parameter versions: the same keys by the versions of their rows. Each row then gets its version as one more column.
  package func readLocked(
    _ read: TableRead, keys: [[UInt8]], versions: [RowVersion: [[UInt8]]]? = nil, by reader: RowReader,
    at time: HybridTime = .max
  ) throws(MVCCError) -> MutationResult {
    if let versions {
      var all = MutationResult.none
      for version in RowVersion.allCases {
        guard let own = versions[version] else { continue }
        var found = try readLocked(read, keys: own, by: reader, at: time)
        for place in found.returned.indices { found.returned[place].append(.int2(version.rawValue)) }
        if versions.count == 1 { return found }
        all.add(found)
      }
      return all
    }
    var read = read
    read.selection = .points(keys)
    var batchLimits = BatchLimits()
    batchLimits.rowsMax = limits.writesMax
    batchLimits.bytesMax = limits.memoryMax
    batchLimits.isCanceled = isCanceled
    let batch = try evaluator.batch(of: read, by: reader, within: bounds, at: time, resume: nil, limits: batchLimits)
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
