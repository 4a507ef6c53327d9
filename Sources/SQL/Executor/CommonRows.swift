import Expressions
import Plan
import Planner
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
    if let plan = table.inlined { return try await open(plan) }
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
      var keeper = RowKeeper("WITH \(table.name)", limits)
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

  // MARK: - UNION, INTERSECT, EXCEPT

  package func open(_ operation: SetOperationPlan) async throws(SQLError) -> any RowCursor {
    if operation.kind == .union, operation.isAll { return AppendCursor(operation.branches, self) }
    let columns = operation.types.enumerated().map { Expression.column($0.offset, $0.element) }
    if operation.kind == .union, !columns.isEmpty {
      return try distinct(AppendCursor(operation.branches, self), operation.types)
    }
    // How often each branch has a row: each has a column behind the others that only its own rows fill.
    let count = try FunctionCatalog.resolveAggregate("count", [.int8]).aggregate
    let counts = operation.branches.indices.map { number in
      AggregateCall(
        function: count, arguments: [.column(columns.count + number, .int8)], isDistinct: false, filter: nil,
        type: .int8)
    }
    // Without a key there would be a group even of no rows.
    let keys = columns.isEmpty ? [Expression.constant(.int4(0), .int4)] : columns
    let groups = try grouping(AppendCursor(operation.branches, self, countsBranches: true), by: keys, counts)
    let merged = projecting(groups, to: columns + counts.indices.map { .column(keys.count + $0, .int8) })
    return RepeatingCursor(merged, operation)
  }
}

/// Rows as often as INTERSECT or EXCEPT leaves them, by their counts in each branch, which stand behind their columns.
private final class RepeatingCursor: RowCursor {
  private let input: any RowCursor
  private let operation: SetOperationPlan
  private var waiting: ArraySlice<Row> = []
  private var repeated: (row: Row, left: Int) = ([], 0)
  private static let rowsMax = 1024

  init(_ input: any RowCursor, _ operation: SetOperationPlan) {
    self.input = input
    self.operation = operation
  }

  func next() async throws(SQLError) -> [Row]? {
    var rows: [Row] = []
    while rows.count < Self.rowsMax {
      let taken = min(repeated.left, Self.rowsMax - rows.count)
      rows += [Row](repeating: repeated.row, count: taken)
      repeated.left -= taken
      if repeated.left > 0 { break }
      if let group = waiting.popFirst() {
        repeated = (Array(group.prefix(operation.types.count)), count(of: group))
        continue
      }
      guard rows.isEmpty, let groups = try await input.next() else { break }
      waiting = groups[...]
    }
    return rows.isEmpty ? nil : rows
  }

  private func count(of group: Row) -> Int {
    let counts = group.suffix(operation.branches.count).map { count -> Int in
      if case .int8(let value) = count { Int(value) } else { 0 }
    }
    let count = counts.dropFirst().reduce(counts[0]) { left, own in
      switch operation.kind {
      case .intersect: min(left, own)
      case .except: operation.isAll ? max(0, left - own) : own > 0 ? 0 : left
      case .union: left + own
      }
    }
    return operation.isAll ? count : min(count, 1)
  }
}

/// The rows of several queries, one after the other.
private final class AppendCursor: RowCursor {
  private var branches: ArraySlice<(offset: Int, element: SelectPlan)>
  private let executor: Executor
  private var current: (any RowCursor)?
  /// What stands behind the columns of a row: for each branch a column, which only its own rows fill.
  private var marks: Row?

  init(_ branches: [SelectPlan], _ executor: Executor, countsBranches: Bool = false) {
    self.branches = Array(branches.enumerated())[...]
    self.executor = executor
    marks = countsBranches ? Row(repeating: .null, count: branches.count) : nil
  }

  func next() async throws(SQLError) -> [Row]? {
    while true {
      if let current {
        if let rows = try await current.next() { return marks.map { marks in rows.map { $0 + marks } } ?? rows }
        self.current = nil
      }
      guard let branch = branches.popFirst() else { return nil }
      if let count = marks?.count {
        marks = Row(repeating: .null, count: count)
        marks?[branch.offset] = .int8(1)
      }
      current = try await executor.within(PlanStep.branch(branch.offset)).open(branch.element)
    }
  }
}
