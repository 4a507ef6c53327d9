import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// `CASCADE`, `SET NULL` and `SET DEFAULT`. Each is an UPDATE or a DELETE of the referring rows, with a snapshot of its own.
///
/// The statement has locked the keys that went away, so that snapshot has every row that refers to them.
final class ForeignKeyActions {
  private struct Name: Hashable {
    var child: TableID
    var key: String
    var deletes: Bool
    var isOnDelete: Bool
    /// Of `ON UPDATE CASCADE`. Keys may pass between the rows of one command, so a row that has followed its key must not follow the next.
    var cause: ObjectIdentifier?
  }

  private struct Command {
    var operation: RowOperation
    var writer: RowWriter
  }

  private let executor: Executor
  private let keyValues: KeyValueTransaction
  private var commands: [Name: Command] = [:]
  /// Those that have run in this level, in order.
  private var used: [Name] = []
  private var quietTables: [TableID: Bool] = [:]
  private var lookup = ReferenceLookup()

  private static let rowsAtOnce = 1_000

  init(_ executor: Executor, _ keyValues: KeyValueTransaction) {
    (self.executor, self.keyValues) = (executor, keyValues)
  }

  /// Whether no function runs for a change of a table, or for the actions that follow from it.
  func isQuiet(from table: TableDescriptor) -> Bool {
    if let known = quietTables[table.id] { return known }
    let catalog = executor.catalog
    let reached =
      catalog.tablesChanged(with: table, isDelete: true) + catalog.tablesChanged(with: table, isDelete: false)
    let isQuiet = !reached.contains { !$0.triggers.isEmpty || $0.hasRoutineChecks || catalog.hasPartitionTriggers($0) }
    quietTables[table.id] = isQuiet
    return isQuiet
  }

  func execute(
    _ kind: ReferentialAction, of key: ForeignKey, in child: TableDescriptor, for keys: [GoneKeys.Key],
    causedBy cause: Reaction
  ) async throws(SQLError) {
    let action = ReferenceAction(kind: kind, key: key, child: child, keys: keys, cause: cause)
    var candidates: [[UInt8]]?
    if executor.settings.optimizes, keys[0].new == nil, kind != .setDefault, isQuiet(from: child) {
      candidates = try await lookup.candidates(for: action, keyValues)
    }
    try await execute(action, among: candidates)
  }

  /// Makes the claims that the level's actions have held back.
  func endLevel() async throws(SQLError) {
    for name in used {
      try await commands[name]?.writer.makeHeldClaims()
      if name.cause != nil { commands[name] = nil }
    }
    used = []
  }

  /// Rows may have come since a lookup table was read, so the actions that it has served run once more with a search.
  /// - Returns: false where there are none.
  func searchAgain() async throws(SQLError) -> Bool {
    guard var action = lookup.takeServed() else { return false }
    // Another row may have a key by now, and rows may refer to that one.
    action.keys = try await ForeignKeyChecks(action.key, of: action.child, keyValues).stillMissing(action.keys)
    if !action.keys.isEmpty { try await execute(action, among: nil) }
    try await endLevel()
    return true
  }

  // MARK: One action

  /// - Parameter candidates: the keys of the referring rows, where they are known.
  private func execute(_ action: ReferenceAction, among candidates: [[UInt8]]?) async throws(SQLError) {
    if candidates?.isEmpty == true { return }
    let (child, transaction) = (action.child, keyValues.base)
    let command = try self.command(for: action)
    let mark = keyValues.mark()
    command.writer.beginning = mark
    try await command.operation.begin()
    let resume = transaction.suspendStatement(holdingHistory: false)
    defer { resume() }
    let relations = [child] + child.indexes.compactMap { executor.catalog.tables[$0.relation] }
    let rows = ReferencingRows(child, action.key, action.keys, in: executor.catalog)
    let scope = relations.flatMap { rows.scope(in: $0, executor.catalog) }
    transaction.beginStatement { scope.merged }
    // The lock must find the rows that the search has found, to notice one that has moved since.
    if !scope.isEmpty { try await transaction.takeSnapshot(for: .statement) }

    let checks = ForeignKeyChecks(action.key, of: child, keyValues)
    var run = Run(action, checks, command.operation, command.writer, keyValues, executor)
    do throws(SQLError) {
      if let candidates {
        try await run.change(candidates)
      } else {
        for part in try checks.parts(of: action.keys) { try await search(part, through: mark, &run) }
      }
      try await command.writer.flush()
    } catch { throw await command.writer.firstError(before: error) }
    if transaction.options.isolation > .readCommitted, candidates == nil { try await run.requireNoNewerRows() }
    try await command.operation.end()
  }

  private func command(for action: ReferenceAction) throws(SQLError) -> Command {
    let (child, isOnDelete) = (action.child, action.keys[0].new == nil)
    let followsKeys = action.kind == .cascade && !isOnDelete
    let name = Name(
      child: child.id, key: action.key.name, deletes: action.deletes, isOnDelete: isOnDelete,
      cause: followsKeys ? ObjectIdentifier(action.cause) : nil)
    if !used.contains(name) { used.append(name) }
    if let known = commands[name] { return known }
    let set = action.columnsSet.map { Assignment(column: $0, value: .constant(.null, child.columns[$0].type)) }
    let operation = try RowOperation(
      action.deletes ? .delete : .update, on: child,
      assigned: action.deletes ? [] : child.completing(set).map(\.column),
      isAction: true, executor.asOwner(of: child))
    let writer = try RowWriter([operation], of: child, output: nil, holdsClaims: true, executor)
    if followsKeys { writer.changedKeys = ChangedKeys(executor.limits) }
    commands[name] = Command(operation: operation, writer: writer)
    return Command(operation: operation, writer: writer)
  }

  private func search(_ rows: ReferencingRows, through mark: SavepointMark, _ run: inout Run) async throws(SQLError) {
    let child = run.action.child
    func found(_ given: TableRead) async throws(SQLError) -> any RowBatches {
      var read = keyValues.current(given)
      read.ownWritesThrough = mark
      return try await keyValues.base.read(read, seeing: .snapshot, locking: nil, deadline: keyValues.deadline)
    }
    func documents(_ batch: [Row]) throws(SQLError) -> [[UInt8]] {
      try batch.map { values throws(SQLError) in try child.documentKey(keyValues: values) }
    }
    var (read, mayHaveOthers): (TableRead, Bool)
    switch try rows.path(in: executor.catalog) {
    case .ranges(let ranges):
      (read, mayHaveOthers) = (child.read(child.keyPositions, of: .ranges(ranges), where: rows.condition), false)
    case .index(let entries, _):
      read = entries
      mayHaveOthers = rows.mayFindOthers
    }
    read.isOrdered = true
    let batches = try await found(read)
    while let batch = try await batches.next() {
      var keys = try documents(batch)
      if mayHaveOthers, !keys.isEmpty {
        keys = try documents(
          try await found(child.read(child.keyPositions, of: .points(keys.sortedOnce), where: rows.condition)).all())
      }
      try await run.change(keys)
    }
  }

  /// Changes the rows of one action.
  private struct Run {
    let action: ReferenceAction
    private let checks: ForeignKeyChecks
    private let operation: RowOperation
    private let writer: RowWriter
    private let keyValues: KeyValueTransaction
    private let executor: Executor
    private let gone: [GroupKey: GoneKeys.Key]
    /// Above `READ COMMITTED`: the keys of the rows that it has changed, or that a trigger has kept.
    private var seen: Set<[UInt8]> = []
    /// Whether the action's statement triggers have written to its table.
    private let followsWrites: Bool

    init(
      _ action: ReferenceAction, _ checks: ForeignKeyChecks, _ operation: RowOperation, _ writer: RowWriter,
      _ keyValues: KeyValueTransaction, _ executor: Executor
    ) {
      (self.action, self.checks, self.operation, self.writer) = (action, checks, operation, writer)
      (self.keyValues, self.executor) = (keyValues, executor)
      followsWrites = keyValues.hasWritten(to: action.child.id, since: writer.beginning)
      gone = Dictionary(action.keys.map { (checks.comparable($0.old), $0) }) { first, _ in first }
    }

    mutating func change(_ candidates: [[UInt8]]) async throws(SQLError) {
      let locking = RowLocking(strength: action.deletes ? .update : .noKeyUpdate, policy: .wait, followsRows: true)
      var (rest, count) = (candidates.filter { !isDone($0) }[...], ForeignKeyActions.rowsAtOnce)
      while !rest.isEmpty {
        let keys = Array(rest.prefix(count))
        let rows: [[UInt8]: Row]
        do throws(SQLError) {
          rows = try await keyValues.lock(keys, in: action.child, locking, seeing: .snapshot)
        } catch {
          // The rows are too wide for one answer.
          guard error.state == .programLimitExceeded, count > 1 else { throw error }
          count /= 4
          continue
        }
        rest = rest.dropFirst(keys.count)
        let lockedAt = writer.foreignWriteCount
        if followsWrites { try await requireUnwritten(keys, locking) }
        for key in keys {
          guard let old = rows[key], action.key.applies(to: old, of: action.child),
            let referenced = gone[checks.comparable(action.key.values(in: old))]
          else { continue }
          if keyValues.base.options.isolation > .readCommitted { seen.insert(key) }
          try await writer.change(
            RowChange(old: old, new: try await new(old, following: referenced)), by: operation, lockedAt: lockedAt)
        }
        try await Pace.yieldIfDue()
      }
    }

    private func isDone(_ key: [UInt8]) -> Bool { writer.changedKeys?.hasWritten(key) == true }

    /// - Throws: 27000 where a trigger has changed or deleted one of the rows since the action began.
    private func requireUnwritten(_ keys: [[UInt8]], _ locking: RowLocking) async throws(SQLError) {
      let rows = try await keyValues.lock(keys, in: action.child, locking, seeing: .snapshot, since: writer.beginning)
      // A read of the snapshot shows the transaction's own delete, and no other.
      let missing = keys.filter { rows[$0] == nil }
      if try await keyValues.present(missing, in: action.child).count < missing.count
        || rows.contains(where: { $0.value.version == .own })
      {
        throw .changedByTrigger(action.deletes ? "deleted" : "updated")
      }
    }

    private func new(_ old: Row, following referenced: GoneKeys.Key) async throws(SQLError) -> Row? {
      if action.deletes { return nil }
      let (child, positions) = (action.child, action.columnsSet)
      if action.kind == .setDefault {
        let executor = executor.asOwner(of: child)
        let sources = child.columns.enumerated().map { position, column -> ColumnSource in
          guard positions.contains(position) else { return .value(.column(position, column.type)) }
          let source = ColumnSource(defaultOf: column)
          return if case .value(let value) = source { .value(executor.withStoredRole(value)) } else { source }
        }
        return try await RowMaker(table: child, executor: executor).rows(from: [old], sources)[0]
      }
      var new = old
      for (place, position) in positions.enumerated() {
        new[position] =
          action.kind == .cascade ? try referenced.new?[place].evaluate(row: [], executor.evaluation) ?? .null : .null
      }
      return new
    }

    /// The transaction's snapshot may be older than some of the rows.
    func requireNoNewerRows() async throws(SQLError) {
      for part in try checks.parts(of: action.keys) {
        for row in try await checks.newestRows(part, limit: nil) {
          let key = try action.child.documentKey(for: row)
          if seen.contains(key) || isDone(key) { continue }
          throw SQLError.concurrentUpdate(
            detail: "Rows that refer to a key which goes away are newer than the transaction's snapshot.",
            hint: "Run the transaction again.")
        }
      }
    }
  }
}

/// What a foreign key of `child` does about keys that went away. All were deleted, or all have new values.
struct ReferenceAction {
  var kind: ReferentialAction
  var key: ForeignKey
  var child: TableDescriptor
  var keys: [GoneKeys.Key]
  var cause: Reaction

  var deletes: Bool { kind == .cascade && keys[0].new == nil }

  /// The positions in `child` that it sets.
  var columnsSet: [Int] { keys[0].new == nil && !key.columnsSetOnDelete.isEmpty ? key.columnsSetOnDelete : key.columns }
}
