import Expressions
import Schema
import Syntax
import Values

/// Assignments, and the conversions of their values.
extension RoutineMachine {
  func initialize(_ number: Int, getsValue: Bool, _ frame: RoutineFrame) throws(SQLError) -> Stop? {
    let routine = frame.routine
    var own = routine.namedTypes[number] ?? frame.declarations[number]
    if routine.namedTypes[number] == nil {
      switch routine.program.variables[number].type {
      case .given, .result: break
      case .like(let target): own = try declaration(of: target, frame)
      case .named: return .type(variable: number)
      }
    }
    let value: Datum = routine.rules[number].isCursor ? .text(routine.program.variables[number].name) : .null
    frame.declare(number, TypedValue(value, own.type), as: own.declared)
    guard !getsValue, own.declared != nil, !own.type.holdsRows else { return nil }
    // A domain may refuse NULL.
    frame.value = TypedValue(.null, own.type)
    return try store(in: number, frame)
  }

  private func declaration(of target: Program.Target, _ frame: RoutineFrame) throws(SQLError) -> Declaration {
    var own = frame.declarations[target.variable]
    for (depth, name) in target.fields.enumerated() {
      let row = frame.routine.rowType(own.type, environment)
      guard let row, let place = row.places[name] else {
        let owner = depth == 0 ? frame.program.variables[target.variable].name : target.fields[depth - 1]
        throw .missingField(name, of: owner, isAssigned: row != nil)
      }
      own = Declaration(row.fields[place].type, row.domains[place])
    }
    return own
  }

  // MARK: - Assignments

  /// Moves the frame's value into a variable.
  func store(in number: Int, _ frame: RoutineFrame) throws(SQLError) -> Stop? {
    let (own, rules) = (frame.declarations[number], frame.routine.rules[number])
    if rules.isNew { frame.hasAssignedToNew = true }
    if rules.isNotNull, frame.value.datum.isNull {
      let name = frame.program.variables[number].name
      throw SQLError("22004", "null value cannot be assigned to variable \"\(name)\" declared NOT NULL")
    }
    if own.takesAnyRow {
      let type = frame.value.type
      guard type.kind == .record || frame.value.datum.isNull else {
        throw SQLError(.datatypeMismatch, "cannot assign non-composite value to a record variable")
      }
      if type.hasShape, type.kind == .record { frame.retype(number, as: type) }
    } else if rules.isUntyped {
      frame.retype(number, as: frame.value.type)
    } else if let stop = try convert(to: own.type, own.declared, frame) {
      return stop
    }
    frame.values[number] = frame.takeValue().datum
    return nil
  }

  func store(in target: Program.Target, _ frame: RoutineFrame) throws(SQLError) -> Stop? {
    let number = target.variable
    if target.fields.isEmpty { return try store(in: number, frame) }
    if frame.routine.rules[number].isNew { frame.hasAssignedToNew = true }
    let field = try declaration(of: target, frame)
    if let stop = try convert(to: field.type, field.declared, frame) { return stop }
    let (new, type, routine) = (frame.takeValue().datum, frame.declarations[number].type, frame.routine)
    replace(target.fields[...], in: &frame.values[number], type, by: new, routine)
    return nil
  }

  func storeAll(_ frame: RoutineFrame) throws(SQLError) -> Stop? {
    while let (value, target) = frame.assignments.last {
      frame.value = value
      if let stop = try store(in: target, frame) { return stop }
      frame.assignments.removeLast()
      fuel -= 4
    }
    return nil
  }

  /// Gives a field another value. NULL counts as a row of NULLs.
  private func replace(
    _ path: ArraySlice<String>, in row: inout Datum, _ type: SQLType, by new: Datum, _ routine: CompiledRoutine
  ) {
    guard let name = path.first, let known = routine.rowType(type, environment), let place = known.places[name] else {
      row = new
      return
    }
    var values = row.takeFields()
    if values.count != known.fields.count { values = Row(nulls: known.fields.count) }
    replace(path.dropFirst(), in: &values[place], known.fields[place].type, by: new, routine)
    row = .record(RecordValue(values, fields: known.fields))
  }

  // MARK: - Conversions

  /// Converts the frame's value.
  @inline(__always)
  func convert(to type: SQLType, _ declared: DeclaredType?, _ frame: RoutineFrame) throws(SQLError) -> Stop? {
    if declared == nil, frame.value.type.isSame(as: type) { return nil }
    return try convertOther(to: type, declared, frame)
  }

  private func convertOther(to type: SQLType, _ declared: DeclaredType?, _ frame: RoutineFrame) throws(SQLError)
    -> Stop?
  {
    if !checks.isEmpty { checks = [] }
    guard let value = try converted(frame.value, to: type, declared, frame.routine) else { return obstacle }
    guard checks.isEmpty || frame.hasPassedChecks else { return .checks }
    (frame.value, frame.hasPassedChecks) = (TypedValue(value, type), false)
    return nil
  }

  /// By an assignment cast, or through the value's text. The fields of a row are converted by their places.
  /// - Returns: nil where there is an `obstacle`.
  private func converted(_ value: TypedValue, to type: SQLType, _ declared: DeclaredType?, _ routine: CompiledRoutine)
    throws(SQLError) -> Datum?
  {
    if declared == nil || type.holdsRows, value.type.isSame(as: type) || value.datum.isNull { return value.datum }
    if case .record(let row) = value.datum, type.kind == .record {
      guard let known = routine.rowType(type, environment) else { return value.datum }
      var values = Row(nulls: known.fields.count)
      for place in 0..<min(values.count, row.values.count) {
        let given = TypedValue(row.values[place], routine.type(of: row.values[place], row.fields[place].type))
        guard let new = try converted(given, to: known.fields[place].type, known.domains[place], routine) else {
          return nil
        }
        values[place] = new
      }
      fuel -= values.count
      return .record(RecordValue(values, fields: known.fields))
    }
    if case .array(let array) = value.datum, value.type.holdsRows, type.holdsRows, type.kind.element != nil {
      var elements: [Datum] = []
      for element in array.elements {
        guard let new = try converted(TypedValue(element, .record), to: SQLType(.record, type.modifier), nil, routine)
        else { return nil }
        elements.append(new)
      }
      return .array(ArrayValue(elements, of: .record, dimensions: array.dimensions))
    }
    let key = Conversion.Key(from: value.datum.isNull ? type : value.type, to: type, declared: declared)
    guard let conversion = routine.conversion(key) else {
      obstacle = .conversion(key)
      return nil
    }
    if conversion.isCostly, !mayComputeLong {
      obstacle = .costly
      return nil
    }
    if let rule = conversion.check { checks.append((rule, value.datum)) }
    fuel -= conversion.isCostly ? Self.linearCost : 1
    scratch.append(value.datum)
    defer { scratch.removeAll(keepingCapacity: true) }
    return try conversion.compiled.evaluate(scratch, environment.context)
  }
}

extension Datum {
  /// Leaves NULL. It is a function of its own, so that the row is released before the caller changes the values.
  @inline(never)
  fileprivate mutating func takeFields() -> Row {
    defer { self = .null }
    return if case .record(let row) = self { row.values } else { [] }
  }
}
