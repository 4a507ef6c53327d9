import Catalog
import Keys
import Schema
import Transactions
import Values

/// Adds the time in which this node has run to the cluster's `Timeline`. Standbys, streams and backups record a time before they give
/// it out as a position, and look for it when it comes back.
package struct TimelineRecorder: Sendable {
  let gateway: Gateway
  let replica: CatalogReplica
  /// When this process began. No snapshot has replaced the cluster's disks since.
  let start: HybridTime

  /// Why a recorded time is missing.
  package static let causeOfGap = "its disks were set back to an earlier state"

  /// As this node's catalog has it.
  package var current: Timeline { replica.timeline }

  /// - Parameter time: a current time of the cluster.
  package func record(through time: HybridTime, deadline: Deadline? = nil) async throws(SQLError) {
    if current.contains(time) { return }
    _ = try await gateway.change(.note(.timeline, Timeline([min(start, time)...time]).encoded), deadline: deadline)
  }

  /// Whether any node has recorded a time.
  package func contains(_ time: HybridTime) async throws(SQLError) -> Bool {
    if replica.timeline.contains(time) { return true }
    try await gateway.requireCaughtUpCatalog()
    return replica.timeline.contains(time)
  }
}
