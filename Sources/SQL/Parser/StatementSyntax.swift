import Schema

/// One statement as the user wrote it.
indirect enum StatementSyntax: Sendable {
  case select(SelectSyntax)
  case insert(InsertSyntax)
  case update(UpdateSyntax)
  case delete(DeleteSyntax)
  case createTable(CreateTableSyntax)
  case createTableAs(CreateTableAsSyntax)
  case refreshView(RelationSyntax, isConcurrent: Bool, isFilled: Bool)
  case dropTables([RelationSyntax], ifExists: Bool, cascade: Bool)
  case createIndex(CreateIndexSyntax)
  case dropIndexes([RelationSyntax], ifExists: Bool, cascade: Bool)
  /// At least one alteration; several are made together. The type is the one that the statement names.
  case alterTable(ObjectTypeSyntax, RelationSyntax, [AlterationSyntax], ifExists: Bool)
  case truncate([RelationSyntax], cascade: Bool, restartsIdentity: Bool)
  case tablespace(String, TablespaceChange, ifExists: Bool)
  case createSchema(name: String?, owner: String?, ifNotExists: Bool, location: Int?)
  case createView(CreateViewSyntax)
  case createSequence(RelationSyntax, [OptionSyntax], ifNotExists: Bool)
  case alterSequence(RelationSyntax, [OptionSyntax], ifExists: Bool)
  case createDatabase(String, [OptionSyntax])
  case dropDatabase(String, ifExists: Bool)
  case createEnumeration(RelationSyntax, [String])
  case alterEnumeration(RelationSyntax, EnumerationChangeSyntax)
  case createDomain(CreateDomainSyntax)
  case alterDomain(RelationSyntax, DomainChangeSyntax)
  case createFunction(CreateFunctionSyntax)
  case alterFunction(FunctionNameSyntax, FunctionChangeSyntax)
  case dropFunctions([FunctionNameSyntax], ifExists: Bool, cascade: Bool)
  case changeOwner(ObjectTypeSyntax, RelationSyntax, role: String?)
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
  case maintain(command: String, analyzes: Bool, [RelationSyntax])
  case transaction(TransactionSyntax)
  case lockTables([RelationSyntax], mode: Int, isNoWait: Bool)
  case createExtension(String, ifNotExists: Bool)
  /// Nil: all.
  case setConstraints([RelationSyntax]?, isDeferred: Bool)
  case listen(String)
  /// Nil: all.
  case unlisten(String?)
  case notify(String, payload: String)
  case privileges(PrivilegesSyntax)
  /// `CURRENT_USER` is nil.
  case dropRoles([String?], ifExists: Bool)
  /// Of an index, or of a table; nil for all of a schema or a database.
  case reindex(ObjectTypeSyntax, RelationSyntax?)
  /// What it asks for is so in any case, or has no meaning here that could be missed.
  case needless(command: String, notice: String?)
  case declareCursor(DeclareCursorSyntax)
  case fetch(FetchSyntax)
  /// Nil: all.
  case closeCursor(name: String?)
  /// Understood and refused: what it is, and what to do instead.
  case unsupported(String, hint: String?)

  enum DiscardTarget: Sendable { case all, plans, sequences, temp }
}

enum TransactionSyntax: Sendable {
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
enum ObjectTypeSyntax: String, Sendable {
  case table, view, sequence, index, schema, column, constraint, type, domain, function
  case materializedView = "materialized view"
}

/// `GRANT`, `REVOKE` and `ALTER DEFAULT PRIVILEGES`.
struct PrivilegesSyntax: Sendable {
  var command: String
  var isGrant: Bool
  /// What the objects are: relations or schemas; nil for what need not be there.
  var type: ObjectTypeSyntax?
  var objects: [RelationSyntax] = []
  /// `PUBLIC` and `CURRENT_USER` are nil.
  var roles: [String?] = []
}

/// `ALTER TYPE … ADD VALUE …` and `… RENAME VALUE …`.
enum EnumerationChangeSyntax: Sendable {
  /// `neighbor` is nil for the end.
  case add(String, neighbor: String?, isAfter: Bool, ifNotExists: Bool)
  case rename(String, to: String)
}

/// `ALTER … RENAME TO …`.
struct RenameSyntax: Sendable {
  var type: ObjectTypeSyntax
  /// The object, or the table of the column or constraint.
  var relation: RelationSyntax
  /// The column or constraint.
  var part: String?
  var name: String
  var ifExists: Bool
}

/// `COMMENT ON … IS …`.
struct CommentSyntax: Sendable {
  var type: ObjectTypeSyntax
  /// The object, or the table of the column or constraint.
  var relation: RelationSyntax
  var part: String?
  /// Where it is a function.
  var function: FunctionNameSyntax?
  /// Nil takes the comment away.
  var text: String?
}

struct CreateViewSyntax: Sendable {
  var relation: RelationSyntax
  var columnNames: [String]
  var query: SelectSyntax
  var replaces: Bool
}

/// `CREATE TABLE … AS`, `SELECT … INTO` and `CREATE MATERIALIZED VIEW`.
struct CreateTableAsSyntax: Sendable {
  var relation: RelationSyntax
  var onCommit: CommitActionSyntax?
  var columnNames: [String]
  var query: SelectSyntax
  var isFilled: Bool
  var ifNotExists: Bool
  var isMaterializedView = false
  var tablespace: String?
}

/// `ON COMMIT …` of a temporary table.
enum CommitActionSyntax: String, Sendable {
  case drop = "ONCOMMIT_DROP"
  case deleteRows = "ONCOMMIT_DELETE_ROWS"
}

/// `FOR UPDATE OF t NOWAIT` and its like.
struct LockingSyntax: Sendable {
  var strength: RowLockStrength
  var policy: LockWaitPolicy
  /// None: all.
  var relations: [RelationSyntax]
}

/// The name of a table or view.
struct RelationSyntax: Sendable {
  var schema: String?
  var name: String
  var alias: String?
  var columnAliases: [String] = []
  /// Of one that is to be made.
  var isUnlogged = false
  /// `ONLY`: without the rows of its partitions.
  var isOnly = false
  var location: Int?
}

struct SelectSyntax: Sendable {
  var items: [TargetSyntax] = []
  var from: [FromSyntax] = []
  var filter: ExpressionSyntax?
  var groupBy: [ExpressionSyntax] = []
  /// `GROUPING SETS` and their kin: for each set the places of its expressions in `groupBy`.
  var groupingSets: [[Int]]?
  /// Each of these sets once.
  var isGroupDistinct = false
  var having: ExpressionSyntax?
  var orderBy: [SortSyntax] = []
  var limit: ExpressionSyntax?
  var offset: ExpressionSyntax?
  /// `FETCH … WITH TIES`.
  var hasTies = false
  var isDistinct = false
  /// `DISTINCT ON (…)`.
  var distinctOn: [ExpressionSyntax] = []
  var locking: [LockingSyntax] = []
  /// Rows of `VALUES`, instead of items.
  var values: [[ExpressionSyntax]] = []
  /// `UNION` and its kin, instead of items.
  var setOperation: SetOperationSyntax?
  var with: WithSyntax?
  /// `WINDOW w AS (…)`.
  var windows: [(name: String, WindowSyntax)] = []
  /// The first of its clauses that is not supported, as `UNION`.
  var unsupportedClause: String?
  var unsupportedLocation: Int?
}

extension SelectSyntax {
  /// How many columns it has, where its list alone says so.
  var columnCount: Int? {
    let hasStar = items.contains(where: \.value.isStar)
    return items.isEmpty || hasStar ? nil : items.count
  }
}

/// An item of a select list, a RETURNING list or a SET list.
struct TargetSyntax: Sendable {
  /// The alias, or the column that is set.
  var name: String?
  var value: ExpressionSyntax
  var location: Int?
  /// What is set of the column, as `a[1]` and `j['x']` say it; none for all of it.
  var subscripts: [SubscriptSyntax] = []
  /// `SET a.b = …`.
  var field: String?
}

/// `a UNION b UNION c`: queries that are put together by one operation, from left to right.
struct SetOperationSyntax: Sendable {
  enum Kind: Sendable { case union, intersect, except }
  var kind: Kind
  var isAll: Bool
  /// At least two.
  var branches: [SelectSyntax]
}

/// `WITH a AS (…), b AS (…)`.
struct WithSyntax: Sendable {
  var isRecursive: Bool
  var tables: [CommonTableSyntax]
  var location: Int?
}

struct CommonTableSyntax: Sendable {
  var name: String
  var columnAliases: [String]
  /// Nil for one that changes data.
  var query: SelectSyntax?
  /// INSERT, UPDATE or DELETE.
  var change: StatementSyntax?
  /// `AS [NOT] MATERIALIZED`; nil where it is not said.
  var isMaterialized: Bool?
  var location: Int?
}

/// `a LEFT JOIN b USING (c)`.
struct JoinSyntax: Sendable {
  enum Kind: Sendable { case inner, left, right, full }
  var kind: Kind
  var isNatural: Bool
  var using: [String]
  /// `USING (c) AS u`.
  var usingAlias: String?
  var condition: ExpressionSyntax?
  var left: FromSyntax
  var right: FromSyntax
  var alias: String?
  var columnAliases: [String]
  var location: Int?
}

indirect enum FromSyntax: Sendable {
  case relation(RelationSyntax)
  /// Functions side by side: one, or those of ROWS FROM.
  case functions([ExpressionSyntax], hasOrdinality: Bool, alias: String?, columnAliases: [String])
  case subquery(SelectSyntax, alias: String?, columnAliases: [String], isLateral: Bool)
  case join(JoinSyntax)
  case unsupported(String, at: Int?)
}

struct InsertSyntax: Sendable {
  var relation: RelationSyntax
  var columns: [TargetSyntax]
  /// Nil for DEFAULT VALUES.
  var source: SelectSyntax?
  var onConflict: OnConflictSyntax?
  var returning: [TargetSyntax]
  var with: WithSyntax?
  var overriding: Overriding = .none
  enum Overriding: Sendable { case none, user, system }
}

struct OnConflictSyntax: Sendable {
  /// The columns and expressions in brackets, and the condition behind them; nil where none are given.
  var elements: [ExpressionSyntax]?
  var predicate: ExpressionSyntax?
  var constraint: String?
  /// Nil: DO NOTHING.
  var assignments: [TargetSyntax]?
  var filter: ExpressionSyntax?
  var location: Int?
}

struct UpdateSyntax: Sendable {
  var relation: RelationSyntax
  var assignments: [TargetSyntax]
  /// What it reads besides the table.
  var from: [FromSyntax] = []
  var filter: ExpressionSyntax?
  var returning: [TargetSyntax]
  var with: WithSyntax?
}

struct DeleteSyntax: Sendable {
  var relation: RelationSyntax
  /// What it reads besides the table.
  var using: [FromSyntax] = []
  var filter: ExpressionSyntax?
  var returning: [TargetSyntax]
  var with: WithSyntax?
}

struct CreateTableSyntax: Sendable {
  var relation: RelationSyntax
  var onCommit: CommitActionSyntax?
  var columns: [ColumnSyntax]
  var constraints: [ConstraintSyntax]
  var options: [OptionSyntax]
  var ifNotExists: Bool
  var tablespace: String?
  /// `LIKE t INCLUDING …`.
  var likes: [TableLikeSyntax] = []
  var split: ShardingSyntax.Split?
  /// Rows of SPLIT AT VALUES.
  var splitRows: [[ExpressionSyntax]] = []
  /// `PARTITION BY …`.
  var partitioning: PartitioningSyntax?
  /// `PARTITION OF …`.
  var partitionOf: PartitionSyntax?
}

struct TableLikeSyntax: Sendable {
  /// `CREATE_TABLE_LIKE_…` of parsenodes.h.
  struct Options: OptionSet, Sendable {
    let rawValue: Int
    static let comments = Self(rawValue: 1 << 0)
    static let constraints = Self(rawValue: 1 << 2)
    static let defaults = Self(rawValue: 1 << 3)
    static let generated = Self(rawValue: 1 << 4)
    static let identity = Self(rawValue: 1 << 5)
    static let indexes = Self(rawValue: 1 << 6)
  }
  var relation: RelationSyntax
  var options: Options
  /// How many of the statement's own columns stand before it.
  var place: Int
}

struct ColumnSyntax: Sendable {
  var name: String
  var type: TypeNameSyntax
  /// As `COLLATE` names it.
  var collation: String?
  var constraints: [ConstraintSyntax]
  var location: Int?
}

struct ConstraintSyntax: Sendable {
  enum Kind: Sendable {
    case null
    case notNull
    /// The expression and its text.
    case defaultValue(ExpressionSyntax)
    case check(ExpressionSyntax)
    /// Columns are empty for a column's own constraint.
    case primaryKey([String], [ShardingSyntax.KeyOrder])
    /// One that is judged later; columns are empty for a column's own constraint.
    case deferrablePrimaryKey([String], ConstraintDeferral)
    /// `UNIQUE USING INDEX i`, or `PRIMARY KEY USING INDEX i`.
    case usingIndex(String, isPrimaryKey: Bool)
    case identity(always: Bool, [OptionSyntax])
    /// `GENERATED ALWAYS AS (…) STORED`.
    case generated(ExpressionSyntax)
    /// Columns are empty for a column's own constraint.
    case unique([String], includes: [String], nullsAreEqual: Bool, ConstraintDeferral)
    case foreignKey(ForeignKeySyntax)
    case unsupported(String)
  }
  var name: String?
  var kind: Kind
  var location: Int?
  /// `NOT VALID`: rows that are there already are not looked at.
  var skipsValidation = false
  /// `USING INDEX TABLESPACE`.
  var tablespace: String?
}

struct ForeignKeySyntax: Sendable {
  /// Empty for a column's own constraint.
  var columns: [String]
  var referenced: RelationSyntax
  /// Empty for the primary key.
  var referencedColumns: [String]
  var onDelete: ReferentialAction
  var onUpdate: ReferentialAction
  var isMatchFull: Bool
  var deferral = ConstraintDeferral.never
}

struct CreateIndexSyntax: Sendable {
  var name: String?
  var relation: RelationSyntax
  var keys: [IndexKeySyntax]
  var includes: [String]
  var filter: ExpressionSyntax?
  var isUnique: Bool
  var nullsAreEqual: Bool
  var ifNotExists: Bool
  var tablespace: String?
  var split: ShardingSyntax.Split?
  /// Rows of SPLIT AT VALUES.
  var splitRows: [[ExpressionSyntax]] = []
}

struct IndexKeySyntax: Sendable {
  var expression: ExpressionSyntax
  var isDescending: Bool
  var isHashed: Bool
  /// Nil where it is not said.
  var nullsFirst: Bool?
}

enum AlterationSyntax: Sendable {
  case addConstraint(ConstraintSyntax)
  case dropConstraint(String, ifExists: Bool, cascade: Bool)
  case validateConstraint(String)
  /// `DISABLE TRIGGER ALL`, or `ENABLE`.
  case skipForeignKeys(Bool)
  case addColumn(ColumnSyntax, ifNotExists: Bool)
  case dropColumn(String, ifExists: Bool, cascade: Bool)
  /// Nil drops the default.
  case setDefault(column: String, ExpressionSyntax?)
  case setNotNull(column: String, Bool)
  case setType(column: String, TypeNameSyntax, collation: String?, using: ExpressionSyntax?)
  case addIdentity(column: String, always: Bool, [OptionSyntax])
  case dropIdentity(column: String, ifExists: Bool)
  /// `SET GENERATED …`, `SET INCREMENT …`, `RESTART`; `always` is nil where it is not said.
  case setIdentity(column: String, always: Bool?, [OptionSyntax])
  case dropExpression(column: String, ifExists: Bool)
  case alterConstraint(String, ConstraintDeferral)
  case changeOwner(String?)
  case setTablespace(String)
  /// How PostgreSQL is to use its pages, and what its planner is to know: there is nothing like it here.
  case tune
  /// `SPLIT INTO …`, or `SPLIT AT VALUES`, with its rows.
  case split(ShardingSyntax.Split, rows: [[ExpressionSyntax]])
  case attachPartition(RelationSyntax, PartitionSyntax.Bound)
  case detachPartition(RelationSyntax)
}

/// `name value` of WITH, COPY, EXPLAIN and the like.
struct OptionSyntax: Sendable {
  enum Value: Hashable, Sendable {
    case none
    case text(String)
    case number(Int)
    case list([String])
    case star
  }
  var name: String
  var value: Value
  var location: Int?
}

struct CopySyntax: Sendable {
  /// Nil: a query.
  var relation: RelationSyntax?
  var query: StatementSyntax?
  var columns: [String]
  var isFrom: Bool
  /// A file name or program, which are refused.
  var file: String?
  var options: [OptionSyntax]
  var filter: ExpressionSyntax?
}

struct SetSyntax: Sendable {
  enum Change: Sendable {
    case value([String])
    case toDefault
    case resetAll
    /// `SET TRANSACTION …`, `SET SESSION CHARACTERISTICS AS TRANSACTION …`.
    case transaction(session: Bool, [OptionSyntax])
  }
  var name: String
  var change: Change
  var isLocal: Bool
  var isReset: Bool
}

struct DeclareCursorSyntax: Sendable {
  var name: String
  var query: StatementSyntax
  /// `WITH HOLD`.
  var isHeld: Bool
  var isScrolled = false
  /// The first of its options that is not supported, as `BINARY`.
  var unsupportedOption: String?
}

/// FETCH or MOVE.
struct FetchSyntax: Sendable {
  var cursor: String
  var motion: CursorMotion
  var isMove: Bool
}
