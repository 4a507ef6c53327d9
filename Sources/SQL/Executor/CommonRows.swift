import Expressions
import Plan
import Runtime
import Synchronization
import Values

/// The rows of the tables of WITH that several places of a statement read: computed by the first, kept for the others.
package final class CommonRows: Sendable {
  private let rows = Mutex<[ObjectIdentifier: KeptRows]>([:])
  private let recursions = Mutex<[ObjectIdentifier: Recursion]>([:])
  private let systemRows = Mutex<[any AnyObject & Sendable]>([])
  /// Those of the query around a subquery, whose rows do not change with the subquery's parameters.
  private var around: CommonRows? { outer ?? owner }
  private let outer: CommonRows?
  private weak let owner: CommonRows?

  package init(around: CommonRows? = nil) {
    outer = around
    owner = nil
  }

  /// For a step of a recursion. The owner keeps the recursion and its open step, so the step must not keep the owner.
  package init(ownedBy owner: CommonRows?) {
    outer = nil
    self.owner = owner
  }

  package subscript(table: CommonTable) -> KeptRows? {
    get { rows.withLock { $0[ObjectIdentifier(table)] } ?? around?[table] }
    set { rows.withLock { $0[ObjectIdentifier(table)] = newValue } }
  }

  package subscript(recursion table: CommonTable) -> Recursion? {
    get { recursions.withLock { $0[ObjectIdentifier(table)] } ?? around?[recursion: table] }
    set { recursions.withLock { $0[ObjectIdentifier(table)] = newValue } }
  }

  /// Keeps the rows of a system relation alive, which the statement may read again.
  func keep(_ rows: any AnyObject & Sendable) {
    systemRows.withLock { kept in if !kept.contains(where: { $0 === rows }) { kept.append(rows) } }
  }

  /// Where rows are kept that no parameter of a subquery changes.
  var outermost: CommonRows { around?.outermost ?? self }
}

extension Executor {
  package func open(_ table: CommonTable) async throws(SQLError) -> any RowCursor {
    if let rows = commonRows[table] { return rows.cursor }
    let owner = table.isCorrelated ? commonRows : commonRows.outermost
    func onDemand(_ first: SelectPlan, _ next: Recursion.Term?) -> RecursionCursor {
      if let known = commonRows[recursion: table] { return RecursionCursor(known, self) }
      let recursion = Recursion(table, first: first, next: next, owner: owner, limits)
      owner[recursion: table] = recursion
      return RecursionCursor(recursion, self)
    }
    switch table.rows {
    case .query(let plan) where table.mayBeEndless: return onDemand(plan, nil)
    case .query(let plan):
      var keeper = RowKeeper(table.name.isEmpty ? "A join" : "WITH \(table.name)", limits)
      let cursor = try await open(plan)
      while let more = try await cursor.next() { try await keeper.append(more) }
      let rows = try await keeper.finish()
      owner[table] = rows
      return rows.cursor
    case .recursion(let first, let next, let working, let isAll):
      return onDemand(first, Recursion.Term(query: next, working: working, isAll: isAll))
    case .working: throw SQLError(.internalError, "the rows of a recursion's last step are missing")
    case .change: return try writingStatement.rows(of: table)
    }
  }

  /// Computes all rows of a table of WITH now, before the statement changes what they come from.
  package func complete(_ table: CommonTable) async throws(SQLError) {
    let cursor = try await open(table)
    if table.mayBeEndless { while try await cursor.next() != nil {} }
  }
}
