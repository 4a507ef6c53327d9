import Keys
import Schema
import Values

/// Builds an index again, in its table's colocation group or another tablespace. A twin is built beside it while others write, and takes its place in one
/// short transaction. So queries always have one of the two, and a unique key always holds.
struct IndexReplacement {
  let index: IndexDescriptor
  let table: TableID
  let changes: SchemaChanges
  /// Nil where it stays in its own.
  var tablespace: TableID?

  /// - Parameter name: a free one, for the twin.
  func run(as name: String) async throws(SQLError) {
    var copy = index
    (copy.name, copy.isConstraint, copy.isPrimaryKey) = (name, false, false)
    try await RebuiltIndex(copy, in: changes.catalog, tablespace: tablespace).build(on: table, changes)
    guard let twin = try changes.table(table).index(named: name)?.relation else { throw Self.dropped }
    guard changes.transaction == nil else { return try await swap(in: twin, changes) }
    let transaction = changes.dataPlane.begin(changes.options)
    do throws(SQLError) {
      try await swap(in: twin, changes.within(transaction))
    } catch {
      await transaction.rollback()
      throw await changes.takeBack(.dropIndex(relation: twin), of: table, after: error)
    }
    try await transaction.commit(deadline: changes.deadline)
  }

  private func swap(in twin: TableID, _ changes: SchemaChanges) async throws(SQLError) {
    let held = try await changes.lock(table)
    guard let old = held.index(relation: index.relation), old.state == .ready,
      held.index(relation: twin)?.state == .ready
    else { throw Self.dropped }
    for user in changes.catalog.referencing(table)
    where user.foreignKeys.contains(where: { $0.referencedIndex == old.relation }) {
      try await changes.redefine(user.id) { user in
        for place in user.foreignKeys.indices where user.foreignKeys[place].referencedIndex == old.relation {
          user.foreignKeys[place].referencedIndex = twin
        }
      }
    }
    try await changes.change(.alterTable(table, .dropIndex(relation: old.relation)))
    try await changes.redefine(table) { table in
      guard let place = table.indexes.firstIndex(where: { $0.relation == twin }) else { return }
      table.indexes[place].name = old.name
      (table.indexes[place].isConstraint, table.indexes[place].isPrimaryKey) = (old.isConstraint, old.isPrimaryKey)
      (table.partIDs, table.comments) = (held.partIDs, held.comments)
      if held.traits.replicaIdentity == .index(old.relation.rawValue) {
        table.traits.replicaIdentity = .index(twin.rawValue)
      }
    }
  }

  private static var dropped: SQLError { SQLError(.undefinedObject, "the index was dropped by another statement") }
}
