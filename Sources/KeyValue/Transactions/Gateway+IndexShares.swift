import Keys
import Operations
import Runtime
import Schema
import Tablet
import Transport

/// Finds the nodes that take part in a large index build, and carries their messages.
extension Gateway {
  /// The runs of several nodes overlap, so their tablets have to look keys up and to merge files. A smaller table is not worth that.
  private static var sharedRowsMin: Double { 10_000_000 }

  package func indexShares(of table: TableDescriptor) async -> [NodeID: [KeyRange]] {
    let catalog = catalog
    guard
      catalog.statistics(of: table)?.rowCount ?? 0 >= Self.sharedRowsMin
        || router.runtime.faults.perturb("build a small index at the leaders")
    else { return [:] }
    let leaders = await leaders()
    var shares: [NodeID: [KeyRange]] = [:]
    for part in catalog.parts(of: table) {
      if let leader = leaders[part.tablet.id], leader != router.node { shares[leader, default: []].append(part.range) }
    }
    return shares
  }

  /// Asks all nodes which tablets they lead.
  package func leaders() async -> [TabletID: NodeID] {
    await clusterStatus().tablets.reduce(into: [:]) { $0[$1.tablet.id] = $1.leader }
  }

  package func fill(indexShare: [UInt8], at node: NodeID, deadline: Deadline?) async -> [UInt8]? {
    let now = router.now
    let timeout = deadline.map { max($0.nanoseconds, now) - now } ?? 7 * 86_400_000_000_000
    let answer = try? await router.transport.call(
      NodeService.indexShare.rawValue, indexShare, to: node, timeoutNanoseconds: timeout)
    if answer != nil { router.runtime.faults.probe("another node fills its share of an index") }
    return answer
  }

  package func acceptIndexShares(by handler: @escaping @Sendable ([UInt8]) async throws -> [UInt8]) {
    router.transport.handle(NodeService.indexShare.rawValue, on: router.loop) { _, bytes, _ in try await handler(bytes)
    }
  }
}
