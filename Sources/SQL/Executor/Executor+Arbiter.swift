import Expressions
import Keys
import Plan
import Schema
import Values

extension Executor {
  /// INSERT … ON CONFLICT where unique indexes tell which rows are duplicates: the stored rows that can be met are looked
  /// up, those that may be changed are locked, `ConflictResolution` says what is to be done, and then all of it is written
  /// at once. Where another transaction has inserted the same key in between, the statement looks again.
  package func insert(_ rows: [Row], _ plan: InsertPlan, _ onConflict: ConflictAction) async throws(SQLError)
    -> WriteOutcome
  {
    let transaction = self.transaction ?? dataPlane.begin(transactionOptions)
    var executor = self
    executor.transaction = transaction
    let isOwner = self.transaction == nil
    if isOwner { transaction.beginStatement() }
    // The query that yields the rows goes on with its own snapshot.
    let resume = transaction.suspendStatement()
    defer { if !isOwner { resume() } }
    do throws(SQLError) {
      let outcome = try await executor.insert(skippingExcluded: rows[...], plan, onConflict, in: transaction)
      if isOwner { try await transaction.commit(deadline: deadline) }
      return outcome
    } catch {
      if isOwner { await transaction.rollback() }
      throw error
    }
  }

  /// DO NOTHING leaves out the rows that an exclusion constraint refuses: a part that fails is rolled back, and tried in halves.
  private func insert(
    skippingExcluded rows: ArraySlice<Row>, _ plan: InsertPlan, _ onConflict: ConflictAction,
    in transaction: any Transaction
  ) async throws(SQLError) -> WriteOutcome {
    let names = plan.arbiter.indexes.filter(\.isExclusion).map(\.name)
    if names.isEmpty { return try await insert(Array(rows), plan, onConflict, in: transaction) }
    var (outcome, parts) = (WriteOutcome(affectedCount: 0, returned: []), [rows])
    while let part = parts.popLast() {
      let mark = transaction.mark()
      transaction.beginStatement()
      do throws(SQLError) {
        let written = try await insert(Array(part), plan, onConflict, in: transaction)
        outcome.affectedCount += written.affectedCount
        outcome.returned += written.returned
      } catch {
        guard error.state == .exclusionViolation, let name = error.constraint, names.contains(name) else { throw error }
        try await transaction.rollback(to: mark)
        if part.count > 1 { parts += [part.dropFirst(part.count / 2), part.prefix(part.count / 2)] }
      }
    }
    return outcome
  }

  private static let arbiterAttemptsMax = 20

  private func insert(
    _ rows: [Row], _ plan: InsertPlan, _ onConflict: ConflictAction, in transaction: any Transaction
  ) async throws(SQLError) -> WriteOutcome {
    let keys = try ArbiterKeys(plan.arbiter, of: plan.table, in: catalog)
    let names = plan.arbiter.names(in: plan.table)
    let mark = transaction.mark()
    // With triggers the rows come one by one.
    var reader = self
    reader.beginning?.changedTables.insert(plan.table.id)
    var previous: SQLError?
    for _ in 0..<Self.arbiterAttemptsMax {
      let (subqueries, places) = reader.applied(
        plan.subqueries, for: onConflict.columnsUsed, behind: 2 * plan.table.columns.count)
      let settled = onConflict.mapped { $0.mapColumns { places[$0] ?? $0 } }
      var resolution =
        if case .update(let assignments, let filter) = settled {
          try ConflictResolution(
            by: keys, updating: try await storedRows(meeting: rows, by: keys), assignments, filter: filter, evaluation)
        } else {
          ConflictResolution(by: keys, ignoring: try await takenKeys(of: rows, by: keys), evaluation)
        }
      resolution.earlier = earlierWrites
      if !plan.checks.isEmpty {
        // Before any expression of the statement sees them.
        let met = try rows.map { row throws(SQLError) in try resolution.row(metBy: row) }
        try await require(plan.checks, .stored, of: met.compactMap { $0 })
      }
      // The subqueries of SET run only for the rows that WHERE leaves. That computes the condition twice.
      var condition: CompiledExpression?
      var early: [Int] = []
      if !subqueries.isEmpty, case .update(_, let filter?) = onConflict, !filter.isVolatile {
        condition = CompiledExpression(filter.mapColumns { places[$0] ?? $0 })
        early = plan.subqueries.asked(by: filter.columnsUsed).compactMap { places[SubqueryPlan.valueBase + $0] }
      }
      for (position, row) in rows.enumerated() {
        var values: Row = []
        if !subqueries.isEmpty, let met = try resolution.row(metBy: row) {
          var input = met + row + Row(repeating: .null, count: subqueries.count)
          for own in subqueries where early.contains(own.place) { input[own.place] = try await own.value(for: input) }
          let isUpdated = try condition?.isTrue(input, evaluation) ?? true
          for own in subqueries where isUpdated && !early.contains(own.place) {
            input[own.place] = try await own.value(for: input)
          }
          values = Array(input.suffix(subqueries.count))
        }
        try resolution.propose(row, at: position, with: values)
      }
      if !plan.checks.isEmpty {
        if triggers == nil { try await require(plan.checks, .updated, of: resolution.updated.map(\.row)) }
        try await require(plan.checks, .inserted, of: resolution.inserted.map(\.row))
      }
      do throws(SQLError) {
        return try await write(resolution, plan, in: transaction)
      } catch {
        guard error.state == .uniqueViolation, let name = error.constraint, names.contains(name) else { throw error }
        // An update may have given a row a key that another one has: then it fails so each time.
        if resolution.movesKeys, previous?.detail == error.detail { throw error }
        guard transaction.options.isolation == .readCommitted else {
          if resolution.movesKeys { throw error }
          break
        }
        previous = error
        try await transaction.rollback(to: mark)
        transaction.beginStatement()
      }
    }
    throw SQLError(
      .serializationFailure, "could not serialize access due to concurrent update",
      detail: "Another transaction inserted a row with the same key.", hint: "Run the transaction again.")
  }

  private func write(
    _ resolution: ConflictResolution, _ plan: InsertPlan, in transaction: any Transaction
  ) async throws(SQLError) -> WriteOutcome {
    if let triggeredWriter { return try await triggeredWriter.write(resolution, plan) }
    let table = plan.table
    func returning(isUpdate: Bool) -> [Expression]? {
      var parameters = evaluation.parameters
      if let mark = plan.updateMark { parameters[mark] = .bool(isUpdate) }
      return plan.returning?.map { $0.foldConstants(evaluation.with(parameters: parameters)) }
    }
    // The rows are there and locked: each is replaced as a whole.
    let replacement = table.columns.indices.filter { !table.keyPositions.contains($0) }.map {
      Assignment(column: $0, value: .column(table.columns.count + $0, table.columns[$0].type))
    }
    var parts: [(positions: [Int], mutation: Mutation, isUpdate: Bool)] = []
    var staying: [(position: Int, row: Row)] = []
    for (position, row) in resolution.updated {
      let old = resolution.replaced[position] ?? row
      let key = try table.documentKey(for: old)
      if table.keyPositions.allSatisfy({ row[$0].isIdentical(to: old[$0]) }) {
        staying.append((position, row))
        continue
      }
      let values = row.indices.map { Assignment(column: $0, value: .constant(row[$0], table.columns[$0].type)) }
      parts.append(([position], .update(.points([key]), filter: nil, values), true))
    }
    for (rows, isUpdate) in [(staying, true), (resolution.inserted, false)] where !rows.isEmpty {
      let onConflict: ConflictAction = isUpdate ? .update(replacement, filter: nil) : .fail
      parts.append((rows.map(\.position), .insert(rows: rows.map(\.row), onConflict: onConflict), isUpdate))
    }
    // Foreign keys act when all rows are written.
    let results = try await transaction.mutate(
      together: parts.map { part in
        TableMutation(
          table: table.id, schemaVersion: table.version, mutation: part.mutation,
          returning: returning(isUpdate: part.isUpdate))
      }, deadline: deadline)
    var outcome = WriteOutcome(affectedCount: 0, returned: [])
    var returned: [(position: Int, row: Row)] = []
    for (part, result) in zip(parts, results) {
      outcome.affectedCount += result.affectedCount
      returned += zip(part.positions, result.returned).map { ($0, $1) }
    }
    outcome.returned = returned.sorted { $0.position < $1.position }.map(\.row)
    return outcome
  }

  /// The keys of these rows that stored ones have. Where another transaction is changing or deleting such a row, its end is
  /// waited for: the key may be free then. The rows stay unlocked, as nothing is done to them.
  private func takenKeys(of rows: [Row], by keys: ArbiterKeys) async throws(SQLError) -> Set<[UInt8]> {
    var wanted: [(relation: TableDescriptor, keys: [[UInt8]])] = []
    if keys.hasPrimaryKey { wanted.append((keys.table, try documentKeys(of: rows, in: keys.table))) }
    for (_, relation, entries) in try keys.entries(of: rows) { wanted.append((relation, entries)) }
    var taken: Set<[UInt8]> = []
    for (relation, keys) in wanted {
      let found = try await self.rows(
        at: keys, of: relation, relation.keyPositions, locking: RowLocking(strength: .keyShare, policy: .waitOnly))
      for values in found { taken.insert(try relation.documentKey(keyValues: values)) }
    }
    return taken
  }

  /// The stored rows that have, or had a moment ago, a key in common with one of these: locked, in their newest version.
  private func storedRows(meeting rows: [Row], by keys: ArbiterKeys) async throws(SQLError) -> [Row] {
    let table = keys.table
    var documents: Set<[UInt8]> = keys.hasPrimaryKey ? Set(try documentKeys(of: rows, in: table)) : []
    for (index, relation, entries) in try keys.entries(of: rows) {
      let found = try await self.rows(
        at: entries, of: relation, Array(index.layout(of: table).primaryKeyPositions), locking: nil)
      for values in found { documents.insert(try table.documentKey(keyValues: values)) }
    }
    return try await self.rows(
      at: documents.sorted(by: KeyRange.isLess), of: table, Array(table.columns.indices),
      locking: RowLocking(strength: .update, policy: .wait))
  }

  private func documentKeys(of rows: [Row], in table: TableDescriptor) throws(SQLError) -> [[UInt8]] {
    var keys: Set<[UInt8]> = []
    for row in rows { keys.insert(try table.documentKey(for: row)) }
    return keys.sorted(by: KeyRange.isLess)
  }

  /// These columns of the rows at some document keys.
  private func rows(
    at keys: [[UInt8]], of relation: TableDescriptor, _ columns: [Int], locking: RowLocking?
  ) async throws(SQLError) -> [Row] {
    if keys.isEmpty { return [] }
    let found = try await read(
      TableRead(
        table: relation.id, schemaVersion: relation.version, selection: .points(keys),
        pipeline: RowPipeline(
          filter: nil, output: .rows(projection: columns.map { .column($0, relation.columns[$0].type) }, limit: nil)),
        isOrdered: false),
      locking: locking)
    var rows: [Row] = []
    while let batch = try await found.next() { rows += batch }
    return rows
  }
}
