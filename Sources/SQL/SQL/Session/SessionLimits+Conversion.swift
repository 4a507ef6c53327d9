import Definitions
import MVCC
import Operations
import Runtime
import Scheduling
import Schema
import SessionState
import Values

extension SessionLimits {
  /// Has the node move tables into the tablets of their colocation groups, as background work, until the task is cancelled.
  /// - Parameter report: hears of each attempt, with its error if it has failed.
  package func convertGroups(
    on cluster: any DataPlane & CopyingPlane, runtime: Runtime, scheduler: Scheduler,
    report: @escaping @Sendable (TableDescriptor, SQLError?) -> Void
  ) -> Task<Void, Never> {
    let conversion = GroupConversion(
      on: cluster, runtime: runtime, limits: execution, makeQueryLoop: { scheduler.threads.makeBackgroundLoop() },
      report: report)
    return runtime.loops[0].spawn { await conversion.run() }
  }
}
