import KeyValueLayer
import Keys
import Mutants
import Plan
import Schema
import Values

/// `ON CONFLICT`. Each proposed row meets the stored rows as those before it have left them.
///
/// It looks for a conflict, and inserts the row if there is none. If another transaction has taken one of its keys in between, the
/// insert is rolled back and the row looks again.
final class ConflictResolver {
  /// The rows that some proposed ones may meet.
  private struct Stored {
    /// The key of the row that has each key of the arbiter.
    var owners: [[UInt8]: [UInt8]] = [:]
    /// For `DO UPDATE`: the rows, locked.
    var rows: [[UInt8]: Row] = [:]
    var lockedAt: Int
  }

  private let table: TableDescriptor
  private let keys: ArbiterKeys
  private let names: [String]
  /// As in PostgreSQL, that is an error once a row has met no conflict in the keys before it.
  private let hasDeferrableKey: Bool
  private let insert: RowOperation
  private let update: (operation: RowOperation, condition: RowProgram?, assignments: AssignmentProgram)?
  private let writer: RowWriter
  private let store: RowStore
  private let isReadCommitted: Bool

  private static let attemptsMax = 100

  init(
    _ plan: InsertPlan, insert: RowOperation, update: RowOperation?, _ writer: RowWriter, _ store: RowStore,
    _ executor: Executor
  ) throws(SQLError) {
    (table, self.insert, self.writer, self.store) = (plan.table, insert, writer, store)
    var arbiter = plan.arbiter
    arbiter.indexes = Array(arbiter.indexes.prefix { !$0.deferral.isDeferrable })
    hasDeferrableKey = arbiter.indexes.count < plan.arbiter.indexes.count
    keys = try ArbiterKeys(arbiter, of: plan.table, in: executor.catalog)
    names = plan.arbiter.names(in: plan.table)
    isReadCommitted = store.keyValues.base.options.isolation == .readCommitted
    guard let update, case .update(let assignments, let filter) = plan.onConflict else {
      self.update = nil
      return
    }
    let width = 2 * plan.table.columns.count
    self.update = (
      update, filter.map { RowProgram([$0], plan.subqueries, behind: width, executor) },
      AssignmentProgram(assignments, of: plan.table, plan.subqueries, behind: width, executor)
    )
  }

  func store(_ rows: [Row]) async throws(SQLError) {
    if rows.count > 1, writer.windowRows > 1, !hasDeferrableKey, try await storeTogether(rows) { return }
    for row in rows { try await store(row) }
  }

  private func store(_ row: Row) async throws(SQLError) {
    var refusal: SQLError?
    for _ in 0..<Self.attemptsMax {
      let stored = try await lookUp([row])
      if let owner = try keys(row).lazy.compactMap({ stored.owners[$0] }).first {
        guard let update, let change = try await change(of: owner, meeting: row, in: stored) else { return }
        // Computing the new values may have run another part of the statement, whose change stands.
        if writer.changedKeys?.hasChanged(owner) == true { return }
        try await writer.change(change, by: update.operation, lockedAt: stored.lockedAt)
        return try await writer.flush()
      }
      if hasDeferrableKey {
        throw SQLError(
          .objectNotInPrerequisiteState,
          "ON CONFLICT does not support deferrable unique constraints/exclusion constraints as arbiters")
      }
      if let refusal, !isOfArbiter(refusal) { throw refusal }
      writer.add(RowChange(old: nil, new: row), by: insert)
      guard let refused = try await writer.attemptFlush() else { return }
      if refused.state == .exclusionViolation, isOfArbiter(refused) { return }
      guard isReadCommitted else {
        // The snapshot does not have the row that it would have to meet.
        if !isOfArbiter(refused), try await lookUp([row], seeing: .newest).owners.isEmpty { throw refused }
        break
      }
      // Also after a refusal by another key: an equal row of another transaction has that key and the arbiter's.
      refusal = refused
    }
    throw SQLError(
      .serializationFailure, "could not serialize access due to concurrent update",
      detail: "Another transaction inserted a row with the same key.", hint: "Run the transaction again.")
  }

  /// The rule that looks for the conflicts of many rows at once. No function can tell that a row is computed twice.
  /// - Returns: false, with nothing written, where the order of the rows matters.
  private func storeTogether(_ rows: [Row]) async throws(SQLError) -> Bool {
    var stored = try await lookUp(rows)
    defer { writer.discard() }
    do throws(SQLError) {
      for row in rows {
        let own = try keys(row)
        guard let owner = own.lazy.compactMap({ stored.owners[$0] }).first else {
          let key = try table.documentKey(for: row)
          for arbiterKey in own { stored.owners[arbiterKey] = key }
          writer.add(RowChange(old: nil, new: row), by: insert)
          continue
        }
        if !Rule.skippedRowsTakeNoKeys.holds { for arbiterKey in own { stored.owners[arbiterKey] = owner } }
        guard let update, let change = try await change(of: owner, meeting: row, in: stored) else { continue }
        guard let admitted = try await update.operation.admit(change), !store.freesKey(admitted) else { return false }
        stored.rows[owner] = nil
        writer.add(admitted, by: update.operation)
      }
    } catch {
      guard error.isOfRow else { throw error }
      return false
    }
    guard writer.foreignWriteCount == stored.lockedAt else { return false }
    return try await writer.attemptFlush() == nil
  }

  /// - Returns: nil where the condition leaves the row as it is.
  private func change(of owner: [UInt8], meeting proposed: Row, in stored: Stored) async throws(SQLError) -> RowChange?
  {
    guard let update, let old = stored.rows[owner], writer.changedKeys?.hasWritten(owner) != true else {
      throw SQLError(
        .cardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time",
        hint: "Ensure that no rows proposed for insertion within the same command have duplicate constrained values.")
    }
    // Before any expression of the statement sees the row.
    try await update.operation.requireChangeable(old)
    let both = old + proposed
    if let condition = update.condition, try await !condition.holds(for: both) { return nil }
    return RowChange(old: old, new: try await update.assignments.apply(to: old, seeing: both))
  }

  private func isOfArbiter(_ refusal: SQLError) -> Bool { refusal.constraint.map(names.contains) ?? false }

  /// A row that has lost its key since the snapshot is no conflict. One that has it must be as the snapshot shows it.
  private func lookUp(_ rows: [Row]) async throws(SQLError) -> Stored {
    let newest = try await lookUp(rows, seeing: .newest)
    return isReadCommitted || newest.owners.isEmpty ? newest : try await lookUp(rows, seeing: .snapshot)
  }

  /// `DO NOTHING` locks nothing, but waits for a transaction that is taking a key away.
  private func lookUp(_ rows: [Row], seeing sight: KeyValueTransaction.Sight) async throws(SQLError) -> Stored {
    let (keyValues, waiting) = (store.keyValues, RowLocking(strength: .keyShare, policy: .waitOnly))
    var stored = Stored(lockedAt: writer.foreignWriteCount)
    var documents: [[UInt8]] = []
    if keys.hasPrimaryKey { documents = try rows.map { row throws(SQLError) in try table.documentKey(for: row) } }
    for (index, relation, wanted) in try keys.entries(of: rows) {
      let (found, owner) = (
        try await keyValues.lock(wanted, in: relation, waiting, seeing: sight), index.layout(of: table)
      )
      for key in wanted {
        guard let entry = found[key] else { continue }
        let document = try table.documentKey(keyValues: Array(entry[owner.primaryKeyPositions]))
        if update == nil { stored.owners[key] = document } else { documents.append(document) }
      }
    }
    let locking = update == nil ? waiting : RowLocking(strength: .noKeyUpdate, policy: .wait)
    stored.rows = try await keyValues.lock(documents, in: table, locking, seeing: sight)
    for document in documents {
      guard let row = stored.rows[document] else { continue }
      // A row may have got other keys before it was locked.
      for key in update == nil ? [document] : try keys(row) { stored.owners[key] = document }
    }
    return stored
  }
}
