import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Schema
import Synchronization
import Values

/// `ON CONFLICT`. Each proposed row meets the stored rows as those before it have left them.
///
/// It looks for a conflict, and inserts the row if there is none. If another transaction has taken one of its keys in between, the
/// insert is rolled back and the row looks again.
final class ConflictResolver {
  /// What follows from the plan.
  final class Compiled: Sendable {
    private let plan: PhysicalInsert
    /// Those of the arbiter's constraints.
    fileprivate let names: [String]
    /// As in PostgreSQL, that is an error once a row has met no conflict in the keys before it.
    fileprivate let hasDeferrableKey: Bool
    fileprivate let condition: RowProgram.Compiled?
    /// Nil for `DO NOTHING`.
    fileprivate let assignments: AssignmentProgram.Compiled?
    /// That of the last execution. A newer catalog may have other indexes.
    private let known = Mutex<Arbiter?>(nil)

    /// Nil without `ON CONFLICT`.
    init?(_ plan: PhysicalInsert) {
      let width = 2 * plan.table.columns.count
      switch plan.onConflict {
      case .fail: return nil
      case .doNothing:
        condition = nil
        assignments = nil
      case .update(let own, let filter):
        condition = filter.map { RowProgram.Compiled($0.conjuncts, plan.subqueries, behind: width) }
        assignments = AssignmentProgram.Compiled(own, of: plan.table, plan.subqueries, behind: width)
      }
      self.plan = plan
      names = plan.arbiter.names(in: plan.table)
      hasDeferrableKey = plan.arbiter.indexes.contains(where: \.deferral.isDeferrable)
    }

    fileprivate func arbiter(of writes: TableWrites) throws(SQLError) -> Arbiter {
      if let arbiter = known.withLock({ $0 }), arbiter.writes === writes { return arbiter }
      let arbiter = try Arbiter(
        hasPrimaryKey: plan.arbiter.hasPrimaryKey,
        indexes: plan.arbiter.indexes.prefix { !$0.deferral.isDeferrable }.map(\.relation), action: plan.onConflict,
        assignsPrimaryKey: plan.arbiter.assignsPrimaryKey, of: writes)
      known.withLock { $0 = arbiter }
      return arbiter
    }
  }

  private let compiled: Compiled
  private let arbiter: Arbiter
  private let insert: RowOperation
  private let update: (operation: RowOperation, condition: RowProgram?, assignments: AssignmentProgram)?
  private let writer: RowWriter
  private let store: RowStore
  private let isReadCommitted: Bool
  /// Whether computing a row may run another part of the statement.
  private let hasParts: Bool
  /// Of the rows that were looked up last, those that the transaction has written since the statement began.
  private var ownKeys: SmallSet<[UInt8]> = []

  /// Of an attempt to store many rows at once. Only the first one writes anything.
  private enum Outcome { case stored, wouldWait, needsOrder }

  private static let attemptsMax = 100

  init(
    _ compiled: Compiled, insert: RowOperation, update: RowOperation?, _ writer: RowWriter, _ store: RowStore,
    _ executor: Executor
  ) throws(SQLError) {
    (self.insert, self.writer, self.store) = (insert, writer, store)
    self.compiled = compiled
    hasParts = try executor.writingStatement.hasParts
    arbiter = try compiled.arbiter(of: store.writes)
    isReadCommitted = store.keyValues.base.options.isolation == .readCommitted
    guard let update, let assignments = compiled.assignments else {
      self.update = nil
      return
    }
    self.update = (
      update, compiled.condition.map { RowProgram($0, executor) }, AssignmentProgram(assignments, executor)
    )
  }

  private var names: [String] { compiled.names }
  private var hasDeferrableKey: Bool { compiled.hasDeferrableKey }

  /// - Parameter rows: as the writer has `placed` them.
  func store(_ rows: [Row]) async throws(SQLError) {
    if rows.count > 1, writer.windowRows > 1, !hasDeferrableKey, !hasParts || update == nil {
      let (mark, lockedAt) = (store.keyValues.mark(), writer.foreignWriteCount)
      let outcome =
        if let conflicts = try await conflictsIfFree(of: rows) {
          try await storeTogether(rows, conflicts, lockedAt: lockedAt)
        } else { Outcome.wouldWait }
      if outcome == .stored { return }
      // Clients sort their rows to avoid deadlocks. So a row waits only when those before it are stored, and none behind it is locked.
      if writer.foreignWriteCount == lockedAt { try await store.keyValues.rollback(to: mark) }
      if outcome == .wouldWait {
        try await store(Array(rows.prefix(rows.count / 2)))
        return try await store(Array(rows.dropFirst(rows.count / 2)))
      }
    }
    for row in rows { try await store(row) }
  }

  private func store(_ row: Row) async throws(SQLError) {
    precondition(writer.isEmpty, "a row has to meet all rows before it")
    var refusal: SQLError?
    for _ in 0..<Self.attemptsMax {
      let lockedAt = writer.foreignWriteCount
      // Most rows are new, and their write asks the other partitions anyway.
      let asksAll = refusal != nil || !isReadCommitted || hasDeferrableKey
      var conflicts = try await conflicts(of: [row], inAllPartitions: asksAll)
      switch try conflicts.meet(row) {
      case .nothing: break
      case .ignored: return
      case .row(let key, let old):
        guard let update, let change = try await change(of: old, at: key, meeting: row) else { return }
        // Computing the new values may have run another part of the statement, whose change stands.
        if writer.changedKeys?.hasChanged(key) == true { return }
        try await writer.change(change, by: update.operation, lockedAt: lockedAt)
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
      if refused.state == .exclusionViolation, isOfArbiter(refused) {
        if isReadCommitted { return }
        if try await store.excludes(row, by: names) { return }
      }
      // The write stops at the first key that refuses the row, which may come before an exclusion constraint that is an arbiter.
      if !isOfArbiter(refused), try await store.excludes(row, by: names) { return }
      guard isReadCommitted else {
        // The snapshot does not have the row that it would have to meet.
        if !isOfArbiter(refused), try await newestConflicts(of: [row]).conflicts.isEmpty { throw refused }
        break
      }
      // Also after a refusal by another key: an equal row of another transaction has that key and the arbiter's.
      refusal = refused
    }
    throw SQLError.concurrentUpdate(
      detail: "Another transaction inserted a row with the same key.", hint: "Run the transaction again.")
  }

  /// The rule that looks for the conflicts of many rows at once. No function can tell that a row is computed twice.
  private func storeTogether(_ rows: [Row], _ found: Conflicts, lockedAt: Int) async throws(SQLError) -> Outcome {
    var (conflicts, inserts, holdsLaterRow) = (found, false, false)
    defer { writer.discard() }
    do throws(SQLError) {
      for row in try await withoutExcluded(rows, found) {
        switch try conflicts.meet(row) {
        case .nothing:
          inserts = true
          writer.add(RowChange(old: nil, new: row), by: insert)
        case .ignored: continue
        case .row(let key, let old):
          holdsLaterRow = inserts
          guard let update, let change = try await change(of: old, at: key, meeting: row) else { continue }
          guard let admitted = try await update.operation.admit(change), !store.writes.freesKey(admitted) else {
            return .needsOrder
          }
          conflicts.noteChange(ofRowAt: key)
          writer.add(admitted, by: update.operation)
        }
      }
    } catch {
      guard error.isOfRow else { throw error }
      return .needsOrder
    }
    guard writer.foreignWriteCount == lockedAt else { return .needsOrder }
    guard let refusal = try await writer.attemptFlush(mayWait: !holdsLaterRow) else { return .stored }
    return refusal.state == .lockNotAvailable ? .wouldWait : .needsOrder
  }

  /// For `DO NOTHING` under an exclusion constraint: leaves out the rows that meet stored ones, as one of them would make the write of
  /// all fail. Above `READ COMMITTED` each such row has to ask the snapshot in its turn.
  private func withoutExcluded(_ rows: [Row], _ conflicts: Conflicts) async throws(SQLError) -> [Row] {
    guard arbiter.hasExclusion, update == nil, isReadCommitted, !hasParts else { return rows }
    var free: [Row] = []
    for row in rows where try !conflicts.hasKey(of: row) { free.append(row) }
    return try await store.withoutExcluded(free, by: names)
  }

  /// - Returns: nil where the condition leaves the row as it is.
  private func change(of old: Row, at key: [UInt8], meeting proposed: Row) async throws(SQLError) -> RowChange? {
    guard let update, writer.changedKeys?.hasWritten(key) != true, !ownKeys.contains(key) else {
      throw .secondUpdate
    }
    // Before any expression of the statement sees the row.
    if update.operation.hasChecks { try await update.operation.requireChangeable(old) }
    let both = old + proposed
    if let condition = update.condition, try await !condition.holds(for: both) { return nil }
    return RowChange(old: old, new: try await update.assignments.apply(to: old, seeing: both))
  }

  private func isOfArbiter(_ refusal: SQLError) -> Bool { refusal.constraint.map(names.contains) ?? false }

  /// - Returns: nil where another transaction has locked one of the rows that are met.
  private func conflictsIfFree(of rows: [Row]) async throws(SQLError) -> Conflicts? {
    do throws(SQLError) { return try await conflicts(of: rows, mayWait: false) } catch {
      guard error.state == .lockNotAvailable, update != nil else { throw error }
      return nil
    }
  }

  /// A row that has lost its key since the snapshot is no conflict. One that has it must be as the snapshot shows it.
  private func conflicts(of rows: [Row], mayWait: Bool = true, inAllPartitions: Bool = true) async throws(SQLError)
    -> Conflicts
  {
    if isReadCommitted, !arbiter.hasGlobalKey {
      return try await conflicts(of: rows, [:], seeing: .newest, mayWait: mayWait)
    }
    let (newest, rivals) = try await newestConflicts(of: rows, mayWait: mayWait, inAllPartitions: inAllPartitions)
    return isReadCommitted || newest.isEmpty ? newest : try await conflicts(of: rows, rivals, seeing: .snapshot)
  }

  /// For a global key, only the rows that meet nothing in their own partitions ask the others.
  private func newestConflicts(of rows: [Row], mayWait: Bool = true, inAllPartitions: Bool = true)
    async throws(SQLError) -> (conflicts: Conflicts, rivals: [TableID: [Row]])
  {
    let near = try await conflicts(of: rows, [:], seeing: .newest, mayWait: mayWait)
    guard inAllPartitions, arbiter.hasGlobalKey else { return (near, [:]) }
    var free: [Row] = []
    for row in rows where try !near.hasKey(of: row) { free.append(row) }
    let claims = try arbiter.globalClaims(of: free)
    let rivals = try await (store.spared?.judge(claims).claims ?? claims).rivals(.waiting, in: store.keyValues)
    return (rivals.isEmpty ? near : try await conflicts(of: rows, rivals, seeing: .newest, mayWait: mayWait), rivals)
  }

  private func conflicts(
    of rows: [Row], _ rivals: [TableID: [Row]], seeing sight: KeyValueTransaction.Sight, mayWait: Bool = true
  )
    async throws(SQLError) -> Conflicts
  {
    var conflicts = try Conflicts(of: rows, by: arbiter, readsRows: sight == .snapshot, rivals: rivals)
    while var next = conflicts.nextLookUp {
      if !mayWait, next.locking.policy == .wait { next.locking.policy = .noWait }
      // The entries of a newer index are newer than the snapshot, whatever their rows are.
      let isNewer = sight == .snapshot && store.keyValues.base.catalog.incomplete.contains(next.relation.id)
      let found = try await store.keyValues.lock(
        next.keys, in: next.relation, next.locking, seeing: isNewer ? .newest : sight, since: writer.beginning)
      ownKeys = []
      for (key, row) in found where row.version == .own { ownKeys.insert(key) }
      try conflicts.take(found)
    }
    return conflicts
  }
}
