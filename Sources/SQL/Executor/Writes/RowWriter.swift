import Expressions
import KeyValueLayer
import Keys
import Operations
import Plan
import Schema
import SessionState
import Values

/// Stores the admitted rows of one command, and does what follows for each: AFTER events, check options and RETURNING.
///
/// Rows wait in a window, so that one request writes many. The window has one row where a function could tell the difference.
final class RowWriter {
  private struct Entry {
    var change: RowChange
    var operation: RowOperation
    /// The columns of the other relations, which RETURNING may read.
    var joined: ArraySlice<Datum>
    /// Whether the old row is deleted already, on its way to another partition.
    var hasLeft = false
    /// What the `WHEN` of that delete's triggers has said, by the places of the reactions.
    var conditions: [Int: Bool] = [:]

    /// What is still to be written.
    var unwritten: RowChange? { hasLeft ? change.new.map { RowChange(old: nil, new: $0) } : change }
  }

  let table: TableDescriptor
  /// Nil for a view, whose triggers do the writing.
  let store: RowStore?
  /// Set where the command may meet a row twice.
  var changedKeys: ChangedKeys?
  var isOfMerge = false
  /// Set where the command is known to have one row.
  var hasOneRow = false
  let windowRows: Int
  /// Set where the caller has `placed` the rows that it inserts.
  var hasPlacedInserts = false
  /// Where the command began.
  var beginning: SavepointMark

  private let executor: Executor
  private let statement: WritingStatement
  private let output: WriteOutput?
  private let operations: [RowOperation]
  private let placer: RowPlacer?
  /// Whether a refused claim may wait for the command's last row.
  private let holdsClaims: Bool
  /// Whether nothing but this command's rows changes until its events run.
  private let standsAlone: Bool
  /// Whether a referenced key may pass from a row that the command deletes to one that it updates.
  private let mayPassKeys: Bool
  private var window: [Entry] = []
  private var windowBytes = 0
  private var held: HeldClaims?
  /// Where it began to hold claims. Until it has made them, no order of its windows need keep the unique keys.
  private var heldSince: SavepointMark?
  private var lastWrite: SavepointMark
  private var foreignWrites = 0
  private var writtenCount = 0

  private static let windowBytesMax = 4 << 20

  /// - Parameters:
  ///   - operations: all kinds of change that the command makes.
  ///   - output: nil for the action of a foreign key.
  ///   - holdsClaims: for rows that a search yields. They come in key order, which is not the order that PostgreSQL would take.
  ///   - takesWindows: for a caller that itself flushes before a function could tell.
  init(
    _ operations: [RowOperation], of table: TableDescriptor, output: WriteOutput?, holdsClaims: Bool,
    takesWindows: Bool = false, _ executor: Executor
  ) throws(SQLError) {
    let (statement, keyValues) = (try executor.writingStatement, try executor.keyValues)
    (self.table, self.operations, self.output, self.executor, self.statement) = (
      table, operations, output, executor, statement
    )
    var store = table.isStored ? try RowStore(table, keyValues) : nil
    let isRegional = store?.writes.isRegional == true
    if isRegional { store?.spared = try SparedProbes(in: table, executor) }
    placer = isRegional ? try RowPlacer(for: table, executor) : nil
    self.store = store
    let isRowByRow = statement.isRowByRow || operations.contains(where: \.steps.callsBetweenRows)
    windowRows = isRowByRow && !takesWindows ? 1 : executor.limits.queriedBatchRows
    self.holdsClaims = holdsClaims
    mayPassKeys = operations.contains(where: \.mayUpdateReferenced) && operations.contains(where: \.mayDeleteReferenced)
    standsAlone = output != nil && !isRowByRow && !statement.hasParts && operations.allSatisfy(\.steps.isQuiet)
    lastWrite = output == nil ? keyValues.mark() : executor.beginning ?? keyValues.mark()
    beginning = lastWrite
  }

  var isEmpty: Bool { window.isEmpty }

  /// Grows when the table was written by something else than this command, such as a trigger.
  var foreignWriteCount: Int {
    if let keyValues = store?.keyValues, keyValues.hasWritten(to: table.id, since: lastWrite) {
      (foreignWrites, lastWrite) = (foreignWrites + 1, keyValues.mark())
    }
    return foreignWrites
  }

  // MARK: Rows

  /// Admits an update or a delete of a locked row, and adds it.
  /// - Parameters:
  ///   - lockedAt: `foreignWriteCount` when the row was read.
  ///   - isNewer: whether the old row is newer than the statement's snapshot.
  func change(
    _ given: RowChange, by operation: RowOperation, lockedAt: Int, isNewer: Bool = false, joined: ArraySlice<Datum> = []
  )
    async throws(SQLError)
  {
    guard let old = given.old else { return }
    var (hasLeft, conditions) = (false, [Int: Bool]())
    let admitted = try await operation.admit(given) { () throws(SQLError) in
      if foreignWriteCount != lockedAt { try await requireUnchanged(old, as: "deleted") }
      try noteFormer(old)
      try requireUndisturbed()
      let delete = RowChange(old: old, new: nil)
      try await send([delete], [.all, .leaving])
      hasLeft = true
      for (place, reaction) in operation.reactions.enumerated() where reaction.concerns(delete) {
        if let event = reaction.triggerEvent(for: delete, actionOwner: operation.actionOwner) {
          conditions[place] = try await statement.session.holds(event)
        }
      }
    }
    guard let admitted else { return }
    if !hasLeft {
      if foreignWriteCount != lockedAt { try await requireUnchanged(old, as: given.new == nil ? "deleted" : "updated") }
      try noteFormer(old)
    }
    if isNewer, let changedKeys, let new = admitted.new, store?.writes.moves(admitted) == false {
      try changedKeys.note(followed: new, at: try table.documentKey(for: new))
    }
    add(admitted, by: operation, joined: joined)
    (window[window.count - 1].hasLeft, window[window.count - 1].conditions) = (hasLeft, conditions)
    if isFull { try await flush() }
  }

  /// A trigger may have changed a row since it was locked.
  private func requireUnchanged(_ old: Row, as change: String) async throws(SQLError) {
    guard let store else { return }
    let key = try table.documentKey(for: old)
    let held = RowLocking(strength: .noKeyUpdate, policy: .wait)
    let current = try await store.keyValues.lock([key], in: table, held, seeing: .newest, since: beginning)[key]
    guard current?.isStill(old) == true else { throw .changedByTrigger(change) }
  }

  private func noteFormer(_ old: Row) throws(SQLError) {
    if let changedKeys, store != nil { try changedKeys.note(former: try table.documentKey(for: old)) }
  }

  /// Adds a row that its operation has admitted.
  func add(_ change: RowChange, by operation: RowOperation, joined: ArraySlice<Datum> = []) {
    precondition(operation.table.id == table.id, "a row of another table")
    precondition(change.new?.count ?? table.columns.count == table.columns.count, "a row of another width")
    window.append(Entry(change: change, operation: operation, joined: joined))
    windowBytes += (change.new ?? change.old)?.sizeEstimate ?? 0
  }

  var isFull: Bool { window.count >= windowRows || windowBytes >= Self.windowBytesMax }

  func discard() { (window, windowBytes) = ([], 0) }

  /// New rows with the numbers of their partitions, which their keys begin with.
  func placed(_ rows: [Row]) async throws(SQLError) -> [Row] {
    guard let placer else { return rows }
    return try await placer.placed(rows.map { RowChange(old: nil, new: $0) }).compactMap(\.new)
  }

  private func place(_ entries: inout ArraySlice<Entry>, by placer: RowPlacer) async throws(SQLError) {
    let places = entries.indices.filter { !hasPlacedInserts || entries[$0].change.old != nil }
    for (place, change) in zip(places, try await placer.placed(places.map { entries[$0].change })) {
      entries[place].change = change
    }
  }

  func flush() async throws(SQLError) {
    var entries = window[...]
    discard()
    if let placer { try await place(&entries, by: placer) }
    while !entries.isEmpty {
      let part = mayPassKeys && held == nil ? Self.deletesAndFollowers(among: entries) : entries
      try await write(part, .all)
      entries = entries[part.endIndex...]
    }
  }

  /// The first rows, up to a delete that comes behind another change. One request would free the deleted key for that change unnoticed.
  private static func deletesAndFollowers(among entries: ArraySlice<Entry>) -> ArraySlice<Entry> {
    let deletes = { (entry: Entry) in entry.operation.deletesReferenced(entry.change) }
    return entries[..<(entries.drop(while: deletes).firstIndex(where: deletes) ?? entries.endIndex)]
  }

  /// As `flush`, for a caller that has another use for a refused claim.
  /// - Parameter mayWait: if not, a key that another transaction is writing refuses too, with 55P03.
  /// - Returns: the refusal. None of the rows is written then.
  func attemptFlush(mayWait: Bool = true) async throws(SQLError) -> SQLError? {
    precondition(held == nil, "held claims would not refuse these rows")
    var entries = window[...]
    discard()
    if let placer { try await place(&entries, by: placer) }
    if let refusal = try await attempt(entries.compactMap(\.unwritten), .all, mayWait: mayWait) { return refusal }
    try await follow(entries, areClaimed: true)
    return nil
  }

  /// Takes rows that the tablets have changed by themselves. They have all their locks.
  /// - Parameter mayBeRefused: false where no claim follows from them.
  func adopt(_ changes: [RowChange], of operation: RowOperation, mayBeRefused: Bool) async throws(SQLError) {
    precondition(window.isEmpty, "the tablets have changed rows before earlier ones are written")
    let entries = changes.map { Entry(change: $0, operation: operation, joined: []) }
    if mayBeRefused { return try await write(entries[...], .indexes) }
    try await send(changes, .indexes)
    try await follow(entries[...], areClaimed: true)
  }

  /// Writes what is left, and queues the statement triggers.
  func finish() async throws(SQLError) {
    if !window.isEmpty { try await flush() }
    if held != nil { try await makeHeldClaims() }
    precondition(window.isEmpty && held == nil, "a command ends with rows or claims that are not written")
    for operation in operations.reversed() where operation.steps.hasStatementEvents { try await operation.end() }
  }

  /// The error to report when a row has failed: the rows before it come first.
  func firstError(before error: SQLError) async -> SQLError {
    guard error.isOfRow else { return error }
    do throws(SQLError) { try await flush() } catch { return error }
    return held?.refusal ?? error
  }

  // MARK: Claims

  /// Rows that are written but for their claims, which a later row of the command may make possible.
  private final class HeldClaims {
    var rows: RowKeeper
    let refusal: SQLError
    let foreignWriteCount: Int
    /// With `mayPassKeys`: the events of all rows but the deleted ones. These go first, as they must have in PostgreSQL, and so do not meet
    /// the rows that follow a key to its next owner.
    let laterEvents: AfterQueue?

    init(rows: RowKeeper, refusal: SQLError, foreignWriteCount: Int, laterEvents: AfterQueue?) {
      self.rows = rows
      self.refusal = refusal
      self.foreignWriteCount = foreignWriteCount
      self.laterEvents = laterEvents
    }
  }

  private func write(_ entries: ArraySlice<Entry>, _ parts: RowStore.Parts) async throws(SQLError) {
    let changes = entries.compactMap(\.unwritten)
    if held == nil {
      guard let refusal = try await attempt(changes, parts) else { return try await follow(entries, areClaimed: true) }
      guard holdsClaims else {
        if entries.count == 1 { throw refusal }
        // The first row that fails decides the error.
        try await write(entries.prefix(entries.count / 2), parts)
        return try await write(entries.dropFirst(entries.count / 2), parts)
      }
      held = HeldClaims(
        rows: RowKeeper("The rows that change a unique key", executor.limits), refusal: refusal,
        foreignWriteCount: foreignWriteCount, laterEvents: mayPassKeys ? AfterQueue(executor.limits) : nil)
      heldSince = lastWrite
    }
    try requireUndisturbed()
    try await send(changes, parts.subtracting(.claims))
    let width = table.columns.count
    let rows = changes.compactMap { change -> Row? in
      change.new.map { $0 + (change.old ?? Row(nulls: width)) + [.bool(change.old != nil)] }
    }
    try await held?.rows.append(rows)
    try await follow(entries, areClaimed: false)
  }

  /// Another command must not change a row whose claims wait: it would remove the entries of the row that has the key.
  private func requireUndisturbed() throws(SQLError) {
    if let held, held.foreignWriteCount != foreignWriteCount { throw held.refusal }
  }

  func makeHeldClaims() async throws(SQLError) {
    try requireUndisturbed()
    defer { heldSince = nil }
    if let later = held?.laterEvents { try await statement.queue.append(all: later) }
    guard let cursor = try await held.take()?.rows.finish().reader else { return }
    let width = table.columns.count
    let disabled = DisabledPartitions.of(table, in: executor.catalog)
    let checks = Reaction.checks(of: table, skipsForeignKeys: executor.settings.isReplica, besides: disabled)
    while let rows = try await cursor.nextRows() {
      let changes = rows.map { row -> RowChange in
        let isUpdate = if case .bool(true)? = row.last { true } else { false }
        return RowChange(old: isUpdate ? Array(row[width..<2 * width]) : nil, new: Array(row[..<width]))
      }
      for start in stride(from: 0, to: changes.count, by: executor.limits.queriedBatchRows) {
        try await claim(changes[start...].prefix(executor.limits.queriedBatchRows))
      }
      for change in changes where store?.writes.takesKey(change) == true {
        try notePresent(change)
        // While the row had no key, a referenced row could go without a look at it.
        let inserted = RowChange(old: nil, new: change.new)
        for check in checks where check.concerns(inserted) { statement.queue.append(AfterEvent(check, inserted)) }
      }
      try await statement.queue.makeRoom()
    }
  }

  private func claim(_ changes: ArraySlice<RowChange>) async throws(SQLError) {
    guard let refusal = try await attempt(Array(changes), .claims) else { return }
    if changes.count == 1 { throw refusal }
    try await claim(changes.prefix(changes.count / 2))
    try await claim(changes.dropFirst(changes.count / 2))
  }

  /// - Returns: the refusal of a claim. Nothing is written then.
  private func attempt(_ changes: [RowChange], _ parts: RowStore.Parts, mayWait: Bool = true) async throws(SQLError)
    -> SQLError?
  {
    guard let keyValues = store?.keyValues else { return nil }
    let mark = keyValues.mark()
    // A write has no policy for its locks. The search for deadlocks leaves out a wait with the shortest time-out.
    if !mayWait { keyValues.base.setLockTimeout(milliseconds: 1) }
    defer {
      if !mayWait { keyValues.base.setLockTimeout(milliseconds: UInt64(executor.settings.lockTimeoutMilliseconds)) }
    }
    do throws(SQLError) {
      try await send(changes, parts)
      return nil
    } catch {
      guard error.refusesClaim || !mayWait && error.state == .lockNotAvailable else { throw error }
      try await keyValues.rollback(to: mark)
      lastWrite = keyValues.mark()
      return error
    }
  }

  private func send(_ changes: [RowChange], _ parts: RowStore.Parts) async throws(SQLError) {
    guard let store, !changes.isEmpty else { return }
    if foreignWriteCount > 0 { statement.generated?.forgetRandomValues() }
    if let sources = executor.limits.spillSources {
      let rows = changes.compactMap(\.old) + changes.compactMap(\.new)
      sources.add(.points(rows.compactMap { try? table.documentKey(for: $0) }.sortedOnce), in: executor.catalog)
    }
    if parts.contains(.rows) || !table.indexes.isEmpty { executor.counters?.countWrite() }
    if store.writes.hasStableChecks {
      try await statement.session.requireSettings(executor.settings, forChecksOf: table)
    }
    let areEarly = try placer?.noteWrite(of: changes) == true
    do throws(SQLError) {
      try await store.write(
        changes, parts, behind: heldSince, in: store.writes.hasStableChecks ? executor.evaluation.session : nil,
        areEarly: areEarly)
    } catch { throw placer?.explained(error) ?? error }
    lastWrite = store.keyValues.mark()
  }

  private func notePresent(_ change: RowChange) throws(SQLError) {
    if let changedKeys, let new = change.new { try changedKeys.note(present: try table.documentKey(for: new)) }
  }

  // MARK: Behind the write

  /// - Parameter areClaimed: false where rows with new keys are not there yet.
  private func follow(_ entries: ArraySlice<Entry>, areClaimed: Bool) async throws(SQLError) {
    var returned: [Row] = []
    var returnedBytes = 0
    var start = entries.startIndex
    writtenCount += entries.count
    let written = lastWrite
    if let followed = store?.writes.columnsOfParent, !followed.isEmpty {
      for entry in entries { statement.deferred.scattered.note(entry.change, of: table, followed: followed) }
    }
    while start < entries.endIndex {
      let operation = entries[start].operation
      let run = entries[start...].prefix { $0.operation === operation }
      start = run.endIndex
      let (events, hasCheckOptions) = (operation.statementEvents, operation.hasCheckOptions)
      let keepsRows =
        isOfMerge ? table.triggers.contains(where: \.hasTransitionTable) : operation.steps.hasTransitionTables
      var unsettled = SmallDictionary<Int, Set<Int>>()
      if let ahead = checkAhead(run) { unsettled = try await ahead.unsettled() }
      for position in run.indices {
        let entry = run[position]
        let change = entry.change
        if let store, areClaimed || change.old != nil && !store.writes.moves(change) { try notePresent(change) }
        for moves in statement.moves where operation.kind == .update && moves.table == table.id {
          try moves.note(change, of: table, began: beginning, written: written)
        }
        if keepsRows { try keep(change, of: operation) }
        // PostgreSQL asks the conditions of a moved row's update behind `RETURNING`, and fires none of these triggers.
        var asked: [TriggerEvent] = []
        let laterEvents = held?.laterEvents.flatMap { operation.deletesReferenced(change) ? nil : $0 }
        for place in operation.reactionOrder(for: change) {
          let reaction = operation.reactions[place]
          guard reaction.concerns(change) else { continue }
          if let unsettled = unsettled[place], !unsettled.contains(position - run.startIndex) { continue }
          if reaction.hasCondition, let event = reaction.triggerEvent(for: change, actionOwner: operation.actionOwner) {
            let known = entry.conditions[place]
            if reaction.isOnlyCondition {
              if known == nil { asked.append(event) }
              continue
            }
            let holds = if let known { known } else { try await statement.session.holds(event) }
            guard holds else { continue }
          }
          (laterEvents ?? statement.queue).append(AfterEvent(reaction, change, among: events))
        }
        // A row that has left its partition and reached no other does not count.
        if let row = operation.kind == .delete ? change.old : change.new {
          if hasCheckOptions { try await operation.requireCheckOptions(of: row) }
          var read = entry.joined.isEmpty ? row : row + entry.joined
          if operation.returning?.readsVersions == true { read += versions(of: change) }
          if let values = try await operation.returning?.values(over: read) {
            returned.append(values)
            returnedBytes += values.sizeEstimate
          } else {
            output?.add(count: 1)
          }
        }
        for event in asked { _ = try await statement.session.holds(event) }
        if returnedBytes >= Self.windowBytesMax {
          try await output?.append(exchange(&returned, with: []))
          returnedBytes = 0
        }
      }
    }
    if !returned.isEmpty { try await output?.append(returned) }
    if let later = held?.laterEvents { try await later.makeRoom() }
    if statement.hasEvents, statement.queue.isFull { try await statement.queue.makeRoom() }
  }

  /// The columns that `Returning.readsVersions` describes.
  private func versions(of change: RowChange) -> Row {
    let none = Row(nulls: table.columns.count)
    let command = change.old == nil ? "INSERT" : change.new == nil ? "DELETE" : "UPDATE"
    return (change.old ?? none) + (change.new ?? none) + [.text(command)]
  }

  /// Adds a row to the transition tables. As in PostgreSQL, those of MERGE show a move between partitions as a delete and an insert.
  private func keep(_ change: RowChange, of operation: RowOperation) throws(SQLError) {
    // Another part of the statement may fire a trigger of an operation that this one has no clause for.
    func add(_ change: RowChange, to kind: TriggerDescriptor.Operation) throws(SQLError) {
      guard table.triggers.contains(where: { $0.hasTransitionTable && $0.operations.contains(kind) }) else { return }
      try statement.queue.events(of: kind, on: table.id).keep(change)
    }
    guard isOfMerge, operation.changesPartition(change) else { return try add(change, to: operation.kind) }
    try add(RowChange(old: change.old, new: nil), to: .delete)
    if change.new != nil { try add(RowChange(old: nil, new: change.new), to: .insert) }
  }

  /// For entries of one operation; nil where the rule is off.
  private func checkAhead(_ entries: ArraySlice<Entry>) -> CheckAhead? {
    guard executor.settings.optimizes, let store, let operation = entries.first?.operation, operation.steps.checksKeys
    else { return nil }
    return CheckAhead(entries.map(\.change), of: operation, store) { place, referenced, checks in
      // The parent of a stray row may have come since, in another region.
      if placer != nil, !statement.deferred.scattered.isEmpty { return false }
      // The early lock of a deferred key shows: a transaction that deletes the key waits, and then fails in this one's place.
      if statement.deferred.defers(operation.reactions[place]) {
        return statement.deferred.isCrowded(with: writtenCount)
      }
      return (standsAlone || comesNext(place, of: operation)) && !checks.mindsWaits
        && (referenced != table.id || operations.allSatisfy { $0.kind == .insert })
    }
  }

  /// Whether no function runs between the write of the command's only row and one of its reactions.
  private func comesNext(_ place: Int, of operation: RowOperation) -> Bool {
    hasOneRow && operations.count == 1 && !statement.isRowByRow && !statement.hasParts
      && !operation.steps.conditionsCallFunctions
      && !operation.reactions[..<place].contains(where: \.isTrigger)
  }
}

extension SQLError {
  /// Whether a request has only named an outdated version of its table.
  package var needsNewPlan: Bool { state == .serializationFailure && cause == .changedTable }

  static func changedByTrigger(_ change: String) -> SQLError {
    SQLError(
      "27000", "tuple to be \(change) was already modified by an operation triggered by the current command",
      hint: "Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.")
  }
}
