import Runtime
import Scheduling
import Tablet
import Transactions
import Transport

extension TransportSettings {
  /// Has the reads and writes of other nodes wait for admission. Commits, leases and heartbeats never wait.
  func admitting(by scheduler: Scheduler, on loop: any Loop) -> TransportSettings {
    var settings = self
    settings.admissionQueue = { service, database in
      NodeService(rawValue: service)?.queue(for: database).map { scheduler.queue(of: $0, on: loop) }
    }
    return settings
  }
}
