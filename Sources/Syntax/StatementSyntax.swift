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
  case dropDatabase(String, ifExists: Bool)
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
}

/// The name of a table or view.
package struct RelationSyntax: Sendable {
  package var schema: String?
  package var name: String
  package var alias: String?
  package var columnAliases: [String] = []
  /// Of one that is to be made.
  package var isUnlogged = false
  /// `ONLY`: without the rows of its partitions.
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

package struct SelectSyntax: Sendable {
  package var items: [TargetSyntax] = []
  package var from: [FromSyntax] = []
  package var filter: ExpressionSyntax?
  package var groupBy: [ExpressionSyntax] = []
  /// `GROUPING SETS` and their kin: for each set the places of its expressions in `groupBy`.
  package var groupingSets: [[Int]]?
  /// Each of these sets once.
  package var isGroupDistinct = false
  package var having: ExpressionSyntax?
  package var orderBy: [SortSyntax] = []
  package var limit: ExpressionSyntax?
  package var offset: ExpressionSyntax?
  /// `FETCH … WITH TIES`.
  package var hasTies = false
  package var isDistinct = false
  /// `DISTINCT ON (…)`.
  package var distinctOn: [ExpressionSyntax] = []
  package var locking: [LockingSyntax] = []
  /// Rows of `VALUES`, instead of items.
  package var values: [[ExpressionSyntax]] = []
  /// `UNION` and its kin, instead of items.
  package var setOperation: SetOperationSyntax?
  package var with: WithSyntax?
  /// `WINDOW w AS (…)`.
  package var windows: [(name: String, WindowSyntax)] = []
  /// The first of its clauses that is not supported, as `UNION`.
  package var unsupportedClause: String?
  package var unsupportedLocation: Int?
  /// The call with a column definition list that this query stands for (`JSONRecords`).
  package var records: (call: FunctionCallSyntax, columns: [JSONRecords.Column])?

  package init(
    items: [TargetSyntax] = [], from: [FromSyntax] = [], filter: ExpressionSyntax? = nil,
    groupBy: [ExpressionSyntax] = [], groupingSets: [[Int]]? = nil, isGroupDistinct: Bool = false,
    having: ExpressionSyntax? = nil, orderBy: [SortSyntax] = [], limit: ExpressionSyntax? = nil,
    offset: ExpressionSyntax? = nil, hasTies: Bool = false, isDistinct: Bool = false,
    distinctOn: [ExpressionSyntax] = [], locking: [LockingSyntax] = [], values: [[ExpressionSyntax]] = [],
    setOperation: SetOperationSyntax? = nil, with: WithSyntax? = nil, windows: [(name: String, WindowSyntax)] = [],
    unsupportedClause: String? = nil, unsupportedLocation: Int? = nil
  ) {
    self.items = items
    self.from = from
    self.filter = filter
    self.groupBy = groupBy
    self.groupingSets = groupingSets
    self.isGroupDistinct = isGroupDistinct
    self.having = having
    self.orderBy = orderBy
    self.limit = limit
    self.offset = offset
    self.hasTies = hasTies
    self.isDistinct = isDistinct
    self.distinctOn = distinctOn
    self.locking = locking
    self.values = values
    self.setOperation = setOperation
    self.with = with
    self.windows = windows
    self.unsupportedClause = unsupportedClause
    self.unsupportedLocation = unsupportedLocation
  }
}

extension SelectSyntax {
  /// How many columns it has, where its list alone says so.
  package var columnCount: Int? {
    let hasStar = items.contains(where: \.value.isStar)
    return items.isEmpty || hasStar ? nil : items.count
  }
}

/// An item of a select list, a RETURNING list or a SET list.
package struct TargetSyntax: Sendable {
  /// The alias, or the column that is set.
  package var name: String?
  package var value: ExpressionSyntax
  package var location: Int?
  /// What is set of the column, as `a[1]` and `j['x']` say it; none for all of it.
  package var subscripts: [SubscriptSyntax] = []
  /// From the first field on, as in `SET a.b[1].c = …`.
  package var steps: [TargetStep] = []

  package init(
    name: String? = nil, value: ExpressionSyntax, location: Int? = nil, subscripts: [SubscriptSyntax] = []
  ) {
    self.name = name
    self.value = value
    self.location = location
    self.subscripts = subscripts
  }
}

/// `a UNION b UNION c`: queries that are put together by one operation, from left to right.
package struct SetOperationSyntax: Sendable {
  package enum Kind: Sendable { case union, intersect, except }
  package var kind: Kind
  package var isAll: Bool
  /// At least two.
  package var branches: [SelectSyntax]
}

/// `WITH a AS (…), b AS (…)`.
package struct WithSyntax: Sendable {
  package var isRecursive: Bool
  package var tables: [CommonTableSyntax]
  package var location: Int?
}

package struct CommonTableSyntax: Sendable {
  package var name: String
  package var columnAliases: [String]
  /// Nil for one that changes data.
  package var query: SelectSyntax?
  /// INSERT, UPDATE or DELETE.
  package var change: StatementSyntax?
  /// `AS [NOT] MATERIALIZED`; nil where it is not said.
  package var isMaterialized: Bool?
  package var location: Int?
}

/// `a LEFT JOIN b USING (c)`.
package struct JoinSyntax: Sendable {
  package enum Kind: Sendable { case inner, left, right, full }
  package var kind: Kind
  package var isNatural: Bool
  package var using: [String]
  /// `USING (c) AS u`.
  package var usingAlias: String?
  package var condition: ExpressionSyntax?
  package var left: FromSyntax
  package var right: FromSyntax
  package var alias: String?
  package var columnAliases: [String]
  package var location: Int?
  /// Tells it from the other joins of its text: the parser gives a join no location.
  package var number: Int
}

package indirect enum FromSyntax: Sendable {
  case relation(RelationSyntax)
  /// Functions side by side: one, or those of ROWS FROM.
  case functions([ExpressionSyntax], hasOrdinality: Bool, alias: String?, columnAliases: [String])
  case subquery(SelectSyntax, alias: String?, columnAliases: [String], isLateral: Bool)
  case join(JoinSyntax)
  case unsupported(String, at: Int?)
}

package struct InsertSyntax: Sendable {
  package var relation: RelationSyntax
  package var columns: [TargetSyntax]
  /// Nil for DEFAULT VALUES.
  package var source: SelectSyntax?
  package var onConflict: OnConflictSyntax?
  package var returning: [TargetSyntax]
  package var with: WithSyntax?
  package var overriding: Overriding = .none

  package init(
    relation: RelationSyntax, columns: [TargetSyntax], source: SelectSyntax? = nil, onConflict: OnConflictSyntax? = nil,
    returning: [TargetSyntax], with: WithSyntax? = nil, overriding: Overriding = .none
  ) {
    self.relation = relation
    self.columns = columns
    self.source = source
    self.onConflict = onConflict
    self.returning = returning
    self.with = with
    self.overriding = overriding
  }
  package enum Overriding: Sendable { case none, user, system }
}

package struct OnConflictSyntax: Sendable {
  /// The columns and expressions in brackets, and the condition behind them; nil where none are given.
  package var elements: [ExpressionSyntax]?
  package var predicate: ExpressionSyntax?
  package var constraint: String?
  /// Nil: DO NOTHING.
  package var assignments: [TargetSyntax]?
  package var filter: ExpressionSyntax?
  package var location: Int?
}

package struct UpdateSyntax: Sendable {
  package var relation: RelationSyntax
  package var assignments: [TargetSyntax]
  /// What it reads besides the table.
  package var from: [FromSyntax] = []
  package var filter: ExpressionSyntax?
  package var returning: [TargetSyntax]
  package var with: WithSyntax?
}

package struct DeleteSyntax: Sendable {
  package var relation: RelationSyntax
  /// What it reads besides the table.
  package var using: [FromSyntax] = []
  package var filter: ExpressionSyntax?
  package var returning: [TargetSyntax]
  package var with: WithSyntax?
}

package struct CreateTableSyntax: Sendable {
  package var relation: RelationSyntax
  package var onCommit: CommitActionSyntax?
  package var columns: [ColumnSyntax]
  package var constraints: [ConstraintSyntax]
  package var options: [OptionSyntax]
  package var ifNotExists: Bool
  package var tablespace: String?
  /// `LIKE t INCLUDING …`.
  package var likes: [TableLikeSyntax] = []
  package var split: ShardingSyntax.Split?
  /// Rows of SPLIT AT VALUES.
  package var splitRows: [[ExpressionSyntax]] = []
  /// `PARTITION BY …`.
  package var partitioning: PartitioningSyntax?
  /// `PARTITION OF …`.
  package var partitionOf: PartitionSyntax?

  package init(
    relation: RelationSyntax, onCommit: CommitActionSyntax? = nil, columns: [ColumnSyntax],
    constraints: [ConstraintSyntax], options: [OptionSyntax], ifNotExists: Bool, tablespace: String? = nil,
    likes: [TableLikeSyntax] = [], split: ShardingSyntax.Split? = nil, splitRows: [[ExpressionSyntax]] = [],
    partitioning: PartitioningSyntax? = nil, partitionOf: PartitionSyntax? = nil
  ) {
    self.relation = relation
    self.onCommit = onCommit
    self.columns = columns
    self.constraints = constraints
    self.options = options
    self.ifNotExists = ifNotExists
    self.tablespace = tablespace
    self.likes = likes
    self.split = split
    self.splitRows = splitRows
    self.partitioning = partitioning
    self.partitionOf = partitionOf
  }
}

package struct TableLikeSyntax: Sendable {
  /// `CREATE_TABLE_LIKE_…` of parsenodes.h.
  package struct Options: OptionSet, Sendable {
    package let rawValue: Int
    package init(rawValue: Int) { self.rawValue = rawValue }
    package static let comments = Self(rawValue: 1 << 0)
    package static let constraints = Self(rawValue: 1 << 2)
    package static let defaults = Self(rawValue: 1 << 3)
    package static let generated = Self(rawValue: 1 << 4)
    package static let identity = Self(rawValue: 1 << 5)
    package static let indexes = Self(rawValue: 1 << 6)
  }
  package var relation: RelationSyntax
  package var options: Options
  /// How many of the statement's own columns stand before it.
  package var place: Int
}

package struct ColumnSyntax: Sendable {
  package var name: String
  package var type: TypeNameSyntax
  /// As `COLLATE` names it.
  package var collation: [String]?
  package var constraints: [ConstraintSyntax]
  package var location: Int?
}

package struct ConstraintSyntax: Sendable {
  package enum Kind: Sendable {
    case null
    case notNull
    /// `NOT DEFERRABLE` or `INITIALLY IMMEDIATE`: so it is in any case.
    case timing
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
    /// `EXCLUDE`: an index whose keys have operators. Its relation has no name.
    case exclusion(CreateIndexSyntax, ConstraintDeferral)
    case unsupported(String)
  }
  package var name: String?
  /// `INCLUDE` of a primary key.
  package var keyIncludes: [String] = []
  package var kind: Kind
  package var location: Int?
  /// `NOT VALID`: rows that are there already are not looked at.
  package var skipsValidation = false
  /// `NO INHERIT`, of a check.
  package var isUninherited = false
  /// `USING INDEX TABLESPACE`.
  package var tablespace: String?
}

package struct ForeignKeySyntax: Sendable {
  /// Empty for a column's own constraint.
  package var columns: [String]
  package var referenced: RelationSyntax
  /// Empty for the primary key.
  package var referencedColumns: [String]
  package var onDelete: ReferentialAction
  package var onUpdate: ReferentialAction
  package var isMatchFull: Bool
  package var deferral = ConstraintDeferral.never
  /// Those that `ON DELETE SET NULL` or `SET DEFAULT` names.
  package var columnsSetOnDelete: [String] = []
}

package struct CreateIndexSyntax: Sendable {
  package var name: String?
  package var relation: RelationSyntax
  package var keys: [IndexKeySyntax]
  package var includes: [String]
  package var filter: ExpressionSyntax?
  package var isUnique: Bool
  package var nullsAreEqual: Bool
  package var ifNotExists: Bool
  /// An index is built beside writers in any case, so this only forbids a transaction block.
  package var isConcurrent = false
  package var tablespace: String?
  package var split: ShardingSyntax.Split?
  /// Rows of SPLIT AT VALUES.
  package var splitRows: [[ExpressionSyntax]] = []
  package var method = IndexMethod.Name.btree
  /// `WITH (…)`.
  package var options: [OptionSyntax] = []
}

package struct IndexKeySyntax: Sendable {
  package var expression: ExpressionSyntax
  package var isDescending: Bool
  package var isHashed: Bool
  /// Nil where it is not said.
  package var nullsFirst: Bool?
  /// For a btree, the reader has checked that it means the type's own order.
  package var operatorClass: String?
  package var classOptions: [OptionSyntax] = []
  package var exclusionOperator: String?
}

package enum AlterationSyntax: Sendable {
  case addConstraint(ConstraintSyntax)
  case dropConstraint(String, ifExists: Bool, cascade: Bool)
  case validateConstraint(String)
  /// `DISABLE TRIGGER ALL`, or `ENABLE`.
  case skipForeignKeys(Bool)
  /// `ENABLE TRIGGER` and its kin; nil for `USER`.
  case enableTrigger(String?, TriggerDescriptor.Enabling)
  case addColumn(ColumnSyntax, ifNotExists: Bool)
  case dropColumn(String, ifExists: Bool, cascade: Bool)
  /// Nil drops the default.
  case setDefault(column: String, ExpressionSyntax?)
  case setNotNull(column: String, Bool)
  case setType(column: String, TypeNameSyntax, collation: [String]?, using: ExpressionSyntax?)
  case addIdentity(column: String, always: Bool, [OptionSyntax])
  case dropIdentity(column: String, ifExists: Bool)
  /// `SET GENERATED …`, `SET INCREMENT …`, `RESTART`; `always` is nil where it is not said.
  case setIdentity(column: String, always: Bool?, [OptionSyntax])
  case dropExpression(column: String, ifExists: Bool)
  case alterConstraint(String, ConstraintDeferral)
  case setTrait(TraitSyntax)
  case changeOwner(RoleSyntax)
  case setTablespace(String)
  /// How PostgreSQL is to use its pages, and what its planner is to know: there is nothing like it here.
  case tune(column: String?)
  /// `SPLIT INTO …`, or `SPLIT AT VALUES`, with its rows.
  case split(ShardingSyntax.Split, rows: [[ExpressionSyntax]])
  case attachPartition(RelationSyntax, PartitionSyntax.Bound)
  case detachPartition(RelationSyntax, isConcurrent: Bool)
  /// `ALTER INDEX … ATTACH PARTITION`.
  case attachIndex(RelationSyntax)
  /// What a call of `create_distributed_table` or `create_reference_table` does.
  case distribute(DistributionSyntax)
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

extension SelectSyntax {
  /// Whether it has a select list and nothing else.
  package var isItemsAlone: Bool {
    from.isEmpty && filter == nil && groupBy.isEmpty && having == nil && orderBy.isEmpty && limit == nil
      && offset == nil
      && locking.isEmpty && setOperation == nil && windows.isEmpty && unsupportedClause == nil
  }
}

extension TemporarySchema {
  /// What statements call the session's own.
  package static let alias = "pg_temp"
}
