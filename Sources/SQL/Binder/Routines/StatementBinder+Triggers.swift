import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

extension StatementBinder {
  /// Notes whether the session runs functions for the statement's writes.
  func noteTriggers(of body: BoundStatement.Body) {
    if context.skipsTriggers { return }
    let parts = changes.compactMap { if case .change(let part) = $0.rows { part } else { nil } } + [body]
    if parts.contains(where: needsSession) { context.routineUse.note() }
  }

  private func needsSession(_ body: BoundStatement.Body) -> Bool {
    switch body {
    case .insert(let plan):
      if case .update(let assignments, _) = plan.onConflict,
        needsSession(plan.table, .update, assignments.map(\.column))
      {
        return true
      }
      return plan.table.hasRoutineDefaults || needsSession(plan.table, .insert)
    case .change(let plan):
      if let direct = plan.direct, direct.inlinesTriggers {
        return actionsNeedSession(plan.table, direct.assignments?.map(\.column))
      }
      return plan.clauses.contains { clause in
        switch clause.action {
        case .nothing: false
        case .insert: plan.table.hasRoutineDefaults || needsSession(plan.table, .insert)
        case .update(let assignments): needsSession(plan.table, .update, assignments.map(\.column))
        case .delete: needsSession(plan.table, .delete)
        }
      }
    case .select, .explain, .routine, .utility: return false
    }
  }

  private func needsSession(
    _ table: TableDescriptor, _ operation: TriggerDescriptor.Operation, _ assigned: [Int] = []
  ) -> Bool {
    context.isReplica || !table.triggers(for: operation, assigned: assigned, isReplica: false).isEmpty
      || !table.triggers(ofMovesBy: assigned, isReplica: false).isEmpty
      || operation != .delete && table.hasRoutineChecks || context.catalog.hasPartitionTriggers(table)
      || operation != .insert && actionsNeedSession(table, operation == .delete ? nil : assigned)
  }

  /// Whether the actions of foreign keys may reach a table with triggers.
  /// - Parameter assigned: nil for a delete.
  private func actionsNeedSession(_ table: TableDescriptor, _ assigned: [Int]?) -> Bool {
    var (reached, seen): ([TableDescriptor], Set<TableID>) = ([], [])
    func follow(_ parent: TableID, where isChanged: (ForeignKey) -> Bool) {
      for child in context.catalog.referencing(parent) where !seen.contains(child.id) {
        guard child.foreignKeys.contains(where: { $0.referencedTable == parent && isChanged($0) }) else { continue }
        seen.insert(child.id)
        reached.append(child)
      }
    }
    follow(table.id) { key in
      assigned.map { key.onUpdate.changesRows && $0.contains(where: key.referencedColumns.contains) }
        ?? key.onDelete.changesRows
    }
    while let next = reached.popLast() {
      if context.catalog.needsSession(next) { return true }
      follow(next.id) { $0.onUpdate.changesRows || $0.onDelete.changesRows }
    }
    return false
  }

  /// The rule that turns `BEFORE UPDATE` triggers into assignments.
  /// - Returns: nil where the session has to fire a trigger before a row is written.
  func inliningTriggers(_ direct: DirectChange, of plan: BoundChange) -> DirectChange? {
    if context.skipsTriggers { return direct }
    let table = plan.table
    if table.hasTriggerBeforeUpdate, table.hasKey(among: plan.assignments.map(\.column)) { return nil }
    let triggers = context.catalog.withPartitionTriggers(table).triggers(
      for: direct.assignments == nil ? .delete : .update, assigned: plan.assignments.map(\.column),
      isReplica: context.isReplica)
    func firesBefore(_ trigger: TriggerDescriptor) -> Bool { trigger.timing == .before && trigger.isForEachRow }
    if !triggers.contains(where: firesBefore) { return direct }
    guard direct.assignments != nil, triggers.allSatisfy(firesBefore), !context.isReplica, !context.routineUse.isNoted,
      changes.isEmpty, plan.subqueries.isEmpty, table.partitioning == nil
    else { return nil }
    let old = table.columns.enumerated().map { Expression.column($0, $1.type) }
    var row = old
    for assignment in plan.assignments { row[assignment.column] = assignment.value }
    // Generated columns are computed behind the triggers.
    for place in row.indices where table.columns[place].isGenerated { row[place] = .constant(.null, old[place].type) }
    for trigger in triggers {
      guard let next = ProgramInliner.row(row, after: trigger, of: table, in: context) else { return nil }
      row = next
    }
    let changed = row.indices.filter { !table.columns[$0].isGenerated && !row[$0].isSame(as: old[$0]) }
    let assignments = table.completing(changed.map { Assignment(column: $0, value: row[$0]) })
    // A generated column would compute a volatile value again.
    if assignments.dropFirst(changed.count).contains(where: \.value.isVolatile) { return nil }
    var inlined = direct
    (inlined.assignments, inlined.inlinesTriggers) = (assignments, true)
    return inlined
  }
}

extension BindingContext {
  /// The view that a statement changes through an `INSTEAD OF` trigger: the one that it names, or one below that.
  func triggeredView(of change: StatementSyntax) -> TableID? {
    let (relation, operation): (RelationSyntax, TriggerDescriptor.Operation)
    switch change {
    case .insert(let insert): (relation, operation) = (insert.relation, .insert)
    case .update(let update): (relation, operation) = (update.relation, .update)
    case .delete(let delete): (relation, operation) = (delete.relation, .delete)
    default: return nil
    }
    var next = object(relation)
    var passed: Set<TableID> = []
    while let view = next, case .view = view.kind, let definition = view.view, passed.insert(view.id).inserted {
      if view.isWrittenByTrigger(operation) { return view.id }
      guard case .relation(let source)? = try? StoredQuery.parse(definition.sql).from.first else { break }
      next = ofStored(definition).object(source)
    }
    return nil
  }
}

extension TableDescriptor {
  /// The table for a statement that names one of its partitions: with that one's defaults, and without statement triggers.
  package func written(as partition: TableDescriptor?) -> TableDescriptor {
    var table = withDefaults(of: partition)
    if partition != nil { table.triggers.removeAll { !$0.isForEachRow } }
    return table
  }

  package func isWrittenByTrigger(_ operation: TriggerDescriptor.Operation) -> Bool {
    triggers.contains { $0.timing == .instead && $0.operations.contains(operation) }
  }
}

extension CatalogSnapshot {
  /// Whether some write to a table runs functions.
  package func needsSession(_ table: TableDescriptor) -> Bool {
    !table.triggers.isEmpty || table.hasRoutineChecks || table.hasRoutineDefaults || hasPartitionTriggers(table)
  }
}

extension FunctionContext {
  /// The role and the search path that a function asks for.
  package init(of object: TableDescriptor) {
    self.init(
      role: object.function?.isSecurityDefiner == true ? object.access.owner : nil,
      searchPath: object.function?.searchPath)
  }
}

extension TriggerDescriptor {
  /// `WHEN` as a function of the new row and the old one.
  package func conditionFunction(on table: TableDescriptor) -> FunctionDescriptor? {
    guard let condition = condition(on: table) else { return nil }
    var function = FunctionDescriptor(
      name: name, parameters: ["new", "old"].map { .init(name: $0, type: .record, declared: DeclaredType(table.id)) },
      result: .boolean, returnsSet: false, columns: [], body: "SELECT \(condition)", isStrict: false,
      volatility: .stable)
    // It is stored SQL, which names types and functions by their ids.
    function.dependencies = []
    return function
  }
}

extension TriggerVariable {
  /// What it holds when a trigger fires; NULL for those that hold rows.
  package func value(
    in trigger: TriggerDescriptor, of table: TableDescriptor, _ operation: TriggerDescriptor.Operation
  ) -> (Datum, SQLType) {
    switch self {
    case .new, .old, .newTable, .oldTable: (.null, .record)
    case .name: (.text(trigger.name), .name)
    case .when: (.text(trigger.timing.words), .text)
    case .level: (.text(trigger.isForEachRow ? "ROW" : "STATEMENT"), .text)
    case .operation: (.text(operation.word), .text)
    case .relationID: (.oid(table.id.rawValue), .oid)
    case .relationName, .tableName: (.text(table.name), .name)
    case .tableSchema: (.text(table.schema), .name)
    case .argumentCount: (.int4(Int32(clamping: trigger.arguments.count)), .int4)
    case .arguments:
      (
        trigger.arguments.isEmpty
          ? .null : .array(ArrayValue(trigger.arguments.map { .text($0) }, of: .text, lowerBound: 0)),
        .textArray
      )
    }
  }
}

extension Program.Variable {
  /// Whether it takes the type of each value that it gets, as the operand of `CASE` does.
  package var isUntyped: Bool { name == "case operand" }
}
