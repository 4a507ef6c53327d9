import Schema
import Values

/// What `ON CONFLICT` takes for a duplicate of a proposed row: a row with the same primary key, or with the same key in one
/// of some unique indexes.
package struct ConflictArbiter: Sendable {
  package var hasPrimaryKey: Bool
  package var indexes: [IndexDescriptor]
  /// Whether the statement names them; otherwise they are all that the table has.
  package var isNamed: Bool
  /// Whether `DO UPDATE` assigns to the primary key. The plan leaves out such an assignment where it changes nothing.
  package var assignsPrimaryKey = false

  package init(hasPrimaryKey: Bool, indexes: [IndexDescriptor], isNamed: Bool) {
    self.hasPrimaryKey = hasPrimaryKey
    self.indexes = indexes
    self.isNamed = isNamed
  }

  package static let primaryKey = ConflictArbiter(hasPrimaryKey: true, indexes: [], isNamed: false)

  /// As the constraints' and indexes' errors name them.
  package func names(in table: TableDescriptor) -> [String] {
    (hasPrimaryKey ? [table.primaryKey.constraintName] : []) + indexes.map(\.name)
  }
}
