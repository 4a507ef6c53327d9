import Expressions
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// A statement that changes or locks rows of one table and has no subqueries, ready for many executions. Each execution makes one
/// `LeaderWrite` of it, without waiting.
package final class WritePlan: Sendable {
  /// What an execution has to do.
  package enum Step {
    indirect case send(LeaderWrite)
    /// No row can match.
    case nothing
    /// It needs something that has to be waited for. Nothing was done.
    case waits
    /// One of these rows breaks a constraint. The operator says which row fails first.
    case fails([Row])
  }

  private enum Action {
    case insert(InsertPlan, RowConstraints)
    case update([Assignment])
    case delete
    /// - Parameter limit: the statement's. With a limit or an order, it has one row at most.
    case lock(RowLocking, limit: Expression?, isOrdered: Bool)
  }

  package let table: TableDescriptor
  package let tag: CommandTag
  /// Nil for an insert.
  package let scan: Scan?
  private let action: Action
  /// Of the index, where one leads to the rows.
  private let keys: KeyPlan
  let index: IndexPath?
  private let filter: Expression?
  private let returning: [Expression]?
  /// The primary key in the entries of `index`.
  private let entryColumns: [Expression]
  private let hasStableChecks: Bool

  private init(
    _ table: TableDescriptor, _ tag: CommandTag, _ action: Action, rows: RowChoice, filter: Expression?,
    returning: [Expression]?
  ) {
    self.table = table
    hasStableChecks = table.hasStableChecks
    self.tag = tag
    self.action = action
    self.filter = filter
    self.returning = returning
    switch rows {
    case .keys(let keys): (self.keys, index, entryColumns) = (keys, nil, [])
    case .index(let path):
      let layout = path.index.layout(of: table)
      (keys, index) = (path.keys, path)
      entryColumns = layout.primaryKeyPositions.map { .column($0, layout.columns[$0].type) }
    }
    scan = tag == .insert ? nil : Scan(index?.relation ?? table, keys, isOrdered: false)
  }

  convenience init(_ direct: ChangePlan.Direct, of table: TableDescriptor, returning: [Expression]?) {
    self.init(
      table, direct.assignments == nil ? .delete : .update, direct.assignments.map { .update($0) } ?? .delete,
      rows: direct.rows, filter: direct.filter, returning: returning)
  }

  /// Nil for any other statement, and where the session's loop may not compute its expressions.
  package static func of(_ plan: StatementPlan, isCheap: Bool, in catalog: CatalogSnapshot) -> WritePlan? {
    guard plan.slots.isEmpty, plan.changes.isEmpty, !plan.runsRoutines else { return nil }
    switch plan.body {
    case .insert(let insert) where isCheap && insert.checks.isEmpty && insert.fitsLeader:
      return WritePlan(
        insert.table, .insert, .insert(insert, RowConstraints(insert.table)), rows: .keys(.whole), filter: nil,
        returning: nil)
    case .change(let change) where isCheap && change.subqueries.isEmpty:
      guard let direct = change.direct, !change.table.isFollowed(direct.assignments, in: catalog) else { return nil }
      return WritePlan(direct, of: change.table, returning: change.returning?.expressions)
    case .select(let query): return locking(query)
    default: return nil
    }
  }

  private static func locking(_ query: SelectPlan) -> WritePlan? {
    guard let (locked, limit, visibleCount) = query.tree?.lockedScan, limit?.offset == nil, limit?.ties == nil else {
      return nil
    }
    var budget = CostBudget()
    budget.charge(locked.scan.expressions + [limit?.limit].compactMap { $0 })
    guard budget.holds else { return nil }
    return WritePlan(
      locked.scan.access.table, .select, .lock(locked.locking, limit: limit?.limit, isOrdered: !query.sort.isEmpty),
      rows: locked.scan.access.rows, filter: locked.scan.filter,
      returning: Array(locked.scan.output.expressions.prefix(visibleCount)))
  }

  /// Whether a leader can run it in a transaction. Above `READ COMMITTED` the snapshot has to have all entries of the index and know all
  /// partitions.
  package func fits(_ transaction: (any Transaction)?) -> Bool {
    guard let transaction, transaction.options.isolation > .readCommitted else { return true }
    let time = transaction.earliestRead
    return (table.partitioning == nil || table.readableFrom <= time) && index?.index.readableFrom ?? .zero <= time
  }

  /// - Parameter draw: takes so many values of a sequence, if they are at hand.
  package func step(_ evaluation: EvaluationContext, draw: (TableID, Int) -> [Int64]?) throws(SQLError) -> Step {
    guard case .insert(let plan, let constraints) = action else { return try step(over: nil, evaluation) }
    guard case .values(let sources) = plan.source,
      var rows = try RowMaker.rows(sources, of: table, evaluation, drawing: draw)
    else { return .waits }
    do throws(SQLError) {
      for index in rows.indices {
        try constraints.generate(in: &rows[index], evaluation)
        try constraints.check(rows[index], replacing: nil, evaluation)
      }
    } catch { return .fails(rows) }
    return .send(Self.insert(rows, plan, evaluation, hasStableChecks: hasStableChecks))
  }

  /// Of all but an insert.
  /// - Parameter found: the keys to which the index has led.
  func step(over found: KeySelection?, _ evaluation: EvaluationContext) throws(SQLError) -> Step {
    var (selection, source): (KeySelection, TableRead?) = (found ?? .points([]), nil)
    var isOneRow = false
    if found == nil {
      guard index?.isOneRead ?? true else { return .waits }
      guard
        let own = try keys.selection(in: index?.relation ?? table, evaluation, isSearch: index == nil && tag != .select)
      else { return .nothing }
      if case .points(let keys) = own { isOneRow = keys.count == 1 }
      if let index {
        let entries = RowPipeline(
          filter: index.entryFilter?.foldConstants(evaluation), output: .rows(projection: entryColumns, limit: nil))
        source = read(of: index.relation, own, entries)
      } else {
        selection = own
      }
    }
    let filter = filter?.foldConstants(evaluation)
    if filter?.isNeverTrue ?? false { return .nothing }
    switch action {
    case .insert: throw SQLError(.internalError, "an insert without rows")
    case .update(let assignments):
      let folded = assignments.map { Assignment(column: $0.column, value: $0.value.foldConstants(evaluation)) }
      return .send(change(.update(selection, filter: filter, folded), source, evaluation))
    case .delete: return .send(change(.delete(selection, filter: filter), source, evaluation))
    case .lock(let locking, let limit, let isOrdered):
      guard isOneRow || limit == nil && !isOrdered else { return .waits }
      if let limit {
        guard case .int8(1...)? = try? limit.evaluate(row: [], evaluation) else { return .waits }
      }
      let output = RowPipeline.Output.rows(
        projection: returning?.map { $0.foldConstants(evaluation) } ?? [], limit: nil)
      return .send(
        LeaderWrite(
          .lock(read(of: table, selection, RowPipeline(filter: filter, output: output)), locking), keySource: source))
    }
  }

  static func insert(_ rows: [Row], _ plan: InsertPlan, _ evaluation: EvaluationContext, hasStableChecks: Bool)
    -> LeaderWrite
  {
    var mutation = TableMutation(
      table: plan.table.id, schemaVersion: plan.table.version, mutation: .insert(rows: rows, onConflict: .fail),
      returning: plan.returning?.expressions.map { $0.foldConstants(evaluation) })
    mutation.session = hasStableChecks ? evaluation.session : nil
    return LeaderWrite(.change(mutation))
  }

  private func change(_ change: Mutation, _ source: TableRead?, _ evaluation: EvaluationContext) -> LeaderWrite {
    var mutation = TableMutation(
      table: table.id, schemaVersion: table.version, mutation: change,
      returning: returning?.map { $0.foldConstants(evaluation) })
    (mutation.hasFoundKeys, mutation.followsRows) = (index != nil, true)
    if hasStableChecks { mutation.session = evaluation.session }
    return LeaderWrite(.change(mutation), keySource: source)
  }

  private func read(of relation: TableDescriptor, _ selection: KeySelection, _ pipeline: RowPipeline) -> TableRead {
    TableRead(
      table: relation.id, schemaVersion: relation.version, selection: selection, pipeline: pipeline, isOrdered: false)
  }
}
