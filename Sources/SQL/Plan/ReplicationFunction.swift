/// The built-in functions about publications and slots (PostgreSQL manual, 9.27.6). The session runs them as it runs routines, so
/// a large result spills.
package enum ReplicationFunction: String, Sendable {
  case create = "pg_create_logical_replication_slot"
  case drop = "pg_drop_replication_slot"
  case advance = "pg_replication_slot_advance"
  case get = "pg_logical_slot_get_changes"
  case peek = "pg_logical_slot_peek_changes"
  case getBinary = "pg_logical_slot_get_binary_changes"
  case peekBinary = "pg_logical_slot_peek_binary_changes"
  case emit = "pg_logical_emit_message"
  case position = "pg_current_wal_lsn"
  case insertPosition = "pg_current_wal_insert_lsn"
  case flushPosition = "pg_current_wal_flush_lsn"
  case publishedTables = "pg_get_publication_tables"

  /// Of its arguments.
  package var parameterNames: [String] {
    switch self {
    case .create: ["slot_name", "plugin", "temporary", "twophase"]
    case .drop: [""]
    case .emit: ["transactional", "prefix", "message"]
    case .advance: ["slot_name", "upto_lsn"]
    case .get, .peek, .getBinary, .peekBinary: ["slot_name", "upto_lsn", "upto_nchanges", "options"]
    case .position, .insertPosition, .flushPosition: []
    case .publishedTables: ["pubname"]
    }
  }

  package var readsChanges: Bool { [.get, .peek, .getBinary, .peekBinary].contains(self) }
}
