import Expressions
import Keys
import Values

/// A secondary index, as its table lists it. Its entries are the rows of a relation of its own, with tablets like a
/// table's, which nobody can name (`TableDescriptor.indexedTable`).
package struct IndexDescriptor: Sendable {
  package var relation: TableID
  package var name: String
  package var isUnique: Bool
  /// `NULLS NOT DISTINCT`: two rows whose keys hold NULL in the same places are duplicates, too.
  package var nullsAreEqual: Bool
  /// Whether a UNIQUE or exclusion constraint made it, and goes with it.
  package var isConstraint: Bool
  package var keys: [IndexKey]
  /// Positions of the columns that are kept beside the key (`INCLUDE`).
  package var includes: [Int]
  /// Only rows for which it is true have an entry.
  package var predicate: IndexPredicate?
  package var state: IndexState
  /// Snapshots before this time may miss entries: their rows were there before the index.
  package var readableFrom: HybridTime
  /// Of a UNIQUE constraint: when duplicates are looked for. Until then its entries are not written.
  package var deferral = ConstraintDeferral.never
  /// Whether it keeps a primary key that can be deferred. The rows of such a table lie in the order of their arrival.
  package var isPrimaryKey = false
  /// Nil for a btree.
  package var method: IndexMethod?

  package init(
    relation: TableID, name: String, isUnique: Bool, nullsAreEqual: Bool = false, isConstraint: Bool = false,
    keys: [IndexKey], includes: [Int] = [], predicate: IndexPredicate? = nil, state: IndexState,
    readableFrom: HybridTime = .zero
  ) {
    self.readableFrom = readableFrom
    self.relation = relation
    self.name = name
    self.isUnique = isUnique
    self.nullsAreEqual = nullsAreEqual
    self.isConstraint = isConstraint
    self.keys = keys
    self.includes = includes
    self.predicate = predicate
    self.state = state
  }
}

/// One key of an index: a column or an immutable expression over the table's row.
package struct IndexKey: Sendable {
  package var expression: Expression
  /// As `pg_get_indexdef` shows it.
  package var sql: String
  package var isDescending: Bool
  /// As it was declared. Entries always treat NULL as the greatest value, and the planner goes by the entries.
  package var nullsFirst: Bool
  package init(expression: Expression, sql: String, isDescending: Bool, nullsFirst: Bool? = nil) {
    self.nullsFirst = nullsFirst ?? isDescending
    self.expression = expression
    self.sql = sql
    self.isDescending = isDescending
  }

  /// The column, where it is simply one.
  package var column: Int? { if case .column(let position, _) = expression { position } else { nil } }
}

package struct IndexPredicate: Sendable {
  package var expression: Expression
  package var sql: String
  package init(expression: Expression, sql: String) {
    self.expression = expression
    self.sql = sql
  }
}

/// How far an index is. Nodes learn of a state one after the other, so two neighbouring states may be in use at the same
/// time, and must not hurt each other (Rae et al., "Online, Asynchronous Schema Change in F1", VLDB 2013, section 3).
package enum IndexState: UInt8, Hashable, Sendable, CaseIterable {
  /// Entries of rows that go away are removed; none are added.
  case deleteOnly = 1
  /// Entries are kept as the table changes, those of older rows are on their way, and nobody reads.
  case writeOnly = 2
  case ready = 3
  /// As `writeOnly`, on the way out: readers must not miss entries before the last of them has heard.
  case dropping = 4

  package var addsEntries: Bool { self != .deleteOnly }
  package var isReadable: Bool { self == .ready }
}

/// A foreign key as a table's descriptor has it.
package typealias ForeignKey = ForeignKeyDefinition<TableID, TableID>

/// A foreign key refers to a primary key or a unique index of another table, or of the same. `Table` and `Index` name those.
package struct ForeignKeyDefinition<Table: Sendable, Index: Sendable>: Sendable {
  package var name: String
  /// Positions in this table.
  package var columns: [Int]
  package var referencedTable: Table
  /// Positions in the referenced table, in the order of `columns`.
  package var referencedColumns: [Int]
  /// The unique index that holds the key; nil for the primary key.
  package var referencedIndex: Index?
  package var onDelete: ReferentialAction
  /// `ON DELETE SET NULL (…)` or `SET DEFAULT (…)`: places in `columns`. Empty for all of them.
  package var placesSetOnDelete: [Int] = []
  package var onUpdate: ReferentialAction
  /// `MATCH FULL`: all columns are NULL, or none is.
  package var isMatchFull: Bool
  /// Whether the rows that were there before it are known to keep it. New rows have to in any case.
  package var isValidated: Bool
  package var deferral: ConstraintDeferral
  /// Set where only the rows of some partitions have to keep it.
  package var scope: PartitionScope?
  /// Set where it refers to the rows of one partition of `referencedTable`.
  package var referencedPartition: ReferencedPartition?
  /// The catalog sets it when it adds the key or a partition.
  package var enabledIn = EnabledObjects()
  /// False behind `NOT ENFORCED`: nothing checks it, it has no actions, and it is never validated.
  package var isEnforced = true
  /// Whether its last column is a `PERIOD`, which the referenced rows have to cover together.
  package var hasPeriod = false

  package init(
    name: String, columns: [Int], referencedTable: Table, referencedColumns: [Int], referencedIndex: Index?,
    onDelete: ReferentialAction = .noAction, onUpdate: ReferentialAction = .noAction, isMatchFull: Bool = false,
    isValidated: Bool = true, deferral: ConstraintDeferral = .never
  ) {
    self.deferral = deferral
    self.name = name
    self.columns = columns
    self.referencedTable = referencedTable
    self.referencedColumns = referencedColumns
    self.referencedIndex = referencedIndex
    self.onDelete = onDelete
    self.onUpdate = onUpdate
    self.isMatchFull = isMatchFull
    self.isValidated = isValidated
  }

  /// The positions that `ON DELETE` names; empty where it sets all of `columns`.
  package var columnsSetOnDelete: [Int] { placesSetOnDelete.map { columns[$0] } }
}

/// When a constraint is judged: at the end of each statement, or when the transaction commits.
package enum ConstraintDeferral: UInt8, Hashable, Sendable {
  case never = 1
  /// `DEFERRABLE`: at the end of each statement, unless `SET CONSTRAINTS` says otherwise.
  case onRequest = 2
  /// `DEFERRABLE INITIALLY DEFERRED`.
  case initially = 3

  package var isDeferrable: Bool { self != .never }
}

/// What happens to rows that refer to a key which goes away (SQL:2016, 4.18.3.3).
package enum ReferentialAction: UInt8, Hashable, Sendable, CaseIterable {
  case noAction = 1
  case restrict = 2
  case cascade = 3
  case setNull = 4
  case setDefault = 5

  package var sql: String {
    switch self {
    case .noAction: "NO ACTION"
    case .restrict: "RESTRICT"
    case .cascade: "CASCADE"
    case .setNull: "SET NULL"
    case .setDefault: "SET DEFAULT"
    }
  }
}

extension TableDescriptor {
  /// Whether it holds the entries of an index.
  package var isIndex: Bool { indexedTable != nil }

  /// Whether its rows stand alone: no index and no foreign key in either direction follows them. Only the catalog knows
  /// of keys that refer to it (`CatalogSnapshot.referencing`).
  package var hasOwnDependents: Bool { !indexes.isEmpty || !foreignKeys.isEmpty || isRegional }

  package func index(named name: String) -> IndexDescriptor? {
    indexes.first { $0.name.utf8.elementsEqual(name.utf8) }
  }

  package func index(relation: TableID) -> IndexDescriptor? { indexes.first { $0.relation == relation } }
}
