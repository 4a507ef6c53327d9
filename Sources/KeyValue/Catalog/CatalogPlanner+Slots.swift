import Keys
import Schema
import Tablet
import Values

extension CatalogPlanner {
  /// The keys of the retired relations whose changes a slot has yet to send. No rule, drain or `DROP TABLESPACE` takes these away.
  var heldBySlots: Set<StorageID> {
    if catalog.retired.isEmpty { return [] }
    let holds = slots.values.filter { $0.loss == nil }.map { NeededHistory.Slot($0, in: catalog) }
    return Set(catalog.retired.values.filter { old in holds.contains { $0.reads(old) } }.map(\.key))
  }

  /// Whether `separate` may have more to do when a slot has moved, which makes no new version of the catalog.
  var waitsForSlots: Bool {
    let mayWait =
      catalog.nodes.values.contains(where: \.isLeaving) || !catalog.misplacedRetired.allSatisfy(catalog.wasCopiedAway)
    return mayWait && !heldBySlots.isEmpty
  }

  /// A slot that comes or goes is a new version of the catalog, as nodes record steps and keep history for it. Its progress is none.
  func replace(_ old: ReplicationSlot?, by new: ReplicationSlot?) throws(SQLError) -> Plan {
    guard let key = (old ?? new)?.key, slots[key] == old else { throw .staleSlot }
    guard let new else { return completed(Plan(removals: [.slot(key)]), counters: counters) }
    if let old, old.wantsSteps == new.wantsSteps, old.database == new.database { return Plan(puts: [.slot(new)]) }
    guard old != nil || slots.count < ReplicationSlot.countMax else {
      throw SQLError(.configurationLimitExceeded, "all replication slots are in use", hint: "Free one.")
    }
    return completed(Plan(puts: [.slot(new)]), counters: counters)
  }

  /// The span reaches to the leader's own time, so that one write serves all requests that wait behind it.
  func extendTimeline(by bytes: [UInt8]) throws(SQLError) -> Plan {
    guard let span = try? Timeline(decoding: bytes).spans.first else {
      throw SQLError(.internalError, "a span of the timeline cannot be read")
    }
    if timeline.contains(span.upperBound) { return Plan() }
    var extended = timeline
    extended.add(span.lowerBound...max(span.upperBound, StreamPosition(time.rawValue).time))
    return Plan(puts: [.note(.timeline, extended.encoded)])
  }

  /// A merged tablet has the later history cutoff of the two, and a slot may have held only one of two shared tablets.
  func requireNoLateSlot(reading left: TabletDescriptor, or right: TabletDescriptor) throws(SQLError) {
    guard left.table == nil else { return }
    let (oldest, both) = (
      time.subtracting(microseconds: historyMicroseconds / 2), TabletSpan(lower: left.lower, upper: right.upper).hull
    )
    let late = slots.values.filter {
      $0.loss == nil && $0.confirmed.time < oldest && NeededHistory.Slot($0, in: catalog).reads(both)
    }
    guard let name = late.map(\.name).min() else { return }
    throw SQLError(
      .objectNotInPrerequisiteState, "replication slot \"\(name)\" is too far behind in these tablets",
      hint: "Try again when its consumer has caught up.")
  }
}
