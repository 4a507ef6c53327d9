import Definitions
import Executor
import Operations
import Runtime
import Scheduling
import SessionState

extension SessionLimits {
  /// Has the node take its share of other nodes' index builds: as background work, and within the limits of a session.
  package func serveIndexShares(on cluster: any DataPlane, runtime: Runtime, scheduler: Scheduler) {
    var limits = self
    limits.execution.memory = runtime.memory
    IndexShare.serve(on: cluster, loop: runtime.loops[0]) { [limits] in
      var own = limits.forOneSession(countingIn: SpillMeter()).execution
      own.spillSpace = own.spillSpace.map { SpillSpace(notingSourcesIn: $0) }
      return (own, scheduler.threads.makeBackgroundLoop())
    }
  }
}
