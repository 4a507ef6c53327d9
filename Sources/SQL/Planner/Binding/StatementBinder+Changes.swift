import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// No part of a statement sees what the statement itself changes. Changes of WITH are made first, and later parts read
/// these tables without the statement's writes. A read that locks cannot do that, nor can a function that the session runs.
extension StatementBinder {
  /// The changes of WITH in their order, each behind the tables of WITH that would see it.
  /// - Throws: 0A000 where a later part would search for rows to change among those that are changed already.
  func steps(before body: StatementPlan.Body) throws(SQLError) -> [CommonTable] {
    var parts = changes.compactMap(\.change)
    parts.append((body, returned))
    var steps: [CommonTable] = []
    for (index, part) in parts.enumerated() {
      let changed = Set(part.body.changedTables(in: context.catalog).map(\.id))
      let later = parts[(index + 1)...]
      if let table = part.body.changedTable, !context.sharedTables.contains(table.id), !part.body.onlyAddsRows,
        later.contains(where: { $0.body.searchedTable == table.id })
      {
        throw .unsupported(
          "changing rows of the table \"\(table.name)\", which WITH \(changes[index].name) changes, in the same statement",
          hint: "Use two statements.")
      }
      let queries = (part.returned.map { [$0.query] } ?? []) + later.flatMap { $0.body.queries(with: $0.returned) }
      let earlier = declaredTables.filter { $0.changeCount <= index }.map(\.table)
      for reader in queries.flatMap(\.commonTables) where !reader.varies && !steps.contains(where: { $0 === reader }) {
        let mayCall = !changed.isEmpty && earlier.contains { $0 === reader }
        guard reader.queries.contains(where: { $0.seesChanges(of: changed, byCalls: mayCall) }) else { continue }
        reader.readFirst()
        steps.append(reader)
      }
      if index < changes.count { steps.append(changes[index]) }
    }
    return steps
  }
}

extension StatementBinder {
  /// Whether a query has to find the rows that UPDATE or DELETE changes, as another part of the statement changes the table, too.
  func isChangedElsewhere(_ table: TableDescriptor) -> Bool {
    context.sharedTables.contains(table.id) || changes.contains { $0.change?.body.changedTable?.id == table.id }
  }
}

extension StatementPlan {
  private var parts: [Body] { changes.compactMap(\.change?.body) + [body] }

  /// The foreign keys between the tables that its parts change, and those to a table that several parts change. They have to hold at
  /// the end of the statement only.
  package func keysBetweenChanges(in catalog: CatalogSnapshot) -> [DeferrableConstraint] {
    let named = parts.compactMap(\.changedTable?.id)
    guard named.count > 1 else { return [] }
    let tables = parts.flatMap { $0.changedTables(in: catalog) }
    let ids = Set(tables.map(\.id))
    let repeated = ids.filter { id in named.count { $0 == id } > 1 }
    return (tables + repeated.sorted().flatMap { catalog.referencing($0) }.filter { !ids.contains($0.id) }).flatMap {
      table in
      let targets = ids.contains(table.id) ? ids : repeated
      return table.foreignKeys.filter { !$0.deferral.isDeferrable && targets.contains($0.referencedTable) }
        .map { DeferrableConstraint(table: table.id, name: $0.name) }
    }
  }

  package func tablesWithLateActions(in catalog: CatalogSnapshot) -> [TableID] {
    Body.tablesWithLateActions(among: parts, in: catalog)
  }
}

extension BindingContext {
  /// Finds the tables that both WITH and the statement behind it update or delete rows of.
  mutating func noteSharedTables(of statement: StatementSyntax) {
    let with =
      switch statement {
      case .insert(let insert): insert.with
      case .update(let update): update.with
      case .delete(let delete): delete.with
      default: WithSyntax?.none
      }
    if let with { noteSharedTables(of: with.tables.compactMap(\.change) + [statement]) }
  }

  /// The same of parts of one statement. Where one of them inserts into the table, the others would find its rows.
  mutating func noteSharedTables(of parts: [StatementSyntax]) {
    var counts: [TableID: Int] = [:]
    var filled: Set<TableID> = []
    for part in parts {
      switch part {
      case .insert(let insert): if let table = changedTable(insert.relation) { filled.insert(table) }
      case .update(let update): if let table = changedTable(update.relation) { counts[table, default: 0] += 1 }
      case .delete(let delete): if let table = changedTable(delete.relation) { counts[table, default: 0] += 1 }
      default: break
      }
    }
    for (table, count) in counts where count > 1 && !filled.contains(table) { sharedTables.insert(table) }
  }

  private func changedTable(_ relation: RelationSyntax) -> TableID? {
    object(relation).map { $0.partition?.table ?? $0.id }
  }

  /// From here on, the statement reads these tables as they were before it.
  package mutating func read(beforeChanging tables: [TableDescriptor]) {
    changedTables.formUnion(tables.map(\.id))
  }
}

extension CommonTable {
  fileprivate var change: (body: StatementPlan.Body, returned: ReturnedQuery?)? {
    if case .change(let body, let returned) = rows { (body, returned) } else { nil }
  }
}

extension SelectPlan {
  /// The tables of WITH that it reads, at any depth.
  fileprivate var commonTables: [CommonTable] {
    let below = inner.flatMap(\.commonTables)
    return if case .common(let common) = source { [common] + below } else { below }
  }

  /// Whether it locks rows of one of these tables, other than by way of a table of WITH.
  /// - Parameter byCalls: whether a call of a function that the session runs counts, too.
  fileprivate func seesChanges(of tables: Set<TableID>, byCalls: Bool) -> Bool {
    if byCalls, subqueries.contains(where: { $0.routineCall != nil }) { return true }
    if case .common = source { return subqueries.contains { $0.query.seesChanges(of: tables, byCalls: byCalls) } }
    if locking != nil, let table = source.table, tables.contains(table) { return true }
    return joinLocks.contains { tables.contains($0.table.id) }
      || inner.contains { $0.seesChanges(of: tables, byCalls: byCalls) }
  }
}

extension StatementPlan {
  /// The tables whose rows any part of it changes.
  package func writtenTables(in catalog: CatalogSnapshot) -> Set<TableID> {
    changedTables.union(body.changedTables(in: catalog).map(\.id))
  }
}

extension StatementPlan.Body {
  /// The tables whose rows it changes.
  func changedTables(in catalog: CatalogSnapshot) -> [TableDescriptor] {
    switch self {
    case .insert(let plan): catalog.tablesChanged(byInsertInto: plan.table, plan.onConflict)
    case .update(let plan): catalog.tablesChanged(with: plan.table, isDelete: false)
    case .delete(let plan): catalog.tablesChanged(with: plan.table, isDelete: true)
    case .joinedWrite(let plan): catalog.tablesChanged(with: plan.table, isDelete: plan.assigned == nil)
    case .select, .explain, .utility, .routine: []
    }
  }

  /// The tables of those parts whose foreign keys act on a table that a later part writes. As in PostgreSQL, that part comes first.
  static func tablesWithLateActions(among parts: [Self], in catalog: CatalogSnapshot) -> [TableID] {
    parts.indices.compactMap { place in
      guard let table = parts[place].changedTable, !parts[place].onlyAddsRows else { return nil }
      let actsOnItself = table.foreignKeys.contains {
        $0.referencedTable == table.id && ($0.onDelete.changesRows || $0.onUpdate.changesRows)
      }
      let reached = parts[place].changedTables(in: catalog).dropFirst(actsOnItself ? 0 : 1)
      let later = parts[(place + 1)...].compactMap(\.changedTable?.id)
      return reached.contains { later.contains($0.id) } ? table.id : nil
    }
  }

  /// The table whose rows it changes itself.
  fileprivate var changedTable: TableDescriptor? {
    switch self {
    case .insert(let plan): plan.table
    case .update(let plan): plan.table
    case .delete(let plan): plan.table
    case .joinedWrite(let plan): plan.table
    case .select, .explain, .utility, .routine: nil
    }
  }

  /// Whether it leaves the rows that are there as they are.
  fileprivate var onlyAddsRows: Bool {
    guard case .insert(let plan) = self else { return false }
    return if case .update = plan.onConflict { false } else { true }
  }

  /// The table in which it looks for the rows that it changes.
  fileprivate var searchedTable: TableID? { if case .insert = self { nil } else { changedTable?.id } }

  /// All queries in it.
  fileprivate func queries(with returned: ReturnedQuery?) -> [SelectPlan] {
    let own: [SelectPlan] =
      switch self {
      case .select(let plan): [plan]
      case .insert(let plan): plan.source.queries + (plan.subqueries + plan.checks.flatMap(\.subqueries)).map(\.query)
      case .update(let plan): plan.subqueries.map(\.query) + (plan.joined.map { [$0.query] } ?? [])
      case .delete(let plan): plan.subqueries.map(\.query) + (plan.joined.map { [$0.query] } ?? [])
      case .joinedWrite(let plan): [plan.query] + plan.checks.flatMap(\.subqueries).map(\.query)
      case .explain, .utility, .routine: []
      }
    return own + (returned.map { [$0.query] } ?? [])
  }
}

extension CatalogSnapshot {
  /// The table, and those whose foreign keys follow what `DO UPDATE` sets.
  func tablesChanged(byInsertInto table: TableDescriptor, _ onConflict: ConflictAction) -> [TableDescriptor] {
    guard case .update(let assignments, _) = onConflict else { return [table] }
    let keys = referencing(table.id).flatMap(\.foreignKeys).filter { $0.referencedTable == table.id }
    let referenced = keys.flatMap(\.referencedColumns)
    guard assignments.contains(where: { referenced.contains($0.column) }) else { return [table] }
    return tablesChanged(with: table, isDelete: false)
  }
}

extension InsertPlan.Source {
  fileprivate var queries: [SelectPlan] { if case .query(let query, _) = self { [query] } else { [] } }
}
