import Expressions
import Keys
import Schema
import Values

extension EvaluationContext {
  /// The same clock and chance, with the times and settings of a session.
  package func of(_ session: SessionContext?) -> EvaluationContext {
    guard let session else { return self }
    return EvaluationContext(
      statementTime: session.statementTime, transactionTime: session.transactionTime, settings: session.settings,
      random: random, clock: clock, isCanceled: isCanceled)
  }
}

extension TableDescriptor {
  /// Whether a check of the table or of a domain reads the time or a setting, such as the time zone.
  package var hasStableChecks: Bool {
    func isStable(_ check: Expression?) -> Bool { check?.volatility ?? .immutable != .immutable }
    return checks.contains { isStable($0.expression) }
      || columns.indices.contains { columns[$0].domain?.rules.contains { isStable($0.check?.expression) } ?? false }
  }

  /// Whether rows get other keys by this.
  package func hasKeyColumn(among assignments: [Assignment]) -> Bool {
    assignments.contains { keyPositions.contains($0.column) }
  }
}

extension SQLError {
  package static var movedToOtherPartition: SQLError {
    SQLError(
      .serializationFailure, "tuple to be locked was already moved to another partition due to concurrent update"
    ).with(.movedToOtherPartition)
  }

  /// Whether another transaction has changed a row that the statement needs. No other 40001 has the field `table`.
  package var isConflictOverRow: Bool { state == .serializationFailure && table != nil }

  package static var secondUpdate: SQLError {
    SQLError(
      .cardinalityViolation, "ON CONFLICT DO UPDATE command cannot affect row a second time",
      hint: "Ensure that no rows proposed for insertion within the same command have duplicate constrained values.")
  }
}

/// A change of rows, evaluated at the leader of their tablet under the rows' locks, in one consensus round.
package enum Mutation: Sendable {
  /// Whole rows: a value for every column of the table, checked for type and length by the gateway.
  case insert(rows: [Row], onConflict: ConflictAction)
  /// Rows of the selection for which `filter` is true.
  case update(KeySelection, filter: Expression?, [Assignment])
  case delete(KeySelection, filter: Expression?)
}

/// A mutation of one table, and what the statement wants back of each affected row.
package struct TableMutation: Sendable {
  package var table: TableID
  package var schemaVersion: UInt32
  package var mutation: Mutation
  /// `RETURNING`: evaluated over the new row (for deletes the old one).
  package var returning: [Expression]?
  /// Whether the answer is to say what became of each row: for indexes and foreign keys.
  package var wantsChanges: Bool
  /// Whether the rows that it deletes come back under other keys: statements that wait for them look for them again. Of an
  /// insert: whether these are such rows.
  package var movesRows = false
  /// Whether the keys that it names were found, in an index, where the condition was true of their rows.
  package var hasFoundKeys = false
  /// As `RowLocking.followsRows`.
  package var followsRows = false
  /// Whether the leader writes without a look at what is there, and checks nothing. An insert then replaces rows, and a delete of
  /// keys leaves a tombstone at each.
  package var isBlind = false
  /// Whether it has rows of a regional table that came before their parents. The leader keeps them off its disk until the commit.
  /// From cluster version 15.
  package var hasEarlyRows = false
  /// For a table with `hasStableChecks`: the times and settings under which they hold.
  package var session: SessionContext?
  /// Whether the leader records each write as a `RowStep`. Only then do the next three travel.
  package var recordsSteps = false
  /// Nil for the number of the request's statement.
  package var stepNumber: UInt32?
  /// With `movesRows`: where the deleted rows go, by their present keys.
  package var newKeys: [[UInt8]: [UInt8]] = [:]
  /// Of a `part` of an insert: where its rows stand in the whole.
  package var places: [Int] = []

  package init(
    table: TableID, schemaVersion: UInt32, mutation: Mutation, returning: [Expression]?, wantsChanges: Bool = false
  ) {
    self.table = table
    self.schemaVersion = schemaVersion
    self.mutation = mutation
    self.returning = returning
    self.wantsChanges = wantsChanges
  }
}

package struct MutationResult: Sendable {
  /// Rows inserted, updated or deleted (a row that `doNothing` skipped is not counted).
  package var affectedCount: Int
  /// One row per affected row, if `returning` was asked for; for inserts in the order of the input rows.
  package var returned: [Row]
  /// One per affected row, if they were asked for.
  package var changes: [RowChange]
  /// No row was affected.
  package static var none: MutationResult { MutationResult(affectedCount: 0, returned: []) }

  /// Adds what came of another part of the same mutation.
  package mutating func add(_ part: MutationResult) {
    affectedCount += part.affectedCount
    returned.append(contentsOf: part.returned)
    changes.append(contentsOf: part.changes)
  }

  package init(affectedCount: Int, returned: [Row], changes: [RowChange] = []) {
    self.affectedCount = affectedCount
    self.returned = returned
    self.changes = changes
  }
}

extension ConflictAction {
  /// See `Expression.needsCatalog`.
  package var needsCatalog: Bool {
    guard case .update(let assignments, let filter) = self else { return false }
    return filter?.needsCatalog == true || assignments.contains(where: \.value.needsCatalog)
  }
}

extension TableMutation {
  /// See `Expression.needsCatalog`.
  package var needsCatalog: Bool {
    if returning?.contains(where: \.needsCatalog) == true { return true }
    switch mutation {
    case .insert(_, let onConflict): return onConflict.needsCatalog
    case .update(_, let filter, let assignments): return ConflictAction.update(assignments, filter: filter).needsCatalog
    case .delete(_, let filter): return filter?.needsCatalog == true
    }
  }

  /// The insert of some of its rows.
  package func part(_ positions: [Int]) -> TableMutation {
    guard case .insert(let rows, let onConflict) = mutation, rows.count > 1 else { return self }
    var part = self
    part.mutation = .insert(rows: positions.map { rows[$0] }, onConflict: onConflict)
    part.places = places.isEmpty ? positions : positions.map { places[$0] }
    return part
  }

  /// The keys of the rows that it may change.
  package func keys(in catalog: CatalogSnapshot) -> KeySelection {
    switch mutation {
    case .insert(let rows, _):
      let relation = catalog.table(table, version: schemaVersion)
      return .points(rows.compactMap { try? relation?.documentKey(for: $0) })
    case .update(let selection, _, _), .delete(let selection, _): return selection
    }
  }
}

/// Takes the changes of a large mutation in parts, while that runs, so that they need not all be in memory.
package struct EarlyChanges: Sendable {
  /// A part has about so many rows of one tablet.
  package var rowCount: Int
  /// Gets one part at a time.
  package var take: @Sendable ([RowChange]) async throws(SQLError) -> Void

  package init(rowCount: Int, take: @escaping @Sendable ([RowChange]) async throws(SQLError) -> Void) {
    (self.rowCount, self.take) = (rowCount, take)
  }
}
