import Expressions
import Keys
import Plan
import Schema
import SessionState
import Syntax
import Values

/// What binding may know of the session.
package struct BindingContext: Sendable {
  package var catalog: CatalogSnapshot
  package var virtualTables: VirtualTables
  package var searchPath: SearchPath
  /// The session's path, where the statement looks its own names up in another one.
  var changedPath: SearchPath?
  package var format: FormatSettings
  /// The time zone in which a prepared statement has first run, where the session has another one now.
  package var firstTimeZone: TimeZoneRule?
  /// Microseconds since 2000-01-01 UTC, for literals such as 'today'.
  package var now: Int64
  package var facts: SessionFacts
  package var dialect: Dialect { facts.dialect }
  package var roles = BindingRoles()
  /// The tables of `WITH` that are in reach, by name.
  var commonTables: TextMap<CommonTable> = [:]
  /// The tables that earlier parts of the statement change.
  var changedTables: Set<TableID> = []
  /// Whether the statement changes rows.
  var isWriting = false
  /// `apus.optimize`.
  package var optimizes = true
  /// Where it is to be known what the names of the query stood for.
  package var names: NameLog?
  /// Whether relations may be named by their ids, as in the query of a view.
  package var isStored = false
  /// What such SQL has seen of its relations.
  var storedDependencies: [ViewDefinition.Dependency] = []
  /// The functions and operators of users that a stored expression has called, while its SQL is bound again.
  var recordedFunctions: [TableID] = []
  /// Whether it binds the query that stands for a partition.
  var isInPartition = false
  /// Whether that query yields `ctid`. A statement is bound without it first, as it reads all columns.
  var showsAddresses = true
  /// For the query of `CREATE TABLE AS`: the catalog without the new table.
  package var catalogBeforeTable: CatalogSnapshot?
  /// Names that stand for parameters, in a function whose statements the session runs.
  package var arguments: RoutineVariables?
  /// `session_replication_role = replica`.
  package var isReplica = false
  /// Set for a statement that a definition runs as one of its steps. Those fire no triggers.
  package var skipsTriggers = false
  /// Notes that the session has to run functions or triggers during the statement.
  let routineUse = SessionUse()
  /// The function whose body `CREATE FUNCTION` is checking. It is not in the catalog yet, but the body may call it.
  package var newFunction: TableDescriptor?
  /// The functions whose bodies are being bound, the outermost first.
  var enteredFunctions: [TableID] = []
  /// Whether the session has called `setseed`.
  package var isSeeded = false
  /// Notes that the statement calls it.
  let seedUse = SessionUse()
  /// Set for an expression that a descriptor is to keep.
  package var calledFunctions: CalledFunctions?
  /// Whether the query is bound for its columns alone, and will not run.
  package var isForDefinition = false
  /// Whether it needs no more of the functions that it calls than their signatures.
  var skipsBodies = false
  /// `apus.sequence_cache`; nil for 0.
  package var sequenceCache: Int64?
  /// Whether it binds the default of a column.
  package var isInDefault = false
  /// In the RETURNING of an INSERT that reads `xmax`.
  var isUpdatedByConflict: Expression?
  package var shapes: RowShapes
  package let sessionUse = SessionUse()
  let depth = BindingDepth()
  let sessionLog = SessionAccessLog()
  /// Set while a statement is bound a second time, because its calls have to run where they stand.
  var sessionAccess: SessionAccess?
  /// Of the subquery or the function whose body is being bound.
  var position = CallPosition()

  package init(
    catalog: CatalogSnapshot, virtualTables: VirtualTables, searchPath: SearchPath, format: FormatSettings, now: Int64,
    facts: SessionFacts
  ) {
    self.catalog = catalog
    shapes = RowShapes(catalog, virtualTables)
    self.virtualTables = virtualTables
    self.searchPath = searchPath
    self.format = format
    self.now = now
    self.facts = facts
  }
}
