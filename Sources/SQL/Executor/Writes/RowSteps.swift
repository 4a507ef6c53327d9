import Expressions
import Keys
import Operations
import Plan
import Schema
import Synchronization

/// The triggers, constraints and reactions of one kind of change of a table. They follow from the catalog, so statements share them.
final class RowSteps: Sendable {
  struct Kind: Equatable, Sendable {
    var operation: TriggerDescriptor.Operation
    /// The columns that an update sets.
    var assigned: [Int]
    var firesTriggers: Bool
    var skipsStatementTriggers: Bool
    var isReplica: Bool
  }

  /// Those of one table in one catalog.
  private final class Known: Sendable {
    let all = Mutex<[RowSteps]>([])
  }

  private let kind: Kind
  /// Those of the statement and of its rows, by name.
  let triggers: [TriggerDescriptor]
  let before: [TriggerDescriptor]
  /// For row triggers, a row that moves to another partition is deleted and inserted.
  let beforeMoves: [TriggerDescriptor]
  /// Whether a function runs between the two steps of a move: a `BEFORE` trigger, or the `WHEN` of the delete's `AFTER` trigger.
  let movesInSteps: Bool
  let disabled: DisabledPartitions?
  let constraints: RowConstraints
  let hasRoutineChecks: Bool
  /// What its rows queue, in the order in which that runs.
  let reactions: [Reaction]
  /// The places of the reactions: for most rows, and for one that moves to another partition.
  let order: [Int]
  let orderOfMoves: [Int]
  /// Whether a function may read or write the table between two rows.
  let callsBetweenRows: Bool
  /// Whether only `BEFORE` triggers may do that.
  let callsOnlyTriggersBetweenRows: Bool
  /// Whether the session runs no function for it.
  let isQuiet: Bool
  /// Whether a trigger looks at the statement as a whole. As in PostgreSQL, one of other columns counts too: the first part of a
  /// statement decides which `BEFORE` triggers fire, and the last one which `AFTER` triggers do.
  let hasStatementEvents: Bool
  let hasTransitionTables: Bool
  /// Whether the `WHEN` of a trigger calls a function.
  let conditionsCallFunctions: Bool
  /// Whether its rows may refer to keys.
  let checksKeys: Bool
  /// Whether its rows may have keys that other rows refer to.
  let followsReferencedKeys: Bool
  /// Whether it inserts into a table with `generatedKeys`.
  let generatesKeys: Bool
  /// How it locks a stored row, unless the new values change a key.
  let strength: RowLockStrength

  private static let kindsPerTableMax = 32

  static func of(_ kind: Kind, on table: TableDescriptor, in catalog: CatalogSnapshot) -> RowSteps {
    // A statement that names a partition has a descriptor of its own.
    let known =
      catalog.tables[table.id]?.isUnchangedCopy(of: table) == true
      ? catalog.derived.value(for: table.id) { Known() } : nil
    if let found = known?.all.withLock({ $0.first { $0.kind == kind } }) { return found }
    let made = RowSteps(kind, on: table, in: catalog)
    known?.all.withLock { all in
      if all.count == kindsPerTableMax { all.removeFirst() }
      all.append(made)
    }
    return made
  }

  private init(_ kind: Kind, on table: TableDescriptor, in catalog: CatalogSnapshot) {
    let operation = kind.operation
    let whole = catalog.withPartitionTriggers(table)
    var fired =
      kind.firesTriggers ? whole.triggers(for: operation, assigned: kind.assigned, isReplica: kind.isReplica) : []
    if kind.skipsStatementTriggers { fired.removeAll { !$0.isForEachRow } }
    let before = fired.filter { $0.isForEachRow && $0.timing != .after }
    // A trigger can change any column.
    let changed = operation == .update && before.isEmpty ? kind.assigned : Array(table.columns.indices)
    let ofMoves =
      operation == .update && kind.firesTriggers ? whole.triggers(ofMovesBy: changed, isReplica: kind.isReplica) : []
    let movesInSteps = ofMoves.contains {
      $0.timing == .before || $0.operations.contains(.delete) && !$0.functionsOfCondition.isEmpty
    }
    let hasRoutineChecks = kind.firesTriggers && operation != .delete && table.hasRoutineChecks
    let called =
      (hasRoutineChecks ? table.routineChecks.flatMap(\.routines) : []) + fired.flatMap(\.functionsOfCondition)
    let callsOthers = movesInSteps || catalog.hasFunction(.volatile, among: called)
    let open = movesInSteps ? Array(table.columns.indices) : changed
    let namesKey = kind.firesTriggers && table.hasTriggerBeforeUpdate && table.hasKey(among: kind.assigned)
    let disabled = DisabledPartitions.of(table, in: catalog)
    let reactions = Reaction.all(
      of: operation, on: table, changing: open, triggers: fired, ofMoves: ofMoves, skipsForeignKeys: kind.isReplica,
      besides: disabled, in: catalog)
    self.kind = kind
    self.disabled = disabled
    self.before = before
    self.movesInSteps = movesInSteps
    self.hasRoutineChecks = hasRoutineChecks
    self.reactions = reactions
    triggers = fired
    beforeMoves = ofMoves.filter { $0.timing == .before }
    constraints = RowConstraints(table, assigned: open)
    order = Array(reactions.indices)
    orderOfMoves = Reaction.orderOfMoves(reactions)
    callsBetweenRows = !before.isEmpty || callsOthers
    callsOnlyTriggersBetweenRows = !before.isEmpty && !callsOthers
    isQuiet = fired.isEmpty && !callsOthers && !hasRoutineChecks && !reactions.contains(where: \.isTrigger)
    hasStatementEvents =
      fired.contains { !$0.isForEachRow || $0.hasTransitionTable }
      || table.triggers.contains { !$0.isForEachRow && $0.operations.contains(operation) }
    hasTransitionTables = fired.contains(where: \.hasTransitionTable)
    conditionsCallFunctions = fired.contains { !$0.functionsOfCondition.isEmpty }
    checksKeys = reactions.contains { $0.referring != nil }
    followsReferencedKeys = reactions.contains(where: \.isOfReferencedKey)
    generatesKeys = operation == .insert && !table.generatedKeys.isEmpty
    strength = operation == .update && !namesKey ? .noKeyUpdate : .update
  }
}
