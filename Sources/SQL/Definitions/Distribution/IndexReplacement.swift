import Keys
import Schema
import Values

/// Builds an index again from its table's rows. A twin is built beside it while others write, and takes its place in one
/// short transaction. So queries always have one of the two, and a unique key always holds. The twin joins the table's colocation
/// group if it can.
struct IndexReplacement {
  let index: IndexDescriptor
  let table: TableID
  let changes: SchemaChanges
  /// Nil where it stays in its own.
  var tablespace: TableID?

  /// - Parameter name: a free one, for the twin.
  /// - Throws: 42704 where another statement has dropped or replaced the index.
  func run(as name: String) async throws(SQLError) {
    // In a transaction, the build would lock the table alone.
    try await lockTables(changes)
    var copy = index
    (copy.name, copy.isConstraint, copy.isPrimaryKey) = (name, false, false)
    var rebuilt = RebuiltIndex(copy, in: changes.catalog, tablespace: tablespace)
    rebuilt.keepsBounds = keepsBounds
    do throws(SQLError) {
      try await rebuilt.build(on: table, changes)
    } catch  where error.constraint == name {
      var renamed = error
      renamed.message = error.message.replacingBytes(name, with: index.name)
      renamed.constraint = index.name
      throw renamed
    }
    guard let twin = try changes.table(table).index(named: name)?.relation else { throw Self.dropped }
    let transaction = changes.transaction ?? changes.dataPlane.begin(changes.options)
    let isOwn = changes.transaction == nil
    let isSwapped: Bool
    do throws(SQLError) {
      isSwapped = try await swap(in: name, isOwn ? changes.within(transaction) : changes)
    } catch {
      if isOwn { await transaction.rollback() }
      throw await changes.takeBack(.dropIndex(relation: twin), of: table, after: error)
    }
    if isOwn { try await transaction.commit(deadline: changes.deadline) }
    guard isSwapped else { throw Self.dropped }
  }

  /// The table, and those whose foreign keys name one of its indexes: a transaction may go on to replace the others.
  private func lockTables(_ changes: SchemaChanges) async throws(SQLError) {
    guard let locking = TableLocking(changes) else { return }
    let users = changes.catalog.referencing(table).filter { user in
      user.foreignKeys.contains { $0.referencedTable == table && $0.referencedIndex != nil }
    }
    try await locking.lock(Set([table] + users.map(\.id)))
  }

  /// Whether the index has several tablets whose bounds suit its twin. The keys of a vector index follow from a model, which is
  /// learned again.
  private var keepsBounds: Bool {
    guard tablespace == nil, index.nearest == nil, changes.catalog.tables[table]?.partitioning == nil,
      let relation = changes.catalog.tables[index.relation], relation.storage.group == nil
    else { return false }
    return changes.catalog.parts(of: relation).count > 1
  }

  /// - Parameter name: of the twin, which another `REINDEX` of the table may have replaced in turn.
  /// - Returns: false where the index is gone. Then it drops the twin.
  private func swap(in name: String, _ changes: SchemaChanges) async throws(SQLError) -> Bool {
    try await lockTables(changes)
    let held = try await changes.lock(table)
    guard let built = held.index(named: name), built.state == .ready else { throw Self.dropped }
    let twin = built.relation
    guard let old = held.index(relation: index.relation), old.state == .ready else {
      try await changes.change(.alterTable(table, .dropIndex(relation: twin)))
      return false
    }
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
      guard let last = table.indexes.firstIndex(where: { $0.relation == twin }),
        let first = held.indexes.firstIndex(where: { $0.relation == old.relation })
      else { return }
      // The order of the indexes decides which duplicate a write reports, and which names those of partitions have.
      let place = min(first, last)
      let moved = table.indexes.remove(at: last)
      table.indexes.insert(moved, at: place)
      table.passPartPlace(from: old.relation, in: held, to: twin)
      table.indexes[place].name = old.name
      for (place, key) in (table.regionalRule?.numberedKeys ?? []).enumerated() where key.index == old.relation {
        table.partitioning?.regional?.numberedKeys[place].index = twin
      }
      (table.indexes[place].isConstraint, table.indexes[place].isPrimaryKey) = (old.isConstraint, old.isPrimaryKey)
      (table.partIDs, table.comments) = (held.partIDs, held.comments)
      if held.traits.replicaIdentity == .index(old.relation.rawValue) {
        table.traits.replicaIdentity = .index(twin.rawValue)
      }
    }
    for partition in changes.catalog.partitions(of: held)
    where partition.traits.replicaIdentity == .index(old.relation.rawValue) {
      try await changes.redefine(partition.id) { $0.traits.replicaIdentity = .index(twin.rawValue) }
    }
    return true
  }

  private static var dropped: SQLError { SQLError(.undefinedObject, "the index was dropped by another statement") }
}

extension TableDescriptor {
  /// Gives a twin the place that a dropped index has left, so that the indexes of the partitions keep their object ids.
  /// - Parameter earlier: the table before the drop. If it records no places, the drop has left the only vacant one.
  fileprivate mutating func passPartPlace(from dropped: TableID, in earlier: TableDescriptor, to twin: TableID) {
    let vacancy = partPlaces.firstIndex { if case .vacant = $0 { true } else { false } }
    guard let place = earlier.partPlaces.firstIndex(of: .held(dropped)) ?? vacancy, place < partPlaces.count,
      case .vacant = partPlaces[place], let own = partPlaces.firstIndex(of: .held(twin))
    else { return }
    partPlaces.swapAt(place, own)
    if own == partPlaces.count - 1 { partPlaces.removeLast() }
  }
}
