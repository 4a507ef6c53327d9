import Executor
import Expressions
import Keys
import Plan
import Planner
import Schema
import SessionState
import Syntax
import Values

/// Runs the functions of triggers.
extension SQLSession {
  func holds(_ event: TriggerEvent, sink: any ResultSink) async throws(SQLError) -> Bool {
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

  func fire(_ event: TriggerEvent, from caller: CallingStatement, sink: any ResultSink) async throws(SQLError) -> Row? {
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
    if function.volatility != .volatile, event.actionOwner == nil, caller.hasSnapshot {
      (frame.beginning, frame.snapshot, frame.catalogOfSnapshot) = (caller.beginning, .ofCaller, caller.catalog)
    }
    let rowType = routine.function.result
    for (place, variable) in TriggerVariable.allCases.enumerated() {
      let number = (routine.program.firstOfTrigger ?? 0) + place
      switch variable {
      case .new, .old:
        frame.declare(
          number, TypedValue(layout.record(variable == .new ? event.change.new : event.change.old), rowType))
      case .newTable, .oldTable:
        guard let name = variable == .newTable ? trigger.newTable : trigger.oldTable else { continue }
        // A row that has left its partition and reached no other is only among the old ones.
        let rows = event.transitions.compactMap { variable == .newTable ? $0.new : $0.old }.map { layout.record($0) }
        let type = SQLType(TypeKind.record.array ?? .record, rowType.modifier)
        frame.declare(number, TypedValue(.array(ArrayValue(rows, of: .record)), type))
        frame.tables.append((name, number))
      default:
        let (value, type) = variable.value(in: trigger, of: shown, event.operation)
        frame.declare(number, TypedValue(value, type))
      }
    }
    let depth = event.actionOwner == nil ? 1 : 2
    routines.triggerDepth += depth
    defer { routines.triggerDepth -= depth }
    try await run(frame, of: object, within: FunctionContext(role: event.actionOwner))
    guard case .record(let result)? = frame.results.first, var row = event.change.new ?? event.change.old else {
      return nil
    }
    var isChanged = frame.hasAssignedToNew
    for (position, value) in zip(layout.positions, result.values) {
      isChanged = isChanged || table.partitioning != nil && !row[position].isIdentical(to: value)
      row[position] = value
    }
    if isChanged, event.operation == .insert, let place = table.partitionPosition { row[place] = .null }
    return row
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
