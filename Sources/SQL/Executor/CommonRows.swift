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
  func open(_ table: CommonTable, _ demand: Demand) async throws(SQLError) -> any Operator {
    if let rows = commonRows[table] { return rows.reader }
    if let known = commonRows[recursion: table] { return known.reader(self, demand) }
    let owner = table.isCorrelated ? commonRows : commonRows.outermost
    func onDemand(_ first: SelectPlan, _ next: Recursion.Term?) -> any Operator {
      let recursion = Recursion(table, first: first, next: next, owner: owner, limits)
      owner[recursion: table] = recursion
      return recursion.reader(self, demand)
    }
    switch table.rows {
    case .query(let plan):
      let mayStopEarly = demand.expected != nil && writing == nil && calls == nil && plan.tree?.root.onlyReads == true
      if table.mayBeEndless || mayStopEarly && !table.name.isEmpty { return onDemand(plan, nil) }
      let rows = try await open(plan).kept(by: table.name.isEmpty ? "A join" : "WITH \(table.name)", limits)
      owner[table] = rows
      return rows.reader
    case .recursion(let first, let next, let working, let isAll):
      return onDemand(first, Recursion.Term(query: next, working: working, isAll: isAll))
    case .working: throw SQLError(.internalError, "the rows of a recursion's last step are missing")
    case .change: return try writingStatement.rows(of: table)
    }
  }

  /// Computes all rows of a table of WITH now, before the statement changes what they come from.
  package func complete(_ table: CommonTable) async throws(SQLError) {
    let cursor = try await open(table, .all)
    if table.mayBeEndless { while try await cursor.nextRows() != nil {} }
  }
}
