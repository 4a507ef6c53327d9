import Coding
import Keys
import Values

/// An index or a constraint of a partitioned table, as one of its partitions has it.
///
/// The table stores one only where it differs from what `CatalogSnapshot.parts(ofPartition:)` derives.
package struct PartitionPart: Hashable, Sendable {
  package enum Role: UInt8, Sendable {
    case index = 1
    case unique = 2
    case primaryKey = 3
    case check = 4
    case foreignKey = 5

    package var isIndex: Bool { self != .check && self != .foreignKey }
  }

  /// An index that is made `ON ONLY` a table has the entries of all partitions. But these list it only when they are told to.
  package enum State: UInt8, Sendable {
    /// It belongs to that of the table or partition above.
    case attached = 1
    /// It is the partition's own, or waits for `ALTER INDEX … ATTACH PARTITION`.
    case separate = 2
    case missing = 3
  }

  package var partition: TableID
  /// The name under which the table keeps it.
  package var source: String
  package var name: String
  package var role: Role
  package var state: State
  package var indexComment: String?
  package var constraintComment: String?

  package init(partition: TableID, source: String, name: String, role: Role, state: State) {
    self.partition = partition
    self.source = source
    self.name = name
    self.role = role
    self.state = state
  }

  /// An index may have the name of a check.
  package func hasSource(of other: PartitionPart) -> Bool {
    role.isIndex == other.role.isIndex && source.utf8.elementsEqual(other.source.utf8)
  }
}

extension TableDescriptor {
  package mutating func store(_ part: PartitionPart) {
    partitionParts.removeAll { $0.partition == part.partition && $0.hasSource(of: part) }
    partitionParts.append(part)
  }

  /// Its indexes, and first its primary key as an index without a relation, where the rows lie in that.
  package var keyAndIndexes: [IndexDescriptor] {
    guard hasUserKey else { return indexes }
    let keys = primaryKey.columns.map { key in
      let column = columns[key.column]
      return IndexKey(
        expression: .column(key.column, column.type), sql: SQLText.identifier(column.name), isDescending: key.descending
      )
    }
    var key = IndexDescriptor(
      relation: TableID(0), name: primaryKey.constraintName, isUnique: true, isConstraint: true, keys: keys,
      state: .ready)
    (key.isPrimaryKey, key.includes) = (true, primaryKey.includes.filter(columns.indices.contains))
    return [key] + indexes
  }
}

extension IndexDescriptor {
  package var role: PartitionPart.Role { isPrimaryKey ? .primaryKey : isConstraint ? .unique : .index }

  /// Whether both have the same entries, and demand the same of them.
  package func isSame(as other: IndexDescriptor) -> Bool {
    func definition(_ index: IndexDescriptor) -> [UInt8] {
      var bare = index
      (bare.relation, bare.name, bare.state, bare.readableFrom) = (TableID(0), "", .ready, .zero)
      (bare.isConstraint, bare.isPrimaryKey) = (false, false)
      for place in bare.keys.indices { bare.keys[place].sql = "" }
      bare.predicate?.sql = ""
      return bare.encoded()
    }
    return definition(self) == definition(other)
  }

  /// The same over columns in other places.
  package func mapColumns(_ moved: (Int) -> Int) -> IndexDescriptor {
    var index = self
    for place in keys.indices { index.keys[place].expression = keys[place].expression.mapColumns(moved) }
    index.includes = includes.map(moved)
    if let predicate { index.predicate?.expression = predicate.expression.mapColumns(moved) }
    return index
  }
}

extension PartitionPart: Record {
  package static var blank: Self { Self(partition: TableID(0), source: "", name: "", role: .index, state: .attached) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&partition)
    try coder.field(&source)
    try coder.field(&name)
    try coder.byte(&role)
    try coder.byte(&state)
    try coder.field(&indexComment)
    try coder.field(&constraintComment)
  }
}
