import Keys

/// Chooses the tables that are copied side by side, so that each can be loaded in bulk.
///
/// A bulk load gives new storage to its table and to all that refer to it, which must be empty. So a table comes before those
/// that refer to it, and two copies that would renew the same table do not run together.
package struct CopyQueue: Sendable {
  private var waiting: [TableID]
  private var running: Set<TableID> = []
  private let renewed: [TableID: Set<TableID>]

  /// A bulk load renews no more tables than these.
  private static let renewedMax = 32

  /// - Parameter referrers: the tables that have a foreign key to one.
  package init(_ tables: [TableID], referrers: (TableID) -> [TableID]) {
    var renewed: [TableID: Set<TableID>] = [:]
    for table in tables {
      var found: Set = [table]
      var unvisited = [table]
      while found.count <= Self.renewedMax, let next = unvisited.popLast() {
        unvisited += referrers(next).filter { found.insert($0).inserted }
      }
      renewed[table] = found.count <= Self.renewedMax ? found : []
    }
    self.renewed = renewed
    waiting = tables.sorted { renewed[$0, default: []].count > renewed[$1, default: []].count }
  }

  package var isEmpty: Bool { waiting.isEmpty }

  /// Nil where all that are left have to wait for a running copy.
  package mutating func begin() -> TableID? {
    var taken = Set(running.flatMap { renewed[$0, default: []] })
    for (place, table) in waiting.enumerated() {
      if taken.isDisjoint(with: renewed[table, default: []]) {
        running.insert(table)
        return waiting.remove(at: place)
      }
      taken.formUnion(renewed[table, default: []])
    }
    return nil
  }

  /// - Parameter isPostponed: whether the next attempt will copy it. The tables that refer to it are then left to that, too.
  package mutating func end(_ table: TableID, isPostponed: Bool = false) {
    running.remove(table)
    if isPostponed, let later = renewed[table] { waiting.removeAll(where: later.contains) }
  }
}
