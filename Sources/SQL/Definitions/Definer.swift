import Binder
import Executor
import Expressions
import Keys
import Operations
import Schema
import SessionState
import Syntax
import Values

/// Executes one statement that defines, changes or drops objects.
///
/// It lives for that statement, on the session's loop. All that it may ask of the session is in ``DefiningSession``.
package struct Definer {
  package let session: any DefiningSession
  package let statement: ParsedScript.Statement
  /// The text that positions in errors refer to.
  let sourceText: String
  package let executor: Executor
  let basis = CatalogBasis()
  let clearance: Clearance

  package init(session: any DefiningSession, statement: ParsedScript.Statement, sourceText: String, executor: Executor)
  {
    self.session = session
    self.statement = statement
    self.sourceText = sourceText
    self.executor = executor
    clearance = Clearance(in: session.catalog)
  }

  package var dataPlane: any DataPlane { executor.dataPlane }
  package var facts: SessionFacts { executor.facts }
  package var settings: Settings { executor.settings }
  /// With the changes that the statement and its transaction have made so far.
  package var catalog: CatalogSnapshot { session.catalog }

  package func bindingContext() -> BindingContext {
    var context = session.bindingContext()
    context.sequenceCache = (try? settings.value("apus.sequence_cache")).flatMap { $0 == "0" ? nil : Int64($0) }
    return context
  }

  /// One attempt of `define`.
  /// - Returns: the command's tag.
  func attempt(_ authorized: Authorized<StatementSyntax>) async throws(SQLError) -> String {
    switch authorized.value {
    case .policy(let policy):
      try await change(policy)
      return policy.command
    case .createAggregate(let create):
      try await createAggregate(create)
      return "CREATE AGGREGATE"
    case .createTable(let create):
      try await createTable(create)
      return "CREATE TABLE"
    case .dropTables(let tables, let ifExists, let cascade):
      try await dropTables(tables, ifExists: ifExists, cascade: cascade)
      return "DROP TABLE"
    case .createIndex(let create):
      if create.isConcurrent { try session.requireNoBlock("CREATE INDEX CONCURRENTLY") }
      try await createIndex(create)
      return "CREATE INDEX"
    case .dropIndexes(let indexes, let ifExists, let cascade, let isConcurrent):
      if isConcurrent { try session.requireNoBlock("DROP INDEX CONCURRENTLY") }
      try await dropIndexes(indexes, ifExists: ifExists, cascade: cascade)
      return "DROP INDEX"
    case .alterTable(let type, let relation, let alterations, let ifExists):
      try await alterTable(relation, alterations, ifExists: ifExists)
      return "ALTER \(type.rawValue.uppercased())"
    case .truncate(let relations, let cascade, let restartsIdentity):
      try await truncate(relations, cascade: cascade, restartsIdentity: restartsIdentity)
      return "TRUNCATE TABLE"
    case .tablespace(let name, let change, let ifExists):
      return try await changeTablespace(name, change, ifExists: ifExists)
    case .createDatabase(let name, let options):
      try await createDatabase(name, options)
      return "CREATE DATABASE"
    case .dropDatabase(let name, let ifExists, let isForced):
      try await dropDatabase(name, ifExists: ifExists, isForced: isForced)
      return "DROP DATABASE"
    case .access(let access):
      do throws(SQLError) {
        try await change(access)
      } catch { throw error.located(in: sourceText) }
      return access.command
    case .reindex(let target):
      do throws(SQLError) {
        try await reindex(target)
      } catch { throw error.located(in: sourceText) }
      return "REINDEX"
    case .createTableAs(let create):
      try await noticeLogged(create.relation)
      return try await createTable(as: create).map { "SELECT \($0)" }
        ?? (create.isMaterializedView ? "CREATE MATERIALIZED VIEW" : "CREATE TABLE AS")
    case .refreshView(let relation, let isConcurrent, let isFilled):
      try await refresh(relation, isConcurrent: isConcurrent, isFilled: isFilled)
      return "REFRESH MATERIALIZED VIEW"
    case .createSchema(let name, let owner, let ifNotExists, _):
      try await createSchema(name: name, owner: owner, ifNotExists: ifNotExists)
      return "CREATE SCHEMA"
    case .createView(let create):
      try await createView(create)
      return "CREATE VIEW"
    case .createSequence(let relation, let options, let ifNotExists):
      try await createSequence(relation, options, ifNotExists: ifNotExists)
      return "CREATE SEQUENCE"
    case .alterSequence(let relation, let options, let ifExists):
      try await alterSequence(relation, options, ifExists: ifExists)
      return "ALTER SEQUENCE"
    case .createEnumeration(let name, let labels):
      try await createEnumeration(name, labels)
      return "CREATE TYPE"
    case .alterEnumeration(let name, let change):
      try await alterEnumeration(name, change)
      return "ALTER TYPE"
    case .typeDefinition(let definition):
      do throws(SQLError) { try await define(definition) } catch { throw error.located(in: sourceText) }
      return definition.command
    case .createDomain(let create):
      try await createDomain(create)
      return "CREATE DOMAIN"
    case .alterDomain(let name, let change):
      try await alterDomain(name, change)
      return "ALTER DOMAIN"
    case .createFunction(let create):
      try await createFunction(create)
      return create.isProcedure ? "CREATE PROCEDURE" : "CREATE FUNCTION"
    case .alterFunction(let name, let change):
      try await alterFunction(name, change)
      return "ALTER \(name.kind.rawValue.uppercased())"
    case .dropFunctions(let names, let ifExists, let cascade):
      try await dropFunctions(names, ifExists: ifExists, cascade: cascade)
      return "DROP \((names.first?.kind ?? .function).rawValue.uppercased())"
    case .trigger(let relation, let name, let change):
      do throws(SQLError) { try await changeTrigger(name, on: relation, change) } catch {
        throw error.located(in: sourceText)
      }
      return change.command
    case .dropObjects(let type, let relations, let ifExists, let cascade):
      try await dropObjects(type, relations, ifExists: ifExists, cascade: cascade)
      return "DROP \(type.rawValue.uppercased())"
    case .rename(let rename):
      try await self.rename(rename)
      return "ALTER \(rename.altered.rawValue.uppercased())"
    case .moveToSchema(let type, let relation, let schema, let ifExists):
      try await moveToSchema(relation, schema: schema, ifExists: ifExists)
      return "ALTER \(type.rawValue.uppercased())"
    case .comment(let comment):
      try await self.comment(comment)
      return "COMMENT"
    default: throw SQLError(.internalError, "a statement that defines nothing")
    }
  }

  /// - Parameter isOneStep: whether the statement is one change of the catalog, or can be taken back; any other is a
  ///   transaction, also where it stands alone.
  /// - Throws: 25006 in a read-only transaction, for the command.
  package func schemaChanges(_ command: String, isOneStep: Bool = true) throws(SQLError) -> SchemaChanges {
    try session.requireWritable(command)
    return SchemaChanges(
      dataPlane: dataPlane, loop: session.loop, queryLoop: session.queryLoop,
      transaction: try session.transaction(isOneStep: isOneStep),
      isFinal: session.hasNoSavepoint, options: executor.transactionOptions, limits: executor.limits,
      deadline: executor.deadline, activity: session.activity, basis: basis, creator: rights, clearance: clearance)
  }

  package func notice(_ notice: SQLError, _ severity: NoticeSeverity) async throws(SQLError) {
    try await session.notice(notice, severity)
  }

  /// The expression with its constant parts computed.
  func folded(_ expression: Expression) async throws(SQLError) -> Expression {
    let context = executor.evaluation
    return try await session.queryLoop.compute(unless: expression.isCheap) { expression.foldConstants(context) }
  }

  /// The value of an expression that reads no row.
  package func evaluate(_ expression: Expression, _ context: EvaluationContext) async throws(SQLError) -> Datum {
    try await session.queryLoop.value(of: expression, context)
  }
}
