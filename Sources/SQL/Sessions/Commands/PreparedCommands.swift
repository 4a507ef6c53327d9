import Binder
import Executor
import Expressions
import Schema
import SessionState
import Syntax
import Values

/// `PREPARE`, and the statements that have `EXECUTE`.
struct PreparedCommands {
  /// Of the command itself.
  private let execution: Execution
  private let sink: any ResultSink

  init(_ execution: Execution, sink: any ResultSink) {
    self.execution = execution
    self.sink = sink
  }

  func prepare(
    _ name: String, types: [TypeNameSyntax], _ inner: StatementSyntax, in session: isolated SQLSession
  ) async throws(SQLError) {
    if session.prepared[name] != nil {
      throw SQLError(.duplicatePreparedStatement, "prepared statement \"\(name)\" already exists")
    }
    let text = execution.statement.text
    do throws(SQLError) {
      var given: [SQLType] = []
      for type in types { given.append(try session.bindingContext().type(type).unmodified) }
      let statement = ParsedScript.Statement(
        syntax: inner, text: execution.statement.statement.text,
        parameterCount: execution.statement.statement.parameterCount)
      let cached = CachedStatement(statement, text: text, given: given)
      _ = try await session.plan(ofAnyLength: cached)
      cached.isOfSQL = true
      cached.declaredTypes = types.map { try? session.bindingContext().valueType($0).declared }
      try session.store(cached, as: name)
    } catch { throw error.located(in: text) }
  }

  /// - Parameter options: those of `EXPLAIN EXECUTE`.
  func execute(
    _ name: String, _ arguments: [ExpressionSyntax], explaining options: [OptionSyntax]? = nil,
    in session: isolated SQLSession
  ) async throws(SQLError) -> StatementResult {
    let (statement, values, types) = try await bind(name, arguments, in: session)
    guard let options else {
      return try await session.start(statement, parameters: values, sink: sink)
    }
    var explained = statement.statement
    explained.syntax = .explain(explained.syntax, options)
    return try await session.start(
      CachedStatement(explained, text: statement.text, given: types), parameters: values, sink: sink)
  }

  /// `CREATE TABLE … AS EXECUTE`.
  func createTable(_ given: CreateTableAsSyntax, in session: isolated SQLSession)
    async throws(SQLError) -> StatementResult
  {
    let (source, values, types) = try await bind(
      given.prepared?.name ?? "", given.prepared?.arguments ?? [], in: session)
    guard case .select(let query) = source.statement.syntax else {
      throw SQLError(.wrongObjectType, "prepared statement is not a SELECT")
    }
    var create = given
    create.query = query
    create.prepared = nil
    var parsed = execution.statement.statement
    parsed.syntax = .createTableAs(create)
    parsed.parameterCount = 0
    parsed.isLong = source.isLong
    // The definition plans its query later, so the arguments go into it as constants.
    var variables = RoutineVariables(VariableNames(), conflict: .error, shapes: session.bindingContext().shapes)
    variables.values = zip(values, types).map { .constant($0, $1) }
    let statement = CachedStatement(parsed, text: source.text)
    statement.arguments = variables
    return try await session.start(statement, sink: sink)
  }

  /// The statement that `EXECUTE` names, with the values and types of its parameters.
  func bind(_ name: String, _ arguments: [ExpressionSyntax], in session: isolated SQLSession)
    async throws(SQLError) -> (statement: CachedStatement, values: [Datum], types: [SQLType])
  {
    guard let statement = session.prepared[name] else { throw SQLSession.noStatement(name) }
    session.recording.namesPreparedStatement = true
    let plan = try await session.plan(ofAnyLength: statement)
    let context = session.bindingContext()
    guard arguments.count == plan.userParameterCount else {
      throw SQLError(
        .syntaxError, "wrong number of parameters for prepared statement \"\(name)\"",
        detail: "Expected \(plan.userParameterCount) parameters but got \(arguments.count).")
    }
    var values: [Datum] = []
    do throws(SQLError) {
      for (index, argument) in arguments.enumerated() {
        var binder = ExpressionBinder(context: context, parameters: ParameterTypes(count: 0, given: []))
        binder.clause = "EXECUTE"
        let bound = try binder.bindUnsettled(argument)
        var value = try binder.coerce(bound, to: plan.parameterTypes[index], .assignment, at: argument.location)
        if index < statement.declaredTypes.count { value = binder.checked(value, as: statement.declaredTypes[index]) }
        try context.requirePrivileges()
        let executor = try await SlotValues.filled(
          binder.parameters.slots, of: execution.executor.with(parameters: []), in: session, sink: sink)
        values.append(try await session.evaluate(value, executor.evaluation))
      }
    } catch { throw error.located(in: execution.statement.text) }
    return (statement, values, Array(plan.parameterTypes.prefix(plan.userParameterCount)))
  }
}
