import Keys
import Values

/// What a descriptor describes. Whatever has a name and an object id of its own has a ``TableDescriptor``, so that ids,
/// names, versions and transactions work alike for all of it. Only tables and indexes have rows in tablets.
package enum ObjectKind: Sendable {
  /// A table, or the relation of an index (`indexedTable`).
  case table
  case view(ViewDefinition)
  /// A table whose rows are those that a query had when it was last refreshed; without rows until then (`isPopulated`).
  case materializedView(ViewDefinition, isPopulated: Bool)
  /// Its state is the only element of `sequences`.
  case sequence(owner: SequenceOwner?)
  /// A name space for the others; its own `schema` is empty.
  case schema
  /// A type whose values are labels, in their order.
  case enumeration([EnumerationLabel])
  /// A type whose values are rows. Its attributes are the descriptor's columns.
  case composite
  case range(RangeDescriptor)
  case collation(CollationDescriptor)
  case auxiliary(Auxiliary)
  /// Says that a database has the extension of this name, in the descriptor's schema.
  case installedExtension(String, immutable: [UInt32] = [])
  /// Some of the rows of a partitioned table.
  case partition(Partition)
  case domain(DomainDescriptor)
  case function(FunctionDescriptor)
  /// A role, or the access to a database or a tablespace.
  case shared(SharedObject)
}

/// The query of a view.
package struct ViewDefinition: Sendable {
  /// As SQL, in which relations are named by their ids, so that it stays true when they are renamed.
  package var sql: String
  /// The relations that it reads: they cannot be dropped without it.
  package var dependencies: [Dependency]

  package struct Dependency: Hashable, Sendable {
    package var relation: TableID
    /// By `ColumnDescriptor.id`, in order.
    package var columns: [UInt16]
    /// All columns that the relation had when the SQL was stored, in their order: it sees no others. Nil for a type or a
    /// function, and in a view that was stored without them.
    package var names: [ColumnName]?
    package init(relation: TableID, columns: [UInt16], names: [ColumnName]? = nil) {
      self.relation = relation
      self.columns = columns
      self.names = names
    }
  }

  package struct ColumnName: Hashable, Sendable {
    /// What the SQL calls the column.
    package var written: String
    /// What its relation calls it; empty where it was dropped and another column has taken its name.
    package var current: String
    package init(written: String, current: String) {
      self.written = written
      self.current = current
    }
  }

  package init(sql: String, dependencies: [Dependency]) {
    self.sql = sql
    self.dependencies = dependencies
  }
}

/// The column that a sequence belongs to, and is dropped with.
package struct SequenceOwner: Hashable, Sendable {
  package var table: TableID
  /// `ColumnDescriptor.id`.
  package var column: UInt16
  /// `GENERATED … AS IDENTITY`: the sequence cannot be dropped alone.
  package var isIdentity: Bool

  package init(table: TableID, column: UInt16, isIdentity: Bool) {
    self.table = table
    self.column = column
    self.isIdentity = isIdentity
  }
}

/// A part of an object, for what is kept beside it: ids of its own, and comments.
package enum ObjectPart: Hashable, Sendable {
  case whole
  /// By `ColumnDescriptor.id`.
  case column(UInt16)
  case columnDefault(UInt16)
  case constraint(String)
  case policy(String)
  /// The rows are the index of a primary key; PostgreSQL has a relation for it.
  case primaryKeyIndex
  /// The type of a relation's rows, and the type of arrays of them or of a domain.
  case rowType
  case rowArrayType
  /// The rule by which PostgreSQL's views are rewritten.
  case viewRule
  case trigger(String)
}

extension TableDescriptor {
  /// Whether it has rows in tablets: it is a table, or the relation of an index.
  package var isStored: Bool {
    switch kind {
    case .table, .materializedView: true
    default: false
    }
  }

  /// Whether it is a table that statements can name.
  package var isTable: Bool { isStored && !isIndex }

  package var isSchema: Bool { if case .schema = kind { true } else { false } }

  /// Of a type that is a list of them.
  package var labels: [EnumerationLabel]? { if case .enumeration(let labels) = kind { labels } else { nil } }

  /// The query of a view, materialized or not.
  package var view: ViewDefinition? {
    get {
      switch kind {
      case .view(let definition), .materializedView(let definition, _): definition
      default: nil
      }
    }
    set {
      guard let newValue else { return }
      if case .materializedView(_, let isPopulated) = kind {
        kind = .materializedView(newValue, isPopulated: isPopulated)
      } else {
        kind = .view(newValue)
      }
    }
  }

  /// What the stored SQL of a view or a function names.
  package var dependencies: [ViewDefinition.Dependency] {
    get { view?.dependencies ?? function?.dependencies ?? [] }
    set {
      if var function, function.dependencies != nil {
        function.dependencies = newValue
        kind = .function(function)
      } else {
        view?.dependencies = newValue
      }
    }
  }

  /// Whether its stored SQL reads a column of a relation.
  package func reads(_ relation: TableID, column: UInt16) -> Bool {
    dependencies.contains { $0.relation == relation && $0.columns.contains(column) }
  }

  package var isMaterializedView: Bool { isStored && view != nil }

  package var sequence: SequenceDescriptor? { if case .sequence = kind { sequences.first } else { nil } }

  package var sequenceOwner: SequenceOwner? { if case .sequence(let owner) = kind { owner } else { nil } }

  /// Whether the user gave it a primary key; one without is kept in the order of hidden row ids.
  package var hasUserKey: Bool { isStored && !userKeyPositions.contains { columns[$0].isHidden } }

  /// An object without rows.
  package init(_ kind: ObjectKind, id: TableID = TableID(0), schema: String, name: String) {
    self.init(
      id: id, schema: schema, name: name, version: 1, columns: [],
      primaryKey: PrimaryKey(constraintName: "", hashColumnCount: 0, columns: []), checks: [],
      storage: StorageID(table: 0), sequences: [])
    self.kind = kind
  }

  /// The schema that every database begins with. It has no record until it is changed; one without a name says that it
  /// was dropped.
  package static let publicSchema = TableDescriptor(.schema, id: TableID(2200), schema: "", name: "public")

  // MARK: Ids of parts

  /// The parts that PostgreSQL counts as objects.
  private var numberedParts: [ObjectPart] {
    switch kind {
    case .view, .materializedView: return [.rowType, .rowArrayType, .viewRule]
    case .partition where isRegion: return []
    case .partition:
      let own: [ObjectPart] = checks.map { .constraint($0.name) } + traits.policies.map { .policy($0.name) }
      return [.rowType, .rowArrayType] + own
    case .sequence, .schema, .enumeration, .function, .shared: return []
    case .composite, .collation, .installedExtension, .auxiliary: return []
    // The id by which `pg_range` names its multirange type.
    case .range: return [.rowArrayType]
    case .domain(let domain): return domain.checks.map { .constraint($0.name) } + [.rowArrayType]
    case .table where isIndex: return []
    case .table:
      var parts: [ObjectPart] = [.rowType, .rowArrayType]
      parts += traits.policies.map { .policy($0.name) }
      if hasUserKey { parts += [.primaryKeyIndex, .constraint(primaryKey.constraintName)] }
      parts += checks.map { .constraint($0.name) } + foreignKeys.map { .constraint($0.name) }
      parts += indexes.filter(\.isConstraint).map { .constraint($0.name) }
      parts += columns.filter { !$0.isHidden && $0.defaultValue?.isListed ?? false }.map { .columnDefault($0.id) }
      return parts
    }
  }

  /// Gives each part that PostgreSQL counts as an object an id, if it has none; ids stay as long as the part does.
  /// - Parameter last: the greatest id that was given out.
  package mutating func numberParts(after last: inout UInt32) {
    let parts = numberedParts + triggers.map { .trigger($0.name) }
    let known = partIDs
    partIDs = [:]
    for part in parts {
      if let id = known[part] {
        partIDs[part] = id
      } else {
        last += 1
        partIDs[part] = last
      }
    }
  }

  /// Moves what is kept beside a constraint to its new name.
  package mutating func renameParts(ofConstraint name: String, to new: String) {
    let (old, new) = (ObjectPart.constraint(name), ObjectPart.constraint(new))
    if let id = partIDs.removeValue(forKey: old) { partIDs[new] = id }
    if let comment = comments.removeValue(forKey: old) { comments[new] = comment }
  }
}

extension DefaultValue {
  /// Whether `pg_attrdef` has a row for it.
  package var isListed: Bool {
    switch self {
    case .expression, .nextValue, .generated: true
    case .identity, .rowID: false
    }
  }
}
