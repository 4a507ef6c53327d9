import Expressions
import Keys
import Plan
import Runtime
import Schema
import Values

/// A reaction to one row, or a trigger of a statement.
struct AfterEvent {
  let reaction: Reaction
  let change: RowChange
  /// Set for a trigger that looks at its statement.
  let statement: StatementEvents?
  /// `StatementEvents.round` when it was queued.
  let round: Int

  init(_ reaction: Reaction, _ change: RowChange, among statement: StatementEvents? = nil, round: Int? = nil) {
    (self.reaction, self.change) = (reaction, change)
    self.statement = reaction.isTrigger ? statement : nil
    self.round = round ?? statement?.round ?? 0
  }
}

/// One operation on one table as its statement triggers see it, whichever parts of the statement and actions of foreign keys add to it.
final class StatementEvents {
  var hasBegun = false
  /// Counts how often the `AFTER` triggers were queued. Only the last time counts.
  var round = 0
  /// Whether a trigger has read the transition tables. Later changes get new ones.
  var isClosed = false
  private(set) var transitions: [RowChange] = []
  private var byteCount = 0
  private let memory: MemoryShare

  fileprivate init(_ limits: ExecutionLimits) { memory = MemoryShare(of: limits.memory) }

  func keep(_ change: RowChange) throws(SQLError) {
    transitions.append(change)
    byteCount += change.byteCount
    guard memory.holds(byteCount) else { throw .tooMuchMemory("A transition table", memory) }
  }
}

/// The events that a statement has yet to run, in order. Beyond `work_mem` they lie in a file.
final class AfterQueue {
  /// The events that were queued together: first those that are kept as rows, then the others.
  struct Level {
    fileprivate var kept: (any Operator)?
    fileprivate var recent: [AfterEvent]
  }

  private struct Subject: Hashable {
    var table: TableID
    var operation: TriggerDescriptor.Operation
  }

  private let limits: ExecutionLimits
  private var recent: [AfterEvent] = []
  private var recentBytes = 0
  private var kept: RowKeeper?
  private var statements: [Subject: StatementEvents] = [:]
  /// What the kept rows name by number.
  private var origins: [(reaction: Reaction, statement: StatementEvents?)] = []
  private var numbers: [[ObjectIdentifier?]: Int32] = [:]

  private static let recentBytesMax = 1 << 20

  init(_ limits: ExecutionLimits) { self.limits = limits }

  var isEmpty: Bool { recent.isEmpty && kept == nil }

  func events(of operation: TriggerDescriptor.Operation, on table: TableID) -> StatementEvents {
    let subject = Subject(table: table, operation: operation)
    if let open = statements[subject], !open.isClosed { return open }
    let new = StatementEvents(limits)
    statements[subject] = new
    return new
  }

  func append(_ event: AfterEvent) {
    recent.append(event)
    recentBytes += event.change.byteCount
  }

  /// Takes over the events of another queue.
  func append(all other: AfterQueue) async throws(SQLError) {
    guard var level = try await other.takeLevel() else { return }
    while let events = try await other.next(of: &level) {
      events.forEach(append)
      try await makeRoom()
    }
  }

  var isFull: Bool { recentBytes > min(Self.recentBytesMax, limits.memoryBytesMax) }

  /// Called after each batch of events.
  func makeRoom() async throws(SQLError) {
    guard isFull else { return }
    let rows = recent.map(row(of:))
    (recent, recentBytes) = ([], 0)
    var keeper = kept.take() ?? RowKeeper("The queue of AFTER triggers", limits)
    try await keeper.append(rows)
    kept = keeper
  }

  /// Takes all events out. Those that they cause are the next level.
  func takeLevel() async throws(SQLError) -> Level? {
    if isEmpty { return nil }
    let events = recent
    (recent, recentBytes) = ([], 0)
    return Level(kept: try await kept.take()?.finish().reader, recent: events)
  }

  /// The next events of a level; nil at its end.
  func next(of level: inout Level) async throws(SQLError) -> [AfterEvent]? {
    if let rows = try await level.kept?.nextRows() { return rows.map(event(of:)) }
    defer { level = Level(kept: nil, recent: []) }
    return level.recent.isEmpty ? nil : level.recent
  }

  // An event as a row: the number of its origin, its round, the width of its old row, the old row, the new row.

  private func row(of event: AfterEvent) -> Row {
    let name = [ObjectIdentifier(event.reaction), event.statement.map(ObjectIdentifier.init)]
    let number = numbers[name] ?? Int32(origins.count)
    if number == origins.count {
      numbers[name] = number
      origins.append((event.reaction, event.statement))
    }
    let change = event.reaction.essentials(of: event.change)
    let header: Row = [.int4(number), .int8(Int64(event.round)), .int8(Int64(change.old?.count ?? 0))]
    return header + (change.old ?? []) + (change.new ?? [])
  }

  private func event(of row: Row) -> AfterEvent {
    let header = row.prefix(3).map { Int($0.integer ?? 0) }
    let (origin, old, new) = (origins[header[0]], row[3..<3 + header[2]], row[(3 + header[2])...])
    return AfterEvent(
      origin.reaction, RowChange(old: old.isEmpty ? nil : Array(old), new: new.isEmpty ? nil : Array(new)),
      among: origin.statement, round: header[1])
  }
}

extension RowChange {
  var byteCount: Int { 64 + (old?.sizeEstimate ?? 0) + (new?.sizeEstimate ?? 0) }
}
