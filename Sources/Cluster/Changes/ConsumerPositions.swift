import Catalog
import Keys
import Node
import Runtime
import Schema
import Transactions
import Values

/// Gives positions to consumers, and recognizes them when they come back.
///
/// A position belongs to this cluster's history if the timeline has it, or if a stored commit lies there. So a stream sends its
/// transactions without a write to the catalog, and every other position only once the timeline has it.
struct ConsumerPositions: Sendable {
  let node: NodeCore

  /// The changes of a large transaction have positions before its commit: a microsecond for each 2,047. No restart is this fast.
  private static let commitDistanceMicroseconds: UInt64 = 50_000
  private static let recordTimeoutNanoseconds: UInt64 = 2_000_000_000

  /// Behind all acknowledged commits.
  func now() async throws(SQLError) -> StreamPosition {
    let time = try await node.gateway.timeForBackup()
    // A later slot begins behind this position.
    if node.catalogReplica.slots.values.contains(where: { $0.loss == nil && $0.plugin != ReplicationSlot.standbyPlugin }
    ) {
      // The question needs an answer also while the catalog takes no writes. The next record covers this time, too.
      let deadline = Deadline(nanoseconds: node.runtime.clock.monotonicNanoseconds() + Self.recordTimeoutNanoseconds)
      try? await node.timeline.record(through: time, deadline: deadline)
    }
    return StreamPosition(after: time)
  }

  /// The latest position up to this one that a consumer may keep although no commit lies there.
  func recorded(through position: StreamPosition) -> StreamPosition {
    node.timeline.current.latest(through: position.time).map { StreamPosition(after: $0) } ?? StreamPosition(0)
  }

  /// - Throws: 55000 where a consumer has its position from a history that the cluster has lost.
  func requireOwn(_ position: StreamPosition, for slot: ReplicationSlot) async throws(SQLError) {
    // Positions from before the timeline's beginning were not recorded.
    guard position.time > slot.confirmed.time, let first = node.timeline.current.spans.first,
      position.time > first.lowerBound
    else { return }
    try await node.timeline.record(through: try await node.gateway.timeForBackup())
    if try await node.timeline.contains(position.time) { return }
    if try await mayHaveCommit(at: position, for: slot) { return }
    throw SQLError(
      .objectNotInPrerequisiteState,
      "position \(position) is from another history than this cluster's: \(TimelineRecorder.causeOfGap)",
      detail: "The consumer of replication slot \"\(slot.name)\" may have changes that the cluster has lost.",
      hint: "Drop the slot, and copy the tables again under a new one."
    ).with(.anotherHistory)
  }

  private func mayHaveCommit(at position: StreamPosition, for slot: ReplicationSlot) async throws(SQLError) -> Bool {
    let ranges = (slot.heldRanges(in: node.gateway.catalog) + [CatalogRecord.definitions]).merged
    let now = try await node.gateway.timeForBackup()
    let end = min(now, position.time.adding(microseconds: Self.commitDistanceMicroseconds))
    // The end of a transaction may lie in the microsecond after its commit.
    let since = StreamPosition(position.time.rawValue).time
    var isFound = false
    do throws(SQLError) {
      try await VersionReader(gateway: node.gateway).read(ranges, since: since, at: end) { _ in
        isFound = true
        return false
      }
    } catch  where error.state == SQLError.snapshotTooOld.state {
      // The stream reports it if it needs this history.
      return true
    }
    return isFound
  }
}
