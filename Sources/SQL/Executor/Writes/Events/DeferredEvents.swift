import Keys
import Operations
import Runtime
import Schema
import Values

/// The events of deferred constraints that a transaction has put off, and what `SET CONSTRAINTS` has said.
package final class DeferredEvents: @unchecked Sendable {
  // `@unchecked`: it belongs to one transaction, whose statements run one at a time.

  /// A state to go back to.
  package struct Mark: Sendable {
    fileprivate var entryCount = 0
    fileprivate var takenCount = 0
    fileprivate var modes = Modes()
    fileprivate var hasEarlyRows = false

    /// The beginning of the transaction.
    package init() {}
  }

  fileprivate struct Modes: Sendable {
    var areAllDeferred: Bool?
    var named: [DeferrableConstraint: Bool] = [:]
  }

  private var entries: [(event: AfterEvent, rank: Int, byteCount: Int)] = []
  private var lastRank = 0
  /// The places of the entries that have yet to run, in order.
  private var pending: [Int] = []
  /// Those of the others. After a rollback, what they relied on may be gone, and they run again.
  private var taken: [Int] = []
  private var modes = Modes()
  private var byteCount = 0
  package var scattered = ScatteredRows()
  /// Whether it has written a row before its parent, into a region that may be forbidden to that row.
  var hasEarlyRows = false
  private let budget: MemoryBudget?
  /// Most transactions defer nothing.
  private lazy var memory = MemoryShare(of: budget)

  package init(memory: MemoryBudget?) { budget = memory }

  package var isEmpty: Bool { pending.isEmpty }
  package var hasTriggers: Bool { pending.contains { entries[$0].event.reaction.isTrigger } }
  package func hasTriggers(of table: TableID) -> Bool {
    pending.contains { entries[$0].event.reaction.isTrigger && entries[$0].event.reaction.table.id == table }
  }
  /// Whether `SET CONSTRAINTS` has run.
  package var hasModes: Bool { modes.areAllDeferred != nil || !modes.named.isEmpty }

  /// With those that have run.
  package var addedCount: Int { entries.count }

  /// Whether it should take no check that can be made at once, with so many more to come: its events stay in memory.
  func isCrowded(with count: Int) -> Bool { pending.count + count > 10_000 }

  /// - Parameter names: nil for all.
  package func set(_ names: [DeferrableConstraint]?, isDeferred: Bool) {
    if names == nil { modes = Modes(areAllDeferred: isDeferred) }
    for name in names ?? [] { modes.named[name] = isDeferred }
  }

  package var mark: Mark {
    var mark = Mark()
    (mark.entryCount, mark.takenCount, mark.modes) = (entries.count, taken.count, modes)
    mark.hasEarlyRows = hasEarlyRows
    return mark
  }

  package func rollBack(to mark: Mark) {
    modes = mark.modes
    hasEarlyRows = mark.hasEarlyRows
    if taken.count > mark.takenCount {
      pending = (pending + taken[mark.takenCount...]).sorted()
      taken.removeSubrange(mark.takenCount...)
    }
    while let last = pending.last, last >= mark.entryCount { pending.removeLast() }
    while entries.count > mark.entryCount { byteCount -= entries.removeLast().byteCount }
    memory.hold(byteCount)
  }

  func defers(_ reaction: Reaction) -> Bool {
    guard let (name, isInitiallyDeferred) = reaction.deferrable else { return false }
    return modes.named[name] ?? modes.areAllDeferred ?? isInitiallyDeferred
  }

  /// Of the actions of a foreign key only `NO ACTION` can wait.
  func defers(_ event: AfterEvent) -> Bool {
    defers(event.reaction) && event.reaction.action(for: event.change)?.kind ?? .noAction == .noAction
  }

  /// For the events that a statement has queued together. They run before those of the statements that its other triggers run.
  func drawRank() -> Int {
    lastRank += 1
    return lastRank
  }

  func append(_ given: AfterEvent, rank: Int) throws(SQLError) {
    let event = AfterEvent(given.reaction, given.reaction.essentials(of: given.change))
    pending.append(entries.count)
    entries.append((event, rank, event.change.byteCount))
    byteCount += event.change.byteCount
    guard memory.holds(byteCount) else { throw .tooMuchMemory("The events of deferred constraints", memory) }
  }

  fileprivate func take(where isDue: (AfterEvent) -> Bool) -> [AfterEvent] {
    let due = pending.filter { isDue(entries[$0].event) }
    if due.isEmpty { return [] }
    pending.removeAll { isDue(entries[$0].event) }
    taken += due
    return due.sorted { (entries[$0].rank, $0) < (entries[$1].rank, $1) }.map { entries[$0].event }
  }
}

extension Executor {
  /// Which deferred events are to run now.
  package enum DueEvents: Sendable {
    /// The transaction commits.
    case all
    /// `SET CONSTRAINTS` has made their constraints immediate.
    case immediate
    /// The checks that writes to these tables have left, before a change of their definitions.
    case checks(of: Set<TableID>)
  }

  /// Runs deferred events, and those that they cause.
  package func runDeferred(_ which: DueEvents) async throws(SQLError) {
    let deferred = try writingStatement.deferred
    while true {
      let events = deferred.take { event in
        switch which {
        case .all: true
        case .immediate: !deferred.defers(event)
        case .checks(let tables): !event.reaction.isTrigger && tables.contains(event.reaction.table.id)
        }
      }
      if events.isEmpty { return }
      try await EventRunner(self).run(due: events)
    }
  }
}
