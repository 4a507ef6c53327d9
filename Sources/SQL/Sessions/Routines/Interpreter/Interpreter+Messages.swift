import SessionState
import Syntax
import Values

/// `RAISE` and `GET DIAGNOSTICS`.
extension Interpreter {
  func raise(_ raise: Program.Raise, _ operands: [TypedValue], _ session: isolated SQLSession) async throws(SQLError) {
    if raise.repeatsError {
      guard let error = frame.handled else {
        throw SQLError("0Z002", "RAISE without parameters cannot be used outside an exception handler")
      }
      frame.isRepeatingError = true
      throw error
    }
    var fields: [String: String] = [:]
    fields["errcode"] = raise.condition?.name
    if var message = raise.format.first {
      for (argument, rest) in zip(operands, raise.format.dropFirst()) {
        let text = try messageText(of: argument, session)
        message += (text ?? "<NULL>") + rest
      }
      fields["message"] = message
    }
    for (name, value) in zip(raise.options.map(\.name), operands.dropFirst(raise.arguments.count)) {
      guard let text = try messageText(of: value, session) else {
        throw SQLError("22004", "RAISE statement option cannot be null")
      }
      guard fields.updateValue(text, forKey: name) == nil else {
        throw SQLError(.syntaxError, "RAISE option already specified: \(name.uppercased())")
      }
    }
    let severity = NoticeSeverity(rawValue: raise.level.uppercased())
    var code = severity == nil ? "P0001" : severity == .warning ? "01000" : "00000"
    if let name = fields["errcode"] {
      code = ConditionNames.isState(name) ? name : try ConditionNames.states(named: name)[0]
    }
    if severity == nil, code == "00000" { code = "P0001" }
    var error = SQLError(
      SQLState(code: code), fields["message"] ?? fields["errcode"] ?? code, detail: fields["detail"],
      hint: fields["hint"])
    (error.schema, error.table, error.column) = (fields["schema"], fields["table"], fields["column"])
    (error.constraint, error.dataType) = (fields["constraint"], fields["datatype"])
    error.cause = .raised
    guard let severity else { throw error }
    error.context = session.naming(error.leaving(callStack(session))).context
    try await session.notice(error, severity, frame.sink)
  }

  func assignDiagnostics(
    _ items: [(target: Program.Target, item: String)], isStacked: Bool, _ session: isolated SQLSession
  ) throws(SQLError) {
    let error = frame.handled
    if isStacked, error == nil {
      throw SQLError("0Z002", "GET STACKED DIAGNOSTICS cannot be used outside an exception handler")
    }
    for (target, item) in items.reversed() {
      let text: String? =
        switch item {
        case "pg_context": callStack(session)
        case "returned_sqlstate": error?.state.code
        case "message_text": error?.message
        case "pg_exception_detail": error?.detail
        case "pg_exception_hint": error?.hint
        case "pg_exception_context": error?.context
        case "column_name": error?.column
        case "constraint_name": error?.constraint
        case "pg_datatype_name": error?.dataType
        case "table_name": error?.table
        case "schema_name": error?.shownSchema
        default: nil
        }
      let value =
        item == "row_count" ? TypedValue(.int8(Int64(frame.rowCount)), .int8) : TypedValue(.text(text ?? ""), .text)
      frame.assignments.append((value, target))
    }
  }

  private func callStack(_ session: isolated SQLSession) -> String {
    session.routines.frames.reversed().prefix(100).map(\.location).joined(separator: "\n")
  }
}
