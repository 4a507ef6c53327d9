import CatalogChanges
import Keys
import Schema
import Values

/// Indexes and tables that a statement changes in several steps, and schemas of sessions' temporary tables; and when the catalog's
/// leader last heard that a node works on them.
///
/// Every node names its work when it renews its catalog lease. What no node has named for `timeout` is left behind: its
/// node has stopped, or its statement could not take back what it had begun.
struct UnfinishedRelations {
  /// Nanoseconds. Longer than an election and a node's silence after it, so that a build outlives the catalog's leader.
  static let timeout: UInt64 = 10_000_000_000

  private var lastHeard: [TableID: UInt64] = [:]

  mutating func heard(of relations: [TableID], at now: UInt64) {
    for relation in relations { lastHeard[relation] = now }
  }

  /// The relations among the unfinished ones that no node works on any more, in order.
  /// - Parameter leadingSince: of this leader; what nodes told the one before is not known.
  mutating func abandoned(
    among unfinished: some Collection<TableID>, leadingSince: UInt64, now: UInt64
  ) -> [TableID] {
    let unfinished = Set(unfinished)
    lastHeard = lastHeard.filter { unfinished.contains($0.key) }
    for relation in unfinished where lastHeard[relation] == nil { lastHeard[relation] = now }
    return unfinished.filter { max(lastHeard[$0] ?? now, leadingSince) + Self.timeout < now }.sorted()
  }
}

extension CatalogSnapshot {
  /// What is unfinished, and the change that takes it back; what a transaction has begun ends with that.
  var unfinishedRelations: [TableID: CatalogChange] {
    var changes: [TableID: CatalogChange] = [:]
    for table in tables.objects(.unfinished) where pending[table.id] == nil {
      if table.isSchema, TemporarySchema.processID(of: table.name) != nil {
        changes[table.id] = .dropObjects([table.id], cascade: true)
      }
      if table.isFrozen { changes[table.id] = .freeze(table.id, expectedVersion: table.version, isFrozen: false) }
      for index in table.indexes where index.state != .ready {
        changes[index.relation] = .alterTable(table.id, .dropIndex(relation: index.relation))
      }
    }
    return changes
  }
}
