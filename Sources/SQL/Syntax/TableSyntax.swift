import Schema
import Values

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
  /// `INHERITS (…)`.
  package var parents: [RelationSyntax] = []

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
    package static let statistics = Self(rawValue: 1 << 7)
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
  package enum TemporalKey: Sendable { case primary, unique }

  package indirect enum Kind: Sendable {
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
    case usingIndex(String, isPrimaryKey: Bool, ConstraintDeferral)
    case identity(always: Bool, [OptionSyntax])
    /// `GENERATED ALWAYS AS (…)`.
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
  /// `WITH (global)` of a unique constraint.
  package var globalOptions: [OptionSyntax] = []
  package var kind: Kind
  package var location: Int?
  /// `NOT VALID`: rows that are there already are not looked at.
  package var skipsValidation = false
  /// `NO INHERIT`, of a check.
  package var isUninherited = false
  /// False for a check or a foreign key that is `NOT ENFORCED`. It skips the validation, too.
  package var isEnforced = true
  /// Set for the check that stands for a `NOT NULL` which is `NOT VALID` or `NO INHERIT`.
  package var checkedColumn: String?
  /// Of a `NOT NULL` that stands with no column.
  package var column: String?
  /// Of a generated column.
  package var isVirtual = false
  /// Set for the exclusion constraint that a key `WITHOUT OVERLAPS` stands for.
  package var temporalKey: TemporalKey?
  /// `USING INDEX TABLESPACE`.
  package var tablespace: String?
}

extension ConstraintSyntax {
  /// One without a name.
  package init(_ kind: Kind) { self.init(name: nil, kind: kind, location: nil) }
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
  /// Whether `PERIOD` stands before the last column.
  package var hasPeriod = false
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
  case setExpression(column: String, ExpressionSyntax)
  case dropExpression(column: String, ifExists: Bool)
  /// Nil for what stays.
  case alterConstraint(String, ConstraintDeferral?, isEnforced: Bool?)
  case setTrait(TraitSyntax)
  case changeOwner(RoleSyntax)
  case setTablespace(String)
  /// How PostgreSQL is to use its pages, and what its planner is to know: there is nothing like it here.
  /// PostgreSQL passes some of these on to children and partitions.
  case tune(column: String?, recurses: Bool = false)
  /// `SPLIT INTO …`, or `SPLIT AT VALUES`, with its rows.
  case split(ShardingSyntax.Split, rows: [[ExpressionSyntax]])
  case inherit(RelationSyntax)
  case noInherit(RelationSyntax)
  case attachPartition(RelationSyntax, PartitionSyntax.Bound)
  case detachPartition(RelationSyntax, isConcurrent: Bool)
  /// `ALTER INDEX … ATTACH PARTITION`.
  case attachIndex(RelationSyntax)
  /// What a call of `create_distributed_table` or `create_reference_table` does.
  case distribute(DistributionSyntax)
}
