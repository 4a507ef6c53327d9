import Expressions
import Keys
import Values

/// A table as the catalog holds it, or another object (`kind`). Immutable: a change makes a new descriptor with a higher
/// `version`.
///
/// Most of it lies behind one reference. Each request for rows copies a descriptor.
package struct TableDescriptor: Sendable {
  /// Its object id, which never changes.
  package var id: TableID
  /// Counts the changes of this table from 1; stored in every row, so that old rows stay readable.
  package var version: UInt32
  /// Where its rows lie. Another one comes with another version. Of no meaning for what has no rows (`isStored`).
  package var storage: StorageID
  /// Set while the table is being rewritten: it can be read, and nothing can be written.
  package var isFrozen: Bool
  /// `DISABLE TRIGGER ALL`: changes of its rows neither check foreign keys nor set off their actions, which are triggers in PostgreSQL.
  /// Later keys and partitions are exempt (`EnabledObjects`).
  package var skipsForeignKeys = false
  /// Set where this is no table but the relation of an index: the table whose rows it has entries of.
  package var indexedTable: TableID?
  private var details: Details

  package var schema: String {
    get { details.schema }
    _modify {
      own()
      yield &details.schema
    }
  }
  package var name: String {
    get { details.name }
    _modify {
      own()
      yield &details.name
    }
  }
  /// In declaration order. Positions in expressions and rows are positions in this list.
  package var columns: [ColumnDescriptor] {
    get { details.columns }
    _modify {
      own()
      yield &details.columns
    }
  }
  package var primaryKey: PrimaryKey {
    get { details.primaryKey }
    _modify {
      own()
      yield &details.primaryKey
    }
  }
  var keyForm: KeyForm { details.keyForm }
  package var checks: [CheckConstraint] {
    get { details.checks }
    _modify {
      own()
      yield &details.checks
    }
  }
  /// Of a sequence its state; empty for anything else.
  package var sequences: [SequenceDescriptor] {
    get { details.sequences }
    _modify {
      own()
      yield &details.sequences
    }
  }
  /// In the order of creation.
  package var indexes: [IndexDescriptor] {
    get { details.indexes }
    _modify {
      own()
      yield &details.indexes
    }
  }
  package var foreignKeys: [ForeignKey] {
    get { details.foreignKeys }
    _modify {
      own()
      yield &details.foreignKeys
    }
  }
  /// The rows of the table as of an earlier time are not to be had: it was made or emptied, and perhaps loaded, by a
  /// transaction that committed then.
  package var readableFrom: HybridTime {
    get { details.readableFrom }
    _modify {
      own()
      yield &details.readableFrom
    }
  }
  /// Whose rule says where the replicas are.
  package var tablespace: TableID {
    get { details.tablespace }
    _modify {
      own()
      yield &details.tablespace
    }
  }
  package var kind: ObjectKind {
    get { details.kind }
    _modify {
      own()
      yield &details.kind
    }
  }
  /// How its rows are divided into partitions; nil for a plain table.
  package var partitioning: Partitioning? {
    get { details.partitioning }
    _modify {
      own()
      yield &details.partitioning
    }
  }
  package var traits: ObjectTraits {
    get { details.traits }
    _modify {
      own()
      yield &details.traits
    }
  }
  /// In the order of their names, in which they fire.
  package var triggers: [TriggerDescriptor] {
    get { details.triggers }
    _modify {
      own()
      yield &details.triggers
    }
  }
  /// What partitions say of the table's indexes and constraints.
  package var partitionParts: [PartitionPart] {
    get { details.partitionParts }
    _modify {
      own()
      yield &details.partitionParts
    }
  }
  /// Of a partitioned table. Empty while its indexes and constraints have the places that their order gives them.
  package var partPlaces: [PartPlace] {
    get { details.partPlaces }
    _modify {
      own()
      yield &details.partPlaces
    }
  }
  /// Of a partitioned table or its index: the partitions that do not lie in `storage`.
  package var partitionStorages: PartitionStorages {
    get { details.partitionStorages }
    _modify {
      own()
      yield &details.partitionStorages
    }
  }
  package var hasPartitionStorages: Bool { !details.partitionStorages.isEmpty }
  package var keyLayout: KeyLayout {
    get { details.keyLayout }
    _modify {
      own()
      yield &details.keyLayout
    }
  }
  /// Of a sequence that numbers keys of regional tables. These keys have no greater value that the sequence has yet to yield.
  package var mark: Int64? {
    get { details.mark }
    _modify {
      own()
      yield &details.mark
    }
  }
  /// Object ids of its parts (`numberParts`).
  package var partIDs: [ObjectPart: UInt32] {
    get { details.partIDs }
    _modify {
      own()
      yield &details.partIDs
    }
  }
  /// What `COMMENT ON` says of it and of its parts.
  package var comments: [ObjectPart: String] {
    get { details.comments }
    _modify {
      own()
      yield &details.comments
    }
  }

  /// Nil in a descriptor that has the standard (see `access`).
  package var storedAccess: ObjectAccess? {
    get { details.access }
    _modify {
      own()
      yield &details.access
    }
  }

  package init(
    id: TableID, schema: String, name: String, version: UInt32, columns: [ColumnDescriptor], primaryKey: PrimaryKey,
    checks: [CheckConstraint], storage: StorageID, sequences: [SequenceDescriptor], isFrozen: Bool = false,
    indexes: [IndexDescriptor] = [], foreignKeys: [ForeignKey] = [], indexedTable: TableID? = nil
  ) {
    self.id = id
    self.version = version
    self.storage = storage
    self.isFrozen = isFrozen
    self.indexedTable = indexedTable
    details = Details(schema: schema, name: name, columns: columns, primaryKey: primaryKey)
    details.checks = checks
    details.sequences = sequences
    details.indexes = indexes
    details.foreignKeys = foreignKeys
  }

  /// Whether one was copied from the other, and neither has changed since. Equal descriptors may fail this test.
  package func isUnchangedCopy(of other: TableDescriptor) -> Bool {
    details === other.details && id == other.id && version == other.version && storage == other.storage
      && isFrozen == other.isFrozen && skipsForeignKeys == other.skipsForeignKeys && indexedTable == other.indexedTable
  }

  /// Makes sure that no other descriptor sees the change that follows.
  private mutating func own() {
    if !isKnownUniquelyReferenced(&details) { details = details.copy() }
  }

  // `@unchecked`: changed only by a descriptor that is its one owner.
  private final class Details: @unchecked Sendable {
    var schema: String
    var name: String
    var columns: [ColumnDescriptor] {
      didSet { keyForm = KeyForm(primaryKey, of: columns) }
    }
    var primaryKey: PrimaryKey {
      didSet { keyForm = KeyForm(primaryKey, of: columns) }
    }
    private(set) var keyForm: KeyForm
    var checks: [CheckConstraint] = []
    var sequences: [SequenceDescriptor] = []
    var indexes: [IndexDescriptor] = []
    var foreignKeys: [ForeignKey] = []
    var triggers: [TriggerDescriptor] = []
    var readableFrom = HybridTime.zero
    var tablespace = TablespaceDescriptor.clusterID
    var traits = ObjectTraits()
    var kind = ObjectKind.table
    var partitioning: Partitioning?
    var partitionParts: [PartitionPart] = []
    var partPlaces: [PartPlace] = []
    var partitionStorages = PartitionStorages()
    var keyLayout = KeyLayout()
    var mark: Int64?
    var partIDs: [ObjectPart: UInt32] = [:]
    var comments: [ObjectPart: String] = [:]
    var access: ObjectAccess?

    init(schema: String, name: String, columns: [ColumnDescriptor], primaryKey: PrimaryKey) {
      self.schema = schema
      self.name = name
      self.columns = columns
      self.primaryKey = primaryKey
      keyForm = KeyForm(primaryKey, of: columns)
    }

    func copy() -> Details {
      let copy = Details(schema: schema, name: name, columns: columns, primaryKey: primaryKey)
      (copy.checks, copy.sequences, copy.indexes, copy.foreignKeys) = (checks, sequences, indexes, foreignKeys)
      copy.traits = traits
      copy.mark = mark
      copy.triggers = triggers
      (copy.readableFrom, copy.tablespace, copy.kind) = (readableFrom, tablespace, kind)
      (copy.partitionParts, copy.partitionStorages, copy.keyLayout) = (partitionParts, partitionStorages, keyLayout)
      (copy.partitioning, copy.partIDs, copy.comments) = (partitioning, partIDs, comments)
      (copy.access, copy.partPlaces) = (access, partPlaces)
      return copy
    }
  }
}

/// A column.
package struct ColumnDescriptor: Sendable {
  /// Unique in its table for ever, never used again: from 1. (`pg_attribute.attnum`.)
  package var id: UInt16
  package var name: String
  package var type: SQLType
  package var isNotNull: Bool
  /// The name of its `NOT NULL` constraint in dialect 18; nil for the one that follows from the names of table and column.
  package var notNullName: String?
  /// Of a generated column that is declared `VIRTUAL`. Its values are stored all the same.
  package var isVirtual = false
  /// Evaluated at the gateway for rows that give no value. Has no column references.
  package var defaultValue: DefaultValue?
  /// The row id of a table without a primary key, filled by the gateway, or a column that was dropped: not shown.
  package var isHidden: Bool
  /// Whether only parents define it, so that it goes with their columns.
  package var isInherited = false
  /// What rows have in it that were written before there was the column; NULL where this is nil.
  package var missingValue: Datum?
  /// The domain that it was declared with; `type` is the type below it.
  package var domain: ColumnDomain?
  /// `pg_collation.oid` of the collation that it was declared with; nil for its type's.
  package var collation: UInt32?
  /// When the rows got their values of it, if these were written row by row. An earlier snapshot cannot read the column.
  package var readableFrom = HybridTime.zero

  package init(
    id: UInt16, name: String, type: SQLType, isNotNull: Bool, defaultValue: DefaultValue?, isHidden: Bool = false
  ) {
    self.id = id
    self.name = name
    self.type = type
    self.isNotNull = isNotNull
    self.defaultValue = defaultValue
    self.isHidden = isHidden
  }
}

package indirect enum DefaultValue: Sendable {
  /// `sql` is the text as the user wrote it, deparsed, for catalogs.
  case expression(Expression, sql: String)
  /// `nextval` of a sequence, as `serial` has it.
  case nextValue(of: TableID)
  /// `GENERATED … AS IDENTITY`, by the next value of a sequence.
  case identity(always: Bool, sequence: TableID)
  /// `GENERATED ALWAYS AS (…) STORED`: over the row, whenever it is written.
  case generated(Expression, sql: String)
  /// A random, time-ordered row id for a hidden key column.
  case rowID
}

/// The primary key: how document keys are made and how the table is sharded.
package struct PrimaryKey: Sendable {
  package var constraintName: String
  /// The columns whose 16-bit hash leads the key; empty for a range-sharded table. They are the first of `columns`.
  package var hashColumnCount: Int
  /// Whether the last of these columns has the hashes of `HashTag` in place of that. From cluster version 14 on.
  package var hashesTags = false
  package var columns: [KeyColumn] {
    didSet { positions = columns.map(\.column) }
  }
  /// Of `columns` in the table's list.
  private(set) var positions: [Int]
  /// The positions that `INCLUDE` names. They are only shown: the rows lie in their key, which so includes every column.
  package var includes: [Int] = []

  package init(constraintName: String, hashColumnCount: Int, columns: [KeyColumn]) {
    self.constraintName = constraintName
    self.hashColumnCount = hashColumnCount
    self.columns = columns
    positions = columns.map(\.column)
  }
}

package struct KeyColumn: Hashable, Sendable {
  /// Position in the table's column list, from 0.
  package var column: Int
  package var descending: Bool
  package init(column: Int, descending: Bool) {
    self.column = column
    self.descending = descending
  }
}

package struct CheckConstraint: Sendable {
  package var name: String
  package var expression: Expression
  /// As `pg_get_constraintdef` shows it.
  package var sql: String
  /// False behind `NOT VALID`: older rows may break it.
  package var isValidated: Bool
  /// Whether only parents define it, so that it goes with their checks.
  package var isInherited = false
  /// False behind `NO INHERIT`.
  package var isInheritable = true
  /// False behind `NOT ENFORCED`: no row has to keep it, and it is never validated.
  package var isEnforced = true
  /// Whether it stands for a `NOT NULL` that is `NOT VALID` or `NO INHERIT`. A column's own mark can say neither.
  package var isNotNull = false
  package init(name: String, expression: Expression, sql: String, isValidated: Bool = true) {
    self.isValidated = isValidated
    self.name = name
    self.expression = expression
    self.sql = sql
  }
}

/// What a sequence counts. Its values are handed out in cached ranges, so gaps are normal.
package struct SequenceDescriptor: Hashable, Sendable {
  /// `smallint`, `integer` or `bigint`.
  package var type: TypeKind
  package var start: Int64
  package var increment: Int64
  package var minimum: Int64
  package var maximum: Int64
  /// How many values a node takes at a time; nil where the user has named no number (`CatalogSnapshot.cache(of:)`).
  package var cache: Int64?
  /// Whether it begins again where it ends.
  package var isCyclic: Bool

  package init(
    type: TypeKind = .int8, start: Int64 = 1, increment: Int64 = 1, minimum: Int64 = 1, maximum: Int64 = .max,
    cache: Int64? = nil, isCyclic: Bool = false
  ) {
    self.type = type
    self.start = start
    self.increment = increment
    self.minimum = minimum
    self.maximum = maximum
    self.cache = cache
    self.isCyclic = isCyclic
  }

  /// The smallest range where the user has not fixed its size.
  package static let cacheStandard: Int64 = 100
}
