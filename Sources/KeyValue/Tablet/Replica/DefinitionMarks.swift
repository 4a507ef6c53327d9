import Keys
import Raft
import Schema

// I-DEFINED: after a change of a relation's definition, each tablet of the relation logs a later record.
//
// Loads, rewrites and index builds write rows outside of the transaction that publishes them. The later record lets a salvage tell
// a replica that has all of these rows from one that is behind.

extension CatalogSnapshot {
  /// The keys whose meaning depends on an object's definition: its own, and those of its indexes and partitions.
  package func ranges(definedBy object: TableDescriptor) -> [(relation: TableID, range: KeyRange)] {
    guard object.isStored || object.partition != nil, TemporarySchema.processID(of: object.schema) == nil else {
      return []
    }
    let parts = isPartitioned(object) ? partitions(of: object) : object.indexes.compactMap { tables[$0.relation] }
    return ([object] + parts).flatMap(placedRanges)
  }
}

/// The changes of definitions that a host has seen.
struct SeenDefinitions {
  var catalogVersion: UInt64 = 0
  var objects: ObjectTable = [:]
  /// The time of the last change, for each tablet whose replica is not open yet.
  var unopened: [TabletID: HybridTime] = [:]
}

extension TabletHost {
  /// Tells the replicas of the definitions that have changed since the last call.
  package func followDefinitions(in catalog: CatalogSnapshot) {
    let seen = definitions.catalogVersion
    guard catalog.version > seen, !isStopped else { return }
    definitions.catalogVersion = catalog.version
    var times = definitions.unopened.filter { catalog.tablets[$0.key] != nil }
    let changed = catalog.tables.ids(changedSince: definitions.objects)
    definitions.objects = catalog.tables
    for id in changed {
      guard let object = catalog.tables[id], let revision = catalog.revisions.objects[id], revision.version > seen
      else { continue }
      for part in catalog.ranges(definedBy: object).flatMap({ catalog.map.parts(of: $0.range) }) {
        times[part.tablet] = max(times[part.tablet] ?? .zero, revision.time)
      }
    }
    for id in times.keys.sorted() {
      guard let replica = replicas[id], let time = times.removeValue(forKey: id) else { continue }
      replica.definedAt = max(replica.definedAt, time)
      if replica.leads { turns.mark(replica) }
    }
    definitions.unopened = times
  }
}

extension TabletLeader {
  /// Logs an empty record, unless the log has one since the last change of a definition.
  func markDefinitions() {
    guard tablet.definedAt > max(tablet.appliedTime, lastMark), queue.isEmpty, splitting == nil, handOver == nil,
      !tablet.refusesWrites, let descriptor = environment.catalog.current.tablets[id], descriptor.successor == nil,
      !descriptor.isMerged, tablet.servingLeader != nil
    else { return }
    let mark = LoggedWrite(
      id: LoggedWrite.nobody, floor: 0, time: environment.clock.now(), result: [], effect: .write([]))
    if propose([mark]) != nil { lastMark = mark.time }
  }
}
