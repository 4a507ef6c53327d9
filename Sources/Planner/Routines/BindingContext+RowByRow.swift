import Expressions
import Keys
import Plan
import Schema
import Syntax
import Values

/// In PostgreSQL a volatile function sees the rows that its statement has written so far. That takes a request for each row, so only
/// statements with a function that can read their table go row by row.
extension BindingContext {
  func readsEarlierRows(_ plan: JoinedWritePlan) -> Bool {
    guard let assigned = plan.assigned, plan.table.isStored, !plan.isShared, routineUse.isNoted else { return false }
    // Foreign keys are judged when all rows have their new keys.
    let keys = catalog.foreignKeys(to: plan.table, besides: []).flatMap(\.key.referencedColumns)
    return !assigned.contains(where: keys.contains) && mayRead(plan.table, from: plan.query.lateFunctions)
  }

  func readsEarlierRows(_ plan: InsertPlan) -> Bool {
    let table = plan.table
    guard routineUse.isNoted || table.hasRoutineDefaults, table.isStored,
      !table.foreignKeys.contains(where: { $0.referencedTable == table.id })
    else { return false }
    if case .update = plan.onConflict { return false }
    switch plan.source {
    case .values(let rows):
      guard rows.count > 1, plan.subqueries.allSatisfy(\.isVolatileCall) else { return false }
      return mayRead(table, from: plan.subqueries.compactMap(\.routineCall?.id) + volatileFunctions(of: rows.joined()))
    case .query(let query, let sources):
      return mayRead(table, from: query.lateFunctions + volatileFunctions(of: sources))
    }
  }

  /// Those that defaults call.
  private func volatileFunctions(of sources: some Sequence<ColumnSource>) -> [TableID] {
    var all: Set<TableID> = []
    for source in sources {
      switch source {
      case .value(let value), .numbered(let value, _): if value.callsRoutine { all.formUnion(value.recordedFunctions) }
      case .sequence, .generated, .rowID: continue
      }
    }
    return all.filter { catalog.tables[$0]?.function?.volatility == .volatile }.sorted()
  }

  /// Whether the functions name a table, also by way of views and other functions, or have dynamic SQL.
  private func mayRead(_ table: TableDescriptor, from functions: [TableID]) -> Bool {
    var (left, seen) = (functions, Set(functions))
    while let id = left.popLast() {
      guard let object = catalog.tables[id] else { continue }
      if id == table.id || object.partition?.table == table.id { return true }
      var named = object.dependencies.map(\.relation)
      if let body = object.function?.body {
        let bytes = Array(body.utf8)
        let words = TextSet(
          Lexer.tokens(of: bytes).filter { $0.kind == .word || $0.kind == .quotedName }.flatMap { token in
            SQLText.names(in: String(decoding: bytes[token.start..<token.end], as: UTF8.self), separator: ".") ?? []
          })
        if words.contains("execute") { return true }
        named += catalog.tables.values.filter { words.contains($0.function?.name ?? $0.name) }.map(\.id)
      }
      left += named.filter { seen.insert($0).inserted }
    }
    return false
  }
}

extension SelectPlan {
  fileprivate var lateFunctions: [TableID] {
    let columns = Set(outputsOfVolatileCalls.flatMap { shape.projection[$0].columnsUsed })
    return subqueries.asked(by: columns).compactMap { subqueries[$0].routineCall?.id }
  }
}
