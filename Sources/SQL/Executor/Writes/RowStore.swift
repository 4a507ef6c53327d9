import Expressions
import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// Stores the changes of one table's rows through the gateway.
struct RowStore: Sendable {
  typealias Parts = TableWrites.Parts

  let writes: TableWrites
  let keyValues: KeyValueTransaction
  /// Nil where each new value of a global key is probed.
  var spared: SparedProbes?

  var table: TableDescriptor { writes.table }

  /// - Throws: 40001 where an index is gone.
  init(_ table: TableDescriptor, _ keyValues: KeyValueTransaction) throws(SQLError) {
    (writes, self.keyValues) = (try TableWrites.of(table, in: keyValues.base.catalog), keyValues)
  }

  /// - Parameter mark: where streams of changes are to place the rows, if that is earlier than now.
  /// - Parameter areEarly: whether some of the rows may lie in a region that is not theirs.
  /// - Throws: 23505 or 23P01 for a claim that is refused.
  func write(
    _ changes: [RowChange], _ parts: Parts = .all, behind mark: SavepointMark? = nil, in session: SessionContext? = nil,
    areEarly: Bool = false
  ) async throws(SQLError) {
    var models: [TableID: IndexModels] = [:]
    for index in writes.indexes where index.entries.hasModels && !parts.isDisjoint(with: .indexes) {
      let rows = changes.filter { !$0.keeps(index.columns) }.flatMap { [$0.old, $0.new].compactMap { $0 } }
      if !rows.isEmpty { models[index.relation.id] = try await keyValues.models(of: index.entries, for: rows) }
    }
    var own = try writes.writes(of: changes, parts, models: models)
    own.batch.number(as: (mark ?? keyValues.mark()).sequence + 1)
    if areEarly, keyValues.base.catalog.isOpen(.earlyRows) { own.batch.markEarly() }
    if let session { own.batch.check(table.id, in: session) }
    if !own.rekeyed.isEmpty {
      _ = try await keyValues.lock(own.rekeyed, in: table, TableWrites.Writes.locking, seeing: .newest)
    }
    do throws(SQLError) {
      // The holder of an exclusion constraint's lock must meet no entry of a writer that waits for it.
      // A write that will fail needs no lock, and waiting for one could end in a deadlock that hides its error.
      let willFail = own.excluded.isEmpty ? false : try await meetsObstacle(own, of: changes)
      for (exclusion, rows) in own.excluded where !willFail { try await lock(rows, for: exclusion) }
      if own.global.isEmpty {
        try await keyValues.write(own.batch)
      } else {
        try await claim(own, ofOneRow: changes.count == 1)
      }
      for (exclusion, rows) in own.excluded { try await check(rows, by: exclusion) }
      // The obstacle has gone meanwhile.
      for (exclusion, rows) in own.excluded where willFail {
        try await lock(rows, for: exclusion)
        try await check(rows, by: exclusion)
      }
    } catch { throw explained(error) }
  }

  /// Writes a batch that takes values of global keys.
  private func claim(_ own: TableWrites.Writes, ofOneRow: Bool) async throws(SQLError) {
    try await own.global.make(in: keyValues, sparing: spared) { () throws(SQLError) in
      let mark = keyValues.mark()
      do throws(SQLError) { try await keyValues.write(own.batch) } catch {
        let earlier = own.global.before(error.constraint, of: table)
        guard error.state == .uniqueViolation, ofOneRow, !earlier.isEmpty else { throw error }
        try await keyValues.rollback(to: mark)
        throw try await (spared?.judge(earlier).claims ?? earlier).refusal(.waiting, in: keyValues) ?? error
      }
    }
  }

  /// Takes the stronger locks of written rows whose unique keys change. Waiting for them with the weaker ones could deadlock.
  func lockKeysIfFree(of changes: [RowChange]) async throws(SQLError) -> Bool {
    let keys = try writes.rekeyed(by: changes)
    do throws(SQLError) {
      _ = try await keyValues.lock(keys, in: table, RowLocking(strength: .update, policy: .noWait), seeing: .newest)
      return true
    } catch {
      guard error.state == .lockNotAvailable else { throw error }
      return false
    }
  }

  // MARK: Deferrable constraints

  /// Judges the provisional entries of rows. Those that are gone since ask for nothing.
  func settle(_ rows: [Row], in descriptor: IndexDescriptor) async throws(SQLError) {
    guard let index = writes.indexes.first(where: { $0.relation.id == descriptor.relation }) else { return }
    if descriptor.isExclusion {
      let exclusion = try Exclusion(descriptor, of: table, in: keyValues.base.catalog)
      let keys = try rows.map { row throws(SQLError) in try table.documentKey(for: row) }
      let present = try await exclusion.rows(at: keys.filter { table.holds($0) }, reading: newestRows)
      try await lock(present, for: exclusion)
      return try await check(present, by: exclusion)
    }
    var (keys, known): ([[UInt8]], Set<[UInt8]>) = ([], [])
    for row in rows {
      guard let provisional = try index.entries.entry(for: row, isProvisional: true),
        let entry = try index.entries.entry(for: row)
      else { continue }
      let key = try index.relation.documentKey(for: provisional)
      // An entry with a NULL meets no other in either form.
      guard index.relation.holds(key), key != (try index.relation.documentKey(for: entry)) else { continue }
      if known.insert(key).inserted { keys.append(key) }
    }
    let found = try await keyValues.lock(
      keys, in: index.relation, RowLocking(strength: .update, policy: .wait), seeing: .newest)
    keys.removeAll { found[$0] == nil }
    var batch = WriteBatch()
    batch.delete(keys, from: index.relation)
    // Included columns may have changed since the row was queued.
    let entries = keys.compactMap { key -> Row? in
      guard var entry = found[key], let tie = descriptor.layout(of: table).tiePosition else { return nil }
      entry[tie] = .bytes([])
      return entry
    }
    batch.insert(entries, into: index.relation)
    do throws(SQLError) { try await keyValues.write(batch) } catch { throw explained(error) }
  }

  // MARK: Exclusion constraints

  /// Whether one of some exclusion constraints would refuse a new row.
  /// - Throws: 40001 above `READ COMMITTED`, where the snapshot lacks that version of the other row.
  func excludes(_ row: Row, by names: [String]) async throws(SQLError) -> Bool {
    for index in writes.indexes where names.contains(index.entries.index.name) {
      guard let exclusion = index.exclusion else { continue }
      var obstacle = try await lastingObstacle(to: [row], by: exclusion)
      if obstacle == nil {
        try await lock([row], for: exclusion)
        obstacle = try await exclusion.obstacles(to: [row], reading: newestRows)[0]
      }
      guard let obstacle else { continue }
      if keyValues.base.options.isolation > .readCommitted,
        try await keyValues.lock([obstacle], in: table, Conflicts.watching, seeing: .snapshot).isEmpty
      {
        throw SQLError.concurrentUpdate()
      }
      return true
    }
    return false
  }

  /// Leaves out the new rows that the newest stored rows exclude by one of some constraints. It takes no lock, so the write may
  /// still refuse others.
  func withoutExcluded(_ given: [Row], by names: [String]) async throws(SQLError) -> [Row] {
    var rows = given
    for index in writes.indexes where names.contains(index.entries.index.name) {
      guard let exclusion = index.exclusion else { continue }
      var kept: [Row] = []
      for start in stride(from: 0, to: rows.count, by: Exclusion.rowsPerLookup) {
        let part = Array(rows[start...].prefix(Exclusion.rowsPerLookup))
        let found = try await exclusion.obstacles(to: part, reading: newestRows)
        let keys = Set(found.compactMap(\.self)).sorted(by: KeyRange.isLess)
        let settled = try await keyValues.lock(keys, in: table, Conflicts.watching, seeing: .newest)
        let lasting = try exclusion.obstacles(to: part, among: keys.compactMap { settled[$0] })
        for (row, obstacle) in zip(part, lasting) where obstacle == nil { kept.append(row) }
      }
      rows = kept
    }
    return rows
  }

  /// Whether a stored row excludes a new one. It does not look for many rows, whose checks would take twice as long.
  private func meetsObstacle(_ own: TableWrites.Writes, of changes: [RowChange]) async throws(SQLError) -> Bool {
    guard changes.count <= Exclusion.rowsPerLookup else { return false }
    let replaced = try changes.compactMap { $0.old ?? $0.new }.map { row throws(SQLError) in
      try table.documentKey(for: row)
    }
    for (exclusion, rows) in own.excluded {
      if try await lastingObstacle(to: rows, besides: replaced, by: exclusion) != nil { return true }
    }
    return false
  }

  /// Looks without the lock of a group. As PostgreSQL does, it waits for a transaction that is changing the row that it finds.
  private func lastingObstacle(to rows: [Row], besides replaced: [[UInt8]] = [], by exclusion: Exclusion)
    async throws(SQLError) -> [UInt8]?
  {
    let found = try await exclusion.obstacles(to: rows, besides: replaced, reading: newestRows)
    guard let key = found.compactMap(\.self).first else { return nil }
    let settled = try await keyValues.lock([key], in: table, Conflicts.watching, seeing: .newest)
    return try exclusion.obstacles(to: rows, among: Array(settled.values)).compactMap(\.self).first
  }

  private func lock(_ rows: [Row], for exclusion: Exclusion) async throws(SQLError) {
    try await keyValues.base.write(inOrder: try exclusion.locks(for: rows), deadline: keyValues.deadline)
  }

  private func check(_ rows: [Row], by exclusion: Exclusion) async throws(SQLError) {
    try await exclusion.check(rows, reading: newestRows)
  }

  private func newestRows(_ read: TableRead) async throws(SQLError) -> [Row] {
    try await keyValues.base.read(
      keyValues.current(read), seeing: .newest(), locking: Exclusion.locking, deadline: keyValues.deadline
    ).all()
  }

  /// An error of an index's relation is one of its table.
  private func explained(_ error: SQLError) -> SQLError {
    if error.state == .undefinedTable, keyValues.base.catalog.tables[table.id] != nil {
      return .tableChanged(table.name)
    }
    guard error.state == .uniqueViolation else { return error }
    var renamed = error
    (renamed.schema, renamed.table) = (table.schema, table.name)
    // A key of the whole table is reported under the table's names.
    if let index = error.constraint.flatMap(table.index(named:)), index.isGlobal, table.scope(of: index) == nil {
      renamed.partition = nil
    }
    return renamed
  }
}

extension RowChange {
  /// Whether it is an update that leaves these columns as they are.
  func keeps(_ positions: [Int]) -> Bool {
    guard let old, let new else { return false }
    return positions.allSatisfy { old[$0].isIdentical(to: new[$0]) }
  }
}

extension SQLError {
  /// Whether another row has refused a claim.
  var refusesClaim: Bool { state == .uniqueViolation || state == .exclusionViolation }

  /// Whether it follows from the values of a row, and leaves the transaction able to go on.
  var isOfRow: Bool { !["08", "25", "40", "53", "55", "57", "58", "72", "XX"].contains(state.code.prefix(2)) }

  static func indexDropped(_ name: String) -> SQLError {
    SQLError(
      .serializationFailure, "index \"\(name)\" was dropped by another statement", hint: "Run the statement again."
    ).with(.changedTable)
  }

  static func tableChanged(_ name: String) -> SQLError {
    SQLError(
      .serializationFailure, "table \"\(name)\" was changed during the statement", hint: "Run the statement again."
    ).with(.changedTable)
  }
}
