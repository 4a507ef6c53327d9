import Keys
import Synchronization

/// The indexes that sessions of this node are building now, for `pg_stat_progress_create_index`.
package final class IndexBuilds: Sendable {
  package struct Build: Sendable {
    package var processID: Int32
    package var table: TableID
    package var relation: TableID
    package var phase: Phase
    package var rowCount = 0
    package var tabletCount = 0
    package var finishedTabletCount = 0

    package init(
      processID: Int32, table: TableID, relation: TableID, phase: Phase, rowCount: Int = 0, tabletCount: Int = 0,
      finishedTabletCount: Int = 0
    ) {
      self.processID = processID
      self.table = table
      self.relation = relation
      self.phase = phase
      self.rowCount = rowCount
      self.tabletCount = tabletCount
      self.finishedTabletCount = finishedTabletCount
    }
  }

  package enum Phase: String, Sendable {
    case waiting = "waiting for writers before build"
    case filling = "building index"
    case finishing = "waiting for readers before marking valid"
  }

  private let builds = Mutex<[TableID: Build]>([:])

  package var all: [Build] { builds.withLock { $0.values.sorted { $0.relation < $1.relation } } }

  package func set(_ build: Build) { builds.withLock { $0[build.relation] = build } }
  package func remove(_ relation: TableID) { builds.withLock { $0[relation] = nil } }

  package func update(_ relation: TableID, _ change: (inout Build) -> Void) {
    builds.withLock { builds in
      guard var build = builds[relation] else { return }
      change(&build)
      builds[relation] = build
    }
  }
}
