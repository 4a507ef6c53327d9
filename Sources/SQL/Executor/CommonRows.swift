import Expressions
import Plan
import Runtime
import Schema
import Synchronization
import Values

/// The rows of the tables of WITH that several places of a statement read: computed by the first, kept for the others.
package final class CommonRows: Sendable {
  private let rows = Mutex<[ObjectIdentifier: KeptRows]>([:])
  private let onDemand = Mutex<[ObjectIdentifier: OnDemandRows]>([:])
  private let systemRows = Mutex<[any AnyObject & Sendable]>([])
  private let definitions = Mutex<CatalogSnapshot?>(nil)
  /// Those of the query around a subquery, whose rows do not change with the subquery's parameters.
  private var around: CommonRows? { outer ?? owner }
  private let outer: CommonRows?
  private weak let owner: CommonRows?

  package init(around: CommonRows? = nil) {
    outer = around
    owner = nil
  }

  /// For the query of `OnDemandRows`. The owner keeps that query open, so the query must not keep the owner.
  package init(ownedBy owner: CommonRows?) {
    outer = nil
    self.owner = owner
  }

  package subscript(table: KeptTable) -> KeptRows? {
    get { rows.withLock { $0[ObjectIdentifier(table)] } ?? around?[table] }
    set { rows.withLock { $0[ObjectIdentifier(table)] = newValue } }
  }

  subscript(onDemand table: KeptTable) -> OnDemandRows? {
    get { onDemand.withLock { $0[ObjectIdentifier(table)] } ?? around?[onDemand: table] }
    set { onDemand.withLock { $0[ObjectIdentifier(table)] = newValue } }
  }

  /// Keeps the rows of a system relation alive, which the statement may read again.
  func keep(_ rows: any AnyObject & Sendable) {
    systemRows.withLock { kept in if !kept.contains(where: { $0 === rows }) { kept.append(rows) } }
  }

  /// The definitions that the statement's system catalogs show: those that its first scan of one has found.
  func definitions(orElse current: CatalogSnapshot) -> CatalogSnapshot {
    definitions.withLock { first in
      let shown = first ?? current
      first = shown
      return shown
    }
  }

  /// Whether it is as a new one without a query around it.
  var isUnused: Bool {
    around == nil && rows.withLock { $0.isEmpty } && onDemand.withLock { $0.isEmpty }
      && systemRows.withLock { $0.isEmpty } && definitions.withLock { $0 == nil }
  }

  /// Where rows are kept that no parameter of a subquery changes.
  var outermost: CommonRows { around?.outermost ?? self }
}

extension Executor {
  func open(_ table: KeptTable, _ demand: Demand) async throws(SQLError) -> any Operator {
    if let rows = commonRows[table] { return rows.reader }
    if let known = commonRows[onDemand: table] { return known.reader(self, demand) }
    let owner = table.isCorrelated ? commonRows : commonRows.outermost
    switch table.rows {
    case .query(let plan):
      let mayStopEarly = demand.expected != nil && writing == nil && plan.tree.onlyReads
      if table.mayBeEndless || mayStopEarly && !table.name.isEmpty {
        let rows = OnDemandRows(of: plan, named: table.name, owner: owner, limits)
        owner[onDemand: table] = rows
        return rows.reader(self, demand)
      }
      let rows = try await open(plan).kept(by: table.name.isEmpty ? "A join" : "WITH \(table.name)", limits)
      owner[table] = rows
      return rows.reader
    case .working: throw SQLError(.internalError, "the rows of a recursion's last step are missing")
    case .change: return try writingStatement.rows(of: table)
    }
  }

  /// Computes all rows of a table of WITH now, before the statement changes what they come from.
  package func complete(_ table: KeptTable) async throws(SQLError) {
    let cursor = try await open(table, .all)
    if table.mayBeEndless { while try await cursor.nextRows() != nil {} }
  }
}
