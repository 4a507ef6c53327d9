import Keys
import Schema
import SessionState
import Syntax
import Values

// Questions about the catalog that planning, execution and definitions share.

extension CatalogSnapshot {
  /// Those that `isListed`, by id.
  package var sortedObjects: [TableDescriptor] { tables.values.filter(\.isListed).sorted { $0.id < $1.id } }

  /// Those of them that have a tag.
  package func listed(_ tag: ObjectTag) -> [TableDescriptor] { tables.objects(tag).filter(\.isListed) }

  package var sortedTables: [TableDescriptor] { sortedObjects.filter(\.isTable) }

  /// A table whose rows are changed, and those that follow it by their foreign keys.
  package func tablesChanged(with table: TableDescriptor, isDelete: Bool) -> [TableDescriptor] {
    var found = [table]
    // One key may update the rows of a table, and another one delete them.
    var followed: [Bool: Set<TableID>] = [:]
    func follow(_ table: TableDescriptor, isDelete: Bool) {
      guard followed[isDelete, default: []].insert(table.id).inserted else { return }
      for other in referencing(table.id) {
        let actions = other.foreignKeys.filter { $0.referencedTable == table.id }.map {
          isDelete ? $0.onDelete : $0.onUpdate
        }
        guard actions.contains(where: { $0 != .noAction && $0 != .restrict }) else { continue }
        if !found.contains(where: { $0.id == other.id }) { found.append(other) }
        follow(other, isDelete: isDelete && actions.contains(.cascade))
      }
    }
    follow(table, isDelete: isDelete)
    return found
  }

  /// Its row in `pg_type`.
  package func oid(of type: DeclaredType) -> UInt32 {
    guard let domain = tables[type.id], domain.domain != nil else {
      return SQLType(composite: type.id.rawValue, isArray: type.isArray).catalogOID
    }
    return (type.isArray ? domain.partIDs[.rowArrayType] : nil) ?? type.id.rawValue
  }

  package func type(
    named names: [String], searchPath: SearchPath, where isMeant: (TableDescriptor) -> Bool
  ) -> TableDescriptor? {
    let name = names.last ?? ""
    if names.count == 1, name.hasPrefix("#"), let id = UInt32(name.dropFirst()), let found = tables[TableID(id)],
      isMeant(found)
    {
      return found
    }
    for schema in searchPath.schemas(for: names) {
      if let found = relation(schema: schema, name: name), isMeant(found) { return found }
    }
    return nil
  }
}

extension TableDescriptor {
  /// Whether the system catalog has it: not the relation of an index, nor one of the system's own tables, which a dump must not have.
  package var isListed: Bool {
    !isIndex && !isRegion && !name.isEmpty && !isOfOtherDatabase && schema != "sys" && !isOfLargeObjects
  }

  /// Whether it is a type that a user made.
  package var isType: Bool { hasOwnType || domain != nil || isComposite }

  /// Whether values carry it as their type, as those of an enumeration and of a range do.
  package var hasOwnType: Bool { labels != nil || rangeType != nil }

  /// The columns of its primary key, whether the rows or an index keep that. Nil where it has none, or a deferrable one.
  package var immediateKeyPositions: [Int]? {
    if hasUserKey { return declaredKeyPositions }
    return indexes.first { $0.isPrimaryKey && !$0.deferral.isDeferrable }?.userKeys(of: self).compactMap(\.column)
  }

  /// Whether it has a primary key, be it its rows' own or one that can be deferred.
  package var hasPrimaryKey: Bool { hasUserKey || indexes.contains(where: \.isPrimaryKey) }

  /// Whether a key of this column alone says that no value comes twice.
  package func isUnique(_ position: Int) -> Bool {
    if userKeyPositions == [position] { return true }
    return indexes.contains { index in
      index.isUnique && index.state.isReadable && index.predicate == nil
        && index.userKeys(of: self).map(\.column) == [position]
    }
  }

  /// The type that an enumeration or a range is.
  package var ownType: TypeKind { rangeType.map { .range(id.rawValue, of: $0.subtype) } ?? .enumeration(id.rawValue) }
}

extension ColumnDescriptor {
  /// Whether it only keeps the place of a column that was dropped.
  package var isDropped: Bool { isHidden && name.utf8.starts(with: "........pg.dropped.".utf8) }
}
