import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState

/// What all executions of a statement that changes rows have in common. Its plan keeps it.
package final class CompiledWrites: Sendable {
  enum Part: Sendable {
    case insert(CompiledInsert)
    case change(CompiledChange)

    /// Nil for what changes no rows.
    init?(_ body: PhysicalStatement.Body) {
      switch body {
      case .insert(let plan): self = .insert(CompiledInsert(plan))
      case .change(let plan): self = .change(CompiledChange(plan))
      case .select, .explain, .utility, .routine: return nil
      }
    }

    var continuesBody: Bool { if case .change(let change) = self { change.plan.continuesBody } else { false } }
  }

  /// Nil where only its tables of WITH change rows.
  let body: Part?
  /// For each of the plan's `changes`; nil for one that only locks rows.
  let parts: [Part?]
  /// The tables that several of its parts change.
  let namedTwice: Set<TableID>
  /// Whether it reads before it writes, or in several parts, so that it needs a snapshot from its start.
  let needsSnapshot: Bool
  /// The table whose rows its body changes.
  package let table: TableID?
  /// Nil where its body changes no rows.
  package let tag: CommandTag?

  package static func of(_ plan: PhysicalStatement) -> CompiledWrites { plan.program { CompiledWrites(plan) } }

  /// Whether the statement takes several steps for each of its rows, so that no leader can run it in one request.
  package func takesSteps(in catalog: CatalogSnapshot) -> Bool {
    switch body {
    case .insert(let insert): !insert.fitsLeader
    case .change(let change): change.plan.direct.map { change.table.isFollowed($0.assignments, in: catalog) } ?? true
    case nil: true
    }
  }

  private init(_ plan: PhysicalStatement) {
    body = Part(plan.body)
    parts = plan.changes.map { if case .change(let body) = $0.rows { Part(body) } else { nil } }
    var named: Set<TableID> = []
    namedTwice = Set(plan.parts.compactMap(\.changedTable?.id).filter { !named.insert($0).inserted })
    needsSnapshot = !plan.changes.isEmpty || plan.body.subqueries.readTables()
    table = plan.body.changedTable?.id
    tag =
      switch body {
      case .insert: .insert
      case .change(let change) where change.plan.command == .update: .update
      case .change(let change) where change.plan.command == .delete: .delete
      case .change: .merge
      case nil: nil
      }
  }
}

/// `INSERT` or `COPY`, ready for many executions.
final class CompiledInsert: Sendable {
  let plan: PhysicalInsert
  let table: TableDescriptor
  let rows: RowMaker.Compiled
  /// The columns that `ON CONFLICT DO UPDATE` sets; nil without that clause.
  let assigned: [Int]?
  let checks: [RowOperation.Check]
  let returning: RowProgram.Compiled?
  /// Nil without `ON CONFLICT`.
  let conflicts: ConflictResolver.Compiled?
  /// Whether a value or a default calls a function of a user.
  let callsRoutines: Bool
  /// Whether a leader may take the statement once its rows are made.
  let fitsLeader: Bool
  let hasStableChecks: Bool

  init(_ plan: PhysicalInsert) {
    self.plan = plan
    table = plan.table
    rows = RowMaker.Compiled(plan.table, subqueries: plan.subqueries)
    assigned = if case .update(let assignments, _) = plan.onConflict { assignments.map(\.column) } else { nil }
    returning = plan.returning.map { RowProgram.Compiled($0, of: plan.table, behind: plan.table.columns.count) }
    checks = plan.checks.map { RowOperation.Check($0, of: plan.table) }
    conflicts = ConflictResolver.Compiled(plan)
    callsRoutines =
      switch plan.source {
      case .values(let rows): plan.table.hasRoutineDefaults && rows.joined().contains(where: \.callsRoutine)
      case .query(_, let sources): sources.contains(where: \.callsRoutine)
      }
    fitsLeader = plan.fitsLeader && plan.table.isStored
    hasStableChecks = plan.table.hasStableChecks
  }
}

/// `UPDATE`, `DELETE` or `MERGE`, ready for many executions.
final class CompiledChange: Sendable {
  /// One kind of change that its clauses make.
  struct Kind: Sendable {
    let operation: TriggerDescriptor.Operation
    let assigned: [Int]
    let checks: [RowOperation.Check]
  }

  /// The programs of one clause.
  struct Clause: Sendable {
    let condition: RowProgram.Compiled?
    /// Set for an update. The second program leaves out the values that the search has computed.
    let assignments: (all: AssignmentProgram.Compiled, afterSearch: AssignmentProgram.Compiled)?

    init(_ clause: PhysicalChange.Clause, of plan: PhysicalChange) {
      func compiled(_ assignments: [Assignment]) -> AssignmentProgram.Compiled {
        AssignmentProgram.Compiled(assignments, of: plan.table, plan.subqueries, behind: plan.width)
      }
      condition = clause.condition.map { RowProgram.Compiled($0.conjuncts, plan.subqueries, behind: plan.width) }
      guard case .update(let own) = clause.action else {
        assignments = nil
        return
      }
      let all = compiled(own)
      assignments = (
        all, plan.foundColumns.isEmpty ? all : compiled(own.filter { !plan.foundColumns.contains($0.column) })
      )
    }
  }

  let plan: PhysicalChange
  let table: TableDescriptor
  /// In the order in which their statement triggers fire.
  let kinds: [Kind]
  let clauses: [Clause]
  let rows: RowMaker.Compiled
  let returning: RowProgram.Compiled?
  /// Set where the tablets can make the change.
  let direct: TabletChange.Compiled?
  /// Whether it is a join that changes a view as a table is changed.
  let joinsLockedView: Bool

  init(_ plan: PhysicalChange) {
    self.plan = plan
    table = plan.table
    kinds = [TriggerDescriptor.Operation.insert, .update, .delete].compactMap { kind in
      plan.clauses.first { $0.action.operation == kind }.map {
        Kind(
          operation: kind, assigned: kind == .update ? plan.assignments.map(\.column) : [],
          checks: $0.checks.map { RowOperation.Check($0, of: plan.table) })
      }
    }
    clauses = plan.clauses.map { Clause($0, of: plan) }
    rows = RowMaker.Compiled(plan.table, subqueries: plan.subqueries)
    returning = plan.returning.map { RowProgram.Compiled($0, of: plan.table, behind: plan.width) }
    direct = plan.direct.flatMap { TabletChange.Compiled($0, of: plan) }
    joinsLockedView =
      plan.isJoined && !plan.table.isStored
      && plan.table.triggers.contains { $0.arguments == [TriggerDescriptor.lockingArgument] }
  }
}

extension ChangeAction {
  var operation: TriggerDescriptor.Operation? {
    switch self {
    case .nothing: nil
    case .insert: .insert
    case .update: .update
    case .delete: .delete
    }
  }
}
