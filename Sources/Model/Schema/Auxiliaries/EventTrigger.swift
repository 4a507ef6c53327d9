import Coding
import Keys
import Values

/// A function that runs around the definitions of a database (PostgreSQL manual, chapter 40).
package struct EventTrigger: Sendable {
  package enum Event: String, Sendable {
    case start = "ddl_command_start"
    case drop = "sql_drop"
    case end = "ddl_command_end"
  }

  /// The raw value is that of `evtenabled`.
  package enum Firing: String, Sendable {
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

extension ByteWriter {
  mutating func write(_ trigger: EventTrigger) {
    write(trigger.event.rawValue)
    writeVarint(UInt64(trigger.function.rawValue))
    writeArray(trigger.tags) { $0.write($1) }
    write(trigger.firing.rawValue)
  }
}

extension ByteReader {
  mutating func readEventTrigger() throws(CodingError) -> EventTrigger {
    guard let event = EventTrigger.Event(rawValue: try readString()) else {
      throw .malformed(what: "event of a trigger")
    }
    let function = try readTableID()
    let tags = try readArray { reader throws(CodingError) in try reader.readString() }
    guard let firing = EventTrigger.Firing(rawValue: try readString()) else {
      throw .malformed(what: "state of an event trigger")
    }
    var trigger = EventTrigger(event: event, function: function, tags: tags)
    trigger.firing = firing
    return trigger
  }
}
