import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Schema
import Values

/// Locks the rows of a query that no tablet can evaluate alone.
///
/// The query runs without locks on its snapshot, and yields each output row with the source row that it came from. Where a
/// locked row turns out to have changed, the query's expressions run over the new version and the rows that the old one was
/// joined to (`LockPlan`).
final class JoinLocker: RowLocker {
  private let compiled: CompiledLock
  private let mayStopEarly: Bool
  private let executor: Executor
  private let beginning: SavepointMark?
  private var found: (any Operator)?
  /// Set where it has to keep the source rows that it locks, for `lockAgain`.
  private var keptSources: GrowingRows?

  init(_ compiled: CompiledLock, mayStopEarly: Bool, _ executor: Executor) {
    self.compiled = compiled
    self.mayStopEarly = mayStopEarly
    self.executor = executor
    beginning = executor.beginning ?? executor.transaction?.mark()
  }

  private var plan: LockPlan { compiled.plan }

  func candidates(_ count: Int) async throws(SQLError) -> [LockCandidate]? {
    if found == nil {
      found = try compiled.inputs[0](Run(executor), executor.evaluation, Demand(expected: mayStopEarly ? count : nil))
    }
    return try await found?.nextRows()?.map { row throws(SQLError) in
      LockCandidate(key: try key(of: plan.locks[0], in: compiled.source.map { row[$0] }) ?? [], row: row)
    }
  }

  /// Runs a search that has begun to its end, so that later calls of `candidates` read no table.
  func keepCandidates() async throws(SQLError) {
    found = try await found?.kept(by: "A cursor", executor.limits).reader
  }

  func keepLockedRows() { keptSources = GrowingRows("A cursor", executor.limits) }

  /// Takes the locks again that it has taken since `keepLockedRows`, but for those of the first rows.
  /// - Throws: 40001 where another transaction has changed one of these rows.
  func lockAgain(skipping count: Int) async throws(SQLError) {
    var position = count
    while let keptSources, position < keptSources.count {
      let sources = try await keptSources.rows(from: position)
      position += sources.count
      var rows = sources.map { Pending(output: [], source: $0) }
      for lock in plan.locks where !rows.isEmpty { rows = try await self.lock(rows, lock, mayWait: true) }
      guard rows.elementsEqual(sources, by: { $0.source.isIdentical(to: $1) }) else {
        throw SQLError.concurrentUpdate(
          detail: "A rollback has freed the rows that a cursor had locked ahead.")
      }
    }
  }

  private struct Pending {
    var output: Row
    var source: Row
    /// The source row of the search.
    let found: Row
    /// Whether the row of a table is newer than the snapshot.
    var hasChanged = false

    init(output: Row, source: Row) {
      self.output = output
      self.source = source
      found = source
    }
  }

  func lock(_ candidates: [LockCandidate], limit: Int, mayWait: Bool) async throws(SQLError) -> (
    rows: [Row], triedCount: Int
  ) {
    var rows: [Pending] = []
    for found in candidates.map(\.row) {
      var row = Pending(output: compiled.output.map { found[$0] }, source: compiled.source.map { found[$0] })
      if plan.leftOut != .nothing {
        guard let output = try await output(of: row, isTested: plan.leftOut == .output) else { continue }
        row.output = output
      }
      rows.append(row)
    }
    for lock in plan.locks where !rows.isEmpty { rows = try await self.lock(rows, lock, mayWait: mayWait) }
    if !rows.isEmpty { try await keptSources?.append(rows.map(\.source)) }
    var locked: [Row] = []
    for row in rows {
      if let output = row.hasChanged ? try await output(of: row, isTested: false) : row.output {
        locked.append(output)
      }
    }
    return (locked, candidates.count)
  }

  /// Runs the query over one row of its source.
  /// - Parameter isTested: whether the row has passed the query's condition as it is.
  /// - Returns: nil where the row does not pass.
  private func output(of row: Pending, isTested: Bool) async throws(SQLError) -> Row? {
    var parameters = executor.evaluation.parameters
    for (place, own) in plan.source.enumerated() {
      parameters[own.parameter] = row.source[place]
      parameters[own.asFound] = row.found[place]
    }
    let own = executor.with(parameters: parameters)
    return try await compiled.inputs[isTested ? 2 : 1](Run(own), own.evaluation, .all).nextRows()?.first
  }

  /// - Returns: the rows with the newest version of the table's part; none where that is deleted or skipped, or the
  ///   statement has changed it.
  private func lock(_ rows: [Pending], _ lock: JoinLock, mayWait: Bool) async throws(SQLError) -> [Pending] {
    let table = lock.table
    let keys = try rows.map { row throws(SQLError) in try key(of: lock, in: row.source) }
    if keys.allSatisfy({ $0 == nil }) { return rows }
    let columns = table.types.enumerated().map { Expression.column($0.offset, $0.element) }
    let read = executor.tableRead(
      table, .points(Set(keys.compactMap { $0 }).sorted(by: KeyRange.isLess)),
      RowPipeline(filter: nil, output: .rows(projection: columns, limit: nil)), direction: nil)
    var locking = lock.locking
    if !mayWait { locking.policy = .noWait }
    locking.tellsVersionsSince = beginning
    var newest: [[UInt8]: LockedRow] = [:]
    for answer in try await executor.read(read, locking: locking).all() {
      let locked = try LockedRow(answer, of: table)
      newest[locked.key] = locked
    }
    return zip(rows, keys).compactMap { given, key in
      guard let key else { return given }
      guard let locked = newest[key], locked.version != .own else { return nil }
      var row = given
      // A lock on the key alone minds no update that has kept the values.
      let found = row.source[lock.columns]
      if locking.strength == .keyShare ? !locked.row.isIdentical(to: Array(found)) : !locked.isStill(found) {
        row.source.replaceSubrange(lock.columns, with: locked.row)
        row.hasChanged = true
      }
      return row
    }
  }

  /// Nil for a row that a parent has from another one of its tables (`SetOperationPlan.lockedTables`).
  private func key(of lock: JoinLock, in source: Row) throws(SQLError) -> [UInt8]? {
    if source[lock.offset + lock.table.keyPositions[0]].isNull { return nil }
    return try lock.table.documentKey(for: Array(source[lock.columns]))
  }
}
