import CatalogChanges
import Expressions
import Keys
import Schema
import Values

/// An index that a change of its table drops, and builds again at the end.
struct RebuiltIndex {
  let descriptor: IndexDescriptor
  private let relation: TableDescriptor?
  private let tablespace: TableID?
  /// Whether it gets tablets with the bounds of the former index, which must still exist then.
  var keepsBounds = false

  init(_ descriptor: IndexDescriptor, in catalog: CatalogSnapshot, tablespace: TableID? = nil) {
    self.descriptor = descriptor
    relation = catalog.tables[descriptor.relation]
    self.tablespace = tablespace ?? relation?.tablespace
  }

  /// Builds it over the table as it is now.
  func build(on id: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    // Another statement was dropping it, or was building it and fails.
    guard descriptor.state == .ready else { return }
    let table = try changes.table(id)
    _ = try await IndexBuild(changes: changes).run(definition(on: table), on: table, ifNotExists: false)
    guard let comments = relation?.comments, !comments.isEmpty,
      let made = try changes.table(id).index(named: descriptor.name)
    else { return }
    try await changes.redefine(made.relation) { $0.comments = comments }
  }

  private func definition(on table: TableDescriptor) -> NewIndex {
    var keys = descriptor.keys
    for position in keys.indices {
      if let column = keys[position].column { keys[position].expression = .column(column, table.columns[column].type) }
    }
    let hashColumnCount = relation?.primaryKey.hashColumnCount ?? 0
    var new = NewIndex(
      name: descriptor.name, isUnique: descriptor.isUnique, nullsAreEqual: descriptor.nullsAreEqual,
      isConstraint: descriptor.isConstraint, keys: keys, includes: descriptor.includes,
      predicate: descriptor.predicate, hashColumnCount: hashColumnCount,
      sharding: hashColumnCount > 0 ? .hash(tabletCount: nil) : .range(splits: []), tablespace: tablespace)
    (new.deferral, new.isPrimaryKey) = (descriptor.deferral, descriptor.isPrimaryKey)
    new.method = descriptor.method
    if keepsBounds { new.sharding = .like(descriptor.relation) }
    return new
  }
}
