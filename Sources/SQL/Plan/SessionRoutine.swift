import Expressions
import Keys

/// A built-in function that the session runs as it runs a user's routine, because it needs the transaction or may wait.
package enum SessionRoutine: Sendable {
  case replication(ReplicationFunction)
  case largeObject(LargeObjectFunction)
  case event(EventFunction)

  /// Nil for any other function.
  package init?(_ id: TableID) {
    guard let name = FunctionCatalog.function(FunctionID(id.rawValue))?.name else { return nil }
    self.init(named: name)
  }

  package init?(named name: String) {
    if let known = ReplicationFunction(rawValue: name) {
      self = .replication(known)
    } else if let known = LargeObjectFunction(rawValue: name) {
      self = .largeObject(known)
    } else if let known = EventFunction(rawValue: name) {
      self = .event(known)
    } else {
      return nil
    }
  }
}

/// PostgreSQL manual, 35.3 and 35.4.
package enum LargeObjectFunction: String, Sendable {
  case create = "lo_create"
  case createAny = "lo_creat"
  case fromBytes = "lo_from_bytea"
  case get = "lo_get"
  case put = "lo_put"
  case unlink = "lo_unlink"
  case open = "lo_open"
  case close = "lo_close"
  case read = "loread"
  case write = "lowrite"
  case seek = "lo_lseek"
  case seek64 = "lo_lseek64"
  case tell = "lo_tell"
  case tell64 = "lo_tell64"
  case truncate = "lo_truncate"
  case truncate64 = "lo_truncate64"
  case importFile = "lo_import"
  case exportFile = "lo_export"

  /// Whether it may read the snapshot of the statement that calls it.
  package var readsSnapshot: Bool { self == .get || self == .open }
}

/// What the function of an event trigger can ask about its event (PostgreSQL manual, 9.29).
package enum EventFunction: String, Sendable {
  case commands = "pg_event_trigger_ddl_commands"
  case droppedObjects = "pg_event_trigger_dropped_objects"
}
