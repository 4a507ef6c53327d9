import Coding
import Keys
import Values

/// A function that runs around the definitions of a database (PostgreSQL manual, chapter 40).
package struct EventTrigger: Sendable {
  package enum Event: String, Coded, Sendable {
    case start = "ddl_command_start"
    case drop = "sql_drop"
    case end = "ddl_command_end"
  }

  /// The raw value is that of `evtenabled`.
  package enum Firing: String, Coded, Sendable {
    case origin = "O"
    case replica = "R"
    case always = "A"
    case disabled = "D"
  }

  package var event: Event
  package var function: TableID
  /// The commands that fire it, in capitals; empty for all.
  package var tags: [String]
  package var firing = Firing.origin

  package init(event: Event, function: TableID, tags: [String]) {
    self.event = event
    self.function = function
    self.tags = tags
  }

  /// - Parameter isReplica: whether the session has `session_replication_role = replica`.
  package func fires(for tag: String, isReplica: Bool) -> Bool {
    (firing == .always || firing == (isReplica ? .replica : .origin)) && (tags.isEmpty || tags.contains(tag))
  }
}

extension TableDescriptor {
  package var eventTrigger: EventTrigger? {
    if case .eventTrigger(let own)? = auxiliary?.definition { own } else { nil }
  }
}

extension CatalogSnapshot {
  /// Those of this database, by id.
  package var eventTriggers: [TableDescriptor] {
    tables.objects(.eventTrigger).filter { !$0.schema.utf8.contains(0x1f) }
  }
}

extension FunctionDescriptor {
  /// Whether it returns the type `event_trigger`.
  package var isEventTrigger: Bool { result.kind.oid == 3838 }

  /// The function of an event trigger as it runs: it gets `TG_EVENT` and `TG_TAG` as arguments, and returns nothing.
  package var takingEvent: FunctionDescriptor {
    var function = self
    function.parameters = Self.eventParameters.map { Parameter(name: $0, type: .text) }
    function.result = SQLType(.void)
    return function
  }

  /// Whether it has that form.
  package var takesEvent: Bool { result.kind == .void && parameters.map(\.name) == Self.eventParameters }

  private static let eventParameters = ["tg_event", "tg_tag"]
}

extension EventTrigger: Record {
  package static var blank: Self { Self(event: .start, function: TableID(0), tags: []) }

  package mutating func code(_ coder: inout Coder) throws(CodingError) {
    try coder.field(&event)
    try coder.field(&function)
    try coder.field(&tags)
    try coder.field(&firing)
  }
}
