import Coding
import Keys

// A running read outlives the changes of its table that leave its rows and its plan as they are.

extension TableDescriptor {
  /// Whether a read that was planned for this version yields the same rows under a later one. The later one may have further
  /// columns, indexes and constraints, other triggers and comments, and may be frozen. Any other difference ends the read.
  package func readsAlike(in later: TableDescriptor) -> Bool {
    guard isStored, later.id == id, later.storage == storage, later.columns.count >= columns.count else { return false }
    let (indexes, keys, checks) = (
      Set(indexes.filter(\.state.isReadable).map(\.relation)), Set(foreignKeys.filter(\.isValidated).map(\.name)),
      Set(checks.filter(\.isValidated).map(\.name))
    )
    func essence(of version: TableDescriptor) -> [UInt8] {
      var table = version
      table.columns.removeLast(version.columns.count - columns.count)
      table.indexes.removeAll { !indexes.contains($0.relation) }
      table.foreignKeys.removeAll { !keys.contains($0.name) }
      table.checks.removeAll { !checks.contains($0.name) }
      (table.version, table.isFrozen, table.triggers, table.partitionParts) = (0, false, [], [])
      (table.partIDs, table.comments, table.storedAccess) = ([:], [:], nil)
      var writer = ByteWriter()
      writer.write(table)
      return writer.bytes
    }
    return essence(of: self) == essence(of: later)
  }
}

extension CatalogSnapshot {
  /// The version of a relation under which a read as of a time goes on: the newest one, or the last one before the relation was
  /// emptied or rewritten. Nil where neither reads alike.
  package func continuation(of relation: TableDescriptor, at time: HybridTime) -> TableDescriptor? {
    let former = retired[relation.storage].flatMap { time < $0.until ? $0.relation : nil }
    return [tables[relation.id], former].lazy.compactMap { $0 }.first {
      $0.version >= relation.version && relation.readsAlike(in: $0)
    }
  }

  /// Whether all versions of a relation read alike, from an earlier one to this catalog's.
  package func readsAlike(_ id: TableID, since version: UInt32) -> Bool {
    guard let first = revisions.objects[id]?.readsAlikeSince, let table = tables[id] else { return false }
    return first <= version && version <= table.version
  }
}
