import Binder
import Executor
import Keys
import Operations
import Runtime
import Schema
import SessionRegistry
import SessionState
import Syntax
import Values

/// What a definition needs of the session that runs it.
///
/// Not `Sendable`: every call comes from the statement's own task, on the session's loop.
package protocol DefiningSession {
  var loop: any Loop { get }
  /// Where long computations run.
  var queryLoop: any Loop { get }
  var random: any RandomSource { get }
  var activity: SessionActivity { get }
  /// With the changes of the session's transaction.
  var catalog: CatalogSnapshot { get }
  var hasNoSavepoint: Bool { get }
  /// A setting of the node.
  var dialectOfNewDatabases: Dialect { get }
  /// The session's transaction, if the data plane knows of it yet.
  var openTransaction: (any Transaction)? { get }

  /// Microseconds since 2000-01-01 UTC.
  func now() -> Int64
  func bindingContext() -> BindingContext
  /// Those of this node.
  var localSessions: [SessionStatus] { get }
  /// - Throws: 42501 unless the session's role may end that other session.
  func requireRight(toTerminate processID: Int32) async throws(SQLError)
  /// - Throws: 25006 in a read-only transaction.
  func requireWritable(_ command: String) throws(SQLError)
  /// - Throws: 25001 inside a block, or among other statements of a query.
  func requireNoBlock(_ command: String) throws(SQLError)
  /// The transaction that takes the statement's changes; nil for a single step of a statement that stands alone.
  func transaction(isOneStep: Bool) throws(SQLError) -> (any Transaction)?
  func notice(_ notice: SQLError, _ severity: NoticeSeverity) async throws(SQLError)

  /// Puts a new relation that is named in `pg_temp` into the session's own schema.
  func placeTemporary(_ relation: inout RelationSyntax) async throws(SQLError)
  /// Notes what `ON COMMIT` says of a new table.
  func note(_ action: CommitActionSyntax?, of name: TableName)
  /// Has rows that a table got without a write count towards its next analysis.
  func note(transferredRows count: Int, to table: TableID)
  func backups() throws(SQLError) -> any BackupPlane
  func publishers() throws(SQLError) -> any PublisherPlane
  /// Has the rest of the statement run with the privileges of a role.
  func goOn(as role: RoleID)
  /// Executes the system's own SQL as a part of the statement, without checks of privileges. Its transaction stays open.
  func runPart(_ sql: String) async throws(SQLError)
  /// Executes the statement's last part, which may commit its transaction.
  /// - Parameter stored: what it depends on, if it has the query of a view.
  /// - Returns: its command tag; nil if it yields rows.
  /// - Parameter before: the catalog without the table that it fills, if that is new.
  func runLast(_ part: ParsedScript.Statement, stored: [ViewDefinition.Dependency]?, before: CatalogSnapshot?)
    async throws(SQLError) -> String?

  /// The executor of a statement that fires triggers.
  func writing(_ executor: Executor) -> Executor
  /// Runs the deferred checks that writes to a table have left.
  func runDeferredChecks(of table: TableID) async throws(SQLError)
  /// Whether writes to a table have left triggers that fire at the commit.
  func hasDeferredTriggers(of table: TableID) -> Bool
}
