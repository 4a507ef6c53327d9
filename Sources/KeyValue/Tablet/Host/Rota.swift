import Keys

/// Says which resting replicas a host looks at in a tick. Where it has many, they take turns, so a node at rest stays idle however
/// many tablets it has.
package struct Rota {
  /// About so many resting replicas have their turn together.
  private static let turnSize = 64
  /// A host with at most so many replicas looks at all of them in each tick.
  private static let uncrowdedCountMax = 256

  private var turn: UInt64 = 0
  private var turnCount: UInt64 = 1
  private var catalogVersion: UInt64 = 0
  /// A host's tablets have numbers that are this far apart.
  private let stride: UInt64

  package init(loopCount: Int) { stride = UInt64(loopCount) }

  /// Whether some replicas wait for their turn.
  var isCrowded: Bool { turnCount > 1 }

  /// Begins the next turn. All replicas have it after a change of the catalog, which may ask something of any of them.
  package mutating func advance(replicaCount: Int, catalogVersion version: UInt64) {
    turn += 1
    let takesTurns = version == catalogVersion && replicaCount > Self.uncrowdedCountMax
    turnCount = takesTurns ? UInt64((replicaCount + Self.turnSize - 1) / Self.turnSize) : 1
    catalogVersion = version
  }

  package func includes(_ tablet: TabletID) -> Bool { tablet.rawValue / stride % turnCount == turn % turnCount }
}
