import Binder
import Definitions
import Executor
import Expressions
import Keys
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Syntax
import Values

extension SQLSession {
  func backups() throws(SQLError) -> any BackupPlane {
    recording.stop(.sideEffect)
    guard let backups = limits.backups else { throw .unsupported("a backup or a branch without a cluster") }
    return backups
  }

  var hasNoSavepoint: Bool { transaction?.savepoints.isEmpty ?? true }

  /// What `default_tablespace` may be set to.
  func checkDefaultTablespace(_ name: String) throws(SQLError) {
    do throws(SQLError) {
      if !name.isEmpty { _ = try catalog.tablespaceID(named: name) }
    } catch {
      throw SQLError(
        .invalidParameterValue, "invalid value for parameter \"default_tablespace\": \"\(name)\"",
        detail: "Tablespace \"\(name)\" does not exist.")
    }
  }
}

extension SQLSession {
  func definer(_ execution: Execution, sink: any ResultSink) -> Definer {
    let text = execution.statement.text
    let parameters = execution.executor.evaluation.parameters
    var variables = execution.statement.arguments.flatMap { $0.values == nil ? nil : $0 }
    if variables == nil, execution.bound.userParameterCount > 0 {
      // The query of `CREATE TABLE AS` is bound with the values of its parameters.
      variables = execution.statement.arguments ?? RoutineVariables(VariableNames(), conflict: .useColumn)
      variables?.values = zip(parameters, execution.bound.parameterTypes).map { .constant($0, $1) }
    }
    let session = SessionOfDefinition(
      session: self, sourceText: text, sink: sink, variables: variables)
    var executor = execution.executor
    attachValues(to: &executor, sink: sink)
    return Definer(
      session: session, statement: execution.statement.statement, sourceText: text, executor: executor)
  }

  fileprivate func requireRight(toTerminate processID: Int32) async throws(SQLError) {
    _ = try await maySend(.terminate, to: processID, by: rights)
  }

  fileprivate func runPart(_ sql: String, sink: any ResultSink) async throws(SQLError) {
    guard let statement = try SQLParser.parse(sql).statements.first else { return }
    // The transaction goes on behind it.
    let outer = (place, settings.function)
    place.callerOfPart = place.callerOfPart ?? settings.function
    (place.isLast, place.isPart, settings.function.role) = (false, true, .superuser)
    defer { (place, settings.function) = outer }
    _ = try await start(CachedStatement(statement, text: sql), sink: sink)
  }

  fileprivate func runLast(
    _ part: ParsedScript.Statement, text: String, stored: [ViewDefinition.Dependency]?, before: CatalogSnapshot?,
    variables: RoutineVariables?, sink: any ResultSink
  ) async throws(SQLError) -> String? {
    let statement = CachedStatement(part, text: text)
    (statement.stored, statement.catalogBeforeTable, statement.arguments) = (stored, before, variables)
    // A new table may get its domains behind its rows.
    let isLast = place.isLast
    place.isLast = isLast && before == nil && stored == nil
    defer { place.isLast = isLast }
    let restricted = stored == nil ? nil : RestrictedOperation(in: self)
    defer { restricted?.end(in: self) }
    guard case .command(let tag) = try await start(statement, sink: sink)
    else {
      return nil
    }
    try restricted?.requireNothingDeferred(in: self)
    return tag
  }
}

/// The session as one definition sees it. The definition runs in the session's own task, so each call is isolated already.
private struct SessionOfDefinition: DefiningSession {
  let session: SQLSession
  let sourceText: String
  let sink: any ResultSink
  var dialectOfNewDatabases: Dialect { session.limits.dialectOfNewDatabases }
  /// Of a `CREATE TABLE AS`: its parameters, or the variables of its function.
  let variables: RoutineVariables?

  private func ask<T: Sendable>(_ body: @Sendable (isolated SQLSession) throws(SQLError) -> T) throws(SQLError) -> T {
    try session.assumeIsolated { session -> Result<T, SQLError> in
      do throws(SQLError) {
        return .success(try body(session))
      } catch { return .failure(error) }
    }.get()
  }

  var loop: any Loop { session.loop }
  var localSessions: [SessionStatus] { session.registry.statuses }
  var queryLoop: any Loop { session.queryLoop }
  var random: any RandomSource { session.random }
  var activity: SessionActivity { session.activity }
  var catalog: CatalogSnapshot { session.assumeIsolated { $0.catalog } }
  var hasNoSavepoint: Bool { session.assumeIsolated { $0.hasNoSavepoint } }
  var openTransaction: (any Transaction)? { session.assumeIsolated { $0.transaction?.data } }

  func now() -> Int64 { session.assumeIsolated { $0.now() } }

  func bindingContext() -> BindingContext {
    var context = session.assumeIsolated { $0.bindingContext() }
    context.enter(variables)
    return context
  }

  func writing(_ executor: Executor) -> Executor { session.assumeIsolated { $0.writing(executor, sink: sink) } }
  func runDeferredChecks(of table: TableID) async throws(SQLError) {
    try await session.runDeferred(.checks(of: [table]))
  }

  func hasDeferredTriggers(of table: TableID) -> Bool {
    session.assumeIsolated { $0.transaction?.deferred?.events.hasTriggers(of: table) ?? false }
  }

  func requireRight(toTerminate processID: Int32) async throws(SQLError) {
    try await session.requireRight(toTerminate: processID)
  }

  func requireWritable(_ command: String) throws(SQLError) {
    try ask { session throws(SQLError) in
      try session.requireWritable(command)
      // It changes rows only together with the catalog.
      session.transaction?.noteWrite(of: 0)
      if command != "LOCK TABLE" { session.transaction?.noteDefinition() }
    }
  }

  func requireNoBlock(_ command: String) throws(SQLError) {
    try ask { session throws(SQLError) in try session.requireNoBlock(command) }
  }

  func transaction(isOneStep: Bool) throws(SQLError) -> (any Transaction)? {
    try ask { session throws(SQLError) in session.isAlone && isOneStep ? nil : try session.beginData() }
  }

  func notice(_ notice: SQLError, _ severity: NoticeSeverity) async throws(SQLError) {
    try await session.notice(notice, severity, sink)
  }

  func placeTemporary(_ relation: inout RelationSyntax) async throws(SQLError) {
    try await session.placeTemporary(&relation)
  }

  func note(_ action: CommitActionSyntax?, of name: TableName) { session.assumeIsolated { $0.note(action, of: name) } }

  func note(transferredRows count: Int, to table: TableID) {
    session.assumeIsolated {
      $0.transaction?.rowsChanged.change(table, default: RowChanges()) { $0.transferred += count }
    }
  }

  func backups() throws(SQLError) -> any BackupPlane {
    try session.assumeIsolated { session in Result { () throws(SQLError) in try session.backups() } }.get()
  }

  func publishers() throws(SQLError) -> any PublisherPlane {
    session.assumeIsolated { $0.recording.stop(.sideEffect) }
    guard let publishers = session.limits.publishers else { throw .unsupported("a subscription without a cluster") }
    return publishers
  }

  func goOn(as role: RoleID) { session.assumeIsolated { $0.settings.function.role = role } }
  func runPart(_ sql: String) async throws(SQLError) { try await session.runPart(sql, sink: sink) }

  func runLast(_ part: ParsedScript.Statement, stored: [ViewDefinition.Dependency]?, before: CatalogSnapshot?)
    async throws(SQLError) -> String?
  {
    try await session.runLast(
      part, text: sourceText, stored: stored, before: before, variables: variables, sink: sink)
  }
}
