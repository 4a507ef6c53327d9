import Binder
import Keys
import Operations
import Plan
import Schema
import SessionState
import Syntax
import Values

/// Fires the event triggers of one definition.
///
/// The definition and its triggers share a transaction. A statement that has to commit by itself, such as `CREATE INDEX
/// CONCURRENTLY`, has its triggers in one transaction before it, and one after it.
struct EventTriggerRun {
  /// What a trigger's function can ask for.
  struct Event {
    var commands: [Row] = []
    /// Nil outside of `sql_drop`.
    var dropped: [Row]?
  }

  private let command: DefinedCommand
  private let sink: any ResultSink

  /// - Parameter define: executes the statement, and returns its tag.
  static func around(
    _ statement: ParsedScript.Statement, in session: isolated SQLSession, sink: any ResultSink,
    _ define: () async throws(SQLError) -> String
  ) async throws(SQLError) -> String {
    guard !session.place.isPart, !session.catalog.eventTriggers.isEmpty, let command = DefinedCommand(statement) else {
      return try await define()
    }
    let run = EventTriggerRun(command: command, sink: sink)
    let commitsItself = command.standsAlone && session.isAlone
    let place = session.place
    let function = session.settings.function
    defer { session.place = place }
    session.place.isLast = false
    try await run.fire(.start, Event(), in: session)
    if commitsItself { try await session.commitStep() }
    let isWatched = !run.triggers(for: .drop, in: session).isEmpty || !run.triggers(for: .end, in: session).isEmpty
    if commitsItself || !isWatched { session.place = place }
    guard isWatched else { return try await define() }

    let data = commitsItself ? nil : try session.beginData()
    let before = session.catalog
    var named = run.relations(in: session)
    let tag = try await define()
    session.settings.function = function
    session.place.isLast = false
    named.formUnion(run.relations(in: session))
    let report = run.report(from: before, named: named, by: data, in: session)
    let commands = report.commands
    let dropped = report.dropped
    if !dropped.isEmpty { try await run.fire(.drop, Event(commands: commands, dropped: dropped), in: session) }
    try await run.fire(.end, Event(commands: commands), in: session)
    return tag
  }

  static func rows(of function: EventFunction, in session: isolated SQLSession) throws(SQLError) -> [Row] {
    if let remoteSession = session.remoteSession { throw remoteSession.decline() }
    let event = session.routines.event
    if let rows = function == .commands ? event?.commands : event?.dropped { return rows }
    let kind = function == .commands ? "an" : "a sql_drop"
    throw SQLError("39P03", "\(function.rawValue)() can only be called in \(kind) event trigger function")
  }

  /// By name.
  private func triggers(for event: EventTrigger.Event, in session: isolated SQLSession) -> [EventTrigger] {
    let sorted = session.catalog.eventTriggers.sorted { $0.plainName.utf8.lexicographicallyPrecedes($1.plainName.utf8) }
    let isReplica = session.settings.isReplica
    return sorted.compactMap(\.eventTrigger).filter {
      $0.event == event && $0.fires(for: command.tag, isReplica: isReplica)
    }
  }

  private func fire(_ kind: EventTrigger.Event, _ event: Event, in session: isolated SQLSession) async throws(SQLError)
  {
    let outer = session.routines.event
    defer { session.routines.event = outer }
    session.routines.event = event
    for trigger in triggers(for: kind, in: session) {
      // An earlier trigger may have dropped it.
      guard let function = session.catalog.tables[trigger.function]?.function else { continue }
      try session.requireWritable(command.tag)
      let call = RoutineCall(trigger.function, function.takingEvent)
      _ = try await session.value(
        of: call, [.text(kind.rawValue), .text(command.tag)], from: CallingStatement(), sink: sink)
    }
  }

  /// The descriptors of the statement's relations. A table stands for its index.
  private func relations(in session: isolated SQLSession) -> Set<TableID> {
    let context = session.bindingContext()
    return Set(command.relations.compactMap { context.object($0) }.map { $0.indexedTable ?? $0.id })
  }

  /// - Parameter data: the transaction that has made the changes; nil where they are committed.
  private func report(
    from before: CatalogSnapshot, named: Set<TableID>, by data: (any Transaction)?, in session: isolated SQLSession
  ) -> DefinitionReport {
    let after = session.catalog
    var changed: Set<TableID> = []
    // Other sessions have changed the catalog meanwhile, too.
    for id in after.tables.ids(changedSince: before.tables) {
      guard let object = after.tables[id] ?? before.tables[id] else { continue }
      let owner = object.indexedTable ?? id
      let isOwn =
        if let data {
          after.pending[id]?.owner == data.id || before.pending[id]?.owner == data.id
        } else {
          named.contains(owner) || object.subscription != nil && command.subjects.first?.name == object.plainName
        }
      if isOwn { changed.insert(owner) }
    }
    return DefinitionReport(of: command, changed: changed, named: named, from: before, to: after, facts: session.facts)
  }
}
