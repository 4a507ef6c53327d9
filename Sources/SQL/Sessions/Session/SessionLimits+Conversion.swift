import Definitions
import MVCC
import Operations
import Runtime
import Scheduling
import Schema
import SessionState
import Values

extension SessionLimits {
  /// Has the node give the tables of earlier releases their new keys, as background work, until the task is cancelled.
  /// - Parameter report: hears of each attempt, with its error if it has failed.
  package func convertTables(
    on cluster: any DataPlane & CopyingPlane, runtime: Runtime, scheduler: Scheduler,
    untagged: @escaping @Sendable (CatalogSnapshot) -> [TableDescriptor],
    report: @escaping @Sendable (TableDescriptor, SQLError?) -> Void
  ) -> Task<Void, Never> {
    let conversion = TableConversion(
      on: cluster, runtime: runtime, limits: execution, makeQueryLoop: { scheduler.threads.makeBackgroundLoop() },
      untagged: untagged, report: report)
    return runtime.loops[0].spawn { await conversion.run() }
  }
}
