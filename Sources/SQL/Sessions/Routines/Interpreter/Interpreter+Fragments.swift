import Binder
import Executor
import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// The statements of a program, and `EXECUTE`.
extension Interpreter {
  /// A statement with the values of its parameters.
  typealias Prepared = (statement: CachedStatement, parameters: Row)

  /// The value of an expression that is no formula.
  func value(ofQuery fragment: Fragment, _ session: isolated SQLSession) async throws(SQLError) -> TypedValue {
    let prepared = prepare(fragment, session)
    let plan = try session.plan(of: prepared.statement)
    guard plan.columns?.count == 1, let type = plan.columns?.first?.type else {
      throw SQLError(.syntaxError, "query returned \(plan.columns?.count ?? 0) columns")
    }
    var value = Datum.null
    if case .rows(let cursor, _, _, _) = try await start(prepared, session), let rows = try await cursor.nextRows() {
      guard rows.count == 1, try await cursor.nextRows() == nil else {
        throw SQLError(.cardinalityViolation, "query returned more than one row")
      }
      value = rows[0][0]
    }
    return TypedValue(value, type.hasShape ? type : frame.routine.type(of: value, type))
  }

  /// The fragment's statement. It is planned anew when a variable that it names has another type, as a `record` may.
  func cached(_ fragment: Fragment, _ session: isolated SQLSession) -> CachedStatement {
    if let known = frame.routine.statements[fragment.number], known.arguments?.searchPath == frame.firstPath,
      fragment.mentioned.allSatisfy({ known.given[$0] == frame.declarations[$0].type }),
      fragment.mentioned.allSatisfy({ known.arguments?.declared[$0] == frame.declarations[$0].declared }),
      known.arguments?.tables.allSatisfy({ own in frame.tables.contains { $0 == own } }) ?? true
    {
      return known
    }
    frame.routine.shapes = frame.routine.shapes.with(session.catalog)
    let statement = CachedStatement(
      fragment.statement, text: fragment.statement.text, given: frame.declarations.map(\.type))
    statement.arguments = RoutineVariables(
      fragment.names, conflict: frame.program.conflict, shapes: frame.routine.shapes)
    statement.arguments?.tables = frame.tables(in: statement.text)
    statement.arguments?.searchPath = frame.firstPath
    statement.arguments?.declared = frame.declarations.map(\.declared)
    statement.stored = frame.function.dependencies
    frame.routine.statements[fragment.number] = statement
    return statement
  }

  func prepare(_ fragment: Fragment, _ session: isolated SQLSession) -> Prepared {
    let statement = cached(fragment, session)
    // The other variables need not travel to the tablets.
    var parameters = Row(nulls: frame.declarations.count)
    for variable in fragment.mentioned { parameters[variable] = frame.values[variable] }
    for (_, variable) in statement.arguments?.tables ?? [] { parameters[variable] = frame.values[variable] }
    return (statement, parameters)
  }

  /// The statements of a query. The text of `EXECUTE` may have any number of them.
  /// - Parameter operands: of `EXECUTE`: its text, then its arguments.
  func prepare(_ query: Program.Query, _ operands: [TypedValue], _ session: isolated SQLSession) async throws(SQLError)
    -> [Prepared]
  {
    switch query {
    case .written(let fragment): return [prepare(fragment, session)]
    case .dynamic(_, let arguments):
      guard let sql = text(of: operands[0], session).map({ session.standardText($0) }) else {
        throw SQLError("22004", "query string argument of EXECUTE is null")
      }
      var values = Array(operands.dropFirst())
      // A parameter has the collation of its type, and not that of its argument.
      for (place, value) in values.enumerated() where value.type.kind.isCollatable {
        let domain = try session.plan(of: cached(arguments[place], session)).columns?.first?.domain
        values[place] = TypedValue(value.datum, try session.catalog.withDeclaredCollation(value.type, domain))
      }
      var variables = RoutineVariables(VariableNames(), conflict: .error, shapes: frame.routine.shapes)
      for (name, variable) in frame.tables(in: sql) {
        variables.tables.append((name, values.count))
        values.append(TypedValue(frame.values[variable], frame.declarations[variable].type))
      }
      let script = try await session.script(ofAnyLength: sql)
      return script.statements.map { parsed in
        let statement = CachedStatement(parsed, text: sql, given: values.map(\.type))
        statement.arguments = variables
        return (statement, values.map(\.datum))
      }
    }
  }

  func start(_ prepared: Prepared, _ session: isolated SQLSession, mayEndTransaction: Bool = false)
    async throws(SQLError)
    -> StatementResult
  {
    var (statement, parameters) = prepared
    switch statement.statement.syntax {
    case .transaction: throw SQLError(.featureNotSupported, "unsupported transaction command in a function")
    case .copy: throw SQLError(.featureNotSupported, "cannot COPY to/from client in a function")
    case .createTableAs(let create) where create.isMaterializedView: parameters = []
    case .createTableAs, .declareCursor:
      // These plan their queries later, so the values of the variables go into them as constants.
      var (parsed, variables) = (statement.statement, statement.arguments)
      variables?.values = zip(parameters, statement.given).map { .constant($0, $1) }
      variables?.searchPath = nil
      parsed.parameterCount = 0
      (statement, parameters) = (CachedStatement(parsed, text: statement.text), [])
      statement.arguments = variables
    default: break
    }
    do throws(SQLError) {
      let long = statement.isLong ? try await session.planIfLong(statement) : nil
      let execution = try session.begin(statement, as: long, parameters: parameters)
      if frame.routine.function.volatility != .volatile { try requireOnlyReads(execution.bound) }
      if frame.isOfPolicy, execution.bound.rowAccess != .none, session.transaction?.data?.options.chosenTime != nil {
        throw SQLError(
          .insufficientPrivilege, "a policy whose function reads a table cannot judge rows of the past",
          hint: "Read the present, or write the function as one query in SQL.")
      }
      session.routines.allowsTransactionEnd = mayEndTransaction
      return try await StatementRun.start(execution, in: session, sink: frame.sink)
    } catch {
      throw frame.routine.function.traits.language == .sql ? error : error.leaving(statement: statement.text)
    }
  }

  private func requireOnlyReads(_ plan: BoundStatement) throws(SQLError) {
    let command: String
    switch plan.body {
    case .insert, .change: command = plan.body.command
    case .utility(.show), .utility(.fetch): return
    case .utility: command = "this statement"
    default:
      guard plan.writes else { return }
      command = "a statement that writes or locks rows"
    }
    throw SQLError(.featureNotSupported, "\(command) is not allowed in a non-volatile function")
  }

  /// Runs a statement to its end, and drops its rows.
  func perform(_ query: Fragment, _ session: isolated SQLSession) async throws(SQLError) {
    var count = 0
    if let (cursor, _) = try await rows(of: prepare(query, session), session) {
      while let rows = try await cursor.nextRows() { count += rows.count }
    }
    frame.note(rowCount: count)
  }

  /// - Returns: nil for a statement without rows, which only a function in SQL may have in the place of a query.
  func rows(of prepared: Prepared, _ session: isolated SQLSession) async throws(SQLError)
    -> (cursor: any Operator, fields: [RecordValue.Field])?
  {
    if case .rows(let cursor, let columns, _, _) = try await start(prepared, session) {
      return (cursor, (columns ?? []).map(\.field))
    }
    if frame.function.traits.language == .sql { return nil }
    throw SQLError(.syntaxError, "query does not return tuples")
  }

  /// A statement of SQL, or `EXECUTE`.
  func execute(
    _ query: Program.Query, _ operands: [TypedValue], into targets: [Program.Target], isStrict: Bool,
    _ session: isolated SQLSession
  ) async throws(SQLError) {
    let written: Fragment? = if case .written(let fragment) = query { fragment } else { nil }
    let isWritten = written != nil
    let statements = if let written { [prepare(written, session)] } else { try await prepare(query, operands, session) }
    var last: (rows: [Row], columns: [ResultColumn], isChange: Bool)?
    for prepared in statements {
      let mayEnd = isWritten && frame.mayEndTransaction && !frame.isProtected
      switch try await start(prepared, session, mayEndTransaction: mayEnd) {
      case .command(let tag):
        (last, frame.rowCount) = (nil, CommandTag.count(in: tag))
        if isWritten, prepared.statement.plan?.writes == true { frame.setFound(frame.rowCount > 0) }
      case .rows(let cursor, let columns, let tag, let count):
        var (rows, seen): ([Row], Int) = ([], 0)
        // INTO needs the first row, and STRICT has to know of a second one. EXECUTE runs to its end.
        let readsAll = targets.isEmpty || !isWritten
        while readsAll || rows.count < (isStrict ? 2 : 1), let batch = try await cursor.nextRows() {
          rows += batch.prefix(2 - min(2, rows.count))
          seen += batch.count
        }
        frame.rowCount = count ?? (readsAll ? seen : min(seen, 1))
        last = (rows, columns ?? [], count != nil)
        // `UPDATE pg_settings` yields rows that it has not asked for.
        if case .update(let update) = prepared.statement.statement.syntax, update.returning.isEmpty { last = nil }
        if tag == .call, isWritten, let row = rows.first, let fields = columns?.map(\.field) {
          return try assignOutputs(row, fields, of: prepared.statement)
        }
      }
    }
    if targets.isEmpty {
      guard isWritten, last != nil else { return }
      throw SQLError(
        .syntaxError, "query has no destination for result data",
        hint: "If you want to discard the results of a SELECT, use PERFORM instead.")
    }
    guard let (rows, columns, isChange) = last else {
      throw SQLError(.syntaxError, "INTO used with a command that cannot return data")
    }
    if isStrict, rows.isEmpty { throw SQLError("P0002", "query returned no rows") }
    if rows.count > 1, isStrict || isChange && isWritten {
      throw SQLError(
        "P0003", "query returned more than one row", hint: "Make sure the query returns a single row, or use LIMIT 1.")
    }
    if isWritten { frame.setFound(!rows.isEmpty) }
    frame.queue(rows.first, columns.map(\.field), domains: columns.map(\.domain), for: targets)
  }

  /// Gives the variables among the arguments of `CALL` the procedure's outputs.
  private func assignOutputs(
    _ row: Row, _ fields: [RecordValue.Field], of statement: CachedStatement
  ) throws(SQLError) {
    guard case .call(let call) = statement.statement.syntax, case .routine(let plan)? = statement.plan?.body else {
      return
    }
    for (place, output) in plan.call.function.declaredParameters.filter(\.mode.isOutput).enumerated() {
      let name = output.parameter.name
      let index = call.argumentNames.firstIndex { !$0.isEmpty && $0 == name } ?? output.argument ?? 0
      let target: Program.Target? =
        switch call.arguments.dropFirst(index).first {
        case .column(let names, _):
          statement.arguments?.names.target(names) { frame.declarations[$0].type.kind == .record }
        case .parameter(let number, _): Program.Target(variable: number - 1)
        default: nil
        }
      guard let target, !frame.program.variables[target.variable].isConstant else {
        throw SQLError(
          .syntaxError,
          "procedure parameter \"\(name)\" is an output parameter but corresponding argument is not writable")
      }
      frame.assignments.insert((TypedValue(row[place], fields[place].type), target), at: 0)
    }
  }
}

extension RoutineFrame {
  /// The transition tables that a text may name.
  fileprivate func tables(in sql: String) -> [(name: String, variable: Int)] {
    tables.filter { sql.asciiLowercased.utf8.firstRange(of: $0.name.asciiLowercased.utf8) != nil }
  }
}

extension ResultColumn {
  var field: RecordValue.Field { RecordValue.Field(name: name, type: type) }
}
