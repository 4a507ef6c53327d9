import Keys
import Schema

/// When a large tablet may begin a move that only evens out replica counts. Its copy takes long, and it cannot split meanwhile.
package struct BalancePace: Sendable {
  /// Smaller tablets move at once.
  package static let largeBytes: UInt64 = 128 << 20
  /// After a split the replicas first remove the other half's rows. A tablet that grows fast splits again within this time.
  package static let pauseNanoseconds: UInt64 = 120_000_000_000
  /// A split changes the counts. A move that began at once would take the disk from the new tablet, for which clients wait.
  package static let quietNanoseconds: UInt64 = 5_000_000_000

  /// By tablet: its keys, and since when it has them, unless it had them at the first look.
  private var shapes: [TabletID: (bounds: TabletSpan, since: UInt64?)]?

  package init() {}

  /// Notes the splits since the last call.
  package mutating func observe(_ tablets: [TabletID: TabletDescriptor], at now: UInt64) {
    let before = shapes
    shapes = tablets.mapValues { tablet in
      if let known = before?[tablet.id], known.bounds == tablet.bounds { return known }
      return (tablet.bounds, before == nil ? nil : now)
    }
  }

  /// A node takes part in one such move at a time. A replica that is about to leave still counts for its node, so a second move
  /// would be decided on wrong counts, and given up later.
  package func allowsMove(
    of tablet: TabletDescriptor, to node: NodeID, among tablets: [TabletID: TabletDescriptor], at now: UInt64
  ) -> Bool {
    guard tablet.split == nil, age(of: tablet, at: now) >= Self.pauseNanoseconds else { return false }
    let nodes = Set(tablet.replicas.map(\.node) + [node])
    return !tablets.values.contains { other in
      let isJustSplit = other.parent != nil && age(of: other, at: now) < Self.quietNanoseconds
      return (isJustSplit || other.replicas.contains(where: \.isJoining))
        && other.replicas.contains { nodes.contains($0.node) }
    }
  }

  private func age(of tablet: TabletDescriptor, at now: UInt64) -> UInt64 {
    guard let shape = shapes?[tablet.id], shape.bounds == tablet.bounds else { return 0 }
    return shape.since.map { now - $0 } ?? .max
  }
}
