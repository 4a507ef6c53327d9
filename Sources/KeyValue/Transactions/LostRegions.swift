import Keys
import Schema
import Tablet
import Transport
import Values

/// The other regions of which a node has reached no node for some time.
struct LostRegions {
  /// The nodes of these regions.
  private let nodes: [NodeDescriptor]

  private static let restartNanoseconds: UInt64 = 15_000_000_000

  /// - Parameter isLost: whether a connection that is down since a monotonic time counts as lost. The time is 0 if it never stood.
  init(seenBy node: NodeID, in catalog: CatalogSnapshot, peers: [NodeID: PeerStatus], isLost: (UInt64) -> Bool) {
    let reached = catalog.nodes.keys.filter { id in
      id == node || peers[id].map { $0.isConnected || !isLost($0.sinceNanoseconds) } ?? true
    }
    let regions = Set(reached.compactMap { catalog.nodes[$0]?.regionName })
    nodes = catalog.nodes.values.filter { !regions.contains($0.regionName) }
  }

  /// `region aws.us-east-1 does not answer`; nil where none is lost.
  var text: String? { Self.text(of: nodes) }

  var isEmpty: Bool { nodes.isEmpty }

  /// Nil where the tablet has a majority of its voters elsewhere.
  /// - Parameter waited: the nanoseconds since the request began. A single node may only be restarting, and gets more time.
  func loss(of tablet: TabletDescriptor, waited: UInt64 = 0) -> RegionLoss? {
    let voters = tablet.replicas.filter(\.isVoter).map(\.node)
    let lost = nodes.filter { voters.contains($0.id) }
    guard 2 * lost.count >= voters.count, let text = Self.text(of: lost) else { return nil }
    return RegionLoss(text, failsStatements: nodes.count > 1 || waited >= Self.restartNanoseconds)
  }

  /// For a request to the tablet; nil where it should go on waiting.
  func error(for tablet: TabletDescriptor, waited: UInt64) -> SQLError? {
    guard let loss = loss(of: tablet, waited: waited), loss.failsStatements else { return nil }
    return loss.error(detail: "Tablet \(tablet.id.rawValue) has no majority elsewhere.")
  }

  private static func text(of nodes: [NodeDescriptor]) -> String? {
    let names = Set(nodes.map(\.regionName)).sorted()
    if names.count > 1 { return "regions \(names.joined(separator: ", ")) do not answer" }
    return names.first.map { "region \($0) does not answer" }
  }
}
