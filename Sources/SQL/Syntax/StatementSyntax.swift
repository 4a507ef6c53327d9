import Schema
import Values

/// One statement as the user wrote it.
package indirect enum StatementSyntax: Sendable {
  case select(SelectSyntax)
  case insert(InsertSyntax)
  case update(UpdateSyntax)
  case delete(DeleteSyntax)
  case merge(MergeSyntax)
  case policy(PolicySyntax)
  case createAggregate(CreateAggregateSyntax)
  case createTable(CreateTableSyntax)
  case createTableAs(CreateTableAsSyntax)
  case refreshView(RelationSyntax, isConcurrent: Bool, isFilled: Bool)
  case dropTables([RelationSyntax], ifExists: Bool, cascade: Bool)
  case createIndex(CreateIndexSyntax)
  case dropIndexes([RelationSyntax], ifExists: Bool, cascade: Bool, isConcurrent: Bool)
  /// At least one alteration; several are made together. The type is the one that the statement names.
  case alterTable(ObjectTypeSyntax, RelationSyntax, [AlterationSyntax], ifExists: Bool)
  case truncate([RelationSyntax], cascade: Bool, restartsIdentity: Bool)
  case tablespace(String, TablespaceChange, ifExists: Bool)
  case createSchema(name: String?, owner: RoleSyntax?, ifNotExists: Bool, location: Int?)
  case createView(CreateViewSyntax)
  case createSequence(RelationSyntax, [OptionSyntax], ifNotExists: Bool)
  case alterSequence(RelationSyntax, [OptionSyntax], ifExists: Bool)
  case createDatabase(String, [OptionSyntax])
  case dropDatabase(String, ifExists: Bool, isForced: Bool)
  case createEnumeration(RelationSyntax, [String])
  case alterEnumeration(RelationSyntax, EnumerationChangeSyntax)
  case createDomain(CreateDomainSyntax)
  case alterDomain(RelationSyntax, DomainChangeSyntax)
  case createFunction(CreateFunctionSyntax)
  case alterFunction(FunctionNameSyntax, FunctionChangeSyntax)
  case dropFunctions([FunctionNameSyntax], ifExists: Bool, cascade: Bool)
  /// A statement about a trigger, with the names of its relation and of the trigger.
  case trigger(RelationSyntax, name: String, TriggerChangeSyntax)
  case call(FunctionCallSyntax)
  /// `DO`, with its text in PL/pgSQL.
  case anonymousBlock(String)
  /// Views, sequences, types or schemas; a schema's name is that of the relation.
  case dropObjects(ObjectTypeSyntax, [RelationSyntax], ifExists: Bool, cascade: Bool)
  case rename(RenameSyntax)
  case moveToSchema(ObjectTypeSyntax, RelationSyntax, schema: String, ifExists: Bool)
  case comment(CommentSyntax)
  case copy(CopySyntax)
  case explain(StatementSyntax, [OptionSyntax])
  case set(SetSyntax)
  case show(String)
  case prepare(name: String, types: [TypeNameSyntax], StatementSyntax)
  case execute(name: String, [ExpressionSyntax])
  /// Nil: all.
  case deallocate(name: String?)
  case discard(DiscardTarget)
  /// `VACUUM` or `ANALYZE` of these tables (none: all).
  /// The column aliases of a relation are the columns that the statement names.
  case maintain(command: String, analyzes: Bool, [RelationSyntax])
  case transaction(TransactionSyntax)
  case lockTables([RelationSyntax], mode: Int, isNoWait: Bool)
  case typeDefinition(TypeDefinitionSyntax)
  /// Nil: all.
  case setConstraints([RelationSyntax]?, isDeferred: Bool)
  case listen(String)
  /// Nil: all.
  case unlisten(String?)
  case notify(String, payload: String)
  case access(AccessSyntax)
  /// Takes the place of a statement for which the role lacks a privilege. It can be prepared, and fails when it runs.
  case refused(SQLError)
  case reindex(ReindexSyntax)
  /// What it asks for is so in any case, or has no meaning here that could be missed.
  case needless(command: String, notice: String?)
  case declareCursor(DeclareCursorSyntax)
  case fetch(FetchSyntax)
  /// Nil: all.
  case closeCursor(name: String?)
  /// Understood and refused: what it is, and what to do instead.
  case unsupported(String, hint: String?)

  package enum DiscardTarget: Sendable { case all, plans, sequences, temp }
}

package enum TransactionSyntax: Sendable {
  case begin(command: String, [OptionSyntax])
  case commit(chain: Bool)
  case rollback(chain: Bool)
  case savepoint(String)
  case release(String)
  case rollbackTo(String)
  /// Two-phase commit by the user's hand.
  case twoPhase(String)
}

/// A kind of object, as `DROP` and `ALTER` name it.
package enum ObjectTypeSyntax: String, Sendable {
  case table, view, sequence, index, schema, column, constraint, type, domain, function
  case materializedView = "materialized view"
  case collation, `extension`
}

/// `ALTER TYPE … ADD VALUE …` and `… RENAME VALUE …`.
package enum EnumerationChangeSyntax: Sendable {
  /// `neighbor` is nil for the end.
  case add(String, neighbor: String?, isAfter: Bool, ifNotExists: Bool)
  case rename(String, to: String)
}

/// `ALTER … RENAME TO …`.
package struct RenameSyntax: Sendable {
  package var type: ObjectTypeSyntax
  /// The object, or the table of the column or constraint.
  package var relation: RelationSyntax
  /// The column or constraint.
  package var part: String?
  package var name: String
  package var ifExists: Bool
  /// The kind of object that the statement begins with.
  package var altered: ObjectTypeSyntax
}

/// `COMMENT ON … IS …`.
package struct CommentSyntax: Sendable {
  package var type: ObjectTypeSyntax
  /// The object, or the table of the column or constraint.
  package var relation: RelationSyntax
  package var part: String?
  /// Where it is a function.
  package var function: FunctionNameSyntax?
  /// Nil takes the comment away.
  package var text: String?
}

package struct CreateViewSyntax: Sendable {
  package var relation: RelationSyntax
  package var columnNames: [String]
  package var query: SelectSyntax
  package var replaces: Bool
  package var options: [OptionSyntax] = []
}

/// `CREATE TABLE … AS`, `SELECT … INTO` and `CREATE MATERIALIZED VIEW`.
package struct CreateTableAsSyntax: Sendable {
  package var relation: RelationSyntax
  package var onCommit: CommitActionSyntax?
  package var columnNames: [String]
  package var query: SelectSyntax
  package var isFilled: Bool
  package var ifNotExists: Bool
  package var isMaterializedView = false
  package var tablespace: String?
  /// `AS EXECUTE`: the session puts the query of this statement in place.
  package var prepared: (name: String, arguments: [ExpressionSyntax])?
}

/// `ON COMMIT …` of a temporary table.
package enum CommitActionSyntax: String, Sendable {
  case drop = "ONCOMMIT_DROP"
  case deleteRows = "ONCOMMIT_DELETE_ROWS"
}

/// `FOR UPDATE OF t NOWAIT` and its like.
package struct LockingSyntax: Sendable {
  package var strength: RowLockStrength
  package var policy: LockWaitPolicy
  /// None: all.
  package var relations: [RelationSyntax]

  package static var forUpdate: Self { Self(strength: .update, policy: .wait, relations: []) }
}

/// The name of a table or view.
package struct RelationSyntax: Sendable {
  package var schema: String?
  package var name: String
  package var alias: String?
  package var columnAliases: [String] = []
  /// Of one that is to be made.
  package var isUnlogged = false
  /// `ONLY`: without the rows of its partitions or children.
  package var isOnly = false
  package var location: Int?

  package init(
    schema: String? = nil, name: String, alias: String? = nil, columnAliases: [String] = [], isUnlogged: Bool = false,
    isOnly: Bool = false, location: Int? = nil
  ) {
    self.schema = schema
    self.name = name
    self.alias = alias
    self.columnAliases = columnAliases
    self.isUnlogged = isUnlogged
    self.isOnly = isOnly
    self.location = location
  }
}

/// `name value` of WITH, COPY, EXPLAIN and the like.
package struct OptionSyntax: Sendable {
  package enum Value: Hashable, Sendable {
    case none
    case text(String)
    case number(Int)
    case list([String])
    case star
  }
  package var name: String
  package var value: Value
  package var location: Int?
}

package struct CopySyntax: Sendable {
  /// Nil: a query.
  package var relation: RelationSyntax?
  package var query: StatementSyntax?
  package var columns: [String]
  package var isFrom: Bool
  /// A file name or program, which are refused.
  package var file: String?
  package var options: [OptionSyntax]
  package var filter: ExpressionSyntax?
}

package struct SetSyntax: Sendable {
  package enum Change: Sendable {
    case value([String])
    case toDefault
    case resetAll
    /// `SET TRANSACTION …`, `SET SESSION CHARACTERISTICS AS TRANSACTION …`.
    case transaction(session: Bool, [OptionSyntax])
  }
  package var name: String
  package var change: Change
  package var isLocal: Bool
  package var isReset: Bool

  /// In the place of a setting's name.
  package static let snapshotName = "TRANSACTION SNAPSHOT"
}

package struct DeclareCursorSyntax: Sendable {
  package var name: String
  package var query: StatementSyntax
  /// `WITH HOLD`.
  package var isHeld: Bool
  /// Nil without `SCROLL` and `NO SCROLL`.
  package var isScrolled: Bool?
  package var isBinary: Bool

  package init(
    name: String, query: StatementSyntax, isHeld: Bool = false, isScrolled: Bool?, isBinary: Bool = false
  ) {
    (self.name, self.query, self.isHeld) = (name, query, isHeld)
    (self.isScrolled, self.isBinary) = (isScrolled, isBinary)
  }
}

/// FETCH or MOVE.
package struct FetchSyntax: Sendable {
  package var cursor: String
  package var motion: CursorMotion
  package var isMove: Bool

  package init(cursor: String, motion: CursorMotion, isMove: Bool) {
    (self.cursor, self.motion, self.isMove) = (cursor, motion, isMove)
  }
}

extension TemporarySchema {
  /// What statements call the session's own.
  package static let alias = "pg_temp"
}

/// What `REINDEX` names.
package enum ReindexSyntax: Sendable {
  case index(RelationSyntax)
  case table(RelationSyntax)
  case schema(String)
  /// With `SYSTEM`, only the system catalogs of the database are meant.
  /// Nil for the current one.
  case database(String?, isSystem: Bool)
}
