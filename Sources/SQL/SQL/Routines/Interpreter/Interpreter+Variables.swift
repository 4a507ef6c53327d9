import Executor
import Expressions
import Keys
import Plan
import Planner
import Schema
import SessionState
import Syntax
import Values

/// The variables of a program, and its results.
extension Interpreter {
  func initialize(_ number: Int, _ session: isolated SQLSession) async throws(SQLError) {
    let variable = frame.program.variables[number]
    let (type, declared) = try self.type(of: number, session)
    frame.declare(number, TypedValue(variable.cursor == nil ? .null : .text(variable.name), type), as: declared)
    if let initial = variable.initial {
      try await assign(try await evaluate(initial, session), to: Program.Target(variable: number), session)
    } else if declared != nil, !type.holdsRows {
      // A domain may refuse NULL.
      try await assign(TypedValue(.null, type), to: Program.Target(variable: number), session)
    }
  }

  private func type(of number: Int, _ session: isolated SQLSession) throws(SQLError) -> (
    type: SQLType, declared: DeclaredType?
  ) {
    switch frame.program.variables[number].type {
    case .given, .result: return (frame.types[number], frame.declared[number])
    case .like(let target):
      guard target.fields.isEmpty else { return try type(of: target, session) }
      return (frame.types[target.variable], frame.declared[target.variable])
    case .named(let name):
      if let known = frame.routine.types[number] { return known }
      let found = try context(of: session).variableType(name)
      guard found.type.representation != .none else {
        let variable = frame.program.variables[number].name
        throw SQLError(
          .featureNotSupported, "variable \"\(variable)\" has pseudo-type \(TypeCatalog.format(found.type))")
      }
      frame.routine.types[number] = found
      return found
    }
  }

  private func type(of target: Program.Target, _ session: isolated SQLSession) throws(SQLError)
    -> (type: SQLType, declared: DeclaredType?)
  {
    var (type, name) = (frame.types[target.variable], frame.program.variables[target.variable].name)
    var declared: DeclaredType?
    for next in target.fields {
      let fields = frame.routine.shapes.fields(of: type)
      guard let fields, let place = fields.firstIndex(where: { $0.name == next }) else {
        throw .missingField(next, of: name, isAssigned: fields != nil)
      }
      (type, declared, name) = (fields[place].type, domains(in: type, session)[place], next)
    }
    return (type, declared)
  }

  /// By the places of a composite type's fields.
  private func domains(in type: SQLType, _ session: isolated SQLSession) -> [Int: DeclaredType] {
    guard let object = type.composite.flatMap({ session.catalog.tables[TableID($0)] }),
      object.columns.contains(where: { $0.domain != nil })
    else { return [:] }
    return object.visibleColumns.enumerated().reduce(into: [:]) { $0[$1.offset] = $1.element.domain?.type }
  }

  private func context(of session: isolated SQLSession) -> BindingContext {
    var context = session.bindingContext()
    frame.routine.shapes = frame.routine.shapes.with(context.catalog)
    context.shapes = frame.routine.shapes
    return context
  }

  // MARK: - Assignments

  func assign(_ value: TypedValue, to target: Program.Target, _ session: isolated SQLSession) async throws(SQLError) {
    let number = target.variable
    if number == frame.program.firstOfTrigger { frame.hasAssignedToNew = true }
    guard target.fields.isEmpty else {
      let field = try type(of: target, session)
      let new = try await converted(value, to: field.type, field.declared, session)
      frame.values[number] = replacing(
        target.fields[...], of: frame.values[number], frame.types[number], by: new)
      return
    }
    let variable = frame.program.variables[number]
    if value.datum.isNull, variable.isNotNull {
      throw SQLError("22004", "null value cannot be assigned to variable \"\(variable.name)\" declared NOT NULL")
    }
    if frame.records.contains(number) {
      guard value.type.kind == .record || value.datum.isNull else {
        throw SQLError(.datatypeMismatch, "cannot assign non-composite value to a record variable")
      }
      if value.type.hasShape, value.type.kind == .record { frame.types[number] = value.type }
      frame.values[number] = value.datum
    } else if variable.isUntyped {
      (frame.values[number], frame.types[number]) = (value.datum, value.type)
    } else {
      frame.values[number] = try await converted(value, to: frame.types[number], frame.declared[number], session)
    }
  }

  /// The row with another value in a field, which `type(of:)` has found. NULL counts as a row of NULLs.
  private func replacing(
    _ path: ArraySlice<String>, of row: Datum, _ type: SQLType, by new: Datum
  ) -> Datum {
    guard let name = path.first, let fields = frame.routine.shapes.fields(of: type),
      let place = fields.firstIndex(where: { $0.name == name })
    else { return new }
    var values = Row(repeating: .null, count: fields.count)
    if case .record(let old) = row, old.values.count == fields.count { values = old.values }
    values[place] = replacing(path.dropFirst(), of: values[place], fields[place].type, by: new)
    return .record(RecordValue(values, fields: fields))
  }

  /// `INTO`: one row variable takes all columns, and any other variable one.
  /// - Parameter row: nil where the query has found none.
  func assign(
    _ row: Row?, _ fields: [RecordValue.Field], to targets: [Program.Target], _ session: isolated SQLSession
  ) async throws(SQLError) {
    let row = row ?? Row(repeating: .null, count: fields.count)
    if targets.count == 1, targets[0].fields.isEmpty, frame.types[targets[0].variable].kind == .record {
      let value = TypedValue(.record(RecordValue(row, fields: fields)), frame.routine.shapes.type(of: fields))
      return try await assign(value, to: targets[0], session)
    }
    for (place, target) in targets.enumerated() {
      try await assign(
        place < row.count ? TypedValue(row[place], fields[place].type) : TypedValue(.null, .text), to: target, session)
    }
  }

  /// By an assignment cast, or through the value's text. The fields of a row are converted by their places.
  func converted(
    _ value: TypedValue, to type: SQLType, _ declared: DeclaredType?, _ session: isolated SQLSession
  ) async throws(SQLError) -> Datum {
    if declared == nil || type.holdsRows, value.type == type || value.datum.isNull { return value.datum }
    if case .record(let row) = value.datum, type.kind == .record {
      guard let fields = frame.routine.shapes.fields(of: type) else { return value.datum }
      var values = Row(repeating: .null, count: fields.count)
      let domains = domains(in: type, session)
      for place in zip(fields.indices, row.values).map(\.0) {
        let given = frame.routine.type(of: row.values[place], row.fields[place].type)
        values[place] = try await converted(
          TypedValue(row.values[place], given), to: fields[place].type, domains[place], session)
      }
      return .record(RecordValue(values, fields: fields))
    }
    if case .array(let array) = value.datum, value.type.holdsRows, type.holdsRows, type.kind.element != nil {
      var elements: [Datum] = []
      for element in array.elements {
        elements.append(
          try await converted(TypedValue(element, .record), to: SQLType(.record, type.modifier), nil, session))
      }
      return .array(ArrayValue(elements, of: .record, dimensions: array.dimensions))
    }
    let key = CompiledRoutine.Conversion(from: value.datum.isNull ? type : value.type, to: type, declared: declared)
    if frame.routine.conversions[key] == nil {
      var binder = ExpressionBinder(context: context(of: session), parameters: ParameterTypes(count: 0, given: []))
      frame.routine.conversions[key] = try binder.assigned(.parameter(0, key.from), to: type, declared)
    }
    guard let conversion = frame.routine.conversions[key] else { return value.datum }
    let context = session.evaluation(parameters: [value.datum])
    guard declared != nil, conversion.callsRoutine else { return try await session.evaluate(conversion, context) }
    let executor = session.callingExecutor(
      context, from: CallingStatement(beginning: frame.beginning), sink: frame.sink)
    return try await executor.value(ofStored: conversion, [])
  }

  func holds(_ condition: Fragment, _ session: isolated SQLSession) async throws(SQLError) -> Bool {
    if case .bool(true) = try await converted(try await evaluate(condition, session), to: .boolean, nil, session) {
      true
    } else {
      false
    }
  }

  func integer(_ value: Fragment, _ what: String, _ session: isolated SQLSession) async throws(SQLError) -> Int {
    guard case .int4(let number) = try await converted(try await evaluate(value, session), to: .int4, nil, session)
    else {
      throw SQLError("22004", "\(what) cannot be null")
    }
    return Int(number)
  }

  func text(of value: TypedValue, _ session: isolated SQLSession) -> String? {
    value.datum.isNull ? nil : TextFormat.text(value.datum, as: value.type, settings: session.formatSettings)
  }

  // MARK: - Results

  /// `RETURN` and `RETURN NEXT`.
  func addResult(_ expression: Fragment?, _ session: isolated SQLSession) async throws(SQLError) {
    guard let expression else { return try await frame.yield(frame.outputs) }
    try await addResult(try await evaluate(expression, session), session)
  }

  private func addResult(_ value: TypedValue, _ session: isolated SQLSession) async throws(SQLError) {
    let function = frame.function
    if function.result.kind == .record, !value.datum.isNull {
      guard case .record(let row) = value.datum else {
        throw SQLError(.datatypeMismatch, "cannot return non-composite value from function returning composite type")
      }
      if let count = frame.routine.shapes.fields(of: function.result)?.count, count != row.values.count {
        throw SQLError(
          .datatypeMismatch,
          frame.program.firstOfTrigger == nil
            ? "returned record type does not match expected record type"
            : "returned row structure does not match the structure of the triggering table",
          detail: "Number of returned columns (\(row.values.count)) does not match expected column count (\(count)).")
      }
    }
    try await frame.yield(try await converted(value, to: function.result, function.declaredResult, session))
  }

  /// `RETURN QUERY`.
  func addResults(of query: Program.Query, _ session: isolated SQLSession) async throws(SQLError) {
    let result = frame.function.result
    let wanted = frame.routine.shapes.fields(of: result)?.map(\.type) ?? (result.kind == .record ? nil : [result])
    var isChecked = false
    try await forEachRow(of: query, session) { (row, fields) async throws(SQLError) in
      if let wanted, !isChecked { try Self.requireTypes(fields.map(\.type), wanted) }
      isChecked = true
      try await addResult(row, fields, isWhole: result.kind == .record, session)
    }
  }

  /// The last statement of a function in SQL.
  func addResults(ofLast statement: Fragment, _ session: isolated SQLSession) async throws(SQLError) {
    let function = frame.function
    try await forEachRow(of: .written(statement), session) { (row, fields) async throws(SQLError) in
      guard function.returnsSet || frame.results.isEmpty else { return }
      let isWhole = function.result.kind == .record && fields.map(\.type.kind) != [.record]
      guard isWhole || row.count == 1 else {
        throw .returnMismatch(function, "Final statement must return exactly one column.")
      }
      try await addResult(row, fields, isWhole: isWhole, session)
    }
  }

  private func addResult(_ row: Row, _ fields: [RecordValue.Field], isWhole: Bool, _ session: isolated SQLSession)
    async throws(SQLError)
  {
    let value =
      isWhole ? TypedValue(.record(RecordValue(row, fields: fields)), .record) : TypedValue(row[0], fields[0].type)
    try await addResult(value, session)
  }

  private static func requireTypes(_ given: [SQLType], _ wanted: [SQLType]) throws(SQLError) {
    let detail: String
    if given.count != wanted.count {
      detail = "Number of returned columns (\(given.count)) does not match expected column count (\(wanted.count))."
    } else if let place = given.indices.first(where: { given[$0].kind != wanted[$0].kind }) {
      let (own, other) = (TypeCatalog.format(given[place]), TypeCatalog.format(wanted[place]))
      detail = "Returned type \(own) does not match expected type \(other) in column \(place + 1)."
    } else {
      return
    }
    throw SQLError(.datatypeMismatch, "structure of query does not match function result type", detail: detail)
  }
}
