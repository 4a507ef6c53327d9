import Keys
import Values

extension TableDescriptor {
  package var constraintNames: TextSet {
    TextSet(
      (hasUserKey ? [primaryKey.constraintName] : []) + checks.map(\.name) + foreignKeys.map(\.name)
        + indexes.filter(\.isConstraint).map(\.name) + columns.compactMap(\.notNullName))
  }
}

extension CatalogSnapshot {
  /// A foreign key that needs this index.
  package func foreignKey(
    on index: IndexDescriptor, of table: TableDescriptor
  ) -> (table: TableDescriptor, key: ForeignKey)? {
    for user in referencing(table.id) {
      if let key = user.foreignKeys.first(where: {
        $0.referencedTable == table.id && $0.referencedIndex == index.relation
      }) {
        return (user, key)
      }
    }
    return nil
  }

  /// The foreign keys of other tables that refer to this one, as `DROP` and `TRUNCATE` name them.
  package func foreignKeys(
    to table: TableDescriptor, besides tables: Set<TableID>
  ) -> [(table: TableDescriptor, key: ForeignKey)] {
    referencing(table.id).filter { !tables.contains($0.id) }.flatMap { user in
      user.foreignKeys.filter { $0.referencedTable == table.id }.map { (user, $0) }
    }
  }
}
