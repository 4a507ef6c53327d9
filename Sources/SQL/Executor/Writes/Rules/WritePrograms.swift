import Coding
import Expressions
import KeyValueLayer
import Keys
import Operations
import Schema
import Values

/// The programs that a leader runs for SQL. Each begins with its tag.
package enum WritePrograms: UInt8 {
  case followChanges = 1
  case upsert = 2

  package static let decoder: WriteProgramDecoder = { bytes in
    var reader = ByteReader(bytes)
    do throws(CodingError) {
      switch WritePrograms(rawValue: try reader.readByte()) {
      case .followChanges: return FollowChanges(table: try reader.readTableID(), version: try reader.readNarrow())
      case .upsert: return try Upsert(from: &reader)
      case nil: return nil
      }
    } catch { return nil }
  }
}

/// Does what follows from the rows that the request's step has changed.
package struct FollowChanges: WriteProgram {
  private let table: TableID
  private let version: UInt32

  package init(table: TableID, version: UInt32) { (self.table, self.version) = (table, version) }

  package var encoded: [UInt8] {
    var writer = ByteWriter()
    writer.write(WritePrograms.followChanges.rawValue)
    writer.writeVarint(UInt64(table.rawValue))
    writer.writeVarint(UInt64(version))
    return writer.bytes
  }

  package func run(after result: MutationResult, over tablet: any LocalTransaction, _ context: EvaluationContext)
    throws(SQLError)
    -> MutationResult
  {
    guard let table = LeaderTable.of(table, version: version, in: tablet.catalog) else { throw .needsSteps }
    try table.store(result.changes, .following, in: LocalKeyValues(tablet))
    return MutationResult(affectedCount: result.affectedCount, returned: result.returned)
  }
}

/// `INSERT … ON CONFLICT` of rows that have passed their constraints.
package struct Upsert: WriteProgram {
  var table: TableID
  var version: UInt32
  var rows: [Row]
  var action: ConflictAction
  var returning: [Expression]?
  var hasPrimaryKey: Bool
  /// The relations of the indexes among its arbiters.
  var indexes: [TableID]
  /// As in `ConflictArbiter`.
  var assignsPrimaryKey = false
  /// As a mutation's.
  var session: SessionContext?

  /// The log's entry has the result, too.
  private static let resultBytesMax = 4 << 20

  package init(
    table: TableID, version: UInt32, rows: [Row], action: ConflictAction, returning: [Expression]?, hasPrimaryKey: Bool,
    indexes: [TableID]
  ) {
    (self.table, self.version, self.rows, self.action, self.returning) = (table, version, rows, action, returning)
    (self.hasPrimaryKey, self.indexes) = (hasPrimaryKey, indexes)
  }

  private var mutation: TableMutation {
    var mutation = TableMutation(
      table: table, schemaVersion: version, mutation: .insert(rows: rows, onConflict: action), returning: returning)
    mutation.session = session
    return mutation
  }

  private var updates: Bool { if case .update = action { true } else { false } }

  private func arbiter(in table: LeaderTable) throws(SQLError) -> Arbiter {
    try Arbiter(
      hasPrimaryKey: hasPrimaryKey, indexes: indexes, action: action, assignsPrimaryKey: assignsPrimaryKey,
      of: table.writes)
  }

  /// Its step waits for the rows that it is likely to meet, since the program itself cannot wait. A transaction keeps its locks
  /// while it waits, and takes them in key order. So its step names only the first rows, as far as they come in that order.
  func request(in catalog: CatalogSnapshot, isAlone: Bool) throws(SQLError) -> LeaderWrite? {
    let mutation = mutation
    guard rows.count <= LeaderWrite.rowsMax, mutation.isCheap, !mutation.needsCatalog,
      let own = LeaderTable.of(table, version: version, in: catalog), own.hasCheapConstraints || !updates,
      let uses = own.uses(of: mutation.mutation, isAlone: isAlone)
    else { return nil }
    let (arbiter, relation) = (try arbiter(in: own), own.writes.table)
    var keys = hasPrimaryKey ? try rows.map { row throws(SQLError) in try relation.documentKey(for: row) } : []
    if !isAlone, let end = keys.indices.dropFirst().first(where: { KeyRange.isLess(keys[$0], keys[$0 - 1]) }) {
      keys.removeSubrange(end...)
    }
    var write = LeaderWrite(
      .hold(HeldKeys(table: table, schemaVersion: version, keys: keys.sortedOnce, locking: arbiter.locking)))
    if updates, !hasPrimaryKey,
      let first = try Conflicts(of: isAlone ? rows : Array(rows.prefix(1)), by: arbiter).nextLookUp
    {
      write.keySource = first.relation.read(
        relation.ownerPositions(in: first.relation), of: .points(first.keys.sortedOnce), where: nil)
    }
    (write.program, write.uses) = (self, uses)
    return write
  }

  package func run(after _: MutationResult, over tablet: any LocalTransaction, _ context: EvaluationContext)
    throws(SQLError)
    -> MutationResult
  {
    guard let table = LeaderTable.of(table, version: version, in: tablet.catalog) else { throw .needsSteps }
    let keyValues = LocalKeyValues(tablet)
    var conflicts = try Conflicts(of: rows, by: try arbiter(in: table), readsRows: true)
    while let next = conflicts.nextLookUp {
      try conflicts.take(try keyValues.lock(next.keys, in: next.relation, next.locking))
    }
    var changes: [RowChange] = []
    for row in rows {
      switch try conflicts.meet(row) {
      case .ignored: continue
      case .nothing: changes.append(RowChange(old: nil, new: row))
      case .row(let key, let old):
        guard let change = try update(of: old, meeting: row, table, context) else { continue }
        // A later row may meet the key that it gets, or miss the one that it had.
        guard rows.count == 1 || !table.writes.freesKey(change) else { throw .needsSteps }
        conflicts.noteChange(ofRowAt: key)
        changes.append(change)
      }
    }
    try table.store(changes, .all, in: keyValues)
    var result = MutationResult(affectedCount: changes.count, returned: [])
    guard let returning else { return result }
    for row in changes.compactMap(\.new) {
      result.returned.append(try returning.map { value throws(SQLError) in try value.evaluate(row: row, context) })
    }
    guard result.sizeEstimate <= Self.resultBytesMax else { throw .needsSteps }
    return result
  }

  /// - Returns: nil where the condition leaves the row as it is.
  private func update(of old: Row, meeting proposed: Row, _ table: LeaderTable, _ context: EvaluationContext)
    throws(SQLError)
    -> RowChange?
  {
    guard case .update(let assignments, let filter) = action else { return nil }
    let both = old + proposed
    guard case .bool(true) = try filter?.evaluate(row: both, context) ?? .bool(true) else { return nil }
    var new = old
    for assignment in assignments where !table.writes.table.columns[assignment.column].isGenerated {
      new[assignment.column] = try assignment.value.evaluate(row: both, context)
    }
    try table.constraints.generate(in: &new, context)
    try table.constraints.check(new, replacing: old, context.of(session))
    return RowChange(old: old, new: new)
  }
}

extension Upsert {
  package var encoded: [UInt8] {
    var writer = ByteWriter(reservingCapacity: 256)
    writer.write(WritePrograms.upsert.rawValue)
    writer.write(mutation)
    writer.write(hasPrimaryKey)
    writer.writeArray(indexes) { $0.writeVarint(UInt64($1.rawValue)) }
    writer.write(assignsPrimaryKey)
    return writer.bytes
  }

  fileprivate init(from reader: inout ByteReader) throws(CodingError) {
    let mutation = try reader.readTableMutation()
    guard case .insert(let rows, let action) = mutation.mutation else { throw .malformed(what: "upsert") }
    self.init(
      table: mutation.table, version: mutation.schemaVersion, rows: rows, action: action, returning: mutation.returning,
      hasPrimaryKey: try reader.readBool(),
      indexes: try reader.readArray { reader throws(CodingError) in try reader.readTableID() })
    (assignsPrimaryKey, session) = (try reader.readBool(), mutation.session)
  }
}
