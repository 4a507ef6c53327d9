import Executor
import Mutants
import Plan
import Syntax
import Values

// Cursors: portals that SQL makes and reads. They end with their transaction unless they are held, and go forward only unless they are
// to SCROLL.

extension SQLSession {
  func declare(_ cursor: DeclareCursorSyntax, _ execution: Execution, sink: any ResultSink) async throws(SQLError) {
    if let option = cursor.unsupportedOption {
      throw .unsupported(option, hint: "Declare it without the option.")
    }
    guard cursor.isHeld || transaction?.phase == .block || !place.isAlone else {
      throw SQLError(.noActiveTransaction, "DECLARE CURSOR can only be used in transaction blocks")
    }
    guard portals[cursor.name] == nil else {
      throw SQLError(.duplicateCursor, "cursor \"\(cursor.name)\" already exists")
    }
    guard portals.count < limits.portalsMax else {
      throw SQLError(.insufficientResources, "too many portals (\(limits.portalsMax))", hint: "Close some first.")
    }
    let text = execution.statement.text
    let parameters = execution.executor.evaluation.parameters
    let (begun, current) = try beginQuery(
      of: cursor,
      {
        CachedStatement(
          ParsedScript.Statement(
            syntax: $0, text: execution.statement.statement.text,
            parameterCount: execution.statement.statement.parameterCount), text: text)
      }, parameters: parameters)
    guard case .select = begun.plan.body, case .rows(let rows, let columns, _, _) = try await start(begun, sink: sink)
    else { throw SQLError(.internalError, "a cursor over something else than a query") }
    let portal = Portal(
      statement: begun.statement, parameters: parameters,
      columns: columns.map { Array($0.dropLast(current?.count ?? 0)) })
    portal.current = current
    portal.readsInSteps = begun.plan.readsInSteps
    let portalRows = PortalRows(cursor: rows, tagName: .select, count: nil, memory: limits.execution.memory)
    portal.rows = portalRows
    if cursor.isScrolled {
      portal.scrolled = ScrolledRows(
        portalRows, memory: limits.execution.memory, bytesMax: limits.execution.memoryBytesMax)
    }
    if cursor.isHeld { portal.hold = .wanted }
    add(portal, as: cursor.name)
  }

  /// Before a commit: cursors that outlive it get all of their rows.
  func holdCursors() async throws(SQLError) {
    for (name, portal) in portals where portal.hold == .wanted {
      guard try await portal.rows?.keepAll(bytesMax: limits.execution.memoryBytesMax) ?? true else {
        throw SQLError(
          .outOfMemory, "out of memory",
          detail: "The rows of cursor \"\(name)\", which is to outlive its transaction, take more than "
            + "\(limits.execution.memoryBytesMax >> 20) MiB.",
          hint: "Declare it WITHOUT HOLD, and read it in its transaction.")
      }
      portal.hold = .held
    }
  }

  /// The portals of a transaction end with it.
  func dropPortals() {
    if portals.isEmpty { return }
    if portals.values.contains(where: { $0.hold == .held }) {
      portals = portals.filter { $0.value.hold == .held }
    } else {
      portals.removeAll(keepingCapacity: true)
    }
  }

  func fetch(_ fetch: FetchSyntax) async throws(SQLError) -> StatementResult {
    guard let portal = portals[fetch.cursor], portal !== runningPortal else {
      throw SQLError(.invalidCursorName, "cursor \"\(fetch.cursor)\" does not exist")
    }
    if let scrolled = portal.scrolled {
      let rows = portal.shown(try await scrolled.go(fetch.motion))
      if fetch.isMove { return .command(tag: "MOVE \(rows.count)") }
      return .rows(ListCursor(rows), columns: portal.columns, .fetch, count: nil)
    }
    guard case .forward(let count) = fetch.motion, count ?? 0 >= 0 else {
      throw SQLError(
        .objectNotInPrerequisiteState, "cursor can only scan forward",
        hint: "Declare it with SCROLL option to enable backward scan.")
    }
    guard let rows = portal.rows else {
      throw SQLError(.objectNotInPrerequisiteState, "portal \"\(fetch.cursor)\" cannot be run")
    }
    let cursor = FetchCursor(rows, of: portal, count: count ?? .max)
    guard fetch.isMove else { return .rows(cursor, columns: portal.columns, .fetch, count: nil) }
    var moved = 0
    while let batch = try await cursor.next() { moved += batch.count }
    return .command(tag: "MOVE \(moved)")
  }
}

extension SQLSession {
  /// A cursor yields the rows as they were when it was opened. The tablets do not know what a transaction had written by
  /// then, so before a statement that writes, the rows that open cursors have left are fetched and kept here.
  ///
  /// So are those of a cursor that looks up rows by an index, where the statement is to see a newer snapshot.
  func keepOpenRows(from plan: StatementPlan) async throws(SQLError) {
    if case .select = plan.body {
      try await keepOpenRows(writing: false)
    } else {
      try await keepOpenRows(writing: plan.writes)
    }
  }

  func keepOpenRows(writing: Bool) async throws(SQLError) {
    guard let data = transaction?.data, !portals.isEmpty, Rule.cursorsAreSnapshots.holds else { return }
    let memoryMax = limits.execution.memoryBytesMax
    var size = 0
    for (name, portal) in portals.sorted(by: { $0.value.number < $1.value.number }) {
      guard let rows = portal.rows else { continue }
      if writing || (portal.readsInSteps && data.options.isolation == .readCommitted) {
        guard try await rows.keepAll(bytesMax: memoryMax - size) else {
          throw SQLError(
            .outOfMemory, "out of memory",
            detail: "The rows that cursor \"\(name)\" has yet to yield must be kept as they are, and take more than "
              + "\(memoryMax >> 20) MiB.",
            hint: "Fetch them, or close the cursor, before the transaction goes on.")
        }
      }
      size += rows.keptBytes
    }
  }
}

/// The next rows of a portal.
final class FetchCursor: RowCursor {
  private let rows: PortalRows
  private let portal: Portal
  private var remaining: Int

  init(_ rows: PortalRows, of portal: Portal, count: Int) {
    self.rows = rows
    self.portal = portal
    remaining = count
  }

  func next() async throws(SQLError) -> [Row]? {
    if remaining == 0 { return nil }
    guard let batch = try await rows.take(remaining) else {
      _ = portal.shown([])
      return nil
    }
    remaining -= batch.count
    return portal.shown(batch)
  }
}
