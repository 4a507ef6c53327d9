import Executor
import Expressions
import Keys
import Plan
import Planner
import Schema
import SessionState
import Syntax
import Values

/// The constraint triggers that a transaction has put off, and what `SET CONSTRAINTS` has said of them.
struct DeferredTriggers {
  var events: [(event: TriggerEvent, sink: any ResultSink)] = []
  private var areAllDeferred: Bool?
  private var named: [DeferrableConstraint: Bool] = [:]

  /// - Parameter names: nil for all.
  mutating func set(_ names: [DeferrableConstraint]?, isDeferred: Bool) {
    if names == nil { (areAllDeferred, named) = (isDeferred, [:]) }
    for name in names ?? [] { named[name] = isDeferred }
  }

  func defers(_ event: TriggerEvent) -> Bool {
    guard let deferral = event.trigger.deferral, deferral.isDeferrable else { return false }
    return named[DeferrableConstraint(table: event.table.id, name: event.trigger.name)] ?? areAllDeferred
      ?? (deferral == .initially)
  }
}

/// Runs the functions of triggers.
extension SQLSession {
  func triggerQueue(sink: any ResultSink) -> TriggerQueue {
    TriggerQueue(
      SessionTriggers(session: self, sink: sink, catalog: catalog, locked: routines.lockedVersions),
      isReplica: settings.isReplica,
      memory: limits.execution.memory)
  }

  /// Gives an executor what it needs to call functions and to fire triggers.
  func attachRoutines(to executor: inout Executor, of plan: StatementPlan? = nil, sink: any ResultSink) {
    if !place.isPart { executor.triggers = triggerQueue(sink: sink) }
    attachValues(to: &executor, of: plan, sink: sink)
  }

  /// At the end of a statement: fires its `AFTER` triggers, or leaves them to the transaction.
  func finish(_ queue: TriggerQueue?, sink: any ResultSink) async throws(SQLError) {
    for event in try await queue?.finish() ?? [] {
      if let transaction, transaction.triggers.defers(event) {
        try requireRoom(for: "The deferred trigger", event.sizeEstimate)
        transaction.savepointBytes += event.sizeEstimate
        transaction.triggers.events.append((event, sink))
      } else {
        _ = try await fire(event, sink: sink)
      }
    }
  }

  /// - Parameter all: whether the transaction ends. Otherwise those fire that are not deferred any more.
  func fireDeferredTriggers(all: Bool) async throws(SQLError) {
    // They may write, and so add others.
    while let transaction, !transaction.triggers.events.isEmpty {
      let pending = transaction.triggers
      let due = pending.events.filter { all || !pending.defers($0.event) }
      if due.isEmpty { return }
      transaction.triggers.events.removeAll { all || !pending.defers($0.event) }
      for (var event, sink) in due {
        guard let name = event.nameOfTrigger(in: catalog) else { continue }
        event.trigger.name = name
        _ = try await fire(event, sink: sink)
      }
    }
  }

  fileprivate func holds(_ event: TriggerEvent, sink: any ResultSink) async throws(SQLError) -> Bool {
    let key = CompiledRoutine.Key(id: event.trigger.owner?.partition ?? event.table.id, trigger: event.trigger.name)
    let routine = try routines.routine(key, in: catalog) { () throws(SQLError) in
      guard let function = event.trigger.conditionFunction(on: event.table) else {
        throw SQLError(.internalError, "no condition")
      }
      return try CompiledRoutine(function, in: bindingContext())
    }
    let rows = [event.change.new, event.change.old].map(RowLayout(of: event.table, as: nil).record)
    let frame = try self.frame(of: routine, rows, sink: sink)
    try await run(frame, of: nil)
    return if case .bool(true)? = frame.results.first { true } else { false }
  }

  fileprivate func fire(_ event: TriggerEvent, sink: any ResultSink) async throws(SQLError) -> Row? {
    let (table, trigger) = (event.table, event.trigger)
    guard let object = trigger.functionObject(in: catalog), let function = object.function else {
      throw SQLError(.undefinedFunction, "the function of trigger \"\(trigger.name)\" was dropped")
    }
    var shown = table
    // For a row, the function sees the partition as its table.
    if let place = table.partitionPosition, case .int2(let number)? = (event.change.old ?? event.change.new)?[place] {
      shown = catalog.partitions(of: table).first { $0.partition?.number == number } ?? table
    }
    let layout = RowLayout(of: table, as: shown.partition)
    let fields = layout.fields
    let key = CompiledRoutine.Key(
      id: object.id, fields: fields, table: trigger.owner?.partition ?? table.id,
      trigger: trigger.builtIn.map { _ in trigger.name })
    let routine = try routines.routine(key, in: catalog) { () throws(SQLError) in
      let routine = try CompiledRoutine(function, in: bindingContext())
      routine.function.result = routine.shapes.type(of: fields)
      return routine
    }
    let frame = try self.frame(of: routine, [], sink: sink)
    let rowType = routine.function.result
    for (place, variable) in TriggerVariable.allCases.enumerated() {
      let number = (routine.program.firstOfTrigger ?? 0) + place
      switch variable {
      case .new, .old:
        frame.declare(
          number, TypedValue(layout.record(variable == .new ? event.change.new : event.change.old), rowType))
      case .newTable, .oldTable:
        guard let name = variable == .newTable ? trigger.newTable : trigger.oldTable else { continue }
        let rows = event.transitions.map { layout.record(variable == .newTable ? $0.new : $0.old) }
        let type = SQLType(TypeKind.record.array ?? .record, rowType.modifier)
        frame.declare(number, TypedValue(.array(ArrayValue(rows, of: .record)), type))
        frame.tables.append((name, number))
      default:
        let (value, type) = variable.value(in: trigger, of: shown, event.operation)
        frame.declare(number, TypedValue(value, type))
      }
    }
    routines.triggerDepth += 1
    defer { routines.triggerDepth -= 1 }
    try await run(frame, of: object)
    guard case .record(let result)? = frame.results.first, var row = event.change.new ?? event.change.old else {
      return nil
    }
    for (position, value) in zip(layout.positions, result.values) {
      row[position] = value
    }
    return row
  }
}

private struct SessionTriggers: TriggerRunner {
  let session: SQLSession
  let sink: any ResultSink
  let catalog: CatalogSnapshot
  let locked: LockedVersions

  func version(of table: TableID, planned: UInt32, in transaction: TransactionID) -> UInt32 {
    locked.version(of: table, planned: planned, in: transaction)
  }

  func holds(_ event: TriggerEvent) async throws(SQLError) -> Bool {
    if event.trigger.condition == nil { return true }
    return try await session.holds(event, sink: sink)
  }

  func fire(_ event: TriggerEvent) async throws(SQLError) -> Row? { try await session.fire(event, sink: sink) }
}

extension TriggerEvent {
  /// Nil where the trigger was dropped.
  fileprivate func nameOfTrigger(in catalog: CatalogSnapshot) -> String? {
    guard let current = catalog.tables[table.id] else { return nil }
    guard let id = table.partIDs[.trigger(trigger.name)] else { return current.trigger(named: trigger.name)?.name }
    return current.triggers.first { current.partIDs[.trigger($0.name)] == id }?.name
  }

  fileprivate var sizeEstimate: Int {
    MemoryLayout<TriggerEvent>.stride + (change.old?.sizeEstimate ?? 0) + (change.new?.sizeEstimate ?? 0)
  }
}

/// A row as `NEW` and `OLD` have it: without the hidden columns, and in the order of its partition.
private struct RowLayout {
  let positions: [Int]
  let fields: [RecordValue.Field]

  init(of table: TableDescriptor, as partition: Partition?) {
    positions = (partition?.positions(of: table) ?? Array(table.columns.indices)).filter { !table.columns[$0].isHidden }
    fields = positions.map { RecordValue.Field(name: table.columns[$0].name, type: table.columns[$0].type) }
  }

  func record(_ row: Row?) -> Datum {
    row.map { row in .record(RecordValue(positions.map { row[$0] }, fields: fields)) } ?? .null
  }
}
