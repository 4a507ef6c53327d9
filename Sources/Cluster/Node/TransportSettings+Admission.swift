import Keys
import Runtime
import Scheduling
import Schema
import Tablet
import Transport

extension TransportSettings {
  /// Has the reads and writes of other nodes wait for admission. Commits, leases and heartbeats never wait.
  func admitting(by scheduler: Scheduler, on loop: any Loop, _ catalog: CatalogBox) -> TransportSettings {
    var settings = self
    settings.tagsCalls = { catalog.current.clusterVersion >= ClusterVersion.admission }
    settings.admissionQueue = { service, database in
      switch NodeService(rawValue: service) {
      case .read, .readPast, .leaderRead, .mutate, .mutateChain: return scheduler.queue(of: .peers(database), on: loop)
      case .export: return scheduler.queue(of: .background, on: loop)
      default: return nil
      }
    }
    return settings
  }
}
