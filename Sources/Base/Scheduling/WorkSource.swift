/// The origin of work. Each has a queue of its own.
package enum WorkSource: Hashable, Sendable {
  /// This node's SQL clients of a database.
  case sql(database: String)
  /// This node's Redis clients of a numbered database.
  case redis(database: Int)
  /// The reads and writes that other nodes send for a database.
  case peers(DatabaseTag)
  /// Reads for backups, standbys and streams of changes.
  case background
}

/// Stands for a database in requests between nodes. Two databases with the same tag merely share a queue at other nodes.
package struct DatabaseTag: Hashable, Sendable {
  package let rawValue: UInt16

  /// Of work that belongs to no client.
  package static let unknown = DatabaseTag(rawValue: 0)

  package init(rawValue: UInt16) { self.rawValue = rawValue }

  package init(ofRedis database: Int) { rawValue = UInt16.max - UInt16(database) }

  /// By FNV-1a, so that all nodes get the same tag.
  package init(of database: String) {
    var hash: UInt32 = 2_166_136_261
    for byte in database.utf8 { hash = (hash ^ UInt32(byte)) &* 16_777_619 }
    rawValue = 1 + UInt16(hash % UInt32(UInt16.max))
  }
}
