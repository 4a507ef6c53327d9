import Keys
import Plan
import Planner
import Runtime
import Schema
import Synchronization
import Values

/// One firing of a trigger.
package struct TriggerEvent: Sendable {
  package var table: TableDescriptor
  package var trigger: TriggerDescriptor
  package var operation: TriggerDescriptor.Operation
  /// Has no rows for a statement's trigger.
  package var change = RowChange(old: nil, new: nil)
  /// What its transition tables hold.
  package var transitions: [RowChange] = []

  package init(_ trigger: TriggerDescriptor, of table: TableDescriptor, _ operation: TriggerDescriptor.Operation) {
    (self.trigger, self.table, self.operation) = (trigger, table, operation)
  }
}

/// The session, as the triggers of one statement need it.
package protocol TriggerRunner: Sendable {
  var catalog: CatalogSnapshot { get }
  /// The version under which a statement goes on whose function has locked its table.
  func version(of table: TableID, planned: UInt32, in transaction: TransactionID) -> UInt32
  /// Evaluates the trigger's `WHEN`.
  func holds(_ event: TriggerEvent) async throws(SQLError) -> Bool
  /// - Returns: the row that the trigger's function returns, with all columns of the table.
  func fire(_ event: TriggerEvent) async throws(SQLError) -> Row?
}

/// The triggers that one attempt of a statement has yet to fire. A statement that runs again gets a new queue.
package final class TriggerQueue: Sendable {
  /// The triggers of one operation on one table.
  struct Write: Sendable {
    var table: TableDescriptor
    var operation: TriggerDescriptor.Operation
    var assigned: [Int]
    var triggers: [TriggerDescriptor]
    /// What an updated row has to meet after the triggers.
    var checks: [RowCheck] = []
    /// Of an update that may take rows to other partitions: the row triggers of `DELETE` and `INSERT`.
    var ofMoves: [TriggerDescriptor] = []
    /// Whether a check calls a function that can read the table. It must see the rows before its own, and not that one.
    var checksReadTable = false
    /// Of the action of a foreign key: takes the actions that follow from it.
    var postponeAction: (@Sendable (PostponedAction) -> Void)?

    /// Those that can change or skip a row.
    var before: [TriggerDescriptor] { triggers.filter { $0.isForEachRow && $0.timing != .after } }
    var after: [TriggerDescriptor] { triggers.filter { $0.isForEachRow && $0.timing == .after } }
    var keepsRows: Bool { triggers.contains(where: \.hasTransitionTable) }
    /// Whether functions run before each row is written.
    var isRowByRow: Bool { checksReadTable || !before.isEmpty || ofMoves.contains { $0.timing == .before } }

    func moves(_ old: Row, _ new: Row) -> Bool {
      table.partitionPosition.map { Datum.compare(old[$0], new[$0]) != 0 } ?? false
    }

    /// For row triggers, a row that moves to another partition is deleted and inserted.
    func step(ofMove operation: TriggerDescriptor.Operation) -> Write {
      Write(
        table: table, operation: operation, assigned: [], triggers: ofMoves.filter { $0.operations.contains(operation) }
      )
    }

    func event(_ trigger: TriggerDescriptor, _ change: RowChange = RowChange(old: nil, new: nil)) -> TriggerEvent {
      var event = TriggerEvent(trigger, of: table, operation)
      event.change = change
      return event
    }

    /// The `AFTER` triggers of a written row, before their conditions.
    func events(after change: RowChange, among after: [TriggerDescriptor]) -> [TriggerEvent] {
      guard let old = change.old, let new = change.new, moves(old, new) else {
        return after.filter { $0.applies(to: change.new ?? change.old, of: table) }.map { event($0, change) }
      }
      let (leaving, arriving) = (step(ofMove: .delete), step(ofMove: .insert))
      return leaving.events(after: RowChange(old: old, new: nil), among: leaving.after)
        + arriving.events(after: RowChange(old: nil, new: new), among: arriving.after)
    }
  }

  /// How much the queue held at some time.
  struct Mark {
    fileprivate var eventCount: Int
    fileprivate var rowCounts: [Int]
  }

  private struct State {
    /// In the order in which the statement began them, each with the rows of its transition tables.
    var writes: [(write: Write, rows: [RowChange])] = []
    var events: [TriggerEvent] = []
    var deferring: Set<TableID> = []
    /// The actions of foreign keys that wait for the statement's last write, by the table that they refer to.
    var postponed: [TableID: [PostponedAction]] = [:]
    var bytes = 0
    let memory: MemoryShare

    func place(of table: TableID, _ operation: TriggerDescriptor.Operation) -> Int? {
      writes.firstIndex { $0.write.table.id == table && $0.write.operation == operation }
    }
  }

  let runner: any TriggerRunner
  let isReplica: Bool
  private let state: Mutex<State>

  package init(_ runner: any TriggerRunner, isReplica: Bool, memory: MemoryBudget?) {
    (self.runner, self.isReplica) = (runner, isReplica)
    state = Mutex(State(memory: MemoryShare(of: memory)))
  }

  func write(_ operation: TriggerDescriptor.Operation, on table: TableDescriptor, assigned: [Int] = []) -> Write {
    let whole = table.partitioning == nil ? table : runner.catalog.withPartitionTriggers(table)
    let triggers = whole.triggers(for: operation, assigned: assigned, isReplica: isReplica)
    var write = Write(table: table, operation: operation, assigned: assigned, triggers: triggers)
    if operation != .delete, table.hasRoutineChecks {
      write.checksReadTable = runner.catalog.mayRead(table, from: table.routineChecks.flatMap(\.routines))
    }
    write.ofMoves = whole.triggers(ofMovesBy: assigned, isReplica: isReplica)
    return write
  }

  /// - Returns: false where the statement has deferred the foreign keys to this table already.
  package func beginDeferringKeys(to table: TableID) -> Bool { state.withLock { $0.deferring.insert(table).inserted } }
  func endDeferringKeys(to table: TableID) { state.withLock { _ = $0.deferring.remove(table) } }

  /// - Returns: false where they are being postponed already.
  func beginPostponingActions(on table: TableID) -> Bool {
    state.withLock { state in
      guard state.postponed[table] == nil else { return false }
      state.postponed[table] = []
      return true
    }
  }

  func postponesActions(on table: TableID) -> Bool { state.withLock { $0.postponed[table] != nil } }

  func postpone(_ action: PostponedAction, on table: TableID) { state.withLock { $0.postponed[table]?.append(action) } }

  func endPostponingActions(on table: TableID) -> [PostponedAction] {
    state.withLock { $0.postponed.removeValue(forKey: table) ?? [] }
  }

  /// Fires the `BEFORE` triggers of the statement, unless it has begun this operation on this table already.
  package func begin(
    _ operation: TriggerDescriptor.Operation, on table: TableDescriptor, assigned: [Int] = []
  ) async throws(SQLError) {
    let write = self.write(operation, on: table, assigned: assigned)
    // The plan of a statement that names a partition has the table without its statement triggers. That plan comes first.
    if write.triggers.isEmpty, table.partitioning == nil { return }
    let added = state.withLock { state -> [TriggerDescriptor] in
      guard let place = state.place(of: table.id, operation) else {
        state.writes.append((write, []))
        return write.triggers
      }
      // A later clause of MERGE may set other columns, which have other triggers.
      let known = state.writes[place].write
      if assigned.allSatisfy({ known.assigned.contains($0) }) { return [] }
      let wider = self.write(operation, on: known.table, assigned: known.assigned + assigned)
      state.writes[place].write = wider
      return wider.triggers.filter { own in !known.triggers.contains { $0.name == own.name } }
    }
    for trigger in added where trigger.timing == .before && !trigger.isForEachRow {
      if try await runner.holds(write.event(trigger)) { _ = try await runner.fire(write.event(trigger)) }
    }
  }

  var mark: Mark { state.withLock { Mark(eventCount: $0.events.count, rowCounts: $0.writes.map(\.rows.count)) } }

  /// Forgets the rows since the mark, which are rolled back.
  func rollBack(to mark: Mark) {
    state.withLock { state in
      state.events.removeSubrange(mark.eventCount...)
      for place in state.writes.indices {
        state.writes[place].rows.removeSubrange((mark.rowCounts.dropFirst(place).first ?? 0)...)
      }
    }
  }

  /// Queues the `AFTER` triggers of rows that are written.
  /// - Parameter mark: from before the write. The rows that foreign keys have changed since come behind these.
  func add(_ changes: [RowChange], of write: Write, at mark: Mark) async throws(SQLError) {
    var (events, bytes): ([TriggerEvent], Int) = ([], 0)
    let after = write.after
    for change in changes {
      for event in write.events(after: change, among: after) where try await runner.holds(event) {
        events.append(event)
      }
      bytes += (change.old?.sizeEstimate ?? 0) + (change.new?.sizeEstimate ?? 0)
    }
    let refusal = state.withLock { state -> SQLError? in
      state.events.insert(contentsOf: events, at: mark.eventCount)
      if write.keepsRows, let place = state.place(of: write.table.id, write.operation) {
        state.writes[place].rows += changes
      }
      if write.keepsRows || !events.isEmpty { state.bytes += bytes + events.count * MemoryLayout<TriggerEvent>.stride }
      return state.memory.holds(state.bytes) ? nil : .tooMuchMemory("The queue of AFTER triggers", state.memory)
    }
    if let refusal { throw refusal }
  }

  /// The `AFTER` triggers, in the order in which they fire: those of rows, then those of the statement.
  package func finish() async throws(SQLError) -> [TriggerEvent] {
    let state = self.state.withLock { (events: $0.events, writes: $0.writes) }
    var events = state.events
    for (write, _) in state.writes.reversed() {
      for trigger in write.triggers where trigger.timing == .after && !trigger.isForEachRow {
        if try await runner.holds(write.event(trigger)) { events.append(write.event(trigger)) }
      }
    }
    for place in events.indices where events[place].trigger.hasTransitionTable {
      let (table, operation) = (events[place].table.id, events[place].operation)
      events[place].transitions =
        state.writes.first { $0.write.table.id == table && $0.write.operation == operation }?.rows ?? []
    }
    return events
  }
}
