import Scheduling
import Tablet

extension NodeService {
  /// The queue in which a request waits at the node that gets it. Nil for a request that never waits and is never refused, as
  /// those of commits, resolutions, leases and heartbeats.
  package func queue(for database: DatabaseTag) -> WorkSource? {
    switch self {
    case .read, .readPast, .leaderRead, .queryPart, .homeStatement, .mutate: .peers(database)
    case .export: .background
    default: nil
    }
  }
}
