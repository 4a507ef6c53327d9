import Expressions
import Plan
import Schema
import Syntax
import Values

/// `FOR UPDATE` and its kin, by the rules of `CheckSelectLocking` and `transformLockingClause` in PostgreSQL's
/// `analyze.c`.
extension StatementBinder {
  /// Locks the rows of the plan's source, or of the subquery's that is its source.
  package func lock(
    _ plan: inout SelectPlan, _ clauses: [LockingSyntax], _ syntax: SelectSyntax, _ scopes: Scopes
  ) throws(SQLError) {
    for clause in clauses {
      try checkAllowed(clause, syntax, plan)
      context.authorize(locking: syntax.from, of: clause.relations.map(\.name))
      for relation in clause.relations { try checkNamed(relation, clause, scopes, plan.source) }
      let locking = RowLocking(strength: clause.strength, policy: clause.policy, followsRows: true)
      if case .joined(let tree) = plan.source {
        try lock(&plan, tree, clause, locking)
      } else {
        try lock(&plan, locking)
      }
      // A row that is evaluated again would have a window of its own.
      if !plan.joinLocks.isEmpty, !plan.windows.isEmpty {
        throw SQLError(.featureNotSupported, "\(clause.strength.clause) is not allowed with window functions")
      }
    }
  }

  private func checkAllowed(
    _ clause: LockingSyntax, _ syntax: SelectSyntax, _ plan: SelectPlan
  ) throws(SQLError) {
    let name = clause.strength.clause
    func refuse(_ what: String) -> SQLError { SQLError(.featureNotSupported, "\(name) is not allowed with \(what)") }
    if !syntax.values.isEmpty { throw SQLError(.featureNotSupported, "\(name) cannot be applied to VALUES") }
    if syntax.isDistinct { throw refuse("DISTINCT clause") }
    if !syntax.groupBy.isEmpty { throw refuse("GROUP BY clause") }
    if syntax.having != nil { throw refuse("HAVING clause") }
    if case .grouped = plan.shape { throw refuse("aggregate functions") }
    if !plan.sets.isEmpty { throw refuse("set-returning functions in the target list") }
    guard case .subquery(let inner, _, _, _)? = syntax.from.first, inner.values.isEmpty,
      case .subquery(let innerPlan) = plan.source
    else { return }
    try checkAllowed(clause, inner, innerPlan)
  }

  private func checkNamed(
    _ relation: RelationSyntax, _ clause: LockingSyntax, _ scopes: Scopes, _ source: RowSource
  ) throws(SQLError) {
    let name = clause.strength.clause
    if relation.schema != nil {
      throw SQLError(.syntaxError, "\(name) must specify unqualified relation names", at: relation.location)
    }
    guard let scope = scopes.list.first(where: { $0.name == relation.name }) else {
      throw SQLError(
        .undefinedTable, "relation \"\(relation.name)\" in \(name) clause not found in FROM clause",
        at: relation.location)
    }
    // Only the columns of a join stand for others.
    if scope.columns.first?.value != nil {
      throw SQLError(.featureNotSupported, "\(name) cannot be applied to a join", at: relation.location)
    }
    if case .functions = source {
      throw SQLError(.featureNotSupported, "\(name) cannot be applied to a function", at: relation.location)
    }
  }

  /// Locks the rows of some relations of a join, or of all.
  private func lock(
    _ plan: inout SelectPlan, _ tree: JoinTree, _ clause: LockingSyntax, _ locking: RowLocking
  ) throws(SQLError) {
    let names = clause.relations.map(\.name)
    for leaf in tree.leaves where names.isEmpty || names.contains(leaf.name) {
      if let table = leaf.source.lockableTable {
        try requireLockable(table)
        if tree.isNullable(leaf.offset) { throw Self.nullableSide(clause) }
        plan.lockAtGateway(table, at: leaf.range.upperBound - table.columns.count, locking)
        continue
      }
      if case let tables = leaf.source.lockedTables, !tables.isEmpty {
        if tree.isNullable(leaf.offset) { throw Self.nullableSide(clause) }
        try lock(&plan, tables, before: leaf.range.upperBound, locking)
        continue
      }
      switch leaf.source {
      case .subquery(let query) where !query.readsTable: continue
      case .view, .functions, .values, .nothing: continue
      // The clause does not reach into the tables of WITH.
      case .common(let table) where names.isEmpty && context.commonTables[table.name] === table: continue
      default:
        throw .unsupported(
          "\(locking.strength.clause) over a subquery that joins or groups, among several relations",
          hint: "Name the tables whose rows are to be locked: \(locking.strength.clause) OF …")
      }
    }
  }

  private static func nullableSide(_ clause: LockingSyntax) -> SQLError {
    SQLError(.featureNotSupported, "\(clause.strength.clause) cannot be applied to the nullable side of an outer join")
  }

  /// Locks the rows of a parent and its descendants.
  /// - Parameter end: where their columns end in the source's row.
  private func lock(_ plan: inout SelectPlan, _ tables: [TableDescriptor], before end: Int, _ locking: RowLocking)
    throws(SQLError)
  {
    var offset = tables.reduce(end) { $0 - $1.columns.count }
    for table in tables {
      try requireLockable(table)
      plan.lockAtGateway(table, at: offset, locking)
      offset += table.columns.count
    }
  }

  private func lock(_ plan: inout SelectPlan, _ locking: RowLocking) throws(SQLError) {
    if case let tables = plan.source.lockedTables, !tables.isEmpty, case .plain = plan.shape {
      return try lock(&plan, tables, before: plan.source.types.count, locking)
    }
    switch plan.source {
    case .table:
      if let table = plan.source.table.flatMap({ context.catalog.tables[$0] }) { try requireLockable(table) }
      // A tablet cannot test a correlated subquery for the rows that it locks. And it tests each row twice.
      let tested = plan.subqueries.asked(by: plan.filter?.conjuncts ?? [])
      let dropsRows = plan.limit != nil || tested.contains { plan.subqueries[$0].isCorrelated }
      if let table = plan.soleTable,
        dropsRows && plan.subqueries.contains(where: \.isCorrelated) || plan.filter?.mustBeTestedOnce == true
          || plan.hasEffectsInOutputOnly
      {
        return plan.lockAtGateway(table, locking)
      }
      guard let before = plan.locking else {
        plan.locking = locking
        return
      }
      // Of several clauses the strongest lock and the least timeout count.
      let policies: [LockWaitPolicy] = [.noWait, .skipLocked, .wait]
      plan.locking = RowLocking(
        strength: max(before.strength, locking.strength),
        policy: policies.first { $0 == before.policy || $0 == locking.policy } ?? locking.policy, followsRows: true)
    case .subquery(var inner):
      // Only the rows that pass the conditions of this query, too, are locked.
      if let table = inner.securedTable, case .plain = plan.shape {
        try requireLockable(table)
        return plan.lockAtGateway(table, locking)
      }
      if case .plain = plan.shape, let (wide, table) = inner.lockableFromOutside {
        try requireLockable(table)
        plan.source = .subquery(wide)
        return plan.lockAtGateway(table, at: wide.visibleCount - table.columns.count, locking)
      }
      try lock(&inner, locking)
      plan.source = .subquery(inner)
    case .joined, .setOperation, .common:
      throw .unsupported(
        "\(locking.strength.clause) over several relations",
        hint: "Lock the rows of one table, by their keys, and read the others with them.")
    case .nothing, .view, .functions, .values: break
    }
  }

  private func requireLockable(_ table: TableDescriptor) throws(SQLError) {
    // All roles may read `pg_largeobject_metadata`, and a lock of its rows would stop the writers of these objects.
    if table.isOfLargeObjects { throw .unsupported("locking the rows of large objects") }
    if table.isMaterializedView {
      throw SQLError(.wrongObjectType, "cannot lock rows in materialized view \"\(table.name)\"")
    }
    if context.changedTables.contains(table.id) {
      throw .unsupported(
        "locking rows of the table \"\(table.name)\" behind a change of it in the same statement",
        hint: "Lock them in a table of WITH before the change.")
    }
  }
}

extension RowSource {
  /// Of a relation in a join that locks rows: the table whose columns are its last ones.
  fileprivate var lockableTable: TableDescriptor? {
    switch self {
    case .table(let table): return table
    case .subquery(let query):
      guard let table = query.securedTable ?? query.soleTable else { return nil }
      let last = query.shape.projection.prefix(query.visibleCount).suffix(table.columns.count)
      let hasRow = last.elementsEqual(table.columns.indices) { $0.isSame(as: .column($1, $0.type)) }
      return hasRow || query.securedTable != nil ? table : nil
    default: return nil
    }
  }
}

extension SelectPlan {
  /// The table of which each of its rows is one.
  package var soleTable: TableDescriptor? {
    guard keepsRows else { return nil }
    return switch source {
    case .table(let table): table
    case .subquery(let query): query.securedTable
    default: nil
    }
  }

  /// The same query with that table's row behind its columns, so that a join can lock the row.
  var withTableRow: SelectPlan? {
    guard let table = soleTable else { return nil }
    var wide = self
    wide.shape.projection += table.types.enumerated().map { .column($0, $1) }
    wide.showAllColumns()
    return wide
  }

  /// The same through any number of views, if the query around them may lock that row.
  fileprivate var lockableFromOutside: (query: SelectPlan, table: TableDescriptor)? {
    guard sort.isEmpty, limit == nil, offset == nil, !isVolatile, !isBarrier, innermostLocking == nil, keepsRows else {
      return nil
    }
    if let table = soleTable { return withTableRow.map { ($0, table) } }
    guard case .subquery(let inner) = source, let (below, table) = inner.lockableFromOutside else { return nil }
    var wide = self
    wide.source = .subquery(below)
    let first = below.visibleCount - table.columns.count
    wide.shape.projection += table.types.enumerated().map { .column(first + $0, $1) }
    wide.showAllColumns()
    return (wide, table)
  }

  /// Whether each of its rows is one of its source.
  var keepsRows: Bool {
    if case .plain = shape { !isDistinct && distinctOn.isEmpty && windows.isEmpty && sets.isEmpty } else { false }
  }
}

extension RowLockStrength {
  /// How SQL asks for it.
  package var clause: String {
    switch self {
    case .keyShare: "FOR KEY SHARE"
    case .share: "FOR SHARE"
    case .noKeyUpdate: "FOR NO KEY UPDATE"
    case .update: "FOR UPDATE"
    }
  }
}
