import Binder
import Executor
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Runs the functions and the conditions of one statement's triggers.
final class TriggerCalls: @unchecked Sendable {
  // `@unchecked`: it belongs to one statement, whose parts run one at a time.

  /// The events that run with the same function and the same variables, but for their rows.
  struct Kind: Hashable {
    var table: TableID
    var version: UInt32
    var trigger: String
    var owner: TableID?
    var operation: TriggerDescriptor.Operation
    var partition: Int16?
    var actionOwner: RoleID?
    var isCondition: Bool

    init(_ event: TriggerEvent, isCondition: Bool) {
      (table, version, trigger) = (event.table.id, event.table.version, event.trigger.name)
      (owner, operation, actionOwner) = (event.trigger.owner?.partition, event.operation, event.actionOwner)
      self.isCondition = isCondition
      if let place = event.table.declaredPartitionPosition,
        case .int2(let number)? = (event.change.old ?? event.change.new)?[place]
      {
        partition = number
      }
    }
  }

  private let session: SQLSession
  private let caller: CallingStatement
  private let sink: any ResultSink
  private var calls = RepeatedCalls()
  private var known = SmallDictionary<Kind, TriggerFunction>()
  /// The call that the session is to finish, or has finished.
  private var running: (function: TriggerFunction, frame: RoutineFrame)?

  init(from caller: CallingStatement, in session: SQLSession, sink: any ResultSink) {
    (self.caller, self.session, self.sink) = (caller, session, sink)
  }

  func holds(_ event: TriggerEvent, _ beforeStatements: RowStoring?) async throws(SQLError) -> Bool {
    if case .bool(true)? = try await run(event, isCondition: true, beforeStatements)?.frame.result {
      true
    } else {
      false
    }
  }

  func fire(_ event: TriggerEvent, _ beforeStatements: RowStoring?) async throws(SQLError) -> Row? {
    guard let (function, frame) = try await run(event, isCondition: false, beforeStatements),
      case .record(let result)? = frame.result,
      var row = event.change.new ?? event.change.old
    else { return nil }
    var isChanged = frame.hasAssignedToNew
    let isPartitioned = event.table.isDivided
    for (position, value) in zip(function.layout.positions, result.values) {
      isChanged = isChanged || isPartitioned && !row[position].isIdentical(to: value)
      row[position] = value
    }
    if isChanged, event.operation == .insert, let place = event.table.declaredPartitionPosition { row[place] = .null }
    return row
  }

  private func run(_ event: TriggerEvent, isCondition: Bool, _ beforeStatements: RowStoring?) async throws(SQLError)
    -> (function: TriggerFunction, frame: RoutineFrame)?
  {
    let kind = Kind(event, isCondition: isCondition)
    var begun: (function: TriggerFunction, frame: RoutineFrame)?
    var stop: Result<RoutineMachine.Stop, SQLError>?
    if let function = known[kind], calls.isReady(for: function.site) {
      let frame = function.frame(for: event, sink: sink)
      (begun, stop) = ((function, frame), calls.begin(frame, for: session))
      if stop == nil { return begun }
    }
    // Storing rows may run the conditions of other triggers.
    let waiting = exchange(&calls, with: RepeatedCalls())
    try await beforeStatements?()
    (calls, running) = (waiting, begun)
    defer { running = nil }
    try await finish(event, kind, after: stop, in: session)
    return running
  }

  private func finish(
    _ event: TriggerEvent, _ kind: Kind, after stop: Result<RoutineMachine.Stop, SQLError>?,
    in session: isolated SQLSession
  ) async throws(SQLError) {
    if running == nil {
      session.routines.number(of: session.catalog)
      let function =
        if let function = known[kind], !function.site.routine.isEvicted {
          function
        } else if kind.isCondition {
          try TriggerFunction(conditionOf: event, from: caller, in: session)
        } else {
          try TriggerFunction(of: event, kind, from: caller, in: session)
        }
      (known[kind], running) = (function, (function, function.frame(for: event, sink: sink)))
    }
    guard let frame = running?.frame else { return }
    let settings = SettingsOfWrite(before: event, in: session)
    do throws(SQLError) { try await calls.finish(frame, after: stop, in: session) } catch {
      // A trigger that asks for locked rows raises 40001 for one that has changed all the same, so that its statement runs again.
      if error.isRaised, error.state == .serializationFailure,
        event.trigger.arguments == [TriggerDescriptor.lockingArgument]
      {
        throw error.with(nil)
      }
      guard error.state == .insufficientPrivilege, frame.site.context.role ?? frame.site.around.role == .everyone else {
        throw error
      }
      var denied = error
      denied.message +=
        "; trigger \"\(event.trigger.name)\" has only the rights of PUBLIC, as several roles may have written it"
      denied.hint =
        "Revoke TRIGGER on the table from other roles, and give the trigger's functions to the table's owner. "
        + "Or make these functions SECURITY DEFINER."
      throw denied
    }
    try settings?.requireUnchanged(in: session)
  }
}

/// The function or the condition of a trigger, for one kind of event.
private final class TriggerFunction {
  let site: CallSite
  let layout: RowLayout
  private var start: Row?

  init(conditionOf event: TriggerEvent, from caller: CallingStatement, in session: isolated SQLSession) throws(SQLError)
  {
    let key = CompiledRoutine.Key(id: event.trigger.owner?.partition ?? event.table.id, trigger: event.trigger.name)
    let routine = try session.routines.routine(key, in: session.catalog, session.bindingContext()) {
      context throws(SQLError) in
      guard let function = event.trigger.conditionFunction(on: event.table) else {
        throw SQLError(.internalError, "no condition")
      }
      return try CompiledRoutine(function, in: context)
    }
    site = CallSite(routine, within: session.context(of: event, isOfCondition: true))
    layout = RowLayout(of: event.table, as: nil)
    // The statement's snapshot covers other tables only where a STABLE function may read it.
    let callsStable = session.catalog.hasFunction(.stable, among: event.trigger.conditionFunctions)
    if callsStable, event.actionOwner == nil, caller.hasSnapshot { site.statement = caller }
  }

  init(
    of event: TriggerEvent, _ kind: TriggerCalls.Kind, from caller: CallingStatement, in session: isolated SQLSession
  )
    throws(SQLError)
  {
    let prepared = try session.routines.trigger(kind, on: event.table) { () throws(SQLError) in
      try PreparedTrigger(of: event, partition: kind.partition, in: session)
    }
    layout = prepared.layout
    start = prepared.start
    site = CallSite(prepared.routine, of: prepared.object, within: session.context(of: event, isOfCondition: false))
    site.triggerDepth = event.actionOwner == nil ? 1 : 2
    if event.actionOwner == nil, caller.hasSnapshot { site.statement = caller }
  }

  func frame(for event: TriggerEvent, sink: any ResultSink) -> RoutineFrame {
    let (new, old) = (layout.record(event.change.new), layout.record(event.change.old))
    guard let first = site.routine.program.firstOfTrigger else { return RoutineFrame(site, [new, old], sink: sink) }
    let frame = RoutineFrame(site, [], from: start, sink: sink)
    let rowType = site.routine.result.type
    frame.declare(first, TypedValue(new, rowType))
    frame.declare(first + 1, TypedValue(old, rowType))
    guard event.trigger.hasTransitionTable else { return frame }
    for (place, variable) in TriggerVariable.allCases.enumerated() where [.newTable, .oldTable].contains(variable) {
      guard let name = variable == .newTable ? event.trigger.newTable : event.trigger.oldTable else { continue }
      // A row that has left its partition and reached no other is only among the old ones.
      let rows = event.transitions.compactMap { variable == .newTable ? $0.new : $0.old }.map { layout.record($0) }
      let type = SQLType(TypeKind.record.array ?? .record, rowType.modifier)
      frame.declare(first + place, TypedValue(.array(ArrayValue(rows, of: .record)), type))
      frame.tables.append((name, first + place))
    }
    return frame
  }
}

/// What all statements of one catalog have in common that call a trigger's function for one kind of event.
final class PreparedTrigger {
  let table: TableDescriptor
  fileprivate let object: TableDescriptor
  fileprivate let routine: CompiledRoutine
  fileprivate let layout: RowLayout
  /// The variables at the start of a call: `TG_OP` and its kin have their values, and all others are NULL.
  fileprivate var start: Row

  fileprivate init(of event: TriggerEvent, partition: Int16?, in session: isolated SQLSession) throws(SQLError) {
    let table = event.table
    let trigger = event.trigger
    let catalog = session.catalog
    guard let object = trigger.functionObject(in: catalog), let function = object.function else {
      throw SQLError(.undefinedFunction, "the function of trigger \"\(trigger.name)\" was dropped")
    }
    self.table = table
    self.object = object
    // For a row, the function sees the partition as its table.
    let shown = partition.flatMap { number in catalog.partitions(of: table).first { $0.partition?.number == number } }
    layout = RowLayout(of: table, as: (shown ?? table).partition)
    let key = CompiledRoutine.Key(
      id: object.id, fields: layout.fields, table: trigger.owner?.partition ?? table.id,
      trigger: trigger.builtIn.map { _ in trigger.name })
    routine = try session.routines.routine(key, in: catalog, session.bindingContext()) {
      [layout] context throws(SQLError) in
      let columns = layout.positions.map { table.columns[$0] }
      return try CompiledRoutine(
        function, fields: columns.map { RecordValue.Field(name: $0.name, type: $0.collatedType) },
        domains: columns.map { $0.domain?.type }, in: context)
    }
    start = Row(nulls: routine.rules.count)
    guard let first = routine.program.firstOfTrigger else { return }
    for (place, variable) in TriggerVariable.allCases.enumerated()
    where ![.new, .old, .newTable, .oldTable].contains(variable) {
      let (value, type) = variable.value(in: trigger, of: shown ?? table, event.operation)
      start[first + place] = value
      routine.declarations[first + place] = Declaration(type)
    }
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
