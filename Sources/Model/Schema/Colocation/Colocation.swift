import Keys
import Values

/// What a distributed table says of its colocation group. Its storage says whether it lies in the tablets of one (`GroupID`).
package struct Colocation: Hashable, Sendable {
  /// The object id of the table that has founded the group, as a rule.
  package var number: UInt32
  /// A table that asks for this many tablets joins the group by default. 0 for a group that tables join only by name.
  package var defaultCount: Int

  package init(number: UInt32, defaultCount: Int) {
    self.number = number
    self.defaultCount = defaultCount
  }
}

/// Relations with the same key are in one group. So a table leaves its group with another tablespace or another type of its column,
/// and the copies of a branch form a group of their own.
package struct ColocationKey: Hashable, Sendable {
  package var number: UInt32
  private var database: [UInt8]
  private var tablespace: TableID
  /// Equal values of one kind have equal hashes.
  private var kind: TypeKind

  /// - Parameter column: the position of the column by which the table is distributed, or is to be.
  package init(number: UInt32, of table: TableDescriptor, column: Int) {
    self.number = number
    let schema = Array(table.schema.utf8)
    database = schema.lastIndex(of: 0x1f).map { Array(schema[..<$0]) } ?? []
    tablespace = table.tablespace
    kind = table.columns[column].type.kind == .varchar ? .text : table.columns[column].type.kind
  }
}

extension TableDescriptor {
  /// Nil for a table that is in no group.
  package var colocationKey: ColocationKey? {
    guard let number = keyLayout.colocation?.number, let column = keyLayout.distributionColumn else { return nil }
    return ColocationKey(number: number, of: self, column: column)
  }

  /// Whether an index of this table can lie in the table's group.
  package func canColocate(_ index: IndexDescriptor, in tablespace: TableID) -> Bool {
    guard keyLayout.colocation != nil, let column = keyLayout.distributionColumn else { return false }
    return tablespace == self.tablespace && !index.isInverted && index.keys.first?.column == column
      && index.keys.first?.expression.type.kind == columns[column].type.kind
  }

  /// Whether the relation of an index is in this table's group.
  package func isColocated(with relation: TableDescriptor) -> Bool {
    relation.primaryKey.hashColumnCount == 1
      && index(relation: relation.id).map { canColocate($0, in: relation.tablespace) } ?? false
  }
}

extension CatalogSnapshot {
  /// Another table of a table's colocation group that lies in the group's tablets.
  package func host(for table: TableDescriptor) -> TableDescriptor? {
    guard let key = table.colocationKey else { return nil }
    return tables.ids(.colocated).lazy.compactMap { self.tables[$0] }.first {
      $0.id != table.id && $0.storage.group != nil && $0.colocationKey == key
    }
  }

  /// The tables that have yet to move into the tablets of their colocation group, by id. They are from before cluster version 13,
  /// or two statements have founded tablets for their group at the same time.
  package var strayTables: [TableDescriptor] {
    var groups: [ColocationKey: GroupID] = [:]
    return tables.objects(.colocated).filter { table in
      guard let key = table.colocationKey, table.primaryKey.hashColumnCount == 1, table.partitioning == nil else {
        return false
      }
      guard let own = table.storage.group else { return true }
      groups[key] = groups[key] ?? own
      return groups[key] != own
    }
  }
}

/// The bound of a tablet that lies between two hashes, and so parts no rows with the same hashed values.
package enum HashBound {
  package static let count = 1 << 16

  /// The first hash behind a bound; nil where the bound lies within the rows of one hash.
  package static func hash(at key: [UInt8]) -> Int? {
    key.count <= PrimaryKey.storageIDSize + PrimaryKey.hashSize ? hash(of: key) : nil
  }

  /// The hash of a document key, or of its beginning.
  package static func hash(of key: [UInt8]) -> Int {
    let bytes = Array(key.dropFirst(PrimaryKey.storageIDSize).prefix(PrimaryKey.hashSize)) + [0, 0]
    return Int(bytes[0]) << 8 | Int(bytes[1])
  }

  /// Where the rows of a hash begin.
  /// - Precondition: the hash is below `count`.
  package static func key(_ hash: Int, in storage: StorageID) -> [UInt8] {
    storage.keyPrefix + [UInt8(hash >> 8), UInt8(hash & 0xff)]
  }
}
